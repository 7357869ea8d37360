/** The cluster as it will be after its running moves. The steps of the planner change this draft. */
import { topicPartitionName } from "../../../../common/core/topic-partition.ts";
import { neededFreeBytes } from "../../../../common/platform/full-disk.ts";
import type {
  ObservedBroker,
  ObservedCluster,
  ObservedLog,
  ObservedLogDir,
  ObservedPartition,
} from "./plan-types.ts";
import { addLoad, sumOf, type Location, type Item } from "./shares.ts";

/**
 * Balancing leaves this fraction of a volume free. The reserve is at most the size of all partitions, so that a small
 * cluster can be balanced on a volume that other files fill.
 */
export const RESERVE = 0.2;

export interface DraftLogDir extends Location {
  readonly path: string;
  /** Free space beyond `roomBytes`, which only a necessary move may take. */
  readonly reserveBytes: number;
}

export interface DraftBroker extends Location {
  readonly id: number;
  readonly isRegistered: boolean;
  readonly isLive: boolean;
  /** The controller refuses any assignment that names a cordoned or unregistered broker, even for a replica that stays. */
  readonly isAssignable: boolean;
  /** Whether the broker can take new replicas now. */
  readonly isOpen: boolean;
  readonly bucket: ObservedBroker["bucket"];
  readonly logDirCount: number | null;
  /** The log directories that take new replicas. */
  readonly logDirs: readonly DraftLogDir[];
  readonly cordonedPaths: readonly string[];
}

/** `origins` is the present target, and `locations` is the planned one. */
export interface DraftPartition extends Item<DraftBroker> {
  readonly observed: ObservedPartition;
  readonly name: string;
  readonly isMoving: boolean;
  /** If not, `bytes` is an estimate. */
  readonly isSizeKnown: boolean;
}

export interface Draft {
  readonly brokers: ReadonlyMap<number, DraftBroker>;
  /** The first partitions of all topics come first, so that no topic moves as a whole. */
  readonly partitions: readonly DraftPartition[];
}

export function draftOf(cluster: ObservedCluster): Draft {
  const sizes = cluster.partitions.map(sizeOf).filter((bytes) => bytes !== null);
  const allBytes = sumOf(sizes, (bytes) => bytes);
  const brokers = new Map<number, DraftBroker>();
  for (const broker of cluster.brokers.toSorted((a, b) => a.id - b.id)) {
    brokers.set(broker.id, draftBroker(broker, allBytes));
  }
  for (const id of cluster.partitions.flatMap(({ replicas }) => replicas)) {
    if (brokers.has(id)) continue;
    const absent = { id, rack: null, isFenced: true, isCordoned: true, logDirs: null };
    brokers.set(id, { ...draftBroker(absent, allBytes), isRegistered: false });
  }
  const meanBytes = Math.round(allBytes / Math.max(1, sizes.length));
  const partitions = cluster.partitions
    .toSorted((a, b) => a.partition - b.partition || (a.topic < b.topic ? -1 : 1))
    .map((observed) => draftPartition(observed, brokers, meanBytes));
  for (const partition of partitions) {
    for (const broker of partition.origins) {
      addLoad(broker, partition, 1);
      reserveRunningCopy(partition, broker);
    }
  }
  return { brokers, partitions };
}

/** The size of the largest of these logs, or `floor` if that is more. */
export function largestBytes(logs: readonly ObservedLog[], floor = 0): number {
  return logs.reduce((most, { sizeBytes }) => Math.max(most, sizeBytes), floor);
}

/** Only the log of an in-sync replica shows the size of a partition. */
function sizeOf({ logs, isr }: ObservedPartition): number | null {
  const whole = logs.filter(({ brokerId, isFuture }) => !isFuture && isr.includes(brokerId));
  return whole.length === 0 ? null : largestBytes(whole);
}

/** The bytes that a directory takes before it is full; negative if it is full, and infinite if unknown. */
export function writableBytes(logDir: ObservedLogDir): number {
  return (logDir.usableBytes ?? Infinity) - marginBytes(logDir);
}

/** A file system that compresses can hold logs that are larger than its volume, and still have space. */
function isTight({ totalBytes, usableBytes }: ObservedLogDir): boolean {
  return (usableBytes ?? Infinity) < RESERVE * (totalBytes ?? 0);
}

function marginBytes({ totalBytes }: ObservedLogDir): number {
  return totalBytes === null ? 0 : neededFreeBytes(totalBytes);
}

/** A full directory does not even take an empty replica. */
export function isFull({ roomBytes, reserveBytes }: DraftLogDir): boolean {
  return roomBytes + reserveBytes < 0;
}

