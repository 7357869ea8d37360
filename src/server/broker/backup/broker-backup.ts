import type { BucketClaim } from "../../backup/claim/bucket-claim.ts";
import { protectionInMetadata } from "../../metadata/protection.ts";
import { KnownPoint } from "../../backup/points/known-point.ts";
import type { SettingsRecorder } from "../../backup/timeline/settings-recorder.ts";
import type { BrokerConfig } from "../../config/broker-config.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import type { Uuid } from "../../../common/core/uuid.ts";
import type { RestoreReport } from "../../../common/protocol/topic-restore.ts";
import { storageSettingsOf } from "../../storage/storage-settings.ts";
import type { RepeatedTask } from "../../tiering/tasks/repeated-task.ts";
import { TaskGroup } from "../../tiering/tasks/task-group.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { TopicCreator } from "../controller/topic-creator.ts";
import { REMOTE_LOG_METADATA_TOPIC } from "../metadata/internal-topics.ts";
import { BrokerPeers, type BrokerPeersOptions } from "../peers/broker-peers.ts";
import type { BrokerTiering } from "../tiering/broker-tiering.ts";
import { reportNotedTopics } from "../topic-restore/noted-topics.ts";
import { TopicRestores, type TopicRestoresOptions } from "../topic-restore/topic-restores.ts";
import type { BackupContext } from "./backup-context.ts";
import { BackupRequests } from "./backup-requests.ts";
import { runBestEffort } from "./best-effort.ts";
import type { SendStep } from "./cut-coordinator.ts";
import { LastPoint } from "./last-point.ts";
import { PointMaker } from "./point-maker.ts";
import { PointSchedule } from "./point-schedule.ts";
import { ReplicaHistory } from "./replica-history.ts";
import { markersOrStepRequest, markersOrStepResponse } from "./step-messages.ts";
import { StepServer } from "./step-server.ts";
import { SelfCheck, type VerificationFigures } from "./verification/self-check.ts";

const REQUEST_MS_MAX = 5000;
/** How often a new cluster checks whether it has anything to back up. */
const EMPTY_CHECK_MS = 500;
/** Maximum time that a slow bucket adds to a shutdown. */
const LAST_READ_MS_MAX = 1000;
const LAST_POINT_MS_MAX = 4000;
/** The interval is long, because each new point also wakes the removal of old ones. */
const REMOVAL_INTERVAL_MS = 24 * 3_600_000;

export interface BrokerBackupOptions
  extends
    Omit<BrokerPeersOptions, "purpose" | "requestTimeoutMs">,
    Pick<TopicRestoresOptions, "disk" | "controller" | "groups" | "shareState" | "fillListener">,
    Pick<BackupContext, "clusterId" | "replicas" | "transactions" | "logger"> {
  readonly config: BrokerConfig;
  readonly tiering: BrokerTiering;
  readonly claim: BucketClaim;
  readonly topicCreator: TopicCreator;
  readonly protection?: BackupContext["protection"];
}

/**
 * Metrics of the backup. Every broker knows the points of the whole cluster. A value is `undefined` until the
 * broker has seen such a point.
 */
export interface BackupFigures {
  /** `rsm.config.backup.interval.ms`: the age that the newest complete point should stay below. */
  readonly intervalMs: number;
  /** Whether the cluster has anything to back up. */
  readonly isActive: boolean;
  readonly pointTimeMs: number | undefined;
  readonly completePointTimeMs: number | undefined;
  /** The number of stale partitions in the newest point. */
  readonly stalePartitions: number | undefined;
  readonly restore: RestoreReport;
  /** The security measures of this broker, as JSON. */
  readonly protection?: string;
  readonly verification: VerificationFigures | undefined;
  /** Bytes that this broker has copied since it started. */
  readonly copiedBytes: number;
  readonly errors: number;
  /** The error of a task that is currently failing on this broker. */
  readonly failure: MoldauError | undefined;
}

