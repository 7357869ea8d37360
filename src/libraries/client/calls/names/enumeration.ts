import { KafkaError } from "../../errors/errors.ts";

/** Names for the numbers of a Kafka enumeration. */
export interface Enumeration<Name extends string> {
  /** `unknown` for a number without a name. */
  nameOf(code: number): Name | "unknown";
  /** @throws KafkaError `INVALID_REQUEST` for an unknown name */
  codeOf(name: Name): number;
}

/** Creates an enumeration from pairs of a name and its number. */
export function enumeration<const Pair extends readonly [name: string, code: number]>(
  pairs: readonly Pair[],
): Enumeration<Pair[0]> {
  const names = new Map<number, Pair[0]>(pairs.map(([name, code]) => [code, name]));
  const codes = new Map<string, number>(pairs);
  return {
    nameOf: (code) => names.get(code) ?? "unknown",
    codeOf(name) {
      const code = codes.get(name);
      if (code !== undefined) return code;
      throw new KafkaError(`"${name}" is not a known name`, {
        code: "INVALID_REQUEST",
        remedy: `Give one of ${[...codes.keys()].join(", ")}.`,
      });
    },
  };
}

/** The names of an enumeration. */
export type NameOf<V> = V extends Enumeration<infer Name> ? Name : never;

/** Null for a negative number, which means "none" in the protocol. */
export function orNull(value: number): number | null {
  return value < 0 ? null : value;
}
