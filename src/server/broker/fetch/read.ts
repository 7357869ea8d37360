import type { MetadataImage } from "../../metadata/image.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import type { ReportedBasis } from "../../../common/protocol/compaction-report.ts";
import { UNDEFINED_EPOCH } from "../../../common/protocol/constants.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { FetchResponseInput } from "../../../common/protocol/messages/fetch.ts";
import { regionAsRecords } from "../../../common/protocol/writer.ts";
import type { Log } from "../../storage/log.ts";
import { emptyRead, type ReadOptions, type ReadResult } from "../../storage/reading/log-reader.ts";
import { PendingRead } from "../../tiering/reading/pending-read.ts";
import { hasMovedToBucket, isOnlyInBucket } from "../../tiering/reading/tiered-partition.ts";
import type { TieredReader } from "../../tiering/reading/tiered-reader.ts";
import type { MetadataView } from "../metadata/metadata-view.ts";
import { Partition } from "../partition/partition.ts";
import type { ReplicaManager } from "../partition/replica-manager.ts";
import type { ReplicationQuota } from "../partition/replication-quota.ts";
import { awaited, type Steps } from "../turns/turns.ts";
import type { BacklogTurns } from "../../../common/platform/backlog-turns.ts";
import { BucketReads } from "./bucket-reads.ts";
import { refusesForDamage } from "./damaged-leader.ts";
import type { Allowance, FetchMemory } from "./memory.ts";
import { STEP_PARTITIONS, type FetchPlan, type Follower } from "./plan.ts";
import type { FetchPartition } from "./fetch-partition.ts";
import { bytesLeft, copiedBytes } from "./response-size.ts";
import type { FetchSource } from "./wait.ts";

/** A consumer's fetch that has this much and leaves records behind reads a backlog. */
export const BACKLOG_BYTES_MIN = 256 * 1024;

export type TopicAnswer = NonNullable<FetchResponseInput["responses"]>[number];
export type PartitionAnswer = NonNullable<TopicAnswer["partitions"]>[number];

/** From here clients know KAFKA_STORAGE_ERROR (KIP-112). */
const STORAGE_ERROR_VERSION = 6;
/** From here clients are known to read zstd (KIP-110). */
const ZSTD_VERSION = 10;
/** From here an error names the leader (KIP-951). */
const LEADER_VERSION = 16;
const READ_COMMITTED = 1;
/** A fetch that has records and has waited this long for the disk leaves other old records to the next fetch. */
const DISK_WAIT_MS_MAX = 200;
/**
 * The result for records that are not downloaded yet. It leaves no records behind for lack of room, so it does not
 * end the wait.
 */
const NOT_DOWNLOADED = emptyRead(ErrorCode.NONE, Infinity);

/** A partition that a fetch has looked at, and the offset up to which it could be read then. */
interface SeenPartition {
  readonly partition: Partition;
  readonly leaderEpoch: number;
  readonly endOffset: number;
}

/** What was read for one fetch. */
export interface Reading {
  /** By the keys of {@link FetchPlan.partitions}. */
  readonly answers: Map<string, PartitionAnswer>;
  /** What can bring the fetch more records. */
  readonly waitFor: FetchSource[];
  readonly seen: SeenPartition[];
  readonly releases: (() => void)[];
  /** To call when the response is sent. */
  readonly prefetches: (() => void)[];
  diskWaitMs: number;
  bytes: number;
  /** The part of `bytes` that is in regions of files. */
  regionBytes: number;
  /** Some of the records are from the end of their log. */
  hasRecent: boolean;
  /** A partition has more records than the response takes. */
  isBehind: boolean;
  /** There is no use in waiting: the response can take no more, or sends the client to another broker. */
  isFull: boolean;
  failed: boolean;
  /** The response has no records, because there is no memory for the next batch. */
  lacksMemory: boolean;
  /** Set if a partition waits for the bucket. */
  bucket: BucketReads<FetchPartition> | undefined;
  /** Set if a follower gets compacted records. */
  bases?: ReportedBasis[] | undefined;
  /** The partitions have the offsets of this request already. */
  readonly isRepeated: boolean;
}