/** The backup on one broker: its share of each recovery point, and the points that it coordinates. */
export class BrokerBackup {
  readonly steps: StepServer;
  readonly requests: BackupRequests;
  readonly restores: TopicRestores;
  readonly replicaHistory: ReplicaHistory;
  readonly settings: SettingsRecorder;
  readonly #options: BrokerBackupOptions;
  readonly #context: BackupContext;
  readonly #maker: PointMaker;
  readonly #selfCheck: SelfCheck;
  readonly #peers: BrokerPeers;
  readonly #call = apiCall(markersOrStepRequest, markersOrStepResponse);
  readonly #group: TaskGroup;
  readonly #tasks: RepeatedTask[] = [];
  #removal: RepeatedTask | undefined;
  #verification: RepeatedTask | undefined;
  #lastPoint: LastPoint | undefined;

  constructor(options: BrokerBackupOptions) {
    const { tiering, clusterId, metadata, replicas, transactions, logger } = options;
    // If a record just misses one point, the next point has the other half of the interval for its uploads.
    const periodMs = tiering.settings.backup.intervalMs / 2;
    const context = {
      ...tiering.context,
      clusterId,
      config: options.config,
      protection: options.protection,
      metadata,
      replicas,
      transactions,
      logger,
      periodMs,
      retentionMs: tiering.settings.backup.retentionMs,
      compactedRetentionMs: tiering.settings.backup.compactedRetentionMs,
    };
    this.#options = options;
    this.#context = context;
    const known = new KnownPoint(options.disk, storageSettingsOf(options.config).metadataLogDir);
    this.#selfCheck = new SelfCheck(context, tiering, known, () =>
      this.#maker.neededSegments.ids(),
    );
    this.replicaHistory = new ReplicaHistory(context);
    this.#maker = new PointMaker(context, {
      claim: options.claim,
      known,
      onHistory: (state) => {
        if (this.#selfCheck.noteHistory(state)) this.#verification?.wake();
      },
      onLoss: (key) => {
        this.#selfCheck.noteLoss(key);
        this.#verification?.wake();
      },
      send: this.#send,
      isBusy: () => this.steps.isBusy,
      damagedKeys: () => this.#selfCheck.damagedKeys,
      onListing: (newest, listedAtMs) => this.replicaHistory.noteListing(newest, listedAtMs),
      onPoint: () => this.#removal?.wake(),
    });
    this.settings = this.#maker.timeline.settings;
    this.#peers = new BrokerPeers({
      ...options,
      purpose: "backup",
      requestTimeoutMs: REQUEST_MS_MAX,
    });
    this.#group = new TaskGroup(options, "the backup");
    this.steps = new StepServer(
      context,
      () => (this.#maker.newest?.point.retentionMs ?? 0) > 0,
      (request) => this.#maker.isNumberTaken(request),
    );
    this.restores = new TopicRestores({ ...options, ...context, peers: this.#peers });
    this.requests = new BackupRequests(context, this.#maker, this.restores);
    tiering.policy = {
      ...tiering.policy,
      keeps: (segment) => this.#maker.neededSegments.keeps(segment),
    };
  }

  start(): void {
    const { periodMs } = this.#context;
    this.#removal = this.#group.start("the removal of old points", async (signal) => {
      await this.#maker.removeOld(signal);
      return REMOVAL_INTERVAL_MS;
    });
    const schedule = new PointSchedule(this.#context, {
      maker: this.#maker,
      isBusy: () => this.steps.isBusy,
    });
    const points = async (signal: AbortSignal): Promise<number> =>
      this.#ownerId === undefined ? EMPTY_CHECK_MS : schedule.run(signal);
    this.#tasks.push(
      this.#removal,
      this.#group.start(REMOTE_LOG_METADATA_TOPIC, () => this.#activate(), periodMs / 2),
      this.#group.start("the next recovery point", points, periodMs / 4),
      this.#group.start("the wait of compaction", async () => this.replicaHistory.checkWait()),
    );
    this.#verification = this.#group.start("the verification", (signal) =>
      this.#selfCheck.run(signal),
    );
    const watchRepair = async (signal: AbortSignal): Promise<number> => {
      if (await this.#selfCheck.seesRepair(signal)) this.#verification?.wake();
      return periodMs / 4;
    };
    this.#tasks.push(this.#verification, this.#group.start("the check for a repair", watchRepair));
  }

  figures(): BackupFigures {
    const point = this.#maker.newest?.point;
    return {
      intervalMs: this.#options.tiering.settings.backup.intervalMs,
      isActive: this.#isActive,
      pointTimeMs: point?.timeMs,
      completePointTimeMs: this.#maker.completeTimeMs,
      stalePartitions: point?.stale.length,
      restore: { ...this.restores.report(point), noted: reportNotedTopics(this.#context) },
      protection: JSON.stringify(
        this.#context.protection?.() ?? protectionInMetadata(this.#context.metadata.image),
      ),
      verification: this.#selfCheck.figures(),
      copiedBytes: this.steps.copies.copiedBytes,
      errors: this.#group.errors,
      failure: this.#group.failure,
    };
  }

  /** Makes a last point at the start of a clean shutdown, while the broker still leads its partitions. */
  async finish(): Promise<void> {
    for (const task of this.#tasks) task.stop();
    if (!this.#isActive) return;
    const lastPoint = new LastPoint(this.#context, this.#maker, this.steps);
    this.#lastPoint = lastPoint;
    await runBestEffort(
      this.#context,
      "making a last recovery point",
      LAST_POINT_MS_MAX,
      async (signal) => {
        await this.#createOwnerId();
        await lastPoint.make(signal);
      },
    );
  }

  /** Called when the broker has handed over all partitions that another broker can lead. */
  async warnOfUnsaved(): Promise<void> {
    const lastPoint = this.#lastPoint;
    if (lastPoint === undefined) return;
    await runBestEffort(
      this.#context,
      "reading the last recovery point",
      LAST_READ_MS_MAX,
      (signal) => lastPoint.readSavedEnds(signal),
    );
    lastPoint.warnOfUnsaved();
  }

  close(): void {
    for (const task of this.#tasks) task.stop();
    this.steps.close();
    this.restores.close();
    this.requests.close();
    this.#peers.close();
  }

  get #ownerId(): Uuid | undefined {
    return this.#context.metadata.image.topic(REMOTE_LOG_METADATA_TOPIC)?.id;
  }

  /**
   * Whether there is anything to back up. Until then brokers may still be joining, and
   * `__remote_log_metadata` would get too few replicas.
   */
  get #isActive(): boolean {
    const { topicsByName, acls } = this.#context.metadata.image;
    return topicsByName.size + acls.size > 0;
  }

  async #activate(): Promise<number> {
    if (!this.#isActive) return EMPTY_CHECK_MS;
    if (!(await this.#createOwnerId())) return EMPTY_CHECK_MS;
    return this.#context.periodMs;
  }

  async #createOwnerId(): Promise<boolean> {
    const { topicCreator } = this.#options;
    if (await topicCreator.ensure(REMOTE_LOG_METADATA_TOPIC)) return true;
    const failure = topicCreator.failureOf(REMOTE_LOG_METADATA_TOPIC);
    if (failure === undefined) return false;
    throw new MoldauError(`${REMOTE_LOG_METADATA_TOPIC} cannot be created: ${failure}`, {
      code: "BUCKET_NOT_CLAIMED",
    });
  }

  readonly #send: SendStep = async (brokerId, backup) => {
    if (brokerId === this.#context.brokerId) return this.steps.serve(backup);
    return (await this.#peers.request(brokerId, this.#call, { backup })).backup;
  };
}
