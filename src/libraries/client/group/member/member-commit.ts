import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import { commitChannel, type CommitTrace } from "../../diagnostics/channels.ts";
import { brokerError, KafkaError } from "../../errors/errors.ts";
import { commitOffsets, fetchOffsets } from "../group-offsets.ts";
import type { GroupMetadata, OffsetToCommit } from "../membership.ts";
import { partitionsWithout } from "../partition-set.ts";

/** The view of a member that commits need. */
export interface CommittingMember {
  readonly metadata: GroupMetadata;
  readonly assignment: readonly TopicPartition[];
  /** How often the member has lost its partitions. */
  readonly losses: number;
  /** The coordinator refused a commit of this generation. */
  refused(errorCode: number, by: GroupMetadata): void;
  /** Resolves when commits can succeed: during a rebalance the coordinator refuses all. */
  ready(): Promise<void>;
  /** Resolves with true once the member is in another generation (or epoch), and with false if that will not happen. */
  moved(generationId: number): Promise<boolean>;
  /** The error for a member that is in no generation. */
  absence(): KafkaError;
}

/** Error codes about the member or its generation, not about the offsets. */
const memberCodes: ReadonlySet<number> = new Set<number>([
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.FENCED_INSTANCE_ID,
  ErrorCode.STALE_MEMBER_EPOCH,
  ErrorCode.FENCED_MEMBER_EPOCH,
]);

/** The codes in `memberCodes` after which a commit in the next generation can succeed. */
const passingCodes: ReadonlySet<number> = new Set<number>([
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.STALE_MEMBER_EPOCH,
]);

/**
 * Commits offsets as a member. If a rebalance comes between and the member keeps the partitions, commits again in the
 * new generation.
 */
export async function commitAsMember(
  member: CommittingMember,
  cluster: Cluster,
  offsets: readonly OffsetToCommit[],
  deadline: Deadline,
): Promise<void> {
  if (offsets.length === 0) return;
  const { group, memberId, generationId } = member.metadata;
  const { clientId } = cluster;
  const { clock } = cluster.platform;
  const beganAtMs = clock.monotonicMs();
  const trace: CommitTrace | undefined = commitChannel.hasSubscribers
    ? { group, memberId, generationId, clientId, partitions: offsets.length }
    : undefined;
  if (trace !== undefined) commitChannel.begin(trace);
  try {
    await commitThroughRebalances(member, cluster, offsets, deadline);
  } catch (thrown) {
    if (trace !== undefined) commitChannel.fail(trace, clock.monotonicMs() - beganAtMs, thrown);
    throw thrown;
  }
  if (trace !== undefined) commitChannel.finish(trace, clock.monotonicMs() - beganAtMs);
}

async function commitThroughRebalances(
  member: CommittingMember,
  cluster: Cluster,
  offsets: readonly OffsetToCommit[],
  deadline: Deadline,
): Promise<void> {
  const { losses } = member;
  for (;;) {
    await deadline.within(member.ready());
    const by = member.metadata;
    const { group, generationId } = by;
    // A group without members would accept a commit without a generation from any client.
    if (generationId < 0) throw member.absence();
    // The partitions may be assigned again, but these offsets are stale: another member may have committed since.
    if (member.losses !== losses) throw brokerError(ErrorCode.ILLEGAL_GENERATION, { group });
    try {
      await commitOffsets(cluster, group, offsets, by, deadline);
      return;
    } catch (thrown) {
      const errorCode = thrown instanceof KafkaError ? (thrown.errorCode ?? 0) : 0;
      if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND) throw forgotten(member, by, thrown);
      if (!memberCodes.has(errorCode)) throw thrown;
      // Its own new id has replaced the one of this commit, not another member.
      const hasNewId = member.metadata.memberId !== by.memberId;
      if (errorCode === ErrorCode.FENCED_INSTANCE_ID && hasNewId) throw replaced(by, thrown);
      member.refused(errorCode, by);
      if (!passingCodes.has(errorCode)) throw thrown;
      const hasMoved = await deadline.within(member.moved(generationId));
      const isLost = partitionsWithout(offsets, member.assignment).length > 0;
      if (!hasMoved || isLost) throw thrown;
    }
  }
}

/** The coordinator has lost the group, so the member has to join again with a new id. */
function forgotten(member: CommittingMember, by: GroupMetadata, cause: unknown): KafkaError {
  const errorCode = ErrorCode.UNKNOWN_MEMBER_ID;
  member.refused(errorCode, by);
  return brokerError(errorCode, { group: by.group }, "the group does not exist any more", {
    cause,
  });
}

/** The static member has joined again with another id while its commit was under way. */
function replaced({ group }: GroupMetadata, cause: unknown): KafkaError {
  const what = "the member has joined again since";
  return brokerError(ErrorCode.UNKNOWN_MEMBER_ID, { group }, what, { cause });
}

/**
 * Fetches committed offsets as a member of the new protocol. The coordinator refuses a member that has left, and an old
 * epoch, which is retried with the new one.
 */
export async function fetchAsMember(
  member: CommittingMember,
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  deadline: Deadline,
): Promise<readonly OffsetToCommit[]> {
  for (;;) {
    const by = member.metadata;
    const { group, generationId } = by;
    if (generationId < 0) throw member.absence();
    try {
      const query = { group, partitions, member: by, requireStable: true };
      return await fetchOffsets(cluster, query, deadline);
    } catch (thrown) {
      const errorCode = thrown instanceof KafkaError ? (thrown.errorCode ?? 0) : 0;
      if (!memberCodes.has(errorCode)) throw thrown;
      member.refused(errorCode, by);
      if (!passingCodes.has(errorCode)) throw thrown;
      if (!(await deadline.within(member.moved(generationId)))) throw thrown;
    }
  }
}
