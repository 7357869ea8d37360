import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import {
  fetchRequest,
  fetchResponse,
  type FetchResponse,
} from "../../../../common/protocol/messages/fetch.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../../../common/protocol/messages/list-offsets.ts";
import type { RepeatedTask } from "../../../tiering/tasks/repeated-task.ts";
import type { TaskGroup } from "../../../tiering/tasks/task-group.ts";
import { MoldauError } from "../../../../common/core/errors.ts";
import { apiCall } from "../../../../common/wire/api-call.ts";
import { REMOTE_LOG_METADATA_TOPIC as TOPIC } from "../../metadata/internal-topics.ts";
import type { MetadataView } from "../../metadata/metadata-view.ts";
import type { Partition } from "../../partition/partition.ts";
import type { ReplicaManager } from "../../partition/replica-manager.ts";
import type { BrokerPeers } from "../../peers/broker-peers.ts";
import type { MetadataPartition } from "./metadata-partition.ts";

const fetchCall = apiCall(fetchRequest, fetchResponse);
const listOffsetsCall = apiCall(listOffsetsRequest, listOffsetsResponse);
const CONSUMER_REPLICA_ID = -1;
const LATEST_TIMESTAMP = -1;
const EARLIEST_TIMESTAMP = -2;
/** Enough for a few hundred events, which are applied in one turn of the event loop. */
const READ_BYTES = 64 * 1024;
/** The wait is short, because a newly followed partition must wait until the current fetch returns. */
const FETCH_WAIT_MS = 500;
const RETRY_MS = 100;
const BACKOFF_MS_MAX = 1000;
/** The reader of local replicas is woken, so this is only a safety net. */
const IDLE_MS = 30_000;
/** Every leader change fails a few reads, so only a longer run of failures is reported. */
const QUIET_FAILURES_MAX = 50;

type FetchedPartition = FetchResponse["responses"][number]["partitions"][number];

export interface MetadataReaderOptions {
  readonly nodeId: number;
  readonly metadata: MetadataView;
  readonly replicas: ReplicaManager;
  readonly peers: BrokerPeers;
  readonly tasks: TaskGroup;
  /** The broker to read from, or −1 for the partitions without a leader. */
  readonly leader: number;
  readonly partitions: () => readonly MetadataPartition[];
  /** Called if the leader lacks events that this broker has read, as after an unclean election. */
  readonly onTruncated: (partition: MetadataPartition) => void;
}

/** Reads the partitions of `__remote_log_metadata` that one broker leads: as a consumer, or from the logs if it is this broker. */
export class MetadataReader {
  readonly #options: MetadataReaderOptions;
  readonly #task: RepeatedTask;
  readonly #subscriptions = new Map<Partition, () => void>();
  #failures = 0;

  constructor(options: MetadataReaderOptions) {
    this.#options = options;
    const name = options.leader < 0 ? "partitions without a leader" : `broker ${options.leader}`;
    this.#task = options.tasks.start(name, () => this.#run(), BACKOFF_MS_MAX);
  }

  wake(): void {
    this.#task.wake();
  }

  stop(): void {
    this.#task.stop();
    for (const unsubscribe of this.#subscriptions.values()) unsubscribe();
  }

  async #run(): Promise<number> {
    const { leader, nodeId } = this.#options;
    const partitions = this.#options.partitions();
    const [first] = partitions;
    if (first === undefined) return IDLE_MS;
    try {
      if (leader < 0) throw first.error(ErrorCode.LEADER_NOT_AVAILABLE);
      if (leader === nodeId) await tryEach(partitions, (partition) => this.#readLog(partition));
      else await this.#fetch(first.topicId, partitions);
      this.#failures = 0;
      return leader === nodeId ? IDLE_MS : 0;
    } catch (error) {
      if (error instanceof MoldauError && ++this.#failures <= QUIET_FAILURES_MAX) return RETRY_MS;
      throw error;
    }
  }

  async #readLog(partition: MetadataPartition): Promise<void> {
    const replica = this.#options.replicas.partitionOf(TOPIC, partition.index);
    if (replica?.topicId !== partition.topicId || !replica.isLeader || replica.isOffline) {
      throw partition.error(ErrorCode.LEADER_NOT_AVAILABLE);
    }
    if (!this.#subscriptions.has(replica)) {
      this.#subscriptions.set(
        replica,
        replica.onHighWatermark(() => this.wake()),
      );
    }
    const { log, highWatermark } = replica;
    if (partition.position < log.logStartOffset) partition.skipTo(log.logStartOffset);
    const endOffset = log.endOffsetForEpoch(partition.lastEpoch)?.endOffset ?? log.logEndOffset;
    if (partition.position > endOffset) return this.#options.onTruncated(partition);
    if (!replica.isWatermarkLagging) partition.loadUpTo(highWatermark);
    if (partition.position >= highWatermark) return;
    // An event lets this broker delete local segments, so it must survive a power loss.
    if (log.recoveryPoint < highWatermark) await log.flush();
    const read = await log.fetch(partition.position, {
      maxBytes: READ_BYTES,
      upToOffset: highWatermark,
      minOneBatch: true,
      verifies: true,
    });
    if (read.errorCode !== ErrorCode.NONE) throw partition.error(read.errorCode);
    const bytes = Buffer.concat(read.chunks);
    read.release?.();
    partition.apply(bytes);
    if (bytes.length > 0 && partition.position < highWatermark) this.wake();
  }

