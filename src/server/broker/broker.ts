import type { BrokerConfig } from "../config/broker-config.ts";
import { nodeListeners } from "../config/listeners.ts";
import { allocateProducerIds } from "../controller/decisions/allocate-producer-ids.ts";
import type { GroupCoordinator } from "../coordinator/group/group-coordinator.ts";
import { ShareCoordinator } from "../coordinator/share/share-coordinator.ts";
import type { TransactionCoordinator } from "../coordinator/transaction/transaction-coordinator.ts";
import { NOTE_PREFIX } from "../../common/core/restored-topic.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import { ConfigResourceType, type MetadataImage } from "../metadata/image.ts";
import { setDeadline, type Clock, type Timer } from "../../common/platform/clock.ts";
import type { Network } from "../../common/platform/network.ts";
import type { ConnectionSecurity } from "../../common/wire/authentication.ts";
import type { Random } from "../../common/platform/random.ts";
import { ErrorCode } from "../../common/protocol/error-code.ts";
import type { LogDirectory } from "../storage/directories/log-directory.ts";
import type { LogManager } from "../storage/log-manager.ts";
import type { Logger } from "../../common/logging/logger.ts";
import type { BrokerBackup } from "./backup/broker-backup.ts";
import type { ControllerChannel } from "./controller/controller-channel.ts";
import { DirectoryAssignments } from "./controller/directory-assignments.ts";
import { HiddenSettingLines } from "./controller/hidden-setting-lines.ts";
import { SettingsWithoutEffect } from "./controller/settings-without-effect.ts";
import { ProducerIds, type ProducerIdBlock } from "./controller/producer-ids.ts";
import { TopicCreator } from "./controller/topic-creator.ts";
import { BacklogTurns } from "../../common/platform/backlog-turns.ts";
import { FetchMemory } from "./fetch/memory.ts";
import { FetchRegions } from "./fetch/regions.ts";
import { FetchSessions } from "./fetch/session.ts";
import { ReadyFetches } from "./fetch/wait.ts";
import type { BrokerParts, Listeners } from "./handlers/route.ts";
import {
  GROUP_METADATA_TOPIC,
  SHARE_GROUP_STATE_TOPIC,
  TRANSACTION_STATE_TOPIC,
} from "./metadata/internal-topics.ts";
import { MetadataView, type ClusterMetadata } from "./metadata/metadata-view.ts";
import { ClientSoftware } from "./observer/client-software.ts";
import { Observer, SWEEP_MS } from "./observer/observer.ts";
import { InternalTopicLog } from "./partition/coordinator-log.ts";
import type { Partition } from "./partition/partition.ts";
import {
  ReplicaManager,
  type LeadershipChanges,
  type ReplicaDirectories,
} from "./partition/replica-manager.ts";
import { LocalRepairs } from "./local-repair/local-repairs.ts";
import { ReplicaRepairs } from "./repair/replica-repairs.ts";
import { BrokerReplication } from "./replication/broker-replication.ts";
import { ReplicaMoves } from "./replication/replica-moves.ts";
import { ReplicationQuota } from "./partition/replication-quota.ts";
import { ScanThreads, type ScanThreadsOptions } from "./produce/scan-threads.ts";
import { ClientQuotas } from "./quotas/client-quotas.ts";
import { shareCoordinatorSettingsOf } from "./share/share-coordinator-settings.ts";
import { ShareGroups } from "./share/share-groups.ts";
import { BrokerPeers, type BrokerPeersOptions } from "./peers/broker-peers.ts";
import { ClientTelemetry } from "./telemetry/client-telemetry.ts";
import type { BrokerTiering } from "./tiering/broker-tiering.ts";
import type { FillListener } from "./topic-restore/partition-fills.ts";
import { ExclusivePeers } from "./transactions/exclusive-peers.ts";
import { JOINER_PURPOSE, TransactionPeers } from "./transactions/transaction-peers.ts";
import { ShareStateClient } from "./share/share-state-client.ts";
import { TurnQueue } from "./turns/turn-queue.ts";
import { TaskLimit } from "./turns/task-limit.ts";
import type { BlockedClients } from "./stalls/blocked-clients.ts";
import { ReassignmentProgress } from "./stalls/reassignment-progress.ts";
import { StallWatch } from "./stalls/stall-watch.ts";

