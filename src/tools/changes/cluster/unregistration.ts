import {
  describeCluster,
  unregisterBroker,
  unregisterController,
} from "../../../libraries/client/calls/brokers.ts";
import { listTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { describeMetadataQuorum } from "../../../libraries/client/calls/quorum.ts";
import type { CallOptions, Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { topicPartitionName } from "../../../common/core/topic-partition.ts";
import { isFetching } from "../placement/loop/voter-steps.ts";
import type { Plan } from "../plan.ts";
import { sentenceAbout } from "../risks/name-list.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "../risks/optional-reads.ts";
import { singleChange } from "../single-change.ts";

/** A node that has stopped and has no replicas gets no warning. */
export async function planUnregistration(
  cluster: Cluster,
  kind: "broker" | "controller",
  id: number,
  call: CallOptions = {},
): Promise<Plan> {
  const [assess, unregister] =
    kind === "broker"
      ? [brokerWarnings, unregisterBroker]
      : [controllerWarnings, unregisterController];
  const warnings = await assess(cluster, id);
  return singleChange({ kind, name: String(id), action: "remove", differences: [], warnings }, () =>
    unregister(cluster, id, call),
  );
}

async function controllerWarnings(cluster: Cluster, id: number): Promise<string[]> {
  const quorum = await orUnknown(describeMetadataQuorum(cluster, BRIEFLY));
  if (quorum !== undefined && !isFetching(quorum, id)) return [];
  return [`If controller ${id} is still running, it registers again by itself. Stop it first.`];
}

async function brokerWarnings(cluster: Cluster, id: number): Promise<string[]> {
  // Controllers list neither brokers nor topics.
  const [topics, described] = cluster.isOfControllers
    ? []
    : await Promise.all([
        orUnknown(listTopics(cluster, { ...BRIEFLY, includeInternal: true })),
        orUnknown(describeCluster(cluster, BRIEFLY)),
      ]);
  if (topics === undefined || described === undefined)
    return [`It is unknown whether broker ${id} is still running or has replicas.`];
  const held = topics.flatMap(({ name, partitions }) =>
    partitions
      .filter(({ replicas }) => replicas.includes(id))
      .map(({ partition, isr }) => ({ name: topicPartitionName(name, partition), isr })),
  );
  const offline = held.filter(({ isr }) => isr.every((other) => other === id));
  const warnings = sentenceAbout(
    offline.map(({ name }) => name),
    (list) =>
      `Clients cannot read or write ${countText(offline.length, "partition")} without broker ${id}, because no other replica is in sync: ${list}.`,
  );
  if (held.length > 0)
    warnings.push(
      `Broker ${id} has ${countText(held.length, "replica")}, which no other broker takes over. To empty it first, run: moldau broker remove ${id}`,
    );
  if (described.brokers.some((broker) => broker.id === id && !broker.isFenced))
    warnings.push(
      `Broker ${id} is still running. It goes out of service now, and registers again by itself when it restarts.`,
    );
  return warnings;
}
