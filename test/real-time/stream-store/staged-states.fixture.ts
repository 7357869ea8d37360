/** States of the Stream Store for tests of its page. A real shop passes through some of them in less than a second. */
import type { Moment } from "../../../examples/stream-store/page/moment.ts";
import type {
  OrderCheck,
  OrderPartition,
  Totals,
  ServiceState,
  ShopState,
} from "../../../examples/stream-store/shop-state.ts";

type Stage = NonNullable<ShopState["stage"]>;

export interface Staging {
  readonly perSecond?: number;
  /** The lag of payments, now and three seconds ago. */
  readonly lag?: number;
  readonly lagBefore?: number;
  readonly payments?: ServiceState["status"];
  readonly instances?: number;
  readonly stage?: Partial<Stage>;
  readonly check?: Partial<OrderCheck>;
  readonly downBrokers?: readonly number[];
  /** The age of everything that is measured at the brokers. */
  readonly ageMs?: number;
  readonly isReplaying?: boolean;
}

const REGIONS = ["EU", "EU", "US", "US", "Africa", "Africa"] as const;
const SHARES = [0.23, 0.22, 0.15, 0.15, 0.13, 0.12];

function stagedPartitions(
  staging: Staging,
  {
    placed,
    instances,
    up,
  }: { placed: number; instances: readonly number[]; up: readonly number[] },
): OrderPartition[] {
  const { perSecond = 5, lag = 0 } = staging;
  return REGIONS.map((region, partition) => {
    const share = (total: number): number => Math.round(total * (SHARES[partition] ?? 0));
    const end = share(placed);
    const mark = (behind: number, instance: number | null = 1) => ({
      committed: end - share(behind),
      lag: share(behind),
      instance,
    });
    const marks = {
      payments: mark(lag, instances[partition % instances.length] ?? null),
      fraud: mark(perSecond / 10),
      analytics: mark(perSecond),
      unpaid: mark(perSecond / 2),
      ...(staging.isReplaying === true ? { replay: mark(placed / 2) } : {}),
    };
    return { partition, region, first: 0, end, leader: up[partition % up.length] ?? null, marks };
  });
}

function stagedTerms({ lag = 0, check }: Staging): Omit<OrderCheck, "atMs" | "isChecking"> {
  const terms = {
    paid: 9228,
    waiting: lag,
    inShop: 0,
    deadLetters: 0,
    discarded: 0,
    lost: 0,
    repeated: 0,
    ...check,
  };
  const { paid, waiting, inShop, deadLetters, discarded, lost } = terms;
  const placed = paid + waiting + inShop + deadLetters + discarded + lost;
  const idsOf = (count: number): string[] => (count > 0 ? ["order-7"] : []);
  const repeatedIds = idsOf(terms.repeated);
  return { ...terms, placed, lostIds: idsOf(lost), deadIds: idsOf(deadLetters), repeatedIds };
}

function stagedTotals(atMs: number, paid: number, orders: number, payments: number): Totals {
  const perSecond = { orders, payments, inventory: payments, locations: 240 };
  const none = { overdue: 0, everOverdue: 0, unreadable: 0 };
  return { atMs, shipped: paid, notified: 2 * paid, alerts: 1247, ...none, perSecond };
}

const usualStage = {
  services: [],
  isGatewaySlow: false,
  gatewayDownUntilMs: 0,
  isBlackFriday: false,
  perSecond: 5,
  replays: 0,
  console: "http://127.0.0.1:1/",
};

