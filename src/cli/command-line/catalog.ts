import type { CommandSpec } from "../specs/command-spec.ts";

/** Headings of the list of commands. */
export const SECTIONS = ["broker", "records", "cluster", "security", "tools"] as const;
export type Section = (typeof SECTIONS)[number];

/** A first word, and the commands that begin with it. */
export interface CatalogEntry {
  readonly word: string;
  /** Synonyms, such as the plural. */
  readonly also?: readonly string[];
  /** One line in the list of commands. */
  readonly about: string;
  /** Words without a section are not listed. */
  readonly section?: Section;
  readonly load: () => Promise<readonly CommandSpec[]>;
}

const node = async () => (await import("../loaders/node.ts")).nodeCommands;
const backup = async () => (await import("../loaders/backup.ts")).backupCommands;
const record = async () => (await import("../loaders/record.ts")).recordCommands;
const topic = async () => (await import("../loaders/topic.ts")).topicCommands;
const apply = async () => (await import("../loaders/apply.ts")).applyCommands;
const group = async () => (await import("../loaders/group.ts")).groupCommands;
const streams = async () => (await import("../loaders/streams.ts")).streamsCommands;
const config = async () => (await import("../loaders/config.ts")).configCommands;
const cluster = async () => (await import("../loaders/cluster.ts")).clusterCommands;
const security = async () => (await import("../loaders/security.ts")).securityCommands;
const transaction = async () => (await import("../loaders/transaction.ts")).transactionCommands;
const schema = async () => (await import("../loaders/schema.ts")).schemaCommands;
const profile = async () => (await import("../loaders/profile.ts")).profileCommands;
const tools = async () => (await import("../loaders/tools.ts")).toolCommands;
const kafka = async () => (await import("../loaders/kafka.ts")).kafkaCommands;

interface Row {
  readonly words: string;
  readonly about: string;
  readonly section?: Section;
  readonly from: () => Promise<readonly CommandSpec[]>;
}

const rows: readonly Row[] = [
  { section: "broker", words: "start", about: "start a broker", from: node },
  { section: "broker", words: "dev", about: "start a temporary broker", from: node },
  {
    section: "broker",
    words: "secure",
    about: "make certificates, users and settings for TLS and logins",
    from: node,
  },
  { section: "broker", words: "format", about: "format data folders", from: node },
  {
    section: "broker",
    words: "backup backups",
    about: "list, now, hold, release, forget, verify, copy, claim",
    from: backup,
  },
  { section: "broker", words: "restore", about: "restore from a bucket", from: node },
  { section: "broker", words: "log", about: "show files of a data folder", from: node },
  { section: "records", words: "produce", about: "send records", from: record },
  { section: "records", words: "consume", about: "read records", from: record },
  { section: "records", words: "tail", about: "watch the newest records of topics", from: record },
  { section: "records", words: "replay", about: "copy records to a topic or a file", from: record },
  {
    section: "records",
    words: "record records",
    about: "all of these, and delete",
    from: record,
  },
  {
    section: "records",
    words: "schema schemas",
    about: "list, show, register, check, delete, compatibility, types",
    from: schema,
  },
  {
    section: "cluster",
    words: "topic topics",
    about:
      "list, describe, offsets, create, alter, move, delete, empty, restore, keep-newer, resume-cleanup, accept-loss",
    from: topic,
  },
  {
    section: "cluster",
    words: "apply",
    about: "set up topics, schemas and ACLs from a file",
    from: apply,
  },
  {
    section: "cluster",
    words: "group groups",
    about: "list, describe, failures, rerun, discard, reset, seek, restore, delete, delete-offsets",
    from: group,
  },
  {
    section: "cluster",
    words: "streams",
    about: "Stream programs: list, describe, reset, delete",
    from: streams,
  },
  { section: "cluster", words: "lag", about: "watch how far groups are behind", from: tools },
  { section: "cluster", words: "config configs", about: "describe, set, unset", from: config },
  {
    section: "cluster",
    words: "cluster",
    about:
      "show the nodes; describe, health, scrub, balance, moves, cancel, features, api-versions",
    from: cluster,
  },
  { section: "cluster", words: "node nodes", about: "add, remove, replace", from: cluster },
  {
    section: "cluster",
    words: "broker brokers",
    about: "list, describe, configs, add, remove",
    from: cluster,
  },
  {
    section: "cluster",
    words: "quorum",
    about: "describe, replication, add, remove, recover",
    from: cluster,
  },
  {
    section: "cluster",
    words: "log-dirs",
    about: "show the disk usage of replicas",
    from: cluster,
  },
  {
    section: "cluster",
    words: "txn transaction transactions",
    about: "list, describe, producers, hanging, abort",
    from: transaction,
  },
  { section: "security", words: "acl acls", about: "list, create, delete", from: security },
  { section: "security", words: "user users", about: "SCRAM: list, set, delete", from: security },
  { section: "security", words: "quota quotas", about: "list, set, unset", from: security },
  {
    section: "security",
    words: "token tokens",
    about: "list, create, renew, delete",
    from: security,
  },
  {
    section: "tools",
    words: "console",
    about: "open topics, messages and groups of a cluster in a browser",
    from: tools,
  },
  {
    section: "tools",
    words: "doctor",
    about: "find out why clients cannot reach a cluster",
    from: tools,
  },
  {
    section: "tools",
    words: "profile profiles",
    about: "save addresses and credentials of clusters",
    from: profile,
  },
  {
    section: "tools",
    words: "completion",
    about: "print completion scripts for bash, zsh and fish",
    from: tools,
  },
  ...[
    "topics",
    "console-producer",
    "console-consumer",
    "consumer-groups",
    "streams-groups",
    "configs",
    "get-offsets",
    "acls",
    "log-dirs",
    "features",
    "metadata-quorum",
    "delete-records",
    "cluster",
    "transactions",
    "leader-election",
    "reassign-partitions",
    "broker-api-versions",
    "storage",
    "groups",
    "dump-log",
    "producer-perf-test",
    "consumer-perf-test",
  ].map((name) => ({
    words: `kafka-${name}`,
    about: `with the flags of kafka-${name}.sh`,
    from: kafka,
  })),
];

/** Every first word, in the order of the help. */
export const catalog: readonly CatalogEntry[] = rows.map(({ words, about, section, from }) => {
  const [word = "", ...also] = words.split(" ");
  return {
    word,
    also,
    about,
    ...(section === undefined ? {} : { section }),
    load: async () => {
      const specs = await from();
      return specs.filter(({ name }) => name === word || name.startsWith(`${word} `));
    },
  };
});

/** The entry of a first word; `kafka-topics.sh` is the same as `kafka-topics`. */
export function entryOf(word: string): CatalogEntry | undefined {
  const plain = word.replace(/\.(?:sh|bat)$/, "");
  return catalog.find((entry) => entry.word === plain || entry.also?.includes(plain) === true);
}

/** All commands with their flags, hidden ones included. */
export async function allCommands(): Promise<readonly CommandSpec[]> {
  const loaded = await Promise.all(catalog.map((entry) => entry.load()));
  return loaded.flat();
}
