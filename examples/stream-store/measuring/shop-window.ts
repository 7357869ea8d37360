/** Runs the measurements for the page, and puts their newest results together. */
import { join } from "node:path";
import type { Stage } from "../messages.ts";
import type { OrderDesk } from "../order-desk.ts";
import { pause, type Service } from "../service.ts";
import type { Replay, Sample, ServiceName, ServiceState, ShopState } from "../shop-state.ts";
import { measureBrokers } from "./brokers.ts";
import { instanceNumber } from "./lags.ts";
import { LogWatch } from "./log-watch.ts";
import { CALL_MAX_MS, readers } from "./positions.ts";
import { Rate } from "./rate.ts";
import { SettledOrders } from "./settled-orders.ts";

const SAMPLE_EVERY_MS = 500;
const SAMPLES_MAX = 240;
const BROKERS_EVERY_MS = 500;
const FAILURES_EVERY_MS = 1000;
/** An older measurement says nothing about the present. */
const FRESH_MS = 3000;

export class ShopWindow {
  stage: Stage | null = null;
  readonly history: Sample[] = [];
  readonly logs: LogWatch;
  readonly #service: Service;
  readonly #desk: OrderDesk;
  readonly #settled: SettledOrders;
  readonly #orderRate = new Rate();
  #cluster: ShopState["cluster"] = null;
  #failures: ShopState["failures"] = null;

  constructor(service: Service, desk: OrderDesk) {
    const { kafka, stopping, folder } = service;
    this.#service = service;
    this.#desk = desk;
    this.#settled = new SettledOrders(join(folder, "order-check.db"));
    const replayGroup = (): string | undefined => {
      const replay = this.#replay();
      return replay?.isRunning === true ? `shop.${replay.name}` : undefined;
    };
    this.logs = new LogWatch({ kafka, desk, settled: this.#settled, stopping, replayGroup });
  }

  /** Runs until the service stops. */
  async watch(): Promise<void> {
    const { kafka, stopping } = this.#service;
    await Promise.all([
      this.logs.run(),
      this.#repeat(SAMPLE_EVERY_MS, () => this.#sample()),
      this.#repeat(BROKERS_EVERY_MS, async (atMs) => {
        this.#cluster = { atMs, brokers: await measureBrokers(kafka.admin) };
      }),
      this.#repeat(FAILURES_EVERY_MS, async (atMs) => {
        const options = { group: readers.payments.group, timeoutMs: CALL_MAX_MS, signal: stopping };
        const { failing, causes } = await kafka.admin.deadLetters(options);
        const named = failing.map((one) => ({ ...one, orderId: this.logs.idAt(one) }));
        this.#failures = { atMs, failing: named, causes };
      }),
    ]);
    this.#settled.close();
  }

  state(): ShopState {
    const atMs = Date.now();
    const { reading, check } = this.logs;
    const cluster = this.#clusterNow();
    const leaderOf = (partition: number): number | null =>
      cluster?.brokers.find(({ leads }) => leads.includes(`orders-${partition}`))?.id ?? null;
    const isChecking = this.stage?.broker === "down" || atMs - (check?.atMs ?? 0) > FRESH_MS;
    return {
      atMs,
      stage: this.stage,
      ordersPerSecond: this.#orderRate.perSecond,
      unsent: this.#desk.unsent,
      check: check === undefined ? null : { ...check, isChecking },
      log:
        reading === undefined
          ? null
          : {
              atMs: reading.atMs,
              partitions: reading.partitions.map((one) => ({
                ...one,
                leader: leaderOf(one.partition),
              })),
            },
      cluster,
      services: {
        shop: this.#serviceState("shop"),
        payments: this.#serviceState("payments"),
        inventory: this.#serviceState("inventory"),
        notifications: this.#serviceState("notifications"),
        fraud: this.#serviceState("fraud"),
        analytics: this.#serviceState("analytics"),
        unpaid: this.#serviceState("unpaid"),
        rides: this.#serviceState("rides"),
      },
      failures: this.#failures,
      totals: reading?.totals ?? null,
      replay: this.#replay(),
      recent: reading?.recent ?? { events: [], alerts: [], overdue: [] },
      sample: this.history.at(-1) ?? null,
    };
  }

  async #repeat(everyMs: number, measure: (atMs: number) => Promise<void> | void): Promise<void> {
    while (!this.#service.stopping.aborted) {
      try {
        await measure(Date.now());
      } catch {
        // A broker is down or busy. The last result stays, and the page shows its age.
      }
      await pause(everyMs);
    }
  }

  #sample(): void {
    const atMs = Date.now();
    const { reading } = this.logs;
    this.#orderRate.add(atMs, this.#desk.placed);
    const lags = reading !== undefined && atMs - reading.atMs <= FRESH_MS ? reading.lags : {};
    this.history.push({ atMs, ordersPerSecond: this.#orderRate.perSecond, lags });
    if (this.history.length > SAMPLES_MAX) this.history.shift();
  }

  /** The supervisor knows of a killed broker seconds before the cluster does. */
  #clusterNow(): ShopState["cluster"] {
    if (this.#cluster === null) return null;
    const brokers = this.#cluster.brokers.map((broker) =>
      this.stage?.broker === "down" || this.stage?.brokersDown?.includes(broker.id) === true
        ? { ...broker, isUp: false, hasFullCopy: false, leads: [] }
        : broker,
    );
    return { ...this.#cluster, brokers };
  }

  #serviceState(name: ServiceName): ServiceState {
    const { reading } = this.logs;
    const records = name === "shop" || name === "rides" ? undefined : reading?.lags[name];
    return {
      ...(this.stage?.statuses?.[name] ?? { status: null, sinceMs: null }),
      instances: (this.stage?.services ?? [])
        .filter((one) => one.name === name || one.name.startsWith(`${name}-`))
        .map((one) => instanceNumber(one.name))
        .sort((a, b) => a - b),
      lag: reading === undefined || records === undefined ? null : { atMs: reading.atMs, records },
    };
  }

  #replay(): Replay | null {
    const name = this.stage?.newestReplay;
    if (name === undefined) return null;
    return { name, isRunning: this.stage?.services.some((one) => one.name === name) === true };
  }
}
