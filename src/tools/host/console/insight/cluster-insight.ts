import { LATENCY_BUCKETS_MS } from "../../../../server/broker/observer/observer.ts";
import {
  lastFetchMs,
  type BrokerInsight,
  type BrokerStanding,
  type ClientAddress,
  type CommitPlace,
  type FetchAnswer,
  type FetchPlace,
  type FetchQuestion,
  type FigureReader,
  type GroupInsight,
  type Observations,
} from "../../../console/sampling/broker-insight.ts";
import { largest, pushAll } from "../../../../common/core/lists.ts";
import type { Clock } from "../../../../common/platform/clock.ts";
import type {
  ClientPair,
  FigureAnswers,
  FigureQuestions,
  FigureTopic,
} from "./figures-messages.ts";
import { MergedRows } from "./merged-rows.ts";
import { NodeFigures, type AskNode, type MergedFigures } from "./node-figures.ts";
import { Numbered } from "./numbered.ts";

/** A node that takes longer is left out. Its figures are used when they arrive. */
const ANSWER_MAX_MS = 1000;
/** Partitions per question, so that no message takes long. */
const FETCHES_CHUNK = 1000;

export interface ClusterInsightOptions {
  readonly clock: Clock;
  /** When the starting process started, in milliseconds since 1970. */
  readonly startedMs: number;
  readonly nodeIds: readonly number[];
  /** The id of the node, if the console belongs to a single one and not to `--brokers`. */
  readonly nodeId?: number | undefined;
  /** Asks the process of a node. */
  readonly ask: <T extends FigureTopic>(
    nodeId: number,
    about: T,
    question: FigureQuestions[T],
  ) => Promise<FigureAnswers[T] | undefined>;
}

