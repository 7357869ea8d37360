import { CONTACT_MS_MAX } from "../../node-standing.ts";
import { gauge } from "../../../console/metrics/metric-family.ts";
import type { Exposition } from "./exposition.ts";
import type { WatchedNode } from "./watched-node.ts";

export const quorumFamilies = {
  state: gauge(
    "kafka_server_raftmetrics_current_state",
    "Always 1; the label is leader, follower, observer, unattached, prospective, candidate or resigned.",
    ["current_state"],
  ),
  leader: gauge(
    "kafka_server_raftmetrics_current_leader",
    "Id of the leader of the quorum; -1 if this node knows none.",
  ),
  epoch: gauge(
    "kafka_server_raftmetrics_current_epoch",
    "Epoch of the quorum. It grows with each election.",
  ),
  highWatermark: gauge(
    "kafka_server_raftmetrics_high_watermark",
    "High watermark of the metadata log, as this node knows it.",
  ),
  logEnd: gauge("kafka_server_raftmetrics_log_end_offset", "End of this node's metadata log."),
  commitLatency: gauge(
    "kafka_server_raftmetrics_commit_latency_avg",
    "Average milliseconds from append to commit, if this node has changed the metadata in the last minute.",
  ),
  voterUp: gauge(
    "moldau_quorum_voter_up",
    "On the leader: 1 if the voter has fetched within the last five seconds.",
    ["voter"],
  ),
  lag: gauge(
    "moldau_quorum_replica_lag_records",
    "On the leader: committed metadata records that a voter or an observer lacks.",
    ["replica", "role"],
  ),
} as const;

export function addQuorum(out: Exposition, { roles, broker, events, recent }: WatchedNode): void {
  const { driver } = roles.quorum;
  out.add(quorumFamilies.state, 1, [driver.stateName]);
  out.add(quorumFamilies.leader, driver.leaderId ?? -1);
  out.add(quorumFamilies.epoch, driver.epoch);
  out.add(quorumFamilies.highWatermark, driver.highWatermark);
  out.add(quorumFamilies.logEnd, driver.logEndOffset);
  const [sumMs = 0, commits = 0] = recent.of("commits", [events.commitSumMs, events.commits]);
  if (commits > 0) out.add(quorumFamilies.commitLatency, sumMs / commits);
  if (!driver.isLeader) return;
  const { voters, observers, highWatermark } = driver.describeQuorum();
  const sinceMs = broker.clock.nowMs() - CONTACT_MS_MAX;
  for (const { id, lastFetchTimestampMs } of voters) {
    out.add(quorumFamilies.voterUp, lastFetchTimestampMs >= sinceMs, [id]);
  }
  for (const [role, replicas] of Object.entries({ voter: voters, observer: observers })) {
    for (const { id, logEndOffset } of replicas) {
      if (logEndOffset < 0) continue;
      out.add(quorumFamilies.lag, Math.max(0, highWatermark - logEndOffset), [id, role]);
    }
  }
}
