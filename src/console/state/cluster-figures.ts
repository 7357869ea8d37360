import type { ClusterFacts } from "../../client/admin/health/cluster-facts.ts";
import type { BrokerInsight, Observations, ProcessNow } from "../sampling/broker-insight.ts";
import type { ClusterSample } from "../sampling/cluster-sample.ts";
import type { BrokerInfo } from "../shared/cluster-api.ts";
import type { FlowSample } from "../shared/flow-api.ts";
import type { HealthInfo } from "../shared/health-api.ts";
import type { OverviewSample } from "../shared/live-api.ts";
import { isUpperBound, upperBounds } from "../shared/upper-bounds.ts";
import { brokerRowsOf } from "./broker-rows.ts";
import type { ClusterView, ViewChanges } from "./cluster-view.ts";
import { Flow } from "./flow.ts";
import { LagHistory } from "./lag-history.ts";
import { groupWarnings, healthInfoOf, programWarnings } from "./warnings.ts";
import { TopicDamage } from "../../client/admin/health/topic-damage.ts";

interface KnownNodes {
  readonly brokers: readonly BrokerInfo[];
  readonly controllerId: number;
  /** The user may not describe the cluster. */
  readonly isLimited: boolean;
  readonly health: HealthInfo | undefined;
}

/** Counters of the broker's process at one time, for its rates. */
interface Counters {
  readonly atMs: number;
  readonly requests: number;
  readonly outBytes: number;
}

/**
 * The console's model of the cluster, which the pages and `/metrics` read. It is computed from samples, the facts of
 * the nodes, and the counters of the brokers. It has no clock and sends no requests.
 */
export class ClusterFigures {
  /** The rows of topics and groups. */
  readonly view: ClusterView;
  readonly history = new LagHistory();
  readonly #insight: BrokerInsight | undefined;
  readonly #observed: Observations | undefined;
  readonly #flow = new Flow();
  #nodes: KnownNodes = { brokers: [], controllerId: -1, isLimited: false, health: undefined };
  readonly #fetchedBytes = new WeakMap<object, number>();
  #counters: Counters | undefined;
  #process: OverviewSample["process"];

  constructor(view: ClusterView, insight?: BrokerInsight, observed?: Observations) {
    this.view = view;
    this.#insight = insight;
    this.#observed = observed;
  }

  get nodes(): KnownNodes {
    return this.#nodes;
  }

  learnNodes(facts: ClusterFacts): void {
    const { nodes, quorum, isLimited } = facts;
    this.view.learnSizes(isLimited ? "not allowed" : sizesOf(nodes));
    this.view.learnDamage(new TopicDamage(nodes));
    const controllerId = typeof quorum === "string" ? -1 : quorum.leaderId;
    const brokers = brokerRowsOf(facts, controllerId);
    this.#nodes = { brokers, controllerId, isLimited, health: healthInfoOf(facts) };
  }

  /** The nodes did not answer. The last known brokers stay. */
  forgetHealth(): void {
    this.#nodes = { ...this.#nodes, health: undefined };
  }

  /** Applies a sample. `hasCounters` says whether the counters of the brokers were fetched for it. */
  apply(sample: ClusterSample, hasCounters: boolean): [ViewChanges, OverviewSample] {
    const observed = hasCounters ? this.#observed : undefined;
    const changes = this.view.apply(sample, observed && producedBytes(observed));
    for (const group of sample.groups) {
      const lag = this.view.groupRow(group.name)?.lag;
      if (lag !== undefined) this.history.take(sample.atMs, group, lag);
    }
    this.history.forget(changes.groups.removed);
    return [changes, this.#overview(sample, observed)];
  }

  /** The numbers of partitions without a leader, and of those with a replica that is not in sync. */
  replication(): Pick<OverviewSample, "offline" | "underReplicated"> {
    const { sample, topicRows } = this.view;
    const offline = sample.topics.flatMap(({ partitions }) =>
      partitions.filter(({ leader }) => leader < 0),
    );
    const underReplicated = sum(topicRows.map((row) => row.underReplicated));
    return { underReplicated, offline: offline.length };
  }

  /** A sample for the flow page. */
  flow(): FlowSample {
    return this.#flow.next(this.view, this.#observed, this.#insight);
  }

  #overview(sample: ClusterSample, observed: Observations | undefined): OverviewSample {
    const rows = this.view.topicRows;
    const own = rows.filter((row) => !row.isInternal);
    const groups = this.view.groupRows;
    const { brokers, health } = this.#nodes;
    const { outBytes, process } = this.#processSample(sample.atMs, observed);
    const sizes = rows.map(({ sizeBytes }) => sizeBytes);
    const rates = own.map(({ inBytes }) => inBytes);
    return {
      atMs: sample.atMs,
      topics: own.length,
      partitions: sum(own.map(({ partitions }) => partitions)),
      groups: groups.length,
      inRecords: sum(own.map(({ inRecords }) => inRecords)),
      ...(rates.includes(undefined) ? {} : { inBytes: sum(rates) }),
      ...(outBytes === undefined ? {} : { outBytes }),
      ...(this.view.hasSizes ? { diskBytes: sum(sizes) } : {}),
      totalLag: sum(groups.map(({ lag }) => lag)),
      ...upperBounds({
        inRecords: own.some((row) => isUpperBound(row, "inRecords")),
        lag: groups.some((row) => isUpperBound(row, "lag")),
      }),
      unknownLags: groups.filter(({ lag }) => lag === undefined).length,
      ...this.replication(),
      fenced: brokers.filter(({ isFenced }) => isFenced).length,
      ...(health === undefined ? {} : { health }),
      warnings: [
        ...(health?.warnings ?? []),
        ...programWarnings(this.view),
        ...groupWarnings(this.view),
      ],
      ...(process === undefined ? {} : { process, clients: process.connections }),
    };
  }

