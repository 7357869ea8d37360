import {
  topicPartitionName,
  type TopicPartition,
} from "../../../../common/core/topic-partition.ts";
import { ZERO_UUID, type Uuid } from "../../../../common/core/uuid.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import type { KafkaError } from "../../errors/errors.ts";
import type { PartitionFailures } from "../../failures/partition-failures.ts";
import type { StartPlace } from "../consumer-options.ts";
import type { ChunkOwner } from "../../reading/record-chunk.ts";
import type { FetchedChunk } from "./fetched-chunk.ts";
import { PartitionProgress } from "./partition-progress.ts";
import { PartitionReads } from "./partition-reads.ts";
import type { RecordDecoder } from "../../reading/topic-decoder.ts";

/** Why the partition cannot be fetched yet. */
export type PlaceWanted =
  /** Its first position is not known: that of the group, else that of the options. */
  | { readonly kind: "start" }
  /** Its position is not in the log. The option `onOutOfRange` says where to continue. */
  | { readonly kind: "reset"; readonly offset: number }
  /** The partition has a new leader, whose log may lack records that were read (KIP-320). */
  | { readonly kind: "validate" };

/** A batch that has arrived damaged, and is fetched again. */
export interface DamagedBatch {
  readonly offset: number;
  /** When it first arrived, on the monotonic clock. */
  readonly sinceMs: number;
  fetches: number;
}

const NO_EPOCH = -1;

/**
 * A partition that this consumer reads, from its assignment to its revocation. Another assignment creates a new object,
 * so that late responses for the old one can be dropped.
 */
export class AssignedPartition implements TopicPartition, ChunkOwner {
  readonly topic: string;
  readonly partition: number;
  /** The name of the partition, as `topic-partition`. */
  readonly name: string;
  /** `undefined` if programs get the bytes. */
  readonly decoder: RecordDecoder | undefined;
  /**
   * Where to begin, whatever options and group say: for partitions and topics that were created while the consumer was
   * reading. `undefined` for all others.
   */
  startsAt: StartPlace | undefined;
  /** Where to begin if the group has no committed offset, instead of the place that the options name. */
  startsWithoutCommit: StartPlace | undefined;
  /** Where to continue if the position is not in the log, instead of the place that the options name. */
  resetsTo: "earliest" | "latest" | undefined;
  /** The offset that a search for the first wanted record has found, until a Fetch has reached it. Records that expire before were never owed. */
  foundStart = -1;
  /** The state before the member left its group because no loop was running. */
  before: AssignedPartition | undefined;
  /** `ZERO_UUID` if the id is not known, or topics have none. */
  topicId: Uuid = ZERO_UUID;
  /** Includes the reads of earlier assignments. */
  reads = new PartitionReads();
  /** What the program has processed and committed. The other fields are about fetching. */
  readonly progress: PartitionProgress;

  /** Offset of the next record; undefined while {@link wanted} is `start`. */
  position = 0;
  positionEpoch = NO_EPOCH;
  untilOffset = Infinity;
  onGap: ChunkOwner["onGap"];
  /** `undefined` if the partition can be fetched. */
  wanted: PlaceWanted | undefined = { kind: "start" };
  /** Offset of the next Fetch, after the buffered records. */
  fetchOffset = 0;
  /** Leader epoch of the record before {@link fetchOffset}. */
  fetchEpoch = NO_EPOCH;
  /** The leader epoch for which the position was validated; -1 before. */
  leaderEpoch = NO_EPOCH;
  /** Increased when the position jumps: responses to earlier Fetches are dropped. */
  generation = 0;
  /** How often the program has moved the position. Records that were taken before the last time are dropped. */
  seeks = 0;

  isPaused = false;
  /** Whether the group is revoking it: the program gets no more records of it. */
  isRevoked = false;
  /** Whether it was revoked, or the consumer closed. */
  isGone = false;
  /** Whether it replaces a partition whose topic was deleted and created again. */
  isRecreated = false;
  /** Whether the program moved the position while the member was out of the group. */
  isMovedAway = false;
  /** An error that loops get after the buffered records. */
  failure: KafkaError | undefined;

