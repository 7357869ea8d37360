/**
 * Unclean recovery (KIP-966): the choice of a leader when no replica is known to have all committed records. The other
 * replicas cut their logs to the leader's, so every record that the leader lacks leaves the partition.
 */
import { largest } from "../../core/lists.ts";
import type { PartitionImage, TopicImage } from "../../metadata/image.ts";
import { NO_LEADER } from "../../metadata/partition-image.ts";
import { isActive, type ControllerState } from "./decision.ts";
import { isAcceptableLeader, isDirectoryOnline, type ElectionRules } from "./election-rules.ts";
import { isUnproven } from "./partition-change.ts";

/** How long a topic that allows unclean elections waits for the answers of active brokers. */
const ANSWER_WAIT_MS = 15_000;

/** Where the log of a replica begins and ends. */
export interface LogExtent {
  readonly startOffset: number;
  readonly endOffset: number;
  /** The leader epoch of its last record, or of its start if all were deleted; -1 if it has none. */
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

/**
 * The leader for a partition that {@link needsRecovery}; `undefined` while it has to wait.
 *
 * Only the operator may pass over a replica, and no timer does. A replica that has left the ISR
 * may still be the only one with all committed records, because the others may have lost their
 * page caches since, and the metadata do not show that.
 */
export function recoveredLeader(state: ControllerState, recovery: Recovery): number | undefined {
  const { partition, logs, waitedMs, rules, isForced } = recovery;
  const best = mostComplete(partition, logs);
  const missing = partition.replicas.filter((id) => !logs.has(id));
  if (missing.length === 0) return best;
  if (!isForced && !rules.allowUnclean) return undefined;
  const unanswered = missing.filter((id) => isAcceptableLeader(state, partition, id));
  if (!isForced && unanswered.length > 0 && waitedMs < ANSWER_WAIT_MS) return undefined;
  const hasRecords = best !== undefined && logs.get(best)!.endOffset > 0;
  return hasRecords ? best : (likeliest(partition, unanswered) ?? best);
}

/**
 * The replica with the greatest epoch, and then the greatest offset: a longer log of an older epoch ends with records
 * that were never committed. A log that ends before another one starts has only records that were deleted, and would
 * give their offsets to new ones.
 */
function mostComplete(partition: PartitionImage, logs: Findings["logs"]): number | undefined {
  const start = latestStart(logs);
  const candidates = partition.replicas.flatMap((id) => {
    const log = logs.get(id);
    return log === undefined || log.endOffset < start ? [] : [{ id, ...log }];
  });
  // An emptied log has the epoch in which it led, even if its successor has committed older records.
  const hasLeaderRecords = candidates.some(
    (log) => hasLedLast(partition, log.id) && log.endOffset > start,
  );
  const ranked = candidates
    .filter((log) => !hasLeaderRecords || log.startOffset < log.endOffset)
    .sort(
      (a, b) =>
        b.lastEpoch - a.lastEpoch || b.endOffset - a.endOffset || b.startOffset - a.startOffset,
    );
  // If all records of the best log were deleted elsewhere, its election would bring them back.
  const emptied = ranked.find(
    (log) => log.startOffset === ranked[0]!.endOffset && log.startOffset === log.endOffset,
  );
  return (emptied ?? ranked[0])?.id;
}

/** The offset below which at least one replica has deleted all records. */
export function latestStart(logs: Findings["logs"]): number {
  return largest(
    Array.from(logs.values(), ({ startOffset }) => startOffset),
    0,
  );
}

function hasLedLast({ lastKnownElr, isr }: PartitionImage, brokerId: number): boolean {
  return lastKnownElr.includes(brokerId) || isr.includes(brokerId);
}

/** Of replicas whose logs are unknown: the last leader, else one that no reassignment has just added. */
function likeliest(partition: PartitionImage, ids: readonly number[]): number | undefined {
  return (
    ids.find((id) => hasLedLast(partition, id)) ??
    ids.find((id) => !partition.addingReplicas.includes(id)) ??
    ids[0]
  );
}
