/** Declares the input of a change. Its route, its flags, the page's types and "As code" follow from that. */
import { shellWord } from "../../../common/core/shell-word.ts";
import { fields, type Check, type Checked } from "../input/checks.ts";

/** How the command line takes a field. */
export interface Flag<Name extends string = string> {
  readonly name: Name;
  readonly short?: string;
  /** What the help calls the value. A switch has none. */
  readonly takes?: string;
  readonly about: string;
  readonly completes?: "topics" | "topic-configs" | readonly string[];
  /** The check gets the list of all values. */
  readonly repeatable?: boolean;
  /** The flag selects what is changed, so a second value is refused. */
  readonly selects?: true;
}

export interface Field<T> {
  readonly check: Check<T>;
  readonly flag?: Flag;
  readonly isArgument?: true;
}

export type Fields = Readonly<Record<string, Field<unknown>>>;

/** The checked input. */
export type Input<F extends Fields> = Checked<{ [Name in keyof F]: F[Name]["check"] }>;

/** The input as a form or a command line has it: with text in place of any value. */
export type Typed<F extends Fields> = {
  readonly [Name in keyof Input<F>]:
    | Input<F>[Name]
    | TextOf<NonNullable<Input<F>[Name]>>
    | undefined;
};

type TextOf<T> = T extends readonly unknown[]
  ? readonly string[] | Readonly<Record<string, string | null>>
  : string | (T extends Record<string, number | null> ? Record<string, string | null> : never);

export interface Declaration<F extends Fields, Answer = unknown> {
  /** A parameter of the path is the field with its name. The other fields are the body. */
  readonly route: `${ChangeRequest["method"]} /api/${string}`;
  /** The words before the arguments. A function chooses them, followed by the arguments that do not follow from one field. */
  readonly command:
    | string
    | ((input: Input<F>) => readonly [string, ...string[]])
    /** For a request that stands for several commands. */
    | { readonly lines: (input: Input<F>) => readonly CommandWords[] };
  readonly input: F;
  /** The statements that make the change with the client `kafka`, if the library can make it. */
  readonly program?: (input: Input<F>, plan: NoInfer<Answer> | undefined) => string | undefined;
  /** Stands only for the type of the route's own fields in its response. */
  readonly answer?: Answer | undefined;
}

/** The flags are quoted already, and each follows a space. */
export type CommandWords = readonly [head: string, args: readonly string[], flags: string];

export interface ChangeRequest {
  readonly method: "POST" | "PUT" | "PATCH" | "DELETE";
  /** Relative to the console's page. */
  readonly path: string;
  readonly body?: object;
}

/** A request that reverts changes without a backup. */
export interface Undo {
  /** Says what the request does. */
  readonly about: string;
  readonly request: ChangeRequest;
}

export function declare<F extends Fields, Answer>(
  declared: Declaration<F, Answer>,
): Declaration<F, Answer> {
  return declared;
}

/** A field that is neither an argument nor a flag of the command. */
export function field<T>(check: Check<T>): Field<T> {
  return { check };
}

export function argument<T>(check: Check<T>): Field<T> {
  return { check, isArgument: true };
}

export function flag<T, const Name extends string>(
  check: Check<T>,
  described: Flag<Name>,
): NoInfer<Field<T> & { readonly flag: Flag<Name> }> {
  return { check, flag: described };
}

export function answer<Answer>(): Answer | undefined {
  return undefined;
}

/** Throws a `BadRequest` for the first wrong field. */
export function readInput<F extends Fields>(
  { input }: { readonly input: F },
  given: object,
): Input<F> {
  const checks = Object.entries(input).map(([name, { check }]) => [name, check]);
  return fields(Object.fromEntries(checks))(given) as Input<F>;
}

export function requestOf<F extends Fields, Answer>(
  { route }: Declaration<F, Answer>,
  typed: Typed<F>,
): ChangeRequest {
  const [method, pattern] = route.split(" /") as [ChangeRequest["method"], string];
  const body = new Map<string, unknown>(Object.entries(typed));
  const path = pattern.replaceAll(/:(\w+)/g, (_, name: string) => {
    const value = String(body.get(name));
    body.delete(name);
    return encodeURIComponent(value);
  });
  return { method, path, body: Object.fromEntries(body) };
}

/** The command for the shell. `connection` has further flags, each after a space. */
export function commandLine<F extends Fields, Answer>(
  declared: Declaration<F, Answer>,
  typed: Typed<F>,
  connection = "",
): string {
  const { command, input } = declared;
  if (typeof command === "object") {
    const lines = command.lines(readInput(declared, typed));
    return lines.map((words) => lineOf(words, connection)).join("\n");
  }
  const [head, ...args] =
    typeof command === "string" ? [command] : command(readInput(declared, typed));
  const flags: string[] = [];
  const values = new Map<string, unknown>(Object.entries(typed));
  for (const [name, { isArgument, flag: described }] of Object.entries(input)) {
    for (const word of wordsOf(values.get(name))) {
      if (isArgument) args.push(word);
      else if (described !== undefined) flags.push(flagText(described, word));
    }
  }
  return lineOf([head, args, flags.join("")], connection);
}

function lineOf([head, args, flags]: CommandWords, connection: string): string {
  const words = args.map(shellWord).join(" ");
  const options = flags + connection;
  return args.some((word) => word.startsWith("-"))
    ? `moldau ${head}${options} -- ${words}`
    : `moldau ${head} ${words}${options}`;
}

function wordsOf(value: unknown): string[] {
  if (value === undefined || value === false) return [];
  if (Array.isArray(value)) return value.map(String);
  if (typeof value !== "object" || value === null) return [String(value as string | number)];
  return Object.entries(value).map(([name, item]) => `${name}=${item}`);
}

function flagText({ name, short, takes }: Flag, word: string): string {
  if (takes === undefined) return ` --${name}`;
  if (word.startsWith("-")) return ` --${name}=${shellWord(word)}`;
  return ` ${short === undefined ? `--${name}` : `-${short}`} ${shellWord(word)}`;
}

/** A value in TypeScript, on one line. */
export function literal(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(literal).join(", ")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const members = Object.entries(value).flatMap(([name, item]) =>
    item === undefined
      ? []
      : `${/^[a-z]\w*$/i.test(name) ? name : literal(name)}: ${literal(item)}`,
  );
  return members.length === 0 ? "{}" : `{ ${members.join(", ")} }`;
}
