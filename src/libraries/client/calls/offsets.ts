import { nameOfPartition, type TopicPartition } from "../../../common/core/topic-partition.ts";
import {
  IsolationLevel,
  ListOffsetsTimestamp,
  ReplicaId,
} from "../../../common/protocol/constants.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  deleteRecordsRequest,
  deleteRecordsResponse,
} from "../../../common/protocol/messages/delete-records.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../../common/protocol/messages/list-offsets.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { clientError } from "../errors/errors.ts";
import { partitionFields } from "../options/topic-partition.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Kind, Named, TypeOf } from "../options/kind.ts";
import { anyOf, flag, offset, oneOf } from "../options/kinds.ts";
import { declareData, declareOptions, oneField } from "../options/options.ts";
import { describeTopics } from "./describe-topics.ts";
import { partitionOutcome, type Outcome, type PartitionOutcome } from "./outcome.ts";
import { withoutRepeats } from "./requests/repeats.ts";
import { brokerTimeoutMs, byLeader, callOptions, type Ask } from "./requests/routes.ts";
import { resultOf } from "./requests/settle.ts";
import { orNull } from "./names/enumeration.ts";
import { entriesByTopic, settlePartitions } from "./requests/by-topic.ts";

const listOffsetsCall = apiCall(listOffsetsRequest, listOffsetsResponse);
const deleteRecordsCall = apiCall(deleteRecordsRequest, deleteRecordsResponse);

/** The offset to find. */
export type OffsetPlace =
  /** The first record. */
  | "earliest"
  /** The next record to be written; with `readCommitted` the last stable offset. */
  | "latest"
  /** The record with the greatest timestamp (KIP-734). */
  | "maxTimestamp"
  /** The first record on the leader's own disk (KIP-405). */
  | "earliestLocal"
  /** The last record in remote storage (KIP-1005). */
  | "latestTiered"
  /** The first record that is not in remote storage yet (KIP-1023). */
  | "earliestPendingUpload"
  /** The first record with this timestamp (milliseconds since 1970) or a later one. */
  | { readonly timestamp: number };

const offsetPlace: Kind<OffsetPlace> = anyOf(
  oneOf(
    "earliest",
    "latest",
    "maxTimestamp",
    "earliestLocal",
    "latestTiered",
    "earliestPendingUpload",
  ),
  oneField({ timestamp: offset() }),
);

const places = {
  earliest: { timestamp: ListOffsetsTimestamp.EARLIEST, sinceVersion: 1 },
  latest: { timestamp: ListOffsetsTimestamp.LATEST, sinceVersion: 1 },
  maxTimestamp: { timestamp: ListOffsetsTimestamp.MAX_TIMESTAMP, sinceVersion: 7 },
  earliestLocal: { timestamp: ListOffsetsTimestamp.EARLIEST_LOCAL, sinceVersion: 8 },
  latestTiered: { timestamp: ListOffsetsTimestamp.LATEST_TIERED, sinceVersion: 9 },
  earliestPendingUpload: {
    timestamp: ListOffsetsTimestamp.EARLIEST_PENDING_UPLOAD,
    sinceVersion: 11,
  },
} as const;

export const offsetQuery = declareData({
  ...partitionFields,
  /** The offset to find. `OffsetPlace` explains each value. */
  at: offsetPlace.required(),
});

/** A partition and the offset to find in it. */
export interface OffsetQuery extends TypeOf<typeof offsetQuery>, Named {}

/** The result of a query. */
export interface FoundOffset {
  /** The offset that was found; null if there is no such record. */
  readonly offset: number | null;
  /** The timestamp of the record, milliseconds since 1970; null if the offset does not denote a record. */
  readonly timestamp: number | null;
  /** The epoch of the leader that wrote the record. */
  readonly leaderEpoch: number | null;
}

export const listOffsetsOptions = declareOptions({
  ...callFields,
  /** Uses the last stable offset as the end, so that open transactions are left out. Default false. */
  readCommitted: flag().or(false),
});

/** Options for finding offsets. */
export interface ListOffsetsOptions extends TypeOf<typeof listOffsetsOptions>, Named {}

