import type { Kafka } from "../../../libraries/client/kafka.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import { moldauVersion } from "../../../common/core/version.ts";
import { settlesWithin, sleep } from "../../../common/platform/waiting.ts";
import type { BrokerInfo, ClientLogin, ClusterInfo } from "../shared/cluster-api.ts";
import type { ClusterSample } from "../sampling/cluster-sample.ts";
import type { Audit } from "../audit/audit-log.ts";
import type { OverviewSample } from "../shared/live-api.ts";
import { ClusterFigures } from "./cluster-figures.ts";
import { ClusterView } from "./cluster-view.ts";
import { OpenStreams } from "../http/event-stream.ts";
import type { BrokerInsight, FigureReader, Observations } from "../sampling/broker-insight.ts";
import type { LagLimits } from "./lag-limits.ts";
import { forgetOld, timeQueries } from "./record-times.ts";
import { Live } from "./live.ts";
import { Nodes } from "../nodes/nodes.ts";
import type { RegistryClient } from "../../../common/schemas/registry-client.ts";
import type { ConnectClient } from "../connect/connect-client.ts";
import { Connectors } from "../connect/connectors.ts";
import { ConsoleSchemas } from "../schemas/console-schemas.ts";
import type { Masks } from "../messages/masks.ts";
import { TopicNotes } from "../notes/topic-notes.ts";
import { MessageReader } from "../messages/message-reader.ts";
import { LetterSampler } from "../sampling/letter-sampler.ts";
import { Sampler } from "../sampling/sampler.ts";
import { recentChanges } from "../sampling/recent-changes.ts";
import { TailPositions } from "../messages/tail-position.ts";
import type { GroupHistory } from "../shared/group-api.ts";
import type { Recording } from "./recording.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { RecordCounter } from "../../admin/counting/record-counter.ts";

const BROKERS_EVERY_MS = 10_000;
const CALL_MAX_MS = 10_000;
/** Metrics are at most this old. If no newer sample arrives in time, the last one is used. */
const FRESH_MS = 1000;
const FRESH_WAIT_MAX_MS = 3000;
/** Partitions whose offsets are searched for a time after each sample. */
const TIME_QUERIES_MAX = 200;

export interface ConsoleStateOptions {
  readonly kafka: Kafka;
  readonly logger: Logger;
  /** `bootstrap.servers` for clients. */
  readonly bootstrap: string;
  readonly insight: BrokerInsight | undefined;
  readonly login?: ClientLogin;
  readonly connection?: ClusterInfo["connection"];
  readonly lagLimits?: LagLimits | undefined;
  /** The schema registry, if there is one. */
  readonly registry?: RegistryClient | undefined;
  /** Whether this user may change its schemas. Default: yes. */
  readonly mayChangeSchemas?: boolean;
  /** Whether this user may see the quotas of clients. Default: yes. */
  readonly mayDescribeQuotas?: boolean;
  /** A Connect cluster; `forbidden` if this user may not use it. */
  readonly connectCluster?: ConnectClient | "forbidden" | undefined;
  /** Fields of records that this user may not see. */
  readonly masks?: Masks | undefined;
  /** Where changes are recorded. */
  readonly audit?: Audit | undefined;
  /** With logins: the history from before this user's login. */
  readonly recording?: Recording | undefined;
  /** With logins: the recording that this state fills. No user gets such a state. */
  readonly recordsInto?: Recording | undefined;
}

/** State of the console, shared by all open pages. It decides when the cluster is asked, and passes the answers to its figures. */
export class ConsoleState {
  readonly kafka: Kafka;
  readonly figures: ClusterFigures;
  readonly view: ClusterView;
  readonly counter: RecordCounter;
  readonly mayDescribeQuotas: boolean;
  readonly live: Live;
  readonly reader: MessageReader;
  readonly notes: TopicNotes;
  readonly masks: Masks | undefined;
  readonly connectors: Connectors | "forbidden" | undefined;
  readonly nodes: Nodes;
  readonly audit: Audit | undefined;
  readonly schemas: ConsoleSchemas | undefined;
  readonly streams = new OpenStreams();
  readonly tailPositions = new TailPositions();
  readonly insight: BrokerInsight | undefined;
  readonly observed: Observations | undefined;
  /** When this state began to observe the cluster. */
  readonly sinceMs: number;
  readonly #options: ConsoleStateOptions;
  readonly #sampler: Sampler;
  readonly #letters: LetterSampler;
  #figureReader: FigureReader = "recording";
  /** Whether a page or a scrape has waited for a sample yet. */
  #hasWatchedSample = false;
  #hasAuthorizer: boolean | undefined;
  /** Resolves with the next sample that a page or a scrape waits for. */
  #next = Promise.withResolvers<void>();
  #brokers: { readonly atMs: number; readonly value: Promise<readonly BrokerInfo[]> } | undefined;
  #isAskingBrokers = false;
  /** The numbers of offline and under-replicated partitions when the brokers were last asked. */
  #symptoms = "0 0";
  #isLearning = false;
  readonly #closing = new AbortController();

