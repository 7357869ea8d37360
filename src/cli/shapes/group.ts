import {
  boolean,
  choice,
  integer,
  list,
  nullable,
  object,
  optional,
  shape,
  text,
  type ItemOf,
} from "./shape.ts";
import { streamHealth, streamProgram } from "./stream-program.ts";

const lagIsUpperBound = optional(boolean("true if the lag counts offsets, not only records"));

export const groupShape = shape("Group", "one group of moldau group list", {
  group: text("name of the group"),
  type: text("Classic, Consumer, Share or Streams"),
  state: text("Stable, Empty, …"),
  protocolType: text("consumer for groups of consumers"),
  members: nullable(integer("null in a plain table")),
  lag: nullable(integer("uncommitted records of all partitions")),
  lagIsUpperBound,
  health: optional(streamHealth),
});

export type GroupRow = ItemOf<typeof groupShape>;

const heldBy = choice(
  ["giveUpMax", "deadLetter"],
  "why it is no dead letter: the limit retry.giveUpMax, or a letter that cannot be written",
);
const errorName = text("name of the error");
const errorMessage = nullable(
  text("message of the error, without numbers, ids and quoted strings"),
);

const failure = object(
  {
    offset: integer("offset of the record"),
    attempts: integer("how often it has failed"),
    firstAt: integer("time of its first failure, in milliseconds since 1970"),
    name: errorName,
    message: errorMessage,
    heldBy: nullable(heldBy),
  },
  "the record that the group's handler fails on",
);

export const failureShape = shape(
  "Failure",
  "a record that fails now, or the dead letters with one cause",
  {
    kind: choice(["failing", "dead-letters"], "failing is a record that the group still retries"),
    cause: nullable(text("id for --cause; null for a failing record")),
    group: nullable(text("the group or connector; null if the letters name none")),
    name: errorName,
    message: errorMessage,
    record: nullable(text("the failing record, or that of the newest letter, such as orders-0@17")),
    firstAt: integer("time of the first failure or the oldest letter, in milliseconds since 1970"),
    attempts: optional(integer("how often the failing record has failed")),
    heldBy: optional(nullable(heldBy)),
    lastAt: optional(integer("time of the newest letter")),
    dead: optional(integer("letters that are neither queued nor discarded")),
    queued: optional(nullable(integer("letters that wait to run again; null without a group"))),
    shortened: optional(
      integer("dead letters that lack their record or origin, and cannot run again"),
    ),
    writer: optional(text("moldau, broker, connect, kafka-streams or spring")),
    letter: optional(text("position of the newest letter in the dead letter topic")),
    example: optional(text("whole message of the newest letter's error")),
  },
);

export type FailureRow = ItemOf<typeof failureShape>;

const topicPartition = object({ topic: text(""), partition: integer("") }, "");

export const groupDescriptionShape = shape("GroupDescription", "one group in detail", {
  group: text("name of the group"),
  type: text("Classic, Consumer, Share or Streams"),
  state: text("Stable, Empty, …"),
  assignor: text("strategy that assigns the partitions; empty if unknown"),
  coordinator: text("host:port of the coordinator"),
  coordinatorId: integer("broker id of the coordinator"),
  lag: nullable(integer("uncommitted records of all partitions; null if unknown")),
  lagIsUpperBound,
  members: list(
    object(
      {
        memberId: text("id given by the coordinator"),
        instanceId: nullable(text("group.instance.id of a static member")),
        clientId: text("client.id"),
        host: text("address of the client"),
        assignment: list(topicPartition, "assigned partitions"),
      },
      "",
    ),
    "",
  ),
  partitions: list(
    object(
      {
        topic: text(""),
        partition: integer(""),
        committed: nullable(integer("committed offset")),
        end: nullable(integer("end of the log; null if the topic was deleted")),
        lag: nullable(integer("records after the committed offset")),
        memberId: nullable(text("member that reads the partition")),
        clientId: nullable(text("")),
        host: nullable(text("")),
        failure: optional(failure),
        isDeadLetterTopic: optional(boolean("true if the lag is not part of the group's")),
      },
      "",
    ),
    "partitions with a committed offset or a member",
  ),
  subtopologies: nullable(
    list(
      object(
        {
          subtopologyId: text(""),
          sources: list(text(""), "topics that it reads"),
          sinks: list(text(""), "repartition topics that it writes"),
          changelogs: list(text(""), "topics with its state"),
          active: integer("tasks that members have"),
          standby: integer("tasks that copy the state"),
        },
        "",
      ),
      "the topology of a streams group; null for others",
    ),
  ),
  program: optional(streamProgram),
});

export type GroupDescriptionItem = ItemOf<typeof groupDescriptionShape>;
export type GroupPartition = GroupDescriptionItem["partitions"][number];

export const lagShape = shape("Lag", "the lag of one group, topic or partition", {
  at: integer("time in milliseconds since 1970"),
  group: text("name of the group"),
  state: text("Stable, Empty, …"),
  topic: nullable(text("null with --by group")),
  partition: nullable(integer("only with --by partition")),
  members: nullable(integer("number of members that read it")),
  committed: nullable(integer("committed offset, with --by partition")),
  end: nullable(integer("end of the log, with --by partition")),
  lag: nullable(integer("uncommitted records; null if unknown")),
  lagIsUpperBound,
  rate: nullable(integer("change of the lag in records per second; null the first time")),
});

export type LagRow = ItemOf<typeof lagShape>;
