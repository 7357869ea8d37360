import { BucketEmptiedError } from "../../backup/claim/claim-errors.ts";
import { PassiveGuard } from "../../backup/points/passive-guard.ts";
import { TransferPool } from "../../backup/topic-restore/transfer-pool.ts";
import type { BrokerConfig } from "../../config/broker-config.ts";
import type { TieringConfig } from "../../config/tiering/tiering-config.ts";
import type { MetadataDelta } from "../../metadata/delta.ts";
import { ConfigResourceType } from "../../metadata/image.ts";
import type { ObjectStore, ObjectStores } from "../../../common/platform/object-store.ts";
import type { BucketReport } from "../../../common/protocol/bucket-report.ts";
import { partitionIdKey, type TopicIdPartition } from "../../tiering/catalogue/remote-segment.ts";
import type { SegmentCatalogue } from "../../tiering/catalogue/segment-catalogue.ts";
import { readOnlyStore } from "../../tiering/objects/read-only-store.ts";
import { readIndex, readManifest } from "../../tiering/objects/segment-objects.ts";
import { TieredReader } from "../../tiering/reading/tiered-reader.ts";
import type { BucketPolicy } from "../../tiering/tasks/bucket-policy.ts";
import { CopyQuota } from "../../tiering/tasks/copy-quota.ts";
import type { RepeatedTask } from "../../tiering/tasks/repeated-task.ts";
import { sleepInTask } from "../../tiering/tasks/sleep.ts";
import type { TaskContext } from "../../tiering/tasks/task-context.ts";
import { TaskGroup } from "../../tiering/tasks/task-group.ts";
import { TaskPool } from "../../tiering/tasks/task-pool.ts";
import { TopicDeletion } from "../../tiering/tasks/topic-deletion.ts";
import { LostSegments } from "../backup/verification/lost-segments.ts";
import { BucketRepair } from "../local-repair/bucket-repair.ts";
import { isInternalTopic, REMOTE_LOG_METADATA_TOPIC } from "../metadata/internal-topics.ts";
import type { Partition } from "../partition/partition.ts";
import type { TieredSegment, TieredSegments } from "../replication/tiered-start.ts";
import { PartitionFills, type FillListener } from "../topic-restore/partition-fills.ts";
import { PointCache } from "../topic-restore/point-cache.ts";
import { BucketOwnership, type BucketOwnershipOptions } from "./bucket-ownership.ts";
import { MetadataTopic, type MetadataTopicOptions } from "./metadata-topic/metadata-topic.ts";
import { reportBucket, type BackupState } from "./report-bucket.ts";
import { SegmentSurvey } from "./segment-survey.ts";
import { TieredReplica, type RecordDeletion } from "./tiered-replica.ts";
import type { PartitionFigures, TieringFigures } from "./tiering-figures.ts";
import { ObjectStoreError } from "../../../common/platform/object-store.ts";

/** The backoff between checks that the metadata are current. It doubles from the minimum to the maximum. */
const CONFIRM_MS_MIN = 10;
const CONFIRM_MS_MAX = 1000;

export interface BrokerTieringOptions
  extends
    Omit<MetadataTopicOptions, "tasks" | "onChange" | "onReset">,
    Pick<
      BucketOwnershipOptions,
      "disk" | "locateFile" | "clusterId" | "incarnationId" | "controller"
    > {
  readonly config: BrokerConfig;
  readonly settings: TieringConfig;
  readonly objectStores: ObjectStores;
  readonly fillListener?: FillListener;
  /** Whether this node has all metadata that the quorum had committed at `timeMs` on the monotonic clock. */
  readonly hasMetadataOf: (timeMs: number) => boolean;
}

