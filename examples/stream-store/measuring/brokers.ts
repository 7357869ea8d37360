/** Asks the cluster which brokers are up, what they lead, and which replicas are in sync. */
import { valuesOf, type Admin } from "moldau/client";
import type { Broker } from "../shop-state.ts";
import { allTopics, orders, shortName } from "../topics.ts";
import { CALL_MAX_MS } from "./positions.ts";

/** Includes the brokers that are down, if they have replicas of the shop's topics. */
export async function measureBrokers(admin: Admin): Promise<readonly Broker[]> {
  const call = { timeoutMs: CALL_MAX_MS };
  const names = allTopics.map(({ name }) => name);
  const { brokers } = await admin.describeCluster(call);
  const partitions = valuesOf(await admin.describeTopics(names, call)).flatMap(
    ({ name: topic, partitions: all }) => all.map((one) => ({ ...one, topic })),
  );
  const liveIds = brokers.filter(({ isFenced }) => !isFenced).map(({ id }) => id);
  const ids = new Set([...liveIds, ...partitions.flatMap(({ replicas }) => replicas)]);
  return [...ids]
    .sort((a, b) => a - b)
    .map((id) => ({
      id,
      isUp: liveIds.includes(id),
      hasFullCopy:
        liveIds.includes(id) &&
        partitions.every(({ topic, isr }) => topic !== orders.name || isr.includes(id)),
      leads: partitions
        .filter(({ leader }) => leader === id)
        .map(({ topic, partition }) => `${shortName(topic)}-${partition}`),
      replicasBehind: partitions.filter(
        ({ replicas, isr }) => replicas.includes(id) && !isr.includes(id),
      ).length,
    }));
}
