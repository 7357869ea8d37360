/** Asks the brokers where the groups are, and where each partition begins and ends. */
import { valuesOf, type Admin, type GroupMember, type GroupOffset } from "moldau/client";
import type { Reader } from "../shop-state.ts";
import { allTopics, fraudAlerts, inventory, orders, payments } from "../topics.ts";

export const CALL_MAX_MS = 2000;

/** The group of each service, and the topics of the shop that it reads. */
export const readers: Readonly<
  Record<Reader, { readonly group: string; readonly topics: readonly string[] }>
> = {
  payments: { group: "shop.payments", topics: [orders.name] },
  inventory: { group: "shop.inventory", topics: [payments.name] },
  notifications: { group: "shop.notifications", topics: [payments.name, inventory.name] },
  fraud: { group: "shop.fraud", topics: [orders.name] },
  analytics: { group: "shop.live-analytics", topics: [orders.name, fraudAlerts.name] },
  unpaid: { group: "shop.unpaid", topics: [orders.name, payments.name] },
};

export interface Bounds {
  readonly topic: string;
  readonly partition: number;
  readonly first: number;
  /** The end before open transactions. */
  readonly stable: number;
  /** The end including open transactions. */
  readonly end: number;
}

export interface GroupPosition {
  readonly offsets: readonly GroupOffset[];
  readonly members: readonly GroupMember[];
}

export interface Positions {
  readonly atMs: number;
  /** Changes when a topic is deleted and created again. */
  readonly topicIds: string;
  readonly groups: ReadonlyMap<string, GroupPosition>;
  /** Of all topics of the shop, sorted by partition. */
  readonly bounds: readonly Bounds[];
}

/**
 * Throws unless every partition and group answers. The ends are asked for last, so they include everything that a group
 * wrote before its commit.
 */
export async function measurePositions(
  admin: Admin,
  groups: readonly string[],
): Promise<Positions> {
  const atMs = Date.now();
  const call = { timeoutMs: CALL_MAX_MS };
  const names = allTopics.map(({ name }) => name);
  const [topics, commits, descriptions] = await Promise.all([
    admin.describeTopics(names, call).then(valuesOf),
    admin.groupOffsetsOf(groups, call).then(valuesOf),
    // A group that has not started yet has no description.
    admin.describeGroups(groups, call),
  ]);
  const partitions = topics.flatMap(({ name: topic, partitions: all }) =>
    all.map(({ partition }) => ({ topic, partition })),
  );
  const list = async (at: "earliest" | "latest", readCommitted = false): Promise<number[]> => {
    const queries = partitions.map((one) => ({ ...one, at }));
    const found = await admin.listOffsets(queries, { ...call, readCommitted });
    return valuesOf(found).map(({ offset }) => offset ?? 0);
  };
  const [firsts, stables, ends] = await Promise.all([
    list("earliest"),
    list("latest", true),
    list("latest"),
  ]);
  return {
    atMs,
    topicIds: topics.map(({ topicId }) => topicId).join(),
    groups: new Map(
      groups.map((group, index) => [
        group,
        { offsets: commits[index] ?? [], members: descriptions[index]?.value?.members ?? [] },
      ]),
    ),
    bounds: partitions.map((one, index) => ({
      ...one,
      first: firsts[index] ?? 0,
      stable: stables[index] ?? 0,
      end: ends[index] ?? 0,
    })),
  };
}

export function boundsOf({ bounds }: Positions, ...topics: readonly string[]): readonly Bounds[] {
  return bounds.filter(({ topic }) => topics.includes(topic));
}

export function committedOffset(
  { groups }: Positions,
  group: string,
  { topic, partition }: Bounds,
): number | null {
  const offsets = groups.get(group)?.offsets ?? [];
  return offsets.find((one) => one.topic === topic && one.partition === partition)?.offset ?? null;
}

/** The offset at which a group would continue. */
export function nextOffset(positions: Positions, group: string, bounds: Bounds): number {
  return Math.max(committedOffset(positions, group, bounds) ?? 0, bounds.first);
}