/** Tiered storage on one broker. Nothing in the broker waits for it, so a slow or failing bucket stops neither requests nor a shutdown. */
export class BrokerTiering implements TieredSegments {
  readonly settings: TieringConfig;
  readonly store: ObjectStore;
  readonly reader: TieredReader;
  /** The quota, the pools and the journal, which the backup also uses. */
  readonly context: TaskContext;
  /** The claim on the bucket, or `undefined` if the bucket is read-only. */
  readonly ownership: BucketOwnership | undefined;
  /** Lets empty leaders continue after their tiered segments, unless the backup does that. */
  readonly refills: PartitionFills | undefined;
  /** Decides what may change in the bucket. To replace it, set it before the first metadata arrive. */
  policy: BucketPolicy = {
    checkWritable: async () => {
      await this.ownership?.claim.check();
    },
    keeps: (segment) => this.#pointGuard.keeps(segment),
  };
  /** Listeners that are called when a catalogue has loaded, and whenever it changes. */
  readonly catalogueListeners = new Set<(catalogue: SegmentCatalogue) => void>();
  /** The segments that the bucket lacked at the last verification or survey. */
  lostSegments = new LostSegments([]);
  /** Called when local retention finds that the bucket lacks a segment. */
  onLostSegment = (): void => this.#survey?.wake();
  readonly #options: BrokerTieringOptions;
  readonly #topic: MetadataTopic;
  readonly #tasks: Readonly<Record<"copy" | "deletion" | "metadata", TaskGroup>>;
  readonly #replicas = new Map<string, TieredReplica>();
  /**
   * Partitions that this broker led when their topic was deleted. Apache Kafka expects the last leader to
   * delete their segments.
   */
  readonly #lastLed = new Set<TopicIdPartition>();
  readonly #pointGuard: PassiveGuard;
  readonly #deletedTopics: TopicDeletion;
  #topicDeletion: RepeatedTask | undefined;
  #survey: RepeatedTask | undefined;
  #retainedFrom: (partition: Partition) => number = () => Infinity;
  #isClosed = false;

