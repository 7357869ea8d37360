import { messageOf } from "../../../../common/core/errors.ts";
import type { LetterSource } from "../../retries/dead-letter-topic.ts";
import { OWN_LEASE } from "../../failures/letter-headers.ts";
import type { FailedJobs } from "../../share/failed-jobs.ts";
import type { ShareCore } from "../../share/share-core.ts";

/** A lease lasts as long as the job has had leases, within these limits. So the topic gets few copies, and a crash delays the job little. */
const LEASE_MS = { min: 60_000, max: 600_000 };
const RETRY_MS = 5_000;
const RUNNING = { errorName: "LongCall", error: "its call is still running" };

/**
 * Replaces the lock of a running job, which holds up its partition. The lease is a request in the dead letter topic, and is renewed
 * before it is due. `watchLease` runs the job again if its last entry there is a lease that is due.
 */
export class JobLease {
  readonly #core: ShareCore;
  readonly #failedJobs: FailedJobs;
  readonly #job: LetterSource;
  readonly #over = new AbortController();
  readonly #renewing: Promise<void>;
  /** On the monotonic clock. It is `undefined` until a lease is written. */
  #untilMs: number | undefined;

  /** `onWritten` is called when the lock is no longer needed. */
  constructor(core: ShareCore, failedJobs: FailedJobs, job: LetterSource, onWritten: () => void) {
    this.#core = core;
    this.#failedJobs = failedJobs;
    this.#job = job;
    this.#renewing = this.#renew(onWritten);
  }

  get isWritten(): boolean {
    return this.#untilMs !== undefined;
  }

  get isExpired(): boolean {
    return this.#core.cluster.platform.clock.monotonicMs() >= (this.#untilMs ?? Infinity);
  }

  /** Resolves when no more lease is on its way, so that the next entry is the job's last. */
  end(): Promise<void> {
    this.#over.abort();
    return this.#renewing;
  }

  async #renew(onWritten: () => void): Promise<void> {
    const { cluster, options, closing } = this.#core;
    const { clock } = cluster.platform;
    const signal = AbortSignal.any([this.#over.signal, closing]);
    const beganMs = clock.monotonicMs();
    while (!signal.aborted && !this.isExpired) {
      const nowMs = clock.monotonicMs();
      const leaseMs = Math.min(Math.max(nowMs - beganMs, LEASE_MS.min), LEASE_MS.max);
      const dueMs = Math.ceil(clock.nowMs() + leaseMs);
      const facts = { group: options.group, attempts: 0, ...RUNNING, dueMs, lease: OWN_LEASE };
      let nextMs = nowMs + leaseMs / 2;
      try {
        await this.#failedJobs.request(this.#job, facts);
        if (!this.isWritten) onWritten();
        this.#untilMs = nowMs + leaseMs;
      } catch (thrown) {
        const fields = { group: options.group, ...this.#job.origin, reason: messageOf(thrown) };
        cluster.logger.warn("the lease of a long job cannot be written", fields);
        nextMs = clock.monotonicMs() + RETRY_MS;
      }
      const deadline = cluster.deadline({ timeoutMs: Infinity, signal });
      await deadline.wait(Math.max(0, nextMs - clock.monotonicMs()));
    }
  }
}