  #processSample(
    atMs: number,
    observed: Observations | undefined,
  ): Pick<OverviewSample, "outBytes" | "process"> {
    const insight = this.#insight;
    if (insight === undefined || observed === undefined) {
      // Rates begin again with the next figures. Until then a page that opens shows the last ones of the processes.
      this.#counters = undefined;
      return this.#process === undefined ? {} : { process: this.#process };
    }
    const processes = insight.processes();
    let requests = 0;
    for (const one of processes) {
      for (let key = 0; key < one.requests.length; key++) requests += one.requests[key] ?? 0;
    }
    const before = this.#counters;
    // Each row adds its growth, because the sum of the rows falls when a topic is deleted.
    let outBytes = before?.outBytes ?? 0;
    for (const row of observed.fetched.values()) {
      outBytes += row.bytes - (this.#fetchedBytes.get(row) ?? 0);
      this.#fetchedBytes.set(row, row.bytes);
    }
    this.#counters = { atMs, requests, outBytes };
    const seconds = Math.max(0.001, (atMs - (before?.atMs ?? 0)) / 1000);
    const rateOf = (now: number, then = now): number =>
      Math.max(0, Math.round((now - then) / seconds));
    const process = {
      ...processSums(processes.flatMap((one) => one.now("page") ?? [])),
      requests: rateOf(requests, before?.requests),
    };
    this.#process = process;
    return before === undefined
      ? { process }
      : { process, outBytes: rateOf(outBytes, before.outBytes) };
  }
}

function sum(values: readonly (number | undefined)[]): number {
  return values.reduce<number>((all, value) => all + (value ?? 0), 0);
}

/** Bytes written to each topic so far. */
function producedBytes({ produced }: Observations): ReadonlyMap<string, number> {
  return new Map(Array.from(produced.values(), ({ topic, bytes }) => [topic, bytes]));
}

/** Figures of all processes together; the slowest event loop counts. */
function processSums(
  running: readonly ProcessNow[],
): Omit<NonNullable<OverviewSample["process"]>, "requests"> {
  const sums = {
    residentBytes: 0,
    heapUsedBytes: 0,
    cpuPercent: 0,
    eventLoopP99Ms: 0,
    connections: 0,
  };
  for (const { process, connections } of running) {
    sums.residentBytes += process.residentBytes;
    sums.heapUsedBytes += process.heapUsedBytes;
    sums.cpuPercent += process.cpuPercent;
    sums.eventLoopP99Ms = Math.max(sums.eventLoopP99Ms, process.eventLoopP99Ms);
    sums.connections += connections;
  }
  return sums;
}

/** Bytes of each topic over all its replicas. */
function sizesOf(nodes: ClusterFacts["nodes"]): ReadonlyMap<string, number> {
  const sizes = new Map<string, number>();
  for (const { logDirs = [] } of nodes) {
    for (const { replicas } of logDirs) {
      for (const { topic, sizeBytes } of replicas) {
        sizes.set(topic, (sizes.get(topic) ?? 0) + sizeBytes);
      }
    }
  }
  return sizes;
}
