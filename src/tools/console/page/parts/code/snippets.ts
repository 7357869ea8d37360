import { cluster } from "../../state/live.ts";
import { seenFormats } from "../../state/seen-schemas.ts";
import {
  AUTHORITY,
  connectionFlags,
  connectionOptions,
  userConnection,
} from "./connection-code.ts";
import { shellWord, withClusterFlags } from "../../../../../common/core/shell-word.ts";
import { unlessThrown } from "../../../../../common/core/errors.ts";
import {
  commandLine,
  literal,
  readInput,
  type Declaration,
  type Fields,
  type Typed,
} from "../../../../changes/declared/declaration.ts";

export { literal, shellWord };

/** Shell commands and a TypeScript program that do the same as the page. */
export interface Snippets {
  readonly cli: string;
  readonly typescript: string;
}

/** The library has no function for some commands. */
export type ShownCode = Pick<Snippets, "cli"> & Partial<Snippets>;

/** `bootstrap.servers` for clients. */
export function bootstrap(): string {
  return cluster.value?.bootstrap ?? "localhost:9092";
}

/** The flags that name the cluster and the login, each after a space. */
export function addressFlag(): string {
  return connectionFlags(bootstrap(), userConnection(cluster.value ?? {}));
}

/** Lets the commands in a text of the server reach this cluster. */
export function withAddress(text: string): string {
  return withClusterFlags(text, { own: addressFlag(), address: connectionFlags(bootstrap(), {}) });
}

/** The command and the program of a declared change. Wrong input has none. */
export function codeOf<F extends Fields, Answer>(
  declared: Declaration<F, Answer>,
  typed: Typed<F>,
  plan?: Answer,
): ShownCode | undefined {
  const input = unlessThrown(() => readInput(declared, typed));
  if (input === undefined) return undefined;
  const cli = commandLine(declared, typed, addressFlag());
  const statements = declared.program?.(input, plan);
  return statements === undefined ? { cli } : { cli, typescript: program(statements) };
}

/** ` --registry URL` for commands that decode messages. */
export function registryFlag(): string {
  const url = cluster.value?.registry;
  return url === undefined ? "" : ` --registry ${shellWord(url)}`;
}

/** The function of the client that makes the codec for a format of schemas. */
export function codecName(format: string): string {
  return { PROTOBUF: "protobuf", JSON: "jsonSchema" }[format] ?? "avro";
}

/** The option `registry` of a codec. */
export function registryOption(): string {
  const { registry = "", login } = cluster.value ?? {};
  if (login === undefined || login.mechanism === "OAUTHBEARER") return literal(registry);
  const tls =
    registry.startsWith("https:") && login.isEncrypted
      ? `, tls: { ca: readFileSync("${AUTHORITY}") }`
      : "";
  return `{ url: ${literal(registry)}, user: ${literal(login.user)}, password: process.env.MOLDAU_PASSWORD ?? ""${tls} }`;
}

/** The parts of a program that turn keys and values into the text that the page shows. */
interface Decoding {
  readonly imports: string;
  readonly declarations: string;
  /** The expression for the text of the variable `key` or `value`. */
  readonly text: (part: "key" | "value") => string;
}

export function decodingOf(topic: string): Decoding {
  const format = seenFormats.value.get(topic);
  if (format === undefined) {
    return { imports: "connect", declarations: "", text: (part) => `${part}?.toString()` };
  }
  return {
    imports: ["connect", codecName(format)].sort().join(", "),
    declarations: `const codec = ${codecName(format)}({ registry: ${registryOption()} });

/** JSON for bytes with a schema id, otherwise their text. */
async function textOf(bytes: Buffer | null, header?: Buffer | null): Promise<string | undefined> {
  if (bytes === null || (bytes[0] !== 0 && !header)) return bytes?.toString();
  const decoded = await codec.decode(bytes, header);
  return JSON.stringify(decoded, (_name, one) => (typeof one === "bigint" ? String(one) : one));
}

`,
    text: (part) => `await textOf(${part}, headers.get("__${part}_schema_id"))`,
  };
}

/** A program that connects, runs `body` and closes the client. */
export function program(body: string, imports = "connect"): string {
  const options = connectionOptions(userConnection(cluster.value ?? {}));
  const readsFile = (options + body).includes(': readFileSync("')
    ? 'import { readFileSync } from "node:fs";\n'
    : "";
  return `${readsFile}import { ${imports} } from "moldau";

const kafka = await connect(${literal(bootstrap())}${options});
${body.trim()}
await kafka.close();
`;
}

const LIST_LAGS = `const groups = await kafka.admin.listGroups();
for (const { name, value } of await kafka.admin.groupLagOf(groups)) {
  console.log(name, value?.lag);
}`;