  constructor(options: ConsoleStateOptions) {
    const { kafka, logger, insight } = options;
    const { clock } = kafka.cluster.platform;
    this.#options = options;
    this.kafka = kafka;
    this.insight = insight;
    this.observed = insight?.observe();
    this.sinceMs = clock.nowMs();
    this.view = new ClusterView(options.lagLimits, options.masks !== undefined);
    this.figures = new ClusterFigures(this.view, insight, this.observed);
    this.counter = new RecordCounter(kafka.cluster);
    this.mayDescribeQuotas = options.mayDescribeQuotas !== false;
    this.live = new Live(
      this.view,
      clock,
      (atMs) => options.recording?.pointsFor(this.view, atMs, insight !== undefined) ?? [],
    );
    this.masks = options.masks;
    this.audit = options.audit;
    const { connectCluster, masks } = options;
    this.connectors =
      typeof connectCluster === "object"
        ? new Connectors(connectCluster, masks !== undefined)
        : connectCluster;
    this.nodes = new Nodes(kafka);
    this.schemas =
      options.registry === undefined
        ? undefined
        : new ConsoleSchemas(options.registry, clock, {
            masks,
            mayChange: options.mayChangeSchemas !== false,
          });
    this.reader = new MessageReader(kafka, undefined, masks, this.schemas?.serde);
    this.notes = new TopicNotes(kafka, this.reader, (notes) => this.view.learnNotes(notes));
    this.#letters = new LetterSampler(kafka, this.closed);
    this.#sampler = new Sampler({
      kafka,
      counter: this.counter,
      clock,
      logger,
      recentChanges: async (sinceMs, periodMs, isWatched) => {
        this.#figureReader = isWatched ? "page" : "recording";
        await insight?.refresh(this.#figureReader);
        return recentChanges(insight, this.observed, sinceMs, periodMs);
      },
      onSample: (sample) => this.#take(sample),
      onRetention: (retention) => this.view.learnRetention(retention),
      onOwners: (owners) => this.view.learnOwners(owners),
      onTrouble: (reason) => {
        // A timeout does not say which address was tried.
        const isNamed = /:\d/.test(reason) || options.bootstrap === "";
        const message = isNamed ? reason : `${reason} (${options.bootstrap})`;
        this.live.publishTrouble(message, this.figures.nodes.health);
        this.brokers().catch(() => undefined);
      },
    });
  }

  /** Records the charts from now on, also if no page is ever opened. */
  record(): void {
    this.#sampler.start();
  }

  groupHistory(name: string): GroupHistory {
    const own = this.figures.history.of(name);
    return this.#options.recording?.groupFor(this.view, name, own) ?? own;
  }

  /** Samples at the higher rate until the returned function is called. */
  watch(): () => void {
    return this.#sampler.watch();
  }

  /** Fetches the retention of a topic again, because its settings changed. */
  forgetRetention(topic: string): void {
    this.#sampler.forgetRetention(topic);
  }

  /** Resolves once the last sample is at most a second old, or after three seconds. Call {@link watch} first. */
  async fresh(): Promise<void> {
    const { clock } = this.kafka.cluster.platform;
    if (this.#hasWatchedSample && clock.nowMs() - this.view.sample.atMs < FRESH_MS) return;
    await settlesWithin(clock, this.#next.promise, FRESH_WAIT_MAX_MS);
  }

  /** For the first visitor: waits up to three seconds for a new sample. */
  async firstSample(): Promise<void> {
    if (this.#hasWatchedSample) return;
    const unwatch = this.watch();
    await this.fresh().finally(unwatch);
  }

  async cluster(): Promise<ClusterInfo> {
    const { features } = await this.kafka.admin.describeFeatures({ timeoutMs: CALL_MAX_MS });
    const brokers = await this.brokers();
    const version = features.find(({ name }) => name === "metadata.version");
    const level = version?.level;
    return {
      clusterId: this.kafka.cluster.clusterId ?? "",
      controllerId: this.figures.nodes.controllerId,
      brokers,
      moldauVersion,
      product: this.insight === undefined ? "other" : "moldau",
      ...(this.figures.nodes.isLimited ? { isLimited: true as const } : {}),
      ...((await this.#showsAll()) ? { showsAll: true as const } : {}),
      ...(level === undefined || level === null ? {} : { metadataVersion: String(level) }),
      bootstrap: this.#options.bootstrap,
      connection: this.#options.connection,
      ...(this.connectors === undefined ? {} : { hasConnectors: true as const }),
      ...(this.#options.registry === undefined ? {} : { registry: this.#options.registry.url }),
      ...(this.#options.login === undefined ? {} : { login: this.#options.login }),
      ...(this.insight === undefined ? {} : { startedMs: this.insight.startedMs }),
    };
  }

  /** The brokers with their disks, at most ten seconds old. */
  brokers(): Promise<readonly BrokerInfo[]> {
    const nowMs = this.kafka.cluster.platform.clock.monotonicMs();
    const known = this.#brokers;
    if (known !== undefined && (this.#isAskingBrokers || nowMs - known.atMs < BROKERS_EVERY_MS))
      return known.value;
    const value = this.#askBrokers();
    this.#brokers = { atMs: nowMs, value };
    value.catch(() => {
      this.#brokers = undefined;
    });
    return value;
  }

  /** Like {@link brokers}, but returns the last known ones if the cluster does not answer within three seconds. */
  async brokersSoon(): Promise<readonly BrokerInfo[]> {
    await settlesWithin(this.kafka.cluster.platform.clock, this.brokers(), FRESH_WAIT_MAX_MS);
    return this.figures.nodes.brokers;
  }

  /** Aborted when the user has logged out, or the console stops. */
  get closed(): AbortSignal {
    return this.#closing.signal;
  }

  close(): Promise<void> {
    this.#closing.abort();
    this.streams.endAll();
    this.#sampler.close();
    this.nodes.close();
    return this.kafka.close();
  }

  /** Whether the brokers are known to have no authorizer. A limited user is not asked, because the denial would be logged. */
  async #showsAll(): Promise<boolean> {
    if (this.figures.nodes.isLimited) return false;
    this.#hasAuthorizer ??= await this.kafka.admin
      .describeAcls({ resourceType: "cluster" }, { timeoutMs: FRESH_WAIT_MAX_MS })
      .then(
        () => true,
        (thrown: unknown) =>
          thrown instanceof MoldauError && thrown.code === "SECURITY_DISABLED" ? false : undefined,
      );
    return this.#hasAuthorizer === false;
  }

  /** Asks the brokers when it is time, and at once if partitions have changed their state. */
  #followBrokers({ offline, underReplicated }: OverviewSample): void {
    if (this.#isAskingBrokers) return;
    const symptoms = `${offline} ${underReplicated}`;
    if (symptoms !== this.#symptoms) this.#brokers = undefined;
    this.#symptoms = symptoms;
    this.brokers().catch(() => undefined);
  }

  async #askBrokers(): Promise<readonly BrokerInfo[]> {
    this.#isAskingBrokers = true;
    try {
      this.figures.learnNodes(await this.nodes.facts());
      return this.figures.nodes.brokers;
    } catch (error) {
      this.figures.forgetHealth();
      throw error;
    } finally {
      this.#isAskingBrokers = false;
      this.live.explainTrouble(this.figures.nodes.health);
    }
  }

  #take(sample: ClusterSample): void {
    if (this.#figureReader === "page") this.figures.learnDeadLetters(this.#letters.follow(sample));
    const [changes, overview] = this.figures.apply(sample, this.#figureReader);
    this.#options.recordsInto?.take(this.figures, overview);
    this.#followBrokers(overview);
    if (this.#figureReader === "page") {
      this.#hasWatchedSample = true;
      this.#next.resolve();
      this.#next = Promise.withResolvers<void>();
    }
    this.live.publish(changes, overview);
    if (this.live.wantsFlow) this.live.publishFlow(this.figures.flow());
    this.notes.follow(sample);
    void this.#learnTimes();
  }

  /** Finds out how old the records are that groups have not read yet. */
  async #learnTimes(): Promise<void> {
    if (this.#isLearning) return;
    this.#isLearning = true;
    const { clock } = this.kafka.cluster.platform;
    // A step of its own for the event loop, because the sample has just been applied.
    await sleep(clock, 0);
    const queries = timeQueries(this.view.nextRecords(), clock.nowMs(), TIME_QUERIES_MAX);
    if (queries.size > 0) {
      try {
        const answers = await this.kafka.admin.listOffsets([...queries.values()], {
          timeoutMs: CALL_MAX_MS,
        });
        for (const [index, [times, query]] of [...queries].entries()) {
          const found = answers[index]?.value;
          if (found === undefined) continue;
          times.learn(query.at.timestamp, found.offset ?? query.end, found.timestamp);
        }
        forgetOld(queries.keys(), () => this.view.nextRecords());
      } catch {
        // The next sample asks again. If the cluster does not answer, the sampler says so.
      }
    }
    this.#isLearning = false;
  }
}