/** The figures of the nodes of `moldau start`, for their console in another process. */
export class ClusterInsight implements BrokerInsight {
  readonly nodeId: number | undefined;
  readonly startedMs: number;
  readonly #clock: Clock;
  readonly #nodes: readonly NodeFigures[];
  readonly #merged: MergedFigures = {
    produced: new MergedRows(),
    fetched: new MergedRows(),
    replicated: new MergedRows(),
    producers: new MergedRows(),
    commits: new MergedRows(),
    software: new MergedRows(),
  };
  #isObserving = false;
  /** The version of the topics with which the orphans were last compared. */
  #comparedTopics: unknown;

  constructor({ clock, startedMs, nodeIds, nodeId, ask }: ClusterInsightOptions) {
    this.nodeId = nodeId;
    this.startedMs = startedMs;
    this.#clock = clock;
    this.#nodes = nodeIds.map((id) => {
      const askNode: AskNode = (about, question) => ask(id, about, question);
      return new NodeFigures(id, askNode, this.#merged);
    });
  }

  /** A node has started again. It has to count from now on if the others do. */
  restarted(nodeId: number): void {
    if (!this.#isObserving) return;
    void this.#nodes.find((node) => node.nodeId === nodeId)?.ask("observe", null);
  }

  observe(): Observations {
    if (!this.#isObserving) {
      this.#isObserving = true;
      for (const node of this.#nodes) void node.ask("observe", null);
    }
    const nodes = this.#nodes;
    return {
      ...this.#merged,
      get hasLostCommits() {
        return nodes.some(({ last }) => last?.hasLostCommits === true);
      },
      latencyBucketsMs: LATENCY_BUCKETS_MS,
    };
  }

  async refresh(reader: FigureReader): Promise<void> {
    const before = this.#nodes.map(({ answerCount }) => answerCount);
    const answers = await this.#all(this.#nodes.map((node) => node.refresh(reader)));
    for (const [index, node] of this.#nodes.entries()) {
      const isComplete = answers[index];
      node.isCurrent = isComplete === true;
      // Many changes may take longer than a second.
      node.isAnswering = node.isCurrent || node.answerCount > (before[index] ?? 0);
      if (isComplete === undefined && !node.isAnswering) node.isStalled = true;
    }
    await this.#forgetDeletedTopics();
  }

  /** A restarted node cannot report that the rows of its former process are gone. */
  async #forgetDeletedTopics(): Promise<void> {
    const version = this.topicsVersion();
    if (version === undefined || version === this.#comparedTopics) return;
    this.#comparedTopics = version;
    const tables = [this.#merged.produced, this.#merged.fetched, this.#merged.replicated];
    const topics = new Set(
      tables.flatMap((table) => Array.from(table.orphans(), ({ topic }) => topic)),
    );
    if (topics.size === 0) return;
    const asked = this.#nodes
      .filter(({ isCurrent }) => isCurrent)
      .map((node) => node.ask("missingTopics", [...topics]));
    const answers = (await this.#all(asked)).map((missing) => new Set(missing));
    for (const table of tables)
      table.removeOrphans(({ topic }) => answers.every((missing) => missing.has(topic)));
  }

  brokerCount(): number {
    return largest(
      this.#nodes.map(({ last }) => last?.brokerCount ?? 0),
      this.#nodes.length,
    );
  }

  covers(brokerId: number): boolean {
    return this.#nodes.some(({ nodeId, isCurrent }) => nodeId === brokerId && isCurrent);
  }

  topicsVersion(): unknown {
    const current = this.#nodes.filter(({ isCurrent }) => isCurrent);
    if (current.length === 0) return undefined;
    return current
      .map(({ nodeId, last }) => `${nodeId} ${last?.startedMs} ${last?.topicsVersion}`)
      .join();
  }

  softwareOf(clientId: string, host: string): string | undefined {
    return this.#merged.software.get(`${clientId}\0${host}`)?.name;
  }

  async group(group: string, members: readonly ClientAddress[]): Promise<GroupInsight> {
    const pairs = members.map(({ clientId, host }): ClientPair => [clientId, host]);
    const asked = this.#nodes.map((node) => node.ask("group", { group, members: pairs }));
    const answers = (await this.#all(asked)).filter((answer) => answer !== undefined);
    const commits = new Map<string, CommitPlace>();
    for (const { clients, topics, commits: found } of answers) {
      for (const [client, topic, partition, lastMs] of found) {
        const key = `${topics[topic]}\0${partition}`;
        const [clientId = "", host = ""] = clients[client] ?? [];
        // The coordinator may have moved to another broker.
        if (lastMs > (commits.get(key)?.lastMs ?? 0)) commits.set(key, { lastMs, clientId, host });
      }
    }
    return {
      waitedFor: answers.flatMap(({ waitedFor }) => waitedFor),
      software: members.map(
        (_, index) =>
          answers.find(({ software }) => software[index] !== null)?.software[index] ?? undefined,
      ),
      joined: answers.flatMap(({ joined }) =>
        joined.map(([clientId, host]) => ({ clientId, host })),
      ),
      commitOf: (topic, partition) => commits.get(`${topic}\0${partition}`),
    };
  }

  async fetches(asked: readonly FetchQuestion[]): Promise<readonly FetchAnswer[]> {
    const answers: FetchAnswer[] = [];
    for (let from = 0; from < asked.length; from += FETCHES_CHUNK) {
      pushAll(answers, await this.#fetchesOf(asked.slice(from, from + FETCHES_CHUNK)));
    }
    return answers;
  }

  processes(): readonly NodeFigures[] {
    return this.#nodes;
  }

  async standings(): Promise<readonly BrokerStanding[]> {
    const answers = await this.#all(this.#nodes.map((node) => node.ask("standing", null)));
    return answers.filter((answer) => answer !== undefined);
  }

  async #fetchesOf(asked: readonly FetchQuestion[]): Promise<readonly FetchAnswer[]> {
    const clients = new Numbered<ClientPair>(([clientId, host]) => `${clientId}\0${host}`);
    const topics = new Numbered<string>((topic) => topic);
    const question = {
      asked: asked.map(
        ({ clientId, host, topic, partition }) =>
          [clients.of([clientId, host]), topics.of(topic), partition] as const,
      ),
      clients: clients.items,
      topics: topics.items,
    };
    const answers = await this.#all(this.#nodes.map((node) => node.ask("fetches", question)));
    const places = new Map<number, FetchPlace>();
    let sinceMs = 0;
    for (const answer of answers) {
      sinceMs = Math.max(sinceMs, answer?.sinceMs ?? 0);
      for (const [index, readers] of answer?.found ?? []) {
        const place = { readers };
        const known = places.get(index);
        // The leader may have moved to another broker.
        if (known === undefined || lastFetchMs(place) > lastFetchMs(known))
          places.set(index, place);
      }
    }
    const missing = answers.includes(undefined) ? undefined : null;
    return asked.map((_, index) => ({ place: places.get(index) ?? missing, sinceMs }));
  }

  /** The answers of all nodes, `undefined` for those that take too long. */
  async #all<T>(asked: readonly Promise<T>[]): Promise<(T | undefined)[]> {
    const timeout = Promise.withResolvers<undefined>();
    const timer = this.#clock.setTimer(ANSWER_MAX_MS, () => timeout.resolve(undefined));
    const answers = await Promise.all(asked.map((one) => Promise.race([one, timeout.promise])));
    timer.cancel();
    return answers;
  }
}
