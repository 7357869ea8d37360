import { ZERO_UUID } from "../../../../common/core/uuid.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { voterStateOf } from "../../../admin/health/quorum-health.ts";
import {
  describeMetadataQuorum,
  removeRaftVoter,
  type QuorumReplica,
  type VoterKey,
} from "../../../../libraries/client/calls/quorum.ts";
import { isNotReady } from "./job.ts";
import { hasFetchedSince, requireMajority } from "./voter-steps.ts";

/** A voter that runs fetches at least twice a second. */
const FETCH_WAIT_MS_MAX = 5000;
const CHECK_MS = 250;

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
  for (;;) {
    await deadline.wait(CHECK_MS);
    const quorum = await describeMetadataQuorum(cluster);
    if (quorum.leaderEpoch !== earlier.leaderEpoch) earlier = quorum;
    try {
      requireMajority(
        quorum,
        voter.replicaId,
        (other) =>
          hasFetchedSince(earlier, quorum, other.replicaId) &&
          voterStateOf(quorum, other) === "in-sync",
      );
      break;
    } catch (thrown) {
      if (!isNotReady(thrown) || deadline.remainingMs() === 0) throw thrown;
    }
  }
  await removeRaftVoter(cluster, voterKeyOf(voter));
}
