import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Uuid } from "../../../common/core/uuid.ts";
import { ErrorCode, isStaleMetadata } from "../../../common/protocol/error-code.ts";
import type { MetadataResponse } from "../../../common/protocol/messages/metadata.ts";
import type { Fields, InputOf, Message, ValueOf } from "../../../common/protocol/schema.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import { metadataChannel, type MetadataEvent } from "../diagnostics/channels.ts";
import { WireError } from "../../../common/wire/wire-error.ts";
import { ClientMetrics } from "../diagnostics/client-metrics.ts";
import { TelemetryReporter } from "../diagnostics/telemetry-reporter.ts";
import { loadTracing } from "../diagnostics/open-telemetry.ts";
import {
  AuthenticationError,
  brokerError,
  clientError,
  isRetriableError,
  KafkaError,
  kafkaError,
  kafkaErrorOf,
  throwOnError,
  refusalOf,
} from "../errors/errors.ts";
import { loggerOf } from "../diagnostics/logger.ts";
import { missingTopicRemedy, type TopicShape } from "../errors/create-command.ts";
import { addressOf, addressText, type BrokerAddress } from "../../../common/wire/address.ts";
import type { ApiCall } from "../../../common/wire/api-call.ts";
import { ConnectionSecurity } from "../../../common/wire/authentication.ts";
import type { BrokerVersions } from "../../../common/wire/broker-versions.ts";
import {
  clusterOptions,
  type CallOptions,
  type ClientPlatform,
  type ClusterOptions,
  connectCall,
  type ConnectCall,
} from "./cluster-options.ts";
import type { BrokerConnection } from "../../../common/wire/connection.ts";
import { hooksOf, retryLimitsOf, type ConnectionHooks } from "./connection-hooks.ts";
import { closed, ConnectionPool, SHARED_CHANNEL, type Endpoint } from "./connection-pool.ts";
import { Coordinators, type CoordinatorType } from "./coordinators.ts";
import { Deadline } from "./deadline.ts";
import {
  MetadataCache,
  type BrokerMetadata,
  type LeaderAndEpoch,
  type PartitionMetadata,
  type TopicMetadata,
} from "./metadata-cache.ts";
import { LeaderWatch } from "./leader-watch.ts";
import { MetadataRefresher, requestTopics } from "./metadata-refresher.ts";
import { OutageWarnings } from "./outage-warnings.ts";
import { loginIn, type OwnLogin } from "./own-login.ts";

export type { CallOptions, ClientPlatform, ClusterOptions, ConnectCall };
export type { BrokerMetadata, CoordinatorType, LeaderAndEpoch, PartitionMetadata, TopicMetadata };

/**
 * How long `connect` retries addresses where no broker listens, by default: long enough for a broker that starts at the
 * same moment, short enough to report a wrong address soon.
 */
export const CONNECT_PATIENCE_MS = 5_000;
/** Until `connect` logs that no broker answers yet. */
const CONNECT_HINT_AFTER_MS = 1_000;
/** The watch of the leaders has connections of its own, because its short timeout would end other requests too. */
const WATCH_CHANNEL = "leader-watch";
const WATCH_TIMEOUT_MS = 5_000;

export interface CoordinatorOptions {
  /** From {@link Cluster.newChannel}. Default: the shared connection. */
  readonly channel?: string | undefined;
  /** Default `group`. The key of a share coordinator is `group:topicId:partition`. */
  readonly type?: CoordinatorType | undefined;
}

/** The user of a cluster's connections, for the warnings about changes that lock this user out. */
export let ownLoginOf: (cluster: Cluster) => OwnLogin | undefined;

/**
 * A client's view of a cluster: brokers, leaders and coordinators, and the connections to them. Producers, consumers
 * and the admin share one.
 */