function draftBroker(broker: ObservedBroker, allBytes: number): DraftBroker {
  const { id, rack, isFenced, bucket } = broker;
  // A broker answers with no directories if the client lacks the permission.
  const described = broker.logDirs?.length === 0 ? null : broker.logDirs;
  const online = described?.filter(({ isOffline }) => !isOffline) ?? [];
  const logDirs = online
    .filter(({ isCordoned }) => !isCordoned)
    .map((logDir): DraftLogDir => {
      const { path, totalBytes } = logDir;
      const freeBytes = writableBytes(logDir);
      const wantedBytes = Math.min(Math.floor(RESERVE * (totalBytes ?? 0)), allBytes);
      const reserveBytes = Math.max(0, Math.min(wantedBytes - marginBytes(logDir), freeBytes));
      return {
        rack: null,
        bytes: 0,
        count: 0,
        singles: 0,
        roomBytes: freeBytes - reserveBytes,
        volumeBytes: isTight(logDir) ? (totalBytes ?? Infinity) : Infinity,
        path,
        reserveBytes,
      };
    });
  const isAssignable = !broker.isCordoned && (online.length === 0 || logDirs.length > 0);
  return {
    rack,
    bytes: 0,
    count: 0,
    singles: 0,
    roomBytes:
      described === null ? Infinity : sumOf(logDirs, ({ roomBytes }) => Math.max(0, roomBytes)),
    volumeBytes: described === null ? Infinity : sumOf(logDirs, ({ volumeBytes }) => volumeBytes),
    id,
    isRegistered: true,
    isLive: !isFenced,
    isAssignable,
    isOpen:
      !isFenced &&
      isAssignable &&
      bucket !== "missing" &&
      (described === null || logDirs.length > 0),
    bucket,
    logDirCount: described?.length ?? null,
    logDirs,
    cordonedPaths: online.filter(({ isCordoned }) => isCordoned).map(({ path }) => path),
  };
}

function draftPartition(
  observed: ObservedPartition,
  brokers: Draft["brokers"],
  meanBytes: number,
): DraftPartition {
  const { replicas, adding, removing, leader, logs } = observed;
  const origins = replicas.filter((id) => !removing.includes(id)).map((id) => brokers.get(id)!);
  const isMoving = adding.length > 0 || removing.length > 0;
  const bytes = sizeOf(observed);
  // If the leader has described its logs without this one, the partition has just been created.
  const isNew = (brokers.get(leader ?? -1)?.logDirCount ?? null) !== null;
  return {
    bytes: bytes ?? largestBytes(logs, isNew ? 0 : meanBytes),
    isSingle: origins.length === 1,
    isFixed:
      isMoving ||
      leader === null ||
      logs.some(({ isFuture }) => isFuture) ||
      origins.some(({ isAssignable }) => !isAssignable),
    origins,
    locations: [...origins],
    observed,
    name: topicPartitionName(observed.topic, observed.partition),
    isMoving,
    isSizeKnown: bytes !== null,
  };
}

/** Subtracts the bytes that a replica has yet to copy from the free space. */
function reserveRunningCopy(partition: DraftPartition, broker: DraftBroker): void {
  const log = logOn(partition, broker);
  if (log?.isFuture !== true && isInSync(partition, broker)) return;
  const missingBytes = Math.max(0, partition.bytes - (log?.sizeBytes ?? 0));
  broker.roomBytes -= missingBytes;
  const logDir = broker.logDirs.find(({ path }) => path === log?.logDir);
  if (logDir !== undefined) logDir.roomBytes -= missingBytes;
}

/** The log that the broker will have after a running move between its directories. */
export function logOn({ observed }: DraftPartition, broker: DraftBroker): ObservedLog | undefined {
  const logs = observed.logs.filter(({ brokerId }) => brokerId === broker.id);
  return logs.find(({ isFuture }) => isFuture) ?? logs[0];
}

export function isInSync({ observed }: DraftPartition, broker: DraftBroker): boolean {
  return broker.isLive && observed.isr.includes(broker.id);
}

/** Whether the plan creates this replica. */
export function isNewOn({ observed }: DraftPartition, broker: DraftBroker): boolean {
  return !observed.replicas.includes(broker.id);
}

export function isChanged({ origins, locations }: DraftPartition): boolean {
  return (
    origins.length !== locations.length ||
    origins.some((broker, index) => broker !== locations[index])
  );
}

export function idsOf(brokers: readonly DraftBroker[]): number[] {
  return brokers.map(({ id }) => id);
}

/** The first of the candidates whose list of keys is the lowest. */
export function lowest<T>(
  candidates: readonly T[],
  keysOf: (candidate: T) => readonly (number | boolean)[],
): T | undefined {
  let best: { candidate: T; keys: readonly (number | boolean)[] } | undefined;
  for (const candidate of candidates) {
    const keys = keysOf(candidate);
    const bestKeys = best?.keys;
    const index = keys.findIndex((key, at) => key !== bestKeys?.[at]);
    if (bestKeys === undefined || Number(keys[index]) < Number(bestKeys[index]))
      best = { candidate, keys };
  }
  return best?.candidate;
}
