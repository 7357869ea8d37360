import type { FlowClient, FlowGroup, FlowSample, FlowTopic } from "../shared/flow-api.ts";
import type { GroupRow } from "../shared/group-api.ts";
import { upperBounds as markUpperBounds } from "../shared/upper-bounds.ts";
import type { ClusterSample } from "../sampling/cluster-sample.ts";
import { RATE_WINDOW_MS, type ClusterView } from "./cluster-view.ts";
import { CounterRate } from "./counter-rate.ts";
import { totalOf } from "../../../common/core/counts/lag.ts";
import { ProducerGroups } from "./producer-groups.ts";
import type { BrokerInsight, ClientTraffic } from "../sampling/broker-insight.ts";
import type { Count, RecordCounts } from "../../../common/core/counts/record-counts.ts";
import { averageRecordBytes } from "./topic-row.ts";

/** Producers, topics and groups in a sample: the busiest of each. */
const BOXES_MAX = 40;
/** Groups in trouble that a sample has besides the busiest, and likewise their topics. */
const IN_TROUBLE_MAX = 200;
/** A box replaces another only if it is this many times as busy, so that the picture stays calm. */
const REPLACEMENT_FACTOR = 2;
/** A producer that has sent nothing for this long is left out. */
const QUIET_MS = 60_000;
/** If records go to random partitions, the count of one is within so many standard deviations of the mean. */
const CHANCE_DEVIATIONS = 4;

interface EdgeRate {
  lastMs: number;
  readonly records: CounterRate;
  readonly bytes: CounterRate;
}

/** Rates of all edges, from counters that only grow. */
class EdgeRates {
  readonly #rates = new Map<string, EdgeRate>();

  /** Adds the current counters. Returns records and bytes per second, unless the sample before lacks the edge. */
  next(
    key: string,
    { sample: { atMs }, previousMs = atMs }: ClusterView,
    records: number,
    bytes: number,
    counts?: RecordCounts,
  ): (Count & { bytes: number }) | undefined {
    let rate = this.#rates.get(key);
    // The counters from before an outage, or from an earlier visit to the page, are useless for the current rate.
    if (rate === undefined || rate.lastMs < previousMs) {
      rate = {
        lastMs: atMs,
        records: new CounterRate(RATE_WINDOW_MS),
        bytes: new CounterRate(RATE_WINDOW_MS),
      };
      this.#rates.set(key, rate);
    }
    rate.lastMs = atMs;
    rate.records.add(atMs, records);
    rate.bytes.add(atMs, bytes);
    const count = rate.records.recordRate(counts);
    return count && { ...count, bytes: Math.max(0, rate.bytes.perSecond ?? 0) };
  }

  keepOnly(keys: ReadonlySet<string>): void {
    for (const key of this.#rates.keys()) if (!keys.has(key)) this.#rates.delete(key);
  }
}

/** Calculates the samples of the flow page. */
export class Flow {
  readonly #rates = new EdgeRates();
  readonly #producerGroups = new ProducerGroups();
  #shown: ReadonlySet<string> = new Set();
  #inTrouble: ReadonlySet<string> = new Set();