/** For requests to coordinators on other brokers. */
const COORDINATOR_MS_MAX = 5000;
/** Writing markers on all in-sync replicas may take as long as a produce request. */
const MARKER_MS_MAX = 30_000;
/** A damaged replica waits no longer for an answer of its leader. */
const REPAIR_REQUEST_MS_MAX = 5000;
/** A scrape of the metrics waits no longer for other brokers. */
export const METRICS_REQUEST_MS_MAX = 1000;
/** The count of dead letters continues after a scrape, so it can wait for a large batch. */
export const LETTERS_REQUEST_MS_MAX = 10_000;
/** Large batches that are checked at a time: they share the threads that also write files. */
const LARGE_BATCHES_MAX = 2;

export interface BrokerOptions extends ScanThreadsOptions {
  readonly nodeId: number;
  readonly clusterId: string;
  readonly config: BrokerConfig;
  readonly clock: Clock;
  readonly random: Random;
  readonly network: Network;
  /** For connections to other brokers. Default: plaintext. */
  readonly security?: ConnectionSecurity | undefined;
  readonly logger: Logger;
  readonly logManager: LogManager;
  readonly metadata: ClusterMetadata;
  readonly controller: ControllerChannel;
  readonly brokerWatches?: BrokerParts["brokerWatches"];
  readonly listeners: Listeners;
  readonly blockedClients: BlockedClients;
  /** Takes this broker out of all in-sync replicas for a moment. */
  readonly fenceBriefly: () => void;
  /** Absent without a bucket. */
  readonly makeTiering?: ((broker: Broker) => BrokerTiering) | undefined;
  readonly makeBackup?: ((broker: Broker) => BrokerBackup | undefined) | undefined;
  readonly makeGroupCoordinator: (broker: Broker) => GroupCoordinator;
  readonly makeTransactionCoordinator: (broker: Broker) => TransactionCoordinator;
}

/**
 * Puts the parts of one broker together, and passes changes of the metadata on to them. It has no connections;
 * those are the server's.
 */
export class Broker implements BrokerParts {
  readonly nodeId: number;
  readonly clusterId: string;
  readonly config: BrokerConfig;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly listeners: Listeners;
  readonly metadata: MetadataView;
  readonly controller: ControllerChannel;
  readonly brokerWatches: BrokerParts["brokerWatches"];
  readonly topicCreator: TopicCreator;
  readonly producerIds: ProducerIds;
  readonly settingsWithoutEffect: SettingsWithoutEffect;
  readonly groups: GroupCoordinator;
  readonly transactions: TransactionCoordinator;
  readonly shareCoordinator: ShareCoordinator;
  readonly shareState: ShareStateClient;
  readonly transactionPeers: TransactionPeers;
  /** Asks leaders for their offsets, for the lag of groups. */
  readonly metricsPeers: BrokerPeers;
  /** Fetches from dead letter topics, for the number of open letters. */
  readonly letterPeers: BrokerPeers;
  readonly #peers: [...ReturnType<typeof peersOf>, ...BrokerPeers[]];
  readonly shareGroups: ShareGroups;
  readonly responses: TurnQueue;
  readonly logManager: LogManager;
  readonly replicas: ReplicaManager;
  readonly replicaMoves: ReplicaMoves;
  readonly reassignments: ReassignmentProgress = new ReassignmentProgress(this);
  readonly blockedClients: BlockedClients;
  readonly stalls: StallWatch;
  readonly repairs: ReplicaRepairs;
  readonly localRepairs: LocalRepairs;
  readonly tiering: BrokerTiering | undefined;
  readonly backup: BrokerBackup | undefined;
  readonly largeBatches = new TaskLimit(LARGE_BATCHES_MAX);
  readonly scanThreads: ScanThreads;
  readonly fetchSessions: FetchSessions;
  readonly backlogTurns: BacklogTurns;
  readonly fetchMemory: FetchMemory;
  readonly fetchRegions: FetchRegions;
  readonly leaderQuota: ReplicationQuota;
  readonly readyFetches = new ReadyFetches((run) => this.clock.defer(run));
  readonly quotas: ClientQuotas;
  readonly clientSoftware = new ClientSoftware({ monotonicMs: () => this.clock.monotonicMs() });
  readonly clientTelemetry: ClientTelemetry;
  readonly fillListener: FillListener = {
    filled: (partition) => {
      this.tiering?.update(partition);
      this.#coordinate({ elected: [partition], resigned: [] });
    },
    reportRecovered: (partition) => this.#replication.reportRecovered(partition),
  };
  readonly #replication: BrokerReplication;
  readonly #directories: DirectoryAssignments;
  readonly #hiddenSettings = new HiddenSettingLines();
  #observerSweep: Timer | undefined;
  #observer: Observer | undefined;

