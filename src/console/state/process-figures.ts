import { largest } from "../../core/lists.ts";
import type {
  BrokerInsight,
  BrokerProcess,
  FigureReader,
  Observations,
  ProcessNow,
} from "../sampling/broker-insight.ts";
import type { ClusterSample } from "../sampling/cluster-sample.ts";
import type { OverviewSample } from "../shared/live-api.ts";

type Figures = Pick<OverviewSample, "outBytes" | "clients" | "process" | "onlyNode">;

/** The counters of the brokers at one time. */
interface Counters {
  readonly atMs: number;
  /** Names the processes that have answered. A rate needs two samples of the same ones. */
  readonly sources: string;
  readonly requests: number;
  readonly outBytes: number;
}

/** The figures of the overview that only the processes of Moldau's brokers have. */
export class ProcessFigures {
  readonly #insight: BrokerInsight;
  readonly #observed: Observations;
  readonly #fetchedBytes = new WeakMap<object, number>();
  #counters: Counters | undefined;

  constructor(insight: BrokerInsight, observed: Observations) {
    this.#insight = insight;
    this.#observed = observed;
  }

  next(sample: ClusterSample, reader: FigureReader): Figures {
    const { nodeId } = this.#insight;
    const nodes = this.#insight.processes();
    const answers = nodes.map((node) => node.now(reader));
    const before = this.#counters;
    const now = (this.#counters = {
      atMs: sample.atMs,
      sources: answers.map((answer) => answer?.startedMs).join(),
      requests: sum(nodes.map(requestsOf)),
      outBytes: (before?.outBytes ?? 0) + this.#newlyFetchedBytes(),
    });
    const running = answers.filter((answer) => answer !== undefined);
    // A silent node that still leads partitions may be serving clients.
    const isIncomplete = nodes.some((node, at) => answers[at] === undefined && leads(node, sample));
    if (running.length === 0 || isIncomplete) return {};
    const hasRates =
      before?.sources === now.sources && now.atMs > before.atMs && !sample.isAfterGap;
    const rateOf = (name: "requests" | "outBytes"): number =>
      Math.max(0, Math.round(((now[name] - before![name]) * 1000) / (now.atMs - before!.atMs)));
    const process = { ...sumsOf(running), ...(hasRates && { requests: rateOf("requests") }) };
    return {
      process,
      clients: process.connections,
      ...(hasRates && { outBytes: rateOf("outBytes") }),
      ...(nodeId !== undefined && this.#insight.brokerCount() > 1 && { onlyNode: nodeId }),
    };
  }

  /** Each row adds its growth, because the sum of the rows falls when a topic is deleted. */
  #newlyFetchedBytes(): number {
    let bytes = 0;
    for (const row of this.#observed.fetched.values()) {
      bytes += row.bytes - (this.#fetchedBytes.get(row) ?? 0);
      this.#fetchedBytes.set(row, row.bytes);
    }
    return bytes;
  }
}

function requestsOf({ requests }: BrokerProcess): number {
  let count = 0;
  for (let key = 0; key < requests.length; key++) count += requests[key] ?? 0;
  return count;
}

function leads({ nodeId }: BrokerProcess, { topics }: ClusterSample): boolean {
  return topics.some(({ partitions }) => partitions.some(({ leader }) => leader === nodeId));
}

/** Figures of all processes together; the slowest event loop counts. */
function sumsOf(running: readonly ProcessNow[]): NonNullable<Figures["process"]> {
  const cpu = running.flatMap(({ process }) => process.cpuPercent ?? []);
  const delays = running.flatMap(({ process }) => process.eventLoopP99Ms ?? []);
  return {
    residentBytes: sum(running.map(({ process }) => process.residentBytes)),
    heapUsedBytes: sum(running.map(({ process }) => process.heapUsedBytes)),
    ...(cpu.length === running.length && { cpuPercent: sum(cpu) }),
    ...(delays.length === running.length && { eventLoopP99Ms: largest(delays, 0) }),
    connections: sum(running.map(({ connections }) => connections)),
  };
}

function sum(values: readonly number[]): number {
  return values.reduce((all, value) => all + value, 0);
}
