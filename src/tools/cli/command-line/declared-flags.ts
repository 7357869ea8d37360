import type { Field, Fields } from "../../changes/declared/declaration.ts";
import type { Option } from "./option.ts";

type FlagName<F> = F extends { readonly flag: { readonly name: infer Name extends string } }
  ? Name
  : never;

type FlagOptions<F extends Fields> = {
  readonly [N in keyof F as FlagName<F[N]>]: Option<ReturnType<F[N]["check"]> | undefined>;
};

/** The options of a declared change. They have the same checks as its route. */
export function flagsOf<F extends Fields>({ input }: { readonly input: F }): FlagOptions<F> {
  return Object.fromEntries(Object.values(input).flatMap(optionOf)) as FlagOptions<F>;
}

function optionOf({ check, flag }: Field<unknown>): [string, Option<unknown>][] {
  if (flag === undefined) return [];
  const { name, takes, ...described } = flag;
  const read: Option<unknown>["read"] = (given) =>
    given === undefined || (typeof given === "object" && given.length === 0)
      ? undefined
      : check(given, `--${name}`);
  return [[name, { ...described, ...(takes !== undefined && { label: `<${takes}>` }), read }]];
}
