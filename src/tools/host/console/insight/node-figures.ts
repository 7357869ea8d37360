import type {
  BrokerProcess,
  ClientMetric,
  ClientTraffic,
  FigureReader,
  GroupCommit,
  ProcessNow,
  QuotaUsage,
  Traffic,
} from "../../../console/sampling/broker-insight.ts";
import {
  Table,
  type ChangedFigures,
  type FigureAnswers,
  type FigureQuestions,
  type FigureTopic,
  type Figures,
  type Row,
  type Texts,
} from "./figures-messages.ts";
import type { MergedRows, RowShare } from "./merged-rows.ts";

/** Asks a node. `undefined` if its process does not run or ends before it answers. */
export type AskNode = <T extends FigureTopic>(
  about: T,
  question: FigureQuestions[T],
) => Promise<FigureAnswers[T] | undefined>;

type Sum<T> = { -readonly [K in keyof T]: T[K] };

/** Where the figures of all nodes come together. */
export interface MergedFigures {
  readonly produced: MergedRows<Sum<Traffic>>;
  readonly fetched: MergedRows<Sum<Traffic>>;
  readonly replicated: MergedRows<Sum<Traffic>>;
  readonly producers: MergedRows<Sum<ClientTraffic>>;
  readonly commits: MergedRows<Sum<GroupCommit>>;
  /** Client id and host → name and version of the library. */
  readonly software: MergedRows<{ name?: string }>;
}

interface KnownRow {
  texts: Texts;
  figures: Figures;
  sum?: RowShare<Sum<Traffic>>;
  commit?: RowShare<Sum<GroupCommit>>;
  software?: RowShare<{ name?: string }>;
}

const NO_TRAFFIC = { records: 0, bytes: 0, lastMs: 0 } as const;

interface Latency {
  readonly counts: number[];
  sumMs: number;
  count: number;
}

/** The figures of one node, over all its processes: counters continue after a restart. */
export class NodeFigures implements BrokerProcess {
  readonly nodeId: number;
  readonly requests: number[] = [];
  readonly requestBytes: number[] = [];
  readonly latencies: (Latency | undefined)[] = [];
  readonly #ask: AskNode;
  readonly #merged: MergedFigures;
  /** The rows of the current process, by table and number. */
  #tables = new Map<Table, Map<number, KnownRow>>();
  #last: ChangedFigures | undefined;
  readonly #lastOf = new Map<FigureReader, ChangedFigures>();
  /** Answers of the authorizer to earlier processes. */
  #authorizedBefore = { allowed: 0, denied: 0 };
  readonly #refreshes = new Map<FigureReader, Promise<boolean>>();
  /** Questions for figures follow each other, because each answer continues the one before. */
  #queue: Promise<unknown> = Promise.resolve();
  /** Whether the last refresh got an answer, and whether it got all changes. */
  isAnswering = false;
  isCurrent = false;
  /** The node has not answered a question for too long. Nothing waits for it until it does. */
  isStalled = false;
  /** Answers so far. */
  answerCount = 0;

  constructor(nodeId: number, ask: AskNode, merged: MergedFigures) {
    this.nodeId = nodeId;
    this.#ask = ask;
    this.#merged = merged;
  }

  /** The last figures, perhaps of a process that has ended. */
  get last(): ChangedFigures | undefined {
    return this.#last;
  }

  /** Asks the node. `undefined` if it does not run, does not answer, or ends before it does. */
  ask<T extends FigureTopic>(
    about: T,
    question: FigureQuestions[T],
  ): Promise<FigureAnswers[T] | undefined> {
    return this.isStalled ? Promise.resolve(undefined) : this.#ask(about, question);
  }