export function stagedState(nowMs: number, staging: Staging = {}): ShopState {
  const { perSecond = 5, lag = 0, payments = "running", downBrokers = [], ageMs = 0 } = staging;
  const atMs = nowMs - ageMs;
  const count = payments === "stopped" ? 0 : (staging.instances ?? 1);
  const instances = Array.from({ length: count }, (_, index) => index + 1);
  const service = (records: number): ServiceState => ({
    status: "running",
    sinceMs: nowMs - 12_000,
    instances: [1],
    lag: { atMs, records },
  });
  const terms = stagedTerms(staging);
  const up = [1, 2, 3].filter((id) => !downBrokers.includes(id));
  const partitions = stagedPartitions(staging, { placed: terms.placed, instances, up });
  const dead = {
    name: "UnknownVoucher",
    message: "the voucher … is not registered",
    dead: terms.deadLetters,
  };
  return {
    atMs: nowMs,
    stage: {
      ...usualStage,
      payments: count,
      broker: up.length === 0 ? "down" : "up",
      ...staging.stage,
    },
    ordersPerSecond: perSecond,
    unsent: terms.inShop,
    check: { atMs, isChecking: ageMs > 0, ...terms },
    log: { atMs, partitions },
    cluster: {
      atMs,
      brokers: [1, 2, 3].map((id) => ({
        id,
        isUp: up.includes(id),
        hasFullCopy: up.includes(id),
        replicasBehind: 0,
        leads: [],
      })),
    },
    services: {
      shop: { ...service(0), lag: null },
      rides: { ...service(0), lag: null },
      payments: { ...service(lag), status: payments, instances },
      fraud: service(Math.round(perSecond / 10)),
      analytics: service(perSecond),
      unpaid: service(Math.round(perSecond / 2)),
      inventory: service(0),
      notifications: service(0),
    },
    failures: { atMs, failing: [], causes: [dead] } as unknown as ShopState["failures"],
    totals: stagedTotals(atMs, terms.paid, perSecond, count === 0 ? 0 : perSecond),
    replay: staging.isReplaying === true ? { name: "batch-analytics-1", isRunning: true } : null,
    recent: { events: [], alerts: [], overdue: [] },
    sample: { atMs, ordersPerSecond: perSecond, lags: { payments: lag } },
  };
}

export function stagedMoment(nowMs: number, staging: Staging = {}): Moment {
  const before = {
    atMs: nowMs - 3000,
    ordersPerSecond: null,
    lags: { payments: staging.lagBefore ?? staging.lag ?? 0 },
  };
  return {
    state: stagedState(nowMs, staging),
    history: [before],
    live: {},
    nowMs,
    isConnected: true,
  };
}

/** The state before the first measurement. */
export function unknownState(atMs: number): ShopState {
  const unknown = { status: null, sinceMs: null, instances: [], lag: null };
  const { services, recent } = stagedState(atMs);
  return {
    atMs,
    stage: null,
    unsent: 0,
    ordersPerSecond: null,
    check: null,
    log: null,
    cluster: null,
    failures: null,
    totals: null,
    replay: null,
    sample: null,
    recent,
    services: Object.fromEntries(
      Object.keys(services).map((name) => [name, unknown]),
    ) as unknown as ShopState["services"],
  };
}

const blackFriday = { perSecond: 500, stage: { isBlackFriday: true } };

/** A staging for each scene of the caption that needs no earlier state. */
export const scenes = {
  healthy: { lag: 2 },
  empty: { perSecond: 0, check: { paid: 0 } },
  quiet: { perSecond: 0, stage: { perSecond: 0 } },
  "black-friday": { ...blackFriday, lag: 200, instances: 6 },
  "black-friday-behind": { ...blackFriday, lag: 3000, lagBefore: 2000 },
  stopped: { ...blackFriday, lag: 6012, payments: "stopped" },
  starting: { lag: 100, payments: "starting" },
  crashed: { lag: 10, payments: "restarting" },
  behind: { lag: 100, lagBefore: 80 },
  "catching-up": { lag: 3000, lagBefore: 4000, instances: 3 },
  "gateway-slow": { lag: 100, stage: { isGatewaySlow: true } },
  "gateway-down": { lag: 100, stage: { gatewayDownUntilMs: Number.MAX_SAFE_INTEGER } },
  poison: { check: { deadLetters: 1 } },
  "broker-killed": { downBrokers: [2] },
  "brokers-killed": { downBrokers: [1, 2] },
  "all-killed": { downBrokers: [1, 2, 3], ageMs: 6000, check: { inShop: 30 } },
  "no-answer": { ageMs: 6000 },
  replay: { isReplaying: true },
  repeated: { check: { repeated: 7 } },
  lost: {
    ...blackFriday,
    lag: 16_000,
    check: { paid: 123_456, inShop: 12, deadLetters: 2, discarded: 1, lost: 1 },
  },
} as const satisfies Readonly<Record<string, Staging>>;
