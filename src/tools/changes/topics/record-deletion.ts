import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { describeTopics } from "../../../libraries/client/calls/describe-topics.ts";
import {
  deleteRecords,
  type RecordsToDelete,
  type DeletedRecords,
} from "../../../libraries/client/calls/offsets.ts";
import { topicOwners } from "../../admin/stream-programs/topic-owners.ts";
import { lossOf } from "../../admin/names/internal-topics.ts";
import {
  type Plan,
  type PlanOptions,
  type Change,
  difference,
  failedBy,
  UNCHANGED,
  openChanges,
} from "../plan.ts";
import { listTopicRanges, countOffsets, type OffsetRange } from "../records/offset-ranges.ts";
import { countLosses } from "../records/record-loss.ts";
import { policyRefusals } from "./topic-change.ts";
import { PartitionIndex } from "../../../libraries/client/calls/requests/partition-index.ts";
import { topicPartitionName } from "../../../common/core/topic-partition.ts";
import { MoldauError } from "../../../common/core/errors.ts";

export interface RecordDeletion extends Change, RecordsToDelete {
  /** The offsets that are deleted; `undefined` if they are unknown. */
  readonly range: OffsetRange | undefined;
}

/** Has one change for each partition, which loses the records before an offset. */
export async function planRecordDeletion(
  cluster: Cluster,
  deletions: readonly RecordsToDelete[],
  { validates = false, skipsUnchanged = false, timeoutMs }: PlanOptions = {},
): Promise<Plan<RecordDeletion, DeletedRecords>> {
  const wanted = new PartitionIndex(deletions);
  const names = [...new Set(deletions.map(({ topic }) => topic))];
  const topics = (await describeTopics(cluster, names, { timeoutMs }))
    .flatMap(({ value }) => value ?? [])
    .map((topic) => ({
      ...topic,
      partitions: topic.partitions.filter(
        ({ partition }) => wanted.get(topic.name, partition) !== undefined,
      ),
    }));
  const [owners, logs] = await Promise.all([
    topicOwners(cluster, names),
    listTopicRanges(cluster, topics),
  ]);
  const refusals = await policyRefusals(cluster, names, owners);
  const bounds = new PartitionIndex([...logs.values()].flatMap(({ ranges }) => ranges));
  const ids = new Map(topics.map(({ name, topicId }) => [name, topicId]));
  const changes = deletions.map(({ topic, partition, before }): RecordDeletion => {
    const name = topicPartitionName(topic, partition);
    const change = {
      kind: "partition",
      name,
      action: "delete",
      differences: [],
      basis: { "the id of its topic": ids.get(topic) },
      topic,
      partition,
      before,
      loss: lossOf(topic, owners.get(topic)),
      range: undefined,
      ...failedBy(refusals.get(topic)),
    } as const;
    const log = bounds.get(topic, partition);
    if (log === undefined) return change;
    const end = before === "end" ? log.end : before;
    if (validates && end > log.end) {
      const message = `The partition ends at offset ${log.end}.`;
      return { ...change, ...failedBy(new MoldauError(message, { code: "OFFSET_OUT_OF_RANGE" })) };
    }
    const range = { ...log, end: Math.min(end, log.end) };
    if (end <= log.first)
      return { ...change, before: end, range, ...(skipsUnchanged && UNCHANGED) };
    const differences = [
      difference("first offset", log.first, end),
      difference("records up to", end - log.first, null),
    ];
    return { ...change, before: end, range, differences };
  });
  const ranges = deletedRanges(changes);
  const byTopic = Map.groupBy(ranges, ({ topic }) => topic);
  const losses = [...logs.values()].map((log) => ({
    ...log,
    ranges: byTopic.get(log.topic) ?? [],
  }));
  const { warnings, stopWarnings } = await countLosses(cluster, losses);
  return {
    changes,
    warnings: [...warnings, ...stopWarnings],
    question: losses.every(({ isComplete }) => isComplete)
      ? `Delete up to ${countText(countOffsets(ranges), "record")}?`
      : "Delete an unknown number of records?",
    subjectsOf: ({ topic }) => [{ kind: "topic", name: topic }],
    apply: (open) => deleteRecords(cluster, open, { timeoutMs }),
  };
}

/** A partition can be named twice, and then the higher offset counts. */
function deletedRanges(changes: readonly RecordDeletion[]): OffsetRange[] {
  const ranges = openChanges({ changes }).flatMap(({ range }) => range ?? []);
  return [...new PartitionIndex(ranges.sort((a, b) => a.end - b.end))];
}
