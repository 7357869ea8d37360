import type { PartitionSample, TopicRetention } from "../sampling/cluster-sample.ts";
import type { ListedNote } from "../notes/topic-notes.ts";
import type { TopicRow } from "../shared/api.ts";
import { isInternalTopic } from "../shared/internal-topics.ts";

/** Input for a topic's row. */
export interface TopicFacts {
  readonly name: string;
  readonly topicId: string;
  readonly isInternal: boolean;
  /** The stream program that owns the topic. */
  readonly program?: string | undefined;
  readonly partitions: readonly Pick<
    PartitionSample,
    "replicas" | "isr" | "startOffset" | "endOffset" | "isUnknown"
  >[];
  /** Bytes of all replicas. Here and below, `undefined` is unknown. */
  readonly sizeBytes: number | "not allowed" | undefined;
  /** Records and bytes per second. */
  readonly inRecords: number;
  readonly inBytes: number | undefined;
  readonly retention: TopicRetention | "not allowed" | undefined;
  /** Groups that read the topic, and the sum of their lags. */
  readonly groups: number;
  readonly lag: number | undefined;
  readonly note: ListedNote | undefined;
}

/** The row of a topic in lists, in live events and on the topic's own page. */
export function topicRowOf(facts: TopicFacts): TopicRow {
  const { partitions, retention, sizeBytes, inBytes, lag, program } = facts;
  let records = 0;
  let underReplicated = 0;
  for (const { startOffset, endOffset, replicas, isr } of partitions) {
    records += Math.max(0, endOffset - startOffset);
    if (isr.length < replicas.length) underReplicated++;
  }
  return {
    name: facts.name,
    topicId: facts.topicId,
    isInternal: isInternalTopic(facts, program),
    ...(program === undefined ? {} : { program }),
    partitions: partitions.length,
    replicationFactor: partitions[0]?.replicas.length ?? 0,
    ...(partitions.some(({ isUnknown }) => isUnknown) ? {} : { records }),
    ...(typeof sizeBytes === "number" ? { sizeBytes } : {}),
    inRecords: roundedRate(facts.inRecords),
    ...(inBytes === undefined ? {} : { inBytes: roundedRate(inBytes) }),
    ...(typeof retention === "object"
      ? {
          retentionMs: retention.ms,
          retentionBytes: retention.bytes,
          cleanupPolicy: retention.cleanupPolicy,
        }
      : {}),
    notAllowed: [
      ...(sizeBytes === "not allowed" ? (["size"] as const) : []),
      ...(retention === "not allowed" ? (["settings"] as const) : []),
    ],
    groups: facts.groups,
    ...(lag === undefined ? {} : { lag }),
    underReplicated,
    labels: facts.note?.labels ?? [],
    noteOffset: facts.note?.noteOffset ?? -1,
  };
}

/** Rounds to one decimal place below 100 and to an integer above, so that rows change only visibly. */
export function roundedRate(value: number): number {
  return Math.abs(value) < 100 ? Math.round(value * 10) / 10 : Math.round(value);
}
