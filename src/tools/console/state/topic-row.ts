import type { PartitionSample, TopicRetention } from "../sampling/cluster-sample.ts";
import type { ListedNote } from "../notes/topic-notes.ts";
import { isInternalTopic } from "../../admin/names/internal-topics.ts";
import { countRecords, type Count } from "../../../common/core/counts/record-counts.ts";
import type { TopicRow } from "../shared/topic-api.ts";
import { upperBounds } from "../shared/upper-bounds.ts";

/** Input for a topic's row. */
export interface TopicFacts {
  readonly name: string;
  readonly topicId: string;
  readonly isInternal: boolean;
  /** The stream program that owns the topic. */
  readonly program?: string | undefined;
  /** Given if a move may add to the listed replicas. */
  readonly replicationFactor?: number;
  /** The number of partitions with a replica out of sync that no move is adding. */
  readonly underReplicated?: number;
  /** The number of partitions with a damaged replica; null if it is unknown. */
  readonly damaged: number | null;
  readonly partitions: readonly Pick<
    PartitionSample,
    "leader" | "replicas" | "isr" | "startOffset" | "endOffset" | "counts" | "isUnknown"
  >[];
  /** Bytes of all replicas. Here and below, `undefined` is unknown. */
  readonly sizeBytes: number | "not allowed" | undefined;
  /** Records and bytes per second. */
  readonly inRecords: number | undefined;
  readonly inBytes: number | undefined;
  readonly retention: TopicRetention | "not allowed" | undefined;
  /** Groups that read the topic, and the sum of their lags. */
  readonly groups: number;
  readonly lag: Count | undefined;
  readonly isRateUpperBound: boolean;
  readonly note: ListedNote | undefined;
}

/** The row of a topic in lists, in live events and on the topic's own page. */
export function topicRowOf(facts: TopicFacts): TopicRow {
  const { partitions, retention, sizeBytes, inRecords, inBytes, lag, program } = facts;
  const counts = partitions.map((log) => countRecords(log));
  const records = counts.reduce((sum, count) => sum + count.records, 0);
  const underReplicated =
    facts.underReplicated ??
    partitions.filter(({ isr, replicas }) => isr.length < replicas.length).length;
  return {
    name: facts.name,
    topicId: facts.topicId,
    isInternal: isInternalTopic(facts, program),
    ...(program === undefined ? {} : { program }),
    partitions: partitions.length,
    replicationFactor: facts.replicationFactor ?? partitions[0]?.replicas.length ?? 0,
    ...(partitions.some(({ isUnknown }) => isUnknown) ? {} : { records }),
    ...(typeof sizeBytes === "number" ? { sizeBytes } : {}),
    ...(inRecords === undefined ? {} : { inRecords: roundedRate(inRecords) }),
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
    ...(lag === undefined ? {} : { lag: lag.records }),
    ...upperBounds({
      records: counts.some(({ isUpperBound }) => isUpperBound),
      inRecords: facts.isRateUpperBound,
      lag: lag?.isUpperBound,
    }),
    underReplicated,
    leaderless: partitions.filter(({ leader }) => leader < 0).length,
    ...(facts.damaged === null ? {} : { damaged: facts.damaged }),
    labels: facts.note?.labels ?? [],
    noteOffset: facts.note?.noteOffset ?? -1,
  };
}

/**
 * The average size of a record in one replica, for brokers that do not count bytes. It is unknown
 * for a tiered topic, whose size lacks the records in the bucket, and while the size is that of an empty topic.
 */
export function averageRecordBytes(
  { records = 0, sizeBytes = 0, replicationFactor }: TopicRow,
  retention: TopicFacts["retention"],
): number | undefined {
  const isTiered = typeof retention === "object" && retention.isTiered;
  if (sizeBytes === 0 || records === 0 || isTiered) return undefined;
  return sizeBytes / replicationFactor / records;
}

/** Rounds to one decimal place below 100 and to an integer above, so that rows change only visibly. */
export function roundedRate(value: number): number {
  return Math.abs(value) < 100 ? Math.round(value * 10) / 10 : Math.round(value);
}
