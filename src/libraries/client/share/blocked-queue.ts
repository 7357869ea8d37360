import { describeConfigs } from "../admin/configs.ts";
import { logBounds } from "../admin/log-positions.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { WakeTimer } from "../reading/wake-timer.ts";
import type { AcquiredChunk } from "./acquired-chunk.ts";
import type { GroupSettings } from "./group-settings.ts";
import type { ShareBuffer } from "./share-buffer.ts";

const SETTING = "share.partition.max.record.locks";
/** The default of that setting, for members that may not read it. */
const LOCKS_MAX = 2_000;
const CHECK_EVERY_MS = 15_000;

/** The parts of a share consumer that its failed jobs need. */
export interface FailedJobsContext {
  readonly cluster: Cluster;
  readonly options: { readonly group: string };
  readonly settings: GroupSettings;
  readonly buffer: ShareBuffer;
  readonly closing: AbortSignal;
  /** Whether the loop could start another job. */
  readonly isWaitedFor: boolean;
}

/** Warns once if a job that waits for its retry blocks its partition. Brokers deliver only so many offsets beyond an unfinished job. */
export class BlockedQueueWarning {
  readonly #context: FailedJobsContext;
  readonly #timer: WakeTimer;
  /** The oldest waiting offset of each partition at the last check. */
  #before = new Map<string, number>();
  #hasWarned = false;

  constructor(context: FailedJobsContext) {
    this.#context = context;
    // The next check repeats one that has failed.
    const check = (): void => void this.#check().catch(() => undefined);
    this.#timer = new WakeTimer(context.cluster.platform.clock, check);
  }

  /** A job begins to wait. */
  watch(): void {
    if (this.#hasWarned) return;
    this.#timer.wakeAt(this.#context.cluster.platform.clock.monotonicMs() + CHECK_EVERY_MS);
  }

  stop(): void {
    this.#timer.cancel();
  }

  async #check(): Promise<void> {
    const { cluster, options, buffer, closing: signal, isWaitedFor } = this.#context;
    if (buffer.hasWaiting) this.watch();
    const jobs = this.#oldestJobs();
    if (jobs.length === 0 || !isWaitedFor) return;
    const { group } = options;
    const [outcome] = await describeConfigs(cluster, [{ type: "group", name: group }], { signal });
    const setting = outcome?.value?.find(({ name }) => name === SETTING);
    const limit = Number(setting?.value ?? LOCKS_MAX);
    const bounds = await logBounds(cluster, jobs, { signal });
    const job = jobs.find(({ firstOffset }, at) => (bounds[at]?.end ?? 0) > firstOffset + limit);
    if (job === undefined || this.#hasWarned) return;
    this.#hasWarned = true;
    cluster.logger.warn(`a job that waits for its retry blocks its partition at ${SETTING}`, {
      group,
      topic: job.topic,
      partition: job.partition,
      offset: job.firstOffset,
      limit,
      remedy:
        "Let such jobs reach deadLetter sooner, with fewer attempts or shorter delays in retry.",
    });
  }

  /** The oldest waiting job of each partition, if it was that at the last check too. */
  #oldestJobs(): AcquiredChunk[] {
    const oldest = new Map<string, AcquiredChunk>();
    for (const job of this.#context.buffer.waiting) {
      if (job.isOver || job.requestPartition !== undefined) continue;
      const { key } = job.place;
      if (job.firstOffset < (oldest.get(key)?.firstOffset ?? Infinity)) oldest.set(key, job);
    }
    const before = this.#before;
    this.#before = new Map(Array.from(oldest, ([key, job]) => [key, job.firstOffset]));
    return [...oldest.values()].filter((job) => before.get(job.place.key) === job.firstOffset);
  }
}
