import type { Partition } from "../../../../server/broker/partition/partition.ts";
import type { Steps } from "../../../../server/broker/turns/turns.ts";
import type { MetadataImage } from "../../../../server/metadata/image.ts";
import { addressText } from "../../../../common/wire/address.ts";
import { counter, gauge } from "../../../console/metrics/metric-family.ts";
import type { Exposition } from "./exposition.ts";
import type { WatchedNode } from "./watched-node.ts";

const PARTITION = ["topic", "partition"];

export const replicaFamilies = {
  info: gauge(
    "kafka_broker_info",
    "Always 1; the address is that of the first advertised listener.",
    ["id", "address"],
  ),
  partitions: gauge("kafka_server_replicamanager_partitioncount", "Replicas on this broker."),
  leaders: gauge("kafka_server_replicamanager_leadercount", "Partitions that this broker leads."),
  underReplicated: gauge(
    "kafka_server_replicamanager_underreplicatedpartitions",
    "Led partitions with fewer in-sync replicas than replicas, not counting those that a reassignment adds.",
  ),
  underMinIsrCount: gauge(
    "kafka_server_replicamanager_underminisrpartitioncount",
    "Led partitions with fewer in-sync replicas than min.insync.replicas. They refuse acks=all.",
  ),
  atMinIsrCount: gauge(
    "kafka_server_replicamanager_atminisrpartitioncount",
    "Led partitions with exactly min.insync.replicas in sync.",
  ),
  shrinks: counter(
    "kafka_server_replicamanager_isrshrinks_total",
    "Times that a led partition lost in-sync replicas.",
  ),
  expands: counter(
    "kafka_server_replicamanager_isrexpands_total",
    "Times that a led partition gained in-sync replicas.",
  ),
  followerLag: gauge(
    "moldau_follower_lag_records",
    "Records that a follower lacks, summed over the partitions that it has fetched from this leader.",
    ["follower"],
  ),
  underMinIsr: gauge(
    "kafka_cluster_partition_underminisr",
    "1 on the leader if fewer replicas are in sync than min.insync.replicas.",
    PARTITION,
  ),
  atMinIsr: gauge(
    "kafka_cluster_partition_atminisr",
    "1 on the leader if exactly min.insync.replicas are in sync.",
    PARTITION,
  ),
  replicas: gauge(
    "kafka_cluster_partition_replicascount",
    "Number of replicas on the leader, 0 on a follower.",
    PARTITION,
  ),
  size: gauge("kafka_log_log_size", "Bytes of this broker's replica.", PARTITION),
  end: gauge(
    "kafka_topic_partition_current_offset",
    "On the leader: the high watermark.",
    PARTITION,
  ),
  start: gauge(
    "kafka_topic_partition_oldest_offset",
    "On the leader: the offset of the first record.",
    PARTITION,
  ),
} as const;

export function* addReplicas(out: Exposition, { broker, events }: WatchedNode): Steps<void> {
  const { nodeId, image } = broker;
  const [own] = image.brokers.get(nodeId)?.endpoints ?? [];
  if (own !== undefined) out.add(replicaFamilies.info, 1, [nodeId, addressText(own)]);
  const counts = { leaders: 0, underReplicated: 0, underMinIsr: 0, atMinIsr: 0 };
  const lags = new Map<number, number>();
  // A copy, because a partition that is deleted and created between two turns would come twice.
  const partitions = [...broker.replicas.partitions()];
  for (const partition of partitions) {
    yield;
    if (partition.isOffline) continue;
    const { isLeader, state, log } = partition;
    const labels = [partition.topic, partition.partition];
    const isUnder = isLeader && partition.isUnderMinIsr;
    const isAt = isLeader && state.isr.length === partition.minIsr;
    out.add(replicaFamilies.size, log.sizeBytes, labels);
    out.add(replicaFamilies.replicas, isLeader ? state.replicas.length : 0, labels);
    out.add(replicaFamilies.underMinIsr, isUnder, labels);
    out.add(replicaFamilies.atMinIsr, isAt, labels);
    if (!isLeader) continue;
    out.add(replicaFamilies.end, partition.highWatermark, labels);
    out.add(replicaFamilies.start, log.logStartOffset, labels);
    counts.leaders++;
    if (isUnder) counts.underMinIsr++;
    if (isAt) counts.atMinIsr++;
    if (isUnderReplicated(partition, broker.image)) counts.underReplicated++;
    for (const id of state.replicas) {
      const lag = partition.lagOf(id);
      if (lag !== undefined) lags.set(id, (lags.get(id) ?? 0) + lag);
    }
  }
  out.add(replicaFamilies.partitions, partitions.length);
  out.add(replicaFamilies.leaders, counts.leaders);
  out.add(replicaFamilies.underReplicated, counts.underReplicated);
  out.add(replicaFamilies.underMinIsrCount, counts.underMinIsr);
  out.add(replicaFamilies.atMinIsrCount, counts.atMinIsr);
  out.add(replicaFamilies.shrinks, events.isrShrinks);
  out.add(replicaFamilies.expands, events.isrExpands);
  for (const [id, lag] of lags) out.add(replicaFamilies.followerLag, lag, [id]);
}

/** A reassignment raises no alert (KIP-352). */
function isUnderReplicated({ topic, partition, state }: Partition, image: MetadataImage): boolean {
  const adding = image.partition(topic, partition)?.addingReplicas.length ?? 0;
  return state.isr.length < state.replicas.length - adding;
}