/** The records of a partition that are on their way from the disk. */
interface DiskRead extends SeenPartition {
  readonly fetchOffset: number;
  readonly allowance: Allowance;
  readonly result: Promise<ReadResult>;
  readonly answerWith: (result: ReadResult) => PartitionAnswer;
}

export interface ReadParts {
  readonly clock: Clock;
  readonly metadata: MetadataView;
  readonly replicas: ReplicaManager;
  readonly backlogTurns: BacklogTurns;
  readonly fetchMemory: FetchMemory;
  readonly leaderQuota: ReplicationQuota;
  readonly tiering?: { readonly reader: TieredReader } | undefined;
}

/** Reads the active partitions of a plan in their order. The caller sends the records or releases them. */
export function* readAll(
  plan: FetchPlan,
  apiVersion: number,
  broker: ReadParts,
  options: { readonly isRepeated: boolean } = { isRepeated: false },
): Steps<Reading> {
  const reading: Reading = {
    answers: new Map(),
    waitFor: [],
    seen: [],
    releases: [],
    prefetches: [],
    diskWaitMs: 0,
    bytes: 0,
    regionBytes: 0,
    hasRecent: false,
    isBehind: false,
    isFull: false,
    failed: false,
    lacksMemory: false,
    bucket: undefined,
    bases: undefined,
    isRepeated: options.isRepeated,
  };
  const active = plan.session?.active;
  if (reading.isRepeated && plan.sessionRequest !== undefined) {
    active?.checkIdle(plan.sessionRequest);
  }
  if (active?.hasIdle === true) reading.waitFor.push(active);
  let needsTurn = plan.follower === undefined;
  try {
    for (const wanted of active?.list() ?? plan.partitions.values()) {
      let read = readPartition(plan, apiVersion, wanted, reading, broker);
      while ("answerWith" in read) {
        read =
          (yield* waitForDisk(plan, read, reading, broker)) ??
          readPartition(plan, apiVersion, wanted, reading, broker);
      }
      const answer = inVersion(read, apiVersion);
      // A topic that is unknown or denied does not end the wait: its client would fetch again without a pause.
      const errorCode = answer.errorCode ?? ErrorCode.NONE;
      const failed = errorCode !== ErrorCode.NONE && !isWithoutPartition(errorCode);
      if (failed || answer.divergingEpoch !== undefined) reading.failed = true;
      reading.answers.set(wanted.key, answer);
      if (needsTurn && reading.isBehind && reading.bytes >= BACKLOG_BYTES_MIN) {
        needsTurn = false;
        yield* waitForTurn(reading, broker);
      }
      if (reading.answers.size % STEP_PARTITIONS === 0) yield;
    }
  } catch (error) {
    releaseRecords(reading);
    throw error;
  }
  if (reading.lacksMemory) reading.waitFor.push(broker.fetchMemory);
  if (reading.bucket !== undefined) addBucketReads(reading, reading.bucket, apiVersion);
  return reading;
}

function* waitForTurn(reading: Reading, { backlogTurns, fetchMemory }: ReadParts): Steps<void> {
  const turn = backlogTurns.take();
  if (turn !== undefined) yield turn.then(fetchMemory.hold(copiedBytes(reading)));
}

function addBucketReads(
  reading: Reading,
  { waitFor, failures }: BucketReads<FetchPartition>,
  apiVersion: number,
): void {
  for (const source of waitFor) reading.waitFor.push(source);
  if (reading.bytes > 0) return;
  for (const [wanted, errorCode] of failures)
    reading.answers.set(wanted.key, inVersion(refuse(wanted, errorCode), apiVersion));
}

