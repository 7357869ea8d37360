import {
  RECENT_COMMIT_MS,
  type ClientTraffic,
  type Traffic,
} from "../../../../server/broker/observer/observer.ts";
import type {
  BrokerProcess,
  ClientMetric,
  FigureReader,
  GroupCommit,
  QuotaUsage,
} from "../../../console/sampling/broker-insight.ts";
import { smallest } from "../../../../common/core/lists.ts";
import type { ProcessMeter } from "../../../../common/platform/process-meter.ts";
import type { RunningNode } from "../../../../server/node/node.ts";
import { standingOf } from "../../node-standing.ts";
import { processOf } from "./broker-process.ts";
import { ChangedRows, type RowsOptions } from "./changed-rows.ts";
import {
  Table,
  type ChangedFigures,
  type ClientPair,
  type FigureAnswers,
  type FigureQuestions,
  type FigureTopic,
  type FoundPlace,
  type Row,
} from "./figures-messages.ts";
import { Numbered } from "./numbered.ts";

/** Rows per message, and rows that are compared for it: this takes a few milliseconds. */
const ROWS_MAX = 1000;
const COMPARED_MAX = 5000;
/** Traffic and commits are counted shortly after their timestamp. */
const OVERLAP_MS = 1000;

const WRITES: Omit<RowsOptions<Traffic>, "table"> = {
  keyOf: (traffic) => traffic,
  figuresOf: ({ records, bytes, lastMs }) => [records, bytes, lastMs],
  textsOf: ({ topic }) => [topic],
  isGone: ({ isGone }) => isGone === true,
};
/** Consumers that wait for records change nothing but the time. */
const READS: typeof WRITES = { ...WRITES, figuresOf: ({ records, bytes }) => [records, bytes] };

