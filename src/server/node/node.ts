import { checkRestoreMarks } from "../backup/restore/directory-marks.ts";
import type { Broker } from "../broker/broker.ts";
import type { Route } from "../broker/handlers/route.ts";
import type { BrokerConfig } from "../config/broker-config.ts";
import { usesSasl } from "../config/security/listener-security.ts";
import {
  isWholeCluster,
  nodeListeners,
  SECURITY_PROTOCOLS,
  type Listener as ListenerSetting,
  type NodeListeners,
} from "../config/listeners.ts";
import { tieringConfigOf } from "../config/tiering/tiering-config.ts";
import { logConfigOf, type LogConfig, type TopicOverrides } from "../config/log-config.ts";
import { MoldauError } from "../../common/core/errors.ts";
import { ConfigResourceType, type EndpointImage } from "../metadata/image.ts";
import type { ProtectionOverride } from "../metadata/protection-decision.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { sleep } from "../../common/platform/waiting.ts";
import type { ConfigLookup, DirectoryLookup } from "../storage/directories/log-folders.ts";
import { LogManager } from "../storage/log-manager.ts";
import { storageSettingsOf } from "../storage/storage-settings.ts";
import type { Logger } from "../../common/logging/logger.ts";
import type { StandardAuthorizer } from "../../common/security/authorizer/standard-authorizer.ts";
import { ListenerRoutes } from "./listener-routes.ts";
import { makeBroker } from "./node-broker.ts";
import { formatOptions } from "./node-format.ts";
import {
  OpenListeners,
  LOCAL_HOST,
  type OpenListener,
  type HandlerOfListener,
} from "./open-listeners.ts";
import { followAcls, authorizerOf } from "./security/node-authorizer.ts";
import { UNREAD_RECORDS_MS_MAX } from "./connections/acceptor.ts";
import { brokerQuestions } from "./broker-questions.ts";
import { renewOwnConnections } from "./security/certificate-changes.ts";
import { certificateEnds } from "./security/certificate-ends.ts";
import { refuseEmptyBroker } from "./missing-bucket.ts";
import { hasPartitionFolders, refuseTieredDirectories, refuseTieredLogs } from "./tiered-topics.ts";
import type { ListenerTls } from "./security/listener-tls.ts";
import { nodeSecurityOf, type NodeSecurity } from "./security/node-security.ts";
import { joinNotice } from "./join-notice.ts";
import { loadTiering } from "./load-tiering.ts";
import { NodeRoles } from "./node-roles.ts";
import type { NodePhase, NodeState } from "./node-state.ts";
import { brokerWatchOf, otherControllersOf } from "./other-controllers.ts";
import { RepeatedLines } from "./repeated-lines.ts";
import { RequestMetrics } from "./request-metrics.ts";
import { ProtectionGuard } from "./security/protection-guard.ts";
import { startCoordinators } from "./start-coordinators.ts";
import { BlockedClients } from "../broker/stalls/blocked-clients.ts";
import { watchedWork } from "../broker/stalls/watched-work.ts";

