import { checkRestoreMarks } from "../backup/restore/directory-marks.ts";
import { Broker } from "../broker/broker.ts";
import { InternalTopicLog } from "../broker/partition/coordinator-log.ts";
import { LeaderLease } from "../broker/partition/leader-lease.ts";
import { authorizedRoute } from "../broker/authorization/authorized-route.ts";
import { routes } from "../broker/handlers.ts";
import type { ListenerKind, Route } from "../broker/handlers/route.ts";
import {
  GROUP_METADATA_TOPIC,
  TRANSACTION_STATE_TOPIC,
} from "../broker/metadata/internal-topics.ts";
import { sendMarker } from "../broker/transactions/write-marker.ts";
import type { BrokerConfig } from "../config/broker-config.ts";
import {
  enabledMechanisms,
  plainUsers,
  usesSasl,
  usesTls,
} from "../config/security/listener-security.ts";
import { principalMapping } from "../config/security/principal-mapping.ts";
import {
  isWholeCluster,
  nodeListeners,
  otherControllerAddresses,
  SECURITY_PROTOCOLS,
  type Listener as ListenerSetting,
  type NodeListeners,
  type SecurityProtocol,
} from "../config/listeners.ts";
import { tieringConfigOf } from "../config/tiering/tiering-config.ts";
import { logConfigOf } from "../config/log-config.ts";
import {
  bootstrapContent,
  writeBootstrapSnapshot,
  type InitialQuorum,
} from "../controller/format.ts";
import { assert } from "../core/assert.ts";
import { MoldauError } from "../core/errors.ts";
import { TransactionCoordinator } from "../coordinator/transaction/transaction-coordinator.ts";
import { transactionSettingsOf } from "../coordinator/transaction/transaction-settings.ts";
import { groupCoordinatorSettingsOf } from "../coordinator/group/group-coordinator-settings.ts";
import { GroupCoordinator } from "../coordinator/group/group-coordinator.ts";
import { ConfigResourceType, scramKey, type EndpointImage } from "../metadata/image.ts";
import type { Clock } from "../platform/clock.ts";
import type { Platform } from "../platform/platform.ts";
import { randomUuid } from "../platform/random.ts";
import type { VoterEndpoint } from "../raft/voters/voter-set.ts";
import { scramMechanisms } from "../security/sasl/scram-mechanisms.ts";
import type { FormatOptions } from "../storage/directories/log-directories.ts";
import type { ConfigLookup } from "../storage/directories/log-folders.ts";
import { LogManager } from "../storage/log-manager.ts";
import { storageSettingsOf } from "../storage/storage-settings.ts";
import type { Logger } from "../logging/logger.ts";
import type { StandardAuthorizer } from "../security/authorizer/standard-authorizer.ts";
import { followAcls, authorizerOf } from "./security/node-authorizer.ts";
import { Acceptor, UNREAD_ANSWERS_MS_MAX, UNREAD_RECORDS_MS_MAX } from "./connections/acceptor.ts";
import { ConnectionFiles } from "./connections/connection-files.ts";
import type { FrameHandler } from "./connections/connection.ts";
import { ConnectionGate } from "./connections/connection-gate.ts";
import { ConnectionRates } from "./connections/connection-rates.ts";
import { connectionBoundsOf, ConnectionLimits } from "./connections/connection-limits.ts";
import { brokerQuestions } from "./broker-questions.ts";
import { makeDispatcher } from "./dispatch.ts";
import { tokenVerifierOf } from "./security/listener-tokens.ts";
import { refusedCertificates, renewOwnConnections } from "./security/certificate-changes.ts";
import { certificateEnds } from "./security/certificate-ends.ts";
import { refuseTieredDirectories, refuseTieredLogs } from "./tiered-topics.ts";
import { ListenerTls } from "./security/listener-tls.ts";
import { SaslAuthenticator } from "./security/sasl-authenticator.ts";
import { nodeSecurityOf, type NodeSecurity } from "./security/node-security.ts";
import { joinNotice } from "./join-notice.ts";
import { loadTiering, type NodeTiering } from "./load-tiering.ts";
import { NodeRoles } from "./node-roles.ts";
import type { NodePhase, NodeState } from "./node-state.ts";
import { brokerWatchOf, otherControllersOf } from "./other-controllers.ts";
import { controllerAdminRoutes } from "./controller-admin-routes.ts";
import { controllerRoutes } from "./controller-routes.ts";
import { electionRoutes, metadataLogRoutes } from "./quorum-routes.ts";
import { ReceiveBuffers } from "./connections/receive-buffers.ts";
import { TokenCredentials } from "./security/token-credentials.ts";
import { UnreadAnswers } from "./connections/unread-answers.ts";
import { RepeatedLines } from "./repeated-lines.ts";
import { RequestMetrics } from "./request-metrics.ts";
import { refuseEarlyRequests } from "./security/early-requests.ts";
import { ProtectionGuard, type ProtectionOverride } from "./security/protection-guard.ts";
import { startCoordinators } from "./start-coordinators.ts";

