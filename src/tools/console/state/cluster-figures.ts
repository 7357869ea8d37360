import type { ClusterFacts } from "../../admin/health/cluster-facts.ts";
import type {
  BrokerInsight,
  ClientTraffic,
  FigureReader,
  Observations,
} from "../sampling/broker-insight.ts";
import type { ClusterSample } from "../sampling/cluster-sample.ts";
import type { BrokerInfo } from "../shared/cluster-api.ts";
import type { FlowSample } from "../shared/flow-api.ts";
import type { HealthInfo } from "../shared/health-api.ts";
import type { OverviewSample } from "../shared/live-api.ts";
import { isUpperBound, upperBounds } from "../shared/upper-bounds.ts";
import { brokerRowsOf } from "./broker-rows.ts";
import type { ClusterView, ProducedBytes, ViewChanges } from "./cluster-view.ts";
import { Flow } from "./flow.ts";
import { totalOf } from "../../../common/core/counts/lag.ts";
import { withoutRerunGroups } from "../../../libraries/client/failures/rerun-group.ts";
import { countOf, unread } from "./group-lag.ts";
import { LagHistory } from "./lag-history.ts";
import { ProcessFigures } from "./process-figures.ts";
import {
  captureWarnings,
  groupWarnings,
  healthInfoOf,
  letterWarnings,
  programWarnings,
} from "./warnings.ts";
import { TopicDamage } from "../../admin/health/topic-damage.ts";
import { sum } from "../../../common/core/lists.ts";

interface KnownNodes {
  readonly brokers: readonly BrokerInfo[];
  readonly controllerId: number;
  /** The user may not describe the cluster. */
  readonly isLimited: boolean;
  readonly health: HealthInfo | undefined;
}

/**
 * The console's model of the cluster, which the pages and `/metrics` read. It is computed from samples, the facts of
 * the nodes, and the counters of the brokers. It has no clock and sends no requests.
 */
export class ClusterFigures {
  /** The rows of topics and groups. */
  readonly view: ClusterView;
  readonly history = new LagHistory();
  #deadLetters: ReadonlyMap<string, number> = new Map();
  readonly #insight: BrokerInsight | undefined;
  readonly #observed: Observations | undefined;
  readonly #flow = new Flow();
  /** A copy from the time of the last sample, because other readers update the counters before a flow page opens. */
  #traffic: readonly ClientTraffic[] = [];
  #nodes: KnownNodes = { brokers: [], controllerId: -1, isLimited: false, health: undefined };
  readonly #processes: ProcessFigures | undefined;

  constructor(view: ClusterView, insight?: BrokerInsight, observed?: Observations) {
    this.view = view;
    this.#insight = insight;
    this.#observed = observed;
    this.#processes = insight && observed && new ProcessFigures(insight, observed);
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

  learnDeadLetters(byGroup: ReadonlyMap<string, number>): void {
    this.#deadLetters = byGroup;
  }

  /** The nodes did not answer. The last known brokers stay. */
  forgetHealth(): void {
    this.#nodes = { ...this.#nodes, health: undefined };
  }

  /** Applies a sample, for which `reader` has fetched the counters of the brokers. */
  apply(sample: ClusterSample, reader: FigureReader): [ViewChanges, OverviewSample] {
    const changes = this.view.apply(sample, this.#producedBytes());
    this.#traffic = Array.from(this.#observed?.producers.values() ?? [], (row) => ({ ...row }));
    for (const group of sample.groups)
      this.history.take(sample, group, this.view.groupRow(group.name)?.lag);
    this.history.forget(changes.groups.removed);
    return [changes, this.#overview(sample, reader)];
  }

  /** The numbers of partitions without a leader, and of those with a replica that is not in sync. */
  replication(): Pick<OverviewSample, "offline" | "underReplicated"> {
    const rows = this.view.topicRows;
    return {
      underReplicated: sum(rows.map((row) => row.underReplicated)),
      offline: sum(rows.map((row) => row.leaderless)),
    };
  }

  /** A sample for the flow page. */
  flow(): FlowSample {
    return this.#flow.next(this.view, this.#traffic, this.#insight);
  }

  #overview(sample: ClusterSample, reader: FigureReader): OverviewSample {
    const rows = this.view.topicRows;
    const own = rows.filter((row) => !row.isInternal);
    const groups = this.view.groupRows;
    const { brokers, health } = this.#nodes;
    const inRecords = sum(own.map((row) => row.inRecords));
    const unknownRates = own.filter((row) => row.inRecords === undefined).length;
    const unknownLags = groups.filter((row) => row.lag === undefined).length;
    const lags = withoutRerunGroups(groups, ({ name }) => name).map(countOf);
    const lag = groups.length === 0 ? unread(this.view.seesAllGroups).lag : totalOf(lags);
    const sizes = rows.map(({ sizeBytes }) => sizeBytes);
    const measured = own.filter(({ name }) => !this.view.awaitsFirstRate(name));
    const lacksRate = measured.some((row) => row.inRecords === undefined);
    const rates = measured.map(({ inBytes }) => inBytes);
    return {
      atMs: sample.atMs,
      ...(sample.isAfterGap && { isAfterGap: true }),
      topics: own.length,
      partitions: sum(own.map(({ partitions }) => partitions)),
      groups: groups.length,
      ...(inRecords === 0 && lacksRate ? {} : { inRecords }),
      ...(rates.includes(undefined) ? {} : { inBytes: sum(rates) }),
      ...(this.view.hasSizes ? { diskBytes: sum(sizes) } : {}),
      ...(lag && { totalLag: lag.records }),
      ...upperBounds({
        inRecords: own.some((row) => isUpperBound(row, "inRecords")),
        lag: lag?.isUpperBound,
      }),
      unknownRates,
      unknownLags,
      ...this.replication(),
      fenced: brokers.filter(({ isFenced }) => isFenced).length,
      ...(health === undefined ? {} : { health }),
      warnings: [
        ...(health?.warnings ?? []),
        ...captureWarnings(this.view),
        ...programWarnings(this.view),
        ...groupWarnings(this.view),
        ...letterWarnings(this.#deadLetters),
      ],
      ...this.#processes?.next(sample, reader),
    };
  }

  #producedBytes(): ProducedBytes | undefined {
    const [insight, observed] = [this.#insight, this.#observed];
    if (insight === undefined || observed === undefined) return undefined;
    return {
      byTopic: new Map(
        Array.from(observed.produced.values(), ({ topic, bytes }) => [topic, bytes]),
      ),
      covers: (brokerId) => insight.covers(brokerId),
    };
  }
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
