import { ZERO_UUID } from "../../../../core/uuid.ts";
import type { Cluster } from "../../../cluster/cluster.ts";
import { voterStateOf } from "../../health/quorum-health.ts";
import {
  describeMetadataQuorum,
  removeRaftVoter,
  type QuorumReplica,
  type VoterKey,
} from "../../quorum.ts";
import { isNotReady } from "./job.ts";
import { requireMajority, voterOf } from "./voter-steps.ts";

/** A voter that runs fetches at least twice a second. */
const FETCH_WAIT_MS_MAX = 5000;
const CHECK_MS = 250;
/** The leader may count one fetch of a dead voter late, when it answers the request. */
const FETCHES_MIN = 2;

export function voterKeyOf({ replicaId, directoryId }: QuorumReplica): VoterKey {
  return { voterId: replicaId, directoryId: directoryId ?? ZERO_UUID };
}

/**
 * Removes a voter if a majority of the others runs. A voter that has just died still looks in sync, so only the voters
 * that fetch during this call count.
 */
export async function removeVoterSafely(cluster: Cluster, voter: QuorumReplica): Promise<void> {
  let earlier = await describeMetadataQuorum(cluster);
  const deadline = cluster.deadline({ timeoutMs: FETCH_WAIT_MS_MAX });
  const fetches = new Map<number, number>();
  for (;;) {
    await deadline.wait(CHECK_MS);
    const quorum = await describeMetadataQuorum(cluster);
    for (const { replicaId: id, lastFetchTimestamp } of quorum.voters) {
      const hasFetched =
        (lastFetchTimestamp ?? -1) > (voterOf(earlier, id)?.lastFetchTimestamp ?? -1);
      if (hasFetched || id === quorum.leaderId) fetches.set(id, (fetches.get(id) ?? 0) + 1);
    }
    earlier = quorum;
    try {
      requireMajority(
        quorum,
        voter.replicaId,
        (other) =>
          (fetches.get(other.replicaId) ?? 0) >= FETCHES_MIN &&
          voterStateOf(quorum, other) === "in-sync",
      );
      break;
    } catch (thrown) {
      if (!isNotReady(thrown) || deadline.remainingMs() === 0) throw thrown;
    }
  }
  await removeRaftVoter(cluster, voterKeyOf(voter));
}
