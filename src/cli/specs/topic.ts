import { command, type ArgumentSpec } from "./command-spec.ts";
import { choice, flag, pairs, text, texts, whole } from "./option.ts";
import {
  changeOptions,
  connectionOptions,
  outputOptions,
  waitOptions,
  regexOption,
} from "./common.ts";

const PARTITIONS_MAX = 1_000_000;
const REPLICAS_MAX = 32_767;

const changeShape = async () => (await import("../shapes/change.ts")).changeShape;

const topicNames: ArgumentSpec = {
  name: "<topic...>",
  about: "names of topics",
  completes: "topics",
};
const regex = regexOption("topic");
const internal = flag({ about: "let --regex match internal topics too" });
const config = pairs({
  short: "c",
  takes: "name=value",
  about: "set a topic setting, such as retention.ms=86400000",
  completes: "topic-configs",
});

export const topicList = command({
  name: "topic list",
  about: "List the topics, with partitions, replicas and size",
  args: [
    {
      name: "[pattern...]",
      about: "regular expressions that match whole names",
      completes: "topics",
    },
  ],
  options: {
    internal: flag({ about: "include internal topics" }),
    unhealthy: flag({ about: "only topics with damaged, leaderless or out-of-sync partitions" }),
    sort: choice({
      takes: "column",
      of: ["name", "size", "partitions"],
      about: "name (default), size or partitions",
    }),
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau topic list", "all topics except internal ones"],
    ["moldau topic list 'orders.*' -o wide", "topics by prefix, with ids"],
    ["moldau topic list --sort size -o json", "the largest first, for programs"],
  ],
  shape: async () => (await import("../shapes/topic.ts")).topicShape,
});

export const topicDescribe = command({
  name: "topic describe",
  about: "Show partitions, replicas, offsets, sizes and settings of topics",
  args: [topicNames],
  options: { regex, internal, ...outputOptions, ...connectionOptions },
  examples: [
    ["moldau topic describe orders", "partitions and changed settings"],
    ["moldau topic describe -r 'orders.*' -o csv", "one row per partition"],
  ],
  shape: async () => (await import("../shapes/topic.ts")).topicDescriptionShape,
});

export const topicOffsets = command({
  name: "topic offsets",
  about: "Show the first and end offset of partitions, or the offset at a time",
  args: [
    {
      name: "<topic[:partition,…]...>",
      about: "topics, or some of their partitions: orders, orders:0,2",
      completes: "topics",
    },
  ],
  options: {
    at: text({
      takes: "position",
      about: "also show the offset at a time or position: 2026-01-31T12:00, 15m (ago), -10 …",
    }),
    committed: flag({ about: "end at the first open transaction (last stable offset)" }),
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau topic offsets orders", "all partitions"],
    ["moldau topic offsets orders:0 --at 2026-01-31T12:00", "the first record after a time"],
  ],
  shape: async () => (await import("../shapes/topic.ts")).offsetShape,
});