/** Bound on incomplete requests if `queued.max.request.bytes` sets none. */
const REQUEST_BYTES_MAX = 256 * 1024 * 1024;
/** How long a stopping node waits until the last responses are made and sent. */
const DRAIN_MAX_MS = 300;
/** How long it then waits for clients to close their connections. */
const CLOSING_MAX_MS = 50;
const DRAIN_CHECK_MS = 5;
/** After this time of waiting for the other nodes of the cluster, the log says so. */
const JOIN_NOTICE_MS = 5000;

export interface NodeOptions {
  readonly platform: Platform;
  readonly config: BrokerConfig;
  readonly logger: Logger;
  /**
   * The id of a new cluster, if the directories are empty (`CLUSTER_ID`). Default: a random one. Nodes of a larger
   * cluster need the same id, so they have no default.
   */
  readonly clusterId?: string;
  /** The node has failed and stops; acknowledged records are safe. Default: throws the error. */
  readonly onFatal?: (error: Error) => void;
  /** The node has all its parts, and goes on to join its quorum. For probes and metrics during the start. */
  readonly onOpen?: (node: RunningNode) => void;
  /** Runs while only the listeners without SASL answer, so that it can store the first users. */
  readonly beforeLogins?: ((node: RunningNode) => Promise<void>) | undefined;
  /** Without it the node refuses to start with less protection than its data had. */
  readonly protectionOverride?: ProtectionOverride | undefined;
  /** Groups remove a member soon after its connections close, as under `moldau dev`. */
  readonly removesDisconnected?: boolean;
  /** Aborts the start. Has no effect once the node runs. */
  readonly signal?: AbortSignal;
  /** Replaces handlers, so that a test kit can answer with errors. */
  readonly replaceRoute?: (route: Route) => Route;
}

/** An open listener. */
export interface OpenListener {
  readonly name: string;
  readonly kind: ListenerKind;
  readonly host: string;
  readonly port: number;
  readonly protocol: SecurityProtocol;
}

/** What a node knows of the leader of its quorum. */
export interface QuorumStatus {
  readonly isLeader: boolean;
  readonly leaderId: number | undefined;
  readonly epoch: number;
}

/** A running node. */
export interface RunningNode {
  readonly nodeId: number;
  readonly clusterId: string;
  /** The address of the first listener for clients. */
  readonly host: string;
  readonly port: number;
  readonly listeners: readonly OpenListener[];
  readonly broker: Broker;
  readonly quorum: QuorumStatus;
  readonly state: NodeState;
  readonly metrics: RequestMetrics;
  /** `undefined` if every client may do everything. */
  readonly authorizer: StandardAuthorizer | undefined;
  /** Open connections of all listeners. */
  readonly connectionCount: number;
  /**
   * Answers the received requests, moves leaderships, writes checkpoints and the mark of a clean shutdown, and
   * releases the directories. Later calls return the same promise. It rejects if the shutdown was not clean;
   * everything is released then too.
   */
  close(): Promise<void>;
}