export async function listOffsets(
  cluster: Cluster,
  queries: readonly OffsetQuery[],
  options: ListOffsetsOptions = {},
): Promise<readonly PartitionOutcome<FoundOffset>[]> {
  const deadline = cluster.deadline(options);
  const isolationLevel =
    options.readCommitted === true
      ? IsolationLevel.READ_COMMITTED
      : IsolationLevel.READ_UNCOMMITTED;
  const ask: Ask<OffsetQuery, FoundOffset> = async (connection, items, settle) => {
    const version = connection.versionOf(listOffsetsCall) ?? 0;
    const served: OffsetQuery[] = [];
    for (const query of items) {
      const { at } = query;
      if (typeof at !== "string" || places[at].sinceVersion <= version) served.push(query);
      else {
        const message = `${connection.where} cannot look for ${at}: its version is too old`;
        settle.refused(query, clientError("UNSUPPORTED_API", message, { context: query }));
      }
    }
    if (served.length === 0) return;
    const body = {
      replicaId: ReplicaId.CONSUMER,
      isolationLevel,
      topics: entriesByTopic(served, ({ partition, at }) => ({
        partitionIndex: partition,
        timestamp: typeof at === "string" ? places[at].timestamp : at.timestamp,
      })),
      timeoutMs: brokerTimeoutMs(cluster, deadline),
    };
    const response = await connection.request(listOffsetsCall, body, cluster.bounds(deadline));
    settlePartitions(settle, served, response.topics, ({ offset, timestamp, leaderEpoch }) => ({
      offset: orNull(offset),
      timestamp: orNull(timestamp),
      leaderEpoch: orNull(leaderEpoch),
    }));
  };
  // A request can have a partition once only.
  const results = await Promise.all(
    withoutRepeats(queries, nameOfPartition).map((items) =>
      byLeader<OffsetQuery, FoundOffset>(
        {
          cluster,
          items,
          deadline,
          contextOf: ({ topic, partition }) => ({ api: "ListOffsets", topic, partition }),
          ask,
        },
        // Apache Kafka can send this error for a lookup in tiered storage long before the timeout.
        [ErrorCode.REQUEST_TIMED_OUT],
      ),
    ),
  );
  const settled = new Map(results.flatMap((result) => [...result]));
  return queries.map((query) => partitionOutcome(query, resultOf(settled, query)));
}

/** The first and the next offset of a partition. */
export interface PartitionRange extends TopicPartition {
  /** The offset of the first record. Null if the partition has no leader that answers. */
  readonly earliest: number | null;
  /** The offset of the next record to be written; with `readCommitted` the last stable offset. */
  readonly latest: number | null;
}

export async function topicOffsetsOf(
  cluster: Cluster,
  topics: readonly string[],
  options: ListOffsetsOptions = {},
): Promise<readonly Outcome<readonly PartitionRange[]>[]> {
  const deadline = cluster.deadline(options);
  const described = await describeTopics(cluster, topics, callOptions(deadline));
  const distinct = new Map(described.map(({ name, value }) => [name, value]));
  const partitions = [...distinct].flatMap(([topic, value]) =>
    (value?.partitions ?? []).map(({ partition }) => ({ topic, partition })),
  );
  const { readCommitted } = options;
  const queries = (at: OffsetPlace): OffsetQuery[] => partitions.map((one) => ({ ...one, at }));
  const lookUp = (at: OffsetPlace) =>
    listOffsets(cluster, queries(at), { ...callOptions(deadline), readCommitted });
  const [earliest, latest] = await Promise.all([lookUp("earliest"), lookUp("latest")]);
  const ranges = new Map<string, PartitionRange[]>(topics.map((topic) => [topic, []]));
  for (const [index, { topic, partition }] of partitions.entries()) {
    ranges.get(topic)?.push({
      topic,
      partition,
      earliest: earliest[index]?.value?.offset ?? null,
      latest: latest[index]?.value?.offset ?? null,
    });
  }
  return described.map(({ name, error }) =>
    error === undefined
      ? { name, value: ranges.get(name) ?? [], error: undefined }
      : { name, value: undefined, error },
  );
}

export const recordsToDelete = declareData({
  ...partitionFields,
  /** The offset before which records are deleted; `end` means all. */
  before: anyOf(offset(), oneOf("end")).required(),
});

/** A partition and the records to delete. */
export interface RecordsToDelete extends TypeOf<typeof recordsToDelete>, Named {}

/** The result of deleting records. */
export interface DeletedRecords {
  /** The first offset that remains. */
  readonly lowWatermark: number;
}

/** Means the high watermark of the partition. */
const HIGH_WATERMARK = -1;

export async function deleteRecords(
  cluster: Cluster,
  records: readonly RecordsToDelete[],
  options: CallOptions = {},
): Promise<readonly PartitionOutcome<DeletedRecords>[]> {
  const deadline = cluster.deadline(options);
  const settled = await byLeader<RecordsToDelete, DeletedRecords>({
    cluster,
    items: records,
    subjectOf: nameOfPartition,
    deadline,
    contextOf: ({ topic, partition }) => ({ api: "DeleteRecords", topic, partition }),
    async ask(connection, items, settle) {
      const body = {
        topics: entriesByTopic(items, ({ partition, before }) => ({
          partitionIndex: partition,
          offset: before === "end" ? HIGH_WATERMARK : before,
        })),
        timeoutMs: brokerTimeoutMs(cluster, deadline),
      };
      const response = await connection.request(deleteRecordsCall, body, cluster.bounds(deadline));
      settlePartitions(settle, items, response.topics, ({ lowWatermark }) => ({ lowWatermark }));
    },
  });
  return records.map((record) => partitionOutcome(record, resultOf(settled, record)));
}
