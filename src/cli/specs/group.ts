import { GROUP_STATES, GROUP_TYPES } from "../parsing/choices.ts";
import { command, type ArgumentSpec } from "./command-spec.ts";
import { flag, text, texts, whole } from "./option.ts";
import { changeOptions, connectionOptions, outputOptions, regexOption } from "./common.ts";

const changeShape = async () => (await import("../shapes/change.ts")).changeShape;
const group: ArgumentSpec = { name: "<group>", about: "name of the group", completes: "groups" };
const groups: ArgumentSpec = { name: "<group...>", about: "names of groups", completes: "groups" };
const regex = regexOption("group");

const topicOption = texts({
  short: "t",
  takes: "topic[:partition,…]",
  about: "only this topic, or these partitions of it",
  completes: "topics",
});

export const groupList = command({
  name: "group list",
  about: "List the groups with type and state; -o wide adds members and lag",
  args: [
    {
      name: "[pattern...]",
      about: "regular expressions that match whole names",
      completes: "groups",
    },
  ],
  options: {
    state: text({
      takes: "state,…",
      about: "only groups in these states",
      completes: GROUP_STATES,
    }),
    type: text({ takes: "type,…", about: "only groups of these types", completes: GROUP_TYPES }),
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau group list", "all groups"],
    ["moldau group list -o wide", "with members and lag"],
    ["moldau group list --state empty -o id", "names of groups without members"],
  ],
  shape: async () => (await import("../shapes/group.ts")).groupShape,
});

export const groupDescribe = command({
  name: "group describe",
  about: "Show state, members, committed offsets and lag of groups",
  args: [groups],
  options: {
    regex,
    members: flag({ about: "show members with their partitions instead of offsets" }),
    state: flag({ about: "show only state, coordinator and assignor" }),
    topic: topicOption,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau group describe billing", "offsets and lag of each partition"],
    ["moldau group describe billing --members", "members with their partitions"],
    ["moldau group describe -r '.*' --state", "all groups, one per line"],
  ],
  shape: async () => (await import("../shapes/group.ts")).groupDescriptionShape,
});

export const groupFailures = command({
  name: "group failures",
  about: "Show the records that a group fails on, and its dead letters by cause",
  details:
    "A cause is the name of an error and its message without numbers, ids and quoted strings. With --topic the " +
    "command also reads the letters of share groups, stream programs, Kafka Connect, Kafka Streams and Spring.",
  args: [{ ...group, name: "[group]" }],
  options: {
    topic: text({
      short: "t",
      takes: "topic",
      about: "read this dead letter topic",
      completes: "topics",
    }),
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau group failures billing", "errors and dead letters by cause"],
    ["moldau group failures billing -o wide", "with the whole message of an example"],
    ["moldau group failures --topic jobs-dead", "the letters of all writers of a topic"],
  ],
  shape: async () => (await import("../shapes/group.ts")).failureShape,
});

const letterOptions = {
  cause: text({ takes: "id", about: "the letters with this cause, from group failures" }),
  record: text({ takes: "topic-partition@offset", about: "the letter of this record" }),
  all: flag({ about: "all dead letters of the group" }),
  topic: text({
    short: "t",
    takes: "topic",
    about: "only in this dead letter topic, if the group has several",
    completes: "topics",
  }),
  ...changeOptions,
  ...outputOptions,
  ...connectionOptions,
};

export const groupRerun = command({
  name: "group rerun",
  about: "Run dead letters again, in the group that failed and in no other",
  details:
    "The letters are queued in the group's dead letter topic, and its members run them. You can interrupt and " +
    "repeat the command: no letter is queued twice.",
  args: [group],
  options: letterOptions,
  examples: [
    ["moldau group rerun billing --cause 3f2a91c0", "the letters with one cause"],
    ["moldau group rerun billing --record orders-0@17", "the letter of one record"],
    ["moldau group rerun billing --all --dry-run", "count the letters"],
  ],
  changes: true,
  shape: changeShape,
});