/**
 * Starts a node: locks its directories, opens its listeners, replays the metadata log, registers the broker,
 * loads its logs, unfences it, and serves requests. A start that fails leaves nothing open.
 *
 * @throws MoldauError for a directory, port or file that can't be used; `START_ABORTED` after the signal
 */
export async function startNode(options: NodeOptions): Promise<RunningNode> {
  const { platform, config, clusterId } = options;
  const mayBeRestored =
    clusterId !== undefined && !isWholeCluster(config) && tieringConfigOf(config) !== undefined;
  const node = new Node(
    mayBeRestored
      ? {
          ...options,
          clusterId: await (
            await loadTiering(platform.clock)
          ).clusterIdToFormat(options, clusterId),
        }
      : options,
  );
  try {
    await node.start();
    return node;
  } catch (error) {
    await node.letGo();
    // A failed metadata log makes later steps of the start fail too.
    throw node.failure ?? error;
  }
}

class Node implements RunningNode {
  readonly nodeId: number;
  readonly metrics = new RequestMetrics();
  readonly #options: NodeOptions;
  readonly #logManager: LogManager;
  readonly #acceptors: { readonly acceptor: Acceptor; readonly listener: OpenListener }[] = [];
  readonly #buffers: ReceiveBuffers;
  readonly #answers: UnreadAnswers;
  readonly #files: ConnectionFiles;
  readonly #lines: RepeatedLines;
  readonly #rates: ConnectionRates;
  readonly #protection: ProtectionGuard;
  readonly authorizer: StandardAuthorizer | undefined;
  /** The certificates of the connections that this node opens. */
  #ownTls: readonly ListenerTls[] = [];
  #roles: NodeRoles | undefined;
  #broker: Broker | undefined;
  #phase: NodePhase = "joining";
  #closing: Promise<void> | undefined;
  /** Why the node can't go on. */
  failure: Error | undefined;
  /** Advertised for listeners without a host. */
  #hostName = LOCAL_HOST;

