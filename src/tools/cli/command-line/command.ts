import type { ExitCode } from "../terminal/exit-code.ts";
import type { Shape } from "../output/shape.ts";
import type { Terminal } from "../terminal/terminal.ts";
import type { FlagRule } from "./flag-rules.ts";
import {
  readOptions,
  type Completes,
  type Declarations,
  type Described,
  type Given,
  type Values,
} from "./option.ts";

/** One option of a command, for help, completion and the parser. */
export interface OptionSpec extends Described {
  /** As the help shows them: `-p, --partitions <count>`. An option without a value is a switch. */
  readonly flags: string;
  /** Can be given several times. */
  readonly repeatable?: boolean;
}

/** One argument of a command. */
export interface ArgumentSpec {
  /** `<topic...>` or `[file]`: angle brackets for a required argument, dots for one that can be repeated. */
  readonly name: string;
  readonly about: string;
  readonly completes?: Completes;
}

/** An argument that selects names by patterns. */
export function patternsArgument(name: string, completes?: Completes): ArgumentSpec {
  const about = "regular expressions that match whole names";
  return { name, about, ...(completes && { completes }) };
}

/** A command line and its explanation. */
export type Example = readonly [command: string, about: string];

/** What the action of a command receives. The options have been checked. */
export interface Call<T> {
  readonly terminal: Terminal;
  readonly args: readonly string[];
  readonly options: T;
}

/**
 * A command with its flags, its output and its action. Help, parser, completion and the type of its options all follow
 * from this declaration.
 */
export interface Command<O extends Declarations = Declarations, C = Call<Values<O>>> {
  /** Noun and verb, such as `topic list`. */
  readonly name: string;
  /** One sentence. */
  readonly about: string;
  /** A paragraph for the help of this command. */
  readonly details?: string;
  readonly args?: readonly ArgumentSpec[];
  readonly options: O;
  /** The combinations in which a flag has no effect. The parser applies them, and `test/arguments` finds missing ones. */
  readonly rules?: readonly FlagRule[];
  readonly examples?: readonly Example[];
  /** The usual command for this job, which the help teaches instead. */
  readonly prefer?: string;
  /** Whether the command changes something, so it has `--dry-run` and `--yes`. */
  readonly changes?: boolean;
  /** The fields of its output, which `--schema` prints. */
  readonly shape?: Shape;
  run(call: C): Promise<ExitCode>;
}

/** Declares a command. */
export function command<O extends Declarations>(declared: Command<O>): Command<O> {
  return declared;
}

/** The same command under another name. */
export function alias(name: string, original: Command): Command {
  return { ...original, name, prefer: original.name };
}

/** The options of a command as its action gets them: `Options<typeof topicCreate>`. */
export type Options<C extends Pick<Command, "options">> = C extends unknown
  ? Values<C["options"]>
  : never;

/** A command as help, completion and the parser read it. */
export interface CommandSpec extends Omit<Command, "options" | "run"> {
  readonly options: readonly OptionSpec[];
  /** Checks the values of the options, and runs the action. */
  readonly run: (call: Call<ReadonlyMap<string, Given>>) => Promise<ExitCode>;
}

export function specOf(declared: Command): CommandSpec {
  return {
    ...declared,
    options: specsOf(declared.options),
    run: (call) => declared.run({ ...call, options: readOptions(declared.options, call.options) }),
  };
}

/** Declared options as help, completion and the parser read them. */
export function specsOf(options: Declarations): OptionSpec[] {
  return Object.entries(options).map(([name, { short, label, read: _read, ...described }]) => {
    const flags = short === undefined ? `--${name}` : `-${short}, --${name}`;
    return { ...described, flags: label === undefined ? flags : `${flags} ${label}` };
  });
}

/** The parsed flags of an option. */
export interface Flags {
  /** The name of the option: the long flag, or the letter if there is none. */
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
