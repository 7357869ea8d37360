import { boolean, optional, text, whole } from "../input/checks.ts";
import { PARTITIONS_MAX } from "../input/partitions.ts";
import { settings } from "../input/settings.ts";
import type { TopicRestorePlan } from "../../../common/protocol/topic-restore.ts";
import { answer, argument, declare, field, flag, literal } from "./declaration.ts";

export const REPLICAS_MAX = 32_767;

const partitionCount = whole(1, PARTITIONS_MAX);
const partitionsFlag = { name: "partitions", short: "p", takes: "count" } as const;

export const createTopic = declare({
  route: "POST /api/topics",
  command: "topic create",
  input: {
    name: argument(text),
    partitions: flag(optional(partitionCount), {
      ...partitionsFlag,
      about: "number of partitions (default: the broker's)",
    }),
    replicationFactor: flag(optional(whole(1, REPLICAS_MAX)), {
      name: "replicas",
      short: "r",
      takes: "count",
      about: "replicas per partition (default: the broker's)",
    }),
    config: flag(optional(settings), {
      name: "config",
      short: "c",
      takes: "name=value",
      about: "set a topic setting, such as retention.ms=7d",
      completes: "topic-configs",
      repeatable: true,
    }),
  },
  program: (topic) => `await kafka.admin.createTopic(${literal(topic)});`,
});

export const addPartitions = declare({
  route: "POST /api/topics/:name/partitions",
  command: "topic alter",
  input: {
    name: argument(text),
    count: flag(partitionCount, {
      ...partitionsFlag,
      about: "new number of partitions; it can only grow",
    }),
  },
  program: ({ name, count }) => `await kafka.admin.createPartitions(${literal(name)}, ${count});`,
});

export const deleteTopic = declare({
  route: "DELETE /api/topics/:name",
  command: "topic delete",
  input: { name: argument(text) },
  program: ({ name }) => `await kafka.admin.deleteTopic(${literal(name)});`,
});

/** Without a partition, it deletes all records. */
export const deleteRecords = declare({
  route: "POST /api/topics/:name/delete-records",
  input: {
    name: field(text),
    partition: field(optional(whole(0, PARTITIONS_MAX))),
    before: field(optional(whole(0, Number.MAX_SAFE_INTEGER))),
  },
  command: ({ name, partition, before = "latest" }) =>
    partition === undefined
      ? ["topic empty", name]
      : [`record delete --before=${before}`, `${name}:${partition}`],
  /** `deleted` counts offsets, so there may have been fewer records. */
  answer: answer<{ readonly deleted: number }>(),
  program: ({ name: topic, partition, before = "end" }) =>
    partition === undefined
      ? emptyingProgram([topic])
      : `await kafka.admin.deleteRecords([${literal({ topic, partition, before })}]);`,
});

export function emptyingProgram(topics: readonly string[]): string {
  return `for (const topic of ${literal(topics)}) {
  const { partitions } = await kafka.admin.describeTopic(topic);
  await kafka.admin.deleteRecords(partitions.map(({ partition }) => ({ topic, partition, before: "end" })));
}`;
}

/** The answer comes when the restore has begun. */
export interface RestoreAnswer extends Omit<
  TopicRestorePlan,
  "settings" | "suspended" | "source" | "latest"
> {
  /** The lines of the plan whose numbers have changed until the topic was replaced. */
  readonly finalCounts: readonly string[];
  /** The command that brings the replaced topic back. */
  readonly undoCommands?: readonly string[] | undefined;
  /** The command that switches the topic's retention on again. */
  readonly retentionCommand?: string | undefined;
}

export const restoreTopic = declare({
  route: "POST /api/topics/:name/restore",
  command: "topic restore",
  input: {
    name: argument(text),
    point: flag(optional(text), {
      name: "point",
      takes: "name",
      about: "take this recovery point, such as 1.42",
    }),
    as: flag(optional(text), {
      name: "as",
      takes: "name",
      about: "give the restored topic another name",
    }),
    replace: flag(optional(boolean), {
      name: "replace",
      about: "if a topic has that name, save it in the backup and replace it",
    }),
    groups: flag(optional(boolean), {
      name: "groups",
      about: "also restore the offsets that groups had in the topic",
    }),
  },
  answer: answer<RestoreAnswer>(),
});
