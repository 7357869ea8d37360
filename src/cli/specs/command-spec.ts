import type { ExitCode } from "../terminal/exit-code.ts";
import type { Options } from "../parsing/options.ts";
import type { Shape } from "../shapes/shape.ts";
import type { Terminal } from "../terminal/terminal.ts";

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
  | "commands"
  | readonly string[];

/** The heading of an option in the help. */
export type OptionSection = "options" | "output" | "connection";

/** One option of a command. */
export interface OptionSpec {
  /** As the help shows them: `-p, --partitions <count>`. An option without a value is a switch. */
  readonly flags: string;
  readonly about: string;
  /** Can be given several times. */
  readonly repeatable?: boolean;
  /** Not shown in the help. */
  readonly hidden?: boolean;
  readonly completes?: Completes;
  /** Default `options`. */
  readonly section?: OptionSection;
}

/** One argument of a command. */
export interface ArgumentSpec {
  /** `<topic...>` or `[file]`: angle brackets for a required argument, dots for one that can be repeated. */
  readonly name: string;
  readonly about: string;
  readonly completes?: Completes;
}

/** A command line and its explanation. */
export type Example = readonly [command: string, about: string];

/** Runs a command; loaded only when the command is called. */
export type Run = (
  terminal: Terminal,
  args: readonly string[],
  options: Options,
) => Promise<ExitCode>;

/** A command as a value. Help, parser, completion and dispatch all read it. */
export interface CommandSpec {
  /** Noun and verb, such as `topic list`. */
  readonly name: string;
  /** One sentence. */
  readonly about: string;
  /** A paragraph for the help of this command. */
  readonly details?: string;
  readonly args?: readonly ArgumentSpec[];
  readonly options: readonly OptionSpec[];
  readonly examples?: readonly Example[];
  /** Not shown in the list of commands. */
  readonly hidden?: boolean;
  /** It changes something, so it has `--dry-run` and `--yes`. */
  readonly changes?: boolean;
  /** The fields of its output, which `--schema` prints. */
  readonly shape?: () => Promise<Shape>;
  readonly load: () => Promise<{ readonly run: Run }>;
}

/** The parsed flags of an option. */
export interface Flags {
  /** The name of the option in {@link Options}: the long flag, or the letter if there is none. */
  readonly name: string;
  readonly letter: string | undefined;
  /** Undefined for a switch. A value in square brackets is optional. */
  readonly value: { readonly label: string; readonly required: boolean } | undefined;
}

/** Parses `-p, --partitions <count>`. */
export function parseFlags(flags: string): Flags {
  const letter = /^-([a-zA-Z])\b/.exec(flags)?.[1];
  const name = /--([a-z0-9][a-zA-Z0-9.-]*)/.exec(flags)?.[1] ?? letter ?? flags;
  const value = / (?:<(.+)>|\[(.+)\])$/.exec(flags);
  return {
    name,
    letter,
    value:
      value === null
        ? undefined
        : { label: value[1] ?? value[2] ?? "", required: value[1] !== undefined },
  };
}

/** How often an argument must and can be given. */
export function argumentBounds(name: string): { readonly min: number; readonly max: number } {
  return { min: name.startsWith("<") ? 1 : 0, max: name.includes("...") ? Infinity : 1 };
}
