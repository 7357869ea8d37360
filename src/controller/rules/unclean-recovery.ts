/**
 * Unclean recovery (KIP-966): the choice of a leader when no replica is known to have all committed records. The other
 * replicas cut their logs to the leader's, so every record that the leader lacks leaves the partition.
 */
import { isReservedUuid } from "../../core/uuid.ts";
import type { PartitionImage, TopicImage } from "../../metadata/image.ts";
import { NO_LEADER } from "../../metadata/partition-image.ts";
import { isActive, type ControllerState } from "./decision.ts";
import {
  isAcceptableLeader,
  isDirectoryFull,
  isDirectoryOnline,
  type ElectionRules,
} from "./election-rules.ts";
import { isUnproven } from "./partition-change.ts";

/** How long a recovery waits for replicas that it can do without. */
export const ABSENT_REPLICA_WAIT_MS = 15_000;
/** How long it waits for brokers that run but do not answer, as `unclean.recovery.timeout.ms` of KIP-966. */
export const RUNNING_REPLICA_WAIT_MS = 300_000;

/** Where the log of a replica begins and ends. */
export interface LogExtent {
  readonly startOffset: number;
  readonly endOffset: number;
  /** The leader epoch of its last record; -1 without records. */
  readonly lastEpoch: number;
}

/** What the controller has found out about a partition since it has no leader. */
export interface Findings {
  /** By broker id: the answers of active brokers, from their present processes. */
  readonly logs: ReadonlyMap<number, LogExtent>;
  readonly waitedMs: number;
}

export type FindingsOf = (topic: TopicImage, partitionId: number) => Findings;

export interface Recovery extends Findings {
  readonly topicId: string;
  readonly partitionId: number;
  readonly partition: PartitionImage;
  readonly rules: ElectionRules;
  /** An operator asks for a leader now, and accepts a loss. */
  readonly isForced: boolean;
}

/** Whether a partition of several replicas has no leader, and none that could be elected cleanly with its next heartbeat. */
export function needsRecovery({ image }: ControllerState, partition: PartitionImage): boolean {
  const { leader, isr, eligibleLeaderReplicas, replicas } = partition;
  if (leader !== NO_LEADER || replicas.length === 1) return false;
  if (isUnproven(partition)) return true;
  const mayLead = (id: number): boolean =>
    isActive(image, id) && isDirectoryOnline(image, partition, id);
  return !(isr.length > 0 ? isr : eligibleLeaderReplicas).some(mayLead);
}

/** The leader for a partition that {@link needsRecovery}; `undefined` while it has to wait. */
export function recoveredLeader(state: ControllerState, recovery: Recovery): number | undefined {
  const { partition, logs, waitedMs, rules, isForced } = recovery;
  const best = mostComplete(partition, logs);
  const missing = partition.replicas.filter((id) => !logs.has(id));
  if (missing.length === 0) return best;
  const unanswered = missing.filter((id) => isAcceptableLeader(state, partition, id));
  if (isForced || rules.allowUnclean) {
    if (!isForced && unanswered.length > 0 && waitedMs < ABSENT_REPLICA_WAIT_MS) return undefined;
    const hasRecords = best !== undefined && logs.get(best)!.endOffset > 0;
    return hasRecords ? best : (likeliest(partition, unanswered) ?? best);
  }
  const isComing = unanswered.length > 0 || missing.some((id) => isStarting(state, id));
  if (waitedMs < (isComing ? RUNNING_REPLICA_WAIT_MS : ABSENT_REPLICA_WAIT_MS)) return undefined;
  if (haveEndedTogether(state, recovery)) return best;
  // Apache Kafka elects the last leader without asking, so no choice here is worse than its own.
  return hasLastLeaderAnswered(state, recovery) ? best : undefined;
}

/**
 * The replica with the greatest epoch, and then the greatest offset: a longer log of an older epoch ends with records
 * that were never committed. A log that ends before another one starts has only records that were deleted, and would
 * give their offsets to new ones.
 */
function mostComplete({ replicas }: PartitionImage, logs: Findings["logs"]): number | undefined {
  const start = Math.max(...Array.from(logs.values(), ({ startOffset }) => startOffset));
  const ranked = replicas
    .flatMap((id) => {
      const log = logs.get(id);
      return log === undefined || log.endOffset < start ? [] : [{ id, ...log }];
    })
    .sort((a, b) => b.lastEpoch - a.lastEpoch || b.endOffset - a.endOffset);
  return ranked[0]?.id;
}

/** Of replicas whose logs are unknown: the last leader, else one that no reassignment has just added. */
function likeliest(partition: PartitionImage, ids: readonly number[]): number | undefined {
  return (
    ids.find((id) => partition.lastKnownElr.includes(id) || partition.isr.includes(id)) ??
    ids.find((id) => !partition.addingReplicas.includes(id)) ??
    ids[0]
  );
}

function isStarting({ image, takeover }: ControllerState, brokerId: number): boolean {
  const broker = image.brokers.get(brokerId);
  return broker !== undefined && takeover.isStarting(broker);
}

/**
 * Whether the log of the last leader is among the answers, from the disk on which it led. Where the metadata have no
 * directories, an empty log may be on a new disk.
 */
function hasLastLeaderAnswered({ image }: ControllerState, { partition, logs }: Recovery): boolean {
  const id = lastLeaderOf(partition);
  const log = id === undefined ? undefined : logs.get(id);
  if (id === undefined || log === undefined) return false;
  const directory = partition.directories[partition.replicas.indexOf(id)]!;
  if (!image.elrEnabled && isReservedUuid(directory) && log.endOffset === 0) return false;
  return isDirectoryOnline(image, partition, id) || isDirectoryFull(image, partition, id);
}

/** The last leader, unless a replica is still eligible: that one has all committed records, and is waited for. */
function lastLeaderOf(partition: PartitionImage): number | undefined {
  const { isr, eligibleLeaderReplicas, lastKnownElr } = partition;
  if (isUnproven(partition)) return isr[0];
  const isWaiting = isr.length > 0 || eligibleLeaderReplicas.length > 0;
  return isWaiting || lastKnownElr.length !== 1 ? undefined : lastKnownElr[0];
}

/**
 * Whether the partition stopped together with the former controller, as in a power cut, and enough of the replicas that
 * had all committed records then are back with their disks: a majority, and at least `min.insync.replicas`. A committed
 * record is missing from all of them only if each has lost unsynced data, which is more than KIP-966 promises to survive.
 */
function haveEndedTogether({ image, takeover }: ControllerState, recovery: Recovery): boolean {
  const { partition, logs, rules } = recovery;
  const before = takeover.image.topicById(recovery.topicId)?.partitions[recovery.partitionId];
  if (before === undefined) return false;
  // The loss of a leader takes one epoch. A leader that has run since may have committed records without the others.
  const hasStoodStill =
    before.leader === NO_LEADER
      ? partition.leaderEpoch === before.leaderEpoch
      : partition.leaderEpoch === before.leaderEpoch + 1 && takeover.hasVanished(before.leader);
  const witnesses = [...before.isr, ...before.eligibleLeaderReplicas].filter(
    (id) => logs.has(id) && isDirectoryOnline(image, before, id),
  );
  const { length } = witnesses;
  return hasStoodStill && length >= rules.minInsyncReplicas && 2 * length > before.replicas.length;
}
