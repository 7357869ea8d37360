import { parseFlags, type CommandSpec, type OptionSpec } from "./command.ts";

/** A flag of Kafka's scripts, kcat or rpk, and the option that it stands for. */
export interface ForeignFlag {
  readonly flags: string;
  /** The option that it sets. `argument` makes its value the first argument, `nothing` ignores the flag. */
  readonly means: string;
  /** The value of the option, for a flag without one. */
  readonly value?: string;
}

/** Flags of every command that has the corresponding option. */
export const everywhere: readonly ForeignFlag[] = [
  { flags: "--bootstrap-server <host:port,…>", means: "bootstrap" },
  { flags: "--bootstrap-servers <host:port,…>", means: "bootstrap" },
  { flags: "--brokers <host:port,…>", means: "bootstrap" },
  { flags: "--broker-list <host:port,…>", means: "bootstrap" },
  { flags: "--consumer.config <file>", means: "command-config" },
  { flags: "--producer.config <file>", means: "command-config" },
  { flags: "--consumer-property <name=value>", means: "override" },
  { flags: "--producer-property <name=value>", means: "override" },
  { flags: "--max-messages <count>", means: "count" },
  { flags: "--num <count>", means: "count" },
  { flags: "-c <count>", means: "count" },
  { flags: "--replication-factor <count>", means: "replicas" },
  { flags: "--topic-config <name=value>", means: "config" },
  { flags: "--execute", means: "yes" },
  { flags: "--from-beginning", means: "from", value: "earliest" },
  { flags: "--offset <position>", means: "from" },
  { flags: "--to-earliest", means: "to", value: "earliest" },
  { flags: "--to-latest", means: "to", value: "latest" },
  { flags: "--to-offset <offset>", means: "to" },
  { flags: "--to-datetime <time>", means: "to" },
];

/** Flags of single commands. */
const byCommand: Readonly<Record<string, readonly ForeignFlag[]>> = {
  consume: [
    { flags: "-J", means: "output", value: "ndjson" },
    { flags: "-C", means: "nothing" },
    { flags: "-q", means: "nothing" },
    { flags: "-u", means: "nothing" },
  ],
  produce: [
    { flags: "-t <topic>", means: "argument" },
    { flags: "-P", means: "nothing" },
    { flags: "-q", means: "nothing" },
  ],
};

/** The flags of other tools that a command accepts. Its own flags take precedence. */
export function foreignFlagsOf({ name, args = [], options }: CommandSpec): readonly ForeignFlag[] {
  const own = new Set(options.flatMap(({ flags }) => namesOf(flags)));
  const first = /^[<[](topic|group)\b/.exec(args[0]?.name ?? "")?.[1];
  const subject: ForeignFlag[] =
    first === undefined ? [] : [{ flags: `--${first} <name>`, means: "argument" }];
  return [...subject, ...everywhere, ...(byCommand[name.replace(/^record /, "")] ?? [])].filter(
    ({ flags, means }) =>
      namesOf(flags).every((flag) => !own.has(flag)) &&
      (means === "argument" || means === "nothing" || own.has(`--${means}`)),
  );
}

function namesOf(flags: string): string[] {
  const { name, letter } = parseFlags(flags);
  return letter === undefined || letter === name
    ? [letter === undefined ? `--${name}` : `-${letter}`]
    : [`--${name}`, `-${letter}`];
}

/**
 * In `topic create`, `-r` takes the number of replicas. In the other commands for topics it is `--regex`, and a number
 * after it would silently be one more pattern. Returns the advice for such a command line, or `undefined`.
 */
export function adviceForCount(
  { name, options }: CommandSpec,
  flag: string,
  next: string | undefined,
): string | undefined {
  if (flag !== "-r" || !name.startsWith("topic ") || !/^\d+$/.test(next ?? "")) return undefined;
  const hasReplicas = options.some(({ flags }) => parseFlags(flags).name === "replicas");
  const command = hasReplicas ? "" : "moldau topic alter <topic> ";
  return `for the number of replicas: ${command}--replicas ${next}; for a pattern: --regex ${next}`;
}

const POSITION = /^(?:-?\d+|beginning|end|stored|earliest|latest|start|[se]@\d+)$/;

/**
 * A hint for users of kcat and rpk, where the same letter has another meaning. `undefined` if the value is right for
 * this command.
 */
export function adviceFor(
  { name }: CommandSpec,
  { flags, completes }: OptionSpec,
  value: string,
): string | undefined {
  const { letter } = parseFlags(flags);
  const command = name.replace(/^record /, "");
  if (command === "consume" || command === "tail") {
    if (letter === "o" && POSITION.test(value)) return `to start at a position: --from ${value}`;
    if (letter === "t" && !/[%\\{]/.test(value)) {
      return `give the topic as an argument: moldau ${command} ${value}`;
    }
  }
  const isFormat = !Array.isArray(completes) || completes.includes(value);
  if (command === "produce" && letter === "f" && !isFormat && !value.includes("%")) {
    return /^json(?:l|-?lines)?$/i.test(value)
      ? "for the records that consume prints: -f ndjson; for one JSON value per line: -f lines"
      : `to read a file: -l ${value}`;
  }
  return undefined;
}