  constructor(options: BrokerTieringOptions) {
    const { settings, config } = options;
    this.#options = options;
    this.settings = settings;
    const store = options.objectStores.open(settings.location);
    this.store = settings.isReadOnly ? readOnlyStore(store) : store;
    this.#tasks = {
      copy: new TaskGroup(options, "copying to the bucket"),
      deletion: new TaskGroup(options, "deleting from the bucket"),
      metadata: new TaskGroup(options, "reading the list of tiered segments"),
    };
    this.#topic = new MetadataTopic({
      ...options,
      listenerName:
        config.get("remote.log.metadata.manager.listener.name")?.toUpperCase() ??
        options.listenerName,
      tasks: this.#tasks.metadata,
      onChange: (catalogue) => {
        this.#replicas.get(partitionIdKey(catalogue))?.catalogueChanged();
        for (const listener of this.catalogueListeners) listener(catalogue);
      },
      onReset: () => {
        for (const replica of this.#replicas.values()) replica.catalogueChanged();
      },
    });
    this.context = this.#makeContext();
    this.#pointGuard = new PassiveGuard(this.context, settings.backup.intervalMs);
    if (!settings.isReadOnly)
      this.ownership = new BucketOwnership({ ...options, context: this.context });
    this.refills = this.#makeRefills();
    this.reader = new TieredReader({
      ...options,
      store: this.store,
      findRange: (partition, offset) => this.catalogueOf(partition)?.find(partition.log, offset),
    });
    this.#deletedTopics = new TopicDeletion(this.context, {
      catalogues: () => this.#cataloguesToClear(),
      known: this.#topic,
      hasBackup: settings.backup.isEnabled,
      hasTopic: (topicId) => this.#hasTopic(topicId),
    });
  }

  /**
   * Returns `undefined` while the catalogue is loading. It may lag behind another broker's, so retry after a
   * miss.
   */
  catalogueOf(partition: TopicIdPartition): SegmentCatalogue | undefined {
    return this.#topic.catalogueOf(partition);
  }

  segmentsWith(partition: Partition, offset: number): TieredSegment[] | undefined {
    const { store } = this;
    return this.catalogueOf(partition)
      ?.segmentsWith(offset)
      .map((segment) => ({
        endOffset: segment.endOffset,
        lastEpoch:
          segment.leaderEpochs.findLast((entry) => entry.startOffset <= segment.endOffset)?.epoch ??
          -1,
        loadState: async () => {
          const { indexes } = await readManifest(store, segment);
          return {
            leaderEpoch: await readIndex(store, segment, indexes.leaderEpoch),
            producerSnapshot: await readIndex(store, segment, indexes.producerSnapshot),
          };
        },
      }));
  }

  beginRepair(partition: Partition, signal: AbortSignal): BucketRepair {
    const { isReadOnly } = this.settings;
    return new BucketRepair({ ...this.context, isReadOnly }, partition, signal);
  }

  /** Sets the offset from which each replica keeps its local segments although they are tiered. */
  retainLocally(retainedFrom: (partition: Partition) => number): void {
    this.#retainedFrom = retainedFrom;
    for (const replica of this.#replicas.values()) {
      const { partition } = replica;
      if (partition.log.tiering.retainedFrom !== retainedFrom(partition))
        replica.catalogueChanged();
    }
  }

  /** A client has deleted the records below an offset. See {@link TieredReplica.confirmDeletion}. */
  confirmDeletion(
    partition: TopicIdPartition,
    deletion: RecordDeletion,
  ): Promise<unknown> | undefined {
    return this.#replicas.get(partitionIdKey(partition))?.confirmDeletion(deletion);
  }

  figures(): TieringFigures {
    const { counts, quota } = this.context;
    return { ...counts, ...this.#tasks, copyThrottledMs: quota.throttledMs };
  }

  *partitionFigures(): Generator<PartitionFigures> {
    for (const replica of this.#replicas.values()) {
      if (replica.isTiered) yield replica.figures();
    }
  }

  /** The losses of the bucket that this broker cannot repair. */
  losses(): BucketReport["losses"] {
    const unreadable = [...this.#replicas.values()].flatMap(({ partition: replica, isWriter }) => {
      const range = isWriter ? this.lostSegments.unreadable(replica) : undefined;
      return range === undefined
        ? []
        : { ...range, topic: replica.topic, partition: replica.partition };
    });
    const isEmptied = this.ownership?.refusals().claim.failure instanceof BucketEmptiedError;
    return { isEmptied, unreadable };
  }

  report(backup: BackupState | undefined): BucketReport {
    const { copy, deletion, metadata } = this.#tasks;
    const outage = [this.ownership?.failure, backup?.failure].find(
      (error) => error instanceof ObjectStoreError,
    );
    return reportBucket({
      tasks: {
        copy,
        deletion,
        metadata,
        read: this.reader.figures(),
        backup,
        ...this.ownership?.refusals(),
        call: { failure: outage },
      },
      partitions: this.partitionFigures(),
      backup,
      refills: this.refills?.refills(),
      losses: this.losses(),
      claimGeneration: this.ownership?.claim.generation,
      isReadOnly: this.settings.isReadOnly,
      nowMs: this.#options.clock.nowMs(),
    });
  }

  /** Called after the replicas have applied the change. */
  onMetadata(delta: MetadataDelta): void {
    if (this.#isClosed) return;
    this.#topic.onMetadata();
    this.ownership?.onMetadata();
    const changed = new Set<string>();
    for (const { type, name } of delta.changedConfigs.values()) {
      if (type === ConfigResourceType.TOPIC) changed.add(name);
    }
    // The replicas of a new topic are opened with its settings.
    for (const { name, created } of delta.changedTopics.values()) if (created) changed.delete(name);
    for (const partition of changed.size > 0 ? this.#options.replicas.partitions() : []) {
      if (changed.has(partition.topic)) this.update(partition);
    }
    if (this.settings.isReadOnly) return;
    if (!this.settings.backup.isEnabled) this.#survey ??= this.#startSurvey();
    for (const { id } of delta.deletedTopics.values()) this.#deletedTopics.sawDeletion(id);
    this.#topicDeletion ??= this.#tasks.deletion.start("deleted topics", (signal) =>
      this.#deletedTopics.run(signal),
    );
    if (delta.deletedTopics.size > 0 && this.#lastLed.size > 0) this.#topicDeletion.wake();
  }

  /** Called when a replica was opened or moved, or its state or settings have changed. */
  update(partition: Partition): void {
    const key = partitionIdKey(partition);
    const { tiered, remoteLogDeleteOnDisable } = partition.log.config;
    let replica = this.#replicas.get(key);
    if (this.#isClosed || (replica === undefined && !tiered && !remoteLogDeleteOnDisable)) return;
    // Internal topics are never tiered, because their readers read only from disk.
    if (isInternalTopic(partition.topic) || partition.topic === REMOTE_LOG_METADATA_TOPIC) return;
    const isWriter = partition.isLeader && !partition.isFilling && !this.settings.isReadOnly;
    // A deletion that started while tiering was off must stop when tiering is on again.
    if (
      replica?.partition !== partition ||
      replica.isWriter !== isWriter ||
      replica.isTiered !== tiered
    ) {
      replica?.stop();
      const { copy: copyTasks, deletion: deletionTasks, metadata: metadataTasks } = this.#tasks;
      replica = new TieredReplica(partition, {
        context: this.context,
        copyTasks,
        deletionTasks,
        metadataTasks,
        isWriter,
        retainedFrom: (own) => this.#retainedFrom(own),
        onLostSegment: () => this.onLostSegment(),
        before: replica,
      });
      this.#replicas.set(key, replica);
    }
    replica.update();
    if (isWriter && tiered)
      this.#topic.checkReplicas(partition.topic, partition.state.replicas.length);
  }

  remove({ topic, topicId, partition }: Partition): void {
    const key = partitionIdKey({ topicId, partition });
    const replica = this.#replicas.get(key);
    replica?.stop();
    this.#replicas.delete(key);
    if (replica?.isWriter === true && !this.#hasTopic(topicId))
      this.#lastLed.add({ topic, topicId, partition });
  }

  /** Aborts the calls to the bucket. The next leader completes or removes unfinished work. */
  close(): void {
    this.#isClosed = true;
    for (const replica of this.#replicas.values()) replica.stop();
    this.#topicDeletion?.stop();
    this.#survey?.stop();
    this.refills?.close();
    this.ownership?.close();
    this.#topic.close();
    this.reader.close();
    this.store.close();
  }

  #makeRefills(): PartitionFills | undefined {
    const { settings, clusterId, disk, metadata, fillListener } = this.#options;
    if (settings.backup.isEnabled || settings.isReadOnly || fillListener === undefined)
      return undefined;
    const { context } = this;
    const sources = { points: new PointCache(context), transferPool: new TransferPool() };
    return new PartitionFills(
      { ...context, ...sources, clusterId, disk, metadata, usesOnlySegments: true },
      this.#tasks.metadata,
      fillListener,
    );
  }

  #startSurvey(): RepeatedTask {
    const { metadata, replicas } = this.#options;
    const survey = new SegmentSurvey({ ...this.context, metadata, replicas }, (lost) => {
      this.lostSegments = new LostSegments(lost);
      this.retainLocally((replica) => this.lostSegments.retainedFrom(replica));
    });
    return this.#tasks.copy.start("the search for lost segments", (signal) => survey.run(signal));
  }

  #makeContext(): TaskContext {
    const { nodeId, clock, random, logger, config } = this.#options;
    return {
      brokerId: nodeId,
      clock,
      random,
      logger,
      store: this.store,
      journal: this.#topic,
      policy: {
        checkWritable: () => this.policy.checkWritable(),
        keeps: (segment) => this.policy.keeps(segment),
      },
      quota: new CopyQuota({ clock, config }),
      copyPool: new TaskPool(() => config.get("remote.log.manager.copier.thread.pool.size")),
      deletionPool: new TaskPool(() =>
        config.get("remote.log.manager.expiration.thread.pool.size"),
      ),
      counts: {
        copyRequests: 0,
        deleteRequests: 0,
        copiedSegments: 0,
        copiedBytes: 0,
        damagedSegments: 0,
        deletedSegments: 0,
        sweptObjects: 0,
      },
      intervalMs: config.get("remote.log.manager.task.interval.ms"),
      chunkBytes: this.settings.chunkBytes,
      confirmMetadata: (signal) => this.#confirmMetadata(signal),
    };
  }

  async #confirmMetadata(signal: AbortSignal): Promise<void> {
    const { clock, hasMetadataOf, replicas } = this.#options;
    const sinceMs = clock.monotonicMs();
    for (let pauseMs = CONFIRM_MS_MIN; !hasMetadataOf(sinceMs); pauseMs *= 2) {
      await sleepInTask(clock, Math.min(pauseMs, CONFIRM_MS_MAX), signal);
    }
    // Changed defaults are applied to the logs over several turns of the event loop.
    await replicas.settled();
    await sleepInTask(clock, 0, signal);
  }

  #hasTopic(topicId: string): boolean {
    return this.#options.metadata.image.topicById(topicId) !== undefined;
  }

  #cataloguesToClear(): Set<SegmentCatalogue> {
    const catalogues = new Set(this.#topic.ledCatalogues());
    for (const partition of this.#lastLed) {
      const catalogue = this.catalogueOf(partition);
      if (catalogue?.isEmpty === true) this.#lastLed.delete(partition);
      else if (catalogue !== undefined) catalogues.add(catalogue);
    }
    return catalogues;
  }
}
