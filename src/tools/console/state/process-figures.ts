import { largest, sum } from "../../../common/core/lists.ts";
import type {
  BrokerInsight,
  BrokerProcess,
  FigureReader,
  Observations,
  ProcessNow,
} from "../sampling/broker-insight.ts";
import type { ClusterSample } from "../sampling/cluster-sample.ts";
import type { OverviewSample } from "../shared/live-api.ts";
import { RATE_WINDOW_MS } from "./cluster-view.ts";
import { CounterRate } from "./counter-rate.ts";
import { roundedRate } from "./topic-row.ts";

type Figures = Pick<OverviewSample, "outBytes" | "clients" | "process" | "onlyNode">;

/** The figures of the overview that only the processes of Moldau's brokers have. */
export class ProcessFigures {
  readonly #insight: BrokerInsight;
  readonly #observed: Observations;
  readonly #fetchedBytes = new WeakMap<object, number>();
  /** Names the processes that have answered. A rate needs two samples of the same ones. */
  #sources = "";
  #outBytes = 0;
  #requests = new CounterRate(RATE_WINDOW_MS);
  #out = new CounterRate(RATE_WINDOW_MS);

  constructor(insight: BrokerInsight, observed: Observations) {
    this.#insight = insight;
    this.#observed = observed;
  }

  next(sample: ClusterSample, reader: FigureReader): Figures {
    const { nodeId } = this.#insight;
    const nodes = this.#insight.processes();
    const answers = nodes.map((node) => node.now(reader));
    const sources = answers.map((answer) => answer?.startedMs).join();
    if (sources !== this.#sources || sample.isAfterGap) {
      this.#sources = sources;
      this.#requests = new CounterRate(RATE_WINDOW_MS);
      this.#out = new CounterRate(RATE_WINDOW_MS);
    }
    this.#outBytes += this.#newlyFetchedBytes();
    this.#requests.add(sample.atMs, sum(nodes.map(requestsOf)));
    this.#out.add(sample.atMs, this.#outBytes);
    const running = answers.filter((answer) => answer !== undefined);
    // A silent node that still leads partitions may be serving clients.
    const isIncomplete = nodes.some((node, at) => answers[at] === undefined && leads(node, sample));
    if (running.length === 0 || isIncomplete) return {};
    const [requests, outBytes] = [this.#requests, this.#out].map(
      ({ perSecond }) => perSecond && roundedRate(Math.max(0, perSecond)),
    );
    const process = { ...sumsOf(running), ...(requests !== undefined && { requests }) };
    return {
      process,
      clients: process.connections,
      ...(outBytes !== undefined && { outBytes }),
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
