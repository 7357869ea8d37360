import {
  numbersByTopic,
  nameOfPartition,
  type TopicPartition,
} from "../../../common/core/topic-partition.ts";
import { type BucketReport } from "../../../common/protocol/bucket-report.ts";
import type { DamageReport } from "../../../common/protocol/damage-report.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  alterReplicaLogDirsRequest,
  alterReplicaLogDirsResponse,
} from "../../../common/protocol/messages/alter-replica-log-dirs.ts";
import type { DescribeLogDirsResponse } from "../../../common/protocol/messages/describe-log-dirs.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import type { BrokerConnection, RequestOptions } from "../../../common/wire/connection.ts";
import { describeLogDirsCall } from "./requests/log-dirs-call.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { brokerError, throwOnError, type KafkaError } from "../errors/errors.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import { text, whole } from "../options/kinds.ts";
import { declareData, declareOptions } from "../options/options.ts";
import { partitionFields, topicPartitions } from "../options/topic-partition.ts";
import { valuesOf, type Outcome, type PartitionOutcome, partitionOutcome } from "./outcome.ts";
import { PartitionIndex } from "./requests/partition-index.ts";
import { brokerIds, byBroker } from "./requests/routes.ts";
import { resultOf } from "./requests/settle.ts";
import { orNull } from "./names/enumeration.ts";
import type { SettingsReport } from "../../../common/protocol/settings-report.ts";
import type { StallReport } from "../../../common/protocol/stall-report.ts";
import { entriesByTopic, settlePartitions } from "./requests/by-topic.ts";

const alterReplicaLogDirsCall = apiCall(alterReplicaLogDirsRequest, alterReplicaLogDirsResponse);

/** A replica of a partition in a log directory. */
export interface LogDirReplica extends TopicPartition {
  readonly sizeBytes: number;
  /**
   * The number of records by which the replica trails the high watermark. For a future replica, by which it trails
   * the current replica.
   */
  readonly offsetLag: number;
  /** Whether this is a future replica, which will replace the current one in another directory. */
  readonly isFuture: boolean;
}

/** A log directory of a broker. */
export interface LogDir {
  readonly path: string;
  /** The error `KAFKA_STORAGE_ERROR` if the directory is offline; the other fields are then empty. */
  readonly error: KafkaError | undefined;
  /** The size of the directory's volume; null if the broker does not support KIP-827. */
  readonly totalBytes: number | null;
  /** The free bytes of the directory's volume; null if the broker does not support KIP-827. */
  readonly usableBytes: number | null;
  /** Whether the directory is cordoned, so that it gets no new replicas. */
  readonly isCordoned: boolean;
  readonly replicas: readonly LogDirReplica[];
}

/** The log directories of one broker. */
export interface BrokerLogDirs {
  readonly brokerId: number;
  readonly logDirs: readonly LogDir[];
}

/** The size of one replica on one broker. */
export interface ReplicaSize extends TopicPartition {
  readonly brokerId: number;
  readonly logDir: string;
  readonly sizeBytes: number;
}

export const replica = declareData({ ...partitionFields, brokerId: whole().required() });

/** A replica by its partition and its broker. */
export interface Replica extends TypeOf<typeof replica>, Named {}

/** The directories of a replica. */
export interface ReplicaLogDirs {
  /** The directory of the current replica; null if the broker has no such replica. */
  readonly current: ReplicaPlace | null;
  /** The directory to which the replica is being moved; null if it is not being moved. */
  readonly future: ReplicaPlace | null;
}

/** A log directory with a replica. */
export interface ReplicaPlace {
  readonly path: string;
  /** See {@link LogDirReplica.offsetLag}. */
  readonly offsetLag: number;
}

export const replicaMove = declareData({
  ...replica.fields,
  /** The absolute path, one of the broker's `log.dirs`. */
  path: text().required(),
});

/** A replica and its new directory on the same broker. */
export interface ReplicaMove extends TypeOf<typeof replicaMove>, Named {}

/** An {@link Outcome} for one replica. */
export type ReplicaOutcome<Value = undefined> = PartitionOutcome<Value> & Replica;

export const describeLogDirsOptions = declareOptions({
  ...callFields,
  /** The partitions to describe. Default: all. */
  partitions: topicPartitions,
});

/** Options for describing log directories. */
export interface DescribeLogDirsOptions extends TypeOf<typeof describeLogDirsOptions>, Named {}

type WireLogDir = ElementOf<DescribeLogDirsResponse["results"]>;

export async function describeLogDirs(
  cluster: Cluster,
  brokers: readonly number[] | null,
  options: DescribeLogDirsOptions = {},
): Promise<readonly Outcome<BrokerLogDirs>[]> {
  const deadline = cluster.deadline(options);
  const ids = brokers ?? (await brokerIds(cluster, deadline));
  const settled = await byBroker<number, BrokerLogDirs>({
    cluster,
    items: ids,
    deadline,
    contextOf: (id) => ({ api: "DescribeLogDirs", broker: `broker ${id}` }),
    brokerOf: (id) => id,
    async ask(connection, items, settle) {
      const { logDirs } = await describeLogDirsAt(
        connection,
        { partitions: options.partitions, includeBucket: false },
        cluster.bounds(deadline),
      );
      for (const brokerId of items) settle.done(brokerId, { brokerId, logDirs });
    },
  });
  return ids.map((id) => ({ name: `broker ${id}`, ...resultOf(settled, id) }));
}

interface LogDirsQuestion {
  readonly partitions: readonly TopicPartition[] | undefined;
  readonly includeBucket: boolean;
  readonly includeDamage?: boolean;
  readonly includeStalls?: boolean;
  readonly includeSettings?: boolean;
}

