import type { Kafka } from "../../client/kafka.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { settlesWithin, sleep } from "../../../common/platform/waiting.ts";
import type { CaptureSettings } from "./capture-options.ts";
import type { Progress } from "./capture-status.ts";

/** The period of the checks, and of the note of an idle capture. */
export const TICK_MS = 10_000;

/** Ends an attempt without a failure, because a table or its topic has changed. */
export class TableChanged extends Error {}

/** The time from one recovery to the next error. Nothing of it reaches the next attempt, which starts from the note alone. */
export class Attempt {
  readonly kafka: Kafka;
  readonly clock: Clock;
  readonly settings: CaptureSettings;
  readonly progress: Progress;
  readonly #end = new AbortController();
  /** Its reason is the first error. */
  readonly signal: AbortSignal = this.#end.signal;

  constructor(kafka: Kafka, settings: CaptureSettings, progress: Progress) {
    this.kafka = kafka;
    this.clock = kafka.cluster.platform.clock;
    this.settings = settings;
    this.progress = progress;
  }

  readonly end = (reason: unknown): void => this.#end.abort(reason);

  onEnd(close: () => void): void {
    if (this.signal.aborted) close();
    else this.signal.addEventListener("abort", close);
  }

  /** Rejects at the end of the attempt, and resolves early if `wake` is aborted. */
  async pause(ms: number, wake?: AbortSignal): Promise<void> {
    await sleep(this.clock, ms, wake ? AbortSignal.any([this.signal, wake]) : this.signal);
    this.signal.throwIfAborted();
  }

  /** Runs `work` after each pause, in the background. Its error ends the attempt. */
  repeat(pauseMs: number, work: () => unknown): void {
    const loop = async (): Promise<never> => {
      for (;;) {
        await this.pause(pauseMs);
        await work();
      }
    };
    loop().catch(this.end);
  }

  /** Waits without a limit. While that takes long, the capture is not healthy, and shows the result of `explain`. */
  async waitFor<T>(work: Promise<T>, explain: () => Promise<string>): Promise<T> {
    try {
      while (!(await settlesWithin(this.clock, work, TICK_MS)))
        this.progress.delayed(await explain());
      return await work;
    } finally {
      this.progress.delayed(undefined);
    }
  }

  async pollUntil(isTrue: () => Promise<boolean>): Promise<void> {
    for (let pauseMs = 5; !(await isTrue()); pauseMs = Math.min(2 * pauseMs, 1_000))
      await this.pause(pauseMs);
  }
}