/** Returns `undefined` if the partition has to be looked at again, because it or the free memory has changed. */
function* waitForDisk(
  plan: FetchPlan,
  read: DiskRead,
  reading: Reading,
  { clock, fetchMemory, replicas }: ReadParts,
): Steps<PartitionAnswer | undefined> {
  const { partition } = read;
  const { log, isLeader } = partition;
  const startMs = clock.monotonicMs();
  const result = yield* awaited(read.result.finally(fetchMemory.hold(copiedBytes(reading))));
  reading.diskWaitMs += clock.monotonicMs() - startMs;
  const allowance = fetchMemory.allowanceOf(plan.reader, log.isRecent(read.fetchOffset));
  const isAllowed =
    result.region !== undefined ||
    copiedBytes(reading) + result.sizeBytes <= allowance.bytes ||
    (allowance.allowsLargerBatch && allowance.bytes >= read.allowance.bytes);
  const isSame =
    replicas.partitionOf(partition.topic, partition.partition) === partition &&
    partition.log === log &&
    !hasMovedToBucket(log, read.fetchOffset, result) &&
    partition.isLeader === isLeader &&
    partition.leaderEpoch === read.leaderEpoch &&
    endFor(plan, partition) >= read.endOffset;
  if (isSame && (isAllowed || result.sizeBytes === 0)) return read.answerWith(result);
  result.release?.();
  return undefined;
}

/**
 * The bytes that the partitions have got after they were looked at; infinitely many if one has another leader epoch.
 * Other events run between the steps of a long fetch, and a follower's offset in one partition can end a write of a
 * coordinator, which then writes to another one.
 */
export function grownBytes(plan: FetchPlan, { seen, answers }: Reading): number {
  // An idle partition has changed meanwhile.
  if (plan.session !== undefined && plan.session.active.size > answers.size) return Infinity;
  let bytes = 0;
  for (const { partition, endOffset, leaderEpoch } of seen) {
    if (partition.leaderEpoch !== leaderEpoch) return Infinity;
    bytes += partition.log.bytesBetween(endOffset, endFor(plan, partition));
  }
  return bytes;
}

/** Releases the memory of records that were sent, or will not be. */
export function releaseRecords(reading: Reading): void {
  for (const release of reading.releases) release();
}

/** Older clients would not retry after a storage error. */
function inVersion(answer: PartitionAnswer, apiVersion: number): PartitionAnswer {
  const isUnknown =
    apiVersion < STORAGE_ERROR_VERSION && answer.errorCode === ErrorCode.KAFKA_STORAGE_ERROR;
  return isUnknown ? { ...answer, errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER } : answer;
}

/** The errors of partitions that are not looked at. */
function isWithoutPartition(errorCode: number): boolean {
  return (
    errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION ||
    errorCode === ErrorCode.UNKNOWN_TOPIC_ID ||
    errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED
  );
}

function readPartition(
  plan: FetchPlan,
  apiVersion: number,
  wanted: FetchPartition,
  reading: Reading,
  broker: ReadParts,
): PartitionAnswer | DiskRead {
  const checked = checkPartition(plan, apiVersion, wanted, broker);
  if (checked instanceof Partition) return readRecords(plan, checked, wanted, reading, broker);
  // The client goes to the other replica at once.
  if (checked.preferredReadReplica !== undefined) reading.isFull = true;
  return checked;
}