  /** Fetches all that has changed. Resolves with whether the node answered. */
  refresh(reader: FigureReader): Promise<boolean> {
    if (this.isStalled) return Promise.resolve(false);
    const running = this.#refreshes.get(reader);
    if (running !== undefined) return running;
    const refresh = this.#queue.then(() => this.#fetch(reader));
    this.#refreshes.set(reader, refresh);
    this.#queue = refresh;
    void refresh.then(() => this.#refreshes.delete(reader));
    return refresh;
  }

  now(reader: FigureReader): ProcessNow | undefined {
    const last = this.#lastOf.get(reader);
    if (last === undefined || !this.isAnswering) return undefined;
    const { startedMs, connections, process, authorizer } = last;
    const { allowed, denied } = this.#authorizedBefore;
    return {
      startedMs,
      connections,
      process,
      authorizer: authorizer && {
        aclCount: authorizer.aclCount,
        allowedCount: allowed + authorizer.allowedCount,
        deniedCount: denied + authorizer.deniedCount,
      },
      quotaUsages: () => this.#rowsOf(Table.quotas).map(quotaUsageOf),
      clientMetrics: () => this.#rowsOf(Table.clientMetrics).map(clientMetricOf),
    };
  }

  async #fetch(reader: FigureReader): Promise<boolean> {
    for (;;) {
      const answer = await this.#ask("figures", { reader });
      this.isStalled = false;
      if (answer === undefined) return false;
      if (answer.startedMs !== this.#last?.startedMs) this.#beginProcess();
      this.answerCount++;
      this.#last = answer;
      this.#lastOf.set(reader, answer);
      for (const row of answer.rows) this.#take(row);
      if (!answer.hasMore) return true;
    }
  }

  #beginProcess(): void {
    const { authorizer } = this.#last ?? {};
    this.#authorizedBefore.allowed += authorizer?.allowedCount ?? 0;
    this.#authorizedBefore.denied += authorizer?.deniedCount ?? 0;
    // The counters of a topic continue after a restart.
    for (const [table, rows] of this.#tables)
      for (const row of rows.values()) release(row, { keepsOrphan: table !== Table.producers });
    this.#tables = new Map();
    this.#lastOf.clear();
  }

  #rowsOf(table: Table): KnownRow[] {
    return [...(this.#tables.get(table)?.values() ?? [])];
  }

  #take([table, id, figures, texts]: Row): void {
    const rows = this.#tables.getOrInsertComputed(table, () => new Map());
    if (figures === undefined) {
      release(rows.get(id), { keepsOrphan: false });
      rows.delete(id);
      return;
    }
    const row = rows.getOrInsertComputed(id, () => ({ texts: [], figures: [] }));
    if (texts !== undefined) row.texts = texts;
    const before = row.figures;
    row.figures = figures;
    const grownBy = (index: number): number => (figures[index] ?? 0) - (before[index] ?? 0);
    if (table === Table.produced) addToTopic(this.#merged.produced, row, grownBy);
    else if (table === Table.fetched) addToTopic(this.#merged.fetched, row, grownBy);
    else if (table === Table.replicated) addToTopic(this.#merged.replicated, row, grownBy);
    else if (table === Table.producers) this.#addProducer(row, grownBy);
    else if (table === Table.commits) this.#addCommit(row);
    else if (table === Table.requests) this.#addRequests(row, grownBy);
  }

  #addProducer(row: KnownRow, grownBy: (index: number) => number): void {
    const { producers, software } = this.#merged;
    const [topic = "", clientId = "", host = "", name] = row.texts.map((text) => text ?? undefined);
    const client = `${clientId}\0${host}`;
    row.sum ??= producers.share(`${client}\0${topic}`, { clientId, host, topic, ...NO_TRAFFIC });
    row.software ??= software.share(client, {});
    if (name !== undefined) row.software.row.name = name;
    addTraffic(row.sum.row, row, grownBy);
  }

  #addCommit(row: KnownRow): void {
    const group = row.texts[0] ?? "";
    row.commit ??= this.#merged.commits.share(group, { group, lastMs: 0 });
    row.commit.row.lastMs = Math.max(row.commit.row.lastMs, row.figures[0] ?? 0);
  }

  #addRequests({ texts, figures }: KnownRow, grownBy: (index: number) => number): void {
    const key = Number(texts[0]);
    this.requests[key] = (this.requests[key] ?? 0) + grownBy(0);
    this.requestBytes[key] = (this.requestBytes[key] ?? 0) + grownBy(1);
    if (figures.length <= 2) return;
    const latency = (this.latencies[key] ??= { counts: [], sumMs: 0, count: 0 });
    latency.count += grownBy(2);
    latency.sumMs += grownBy(3);
    for (let index = 4; index < figures.length; index++) {
      latency.counts[index - 4] = (latency.counts[index - 4] ?? 0) + grownBy(index);
    }
  }
}

function addToTopic(
  sums: MergedRows<Sum<Traffic>>,
  row: KnownRow,
  grownBy: (index: number) => number,
): void {
  const topic = row.texts[0] ?? "";
  row.sum ??= sums.share(topic, { topic, ...NO_TRAFFIC });
  addTraffic(row.sum.row, row, grownBy);
}

function addTraffic(sum: Sum<Traffic>, row: KnownRow, grownBy: (index: number) => number): void {
  sum.records += grownBy(0);
  sum.bytes += grownBy(1);
  sum.lastMs = Math.max(sum.lastMs, row.figures[2] ?? 0);
}

function release(row: KnownRow | undefined, options: { readonly keepsOrphan: boolean }): void {
  row?.sum?.release(options);
  row?.commit?.release();
  row?.software?.release();
}

function quotaUsageOf({ texts, figures }: KnownRow): QuotaUsage {
  const [quota, user, clientId] = texts;
  const [limit, rate, throttledMs] = figures;
  return {
    quota: quota ?? "",
    user: user ?? undefined,
    clientId: clientId ?? undefined,
    limit: limit ?? NaN,
    rate: rate ?? undefined,
    throttledMs: throttledMs ?? 0,
  };
}

function clientMetricOf({ texts, figures }: KnownRow): ClientMetric {
  const [name, kind, clientId, clientInstanceId, ...rest] = texts;
  const labels = new Map<string, string>();
  for (let at = 0; at < rest.length; at += 2) labels.set(rest[at] ?? "", rest[at + 1] ?? "");
  return {
    name: name ?? "",
    kind: kind === "counter" ? "counter" : "gauge",
    clientId: clientId ?? "",
    clientInstanceId: clientInstanceId ?? "",
    labels,
    value: figures[0] ?? NaN,
  };
}
