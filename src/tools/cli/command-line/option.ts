/** Declarations of options. The type of an option's value, and the check of it, follow from its declaration. */
import { parseDuration } from "../../../common/core/duration.ts";
import { usageProblem } from "../terminal/problem.ts";
import type { FlagRule } from "./flag-rules.ts";
import * as checks from "../../changes/input/checks.ts";

/** What the shell completes a value with: fixed words, files, or names from the cluster. */
export type Completes =
  | "topics"
  | "groups"
  | "brokers"
  | "transactions"
  | "users"
  | "profiles"
  | "topic-configs"
  | "files"
  | readonly string[];

/** The heading of an option in the help. */
export type OptionSection = "options" | "output" | "connection";

/** What help and completion say about an option. */
export interface Described {
  readonly about: string;
  /** Not shown in the help. */
  readonly hidden?: boolean;
  /** Shown only by `--help-all`. */
  readonly rare?: boolean;
  readonly completes?: Completes;
  /** Default `options`. */
  readonly section?: OptionSection;
  /** The option is another name of this one, which gets its value. */
  readonly sameAs?: string;
  /** The value that a switch gives to the option of `sameAs`. */
  readonly implies?: string;
  /** The option selects what the command works on, so a second value is refused. Otherwise the last value counts, with a warning. */
  readonly selects?: boolean;
  /** The option is accepted, with a warning, only because Kafka's tool has it. */
  readonly hasNoEffect?: boolean;
  /** The rules of an option that several commands share. */
  readonly rules?: readonly FlagRule[];
}

interface Switch extends Described {
  /** The letter of its short flag. */
  readonly short?: string;
}

interface WithValue extends Switch {
  /** What the help calls the value, such as `count`. */
  readonly takes: string;
}

/** What a command line has for an option: `true` without a value, and a list if the option can be repeated. */
export type Given = string | true | readonly string[] | undefined;

/** An option whose value has the type `T`. Its name is its key in {@link Declarations}. */
export interface Option<T> extends Switch {
  /** As the help shows it: `<count>`, or `[codec]` for a value that may be left out. A switch has none. */
  readonly label?: string;
  readonly repeatable?: boolean;
  /** Throws a usage problem for a value that the option does not take. */
  readonly read: (given: Given, name: string) => T;
}

/** Options by their long names, in the order of the help. */
export type Declarations = Readonly<Record<string, Option<unknown>>>;

/** The values of declared options. */
export type Values<O extends Declarations> = {
  readonly [Name in keyof O]: ReturnType<O[Name]["read"]>;
};

/** An option without a value. */
export function flag(described: Switch): Option<boolean> {
  return { ...described, read: (given) => given !== undefined };
}

export function text(described: WithValue): Option<string | undefined> {
  return single(described, (given) => given);
}

/** The name of a file, which the shell completes. */
export function fileName(described: Switch): Option<string | undefined> {
  return text({ ...described, takes: "file", completes: "files" });
}

/** A text that selects what the command works on. */
export function selector(described: WithValue): Option<string | undefined> {
  return text({ ...described, selects: true });
}

/** A text that may be left out; the value is `true` then. */
export function optionalText({ takes, ...rest }: WithValue): Option<string | true | undefined> {
  const read = (given: Given) => (typeof given === "object" ? given.at(-1) : given);
  return { ...rest, label: `[${takes}]`, read };
}

/** A text that can be given several times. */
export function texts(described: WithValue): Option<readonly string[]> {
  return repeated(described, (given) => given);
}

/** `name=value`, which can be given several times. */
export function pairs(described: WithValue): Option<ReadonlyMap<string, string>> {
  return repeated(described, pairsOf);
}

/** A whole number within bounds. */
export function whole({
  min,
  max,
  ...described
}: WithValue & { readonly min: number; readonly max?: number }): Option<number | undefined> {
  const check = checks.whole(min, max ?? Number.MAX_SAFE_INTEGER);
  return single(described, (given, name) => check(given, `--${name}`));
}

/** Milliseconds, written as `500ms`, `30s`, `5m`, or as a number of seconds. */
export function duration(described: WithValue): Option<number | undefined> {
  return single(described, (given, name) => {
    const durationMs = parseDuration(given);
    if (durationMs !== undefined) return durationMs;
    throw usageProblem(`--${name} takes a duration such as 30s or 500ms, not "${given}"`);
  });
}

/** One of several words, which the shell completes. */
export function choice<const T extends string>({
  of,
  ...described
}: WithValue & { readonly of: readonly T[] }): Option<T | undefined> {
  return single({ completes: of, ...described }, (given, name) => oneOf(of, given, name));
}

/** The word that is given for the option of this name; throws a usage problem for any other text. */
export function oneOf<T extends string>(words: readonly T[], given: string, name: string): T {
  return checks.oneOf(...words)(given, `--${name}`);
}

/** Reads the `name=value` entries of the option of this name. */
export function pairsOf(entries: readonly string[], name: string): ReadonlyMap<string, string> {
  return new Map(
    entries.map((entry) => {
      const equals = entry.indexOf("=");
      if (equals <= 0) throw usageProblem(`--${name} takes name=value, not "${entry}"`);
      return [entry.slice(0, equals), entry.slice(equals + 1)];
    }),
  );
}

function single<T>(
  { takes, ...rest }: WithValue,
  parse: (given: string, name: string) => T,
): Option<T | undefined> {
  const read = (given: Given, name: string) =>
    typeof given === "string" ? parse(given, name) : undefined;
  return { ...rest, label: `<${takes}>`, read };
}

function repeated<T>(
  { takes, ...rest }: WithValue,
  parse: (given: readonly string[], name: string) => T,
): Option<T> {
  const read = (given: Given, name: string) => parse(typeof given === "object" ? given : [], name);
  return { ...rest, label: `<${takes}>`, repeatable: true, read };
}

/** The same options, but shown only by `--help-all`. */
export function allRare<O extends Declarations>(options: O): O {
  const rare = Object.entries(options).map(([name, option]) => [name, { ...option, rare: true }]);
  return { ...options, ...Object.fromEntries(rare) };
}

/** Decodes what a command line has for these options. Throws a usage problem for the first wrong value. */
export function readOptions<O extends Declarations>(
  options: O,
  given: ReadonlyMap<string, Given> = new Map(),
): Values<O> {
  const entries = Object.entries(options).map(([name, { read }]) => [
    name,
    read(given.get(name), name),
  ]);
  return Object.fromEntries(entries) as Values<O>;
}

/** Returns the options among `names` that are given on the command line. */
export function givenOf<O, const Name extends keyof O>(options: O, names: readonly Name[]): Name[] {
  return names.filter((name) => {
    const value: unknown = options[name];
    if (Array.isArray(value)) return value.length > 0;
    return value instanceof Map ? value.size > 0 : value !== undefined && value !== false;
  });
}