/** The replica from which a fetch may read a partition at its offset, or the answer that it gets instead. */
export function checkPartition(
  plan: FetchPlan,
  apiVersion: number,
  wanted: FetchPartition,
  { metadata, replicas }: ReadParts,
): Partition | PartitionAnswer {
  const { usesTopicIds, mayRead } = plan;
  if (usesTopicIds && wanted.topic === "") {
    wanted.topic = metadata.topicName(wanted.topicId) ?? "";
    if (wanted.topic === "") return refuse(wanted, ErrorCode.UNKNOWN_TOPIC_ID);
  }
  if (mayRead?.(wanted.topic) === false) {
    return refuse(wanted, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  }
  const partition = replicas.partitionOf(wanted.topic, wanted.partition);
  if (partition === undefined) {
    const state = metadata.image.partition(wanted.topic, wanted.partition);
    const errorCode = replicas.missingReplicaError(wanted.topic, wanted.partition);
    if (state === undefined) return refuse(wanted, errorCode);
    return refuseAsLeader(apiVersion, { state }, wanted, errorCode);
  }
  if (usesTopicIds && partition.topicId !== wanted.topicId) {
    return refuse(wanted, ErrorCode.INCONSISTENT_TOPIC_ID);
  }
  const check = plan.readsFromFollowers
    ? partition.checkReplica(wanted.currentLeaderEpoch)
    : partition.checkLeader(wanted.currentLeaderEpoch, plan.follower?.brokerId);
  if (check !== ErrorCode.NONE) return refuseAsLeader(apiVersion, partition, wanted, check);
  const refusal = refusalOfFollower(plan.follower, partition, wanted, metadata);
  if (refusal !== undefined) return refuseAsLeader(apiVersion, partition, wanted, refusal);
  if (apiVersion < ZSTD_VERSION && partition.log.config.compressionType === "zstd") {
    return refuse(wanted, ErrorCode.UNSUPPORTED_COMPRESSION_TYPE);
  }
  const followerId = plan.follower?.brokerId;
  // With this size a damaged follower asks whether it may give up its own copy.
  if (followerId !== undefined && wanted.partitionMaxBytes === 0) partition.log.checks.checkFiles();
  const diverging = divergence(partition, wanted);
  if (partition.log.damage.isDamaged) {
    const fetch = { followerId, fetchOffset: wanted.fetchOffset, diverging };
    if (refusesForDamage(partition, fetch)) return refuse(wanted, ErrorCode.KAFKA_STORAGE_ERROR);
  }
  if (diverging === "unknown") return refuse(wanted, ErrorCode.OFFSET_OUT_OF_RANGE);
  if (diverging !== undefined) return { ...offsetsOf(partition), divergingEpoch: diverging };
  if (plan.rack !== undefined && partition.isLeader) {
    const { fetchOffset } = wanted;
    const preferred = preferredReadReplica(metadata.image, partition, fetchOffset, plan.rack);
    if (preferred !== undefined) {
      return { ...offsetsOf(partition), preferredReadReplica: preferred };
    }
  }
  if (plan.follower !== undefined && isOnlyInBucket(partition.log, wanted.fetchOffset)) {
    return { ...offsetsOf(partition), errorCode: ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE };
  }
  const { log } = partition;
  if (wanted.fetchOffset < log.logStartOffset || wanted.fetchOffset > log.logEndOffset) {
    return refuse(wanted, ErrorCode.OFFSET_OUT_OF_RANGE);
  }
  return partition;
}

/** Why a broker may not replicate the partition: it has no replica, or has been registered again since (KIP-903). */
function refusalOfFollower(
  follower: Follower | undefined,
  partition: Partition,
  wanted: FetchPartition,
  metadata: MetadataView,
): ErrorCode | undefined {
  if (follower === undefined) return undefined;
  const { brokerId, brokerEpoch } = follower;
  if (!partition.hasFollower(brokerId)) {
    // The follower may know newer metadata than this broker.
    return wanted.currentLeaderEpoch === UNDEFINED_EPOCH
      ? ErrorCode.NOT_LEADER_OR_FOLLOWER
      : ErrorCode.UNKNOWN_LEADER_EPOCH;
  }
  const registeredEpoch = metadata.image.brokers.get(brokerId)?.epoch ?? -1;
  const isStale = brokerEpoch !== -1 && brokerEpoch < registeredEpoch;
  return isStale ? ErrorCode.NOT_LEADER_OR_FOLLOWER : undefined;
}

/** An error that names the leader, to a client whose metadata are out of date. */
function refuseAsLeader(
  apiVersion: number,
  partition: Pick<Partition, "state">,
  wanted: FetchPartition,
  errorCode: ErrorCode,
): PartitionAnswer {
  const answer = refuse(wanted, errorCode);
  const isOutOfDate =
    errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER || errorCode === ErrorCode.FENCED_LEADER_EPOCH;
  if (apiVersion < LEADER_VERSION || !isOutOfDate) return answer;
  const { leader, leaderEpoch } = partition.state;
  return { ...answer, currentLeader: { leaderId: leader, leaderEpoch } };
}

function readRecords(
  plan: FetchPlan,
  partition: Partition,
  wanted: FetchPartition,
  reading: Reading,
  { fetchMemory, leaderQuota: quota, tiering }: ReadParts,
): PartitionAnswer | DiskRead {
  const { log } = partition;
  const { follower } = plan;
  const committed = readsCommitted(plan);
  reading.waitFor.push(sourceFor(plan, partition));
  if (!reading.isRepeated) noteFetch(plan, wanted, partition);
  const upToOffset = endFor(plan, partition);
  const seen = { partition, leaderEpoch: partition.leaderEpoch, endOffset: upToOffset };
  reading.seen.push(seen);
  const isThrottled = follower !== undefined && quota.isThrottled(partition);
  const answer = offsetsOf(partition);
  if (isThrottled && quota.isExceeded && !partition.state.isr.includes(follower.brokerId)) {
    return answer;
  }
  if (committed) answer.abortedTransactions = [];
  const { fetchOffset, partitionMaxBytes } = wanted;
  if (fetchOffset >= upToOffset) return answer;
  const isRecent = log.isRecent(fetchOffset);
  const isFirst = reading.bytes === 0;
  const isLate = reading.diskWaitMs >= DISK_WAIT_MS_MAX && !isFirst && !isRecent;
  const left = isLate ? 0 : bytesLeft(reading, plan.maxBytes);
  if (left <= 0) reading.isFull = true;
  if (left <= 0 && !isFirst) return answer;
  const allowance = fetchMemory.allowanceOf(plan.reader, isRecent);
  const copiesLeft = Math.min(left, allowance.bytes - copiedBytes(reading));
  if (copiesLeft <= 0 && !isFirst && !plan.acceptsRegion()) {
    reading.isFull = true;
    return answer;
  }
  const options = {
    maxBytes: Math.max(0, Math.min(left, partitionMaxBytes)),
    copiedBytesMax: Math.max(0, copiesLeft),
    upToOffset,
    minOneBatch: isFirst && allowance.allowsLargerBatch,
    withAborted: committed,
    acceptsRegion: plan.acceptsRegion,
    verifies: follower !== undefined && !partition.state.isr.includes(follower.brokerId),
  };
  const read =
    tiering !== undefined && isOnlyInBucket(log, fetchOffset)
      ? readTiered(tiering.reader, partition, wanted, options, reading)
      : log.fetch(fetchOffset, options);
  const answerWith = (result: ReadResult): PartitionAnswer => {
    if (result.errorCode !== ErrorCode.NONE) return refuse(wanted, result.errorCode);
    const chunks = takeRecords(plan, reading, result);
    if (isThrottled) quota.record(result.sizeBytes);
    const isCut = result.nextOffset < upToOffset;
    const roomBytes = result.region === undefined ? copiesLeft : left;
    if (isCut && roomBytes <= partitionMaxBytes) reading.isFull = true;
    if (result.sizeBytes > 0) {
      answer.records = chunks;
      reading.hasRecent ||= isRecent;
      reading.isBehind ||= isCut;
      reading.lacksMemory = false;
    } else if (isCut && isFirst && !allowance.allowsLargerBatch) reading.lacksMemory = true;
    if (follower !== undefined) reportBasis(reading, partition, fetchOffset);
    if (committed) answer.abortedTransactions = result.aborted ?? [];
    return answer;
  };
  return read instanceof Promise
    ? { ...seen, fetchOffset, allowance, result: read, answerWith }
    : answerWith(read);
}

/** Whether a follower must get the compaction basis with the records from this offset on. */
export function needsBasis({ listing: { basis } }: Log, fetchOffset: number): boolean {
  return fetchOffset < basis.endOffset || basis.incompleteSince >= 0;
}

function reportBasis(reading: Reading, { log, topicId }: Partition, fetchOffset: number): void {
  const { basis } = log.listing;
  if (needsBasis(log, fetchOffset))
    (reading.bases ??= []).push({ topicId, partitionIndex: log.partition, basis });
}

/** Adds the records of a partition to a reading, which releases them later. Returns them as a value for the response. */
function takeRecords(plan: FetchPlan, reading: Reading, result: ReadResult): readonly Buffer[] {
  const { sizeBytes, release, prefetch, region } = result;
  reading.bytes += sizeBytes;
  if (release !== undefined) reading.releases.push(release);
  // A follower asks again at once, so it would gain nothing.
  if (prefetch !== undefined && plan.follower === undefined) reading.prefetches.push(prefetch);
  if (region === undefined) return result.chunks;
  reading.regionBytes += sizeBytes;
  return regionAsRecords(region);
}

/** A partition whose records are not downloaded yet counts as one without records. */
function readTiered(
  reader: TieredReader,
  partition: Partition,
  wanted: FetchPartition,
  options: ReadOptions,
  reading: Reading,
): ReadResult | Promise<ReadResult> {
  const mayDownload = reading.bucket?.mayDownload ?? true;
  const read = reader.fetch(partition, wanted.fetchOffset, { ...options, mayDownload });
  if (read instanceof PendingRead) {
    (reading.bucket ??= new BucketReads()).add(wanted, read);
    return NOT_DOWNLOADED;
  }
  // A longer wait would bring no more of these records.
  reading.isFull = true;
  return read;
}

/** Reports the offset of a fetch to its partition and its session. This happens once for each request. */
export function noteFetch(plan: FetchPlan, wanted: FetchPartition, partition: Partition): void {
  const { session, sessionRequest, follower, rack = "" } = plan;
  if (follower !== undefined) {
    const { brokerId, brokerEpoch } = follower;
    partition.followerFetched(brokerId, wanted.fetchOffset, brokerEpoch, wanted.logStartOffset);
  }
  // The preferred replica depends on the progress of the followers and on the state of their brokers.
  if (sessionRequest === undefined || (rack !== "" && partition.isLeader)) return;
  session?.active.noteRead(sessionRequest, wanted, partition, follower?.brokerId);
}

export function readsCommitted({ follower, isolationLevel }: FetchPlan): boolean {
  return follower === undefined && isolationLevel === READ_COMMITTED;
}

/** The source that wakes a fetch when the partition has more records for it. */
export function sourceFor({ follower }: FetchPlan, partition: Partition): FetchSource {
  return follower === undefined ? partition : partition.followerFetches;
}

/** The offset up to which the records can be read. */
export function endFor({ follower, isolationLevel }: FetchPlan, partition: Partition): number {
  if (follower !== undefined) return partition.log.logEndOffset;
  return isolationLevel === READ_COMMITTED ? partition.lastStableOffset : partition.highWatermark;
}

/** An answer without records. */
export function offsetsOf(partition: Partition): {
  -readonly [Key in keyof PartitionAnswer]: PartitionAnswer[Key];
} {
  return {
    partitionIndex: partition.partition,
    errorCode: ErrorCode.NONE,
    highWatermark: partition.highWatermark,
    lastStableOffset: partition.lastStableOffset,
    logStartOffset: partition.log.logStartOffset,
    abortedTransactions: null,
    records: [],
  };
}

function refuse(wanted: FetchPartition, errorCode: number): PartitionAnswer {
  return {
    partitionIndex: wanted.partition,
    errorCode,
    highWatermark: -1,
    lastStableOffset: -1,
    logStartOffset: -1,
    abortedTransactions: isWithoutPartition(errorCode) ? [] : null,
    records: [],
  };
}

/** Where the client's log and this one part, if the client sends the epoch of its last record (KIP-595). */
function divergence(
  partition: Partition,
  wanted: FetchPartition,
): { epoch: number; endOffset: number } | "unknown" | undefined {
  if (wanted.lastFetchedEpoch < 0) return undefined;
  const end = partition.log.endOffsetForEpoch(wanted.lastFetchedEpoch);
  if (end === undefined) return "unknown";
  if (end.epoch < wanted.lastFetchedEpoch || end.endOffset < wanted.fetchOffset) return end;
  return undefined;
}

/**
 * The follower from which a client should read, `undefined` for the leader (KIP-392). This is the in-sync replica in the
 * client's rack that has the offset and lags behind least, unless the leader is there too.
 */
function preferredReadReplica(
  image: MetadataImage,
  partition: Partition,
  fetchOffset: number,
  rack: string,
): number | undefined {
  if (rack === "" || image.brokers.get(partition.state.leader)?.rack === rack) return undefined;
  let preferred: number | undefined;
  let mostOffset = -1;
  for (const { brokerId, endOffset } of partition.followersWith(fetchOffset)) {
    const broker = image.brokers.get(brokerId);
    if (broker?.rack !== rack || broker.fenced || endOffset <= mostOffset) continue;
    preferred = brokerId;
    mostOffset = endOffset;
  }
  return preferred;
}