export const groupDiscard = command({
  name: "group discard",
  about: "Take dead letters off the list of a group, so that they cannot run again",
  details:
    "The letters stay in the dead letter topic until retention deletes them. Queued letters still run.",
  args: [group],
  options: letterOptions,
  examples: [["moldau group discard billing --cause 3f2a91c0", "the letters with one cause"]],
  changes: true,
  shape: changeShape,
});

export const groupReset = command({
  name: "group reset",
  about: "Move the committed offsets of a group, for all its topics or some",
  details:
    "The group must have no members. The new offsets are shown first; an offset outside of the log becomes its " +
    "start or its end. The group's dead letter topic moves only if you name it.",
  args: [group],
  options: {
    to: text({
      takes: "position",
      about:
        "earliest, latest, current, an offset, -10 (ten before the end), a time such as 2026-01-31T12:00, or 15m (ago)",
      completes: ["earliest", "latest", "current"],
    }),
    shift: whole({
      takes: "count",
      min: -Number.MAX_SAFE_INTEGER,
      about: "move by this many records; negative is back",
    }),
    "from-file": text({
      takes: "file",
      about: "offsets from a file of topic,partition,offset lines, as --to-file writes them",
      completes: "files",
    }),
    "to-file": text({
      takes: "file",
      about: "write the new offsets to a file, for --from-file",
      completes: "files",
    }),
    topic: topicOption,
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau group reset billing --to earliest --dry-run", "show the new offsets"],
    ["moldau group reset billing --to 2026-01-31T12:00 -t orders", "to a time, for one topic"],
    [
      "moldau group reset billing --shift -100 -t orders:0,1",
      "a hundred records back, for two partitions",
    ],
  ],
  changes: true,
  shape: changeShape,
});

export const groupSeek = command({
  name: "group seek",
  about: "Set the committed offsets of single partitions",
  args: [
    group,
    {
      name: "<topic:partition=position...>",
      about: "orders:0=120, orders:1=latest; positions as for group reset --to",
      completes: "topics",
    },
  ],
  options: { ...changeOptions, ...outputOptions, ...connectionOptions },
  examples: [["moldau group seek billing orders:0=120 orders:1=earliest", "two partitions"]],
  changes: true,
  shape: changeShape,
});

export const groupRestore = command({
  name: "group restore",
  about: "Bring the offsets of a group back from the backup in the bucket",
  details: "The group must have no members. A share group also gets its acknowledgements back.",
  args: [group],
  options: {
    at: text({
      takes: "time",
      about: "take the offsets of this time, such as 2h (ago)",
    }),
    point: text({ takes: "name", about: "take this recovery point, such as 1.42" }),
    topic: texts({ short: "t", takes: "topic", about: "only this topic", completes: "topics" }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [["moldau group restore billing --point 1.42", "undo a reset or a deletion"]],
  changes: true,
  shape: changeShape,
});

export const groupDelete = command({
  name: "group delete",
  about: "Delete groups and their committed offsets; they must have no members",
  args: [groups],
  options: {
    regex,
    "if-exists": flag({ about: "ignore groups that do not exist" }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [["moldau group delete -r 'console-.*' --dry-run", "list the groups to be deleted"]],
  changes: true,
  shape: changeShape,
});

export const groupDeleteOffsets = command({
  name: "group delete-offsets",
  about: "Delete committed offsets of topics that no member of the group reads",
  args: [
    group,
    {
      name: "<topic[:partition,…]...>",
      about: "orders, or orders:0,1",
      completes: "topics",
    },
  ],
  options: { ...changeOptions, ...outputOptions, ...connectionOptions },
  examples: [
    ["moldau group delete-offsets billing old-orders", "for a topic the group no longer reads"],
  ],
  changes: true,
  shape: changeShape,
});