export const topicCreate = command({
  name: "topic create",
  about: "Create topics",
  args: [{ name: "<topic...>", about: "names of topics" }],
  options: {
    partitions: whole({
      short: "p",
      takes: "count",
      min: 1,
      max: PARTITIONS_MAX,
      about: "number of partitions (default: the broker's)",
    }),
    replicas: whole({
      short: "r",
      takes: "count",
      min: 1,
      max: REPLICAS_MAX,
      about: "replicas per partition (default: the broker's)",
    }),
    assign: text({
      takes: "brokers",
      about: "assign partitions to brokers, preferred leader first: 1,2/2,3/3,1",
    }),
    config,
    "if-not-exists": flag({ about: "ignore topics that already exist" }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau topic create orders -p 6", "six partitions"],
    ["moldau topic create users -c cleanup.policy=compact", "keep the last value of each key"],
    ["moldau topic create orders -p 6 --dry-run", "only check"],
  ],
  changes: true,
  shape: changeShape,
});

export const topicAlter = command({
  name: "topic alter",
  about: "Add partitions or replicas to topics, or change their settings",
  args: [topicNames],
  options: {
    regex,
    internal,
    partitions: whole({
      short: "p",
      takes: "count",
      min: 1,
      about: "new number of partitions; it can only grow",
    }),
    replicas: whole({
      takes: "count",
      min: 1,
      max: REPLICAS_MAX,
      about: "new number of replicas of each partition",
    }),
    config,
    unset: texts({
      takes: "name",
      about: "reset a setting to its default",
      completes: "topic-configs",
    }),
    "if-exists": flag({ about: "ignore topics that do not exist" }),
    ...waitOptions,
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau topic alter orders -p 12 --dry-run", "show the changes"],
    ["moldau topic alter orders --replicas 3", "survive the loss of a broker"],
    ["moldau topic alter orders -c retention.ms=86400000", "keep records for a day"],
    ["moldau topic alter -r 'tmp-.*' --unset retention.ms", "reset several topics to the default"],
  ],
  changes: true,
  shape: changeShape,
});

export const topicMove = command({
  name: "topic move",
  about: "Move the replicas of topics to other brokers",
  args: [topicNames],
  options: {
    regex,
    internal,
    to: text({ takes: "id,…", about: "the brokers to use", completes: "brokers" }),
    ...waitOptions,
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [["moldau topic move orders --to 2,3,4", "with its progress"]],
  changes: true,
  shape: changeShape,
});

export const topicDelete = command({
  name: "topic delete",
  about: "Delete topics with all their records",
  args: [topicNames],
  options: {
    regex,
    internal,
    "if-exists": flag({ about: "ignore topics that do not exist" }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau topic delete orders", "asks for confirmation"],
    ["moldau topic delete -r 'tmp-.*' --dry-run", "list the topics to be deleted"],
  ],
  changes: true,
  shape: changeShape,
});

export const topicRestore = command({
  name: "topic restore",
  about: "Bring a topic back from the backup in the bucket",
  args: [{ name: "<topic>", about: "name that the topic has in the backup", completes: "topics" }],
  options: {
    at: text({
      takes: "time",
      about: "restore the state at 2026-01-31T12:00Z, or 2h (ago)",
    }),
    point: text({ takes: "name", about: "take this recovery point, such as 1.42" }),
    as: text({ takes: "name", about: "give the restored topic another name" }),
    replace: flag({ about: "if a topic has that name, save it in the backup and replace it" }),
    groups: flag({ about: "also restore the offsets that groups had in the topic" }),
    "skip-damaged": flag({ about: "leave out the records whose objects are missing or damaged" }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau topic restore orders --groups", "undo a deletion"],
    ["moldau topic restore orders --at 2h --as orders-old", "as it was two hours ago"],
    ["moldau topic restore orders --at 2h --groups --replace", "undo a bad write"],
  ],
  changes: true,
  shape: async () => (await import("../shapes/restore-change.ts")).restoreChangeShape,
});

export const topicKeepNewer = command({
  name: "topic keep-newer",
  about: "Append the newer records that a restore has removed from a topic",
  details:
    "By default these are the records that some group had not processed. Producers and consumers may keep running. " +
    "If the command is interrupted, repeat it; no record is appended twice.",
  args: [{ name: "<topic>", about: "the restored topic", completes: "topics" }],
  options: {
    all: flag({ about: "also keep the records that all groups had processed" }),
    group: texts({
      short: "g",
      takes: "name",
      about: "keep only what this group had not processed",
      completes: "groups",
    }),
    point: text({
      takes: "name",
      about: "after the restore of a cluster: the recovery point with the newer records",
    }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau topic keep-newer orders", "after topic restore --replace"],
    ["moldau topic keep-newer orders --all --dry-run", "count all newer records"],
  ],
  changes: true,
  shape: changeShape,
});

export const topicResumeCleanup = command({
  name: "topic resume-cleanup",
  about: "Allow retention and compaction again after a restore",
  args: [{ ...topicNames, name: "[topic...]" }],
  options: {
    all: flag({ about: "all topics whose cleanup is suspended" }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau topic resume-cleanup orders", "asks for confirmation"],
    ["moldau topic resume-cleanup --all --dry-run", "list the suspended settings"],
  ],
  changes: true,
  shape: changeShape,
});

export const topicEmpty = command({
  name: "topic empty",
  about: "Delete all records of topics, but keep the topics, their settings and offsets",
  args: [topicNames],
  options: {
    regex,
    internal,
    partition: text({ takes: "number,…", about: "only these partitions" }),
    "if-exists": flag({ about: "ignore topics that do not exist" }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [["moldau topic empty orders --dry-run", "count the records to be deleted"]],
  changes: true,
  shape: changeShape,
});

export const topicAcceptLoss = command({
  name: "topic accept-loss",
  about: "Give up damaged records that cannot be repaired, and print their offsets",
  args: [{ name: "[topic]", about: "name of the topic", completes: "topics" }],
  options: {
    partition: whole({
      takes: "number",
      min: 0,
      max: PARTITIONS_MAX,
      about: "only this partition of the topic",
    }),
    all: flag({ about: "the damaged partitions of all topics, including the internal ones" }),
    "without-bucket": flag({
      about: "continue although the bucket is unavailable and may have the records",
    }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau topic accept-loss orders --partition 0 --dry-run", "show the lost offsets"],
    ["moldau topic accept-loss orders", "all its damaged partitions; asks for confirmation"],
    ["moldau topic accept-loss --all", "after starting a file copy of a running node"],
  ],
  changes: true,
  shape: changeShape,
});