  constructor(options: BrokerOptions) {
    const { config, clock, logger } = options;
    this.nodeId = options.nodeId;
    this.clusterId = options.clusterId;
    this.config = config;
    this.clock = clock;
    this.logger = logger;
    this.listeners = options.listeners;
    this.metadata = new MetadataView(options.metadata);
    this.controller = options.controller;
    this.brokerWatches = options.brokerWatches;
    this.logManager = options.logManager;
    this.blockedClients = options.blockedClients;
    this.stalls = new StallWatch({ ...options, metadata: this.metadata });
    const listenerName = nodeListeners(config).interBroker;
    this.#replication = new BrokerReplication({
      ...options,
      metadata: this.metadata,
      listenerName,
      tieredSegments: options.makeTiering && {
        segmentsWith: (partition, offset) => this.tiering?.segmentsWith(partition, offset),
      },
    });
    this.#directories = new DirectoryAssignments({ ...options, metadata: this.metadata });
    this.replicaMoves = new ReplicaMoves({
      ...options,
      onMoved: (partition) => this.#replicaChanged(partition),
    });
    this.replicas = new ReplicaManager({
      ...options,
      replication: this.#replication,
      directories: this.#replicaDirectories(),
      hasBackups: () => this.backup !== undefined,
      onLeadership: (changes) => this.#coordinate(changes),
    });
    this.#watchSpace();
    this.responses = new TurnQueue(clock, () => undefined);
    this.fetchSessions = new FetchSessions(
      config.get("max.incremental.fetch.session.cache.slots"),
      options.random,
    );
    this.leaderQuota = new ReplicationQuota({ ...options, role: "leader" });
    this.quotas = new ClientQuotas({ config, clock, metadata: this.metadata });
    this.clientTelemetry = new ClientTelemetry(this, options.random);
    this.backlogTurns = new BacklogTurns(clock);
    this.fetchMemory = new FetchMemory({ clock });
    this.fetchRegions = new FetchRegions(options);
    this.scanThreads = new ScanThreads(options);
    this.producerIds = new ProducerIds(() => this.#allocateProducerIds());
    this.topicCreator = new TopicCreator(this);
    this.settingsWithoutEffect = new SettingsWithoutEffect(logger);
    this.shareCoordinator = shareCoordinatorOf(this);
    const { metadata, replicas, shareCoordinator: coordinator, topicCreator } = this;
    this.#peers = peersOf({ ...options, metadata, listenerName });
    const [peers, markerPeers, metricsPeers, leaderPeers, letterPeers, joins, ends] = this.#peers;
    [this.metricsPeers, this.letterPeers] = [metricsPeers, letterPeers];
    const ofTransactions = (): TransactionCoordinator => this.transactions;
    const via = { peers, markerPeers, exclusiveJoins: joins, exclusiveMarkers: ends };
    this.transactionPeers = new TransactionPeers({ ...options, ...via, metadata, ofTransactions });
    const forShares = { metadata, replicas, topicCreator, coordinator, peers };
    this.shareState = new ShareStateClient({ ...options, ...forShares, leaderPeers });
    this.tiering = options.makeTiering?.(this);
    const sources = { state: this.shareState, tieredReader: this.tiering?.reader };
    this.shareGroups = new ShareGroups({ ...forShares, ...sources, clock, config, logger });
    this.groups = options.makeGroupCoordinator(this);
    this.transactions = options.makeTransactionCoordinator(this);
    this.backup = options.makeBackup?.(this);
    this.localRepairs = new LocalRepairs(this);
    this.repairs = this.#makeRepairs(options, listenerName);
  }

  #makeRepairs(options: BrokerOptions, listenerName: string): ReplicaRepairs {
    const { metadata, replicas, localRepairs } = this;
    const parts = { ...options, metadata, replicas, localRepairs, listenerName };
    const peers = new BrokerPeers({
      ...parts,
      purpose: "repairs",
      requestTimeoutMs: REPAIR_REQUEST_MS_MAX,
    });
    this.#peers.push(peers);
    return new ReplicaRepairs({
      ...parts,
      peers,
      hasBucket: this.tiering !== undefined,
      onChange: (partition) => this.#repairChanged(partition),
    });
  }

  /** Whether the controller may still take a damaged replica of this broker for whole. */
  get hasUnreportedLoss(): boolean {
    return this.#directories.hasUnreportedLoss;
  }

  get image(): MetadataImage {
    return this.metadata.image;
  }

  get observer(): Observer | undefined {
    return this.#observer;
  }

  /** Counts the traffic of clients from now on. */
  observe(): Observer {
    if (this.#observer === undefined) {
      this.#observer = new Observer(this.clock);
      this.#sweepObserverLater();
    }
    return this.#observer;
  }

  #sweepObserverLater(): void {
    this.#observerSweep = setDeadline(this.clock, SWEEP_MS, () => {
      this.#observer?.sweep((topic) => this.image.topic(topic) === undefined);
      this.#sweepObserverLater();
    });
  }

  /**
   * Passes a change of the metadata on. Settings come first, because logs are opened with them; then
   * replicas; then the coordinators, which need their partitions.
   */
  onMetadata(image: MetadataImage, delta: MetadataDelta): void {
    let brokerConfigsChanged = false;
    for (const { type } of delta.changedConfigs.values()) {
      if (type === ConfigResourceType.BROKER) brokerConfigsChanged = true;
    }
    if (brokerConfigsChanged) {
      this.applyBrokerConfigs(image);
      this.replicas.updateLogConfigs(image);
    }
    this.replicas.onMetadata(image, delta);
    this.tiering?.onMetadata(delta);
    this.backup?.settings.note(image, delta);
    this.groups.onMetadata(image, delta);
    this.transactions.onMetadata(image, delta);
    this.shareCoordinator.onMetadata(image, delta);
    this.shareGroups.onMetadata(image);
    if (delta.deletedTopics.size > 0) {
      const deleted = new Set(Array.from(delta.deletedTopics.values(), ({ name }) => name));
      this.#observer?.forgetTopics((topic) => deleted.has(topic));
    }
  }

  close(): void {
    this.stalls.close();
    this.#observerSweep?.cancel();
    this.repairs.close();
    this.localRepairs.close();
    this.backup?.close();
    this.tiering?.close();
    this.shareGroups.close();
    this.shareCoordinator.close();
    this.transactions.close();
    for (const peers of this.#peers) peers.close();
    this.groups.close();
    this.scanThreads.close();
    this.fetchMemory.close();
    this.fetchRegions.close();
    this.#replication.close();
    this.#directories.close();
    this.replicaMoves.close();
    this.replicas.close();
  }

  /** Brings the dynamic settings of this broker and of the cluster up to date. */
  applyBrokerConfigs(image: MetadataImage): void {
    const { BROKER } = ConfigResourceType;
    const defaults = [...image.configsOf(BROKER, "")].filter(
      ([name]) => !name.startsWith(NOTE_PREFIX),
    );
    this.config.applyDynamic("", new Map(defaults));
    const own = String(this.nodeId);
    this.config.applyDynamic(own, image.configsOf(BROKER, own));
    this.#hiddenSettings.update(this.config, this.logger);
  }

  /** Passes changes of replicas on to the parts that follow their directories. */
  #replicaDirectories(): ReplicaDirectories {
    return {
      refused: (replica, directory) => this.#directories.refused(replica, directory),
      update: (partition) => {
        this.#replicaChanged(partition);
        this.replicaMoves.resume(partition);
        this.reassignments.update(partition);
      },
      remove: (partition) => {
        this.repairs.remove(partition);
        this.#directories.remove(partition);
        this.replicaMoves.remove(partition);
        this.tiering?.remove(partition);
        (this.backup?.restores ?? this.tiering?.refills)?.remove(partition);
      },
    };
  }

  #repairChanged(partition: Partition): void {
    this.#replication.update(partition);
    this.#directories.update(partition);
    this.tiering?.update(partition);
    this.shareGroups.onMetadata(this.image);
    // A coordinator loads again in the same leader epoch only after it has resigned.
    this.#coordinatorOf(partition.topic)?.onResigned(partition.partition, undefined);
    if (partition.isLeader) this.#coordinate({ elected: [partition], resigned: [] });
  }

  #replicaChanged(partition: Partition): void {
    this.repairs.update(partition);
    this.#directories.update(partition);
    this.backup?.replicaHistory.update(partition);
    const fills =
      this.backup?.restores ?? (partition.isRestoring ? undefined : this.tiering?.refills);
    if (fills !== undefined) fills.update(partition);
    // A broker without backups cannot restore the log, and must not pass it on as it is.
    else if (partition.isRestoring && partition.isRecovering) partition.beginFill();
    else partition.stopFill();
    this.tiering?.update(partition);
  }

  #watchSpace(): void {
    for (const directory of this.logManager.directories()) {
      directory.spaceListeners.add(() => this.#reportReplicasIn(directory));
    }
  }

  #reportReplicasIn(directory: LogDirectory): void {
    for (const partition of this.replicas.partitions()) {
      if (partition.log.directory === directory) this.#directories.update(partition);
    }
  }

  async #allocateProducerIds(): Promise<ProducerIdBlock | undefined> {
    const brokerEpoch = this.image.brokers.get(this.nodeId)?.epoch ?? -1;
    const request = { brokerId: this.nodeId, brokerEpoch };
    const block = await this.controller.send(allocateProducerIds, request);
    if (block.errorCode !== ErrorCode.NONE) return undefined;
    return { firstProducerId: block.producerIdStart, size: block.producerIdLen };
  }

  #coordinate(changes: LeadershipChanges): void {
    for (const partition of changes.resigned) {
      const { topic, partition: index } = partition;
      const isGone = this.replicas.partitionOf(topic, index) !== partition;
      this.#coordinatorOf(topic)?.onResigned(index, isGone ? undefined : partition.leaderEpoch);
    }
    for (const elected of changes.elected) {
      const { topic, partition, leaderEpoch, isFilling, isRecovering, state, log } = elected;
      if (isFilling || log.damage.isDamaged) continue;
      // An only replica recovers after every crash.
      const isUnclean = isRecovering && state.replicas.length > 1;
      this.#coordinatorOf(topic)?.onElected(partition, leaderEpoch, isUnclean);
    }
  }

  /** The coordinator that keeps its state in an internal topic. */
  #coordinatorOf(
    topic: string,
  ): GroupCoordinator | TransactionCoordinator | ShareCoordinator | undefined {
    if (topic === GROUP_METADATA_TOPIC) return this.groups;
    if (topic === SHARE_GROUP_STATE_TOPIC) return this.shareCoordinator;
    return topic === TRANSACTION_STATE_TOPIC ? this.transactions : undefined;
  }
}

