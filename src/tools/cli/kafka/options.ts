import type { Command, Options } from "../command-line/command.ts";
import type { ConnectionOptions } from "../command-line/common-options.ts";
import {
  givenOf,
  text,
  flag,
  fileName,
  type Declarations,
  type Option,
  type Values,
} from "../command-line/option.ts";
import { withReferredValues } from "../connection/external-values.ts";
import { readClientProperties } from "../connection/property-file.ts";
import { runWithCluster, type ClusterCall } from "../connection/with-cluster.ts";
import { usageProblem } from "../terminal/problem.ts";
import { write, type Terminal } from "../terminal/terminal.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";

/** Flags of nearly all of Kafka's tools. */
export const kafkaOptions = {
  "bootstrap-server": text({ takes: "host:port,…", about: "addresses of brokers" }),
  "command-config": fileName({ about: "properties file of a client" }),
  "bootstrap-controller": text({
    takes: "host:port,…",
    about: "addresses of controllers, in place of brokers",
  }),
};

export const formerConfig = fileName({ about: "the old name of --command-config", hidden: true });

/** An option of Kafka's tool that has no effect here. Without a label of its value it is a switch. */
export function withoutEffect(takes?: string): Option<unknown> {
  const described = { about: "accepted without effect", hidden: true, hasNoEffect: true };
  return takes === undefined ? flag(described) : text({ ...described, takes });
}

export const validationFlag = flag({ about: "check the change without making it" });

/** The flags for the connection. Each of Kafka's tools has some of them. */
type KafkaConnection = Partial<Values<typeof kafkaOptions>> & {
  /** Former names of `--command-config`. In one tool `--config` has settings of a topic instead of a file. */
  readonly "producer.config"?: string | undefined;
  readonly "consumer.config"?: string | undefined;
  readonly "admin.config"?: string | undefined;
  readonly config?: string | ReadonlyMap<string, string> | undefined;
};

type Properties = ReadonlyMap<string, string>;

/** The client properties of a command line: from files, overridden by single ones. */
export function clientProperties(
  terminal: Terminal,
  options: KafkaConnection,
  ...single: readonly Properties[]
): Properties {
  const files = configFiles(options).map((file) => readClientProperties(file));
  return withReferredValues(terminal, merged([...files, ...single]));
}

/** Whether a consumer with these properties commits offsets. */
export function commitsOffsets(properties: Properties): boolean {
  return properties.get("enable.auto.commit")?.trim().toLowerCase() !== "false";
}

function merged(all: readonly Properties[]): Properties {
  return new Map(all.flatMap((properties) => [...properties]));
}

function configFiles(options: KafkaConnection): string[] {
  const names = [
    "command-config",
    "producer.config",
    "consumer.config",
    "admin.config",
    "config",
  ] as const;
  return names.map((name) => options[name]).filter((file) => typeof file === "string");
}

/** The action of a command line, which must have exactly one. */
export function oneAction<O, const T extends keyof O & string>(
  options: O,
  actions: readonly T[],
): T {
  const [first, second] = givenOf(options, actions);
  const all = actions.map((action) => `--${action}`).join(", ");
  if (first === undefined) throw usageProblem(`the action is missing: one of ${all}`);
  if (second !== undefined) throw usageProblem(`use only one of ${all}`);
  return first;
}

/** Refuses flags that would be ignored, where that depends on more than the command line. */
export function refuseFlags<O, const T extends keyof O & string>(
  options: O,
  beside: T,
  ignored: readonly T[],
): void {
  const [flag] = givenOf(options, ignored);
  if (flag === undefined || givenOf(options, [beside]).length === 0) return;
  throw usageProblem(`--${flag} cannot be used with --${beside}`, "remove one of them");
}

/** The group of an action that takes one. */
export function onlyOne(groups: readonly string[]): string {
  const [group, second] = groups;
  if (group === undefined || second !== undefined) throw usageProblem("name one --group");
  return group;
}

/** The value of a required option. */
export function needed<O, Name extends keyof O & string>(
  options: O,
  name: Name,
): NonNullable<O[Name]> {
  const value = options[name];
  if (value === undefined || value === null || givenOf(options, [name]).length === 0) {
    throw usageProblem(`--${name} is missing`);
  }
  return value;
}

/** Translates Kafka's connection flags to those of Moldau's commands. */
export function connectionOptions(
  options: KafkaConnection,
  ...single: readonly Properties[]
): ConnectionOptions {
  return {
    bootstrap: options["bootstrap-server"],
    "bootstrap-controller": options["bootstrap-controller"],
    "command-config": configFiles(options),
    properties: merged(single),
  };
}

/** Declares one of Kafka's tools, which connects with Kafka's flags. A tool without verbs needs no `about`. */
export function kafkaCommand<O extends Declarations>(
  declared: Omit<Command<O, ClusterCall<Values<O>>>, "about"> & { readonly about?: string },
): Command<O> {
  return {
    about: `With the flags of ${declared.name}.sh`,
    ...declared,
    run(call) {
      const options: KafkaConnection & Pick<ConnectionOptions, "timeout"> = call.options;
      const connection = { ...connectionOptions(options), timeout: options.timeout };
      return runWithCluster(declared, call, connection);
    },
  };
}

/** What an action of a tool gets once it is connected: `ToolCall<typeof kafkaTopics>`. */
export interface ToolCall<C extends Pick<Command, "options">> {
  readonly terminal: Terminal;
  readonly cluster: Cluster;
  readonly options: Options<C>;
}

/** Without a value the cell has a dash. */
type CellOf<T> = (item: T) => string | number | null | undefined;

/** A column in the output of Kafka's tools. */
interface KafkaColumn<T> {
  readonly title: string;
  readonly of: CellOf<T>;
  /** Minimum width, by default 15; longer cells widen the column. With 0 the last column is not padded. */
  readonly width?: number;
}

/** Formats columns padded with blanks, with a blank between them. A column that is `false` is left out. */
export function kafkaTable<T>(
  items: readonly T[],
  all: readonly (KafkaColumn<T> | false)[],
): string {
  const columns = all.filter((column) => column !== false);
  const cells = columns.map(({ title, of, width = 15 }, index) => {
    const texts = columnTexts(title, of, items);
    return index === columns.length - 1 && width === 0 ? texts : padded(texts, width);
  });
  return sideBySide(cells, " ", "\n");
}

/** Formats columns as wide as their widest cell, with a tab after each. The keys are their titles. */
export function tabTable<T>(
  items: readonly T[],
  columns: Readonly<Record<string, CellOf<T>>>,
): string {
  const cells = Object.entries(columns).map(([title, of]) => columnTexts(title, of, items));
  return sideBySide(
    cells.map((texts) => padded(texts)),
    "\t",
    "\t\n",
  );
}

function columnTexts<T>(title: string, of: CellOf<T>, items: readonly T[]): string[] {
  return [title, ...items.map((item) => String(of(item) ?? "-"))];
}

function padded(texts: readonly string[], widthMin = 0): string[] {
  const width = texts.reduce((widest, { length }) => Math.max(widest, length), widthMin);
  return texts.map((text) => text.padEnd(width));
}

function sideBySide(columns: readonly (readonly string[])[], gap: string, end: string): string {
  const [first = []] = columns;
  return first.map((_, row) => columns.map((texts) => texts[row]).join(gap) + end).join("");
}

/** Prints a warning of Kafka's tools. */
export function warn(terminal: Terminal, text: string): Promise<void> {
  return write(terminal.stderr, `${text}\n`);
}