  async #fetch(topicId: string, partitions: readonly MetadataPartition[]): Promise<void> {
    const { peers, leader } = this.#options;
    const unsized = partitions.filter(({ knowsEnd }) => !knowsEnd);
    for (const [partition, offset] of await this.#listOffsets(unsized, LATEST_TIMESTAMP))
      partition.loadUpTo(offset);
    const wanted = partitions.map(({ index, position, lastEpoch }) => ({
      partition: index,
      currentLeaderEpoch: this.#leaderEpochOf(index),
      fetchOffset: position,
      lastFetchedEpoch: lastEpoch,
      partitionMaxBytes: READ_BYTES,
    }));
    const { responses, errorCode } = await peers.request(leader, fetchCall, {
      maxWaitMs: FETCH_WAIT_MS,
      minBytes: 1,
      maxBytes: READ_BYTES,
      topics: [{ topic: TOPIC, topicId, partitions: wanted }],
    });
    await tryEach(partitions, async (partition) => {
      const answer = responses[0]?.partitions.find(
        (entry) => entry.partitionIndex === partition.index,
      );
      if (errorCode !== ErrorCode.NONE) throw partition.error(errorCode);
      // A leader leaves the partitions out while a quota throttles the fetch.
      if (answer !== undefined) await this.#take(partition, answer);
    });
  }

  async #take(partition: MetadataPartition, answer: FetchedPartition): Promise<void> {
    const { errorCode, divergingEpoch, records } = answer;
    if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
      const start = (await this.#listOffsets([partition], EARLIEST_TIMESTAMP)).get(partition);
      if (start === undefined) throw partition.error(errorCode);
      if (start > partition.position) partition.skipTo(start);
      else this.#options.onTruncated(partition);
    } else if (errorCode !== ErrorCode.NONE) throw partition.error(errorCode);
    else if (divergingEpoch.endOffset >= 0) this.#options.onTruncated(partition);
    else if (records !== null) partition.apply(records);
  }

  /** Omits partitions with an error. A new leader returns one while its high watermark lags (KIP-207). */
  async #listOffsets(
    partitions: readonly MetadataPartition[],
    timestamp: number,
  ): Promise<Map<MetadataPartition, number>> {
    const offsets = new Map<MetadataPartition, number>();
    if (partitions.length === 0) return offsets;
    const wanted = partitions.map(({ index }) => ({
      partitionIndex: index,
      currentLeaderEpoch: this.#leaderEpochOf(index),
      timestamp,
    }));
    const { topics } = await this.#options.peers.request(this.#options.leader, listOffsetsCall, {
      replicaId: CONSUMER_REPLICA_ID,
      topics: [{ name: TOPIC, partitions: wanted }],
    });
    for (const partition of partitions) {
      const answer = topics[0]?.partitions.find(
        (entry) => entry.partitionIndex === partition.index,
      );
      if (answer?.errorCode === ErrorCode.NONE) offsets.set(partition, answer.offset);
    }
    return offsets;
  }

  #leaderEpochOf(index: number): number {
    return this.#options.metadata.image.partition(TOPIC, index)?.leaderEpoch ?? -1;
  }
}

/** Reads all partitions even if one fails, and then throws the first error. */
async function tryEach(
  partitions: readonly MetadataPartition[],
  read: (partition: MetadataPartition) => Promise<void>,
): Promise<void> {
  let failure: MoldauError | undefined;
  for (const partition of partitions) {
    try {
      await read(partition);
    } catch (error) {
      if (!(error instanceof MoldauError)) throw error;
      failure ??= error;
    }
  }
  if (failure !== undefined) throw failure;
}
