import type { Steps } from "../../../../server/broker/turns/turns.ts";
import type { MetadataImage } from "../../../../server/metadata/image.ts";
import type { RecoveryReport } from "../../../../common/protocol/recovery-report.ts";
import { counter, gauge } from "../../../console/metrics/metric-family.ts";
import type { Exposition } from "./exposition.ts";
import type { WatchedNode } from "./watched-node.ts";

const PARTITION = ["topic", "partition"];

export const controllerFamilies = {
  active: gauge(
    "kafka_controller_kafkacontroller_activecontrollercount",
    "1 on the active controller, 0 on the other controllers.",
  ),
  uncleanElections: counter(
    "kafka_controller_controllerstats_uncleanleaderelections_total",
    "Leaders that this controller has elected although they may lack committed records.",
  ),
  offline: gauge(
    "kafka_controller_kafkacontroller_offlinepartitionscount",
    "Partitions without a leader.",
  ),
  imbalance: gauge(
    "kafka_controller_kafkacontroller_preferredreplicaimbalancecount",
    "Partitions that their first replica does not lead.",
  ),
  topicCount: gauge("kafka_controller_kafkacontroller_globaltopiccount", "Topics of the cluster."),
  partitionCount: gauge(
    "kafka_controller_kafkacontroller_globalpartitioncount",
    "Partitions of the cluster.",
  ),
  activeBrokers: gauge(
    "kafka_controller_kafkacontroller_activebrokercount",
    "Brokers that are not fenced.",
  ),
  fencedBrokers: gauge(
    "kafka_controller_kafkacontroller_fencedbrokercount",
    "Registered brokers that are fenced.",
  ),
  fenced: gauge("moldau_broker_fenced", "1 if the broker is fenced.", ["broker"]),
  awaited: gauge(
    "moldau_broker_awaited_partitions",
    "Partitions without a leader that wait for the replica on this broker.",
    ["broker"],
  ),
  cannotAsk: gauge(
    "moldau_controller_cannot_ask_broker",
    "1 if the controller has found that it cannot ask the broker where its logs end.",
    ["broker"],
  ),
  brokers: gauge("kafka_brokers", "Brokers that are not fenced, under kafka_exporter's name."),
  partitions: gauge("kafka_topic_partitions", "Partitions of the topic.", ["topic"]),
  leader: gauge(
    "kafka_topic_partition_leader",
    "Id of the leader; -1 if there is none.",
    PARTITION,
  ),
  isPreferred: gauge(
    "kafka_topic_partition_leader_is_preferred",
    "1 if the first replica leads.",
    PARTITION,
  ),
  replicas: gauge("kafka_topic_partition_replicas", "Number of replicas.", PARTITION),
  inSync: gauge("kafka_topic_partition_in_sync_replica", "Number of in-sync replicas.", PARTITION),
  underReplicated: gauge(
    "kafka_topic_partition_under_replicated_partition",
    "1 if a replica is not in sync.",
    PARTITION,
  ),
} as const;

/** Only the active controller describes the whole cluster, so that sums do not double and no figure is out of date. */
export function* addController(out: Exposition, { roles, events }: WatchedNode): Steps<void> {
  const { isActive } = roles.controller;
  out.add(controllerFamilies.active, isActive);
  out.add(controllerFamilies.uncleanElections, events.uncleanElections);
  if (!isActive) return;
  const { image } = roles.quorum;
  const brokers = [...image.brokers.values()];
  for (const { id, fenced } of brokers) out.add(controllerFamilies.fenced, fenced, [id]);
  const fencedCount = brokers.filter(({ fenced }) => fenced).length;
  out.add(controllerFamilies.fencedBrokers, fencedCount);
  out.add(controllerFamilies.activeBrokers, brokers.length - fencedCount);
  out.add(controllerFamilies.brokers, brokers.length - fencedCount);
  addRecovery(out, image, roles.controller.describeRecovery());
  yield* addPartitions(out, image);
}

function addRecovery(out: Exposition, { brokers }: MetadataImage, report: RecoveryReport): void {
  const counts = new Map(report.awaited.map((broker) => [broker.brokerId, broker.partitionCount]));
  const failed = new Set(report.failedTrials.map(({ brokerId }) => brokerId));
  // A partition may wait for a broker that is not registered.
  for (const id of new Set([...brokers.keys(), ...counts.keys()])) {
    out.add(controllerFamilies.awaited, counts.get(id) ?? 0, [id]);
    out.add(controllerFamilies.cannotAsk, failed.has(id), [id]);
  }
}

function* addPartitions(out: Exposition, { topicsByName }: MetadataImage): Steps<void> {
  const counts = { all: 0, offline: 0, imbalanced: 0 };
  for (const { name, partitions } of topicsByName.values()) {
    out.add(controllerFamilies.partitions, partitions.length, [name]);
    for (const [index, { leader, replicas, addingReplicas, isr }] of partitions.entries()) {
      const labels = [name, index];
      counts.all++;
      if (leader < 0) counts.offline++;
      if (leader !== replicas[0]) counts.imbalanced++;
      out.add(controllerFamilies.leader, leader, labels);
      out.add(controllerFamilies.isPreferred, leader === replicas[0], labels);
      out.add(controllerFamilies.replicas, replicas.length, labels);
      out.add(controllerFamilies.inSync, isr.length, labels);
      out.add(
        controllerFamilies.underReplicated,
        isr.length < replicas.length - addingReplicas.length,
        labels,
      );
      yield;
    }
  }
  out.add(controllerFamilies.topicCount, topicsByName.size);
  out.add(controllerFamilies.partitionCount, counts.all);
  out.add(controllerFamilies.offline, counts.offline);
  out.add(controllerFamilies.imbalance, counts.imbalanced);
}
