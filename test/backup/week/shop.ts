/** The topics, groups and ACLs of the application. */
export const ORDERS = "shop.orders";
export const JOBS = "shop.jobs";
export const PRICES = "shop.prices";
export const CLICKS = "shop.clicks";
export const EVENTS = "shop.events";
export const TOTALS = "totals";
export const TOPICS: readonly string[] = [ORDERS, JOBS, PRICES, CLICKS, EVENTS];
/** The topics whose records reach the application's database. */
export const STORED_TOPICS: readonly string[] = [ORDERS, JOBS, PRICES];

export const CONSUMER_GROUP = "billing";
export const SHARE_GROUP = "workers";
/** Copies {@link PRICES} into the database. */
export const CACHE_GROUP = "cache";
export const PROGRAM = "counter";
export const SUBSCRIPTIONS: readonly Subscription[] = [
  { group: CONSUMER_GROUP, topic: ORDERS },
  { group: CONSUMER_GROUP, topic: JOBS },
  { group: SHARE_GROUP, topic: JOBS },
];

/** The retention of {@link EVENTS}. The records of the other topics outlast the week. */
export const EVENT_PERIODS = 20;
const MONTH_MS = 30 * 86_400_000;

export interface Subscription {
  readonly group: string;
  readonly topic: string;
}

export function partitionsOf(topic: string): number[] {
  return topic === ORDERS || topic === JOBS ? [0, 1] : [0];
}

export function settingsOf(topic: string, periodMs: number): Record<string, string> {
  const isTiered = topic === ORDERS || topic === EVENTS;
  return {
    "segment.ms": "1000",
    "retention.ms": String(topic === EVENTS ? EVENT_PERIODS * periodMs : MONTH_MS),
    "remote.storage.enable": String(isTiered),
    ...(topic === ORDERS && { "local.retention.bytes": "1" }),
    ...(topic === PRICES && {
      "cleanup.policy": "compact",
      "min.cleanable.dirty.ratio": "0.01",
      "min.compaction.lag.ms": "0",
    }),
  };
}

/** The users whom the ACLs of {@link declaration} allow to read a topic. */
export function readersOf(topic: string): string[] {
  if (topic === ORDERS || topic === PRICES) return ["bob"];
  return ["ada"];
}

/** The file for `moldau apply`. */
export function declaration(periodMs: number): string {
  const topics = [...TOPICS, TOTALS].map((topic): [string, object] => [
    topic,
    { partitions: partitionsOf(topic).length, config: settingsOf(topic, periodMs) },
  ]);
  const secret = [`topic:${ORDERS}`, `topic:${PRICES}*`];
  const acls = {
    ada: [
      { allow: "read", resources: ["topic:shop.*"] },
      { deny: "read", resources: secret },
    ],
    bob: [{ allow: "read", resources: secret }],
  };
  return JSON.stringify({ topics: Object.fromEntries(topics), acls });
}