export class Cluster {
  readonly platform: ClientPlatform;
  readonly logger: Logger;
  readonly requestTimeoutMs: number;
  /** The rack of this client. */
  readonly rack: string | undefined;
  /** Producers and consumers register their counters here. */
  readonly metrics = new ClientMetrics();
  /** Whether this client talks to controllers, which {@link brokers} then lists (KIP-919). */
  readonly isOfControllers: boolean;
  /** Producers, consumers and members of groups keep the watch running while they work. */
  readonly leaderWatch: LeaderWatch;
  /** What libraries above the client run on it, such as stream programs. Closing the client closes these first. */
  readonly dependents = new Set<{ close(): Promise<void> }>();
  readonly #clientId: string;
  readonly #cache = new MetadataCache();
  readonly #pool: ConnectionPool;
  readonly #refresher: MetadataRefresher;
  readonly #coordinators: Coordinators;
  readonly #reporter: TelemetryReporter;
  readonly #hooks: ConnectionHooks;
  readonly #login: OwnLogin | undefined;
  readonly #outages: OutageWarnings | undefined;
  #channels = 0;
  /** Whether any broker has ever answered, or the client is lazy. If so, silence means an outage and not a wrong address. */
  #isStarted = false;
  #metadataError: unknown;
  #closed = false;

  static {
    ownLoginOf = (cluster) => cluster.#login;
  }

