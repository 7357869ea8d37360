/** Names the file of each command, so that a command line loads only the code that it runs. */
import { assert } from "../../../common/core/assert.ts";
import { specOf, type Command, type CommandSpec } from "./command.ts";

/** A first word, and the commands that begin with it. */
export interface CatalogEntry {
  readonly word: string;
  /** Synonyms, such as the plural. */
  readonly also: readonly string[];
  /** One line in the list of commands. */
  readonly about: string;
  /** The file of each verb. A command without a verb has the empty string. */
  readonly verbs: ReadonlyMap<string, LoadFile>;
}

type LoadFile = () => Promise<object>;

/** The file of a command without verbs, or the files by their verbs, which spaces separate. */
type Files = LoadFile | Readonly<Record<string, LoadFile>>;

/** The help begins with these commands. */
export const everydayEntries: readonly CatalogEntry[] = [
  entry("dev", "start a temporary broker", () => import("../commands/nodes/start.ts")),
  entry("produce", "send records", () => import("../commands/records/produce.ts")),
  entry("consume", "read records", () => import("../commands/records/consume.ts")),
  entry("tail", "watch the newest records", () => import("../commands/records/consume.ts")),
  entry("topic topics", "create, inspect and change topics", {
    list: () => import("../commands/topics/topic-list.ts"),
    describe: () => import("../commands/topics/topic-describe.ts"),
    offsets: () => import("../commands/topics/topic-offsets.ts"),
    "create alter delete empty": () => import("../commands/topics/topic-change.ts"),
    move: () => import("../commands/topics/topic-move.ts"),
    restore: () => import("../commands/topics/topic-restore.ts"),
    "keep-newer": () => import("../commands/topics/topic-keep-newer.ts"),
    "resume-cleanup": () => import("../commands/topics/topic-resume-cleanup.ts"),
    "accept-loss": () => import("../commands/topics/topic-accept-loss.ts"),
  }),
  entry("group groups", "inspect consumer groups, and reset their offsets", {
    list: () => import("../commands/groups/group-list.ts"),
    describe: () => import("../commands/groups/group-describe.ts"),
    failures: () => import("../commands/groups/group-failures.ts"),
    "rerun discard": () => import("../commands/groups/group-rerun.ts"),
    "reset seek": () => import("../commands/groups/group-reset.ts"),
    restore: () => import("../commands/groups/group-restore.ts"),
    "delete delete-offsets": () => import("../commands/groups/group-delete.ts"),
  }),
  entry("lag", "watch how far groups are behind", () => import("../commands/groups/lag.ts")),
  entry("schema schemas", "register and check schemas", {
    "list show": () => import("../commands/records/schema.ts"),
    "register check": () => import("../commands/records/schema-register.ts"),
    "delete restore compatibility": () => import("../commands/records/schema.ts"),
    types: () => import("../commands/records/schema-types.ts"),
  }),
  entry(
    "apply",
    "set up topics, schemas and ACLs from a file",
    () => import("../commands/cluster/apply.ts"),
  ),
  entry("console", "open a cluster in a browser", () => import("../commands/tools/console.ts")),
  entry(
    "doctor",
    "find out why clients cannot connect",
    () => import("../commands/tools/doctor.ts"),
  ),
];

