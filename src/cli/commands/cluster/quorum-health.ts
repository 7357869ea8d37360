import {
  describeMetadataQuorum,
  successorOf,
  type QuorumDescription,
  type QuorumReplica,
} from "../../../client/admin/quorum.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { KafkaError } from "../../../client/errors.ts";
import { countText } from "../../output/listing.ts";
import type { HealthItem } from "../../shapes/cluster.ts";
import { optionalResponse } from "../../terminal/problem.ts";

/** A voter that runs fetches at least twice a second. After this time, Kafka's default fetch timeout, it is behind. */
const FETCH_AGE_MAX_MS = 2000;
/** An election takes less. */
const LEADER_WAIT_MS_MAX = 5000;
export const NO_CONTROLLER = "no active controller answers";

/** Whether a voter has stopped to fetch. */
export function isSilent(quorum: QuorumDescription, voter: QuorumReplica): boolean {
  return isOld(quorum, voter, voter.lastFetchTimestamp);
}

/** The times are those of the leader's clock, so they are compared with its own. */
function isOld(quorum: QuorumDescription, voter: QuorumReplica, time: number | null): boolean {
  if (voter.replicaId === quorum.leaderId) return false;
  const leader = quorum.voters.find(({ replicaId }) => replicaId === quorum.leaderId);
  const nowMs = leader?.lastFetchTimestamp ?? null;
  if (nowMs === null) return voter.logEndOffset < quorum.highWatermark;
  return time === null || nowMs - time > FETCH_AGE_MAX_MS;
}

export type VoterState = "in-sync" | "behind" | "lost-disk";

export function voterStateOf(quorum: QuorumDescription, voter: QuorumReplica): VoterState {
  if (successorOf(quorum, voter) !== undefined) return "lost-disk";
  return isOld(quorum, voter, voter.lastCaughtUpTimestamp) ? "behind" : "in-sync";
}

/**
 * The health of the quorum. With `needsAll` one voter that is behind is a failure, because a rolling restart that went
 * on could take the majority.
 */
export async function quorumHealth(cluster: Cluster, needsAll: boolean): Promise<HealthItem> {
  const timeoutMs = Math.min(cluster.requestTimeoutMs, LEADER_WAIT_MS_MAX);
  try {
    const quorum = await optionalResponse(describeMetadataQuorum(cluster, { timeoutMs }));
    if (quorum !== undefined) return healthOf(quorum, needsAll);
    return { check: "quorum", status: "unknown", detail: "not reported by the brokers", items: [] };
  } catch (thrown) {
    if (!(thrown instanceof KafkaError)) throw thrown;
    return { check: "quorum", status: "failed", detail: NO_CONTROLLER, items: [] };
  }
}

function healthOf(quorum: QuorumDescription, needsAll: boolean): HealthItem {
  const replaced = quorum.voters.filter((voter) => voterStateOf(quorum, voter) === "lost-disk");
  const behind = quorum.voters.filter((voter) => voterStateOf(quorum, voter) !== "in-sync");
  const voters = countText(quorum.voters.length, "voter");
  const items = behind.map(({ replicaId }) => String(replicaId));
  if (behind.length === 0) {
    return { check: "quorum", status: "ok", detail: `${voters}, led by ${quorum.leaderId}`, items };
  }
  const remedies = replaced.map(({ replicaId, endpoints: [endpoint] }) => {
    const address = endpoint === undefined ? "HOST:PORT" : `${endpoint.host}:${endpoint.port}`;
    return `node ${replicaId} has a new disk, and votes again after: moldau quorum add ${replicaId}@${address}`;
  });
  const detail = [`${behind.length} of ${voters} behind`, ...remedies].join("; ");
  const isFailed = needsAll || replaced.length > 0 || behind.length * 2 >= quorum.voters.length;
  return { check: "quorum", status: isFailed ? "failed" : "warning", detail, items };
}