  /** Buffered records, in order. */
  readonly chunks: FetchedChunk[] = [];
  bufferedBytes = 0;
  /** Whether it is in the buffer's queue of partitions with records. */
  isQueued = false;
  /** Whether a call is processing a record of it, so that no other is taken. */
  isHeld = false;
  /** Whether it is held because a record waits for a retry. Like a paused partition, it then leaves the buffer to others. */
  isBlocked = false;
  /** Whether its committed offset is being renewed, during which the program gets no records of it. */
  isRenewing = false;
  /** The next record is a rerun for another member. Unlike in a pause, the records that were taken before it still run. */
  awaitsHandover = false;

  /** No request before this time of the monotonic clock. */
  retryAtMs = 0;
  /** Failures in a row. */
  failures = 0;
  damage: DamagedBatch | undefined;
  /** The remedy of the last warning about damage, until a request succeeds. */
  damageRemedy: string | undefined = undefined;
  /** The offset of the last fetch if the cluster cannot repair its records, or -1. */
  lostOffset = -1;

  /** The replica that the leader recommends (KIP-392), -1 for the leader. */
  preferredReplica = -1;
  preferredUntilMs = 0;

  /** As of the last response, -1 before the first. */
  highWatermark = -1;
  lastStableOffset = -1;
  logStartOffset = -1;
  /** The time of the last response without an error, on the monotonic clock. */
  answeredMs = -Infinity;

  constructor(
    { topic, partition }: TopicPartition,
    decoder: RecordDecoder | undefined,
    startsAt?: StartPlace,
    handlerFailures?: PartitionFailures,
  ) {
    this.topic = topic;
    this.partition = partition;
    this.name = topicPartitionName(topic, partition);
    this.decoder = decoder;
    this.startsAt = startsAt;
    this.progress = new PartitionProgress(this, handlerFailures);
  }

  /** Whether loops may take records of it. */
  get isReadable(): boolean {
    if (this.awaitsHandover) return false;
    return !this.isPaused && !this.isRevoked && !this.isGone && !this.isHeld && !this.isRenewing;
  }

  /** Whether all records up to `untilOffset` were read. */
  get isFinished(): boolean {
    return this.wanted?.kind !== "start" && this.position >= this.untilOffset;
  }

  /** Moves the position and invalidates pending responses. The caller drops buffered records before. */
  moveTo(offset: number, epoch: number): void {
    this.position = offset;
    this.progress.movedTo(offset);
    this.positionEpoch = epoch;
    this.fetchOffset = offset;
    this.fetchEpoch = epoch;
    this.generation++;
    this.failure = undefined;
    this.retryAtMs = 0;
    // `reset` and `validate` were about the old position.
    if (this.wanted?.kind !== "start") this.wanted = undefined;
  }

  /** The end of the records that this consumer can read, as of the last response; -1 before the first. */
  readableEnd(readCommitted: boolean): number {
    return readCommitted && this.lastStableOffset >= 0 ? this.lastStableOffset : this.highWatermark;
  }

  /** Whether both topic ids are known, and differ. */
  isOfOtherTopic(topicId: Uuid = ZERO_UUID): boolean {
    return topicId !== this.topicId && topicId !== ZERO_UUID && this.topicId !== ZERO_UUID;
  }

  onBatch(leaderEpoch: number, nextOffset: number): void {
    this.reads.add(this.topicId, leaderEpoch, this.position, nextOffset);
  }

  /** The leader epoch that belongs to an offset of the present log; -1 if it is not known. */
  epochAt(offset: number): number {
    return offset === this.position ? this.positionEpoch : this.reads.epochAt(this.topicId, offset);
  }

  /** An offset of the present log, with its leader epoch and topic id. */
  offsetToCommit(offset: number): OffsetToCommit {
    const { topic, partition, topicId } = this;
    return { topic, partition, offset, leaderEpoch: this.epochAt(offset), topicId };
  }
}