/** The other commands, by their headings in the help. */
export const sections: Readonly<Record<string, readonly CatalogEntry[]>> = {
  "Run a broker": [
    entry(
      "start",
      "start a broker that keeps its data",
      () => import("../commands/nodes/start.ts"),
    ),
    entry("secure", "set up TLS and logins", () => import("../commands/nodes/secure.ts")),
    entry("format", "format data folders", () => import("../commands/nodes/format.ts")),
    entry("backup backups", "manage the backup", {
      list: () => import("../commands/backup/list.ts"),
      now: () => import("../commands/backup/now.ts"),
      forget: () => import("../commands/backup/forget.ts"),
      "hold release": () => import("../commands/backup/hold.ts"),
      claim: () => import("../commands/backup/claim.ts"),
      verify: () => import("../commands/backup/verify.ts"),
      copy: () => import("../commands/backup/copy.ts"),
    }),
    entry("restore", "restore from a bucket", () => import("../commands/nodes/restore.ts")),
    entry("log", "show the files of a data folder", {
      dump: () => import("../commands/nodes/log-dump.ts"),
    }),
  ],
  Records: [
    entry(
      "count",
      "count records, or add up a field",
      () => import("../commands/records/count.ts"),
    ),
    entry(
      "follow",
      "find one key or trace in all topics",
      () => import("../commands/records/follow.ts"),
    ),
    entry(
      "replay",
      "copy records to a topic or a file",
      () => import("../commands/records/replay.ts"),
    ),
    entry("record records", "delete the oldest records", {
      produce: () => import("../commands/records/produce.ts"),
      "consume tail": () => import("../commands/records/consume.ts"),
      count: () => import("../commands/records/count.ts"),
      follow: () => import("../commands/records/follow.ts"),
      replay: () => import("../commands/records/replay.ts"),
      delete: () => import("../commands/records/record-delete.ts"),
    }),
    entry("streams", "manage stream programs", {
      list: () => import("../commands/groups/streams-list.ts"),
      describe: () => import("../commands/groups/streams-describe.ts"),
      reset: () => import("../commands/groups/streams-reset.ts"),
      delete: () => import("../commands/groups/streams-delete.ts"),
    }),
    entry("txn transaction transactions", "inspect and abort transactions", {
      "list describe producers hanging abort": () => import("../commands/cluster/transaction.ts"),
    }),
  ],
  Cluster: [
    entry("cluster", "show the nodes, and check or balance the cluster", {
      "": () => import("../commands/cluster/cluster-nodes.ts"),
      "describe features api-versions": () => import("../commands/cluster/cluster.ts"),
      health: () => import("../commands/cluster/cluster-health.ts"),
      scrub: () => import("../commands/cluster/cluster-scrub.ts"),
      balance: () => import("../commands/cluster/broker-share.ts"),
      "moves cancel": () => import("../commands/cluster/cluster-moves.ts"),
    }),
    entry("node nodes", "change the nodes of a cluster", {
      "add remove replace": () => import("../commands/cluster/node-change.ts"),
    }),
    entry("config configs", "show and change settings", {
      "describe set unset": () => import("../commands/cluster/config.ts"),
    }),
    entry("broker brokers", "inspect brokers", {
      "list describe": () => import("../commands/cluster/broker.ts"),
      "add remove": () => import("../commands/cluster/broker-share.ts"),
      configs: () => import("../commands/cluster/config.ts"),
    }),
    entry("quorum", "inspect and recover the metadata quorum", {
      "describe replication": () => import("../commands/cluster/quorum.ts"),
      "add remove": () => import("../commands/cluster/quorum-change.ts"),
      recover: () => import("../commands/cluster/quorum-recover.ts"),
    }),
    entry(
      "log-dirs",
      "show the disk usage of replicas",
      () => import("../commands/cluster/log-dirs.ts"),
    ),
  ],
  Security: [
    entry("acl acls", "manage ACLs", {
      "list create delete": () => import("../commands/security/acl.ts"),
    }),
    entry("user users", "manage SCRAM users", {
      "list set delete": () => import("../commands/security/user.ts"),
    }),
    entry("quota quotas", "manage quotas", {
      "list set unset": () => import("../commands/security/quota.ts"),
    }),
    entry("token tokens", "manage delegation tokens", {
      "list create renew delete": () => import("../commands/security/token.ts"),
    }),
  ],
  Shell: [
    entry("profile profiles", "save addresses and credentials of clusters", {
      "create use list show edit delete rename": () => import("../commands/tools/profile.ts"),
    }),
    entry(
      "completion",
      "print completion scripts for bash, zsh and fish",
      () => import("../commands/tools/completion.ts"),
    ),
  ],
};