  private constructor(given: ClusterOptions, isOfControllers: boolean) {
    this.isOfControllers = isOfControllers;
    const options = clusterOptions.read(given);
    const { platform, requestTimeoutMs, clientId } = options;
    const hooks = hooksOf(platform);
    this.#hooks = hooks;
    this.#login = loginIn(options);
    this.platform = platform;
    this.logger = loggerOf(options.logger, () => platform.clock.nowMs());
    this.#outages =
      hooks.reportsOutages === true ? undefined : new OutageWarnings(platform.clock, this.logger);
    this.requestTimeoutMs = requestTimeoutMs;
    this.rack = options.rack;
    this.#clientId = clientId;
    this.#pool = new ConnectionPool(options.bootstrap.map(parseAddress), {
      platform,
      clientId,
      requestTimeoutMs,
      security: securityOf(options, hooks),
      observer: hooks.observer,
      metrics: this.metrics,
      idleMaxMs: options.connectionIdleMaxMs,
      clusterId: () => this.#cache.clusterId,
      onLost: (nodeId) => this.#onLost(nodeId),
      onOpened: (address) => this.#outages?.connected(address),
      onUnavailable: (address, startedMs, error) => this.#onUnavailable(address, startedMs, error),
    });
    const connect = (): Promise<BrokerConnection> => this.#anyNode(this.deadline());
    const timeoutMs = (): number => this.#anyBrokerTimeoutMs();
    this.#coordinators = new Coordinators({ clock: platform.clock, connect, timeoutMs });
    this.#refresher = new MetadataRefresher({
      platform,
      logger: this.logger,
      cache: this.#cache,
      ofControllers: isOfControllers,
      timeoutMs,
      maxAgeMs: options.metadataMaxAgeMs,
      rebootstrapTriggerMs: options.rebootstrapTriggerMs,
      connect,
      onLearned: (response) => this.#onLearned(response),
      onFailed: (error) => {
        this.#metadataError = error;
        this.#tell({ kind: "failed", topics: 0, error });
      },
      onRebootstrap: () => this.#rebootstrap(),
    });
    this.leaderWatch = this.#newWatch();
    this.#reporter = new TelemetryReporter({
      platform,
      logger: this.logger,
      metrics: this.metrics,
      rack: options.rack,
      requestTimeoutMs,
      connect,
      openConnection: () => this.#pool.leastLoaded(),
    });
    if (options.pushMetrics) this.metrics.onAdded = () => this.#reporter.start();
  }

  #newWatch(): LeaderWatch {
    return new LeaderWatch({
      clock: this.platform.clock,
      logger: this.logger,
      brokers: () =>
        this.isOfControllers || this.brokers.size < 2
          ? []
          : this.#pool.candidates().flatMap(({ nodeId }) => this.brokers.get(nodeId) ?? []),
      ask: (nodeId) => this.#askForElections(nodeId),
    });
  }

  /** The error of the last request for metadata, if it has failed. */
  get metadataError(): unknown {
    return this.#metadataError;
  }

  /** When a broker last failed to answer in time, by the monotonic clock. */
  get lastSilenceMs(): number {
    return this.#pool.lastSilenceMs;
  }

  async #askForElections(nodeId: number): Promise<MetadataResponse> {
    const deadline = this.deadline({ timeoutMs: WATCH_TIMEOUT_MS });
    const connection = await this.connectionTo(nodeId, deadline, WATCH_CHANNEL);
    const names = this.#cache.topicNames();
    const response = await requestTopics(connection, names, this.bounds(deadline));
    throwOnError(response.errorCode, { api: "Metadata", broker: connection.where });
    const before = [...this.brokers.keys()];
    if (this.#closed || !this.#cache.learnElections(response)) return response;
    this.#pool.setNodes(this.brokers.values());
    for (const broker of before.filter((id) => !this.brokers.has(id))) {
      this.logger.info("a broker has left the cluster, so the client uses the others", { broker });
    }
    return response;
  }

  /** Connects to the first bootstrap address that answers. Throws `BOOTSTRAP_FAILED`. */
  static connect(options: ClusterOptions, call?: ConnectCall): Promise<Cluster> {
    return Cluster.#open(options, call, false);
  }

  /**
   * Like {@link connect}, but for addresses of controllers. They answer some of the admin's calls, even if no
   * broker runs.
   */
  static connectToControllers(options: ClusterOptions, call?: ConnectCall): Promise<Cluster> {
    return Cluster.#open(options, call, true);
  }

  static async #open(
    options: ClusterOptions,
    call: ConnectCall | undefined,
    isOfControllers: boolean,
  ): Promise<Cluster> {
    const bounds = connectCall.read(call);
    const cluster = new Cluster(options, isOfControllers);
    const { lazy = false } = bounds;
    cluster.#isStarted = lazy;
    try {
      await Promise.all([lazy ? undefined : cluster.#firstAnswer(bounds), loadTracing()]);
    } catch (thrown) {
      cluster.close();
      throw thrown;
    }
    return cluster;
  }

  /** Retries until a broker answers. {@link ConnectionPool} pauses between the attempts. */
  async #firstAnswer({ timeoutMs, signal, patienceMs }: ConnectCall): Promise<void> {
    const { clock } = this.platform;
    const beganMs = clock.monotonicMs();
    const deadline = this.deadline({ timeoutMs, signal });
    const untilMs = patienceMs ?? timeoutMs ?? CONNECT_PATIENCE_MS;
    let unanswered: KafkaError | undefined;
    let isHinted = false;
    for (let attempts = 1; ; attempts++) {
      try {
        if (this.#hooks.connectsOnce === true) await this.#askEachAddress(deadline);
        else await this.metadataOf([], { timeoutMs: deadline.remainingMs(), signal });
        return;
      } catch (thrown) {
        const triedMs = clock.monotonicMs() - beganMs;
        const isUnanswered = thrown instanceof KafkaError && thrown.code === "BOOTSTRAP_FAILED";
        if (isUnanswered) unanswered = thrown;
        const isTime = thrown instanceof KafkaError && thrown.code === "TIMED_OUT";
        if (!isUnanswered && !(isTime && unanswered !== undefined)) throw thrown;
        if (isTime || triedMs >= untilMs) throw neverAnswered(unanswered!, attempts, triedMs);
        if (isHinted || triedMs < CONNECT_HINT_AFTER_MS) continue;
        isHinted = true;
        const forSeconds = Math.ceil((untilMs - triedMs) / 1000);
        this.logger.warn(`${thrown.message}; trying again for ${forSeconds} s`);
      }
    }
  }

  /** Requests the first metadata, with at most as many attempts as there are bootstrap addresses. */
  async #askEachAddress(deadline: Deadline): Promise<void> {
    for (let left = this.#pool.bootstrapCandidates().length; ; left--) {
      try {
        await deadline.within(this.#refresher.ask([]));
        return;
      } catch (thrown) {
        if (left <= 1 || !isRetriableError(thrown) || deadline.remainingMs() === 0) throw thrown;
      }
    }
  }

  /** The name of this client in the logs and quotas of brokers. */
  get clientId(): string {
    return this.#clientId;
  }

  /** The id of the cluster; `null` if the brokers have none. */
  get clusterId(): string | null {
    return this.#cache.clusterId;
  }

  get controllerId(): number {
    return this.#cache.controllerId;
  }

  /** The brokers of the last metadata, by id. */
  get brokers(): ReadonlyMap<number, BrokerMetadata> {
    return this.#cache.brokers;
  }

  /** The API versions of the brokers, for choices before connecting; `undefined` before the first response. */
  get versions(): BrokerVersions | undefined {
    return this.#pool.anyVersions();
  }

  deadline({ timeoutMs, signal }: CallOptions = {}): Deadline {
    const { clock, random } = this.platform;
    const limits = retryLimitsOf(this.platform, timeoutMs);
    return new Deadline(clock, timeoutMs ?? this.requestTimeoutMs, signal, random, limits);
  }

  /** Sends a request to any broker. The request must not change anything. */
  async ask<Req extends Fields, Res extends Fields>(
    call: ApiCall<Req, Res>,
    body: InputOf<Message<Req>>,
    deadline: Deadline,
  ): Promise<ValueOf<Message<Res>>> {
    const connection = await this.anyConnection(deadline);
    return connection.request(call, body, this.anyBrokerBounds(deadline));
  }

  /**
   * The timeout and signal of a request that any broker can answer. The default is half of the request timeout, so
   * that one silent broker does not use up all the time.
   */
  anyBrokerBounds(deadline: Deadline): ReturnType<Cluster["bounds"]> {
    const bounds = this.bounds(deadline);
    return { ...bounds, timeoutMs: Math.min(bounds.timeoutMs, this.#anyBrokerTimeoutMs()) };
  }

  #anyBrokerTimeoutMs(): number {
    return this.brokers.size > 1 ? Math.ceil(this.requestTimeoutMs / 2) : this.requestTimeoutMs;
  }

  /** The timeout and signal of one request within a deadline. */
  bounds(deadline: Deadline): { readonly timeoutMs: number; readonly signal?: AbortSignal } {
    const timeoutMs = Math.min(this.requestTimeoutMs, Math.max(1, deadline.remainingMs()));
    return { timeoutMs, ...(deadline.signal === undefined ? {} : { signal: deadline.signal }) };
  }

  /**
   * Requests metadata of topics by name, or of all for `null`. A topic that does not exist has its error code. Creates
   * topics only if `create` is set.
   */
  async metadataOf(
    topics: readonly string[] | null,
    options: CallOptions & { readonly create?: boolean } = {},
  ): Promise<readonly TopicMetadata[]> {
    const deadline = this.deadline(options);
    const response = await deadline.retry(() => {
      if (this.#closed) throw closed();
      return deadline.within(this.#refresher.ask(topics, options.create));
    });
    if (topics === null) return response.topics;
    const byName = new Map(response.topics.map((topic) => [topic.name, topic]));
    return [...new Set(topics)].flatMap((name) => byName.get(name) ?? []);
  }

  /**
   * The metadata of a topic that has leaders, from the cache unless it may be outdated. Throws
   * UNKNOWN_TOPIC_OR_PARTITION, not retriable, if the topic does not exist.
   */
  async topic(
    name: string,
    options: CallOptions & {
      readonly create?: boolean;
      /** The remedy for a missing topic creates it like this. */
      readonly declared?: TopicShape | undefined;
    } = {},
  ): Promise<TopicMetadata> {
    const known = this.#cache.freshTopic(name);
    if (known !== undefined && hasLeader(known)) return known;
    const deadline = this.deadline(options);
    return deadline.retry(async () => {
      const bounds = { ...options, timeoutMs: deadline.remainingMs() };
      const [topic] = await this.metadataOf([name], bounds);
      const code = topic?.errorCode ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      if (code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && options.create !== true) {
        throw unknownTopic(options.declared ?? { name });
      }
      const needs = { topic: options.create === true ? "describe,create" : "describe" };
      throwOnError(code, { topic: name, needs });
      const learned = this.#cache.freshTopic(name) ?? topic!;
      if (hasLeader(learned)) return learned;
      throw brokerError(ErrorCode.LEADER_NOT_AVAILABLE, { topic: name });
    });
  }

  /** Asks one broker for a topic. Resolves with true, and caches the topic, if that broker knows it. */
  async findTopicAt(nodeId: number, name: string, options: CallOptions): Promise<boolean> {
    const deadline = this.deadline(options);
    const connection = await this.connectionTo(nodeId, deadline);
    return this.#refresher.askFor(connection, name, this.bounds(deadline));
  }

  /** The cached leader of a partition, unless it may be outdated. */
  knownLeaderOf(topic: string, partition: number): number | undefined {
    return this.#cache.knownLeaderOf(topic, partition);
  }

  /** The cached metadata of a topic. Its leaders may be outdated. */
  knownTopic(name: string): TopicMetadata | undefined {
    return this.#cache.topic(name);
  }

  /** The cached metadata of the topic with this id. */
  topicById(id: Uuid): TopicMetadata | undefined {
    return this.#cache.topicById(id);
  }

  /** The cached leader of a partition and its epoch. Both may be outdated. */
  leaderAndEpoch(topic: string, partition: number): LeaderAndEpoch | undefined {
    return this.#cache.partition(topic, partition);
  }

  /**
   * Accepts a leader from a response other than Metadata (KIP-951: `currentLeader` and `nodeEndpoints`), which
   * saves a refresh.
   *
   * @returns whether the leader is newer than the cached one
   */
  learnLeader(
    topic: string,
    partition: number,
    leader: LeaderAndEpoch,
    endpoints: readonly BrokerMetadata[] = [],
  ): boolean {
    if (!this.#cache.learnLeader(topic, partition, leader)) return false;
    const found = endpoints.find(({ nodeId }) => nodeId === leader.leaderId);
    if (found !== undefined) {
      this.#cache.learnBroker(found);
      this.#pool.setNode(found);
    }
    if (metadataChannel.hasSubscribers) {
      this.#tell({ kind: "leader-learned", topics: 1, partition: { topic, partition } });
    }
    return true;
  }

  /** The leader of a partition. Throws a retriable error while it has none. */
  async leaderOf({ topic, partition }: TopicPartition, options: CallOptions = {}): Promise<number> {
    await this.topic(topic, options);
    const found = this.#cache.partition(topic, partition);
    if (found === undefined) {
      throw brokerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, { topic, partition });
    }
    if (found.leaderId < 0) throw brokerError(ErrorCode.LEADER_NOT_AVAILABLE, { topic, partition });
    return found.leaderId;
  }

  /** Marks cached metadata as outdated if the error shows it to be wrong, so that the next call requests it again. */
  forget(thrown: unknown): void {
    // The broker that is asked again may be the one whose metadata is outdated.
    this.leaderWatch.extend(this.platform.clock.monotonicMs());
    if (!(thrown instanceof KafkaError)) {
      if (isRetriableError(thrown)) this.#cache.markAllStale();
      return;
    }
    const { errorCode, context } = thrown;
    this.#forgetCoordinator(thrown);
    if (errorCode === undefined) {
      if (!thrown.retriable) return;
      if (context.topic === undefined) this.#cache.markAllStale(context.nodeId);
      else this.#cache.markStale(context.topic, context.partition);
      return;
    }
    if (!isStaleMetadata(errorCode)) return;
    if (context.topic === undefined) this.#cache.markAllStale();
    else if (isGone(errorCode)) this.#cache.forgetTopic(context.topic);
    else this.#cache.markStale(context.topic, context.partition);
  }

  #forgetCoordinator({ errorCode, retriable, context }: KafkaError): void {
    const isElsewhere =
      errorCode === undefined
        ? retriable
        : errorCode === ErrorCode.NOT_COORDINATOR ||
          errorCode === ErrorCode.COORDINATOR_NOT_AVAILABLE;
    if (!isElsewhere) return;
    const { group, transactionalId } = context;
    if (group !== undefined) {
      this.#coordinators.forget("group", group);
      this.#coordinators.forget("share", group);
    }
    if (transactionalId !== undefined) this.#coordinators.forget("transaction", transactionalId);
  }

  /**
   * Names a separate connection to each broker. A broker works on one request of a connection at a time, so requests
   * that wait there (Fetch, JoinGroup) would hold up others.
   */
  newChannel(purpose: string): string {
    this.#channels++;
    return `${purpose}-${this.#channels}`;
  }

  /** The open connection to a broker, if there is one. */
  openConnectionTo(nodeId: number, channel = SHARED_CHANNEL): BrokerConnection | undefined {
    return this.#pool.node(nodeId)?.open(channel);
  }

  /** Closes the connection of a channel to this broker, even if it is still being opened. */
  closeConnectionTo(nodeId: number, channel: string): void {
    const endpoint = this.#pool.node(nodeId);
    if (endpoint !== undefined) this.#pool.closeChannel(endpoint, channel);
  }

  /** Connects to a broker by id, on the shared connection or on one of {@link newChannel}. */
  connectionTo(
    nodeId: number,
    deadline: Deadline,
    channel = SHARED_CHANNEL,
  ): Promise<BrokerConnection> {
    if (this.#closed) return Promise.reject(closed());
    const endpoint = this.#pool.node(nodeId);
    if (endpoint === undefined) {
      const message = `broker ${nodeId} is not among the live brokers`;
      return Promise.reject(clientError("CONNECTION_CLOSED", message, { context: { nodeId } }));
    }
    return this.#pool.connect(endpoint, channel, deadline);
  }

  /**
   * Connects to any broker: preferably on the open connection with the fewest requests, else to known brokers, then to
   * the bootstrap addresses (KIP-899). Throws `BOOTSTRAP_FAILED` if no broker ever answered.
   */
  anyConnection(deadline: Deadline): Promise<BrokerConnection> {
    // Controllers of Apache Kafka forward nothing.
    const isActiveKnown = this.isOfControllers && this.brokers.has(this.controllerId);
    return isActiveKnown ? this.connectionTo(this.controllerId, deadline) : this.#anyNode(deadline);
  }

  async #anyNode(deadline: Deadline): Promise<BrokerConnection> {
    if (this.#closed) throw closed();
    const open = this.#pool.leastLoaded();
    if (open !== undefined) return open;
    const attempt = new Attempt();
    const known = this.#pool.candidates();
    const connection = await this.#firstOf(known, deadline, attempt);
    if (connection !== undefined) return connection;
    deadline.check(attempt.cause);
    if (known.length > 0 && known.every(({ failures }) => failures > 0)) this.#rebootstrap();
    if (this.#isStarted && this.#hooks.bootstrap !== undefined) {
      const addresses = await deadline.within(this.#hooks.bootstrap());
      if (addresses !== undefined) this.#pool.setBootstrap(addresses.map(parseAddress));
    }
    const first = this.#pool
      .bootstrapCandidates(this.#hooks.keepsBootstrapOrder)
      .filter(({ address }) => !attempt.tried.has(addressText(address)));
    const bootstrapped = await this.#firstOf(first, deadline, attempt);
    if (bootstrapped !== undefined) return bootstrapped;
    throw attempt.failure(this.#isStarted);
  }

  async #firstOf(
    endpoints: readonly Endpoint[],
    deadline: Deadline,
    attempt: Attempt,
  ): Promise<BrokerConnection | undefined> {
    for (const endpoint of endpoints) {
      deadline.check(attempt.cause);
      try {
        return await this.#pool.connect(endpoint, SHARED_CHANNEL, deadline);
      } catch (thrown) {
        if (this.#closed) throw closed();
        if (thrown instanceof KafkaError && thrown.code === "CANCELLED") throw thrown;
        attempt.failed(endpoint.address, thrown);
      }
    }
    return undefined;
  }

  /** Connects to the controller, or to any broker if it is not known: brokers forward requests. */
  controllerConnection(deadline: Deadline): Promise<BrokerConnection> {
    return this.brokers.has(this.controllerId)
      ? this.connectionTo(this.controllerId, deadline)
      : this.anyConnection(deadline);
  }

  /**
   * Connects to the coordinator of a group, a transactional id or a share partition. {@link forget} removes it from the
   * cache.
   */
  async coordinatorOf(
    key: string,
    deadline: Deadline,
    { channel = SHARED_CHANNEL, type = "group" }: CoordinatorOptions = {},
  ): Promise<BrokerConnection> {
    try {
      return this.connectionTo(
        await this.coordinatorNodeOf(key, deadline, type),
        deadline,
        channel,
      );
    } catch (thrown) {
      // The callers are members of groups and transactional producers, which need more than the lookup does.
      throw refusalOf({ needs: { group: "read", txn: "write" } }, thrown);
    }
  }

  /**
   * The id of the broker that coordinates a group, a transactional id or a share partition. Calls at the same time
   * share a request.
   */
  async coordinatorNodeOf(
    key: string,
    deadline: Deadline,
    type: CoordinatorType = "group",
  ): Promise<number> {
    if (this.#closed) throw closed();
    const known = this.#coordinators.known(type, key);
    if (known !== undefined && this.#pool.node(known) !== undefined) return known;
    const found = await deadline.within(this.#coordinators.find(type, key));
    // The coordinator may be a new broker that is not in the metadata yet.
    if (this.#pool.node(found.nodeId) === undefined) this.#pool.setNode(found);
    return found.nodeId;
  }

  /** The id under which brokers know this client's metrics (KIP-714); the zero uuid before they assign one. */
  get clientInstanceId(): Uuid {
    return this.#reporter.clientInstanceId;
  }

  /** Pushes the last metrics if brokers want them, then closes. Never rejects; takes a second at most. */
  async shutdown(): Promise<void> {
    await this.#reporter.close();
    this.close();
  }

  /** Closes all connections at once. Pending calls are rejected. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#reporter.stop();
    this.#refresher.close();
    this.leaderWatch.close();
    this.#pool.close();
  }

  #onLearned(response: MetadataResponse): void {
    this.#isStarted = true;
    this.#metadataError = undefined;
    this.#pool.setNodes(this.#cache.brokers.values());
    this.#outages?.learned(response);
    this.#tell({ kind: "updated", topics: response.topics.length });
  }

  /** Until the first response, `connect` warns or fails itself. */
  #onUnavailable(address: BrokerAddress, startedMs: number, error: unknown): void {
    if (this.#closed || !this.#isStarted) return;
    this.#outages?.notConnected(address, startedMs, failureText(address, error));
  }

  /** Other brokers may lead the partitions and coordinate the groups of a lost broker. */
  #onLost(nodeId: number): void {
    if (this.#closed) return;
    this.#coordinators.forgetNode(nodeId);
    this.#refresher.soon();
  }

  /** Forgets all brokers, so that the next request goes to the bootstrap addresses. */
  #rebootstrap(): void {
    if (this.#closed) return;
    this.logger.debug("no known broker responds, trying the bootstrap addresses again");
    this.#cache.forgetBrokers();
    this.#coordinators.forgetAll();
    this.#pool.forgetNodes();
    this.#tell({ kind: "rebootstrapped", topics: 0 });
  }

  #tell(event: Pick<MetadataEvent, "kind" | "topics" | "partition" | "error">): void {
    if (!metadataChannel.hasSubscribers) return;
    const { clientId, clusterId, brokers } = this;
    metadataChannel.publish({ clientId, clusterId, brokers: brokers.size, ...event });
  }
}

/** Reads `host:port`, `[::1]:port`, or a host alone for port 9092. Throws `INVALID_ADDRESS`. */
export function parseAddress(text: string): BrokerAddress {
  const address = addressOf(text);
  if (address !== undefined) return address;
  const isPort = /^\d+$/.test(text.trim());
  throw clientError("INVALID_ADDRESS", `"${text}" is not a broker address`, {
    remedy: isPort
      ? `Write localhost:${text.trim()} if that is the port.`
      : "Give it as host:port, several of them separated by commas.",
  });
}

function securityOf(options: ClusterOptions, hooks: ConnectionHooks): ConnectionSecurity {
  try {
    return new ConnectionSecurity(options, options.platform, hooks.login);
  } catch (thrown) {
    throw thrown instanceof WireError ? kafkaErrorOf(thrown) : thrown;
  }
}

/** The addresses that were tried for one connection, with their errors. */
class Attempt {
  readonly tried = new Set<string>();
  readonly #failures = new Set<string>();
  readonly #thrown: unknown[] = [];
  cause: unknown;

  failed(address: BrokerAddress, thrown: unknown): void {
    this.tried.add(addressText(address));
    this.#failures.add(failureText(address, thrown));
    this.#thrown.push(thrown);
    this.cause = thrown;
  }

  /** A cluster that answered before may come back, so the error is retriable then. */
  failure(isStarted: boolean): unknown {
    const refusal = this.#thrown.find(isRefused);
    if (refusal !== undefined) return refusal;
    if (this.#thrown.length === 1 && !isRetriableError(this.cause)) return this.cause;
    const message = `no broker answers: ${[...this.#failures].join("; ")}`;
    const code = isStarted ? "CONNECTION_CLOSED" : "BOOTSTRAP_FAILED";
    return clientError(code, message, { cause: this.cause });
  }
}

/** Whether TLS or credentials are wrong: retries do not help, and the other brokers will refuse them as well. */
function isRefused(thrown: unknown): boolean {
  return thrown instanceof AuthenticationError && !thrown.retriable;
}

/** The error of the last attempt to connect, with the number of attempts and the time. */
function neverAnswered(error: KafkaError, attempts: number, triedMs: number): KafkaError {
  if (attempts === 1) return error;
  const message = `${error.message} (${attempts} attempts in ${(triedMs / 1000).toFixed(1)} s)`;
  return clientError("BOOTSTRAP_FAILED", message, { cause: error.cause });
}

function hasLeader({ partitions }: TopicMetadata): boolean {
  return partitions.some(({ leaderId }) => leaderId >= 0);
}

function isGone(errorCode: number): boolean {
  return (
    errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION ||
    errorCode === ErrorCode.UNKNOWN_TOPIC_ID ||
    errorCode === ErrorCode.INCONSISTENT_TOPIC_ID
  );
}

/** The error for a topic that does not exist. Not retriable, because that would not create it. */
function unknownTopic(declared: TopicShape): KafkaError {
  const topic = declared.name;
  return kafkaError(`there is no topic ${topic}`, {
    code: "UNKNOWN_TOPIC_OR_PARTITION",
    errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    retriable: false,
    context: { topic },
    remedy: missingTopicRemedy(declared),
  });
}

function failureText(address: BrokerAddress, thrown: unknown): string {
  const where = addressText(address);
  const cause = thrown instanceof KafkaError ? (thrown.cause ?? thrown) : thrown;
  const code = cause instanceof Error && "code" in cause ? String(cause.code) : "";
  if (code === "ECONNREFUSED") return `nothing listens at ${where}`;
  if (code === "ENOTFOUND" || code === "EAI_AGAIN") return `the name ${address.host} is not known`;
  if (!(thrown instanceof Error)) return where;
  const lacksAddress = code === "TIMED_OUT" && !thrown.message.includes(where);
  return lacksAddress ? `${where} did not answer in time` : thrown.message;
}