/** Answers one process of the console. Created with its first question. */
export class NodeAnswers {
  readonly #node: RunningNode;
  readonly #process: BrokerProcess;
  readonly #producers: ChangedRows<ClientTraffic>;
  readonly #produced = new ChangedRows({ ...WRITES, table: Table.produced });
  readonly #fetched = new ChangedRows({ ...READS, table: Table.fetched });
  readonly #replicated = new ChangedRows({ ...READS, table: Table.replicated });
  readonly #commits = new ChangedRows<GroupCommit>({
    table: Table.commits,
    keyOf: ({ group }) => group,
    figuresOf: ({ lastMs }) => [lastMs],
    textsOf: ({ group }) => [group],
    isGone: ({ lastMs }) => this.#node.broker.clock.nowMs() - lastMs > RECENT_COMMIT_MS,
  });
  readonly #requests: ChangedRows<number>;
  readonly #quotas = new ChangedRows<QuotaUsage>({
    table: Table.quotas,
    keyOf: ({ quota, user, clientId }) => JSON.stringify([quota, user, clientId]),
    figuresOf: ({ limit, rate = null, throttledMs }) => [limit, rate, throttledMs],
    textsOf: ({ quota, user = null, clientId = null }) => [quota, user, clientId],
    reportsGone: true,
  });
  readonly #clientMetrics = new ChangedRows<ClientMetric>({
    table: Table.clientMetrics,
    keyOf: (metric) => metric,
    figuresOf: ({ value }) => [value],
    textsOf: ({ name, kind, clientId, clientInstanceId, labels }) => [
      name,
      kind,
      clientId,
      clientInstanceId,
      ...[...labels].flat(),
    ],
    reportsGone: true,
  });
  /** Rows that the last message had no place for. */
  #rest: Iterator<Row | undefined> | undefined;
  /** When the last two comparisons of all rows began, in milliseconds since 1970. */
  #comparedMs: readonly [earlier: number, last: number] = [-Infinity, -Infinity];
  #topics: unknown;
  #topicsVersion = 0;

  constructor(node: RunningNode, meter: ProcessMeter) {
    this.#node = node;
    this.#process = processOf(node, meter);
    this.#producers = new ChangedRows<ClientTraffic>({
      ...WRITES,
      table: Table.producers,
      textsOf: ({ clientId, host, topic }) => [
        topic,
        clientId,
        host,
        node.broker.clientSoftware.of(clientId, host) ?? null,
      ],
    });
    this.#requests = new ChangedRows({
      table: Table.requests,
      keyOf: (key) => key,
      figuresOf: (key) => {
        const { requests, requestBytes } = node.metrics;
        const latency = node.broker.observer?.latencies[key];
        const measured =
          latency === undefined ? [] : [latency.count, latency.sumMs, ...latency.counts];
        return [requests[key] ?? 0, requestBytes[key] ?? 0, ...measured];
      },
      textsOf: (key) => [String(key)],
    });
  }

  answer<T extends FigureTopic>(about: T, question: FigureQuestions[T]): FigureAnswers[T] {
    const answers: { [K in FigureTopic]: (question: FigureQuestions[K]) => FigureAnswers[K] } = {
      reset: () => null,
      observe: () => {
        this.#node.broker.observe();
        return null;
      },
      standing: () => standingOf(this.#node.state),
      figures: ({ reader }) => this.#figures(reader),
      missingTopics: (topics) =>
        topics.filter((topic) => this.#node.broker.image.topic(topic) === undefined),
      group: (of) => this.#group(of),
      fetches: (of) => this.#fetches(of),
    };
    return answers[about](question);
  }

  #figures(reader: FigureReader): ChangedFigures {
    const { image } = this.#node.broker;
    const observed = this.#node.broker.observe();
    if (this.#topics !== image.topicsByName) {
      this.#topics = image.topicsByName;
      this.#topicsVersion++;
    }
    const rest = (this.#rest ??= this.#changes(reader));
    const rows: Row[] = [];
    let hasMore = true;
    for (let compared = 0; compared < COMPARED_MAX && rows.length < ROWS_MAX; compared++) {
      const { done, value } = rest.next();
      if (done === true) {
        this.#rest = undefined;
        hasMore = false;
        break;
      }
      if (value !== undefined) rows.push(value);
    }
    const now = this.#process.now(reader)!;
    const { aclCount = 0, allowedCount = 0, deniedCount = 0 } = now.authorizer ?? {};
    return {
      startedMs: now.startedMs,
      connections: now.connections,
      process: now.process,
      ...(now.authorizer === undefined
        ? {}
        : { authorizer: { aclCount, allowedCount, deniedCount } }),
      brokerCount: image.brokers.size,
      topicsVersion: this.#topicsVersion,
      hasLostCommits: observed.hasLostCommits,
      rows,
      hasMore,
    };
  }

  *#changes(reader: FigureReader): Generator<Row | undefined, void, undefined> {
    const { broker, metrics } = this.#node;
    const observer = broker.observe();
    const nowMs = broker.clock.nowMs();
    // Rows can change places between two messages, so one may be missed once. The clock may have been set back.
    const fromMs = smallest(this.#comparedMs, nowMs) - OVERLAP_MS;
    this.#comparedMs = [this.#comparedMs[1], nowMs];
    yield* this.#produced.among(recent(observer.produced.values(), fromMs));
    yield* this.#fetched.among(recent(observer.fetched.values(), fromMs));
    yield* this.#replicated.among(recent(observer.replicated.values(), fromMs));
    yield* this.#producers.among(recent(observer.producers.values(), fromMs));
    yield* this.#commits.among(groupsOf(recent(observer.commits.values(), fromMs)));
    const keys = Array.from(metrics.requests, (count, key) => (count > 0 ? key : -1));
    yield* this.#requests.among(keys.filter((key) => key >= 0));
    if (reader !== "scrape") return;
    yield* this.#quotas.among(broker.quotas.usages());
    yield* this.#clientMetrics.among(broker.clientTelemetry.metrics());
  }

  #group({ group, members }: FigureQuestions["group"]): FigureAnswers["group"] {
    const { groups, clientSoftware, observer } = this.#node.broker;
    const clients = new Numbered<ClientPair>(([clientId, host]) => `${clientId}\0${host}`);
    const topics = new Numbered<string>((topic) => topic);
    const commits: [number, number, number, number][] = [];
    for (const commit of observer?.commits.values() ?? []) {
      if (commit.group !== group) continue;
      const { topic, partition, lastMs, clientId, host } = commit;
      commits.push([clients.of([clientId, host]), topics.of(topic), partition, lastMs]);
    }
    return {
      waitedFor: groups.waitedFor(group),
      software: members.map(([clientId, host]) => clientSoftware.of(clientId, host) ?? null),
      clients: clients.items,
      topics: topics.items,
      commits,
      joined: (observer?.joinedTo(group) ?? []).map(({ clientId, host }) => [clientId, host]),
    };
  }

  #fetches({ clients, topics, asked }: FigureQuestions["fetches"]): FigureAnswers["fetches"] {
    const observer = this.#node.broker.observe();
    const found: FoundPlace[] = [];
    for (const [index, [client, topic, partition]] of asked.entries()) {
      const [clientId = "", host = ""] = clients[client] ?? [];
      const place = observer.placeOf(topics[topic] ?? "", partition, clientId, host);
      if (place !== undefined) found.push([index, place.readers]);
    }
    return { sinceMs: observer.sinceMs, found };
  }
}

function* recent<T extends { readonly lastMs: number }>(
  items: Iterable<T>,
  fromMs: number,
): Generator<T, void, undefined> {
  for (const item of items) if (item.lastMs >= fromMs) yield item;
}

/** The last commit of each group. */
function groupsOf(commits: Iterable<GroupCommit>): Iterable<GroupCommit> {
  const groups = new Map<string, GroupCommit>();
  for (const { group, lastMs } of commits) {
    if (lastMs > (groups.get(group)?.lastMs ?? 0)) groups.set(group, { group, lastMs });
  }
  return groups.values();
}