/** Asks one broker for its log directories, once. Without `partitions` they list all replicas. */
export async function describeLogDirsAt(
  connection: BrokerConnection,
  { partitions, includeDamage = false, ...wanted }: LogDirsQuestion,
  bounds: RequestOptions,
): Promise<{
  readonly logDirs: readonly LogDir[];
  readonly bucket: BucketReport | undefined;
  readonly damage: DamageReport | undefined;
  readonly stalls: StallReport | undefined;
  readonly settings: SettingsReport;
}> {
  const topics = partitions === undefined ? null : numbersByTopic(partitions);
  const body = { topics, ...wanted, damage: { wantsReport: includeDamage } };
  const response = await connection.request(describeLogDirsCall, body, bounds);
  throwOnError(response.errorCode, { broker: connection.where, api: "DescribeLogDirs" });
  const { results, bucket, damage, stalls, settings } = response;
  return {
    logDirs: results.map(logDirOf),
    bucket: bucket.hasBucket ? bucket : undefined,
    damage: damage.isKnown ? damage : undefined,
    stalls: stalls.isKnown ? stalls : undefined,
    settings,
  };
}

function logDirOf(wire: WireLogDir): LogDir {
  const { logDir: path, errorCode, totalBytes, usableBytes, isCordoned, topics } = wire;
  return {
    path,
    error: errorCode === ErrorCode.NONE ? undefined : brokerError(errorCode, { broker: path }),
    totalBytes: orNull(totalBytes),
    usableBytes: orNull(usableBytes),
    isCordoned,
    replicas: topics.flatMap(({ name: topic, partitions }) =>
      partitions.map((partition) => ({
        topic,
        partition: partition.partitionIndex,
        sizeBytes: partition.partitionSize,
        offsetLag: partition.offsetLag,
        isFuture: partition.isFutureKey,
      })),
    ),
  };
}

export async function replicaSizes(
  cluster: Cluster,
  options: DescribeLogDirsOptions = {},
): Promise<readonly ReplicaSize[]> {
  const described = await describeLogDirs(cluster, null, options);
  return valuesOf(described).flatMap(({ brokerId, logDirs }) =>
    logDirs.flatMap(({ path: logDir, replicas }) =>
      replicas.map(({ topic, partition, sizeBytes }) => ({
        topic,
        partition,
        brokerId,
        logDir,
        sizeBytes,
      })),
    ),
  );
}

export async function describeReplicaLogDirs(
  cluster: Cluster,
  replicas: readonly Replica[],
  options: CallOptions = {},
): Promise<readonly ReplicaOutcome<ReplicaLogDirs>[]> {
  const deadline = cluster.deadline(options);
  const settled = await byBroker<Replica, ReplicaLogDirs>({
    cluster,
    items: replicas,
    deadline,
    contextOf: ({ topic, partition }) => ({ api: "DescribeLogDirs", topic, partition }),
    brokerOf: ({ brokerId }) => brokerId,
    async ask(connection, items, settle) {
      const question = { partitions: items, includeBucket: false };
      const { logDirs } = await describeLogDirsAt(connection, question, cluster.bounds(deadline));
      const found = placesOf(logDirs);
      for (const item of items) {
        const { current = null, future = null } = found.get(item.topic, item.partition) ?? {};
        settle.done(item, { current, future });
      }
    },
  });
  return replicas.map((replica) => replicaOutcome(replica, settled));
}

interface ReplicaPlaces extends TopicPartition {
  current: ReplicaPlace | null;
  future: ReplicaPlace | null;
}

function placesOf(logDirs: readonly LogDir[]): PartitionIndex<ReplicaPlaces> {
  const places = new PartitionIndex<ReplicaPlaces>();
  for (const { path, replicas } of logDirs) {
    for (const { topic, partition, offsetLag, isFuture } of replicas) {
      let place = places.get(topic, partition);
      if (place === undefined) {
        place = { topic, partition, current: null, future: null };
        places.add(place);
      }
      place[isFuture ? "future" : "current"] = { path, offsetLag };
    }
  }
  return places;
}

export async function alterReplicaLogDirs(
  cluster: Cluster,
  moves: readonly ReplicaMove[],
  options: CallOptions = {},
): Promise<readonly ReplicaOutcome[]> {
  const deadline = cluster.deadline(options);
  const settled = await byBroker<ReplicaMove, undefined>({
    cluster,
    items: moves,
    subjectOf: (move) => `${move.brokerId} ${nameOfPartition(move)}`,
    deadline,
    contextOf: ({ topic, partition }) => ({ api: "AlterReplicaLogDirs", topic, partition }),
    brokerOf: ({ brokerId }) => brokerId,
    async ask(connection, items, settle) {
      const body = {
        dirs: [...Map.groupBy(items, ({ path }) => path)].map(([path, of]) => ({
          path,
          topics: entriesByTopic(of, ({ partition }) => partition),
        })),
      };
      const bounds = cluster.bounds(deadline);
      const response = await connection.request(alterReplicaLogDirsCall, body, bounds);
      const topics = response.results.map(({ topicName: name, partitions }) => ({
        name,
        partitions,
      }));
      settlePartitions(settle, items, topics, () => undefined);
    },
  });
  return moves.map((move) => replicaOutcome(move, settled));
}

function replicaOutcome<Item extends Replica, Value>(
  replica: Item,
  settled: Parameters<typeof resultOf<Item, Value>>[0],
): ReplicaOutcome<Value> {
  const { brokerId } = replica;
  return { ...partitionOutcome(replica, resultOf(settled, replica)), brokerId };
}