function shareCoordinatorOf(broker: Broker): ShareCoordinator {
  const { clock, logger, config, replicas } = broker;
  const log = new InternalTopicLog(clock, replicas, SHARE_GROUP_STATE_TOPIC);
  return new ShareCoordinator({
    clock,
    logger,
    log,
    settings: shareCoordinatorSettingsOf(config),
    epochEnd: (key, epochs) => broker.shareState.epochEnd(key, epochs),
  });
}

/** Connections to coordinators on other brokers, and to leaders that write markers or tell their offsets. */
function peersOf(
  options: Omit<BrokerPeersOptions, "purpose" | "requestTimeoutMs">,
): [
  coordinators: BrokerPeers,
  markers: BrokerPeers,
  metrics: BrokerPeers,
  epochs: BrokerPeers,
  letters: BrokerPeers,
  exclusiveJoins: ExclusivePeers,
  exclusiveMarkers: ExclusivePeers,
] {
  const forMarkers = { ...options, purpose: "txn-marker-sender", requestTimeoutMs: MARKER_MS_MAX };
  return [
    new BrokerPeers({
      ...options,
      purpose: "coordinators",
      requestTimeoutMs: COORDINATOR_MS_MAX,
    }),
    new BrokerPeers(forMarkers),
    new BrokerPeers({ ...options, purpose: "metrics", requestTimeoutMs: METRICS_REQUEST_MS_MAX }),
    new BrokerPeers({ ...options, purpose: "epochs", requestTimeoutMs: COORDINATOR_MS_MAX }),
    new BrokerPeers({ ...options, purpose: "letters", requestTimeoutMs: LETTERS_REQUEST_MS_MAX }),
    new ExclusivePeers({
      ...options,
      purpose: JOINER_PURPOSE,
      requestTimeoutMs: COORDINATOR_MS_MAX,
    }),
    new ExclusivePeers(forMarkers),
  ];
}
