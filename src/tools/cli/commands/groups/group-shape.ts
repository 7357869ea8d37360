import { field, nullable, optional, shape, type ItemOf } from "../../output/shape.ts";
import { captureField } from "../../resources/captures.ts";
import { streamProgram } from "./program-fields.ts";

export const lagIsUpperBound = optional(
  field.boolean("true if the lag counts offsets, not only records"),
);

export const heldBy = field.choice(
  ["giveUpMax", "deadLetter"],
  "why it is no dead letter: the limit retry.giveUpMax, or a letter that cannot be written",
);

export const errorName = field.text("name of the error");

export const errorMessage = nullable(
  field.text("message of the error, without numbers, ids and quoted strings"),
);

const failure = field.object(
  {
    offset: field.integer("offset of the record"),
    attempts: field.integer("how often it has failed"),
    firstAt: field.integer("time of its first failure, in milliseconds since 1970"),
    name: errorName,
    message: errorMessage,
    heldBy: nullable(heldBy),
    cause: nullable(field.text("id of the cause that its dead letter would have")),
  },
  "the record that the group's handler fails on",
);

const topicPartition = field.object({ topic: field.text(""), partition: field.integer("") });

export const groupDescriptionShape = shape("GroupDescription", "one group in detail", {
  group: field.text("name of the group"),
  type: field.text("Classic, Consumer, Share or Streams"),
  state: field.text("Stable, Empty, …"),
  assignor: field.text("strategy that assigns the partitions; empty if unknown"),
  coordinator: field.text("host:port of the coordinator"),
  coordinatorId: field.integer("broker id of the coordinator"),
  lag: nullable(field.integer("uncommitted records of all partitions; null if unknown")),
  lagIsUpperBound,
  members: field.rows("", {
    memberId: field.text("id given by the coordinator"),
    instanceId: nullable(field.text("group.instance.id of a static member")),
    clientId: field.text("client.id"),
    host: field.text("address of the client"),
    assignment: field.list(topicPartition, "assigned partitions"),
  }),
  partitions: field.rows("partitions with a committed offset or a member", {
    topic: field.text(""),
    partition: field.integer(""),
    committed: nullable(field.integer("committed offset")),
    end: nullable(field.integer("end of the log; null if the topic was deleted")),
    lag: nullable(field.integer("records after the committed offset")),
    memberId: nullable(field.text("member that reads the partition")),
    clientId: nullable(field.text("")),
    host: nullable(field.text("")),
    failure: optional(failure),
    isDeadLetterTopic: optional(field.boolean("true if the lag is not part of the group's")),
  }),
  subtopologies: nullable(
    field.rows("the topology of a streams group; null for others", {
      subtopologyId: field.text(""),
      sources: field.list(field.text(""), "topics that it reads"),
      sinks: field.list(field.text(""), "repartition topics that it writes"),
      changelogs: field.list(field.text(""), "topics with its state"),
      active: field.integer("tasks that members have"),
      standby: field.integer("tasks that copy the state"),
    }),
  ),
  program: optional(streamProgram),
  capture: captureField,
});

export type GroupDescriptionItem = ItemOf<typeof groupDescriptionShape>;
export type GroupPartition = GroupDescriptionItem["partitions"][number];