  constructor(options: NodeOptions) {
    const { config, platform, logger } = options;
    this.#options = options;
    this.nodeId = config.nodeId;
    const { clock } = platform;
    this.#buffers = new ReceiveBuffers({ maxBytes: requestBytesMax(config), clock });
    this.#rates = new ConnectionRates({ config, clock, image: () => this.#broker?.image });
    this.#protection = new ProtectionGuard(options);
    this.#files = new ConnectionFiles(platform.disk);
    this.#answers = new UnreadAnswers({
      clock,
      onShort: () => {
        for (const { acceptor } of this.#acceptors) acceptor.closeUnread(UNREAD_ANSWERS_MS_MAX);
      },
    });
    this.#lines = new RepeatedLines(logger.child({ module: "server" }), clock);
    this.authorizer = authorizerOf(config, logger, this.#lines);
    config.onChange(() => this.#logManager.update(storageSettingsOf(config)));
    if (tieringConfigOf(config) === undefined)
      refuseTieredDirectories(platform.disk, storageSettingsOf(config));
    const changesBucket = tieringConfigOf(config)?.isReadOnly === false;
    checkRestoreMarks(platform.disk, storageSettingsOf(config).metadataLogDir, changesBucket);
    this.#logManager = LogManager.open({
      platform,
      logger: logger.child({ module: "storage" }),
      settings: storageSettingsOf(config),
      nodeId: this.nodeId,
      format: formatOptions(options),
      onDirectoryFailure: (directory) => {
        this.#roles?.lifecycle?.directoryFailed().catch((error: unknown) => {
          // The metadata log may be in the same directory; then the node stops anyway.
          if (this.#closing !== undefined) return;
          logger.error(`the controller does not know yet that ${directory.path} is offline`, {
            error,
          });
        });
      },
    });
  }

  get clusterId(): string {
    return this.#logManager.clusterId;
  }

  get broker(): Broker {
    if (this.#broker === undefined) throw new Error("the node has not started");
    return this.#broker;
  }

  get quorum(): QuorumStatus {
    return this.state.roles.quorum.driver;
  }

  get state(): NodeState {
    if (this.#roles === undefined) throw new Error("the node has not started");
    return {
      phase: () => (this.#closing === undefined ? this.#phase : "stopping"),
      config: this.#options.config,
      logManager: this.#logManager,
      roles: this.#roles,
      broker: this.broker,
      certificateEnds: () =>
        certificateEnds([...this.#acceptors.map(({ acceptor }) => acceptor.tls), ...this.#ownTls]),
      connectionCounts: () =>
        new Map(this.#acceptors.map((one) => [one.listener.name, one.acceptor.connectionCount])),
    };
  }

  get listeners(): readonly OpenListener[] {
    return this.#acceptors.map(({ listener }) => listener);
  }

  get connectionCount(): number {
    return this.#acceptors.reduce((sum, { acceptor }) => sum + acceptor.connectionCount, 0);
  }

  get host(): string {
    return this.#firstListener.host;
  }

  get port(): number {
    return this.#firstListener.port;
  }

  get #firstListener(): OpenListener {
    const first = this.listeners.find(({ kind }) => kind === "broker") ?? this.listeners[0];
    if (first === undefined) throw new Error("the node has no listener");
    return first;
  }

  async start(): Promise<void> {
    const { config } = this.#options;
    const settings = nodeListeners(config);
    this.#checkAborted();
    this.#protection.checkRecord();
    await this.#listen(settings.brokers, "broker");
    await this.#listen(settings.controllers, "controller");
    this.#checkAborted();
    const isNameless = ({ host }: { readonly host: string }): boolean => host === "";
    if (settings.advertised.some(isNameless) || settings.advertisedControllers.some(isNameless)) {
      this.#hostName = (await this.#options.platform.network.hostName?.()) ?? LOCAL_HOST;
    }
    this.#checkAborted();
    const tiering = tieringConfigOf(config) && (await loadTiering(this.#options.platform.clock));
    const security = await nodeSecurityOf(this.#options.platform, config);
    this.#checkAborted();
    const { platform, logger } = this.#options;
    this.#ownTls = renewOwnConnections(security, { ...platform, config, logger });
    const roles = this.#startRoles(settings, security);
    if (this.authorizer !== undefined) followAcls(this.authorizer, roles.quorum);
    this.#roles = roles;
    this.#protection.watchRegistrations(roles);
    const { quorum } = roles;
    const broker = this.#makeBroker(roles, security, tiering);
    this.#broker = broker;
    this.#options.onOpen?.(this);
    if (!roles.isOnlyController) {
      // The wait for the others may be long, and has elections.
      this.#logManager.reserveSpace();
      this.#serve(broker, "controller");
      await this.#joinCluster(roles);
    }
    try {
      this.#protection.checkClusterAndRecord(quorum.head);
    } catch (error) {
      await this.#protection.restoreRegistration(roles);
      throw error;
    }
    broker.fetchMemory.whenShort(() => {
      for (const { acceptor } of this.#acceptors) acceptor.closeUnread(UNREAD_RECORDS_MS_MAX);
    });
    broker.applyBrokerConfigs(quorum.head);
    this.#phase = "loading";
    await this.#loadLogs(quorum);
    this.#checkAborted();
    if (roles.lifecycle?.withdrawCleanStop(platform.random)) await this.#joinCluster(roles);
    startCoordinators(broker, config, quorum.head);
    quorum.onMetadata((image, delta) => broker.onMetadata(image, delta));
    if (broker.tiering !== undefined) await broker.tiering.ownership?.start();
    this.#phase = "unfencing";
    await roles.lifecycle?.unfence();
    await broker.replicas.settled();
    this.#checkAborted();
    this.#serve(broker, "broker", (listener) => !usesSasl(listener));
    if (roles.isOnlyController) this.#serve(broker, "controller");
    if (this.#options.beforeLogins !== undefined) await this.#options.beforeLogins(this);
    this.#serve(broker, "broker", usesSasl);
    broker.backup?.start();
    this.#phase = "serving";
    this.#protection.watchAcls(quorum, (error) => {
      if (this.#closing === undefined) this.#fail(error);
    });
  }

  /** Opens the logs of the partitions that the metadata assign to this node. */
  #loadLogs(quorum: NodeRoles["quorum"]): Promise<void> {
    const { config } = this.#options;
    if (this.broker.tiering === undefined)
      refuseTieredLogs(this.#options.platform.disk, storageSettingsOf(config), quorum.head);
    const configOf: ConfigLookup = ({ topic, partition, topicId }) => {
      this.#checkAborted();
      const known = quorum.head.topicById(topicId);
      const replicas = known?.partitions[partition]?.replicas ?? [];
      if (known?.name !== topic || !replicas.includes(this.nodeId)) return undefined;
      return logConfigOf(config, quorum.head.configsOf(ConfigResourceType.TOPIC, topic));
    };
    return this.#logManager.loadLogs(configOf, ({ topic, partition }) => {
      const state = quorum.head.partition(topic, partition);
      return state?.directories[state.replicas.indexOf(this.nodeId)];
    });
  }

  /** Waits for the other nodes, and ends with the signal of the start. */
  async #joinCluster(roles: NodeRoles): Promise<void> {
    const { signal } = this.#options;
    const stop = (): void => roles.lifecycle?.stop();
    signal?.addEventListener("abort", stop);
    const { platform, logger, config } = this.#options;
    const notice = platform.clock.setTimer(JOIN_NOTICE_MS, () =>
      logger.warn(joinNotice(config, roles.quorum)),
    );
    try {
      await roles.join();
    } finally {
      notice.cancel();
      signal?.removeEventListener("abort", stop);
    }
    this.#checkAborted();
  }

  #serve(broker: Broker, kind: ListenerKind, isChosen?: (listener: OpenListener) => boolean): void {
    for (const { acceptor, listener } of this.#acceptors) {
      if (listener.kind !== kind || isChosen?.(listener) === false) continue;
      acceptor.serve(this.#dispatcherFor(broker, listener));
    }
  }

  close(): Promise<void> {
    this.#closing ??= this.#stop();
    return this.#closing;
  }

  /** Releases everything without a clean shutdown. Does not throw. */
  async letGo(): Promise<void> {
    const { logger } = this.#options;
    const step = async (what: () => unknown): Promise<void> => {
      try {
        await what();
      } catch (error) {
        logger.error("a resource of the node could not be released", { error });
      }
    };
    for (const { acceptor } of this.#acceptors) {
      await step(() => acceptor.stopListening());
      acceptor.closeConnections();
    }
    this.#buffers.close();
    this.#answers.close();
    this.#lines.close();
    for (const tls of this.#ownTls) tls.close();
    await step(() => this.#broker?.close());
    await step(() => this.#roles?.abandon());
    await step(() => this.#logManager.close({ clean: false }));
  }

  async #stop(): Promise<void> {
    try {
      await this.#stopInOrder();
    } catch (error) {
      await this.letGo();
      throw error;
    }
  }

  async #stopInOrder(): Promise<void> {
    const roles = this.#roles;
    // Other nodes of the quorum reach this one until it has left.
    const hasOtherNodes = roles?.hasOtherNodes === true;
    const acceptors = this.#acceptors.filter(
      ({ listener }) => !hasOtherNodes || listener.kind === "broker",
    );
    // Brokers that stop at the same time must still reach each other for the last recovery point.
    const backup = this.#broker?.backup;
    if (backup !== undefined) await backup.finish();
    for (const { acceptor } of acceptors) await acceptor.stopListening();
    await roles?.lifecycle?.beginControlledShutdown();
    const ownership = this.#broker?.tiering?.ownership;
    if (ownership !== undefined) await Promise.all([ownership.signOff(), backup?.warnOfUnsaved()]);
    for (const { acceptor } of acceptors) acceptor.finishConnections();
    this.#broker?.close();
    await this.#drain(acceptors.map(({ acceptor }) => acceptor));
    for (const { acceptor } of acceptors) acceptor.closeConnections();
    const brokerEpoch = roles?.lifecycle?.brokerEpoch ?? -1;
    await roles?.close();
    for (const { acceptor } of this.#acceptors) {
      await acceptor.stopListening();
      acceptor.closeConnections();
    }
    this.#buffers.close();
    this.#answers.close();
    this.#lines.close();
    for (const tls of this.#ownTls) tls.close();
    await this.#logManager.close({ brokerEpoch });
  }

  /** Waits a short time until all responses are sent and the clients have closed their connections. */
  async #drain(acceptors: readonly Acceptor[]): Promise<void> {
    const { clock } = this.#options.platform;
    const startMs = clock.monotonicMs();
    for (;;) {
      const passedMs = clock.monotonicMs() - startMs;
      const isBusy = acceptors.some((acceptor) => acceptor.isBusy);
      if (passedMs >= (isBusy ? DRAIN_MAX_MS : CLOSING_MAX_MS)) return;
      if (acceptors.every(({ connectionCount }) => connectionCount === 0)) return;
      await delay(clock, DRAIN_CHECK_MS);
    }
  }

  #checkAborted(): void {
    if (this.#options.signal?.aborted !== true) return;
    throw new MoldauError("the start was aborted", { code: "START_ABORTED" });
  }

  async #listen(settings: readonly ListenerSetting[], kind: ListenerKind): Promise<void> {
    const { config, platform } = this.#options;
    const limits = new ConnectionLimits(connectionBoundsOf(config));
    config.onChange(() => {
      limits.bounds = connectionBoundsOf(config);
    });
    const { interBroker } = nodeListeners(config);
    for (const setting of settings) {
      const { name, protocol } = setting;
      const acceptor = new Acceptor({
        network: platform.network,
        clock: platform.clock,
        lines: this.#lines,
        limits,
        gate: new ConnectionGate(platform.clock, this.#rates, setting.name),
        isForBrokers: name === interBroker && settings.length > 1,
        ownConnectionsMax: () => config.getFor(setting.name, "max.connections"),
        hasFiles: () => this.#files.allow(this.connectionCount),
        buffers: this.#buffers,
        answers: this.#answers,
        frameBytesMax: config.get("socket.request.max.bytes"),
        loginFrameBytesMax: usesSasl(setting)
          ? config.getFor(name, "sasl.server.max.receive.size")
          : undefined,
        idleMaxMs: config.get("connections.max.idle.ms"),
        nameOfPeer: principalMapping(config.getFor(setting.name, "ssl.principal.mapping.rules")),
      });
      const host = setting.host === "" ? ANY_INTERFACE : setting.host;
      const tls = usesTls(setting) ? this.#tlsOf(setting) : undefined;
      const { port } = await acceptor.listen(host, setting.port, tls);
      this.#acceptors.push({
        acceptor,
        listener: { name, kind, host: setting.host, port, protocol },
      });
    }
  }

  #tlsOf({ name: listener }: ListenerSetting): ListenerTls {
    const { config, platform, logger } = this.#options;
    return new ListenerTls({ ...platform, config, listener, logger });
  }

  #startRoles(
    { advertised, advertisedControllers }: NodeListeners,
    security: NodeSecurity,
  ): NodeRoles {
    const { config, platform, logger } = this.#options;
    const others = otherControllersOf({
      platform,
      config,
      clusterId: this.clusterId,
      logger: logger.child({ module: "raft" }),
      security,
    });
    return new NodeRoles({
      platform,
      logger: logger.child({ module: "controller" }),
      config,
      ...(others === undefined ? {} : { others }),
      ...brokerQuestions(platform, config, security),
      replicas: () => this.#broker?.replicas.partitions() ?? [],
      checkMetadata: (image) => this.#protection.checkStoredMetadata(image),
      watchBroker: brokerWatchOf({ platform, config, security }),
      logManager: this.#logManager,
      brokerListeners: advertised.map((listener) => this.#endpoint(listener)),
      controllerListeners: advertisedControllers.map((listener) => this.#endpoint(listener)),
      authorizer: this.authorizer,
      onFatal: (error) => this.#fail(error),
    });
  }

  #endpoint(listener: Pick<ListenerSetting, "name" | "host" | "port" | "protocol">): EndpointImage {
    const open = this.listeners.find(({ name }) => name === listener.name);
    return {
      name: listener.name,
      host: listener.host === "" ? this.#hostName : listener.host,
      port: listener.port === 0 ? (open?.port ?? 0) : listener.port,
      securityProtocol: SECURITY_PROTOCOLS.indexOf(listener.protocol),
    };
  }

  #makeBroker(
    { incarnationId, quorum, channel, brokerWatches }: NodeRoles,
    security: NodeSecurity,
    tiering: NodeTiering | undefined,
  ): Broker {
    const { config, platform, logger } = this.#options;
    return new Broker({
      nodeId: this.nodeId,
      clusterId: this.clusterId,
      config,
      clock: platform.clock,
      random: platform.random,
      network: platform.network,
      computeThreads: platform.computeThreads,
      security: security.brokers,
      logger: logger.child({ module: "broker" }),
      logManager: this.#logManager,
      metadata: quorum,
      controller: channel,
      brokerWatches,
      listeners: {
        servedApis: (listenerName) => this.#routesFor(this.#kindOf(listenerName)),
        kindOf: (listenerName) => this.#kindOf(listenerName),
        refusedCertificates: (proposed) => refusedCertificates(platform, proposed),
      },
      makeTiering: tiering?.tieringMakerOf(this.#options, { quorum, incarnationId, security }),
      makeBackup: tiering?.backupMakerOf(this.#options, security, this.#protection),
      makeGroupCoordinator: (broker) =>
        new GroupCoordinator({
          clock: platform.clock,
          random: platform.random,
          logger: logger.child({ module: "coordinator" }),
          log: new InternalTopicLog(platform.clock, broker.replicas, GROUP_METADATA_TOPIC),
          lease: new LeaderLease({
            clock: platform.clock,
            config,
            replicas: broker.replicas,
            topic: GROUP_METADATA_TOPIC,
            hasMetadataOf: (timeMs) => quorum.driver.isCurrentSince(timeMs),
          }),
          settings: groupCoordinatorSettingsOf(config),
          removesDisconnected: this.#options.removesDisconnected,
          shareState: broker.shareState,
        }),
      makeTransactionCoordinator: (broker) =>
        new TransactionCoordinator({
          clock: platform.clock,
          logger: logger.child({ module: "coordinator" }),
          log: new InternalTopicLog(platform.clock, broker.replicas, TRANSACTION_STATE_TOPIC),
          settings: transactionSettingsOf(config),
          newProducerId: () => broker.producerIds.next(),
          writeMarker: (partition, marker) => sendMarker(broker, partition, marker),
        }),
    });
  }

  #kindOf(listenerName: string): ListenerKind {
    return this.listeners.find(({ name }) => name === listenerName)?.kind ?? "broker";
  }

  #routesFor(kind: ListenerKind): readonly Route[] {
    const served = routes.filter(({ listeners }) => listeners.includes(kind));
    if (kind !== "controller" || this.#roles === undefined) return served;
    const { quorum, quorumRequests, controller } = this.#roles;
    const ofQuorum = [
      ...electionRoutes(quorumRequests),
      ...metadataLogRoutes(quorumRequests),
      ...controllerRoutes(controller),
      ...controllerAdminRoutes(quorum),
    ];
    const isReplaced = ({ key }: Route): boolean => ofQuorum.some((route) => route.key === key);
    const all = [...served.filter((route) => !isReplaced(route)), ...ofQuorum];
    if (this.authorizer !== undefined) return all;
    return all.map((route) => refuseEarlyRequests(route, () => this.#protection.aclRisk(quorum)));
  }

  #dispatcherFor(broker: Broker, listener: OpenListener): ReturnType<typeof makeDispatcher> {
    const table: (Route | undefined)[] = [];
    const { replaceRoute } = this.#options;
    for (const served of this.#routesFor(listener.kind)) {
      const route = replaceRoute?.(served) ?? served;
      table[route.key] =
        this.authorizer === undefined
          ? route
          : authorizedRoute(route, listener.kind, this.authorizer);
    }
    const onFrame = makeDispatcher({
      broker,
      lines: this.#lines,
      metrics: this.metrics,
      routes: table,
      listenerName: listener.name,
      hasQuotas: listener.kind === "broker",
      onDefect: (error) => this.#fail(error),
    });
    return usesSasl(listener) ? this.#afterLogin(broker, listener, onFrame) : onFrame;
  }

  #afterLogin(broker: Broker, { name }: OpenListener, onFrame: FrameHandler): FrameHandler {
    const { config, platform } = this.#options;
    const { clock, random } = platform;
    const mechanisms = enabledMechanisms(config, name);
    const tokens = mechanisms.includes("OAUTHBEARER")
      ? tokenVerifierOf(platform, config, name)
      : undefined;
    const credentials = new TokenCredentials({ config, clock, random, image: () => broker.image });
    const authenticator = new SaslAuthenticator({
      clock,
      random,
      mechanisms,
      users: {
        verifyToken: (token) => {
          assert(
            tokens !== undefined,
            "a listener that gets a token must be configured for OAUTHBEARER",
          );
          return tokens.verify(token);
        },
        tokenCredential: (mechanism, tokenId) => credentials.find(mechanism, tokenId),
        plainPassword: (user) => plainUsers(config, name).get(user),
        scramCredential: (mechanism, user) =>
          broker.metadata.image.scram.get(scramKey(scramMechanisms[mechanism].type, user)),
      },
      lines: this.#lines,
      sessionMaxMs: (mechanism) =>
        config.getForMechanism(name, mechanism, "connections.max.reauth.ms"),
      failureDelayMs: config.get("connection.failed.authentication.delay.ms"),
      onFrame,
    });
    return authenticator.onFrame;
  }

  #fail(error: Error): void {
    this.failure ??= error;
    this.#closing ??= this.letGo();
    const { onFatal, platform } = this.#options;
    if (onFatal !== undefined) onFatal(error);
    else {
      // In a turn of its own, so that no caller on the stack catches it.
      platform.clock.defer(() => {
        throw error;
      });
    }
  }
}

/** The wildcard address of IPv4 and IPv6. */
const ANY_INTERFACE = "::";
const LOCAL_HOST = "localhost";

function requestBytesMax(config: BrokerConfig): number {
  const configured = config.get("queued.max.request.bytes");
  return configured > 0 ? configured : REQUEST_BYTES_MAX;
}

/** How empty directories are formatted; `undefined` for one of several nodes without the id of their cluster. */
function formatOptions({ platform, config, clusterId }: NodeOptions): FormatOptions | undefined {
  if (clusterId === undefined && !isWholeCluster(config)) return undefined;
  const clusterOptions = { clusterId: clusterId ?? randomUuid(platform.random) };
  // A broker has the first records from the controllers.
  if (!config.get("process.roles").includes("controller")) return clusterOptions;
  const endpoints = nodeListeners(config).advertisedControllers.map(({ name, host, port }) => ({
    name,
    host: host === "" ? LOCAL_HOST : host,
    port,
  }));
  return {
    ...clusterOptions,
    prepare: ({ path, id }) => {
      assert(id !== undefined, "a directory must have an id when it is formatted", { path });
      writeBootstrapSnapshot(
        platform,
        path,
        { nodeId: config.nodeId, directoryId: id },
        initialQuorumOf(config, endpoints),
        bootstrapContent({}),
      );
    },
  };
}

function initialQuorumOf(config: BrokerConfig, endpoints: readonly VoterEndpoint[]): InitialQuorum {
  if (config.get("controller.quorum.voters").length > 0) return { kind: "static" };
  // A controller that knows others joins their quorum, instead of beginning a cluster of its own.
  if (otherControllerAddresses(config).length > 0) return { kind: "none" };
  return { kind: "standalone", endpoints };
}

function delay(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    clock.setTimer(delayMs, resolve);
  });
}
