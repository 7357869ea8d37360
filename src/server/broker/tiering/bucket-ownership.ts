import { BucketClaim } from "../../backup/claim/bucket-claim.ts";
import { ClaimFile } from "../../backup/claim/claim-file.ts";
import { refusalOfNewCluster } from "../../backup/claim/own-claim.ts";
import { placeOf } from "../../backup/claim/place.ts";
import { HEARTBEAT_MS_MAX } from "../../backup/format/claims.ts";
import type { TieringConfig } from "../../config/tiering/tiering-config.ts";
import type { MoldauError } from "../../../common/core/errors.ts";
import type { Uuid } from "../../../common/core/uuid.ts";
import type { Disk } from "../../../common/platform/disk.ts";
import { ObjectStoreError } from "../../../common/platform/object-store.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { storageSettingsOf } from "../../storage/storage-settings.ts";
import type { RepeatedTask } from "../../tiering/tasks/repeated-task.ts";
import type { TaskContext } from "../../tiering/tasks/task-context.ts";
import { TaskGroup, type TaskGroupOptions } from "../../tiering/tasks/task-group.ts";
import { runBestEffort } from "../backup/best-effort.ts";
import { BrokerCluster, type BrokerClusterOptions } from "./broker-cluster.ts";

const HEARTBEATS_PER_BACKUP_INTERVAL = 4;
/** Maximum time that a slow bucket adds to the start, and to the shutdown. */
const START_MS_MAX = 3000;
const LAST_HEARTBEAT_MS_MAX = 1000;

export interface BucketOwnershipOptions
  extends TaskGroupOptions, BrokerClusterOptions, Pick<Platform, "locateFile"> {
  readonly context: TaskContext;
  readonly settings: TieringConfig;
  readonly disk: Disk;
  readonly clusterId: string;
  readonly incarnationId: () => Uuid;
}

/** Maintains the claim of a broker that may change its bucket, with or without backups. */
export class BucketOwnership {
  readonly claim: BucketClaim;
  readonly #tasks: TaskGroup;
  readonly #context: TaskContext;
  readonly #cluster: BrokerCluster;
  readonly #heartbeatMs: number;
  #heartbeats: RepeatedTask | undefined;
  #binding: RepeatedTask | undefined;
  /** The metadata that heartbeats depend on, serialised to detect changes. */
  #announced: string | undefined;

  constructor(options: BucketOwnershipOptions) {
    const { context, settings, disk, config, clusterId, incarnationId } = options;
    this.#context = context;
    this.#cluster = new BrokerCluster(options);
    this.#heartbeatMs = Math.min(
      HEARTBEAT_MS_MAX,
      Math.ceil(settings.backup.intervalMs / HEARTBEATS_PER_BACKUP_INTERVAL),
    );
    this.#tasks = new TaskGroup(options, "the claim on the bucket");
    this.claim = new BucketClaim({
      ...context,
      clusterId,
      incarnationId,
      cluster: this.#cluster,
      file: new ClaimFile(disk, storageSettingsOf(config).metadataLogDir),
      place: placeOf(options, config),
      heartbeatMs: this.#heartbeatMs,
    });
  }

  /**
   * Called before the broker serves requests. A cluster that has lost all its disks or was replaced must not
   * accept records. If the bucket does not answer, the broker starts, and the claim still protects the
   * bucket.
   * @throws MoldauError BUCKET_CLAIMED
   */
  async start(): Promise<void> {
    const context = this.#context;
    const isNew = (): boolean => this.#cluster.ownerId() === undefined;
    let refusal: MoldauError | undefined;
    await runBestEffort(context, "checking who owns the bucket", START_MS_MAX, async (signal) => {
      // A failure is ignored here, because the first heartbeat reports it.
      if (!isNew()) {
        await Promise.allSettled([this.claim.find()]);
        return;
      }
      const found = await refusalOfNewCluster(context.store, { signal });
      // Another broker of this cluster may have claimed the bucket a moment ago.
      if (found !== undefined) await context.confirmMetadata(signal);
      if (isNew()) refusal = found;
    });
    if (refusal !== undefined) throw refusal;
    const heartbeat = async (): Promise<number> => {
      if (!isNew()) await this.claim.renew();
      return this.#heartbeatMs;
    };
    this.#heartbeats = this.#tasks.start("this broker", heartbeat, this.#heartbeatMs);
    // This is a separate task, because heartbeats must not wait for a controller.
    this.#binding = this.#tasks.start("the cluster's metadata", async () => {
      await this.claim.retryBinding();
      return HEARTBEAT_MS_MAX;
    });
  }

  /** The error of the last heartbeat, if it has failed. An idle broker makes no other calls. */
  get failure(): MoldauError | undefined {
    return this.#tasks.failure;
  }

  /**
   * Why the broker may not change the bucket, and why it refuses records. An outage is left out, because the
   * other tasks report it.
   */
  refusals(): Record<"claim" | "produce", { readonly failure: MoldauError | undefined }> {
    const { failure } = this.#tasks;
    const { replacement } = this.claim;
    const isRefusal = replacement === undefined && !(failure instanceof ObjectStoreError);
    return {
      claim: { failure: isRefusal ? failure : undefined },
      produce: { failure: replacement },
    };
  }

  /**
   * Sends a heartbeat early after a change, because a newly registered broker waits for a heartbeat that
   * names it.
   */
  onMetadata(): void {
    const cluster = this.#cluster;
    const announced = JSON.stringify([cluster.ownerId(), cluster.binding(), cluster.members()]);
    if (announced !== this.#announced) this.#heartbeats?.wake();
    this.#announced = announced;
  }

  /** Called when the broker no longer leads any partition. From then on it changes nothing in the bucket. */
  signOff(): Promise<void> {
    this.close();
    return runBestEffort(this.#context, "writing the last heartbeat", LAST_HEARTBEAT_MS_MAX, () =>
      this.claim.stop(),
    );
  }

  close(): void {
    this.#heartbeats?.stop();
    this.#binding?.stop();
    this.claim.close();
  }
}
