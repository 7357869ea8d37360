import { MoldauError } from "../../../common/core/errors.ts";
import { topicPartitionName, type TopicPartition } from "../../../common/core/topic-partition.ts";
import { DIRECTORY_UNASSIGNED, type Uuid } from "../../../common/core/uuid.ts";
import { NO_LEADER } from "../../metadata/partition-image.ts";
import { restoreOrderOf } from "../../metadata/restore-order.ts";
import { sealOf } from "../../metadata/topic-notes.ts";
import type { Clock, Timer } from "../../../common/platform/clock.ts";
import type { BrokerConfig } from "../../config/broker-config.ts";
import { isTiered, logConfigOf, type LogConfig } from "../../config/log-config.ts";
import { ConfigResourceType, type MetadataImage, type TopicImage } from "../../metadata/image.ts";
import type { MetadataDelta } from "../../metadata/delta.ts";
import { REMOTE_LOG_METADATA_TOPIC } from "../../controller/rules/remote-log-metadata.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { LogDirectory } from "../../storage/directories/log-directory.ts";
import { isDirectoryGone } from "../../storage/directories/log-placement.ts";
import { LogDirectoryError } from "../../storage/storage-error.ts";
import type { LogManager } from "../../storage/log-manager.ts";
import type { Log } from "../../storage/log.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import { Partition, type FollowerRules } from "./partition.ts";
import { TurnQueue } from "../turns/turn-queue.ts";

/** Copies partitions between brokers. */
export interface Replication extends FollowerRules {
  /** A partition was opened, or has another state in the metadata. */
  update(partition: Partition): void;
  /** This broker has no replica of the partition any more. */
  remove(partition: Partition): void;
}

/** Replicas that may come later and have a preferred directory. */
const PREFERRED_DIRECTORIES_MAX = 10_000;

/** Reports the log directories of replicas. */
export interface ReplicaDirectories {
  /** The log of a new replica could not be created in this directory. */
  refused?(replica: UnopenedReplica, directory: LogDirectory): void;
  update(partition: Partition): void;
  remove(partition: Partition): void;
}

export interface ReplicaManagerOptions {
  readonly nodeId: number;
  readonly config: BrokerConfig;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly logManager: LogManager;
  readonly replication: Replication;
  readonly directories: ReplicaDirectories;
  /** Whether a leader with an empty disk fills its log from the bucket. */
  readonly hasBackups?: () => boolean;
  /** Called when this broker gains or loses the leadership of partitions. */
  readonly onLeadership: (changes: LeadershipChanges) => void;
}

/**
 * How often the broker tries to open replicas that it could not open, because the disk was full for
 * example.
 */
const REOPEN_INTERVAL_MS = 1000;

export interface UnopenedReplica extends TopicPartition {
  readonly topicId: Uuid;
}

/** The partitions that this broker leads now, and those that it led before. */
export interface LeadershipChanges {
  readonly elected: readonly Partition[];
  readonly resigned: readonly Partition[];
}

/**
 * The replicas of this broker: one {@link Partition} for each that the metadata assign to it.
 * Creating and deleting thousands of logs takes seconds, so it is done in turns; a request for one of
 * them does not wait for the others. {@link settled} waits for the last one.
 */
export class ReplicaManager {
  /** Whether a replica checks its files before it leads. During the start they have just been checked. */
  checksFiles = false;
  readonly #options: ReplicaManagerOptions;
  readonly #topics = new Map<string, (Partition | undefined)[]>();
  /** Replicas to open, by folder name, and logs to delete. */
  readonly #work: TurnQueue;
  /** Partitions that were opened in this turn and are led by this broker. */
  #elected: Partition[] = [];
  /** Replicas that could not be opened, by folder name. */
  readonly #unopened = new Map<string, UnopenedReplica>();
  /** The causes for that which are in the log, each with the replica that the line names. */
  readonly #loggedCauses = new Map<string, string>();
  /** New replicas that wait until their deleted namesakes have left the checkpoints, by folder name. */
  readonly #awaitingCheckpoints = new Map<string, Promise<void>>();
  readonly #preferredDirectories = new Map<string, Uuid>();
  #image: MetadataImage | undefined;
  /** The metadata of the start were applied: replicas that come later are new. */
  #hasStarted = false;
  /**
   * The replicas from before the start, by folder name. Their records may be in a directory that is offline,
   * and a leader with an empty log in another directory would lose them.
   */
  readonly #mayHaveRecords = new Set<string>();
  /** Replicas that began empty because their directory is gone, and have not been in sync since. */
  readonly #emptied = new WeakSet<Partition>();
  /** For topics without settings of their own. */
  #defaultLogConfig: LogConfig | undefined;
  #reopenTimer: Timer | undefined;