/** After this time of waiting for the other nodes of the cluster, the log says so. */
const JOIN_NOTICE_MS = 5000;
const WITHDRAWAL_POLL_MS = 20;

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
  readonly #listeners: OpenListeners;
  readonly #lines: RepeatedLines;
  readonly #blockedClients: BlockedClients;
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
    this.#protection = new ProtectionGuard(options);
    this.#lines = new RepeatedLines(logger.child({ module: "server" }), platform.clock);
    this.#blockedClients = new BlockedClients(platform.clock);
    this.#listeners = new OpenListeners({
      blockedClients: this.#blockedClients,
      platform,
      config,
      logger,
      lines: this.#lines,
      image: () => this.#broker?.image,
    });
    this.authorizer = authorizerOf(config, logger, this.#lines, this.#blockedClients);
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
      format: formatOptions(platform, config, options.clusterId),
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
      certificateEnds: () => certificateEnds([...this.#listeners.tls, ...this.#ownTls]),
      connectionCounts: () => this.#listeners.connectionCounts(),
      threadConnectionCounts: () => this.#listeners.threadConnectionCounts,
    };
  }

  get listeners(): readonly OpenListener[] {
    return this.#listeners.all;
  }

  get connectionCount(): number {
    return this.#listeners.connectionCount;
  }

  get host(): string {
    return this.#listeners.first.host;
  }

  get port(): number {
    return this.#listeners.first.port;
  }

  async start(): Promise<void> {
    const { config } = this.#options;
    const settings = nodeListeners(config);
    this.#checkAborted();
    this.#protection.checkRecord();
    await this.#listeners.open(settings.brokers, "broker");
    await this.#listeners.open(settings.controllers, "controller");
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
    const routes = new ListenerRoutes({
      ...this.#options,
      roles,
      authorizer: this.authorizer,
      protection: this.#protection,
      lines: this.#lines,
      metrics: this.metrics,
      onDefect: (error) => this.#fail(error),
    });
    const broker = makeBroker({
      ...this.#options,
      logManager: this.#logManager,
      roles,
      listeners: this.#listeners,
      routes,
      blockedClients: this.#blockedClients,
      security,
      protection: this.#protection,
      tiering,
    });
    this.#broker = broker;
    this.#options.onOpen?.(this);
    await this.#joinAndServe(roles, broker, (listener) => routes.handlerFor(broker, listener));
  }

  /** Joins the cluster, loads the logs, and serves each listener as soon as the node is ready for its requests. */
  async #joinAndServe(
    roles: NodeRoles,
    broker: Broker,
    handlerFor: HandlerOfListener,
  ): Promise<void> {
    const { config, platform } = this.#options;
    const { quorum } = roles;
    if (!roles.isOnlyController) {
      // The wait for the others may be long, and has elections.
      this.#logManager.reserveSpace();
      this.#listeners.serve(handlerFor, "controller");
      await this.#joinCluster(roles);
    }
    try {
      this.#protection.checkCluster(quorum.head);
    } catch (error) {
      await this.#protection.restoreRegistration(roles);
      throw error;
    }
    broker.fetchMemory.whenFull(() => this.#listeners.closeUnread(UNREAD_RECORDS_MS_MAX));
    broker.applyBrokerConfigs(quorum.head);
    this.#phase = "loading";
    if (broker.tiering === undefined) this.#checkWithoutBucket(roles);
    await this.#loadLogs(quorum);
    this.#checkAborted();
    if (roles.lifecycle?.withdrawCleanStop(platform.random)) await this.#joinCluster(roles);
    startCoordinators(broker, config, quorum.head);
    quorum.onMetadata((image, delta) => broker.onMetadata(image, delta));
    if (broker.tiering !== undefined) await broker.tiering.ownership?.start();
    broker.stalls.start(watchedWork(broker, quorum.snapshots));
    this.#phase = "unfencing";
    if ([...this.#logManager.logs()].some(({ damage }) => damage.isDamaged))
      await this.#withdrawDamaged(broker);
    await this.#untilAborted(roles, roles.lifecycle?.unfence());
    await broker.replicas.settled();
    broker.replicas.checksFiles = true;
    this.#checkAborted();
    this.#listeners.serve(handlerFor, "broker", (listener) => !usesSasl(listener));
    if (roles.isOnlyController) this.#listeners.serve(handlerFor, "controller");
    if (this.#options.beforeLogins !== undefined) await this.#options.beforeLogins(this);
    this.#listeners.serve(handlerFor, "broker", usesSasl);
    broker.backup?.start();
    this.#phase = "serving";
    this.#protection.watchAcls(quorum, (error) => {
      if (this.#closing === undefined) this.#fail(error);
    });
  }

  /** A controller of Apache Kafka would elect a damaged replica as the last known leader as soon as its broker is unfenced. */
  async #withdrawDamaged(broker: Broker): Promise<void> {
    await broker.replicas.settled();
    while (broker.hasUnreportedLoss && this.#closing === undefined) {
      this.#checkAborted();
      await sleep(broker.clock, WITHDRAWAL_POLL_MS);
    }
  }

  /** Runs while the broker is fenced and has opened no log. */
  #checkWithoutBucket({ quorum, lifecycle }: NodeRoles): void {
    const { config, platform } = this.#options;
    const directories = storageSettingsOf(config);
    refuseTieredLogs(platform.disk, directories, quorum.head);
    if (lifecycle === undefined) return;
    refuseEmptyBroker(config, {
      image: quorum.head,
      hasControllerBucket: lifecycle.hasControllerBucket,
      hasPartitions: () => hasPartitionFolders(platform.disk, directories),
    });
  }

  /** Opens the logs of the partitions that the metadata assign to this node. */
  #loadLogs(quorum: NodeRoles["quorum"]): Promise<void> {
    const { config } = this.#options;
    const configs = new Map<TopicOverrides, LogConfig>();
    const configOf: ConfigLookup = ({ topic, partition, topicId }) => {
      this.#checkAborted();
      const known = quorum.head.topicById(topicId);
      const replicas = known?.partitions[partition]?.replicas ?? [];
      if (known?.name !== topic || !replicas.includes(this.nodeId)) return undefined;
      const overrides = quorum.head.configsOf(ConfigResourceType.TOPIC, topic);
      if (!configs.has(overrides)) configs.set(overrides, logConfigOf(config, overrides));
      return configs.get(overrides);
    };
    const directoryOf: DirectoryLookup = ({ topic, partition }) => {
      const state = quorum.head.partition(topic, partition);
      return state?.directories[state.replicas.indexOf(this.nodeId)];
    };
    return this.#logManager.loadLogs(
      configOf,
      directoryOf,
      (topic) => quorum.head.topic(topic)?.id,
      ({ topic, partition }) => quorum.head.partition(topic, partition)?.replicas.length === 1,
    );
  }

  /** Waits for the other nodes, and ends with the signal of the start. */
  async #joinCluster(roles: NodeRoles): Promise<void> {
    const { platform, logger, config } = this.#options;
    const notice = platform.clock.setTimer(JOIN_NOTICE_MS, () =>
      logger.warn(joinNotice(config, roles.quorum)),
    );
    try {
      await this.#untilAborted(roles, roles.join());
    } finally {
      notice.cancel();
    }
    this.#checkAborted();
  }

  /** The lifecycle waits for the controller without a time limit, so an aborted start has to stop it. */
  async #untilAborted(roles: NodeRoles, waiting: Promise<void> | undefined): Promise<void> {
    const { signal } = this.#options;
    const stop = (): void => roles.lifecycle?.stop();
    if (signal?.aborted === true) stop();
    signal?.addEventListener("abort", stop);
    try {
      await waiting;
    } finally {
      signal?.removeEventListener("abort", stop);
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
    for (const acceptor of this.#listeners.acceptors()) {
      await step(() => acceptor.stopListening());
      acceptor.closeConnections();
    }
    this.#listeners.releaseBuffers();
    this.#lines.close();
    for (const tls of this.#ownTls) tls.close();
    await step(() => this.#broker?.close());
    await step(() => this.#roles?.abandon());
    await step(() => this.#listeners.stopThreads());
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
    const acceptors = this.#listeners.acceptors(hasOtherNodes ? "broker" : undefined);
    // Brokers that stop at the same time must still reach each other for the last recovery point.
    const backup = this.#broker?.backup;
    if (backup !== undefined) await backup.finish();
    for (const acceptor of acceptors) await acceptor.stopListening();
    await roles?.lifecycle?.beginControlledShutdown();
    const ownership = this.#broker?.tiering?.ownership;
    if (ownership !== undefined) await Promise.all([ownership.signOff(), backup?.warnOfUnsaved()]);
    for (const acceptor of acceptors) acceptor.finishConnections();
    this.#broker?.close();
    await this.#listeners.drain(acceptors);
    for (const acceptor of acceptors) acceptor.closeConnections();
    const brokerEpoch = roles?.lifecycle?.brokerEpoch ?? -1;
    await roles?.close();
    for (const acceptor of this.#listeners.acceptors()) {
      await acceptor.stopListening();
      acceptor.closeConnections();
    }
    this.#listeners.releaseBuffers();
    this.#lines.close();
    for (const tls of this.#ownTls) tls.close();
    await this.#listeners.stopThreads();
    await this.#logManager.close({ brokerEpoch });
  }

  #checkAborted(): void {
    if (this.#options.signal?.aborted !== true) return;
    throw new MoldauError("the start was aborted", { code: "START_ABORTED" });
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