export function overviewSnippets(): Snippets {
  return {
    cli: `moldau cluster describe${addressFlag()}
moldau cluster health${addressFlag()}
moldau topic list${addressFlag()}
moldau lag --once${addressFlag()}`,
    typescript: program(`console.log(await kafka.admin.describeCluster());
for (const topic of await kafka.admin.listTopics()) console.log(topic.name);
${LIST_LAGS}`),
  };
}

export function flowSnippets(): Snippets {
  return {
    cli: `moldau lag --once --by topic${addressFlag()}\nmoldau group describe -r '.*' --members${addressFlag()}`,
    typescript: program(`for (const { group } of await kafka.admin.listGroups()) {
  const { state, members } = await kafka.admin.describeGroup(group);
  console.log(group, state, members);
}`),
  };
}

export function topicsSnippets(): Snippets {
  return {
    cli: `moldau topic list${addressFlag()}`,
    typescript: program(`for (const topic of await kafka.admin.listTopics()) {
  console.log(topic.name, topic.partitions.length);
}`),
  };
}

export function topicSnippets(topic: string, tab: string): Snippets {
  const name = literal(topic);
  if (tab === "config") {
    const resource = `{ type: ConfigResourceType.topic, name: ${name} }`;
    return {
      cli: `moldau config describe topic ${shellWord(topic)}${addressFlag()}`,
      typescript: program(
        `for (const { name, value, isDefault } of await kafka.admin.describeConfigs(${resource})) {
  console.log(name, value, isDefault);
}`,
        "ConfigResourceType, connect",
      ),
    };
  }
  if (tab === "groups") {
    return {
      cli: `moldau lag --once --by partition -o csv${addressFlag()} | grep ${shellWord(topic)}`,
      typescript: program(`const groups = await kafka.admin.listGroups();
for (const { name, value } of await kafka.admin.groupLagOf(groups)) {
  const here = value?.partitions.filter(({ topic }) => topic === ${name}) ?? [];
  if (here.length > 0) console.log(name, here);
}`),
    };
  }
  return {
    cli: `moldau topic describe ${shellWord(topic)}${addressFlag()}`,
    typescript: program(`console.log(await kafka.admin.describeTopic(${name}));`),
  };
}

export function groupsSnippets(): Snippets {
  return {
    cli: `moldau group list${addressFlag()}\nmoldau lag --once${addressFlag()}`,
    typescript: program(LIST_LAGS),
  };
}

export function programsSnippets(): Snippets {
  return {
    cli: `moldau streams list${addressFlag()}`,
    typescript: program("console.log(await kafka.admin.listStreamPrograms());"),
  };
}

export function programSnippets(name: string): Snippets {
  return {
    cli: `moldau streams describe ${shellWord(name)}${addressFlag()}`,
    typescript: program(
      `console.dir(await kafka.admin.describeStreamProgram(${literal(name)}), { depth: null });`,
    ),
  };
}

export function groupSnippets(group: string): Snippets {
  return {
    cli: `moldau group describe ${shellWord(group)}${addressFlag()}\nmoldau group describe ${shellWord(group)} --members${addressFlag()}`,
    typescript: program(`console.log(await kafka.admin.describeGroup(${literal(group)}));
console.log(await kafka.admin.groupLag(${literal(group)}));`),
  };
}

export function nodesSnippets(): Snippets {
  return {
    cli: `moldau cluster${addressFlag()}\nmoldau log-dirs${addressFlag()}\nmoldau quorum describe${addressFlag()}`,
    typescript: program(`console.log(await kafka.admin.describeCluster());
console.log(await kafka.admin.describeLogDirs(null));
console.log(await kafka.admin.describeMetadataQuorum());`),
  };
}

/** Snippets that read one message. */
export function messageSnippets(topic: string, partition: number, offset: number): Snippets {
  const { imports, declarations, text } = decodingOf(topic);
  return {
    cli: `moldau consume ${shellWord(topic)} -p ${partition} --from ${offset} -n 1 -o json${registryFlag()}${addressFlag()}`,
    typescript: program(
      `${declarations}const records = kafka.consume(${literal(topic)}, {
  partitions: [${partition}],
  from: { offset: ${offset} },
});
for await (const { key, value, headers, timestamp } of records) {
  console.log(new Date(timestamp), ${text("key")}, ${text("value")}, [...headers]);
  break;
}`,
      imports,
    ),
  };
}

/** The flags that have a value. After a space, a value with a leading hyphen would look like a flag. */
export function flagsOf(values: Readonly<Record<string, string>>): string[] {
  return Object.entries(values)
    .filter(([, value]) => value !== "")
    .map(([flag, value]) => `${flag}${value.startsWith("-") ? "=" : " "}${shellWord(value)}`);
}