  constructor(options: ReplicaManagerOptions) {
    this.#options = options;
    this.#work = new TurnQueue(options.clock, () => this.#tellOpened());
  }

  /** The replica of a partition, if this broker has one. One that waits to be opened is opened first. */
  partitionOf(topic: string, partition: number): Partition | undefined {
    const opened = this.openedOf(topic, partition);
    if (opened !== undefined || this.#work.isIdle) return opened;
    if (!this.#work.runFirst(topicPartitionName(topic, partition))) return undefined;
    return this.openedOf(topic, partition);
  }

  /** Whether the disk of any log directory is too slow for its writers. */
  get areWritesThrottled(): boolean {
    return this.#options.logManager.areWritesThrottled;
  }

  /** All replicas of this broker. */
  *partitions(): IterableIterator<Partition> {
    for (const partitions of this.#topics.values()) {
      for (const partition of partitions) if (partition !== undefined) yield partition;
    }
  }

  /** Like {@link partitionOf}, but opens no replica. */
  openedOf(topic: string, partition: number): Partition | undefined {
    return this.#topics.get(topic)?.[partition];
  }

  /**
   * Applies a change of the metadata: updates and closes replicas, and begins to open new ones and
   * to delete logs.
   */
  onMetadata(image: MetadataImage, delta: MetadataDelta): void {
    this.#image = image;
    const changes = { elected: [] as Partition[], resigned: [] as Partition[] };
    for (const topic of delta.deletedTopics.values()) this.#deleteTopic(topic, changes.resigned);
    for (const { id, changedPartitions } of delta.changedTopics.values()) {
      const topic = image.topicById(id);
      if (topic === undefined) continue;
      for (const index of changedPartitions.keys()) this.#apply(topic, index, changes);
    }
    for (const resource of delta.changedConfigs.values()) {
      if (resource.type !== ConfigResourceType.TOPIC) continue;
      const topic = image.topic(resource.name);
      if (topic !== undefined) this.#updateLogConfig(image, topic);
    }
    this.#hasStarted = true;
    this.#tell(changes);
    this.#work.run();
  }

  /** Lets a replica that this broker gets later begin in one of its directories (KIP-113). */
  preferDirectory(topic: string, partition: number, directory: Uuid): void {
    if (this.#preferredDirectories.size >= PREFERRED_DIRECTORIES_MAX) return;
    this.#preferredDirectories.set(topicPartitionName(topic, partition), directory);
  }

  /** The directory may have been cordoned since it was requested. */
  #preferredDirectoryOf(name: string): Uuid | undefined {
    const preferred = this.#preferredDirectories.get(name);
    return this.#options.logManager
      .directories()
      .find(({ id, isCordoned }) => id === preferred && !isCordoned)?.id;
  }

  /**
   * Resolves when all replicas that are to be opened are open or have failed, and all logs that are
   * to be deleted are gone.
   */
  async settled(): Promise<void> {
    await this.#work.settled();
    if (this.#awaitingCheckpoints.size === 0) return;
    await this.checkpointsWritten();
    await this.#work.settled();
  }

  /** Resolves when the replicas can be opened that wait for their deleted namesakes to leave the checkpoints. */
  async checkpointsWritten(): Promise<void> {
    await Promise.all(this.#awaitingCheckpoints.values());
  }

  /** Applies changed settings of the broker to all logs, in turns. */
  updateLogConfigs(image: MetadataImage): void {
    this.#defaultLogConfig = undefined;
    for (const topic of image.topicsByName.values()) {
      this.#work.add(`settings of ${topic.name}`, () => {
        if (this.#image !== undefined) this.#updateLogConfig(this.#image, topic);
      });
    }
  }

  /** The error for a partition of which this broker has no open replica. */
  missingReplicaError(topic: string, partition: number): ErrorCode {
    if (this.#image?.partition(topic, partition) === undefined) {
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }
    return this.#unopened.has(topicPartitionName(topic, partition))
      ? ErrorCode.KAFKA_STORAGE_ERROR
      : ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  /** Answers the requests that wait. The log manager closes the logs. */
  close(): void {
    this.#reopenTimer?.cancel();
    this.#awaitingCheckpoints.clear();
    this.#work.close();
    for (const partition of this.partitions()) partition.endWaits();
  }

  #apply(
    topic: TopicImage,
    index: number,
    changes: { readonly elected: Partition[]; readonly resigned: Partition[] },
  ): void {
    const state = topic.partitions[index]!;
    if (!state.replicas.includes(this.#options.nodeId)) {
      this.#remove(topic, index, changes.resigned);
      return;
    }
    const known = this.openedOf(topic.name, index);
    if (known === undefined || known.topicId !== topic.id) {
      if (!this.#hasStarted) this.#mayHaveRecords.add(topicPartitionName(topic.name, index));
      this.#openSoon(topic, index);
      return;
    }
    const wasLeader = known.isLeader;
    const epochBefore = known.leaderEpoch;
    this.#syncIfReliedOn(known, state);
    known.update(state);
    this.#warnOfEmptyLeader(known);
    // A deleted file stays readable while it is open.
    if (this.checksFiles && known.isLeader && !wasLeader) known.log.checks.checkFiles();
    this.#options.replication.update(known);
    this.#options.directories.update(known);
    if (known.isLeader && (!wasLeader || known.leaderEpoch > epochBefore)) {
      changes.elected.push(known);
    } else if (wasLeader && !known.isLeader) {
      changes.resigned.push(known);
    }
  }

  /**
   * Syncs a new replica that has caught up, and one that remains when another is removed. The removed one may have had the only synced
   * copy of old records, and damage to unsynced ones would look like the torn end of a crash.
   */
  #syncIfReliedOn({ log, state, folderState }: Partition, next: Partition["state"]): void {
    const { nodeId } = this.#options;
    const hasCaughtUp =
      folderState !== "found" && !state.isr.includes(nodeId) && next.isr.includes(nodeId);
    if (!hasCaughtUp && state.replicas.every((id) => next.replicas.includes(id))) return;
    // The log directory handles a failure.
    if (log.unflushedBytes > 0)
      void log.flush().then(
        () => log.listing.record(),
        () => undefined,
      );
  }

  #openSoon({ id, name }: TopicImage, index: number, { mayWait } = { mayWait: true }): void {
    this.#work.add(topicPartitionName(name, index), () => {
      const image = this.#image;
      // The metadata may have changed since.
      const topic = image?.topicById(id);
      if (image === undefined || topic === undefined) return;
      const { logManager } = this.#options;
      // The log of a deleted topic of the same name has to go first.
      const namesake = logManager.logOf({ topic: name, partition: index });
      if (namesake !== undefined && this.#work.drop(namesake)) logManager.deleteLog(namesake);
      if (mayWait && this.#waitsForCheckpoints(topic, index)) return;
      const opened = this.#open(image, topic, index);
      if (opened?.isLeader === true) this.#elected.push(opened);
    });
  }

  /** If a deleted log of the same name is still in a checkpoint, opens the replica once that is written again. */
  #waitsForCheckpoints(topic: TopicImage, index: number): boolean {
    const name = topicPartitionName(topic.name, index);
    if (this.#awaitingCheckpoints.has(name)) return true;
    const waiting: Promise<void> | undefined = this.#options.logManager
      .forgetDeletedLog(name)
      ?.then(() => {
        if (this.#awaitingCheckpoints.get(name) !== waiting) return;
        this.#awaitingCheckpoints.delete(name);
        this.#openSoon(topic, index, { mayWait: false });
        this.#work.run();
      });
    if (waiting !== undefined) this.#awaitingCheckpoints.set(name, waiting);
    return waiting !== undefined;
  }

  #tellOpened(): void {
    const elected = this.#elected;
    this.#elected = [];
    this.#tell({ elected, resigned: [] });
  }

  #tell(changes: LeadershipChanges): void {
    if (changes.resigned.length === 0 && changes.elected.length === 0) return;
    this.#options.onLeadership(changes);
  }

  #open(image: MetadataImage, topic: TopicImage, index: number): Partition | undefined {
    const { logManager, nodeId, logger, clock, replication, directories } = this.#options;
    const state = topic.partitions[index]!;
    const topicPartition = { topic: topic.name, partition: index };
    const name = topicPartitionName(topic.name, index);
    const assigned = state.directories[state.replicas.indexOf(nodeId)];
    const directory =
      assigned === DIRECTORY_UNASSIGNED ? (this.#preferredDirectoryOf(name) ?? assigned) : assigned;
    try {
      const hasBucket = this.#options.config.get("remote.log.storage.system.enable");
      if (!hasBucket && isTiered(image.configsOf(ConfigResourceType.TOPIC, topic.name))) {
        const message =
          "its topic is in tiered storage, and this broker has no bucket; start it with the --tier of the other brokers";
        throw new MoldauError(message, { code: "LOG_DIRECTORY_TIERED" });
      }
      const config = this.#logConfig(image, topic.name);
      const found = logManager.logOf(topicPartition);
      const log =
        found ??
        logManager.createLog(topicPartition, {
          topicId: topic.id,
          config,
          isNew: !this.#mayHaveRecords.has(name),
          isLost: this.#hasLostOnlyCopy(topic, index, config),
          ...(directory === undefined ? {} : { directoryId: directory }),
        });
      // The settings may have changed since the log was loaded.
      if (log.config !== config) log.config = config;
      // Only uploads can free a disk that has filled up during an outage of the bucket, and each of them needs events.
      log.space.usesReserve = topic.name === REMOTE_LOG_METADATA_TOPIC;
      const absence = this.#mayHaveRecords.has(name) ? "missing" : "new";
      const partition = new Partition({
        ...topicPartition,
        topicId: topic.id,
        log,
        nodeId,
        state,
        clock,
        rules: replication,
        folderState: found === undefined ? absence : "found",
        isRestoring: restoreOrderOf(image, topic.name) !== undefined,
      });
      if (
        partition.folderState === "missing" &&
        isDirectoryGone(logManager.directories(), assigned)
      )
        this.#emptied.add(partition);
      this.#warnOfEmptyLeader(partition);
      partition.updateSeal(sealOf(image, partition.topicId)?.token);
      if (partition.isLeader) partition.startLeading();
      const partitions = this.#topics.getOrInsertComputed(topic.name, () => []);
      partitions[index] = partition;
      replication.update(partition);
      directories.update(partition);
      this.#preferredDirectories.delete(name);
      if (this.#unopened.delete(name)) {
        const wasNamed = [...this.#loggedCauses.values()].includes(name);
        logger[wasNamed ? "info" : "debug"](`${name} is open now`);
      }
      return partition;
    } catch (error) {
      if (!(error instanceof MoldauError)) throw error;
      this.#openLater({ ...topicPartition, topicId: topic.id }, error);
      return undefined;
    }
  }

  /**
   * Whether a replica without a log had the only copy of its partition in a directory that is gone. An empty log would use the
   * offsets again, without a warning. Backups and tiered storage handle and report such a loss themselves.
   */
  #hasLostOnlyCopy(
    { name, partitions }: TopicImage,
    index: number,
    { tiered }: LogConfig,
  ): boolean {
    const { logManager, hasBackups } = this.#options;
    const { replicas, directories } = partitions[index]!;
    if (
      replicas.length > 1 ||
      hasBackups?.() === true ||
      tiered ||
      name === REMOTE_LOG_METADATA_TOPIC
    )
      return false;
    return (
      this.#mayHaveRecords.has(topicPartitionName(name, index)) &&
      isDirectoryGone(logManager.directories(), directories[0])
    );
  }

  /** Backups and tiered storage report such a loss themselves. */
  #warnOfEmptyLeader(partition: Partition): void {
    const { log, state } = partition;
    if (state.leader === NO_LEADER || !partition.isInSync) return;
    if (!this.#emptied.delete(partition) || !partition.isLeader || log.logEndOffset > 0) return;
    if (log.config.tiered || this.#options.hasBackups?.() === true) return;
    this.#options.logger.warn(
      `${log.name} starts again at offset 0, because its leader has lost its log directory. ` +
        "If the partition had records, reset the offsets of its groups, or they will skip new records",
    );
  }

  #openLater(replica: UnopenedReplica, error: MoldauError): void {
    const { logManager, clock, directories } = this.#options;
    const name = topicPartitionName(replica.topic, replica.partition);
    if (!this.#unopened.has(name)) this.#logUnopened(name, error);
    this.#unopened.set(name, replica);
    this.#reopenTimer ??= clock.setTimer(REOPEN_INTERVAL_MS, () => this.#reopen());
    if (!(error instanceof LogDirectoryError) || !error.retriable) return;
    const directory = logManager.directories().find(({ path }) => path === error.path);
    if (directory !== undefined) directories.refused?.(replica, directory);
  }

  /** A full directory refuses all new replicas, so it is named once for as long as the first of them waits. */
  #logUnopened(name: string, error: MoldauError): void {
    const line = `cannot open ${name}: ${error.message}`;
    const { logger } = this.#options;
    const cause =
      error instanceof LogDirectoryError && error.retriable ? error.path : error.message;
    const named = this.#loggedCauses.get(cause);
    if (named !== undefined && this.#unopened.has(named)) return logger.debug(line);
    if (this.#unopened.size === 0) this.#loggedCauses.clear();
    this.#loggedCauses.set(cause, name);
    logger.error(line);
  }

  #reopen(): void {
    this.#reopenTimer = undefined;
    for (const { topicId, partition } of this.#unopened.values()) {
      const topic = this.#image?.topicById(topicId);
      if (topic !== undefined) this.#openSoon(topic, partition);
    }
    this.#work.run();
  }

  #deleteTopic(topic: TopicImage, resigned: Partition[]): void {
    for (const index of topic.partitions.keys()) this.#remove(topic, index, resigned);
    const partitions = this.#topics.get(topic.name);
    if (partitions?.every((partition) => partition === undefined)) this.#topics.delete(topic.name);
  }

  /** Closes a replica that was deleted or reassigned to another broker, and deletes its log. */
  #remove(topic: TopicImage, index: number, resigned: Partition[]): void {
    const name = topicPartitionName(topic.name, index);
    this.#unopened.delete(name);
    this.#awaitingCheckpoints.delete(name);
    this.#mayHaveRecords.delete(name);
    const log = this.#options.logManager.logOf({ topic: topic.name, partition: index });
    // If the replica waited to be opened, a later topic of the same name must not get its records.
    if (this.#work.drop(name) && log?.topicId === topic.id) this.#deleteLogSoon(log);
    const partitions = this.#topics.get(topic.name);
    const partition = partitions?.[index];
    if (partitions === undefined || partition?.topicId !== topic.id) return;
    partitions[index] = undefined;
    this.#options.replication.remove(partition);
    this.#options.directories.remove(partition);
    if (partition.isLeader) resigned.push(partition);
    partition.endWaits();
    this.#deleteLogSoon(partition.log);
  }

  #deleteLogSoon(log: Log): void {
    this.#work.add(log, () => this.#options.logManager.deleteLog(log));
  }

  #logConfig(image: MetadataImage, topic: string): LogConfig {
    const overrides = image.configsOf(ConfigResourceType.TOPIC, topic);
    if (overrides.size > 0) return logConfigOf(this.#options.config, overrides);
    this.#defaultLogConfig ??= logConfigOf(this.#options.config, overrides);
    return this.#defaultLogConfig;
  }

  #updateLogConfig(image: MetadataImage, topic: TopicImage): void {
    const config = this.#logConfig(image, topic.name);
    for (const partition of this.#topics.get(topic.name) ?? []) {
      if (partition === undefined) continue;
      if (partition.log.config !== config) partition.log.config = config;
      const sealToken = sealOf(image, partition.topicId)?.token;
      if (sealToken !== partition.sealToken && partition.partition === 0) {
        const state =
          sealToken === undefined
            ? "accepts records again, because it was not replaced"
            : "accepts no records, because a restore is about to replace it";
        this.#options.logger.info(`topic ${topic.name} ${state}`);
      }
      partition.updateSeal(sealToken);
      if (!partition.isRestoring || restoreOrderOf(image, topic.name) !== undefined) continue;
      partition.endRestore();
      this.#options.directories.update(partition);
    }
  }
}