  /** `traffic` has the counters as they were at the view's sample. */
  next(view: ClusterView, traffic: readonly ClientTraffic[], insight?: BrokerInsight): FlowSample {
    const { sample } = view;
    const seen = new Set<string>();
    const clients = new Map<string, FlowClient>();
    const writes = this.#writes(view, traffic, insight, clients, seen);
    const reads = this.#reads(view, sample, seen);
    this.#rates.keepOnly(seen);
    const edges = [...writes, ...reads];
    const rates = new Map<string, number>();
    for (const { from, to, records = 0 } of edges) {
      rates.set(from, (rates.get(from) ?? 0) + records);
      rates.set(to, (rates.get(to) ?? 0) + records);
    }
    const rateOf = ({ id }: { readonly id: string }): number =>
      (rates.get(id) ?? 0) * (this.#shown.has(id) ? REPLACEMENT_FACTOR : 1);
    const busiest = <T extends { readonly id: string; readonly name: string }>(
      boxes: readonly T[],
    ): T[] =>
      [...boxes]
        .sort((a, b) => rateOf(b) - rateOf(a) || (a.name < b.name ? -1 : 1))
        .slice(0, BOXES_MAX);
    const allTopics = topicsOf(view, rates);
    const inTrouble = this.#findTrouble(view.groupRows);
    const allGroups = view.groupRows.map((row) => groupOf(row, this.#inTrouble.has(row.name)));
    const kept = inTrouble.slice(0, IN_TROUBLE_MAX);
    const theirTopics = [...new Set(kept.flatMap((row) => row.topics))].slice(0, IN_TROUBLE_MAX);
    const producers = busiest([...clients.values()].map((box) => ({ ...box, name: box.clientId })));
    const topics = withNamed(busiest(allTopics), allTopics, theirTopics);
    const groups = withNamed(
      busiest(allGroups),
      allGroups,
      kept.map(({ name }) => name),
    );
    const omittedInTrouble = inTrouble.length - groups.filter((box) => box.isInTrouble).length;
    const shown = new Set([...producers, ...topics, ...groups].map(({ id }) => id));
    this.#shown = shown;
    return {
      atMs: sample.atMs,
      totals: { producers: clients.size, topics: allTopics.length, groups: allGroups.length },
      ...(omittedInTrouble > 0 && { omittedInTrouble }),
      producers: this.#producerGroups.assign(
        producers.map(({ name: _name, ...box }) => box),
        sample.groups,
      ),
      topics: topics.map((box) => ({ ...box, skew: skewOf(view, box.name) })),
      groups,
      edges: edges.filter(({ from, to }) => shown.has(from) && shown.has(to)),
    };
  }

  /**
   * The groups that must be shown although they may have no traffic: failing ones first, then by lag. Records may arrive
   * rarely, so a group whose lag has grown counts until it recovers.
   */
  #findTrouble(rows: readonly GroupRow[]): GroupRow[] {
    const found = rows.filter((row) => {
      if (row.capture !== undefined) return !row.capture.isHealthy;
      const {
        name,
        lag = 0,
        lagTrend = 0,
        members,
        isStuck,
        isStalled,
        isFallingBehind,
        failure,
      } = row;
      const isUnwell = lag > 0 && (members === 0 || isStuck || isStalled || isFallingBehind);
      return failure !== undefined || (isUnwell && (lagTrend > 0 || this.#inTrouble.has(name)));
    });
    this.#inTrouble = new Set(found.map(({ name }) => name));
    const isFailing = ({ failure }: GroupRow): number => Number(failure !== undefined);
    return found.sort((a, b) => isFailing(b) - isFailing(a) || (b.lag ?? 0) - (a.lag ?? 0));
  }

  /** Edges from producers to topics. Adds the producers to `clients`. */
  #writes(
    view: ClusterView,
    traffic: readonly ClientTraffic[],
    insight: BrokerInsight | undefined,
    clients: Map<string, FlowClient>,
    seen: Set<string>,
  ): FlowSample["edges"][number][] {
    const edges: FlowSample["edges"][number][] = [];
    const { atMs } = view.sample;
    const uncounted = topicsOfSilentNodes(view.sample, insight);
    for (const { clientId, host, topic, records, bytes, lastMs } of traffic) {
      // The brokers count all topics, also those that this user may not describe.
      if (atMs - lastMs > QUIET_MS || view.topicRow(topic) === undefined) continue;
      const id = `producer:${clientId}@${host}`;
      const software = insight?.softwareOf(clientId, host);
      clients.set(id, { id, clientId, host, ...(software === undefined ? {} : { software }) });
      const key = `${id} ${topic}`;
      const isCounted = !uncounted.has(topic);
      if (isCounted) seen.add(key);
      const rate = isCounted ? this.#rates.next(key, view, records, bytes) : undefined;
      edges.push({ from: id, to: `topic:${topic}`, ...(rate && rounded(rate)) });
    }
    return edges;
  }

  /** Edges from topics to groups. */
  #reads(
    view: ClusterView,
    sample: ClusterSample,
    seen: Set<string>,
  ): FlowSample["edges"][number][] {
    const edges: FlowSample["edges"][number][] = [];
    for (const { name, committed, reads } of sample.groups) {
      // Without commits it is unknown how fast the group reads.
      for (const topic of reads.keys())
        if (!committed.has(topic)) edges.push({ from: `topic:${topic}`, to: `group:${name}` });
      for (const [topic, offsets] of committed) {
        const rates = Array.from(offsets, ([partition, offset]) => {
          const key = `${topic} ${partition} ${name}`;
          seen.add(key);
          return this.#rates.next(key, view, offset, 0, view.partition(topic, partition)?.counts);
        });
        const read = totalOf(rates);
        // Groups commit offsets, not bytes, so the average record size of the topic has to do.
        const row = view.topicRow(topic);
        const recordBytes = row && averageRecordBytes(row, view.retentionOf(topic));
        const bytes = read?.records && recordBytes && read.records * recordBytes;
        edges.push({
          from: `topic:${topic}`,
          to: `group:${name}`,
          ...(read && rounded({ records: read.records, bytes })),
          ...markUpperBounds({ records: read?.isUpperBound === true }),
        });
      }
    }
    return edges;
  }
}

/** The counters of a node that does not answer stand still, although it may be taking records. */
function topicsOfSilentNodes(
  { topics }: ClusterSample,
  insight: BrokerInsight | undefined,
): ReadonlySet<string> {
  const silent = insight?.processes().filter(({ nodeId }) => !insight.covers(nodeId)) ?? [];
  const led = silent.flatMap(({ nodeId }) =>
    topics.filter(({ partitions }) => partitions.some(({ leader }) => leader === nodeId)),
  );
  return new Set(led.map(({ name }) => name));
}

function groupOf(
  { name, state, members, lag, upperBounds }: GroupRow,
  isInTrouble: boolean,
): FlowGroup {
  return {
    id: `group:${name}`,
    name,
    state,
    ...(members === undefined ? {} : { members }),
    ...(lag === undefined ? {} : { lag }),
    ...(upperBounds && { upperBounds }),
    ...(isInTrouble && { isInTrouble }),
  };
}

/** The chosen boxes, and those of `all` that have one of the names. */
function withNamed<T extends { readonly name: string }>(
  chosen: readonly T[],
  all: readonly T[],
  names: readonly string[],
): T[] {
  const wanted = new Set(names);
  return [...new Set([...chosen, ...all.filter(({ name }) => wanted.has(name))])];
}

function rounded({ records, bytes }: { records: number; bytes: number | undefined }): {
  records: number;
  bytes?: number;
} {
  return {
    records: Math.round(records * 10) / 10,
    ...(bytes === undefined ? {} : { bytes: Math.round(bytes) }),
  };
}

/** Topics with records or traffic, without internal ones. */
function topicsOf(
  view: ClusterView,
  rates: ReadonlyMap<string, number>,
): Omit<FlowTopic, "skew">[] {
  return view.topicRows
    .filter((row) => !row.isInternal && (row.records !== 0 || rates.has(`topic:${row.name}`)))
    .map(({ name, inRecords, upperBounds }) => ({
      id: `topic:${name}`,
      name,
      ...(inRecords === undefined ? {} : { inRecords }),
      ...(upperBounds && { upperBounds }),
    }));
}

/** Rate of the busiest partition divided by the mean rate; 1 if chance explains the difference. */
function skewOf(view: ClusterView, topic: string): number {
  const partitions = view.topicRow(topic)?.partitions ?? 0;
  let sum = 0;
  let most = 0;
  for (let partition = 0; partition < partitions; partition++) {
    const rate = view.partitionRate(topic, partition);
    if (rate === undefined) return 1;
    sum += rate;
    most = Math.max(most, rate);
  }
  const seconds = RATE_WINDOW_MS / 1000;
  const mean = (sum * seconds) / Math.max(1, partitions);
  const isByChance = most * seconds - mean <= CHANCE_DEVIATIONS * (Math.sqrt(mean) + 1);
  return isByChance ? 1 : Math.round((most * partitions * 10) / sum) / 10;
}
