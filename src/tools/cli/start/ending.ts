import type { Readable } from "node:stream";
import type { Clock } from "../../../common/platform/clock.ts";

/** One Ctrl-C can arrive twice: from the terminal, and from npm, which forwards it. */
const SAME_SIGNAL_MS = 300;

/** After a node has stopped nothing is left to do, and a forgotten connection must not keep its process. */
const LEFT_OPEN_MS_MAX = 2000;

/** Ends this process soon, even if something is still open. */
export function endSoon(): void {
  setTimeout(() => process.exit(), LEFT_OPEN_MS_MAX).unref();
}

/** A signal, or the end of the standard input. */
type StopCause = NodeJS.Signals | "stdin";

/** Ends the node: the first signal closes it in order, and a second one ends the process at once. */
export class Ending {
  readonly #controller = new AbortController();
  readonly #cause = Promise.withResolvers<StopCause>();
  /** The first signal. */
  readonly signal = this.#cause.promise;
  /** Aborted by the first signal, which also cancels the start of the node. */
  readonly abort = this.#controller.signal;

  constructor(clock: Clock, signals: readonly NodeJS.Signals[] = ["SIGINT", "SIGTERM", "SIGHUP"]) {
    let firstMs: number | undefined;
    const on = (signal: NodeJS.Signals): void => {
      firstMs ??= clock.monotonicMs();
      if (clock.monotonicMs() - firstMs > SAME_SIGNAL_MS) process.exit(SIGNAL_EXIT[signal] ?? 1);
      this.stop(signal);
    };
    for (const signal of signals) process.on(signal, on);
  }

  /** Discards the input, and ends the node in order when the input closes or cannot be read. */
  stopWith(input: Readable): void {
    const stop = (): void => this.stop("stdin");
    input.on("end", stop).on("error", stop).resume();
  }

  /** Ends the node in order, like a first signal. */
  stop(signal: StopCause = "SIGTERM"): void {
    this.#controller.abort();
    this.#cause.resolve(signal);
  }
}

/** 128 plus the number of the signal, as in shells. */
const SIGNAL_EXIT: Readonly<Partial<Record<NodeJS.Signals, number>>> = {
  SIGHUP: 129,
  SIGINT: 130,
  SIGTERM: 143,
};