/** Commands with the names and flags of kafka-*.sh, so that existing scripts keep working. */
export const kafkaTools: readonly CatalogEntry[] = [
  kafkaTool("kafka-topics", () => import("../kafka/topics.ts")),
  kafkaTool("kafka-console-producer", () => import("../kafka/console.ts")),
  kafkaTool("kafka-console-consumer", () => import("../kafka/console.ts")),
  kafkaTool("kafka-consumer-groups", () => import("../kafka/consumer-groups.ts")),
  kafkaTool("kafka-streams-groups", () => import("../kafka/streams-groups.ts")),
  kafkaTool("kafka-configs", () => import("../kafka/configs.ts")),
  kafkaTool("kafka-get-offsets", () => import("../kafka/records.ts")),
  kafkaTool("kafka-acls", () => import("../kafka/acls.ts")),
  kafkaTool("kafka-log-dirs", () => import("../kafka/describes.ts")),
  kafkaTool("kafka-features", {
    "describe upgrade downgrade disable version-mapping": () => import("../kafka/describes.ts"),
  }),
  kafkaTool("kafka-metadata-quorum", {
    describe: () => import("../kafka/describes.ts"),
    "add-controller": () => import("../kafka/add-controller.ts"),
    "remove-controller": () => import("../kafka/describes.ts"),
  }),
  kafkaTool("kafka-delete-records", () => import("../kafka/records.ts")),
  kafkaTool("kafka-cluster", {
    "cluster-id api-versions list-endpoints unregister unregister-controller": () =>
      import("../kafka/cluster.ts"),
  }),
  kafkaTool("kafka-transactions", {
    "list describe describe-producers find-hanging abort forceTerminateTransaction": () =>
      import("../kafka/transactions.ts"),
  }),
  kafkaTool("kafka-leader-election", () => import("../kafka/partitions.ts")),
  kafkaTool("kafka-reassign-partitions", () => import("../kafka/partitions.ts")),
  kafkaTool("kafka-broker-api-versions", () => import("../kafka/cluster.ts")),
  kafkaTool("kafka-storage", {
    "format random-uuid": () => import("../commands/nodes/format.ts"),
  }),
  kafkaTool("kafka-groups", () => import("../kafka/groups.ts")),
  kafkaTool("kafka-dump-log", () => import("../kafka/dump-log.ts")),
  kafkaTool("kafka-producer-perf-test", () => import("../kafka/performance.ts")),
  kafkaTool("kafka-consumer-perf-test", () => import("../kafka/performance.ts")),
];

/** Every first word, in the order of the help. */
export const catalog = [...everydayEntries, ...Object.values(sections).flat(), ...kafkaTools];

function entry(words: string, about: string, files: Files): CatalogEntry {
  const [word = "", ...also] = words.split(" ");
  const verbs = new Map<string, LoadFile>();
  for (const [names, load] of Object.entries(typeof files === "function" ? { "": files } : files)) {
    for (const verb of names.split(" ")) verbs.set(verb, load);
  }
  return { word, also, about, verbs };
}

function kafkaTool(name: string, files: Files): CatalogEntry {
  return entry(name, `with the flags of ${name}.sh`, files);
}

/** The entry of a first word; `kafka-topics.sh` is the same as `kafka-topics`. */
export function entryOf(word: string): CatalogEntry | undefined {
  const plain = word.replace(/\.(?:sh|bat)$/, "");
  return catalog.find(({ word, also }) => word === plain || also.includes(plain));
}

/** Loads the command of a verb that the entry has. */
export async function loadCommand(
  { word, verbs }: CatalogEntry,
  verb: string,
): Promise<CommandSpec> {
  const name = `${word} ${verb}`.trim();
  const commands = commandsIn((await verbs.get(verb)?.()) ?? {});
  const declared = commands.find((command) => command.name === name);
  assert(declared !== undefined, `the catalog must name the file that exports "${name}"`);
  return specOf(declared);
}

/** The commands among the exports of a file. */
export function commandsIn(exported: object): Command[] {
  return Object.values(exported).filter((value) => typeof value?.run === "function");
}

/** Loads all commands that begin with a word. */
export function loadCommands(noun: CatalogEntry): Promise<CommandSpec[]> {
  return Promise.all(Array.from(noun.verbs.keys(), (verb) => loadCommand(noun, verb)));
}

/** Loads every command. @internal */
export async function allCommands(): Promise<readonly CommandSpec[]> {
  return (await Promise.all(catalog.map(loadCommands))).flat();
}
