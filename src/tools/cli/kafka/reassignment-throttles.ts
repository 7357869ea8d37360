import type { Replica } from "../../../libraries/client/calls/log-dirs.ts";
import {
  clearBrokerThrottles,
  clearTopicThrottles,
} from "../../changes/placement/replication-throttle.ts";
import { listPartitionReassignments } from "../../../libraries/client/calls/reassignments.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { write, type Terminal } from "../terminal/terminal.ts";
import { movingReplicas } from "./log-dir-moves.ts";

/** Removes the throttles of a reassignment that has ended. Unlike Kafka's tool, it keeps those that other moves need. */
export async function clearThrottles(
  terminal: Terminal,
  cluster: Cluster,
  ended: readonly (TopicPartition & { readonly replicas: readonly number[] })[],
  cancelled: readonly Replica[] = [],
): Promise<void> {
  const others = [
    ...(await listPartitionReassignments(cluster)),
    ...(await movingReplicas(cluster, cancelled)),
  ];
  if (others.length === 0) {
    const brokers = await clearBrokerThrottles(
      cluster,
      ended.flatMap(({ replicas }) => replicas),
    );
    await write(
      terminal.stdout,
      `Clearing broker-level throttles on ${listed("broker", brokers)}\n`,
    );
  } else {
    await write(
      terminal.stderr,
      "note: Other moves are running, so the brokers keep their throttles. Run --verify when they have ended.\n",
    );
  }
  const moving = new Set(others.map(({ topic }) => topic));
  const topics = [...new Set(ended.map(({ topic }) => topic))]
    .filter((topic) => !moving.has(topic))
    .sort();
  if (topics.length === 0) return;
  await clearTopicThrottles(cluster, topics);
  await write(terminal.stdout, `Clearing topic-level throttles on ${listed("topic", topics)}\n`);
}

function listed(noun: string, names: readonly (string | number)[]): string {
  return `${noun}${names.length === 1 ? "" : "s"} ${names.join(",")}`;
}
