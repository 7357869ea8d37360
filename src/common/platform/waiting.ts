import type { Clock } from "./clock.ts";

/**
 * Resolves after `delayMs`, or as soon as the signal is aborted. It never rejects, so a caller that passes a signal
 * checks the signal afterwards. It leaves no timer and no listener behind.
 */
export function sleep(
  clock: Pick<Clock, "setTimer">,
  delayMs: number,
  signal?: AbortSignal,
): Promise<void> {
  if (signal === undefined) return new Promise((resolve) => void clock.setTimer(delayMs, resolve));
  return new Promise((resolve) => {
    const end = (): void => {
      timer.cancel();
      signal.removeEventListener("abort", end);
      resolve();
    };
    const timer = clock.setTimer(delayMs, end);
    if (signal.aborted) end();
    else signal.addEventListener("abort", end);
  });
}

/** Resolves after the events that are ready now. Unlike `nextTurn`, it does not queue behind other long work. */
export function yieldToEventLoop(clock: Pick<Clock, "defer">): Promise<void> {
  return new Promise((resolve) => clock.defer(resolve));
}

/**
 * Settles as `work` does, or rejects as soon as the signal is aborted, while the work continues. The error is the
 * reason of the signal, unless `errorOf` makes another one.
 */
export async function untilAborted<T>(
  work: Promise<T>,
  signal: AbortSignal,
  errorOf: (signal: AbortSignal) => unknown = ({ reason }) => reason,
): Promise<T> {
  if (signal.aborted) {
    work.catch(() => undefined);
    throw errorOf(signal);
  }
  const aborted = Promise.withResolvers<never>();
  const onAbort = (): void => aborted.reject(errorOf(signal));
  signal.addEventListener("abort", onAbort);
  try {
    return await Promise.race([work, aborted.promise]);
  } finally {
    signal.removeEventListener("abort", onAbort);
  }
}

/** Resolves with whether `work` has settled within `timeoutMs`. It never rejects, and leaves no timer behind. */
export function settlesWithin(
  clock: Pick<Clock, "setTimer">,
  work: Promise<unknown>,
  timeoutMs: number,
): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = clock.setTimer(timeoutMs, () => resolve(false));
    const settled = (): void => {
      timer.cancel();
      resolve(true);
    };
    work.then(settled, settled);
  });
}

/**
 * Waits for a dynamic `import`. A virtual clock stands still meanwhile, and the caller continues in an event of its
 * own, so that a simulation does not depend on how long the loading takes.
 */
export async function loadModule<T>(clock: Clock, loading: Promise<T>): Promise<T> {
  clock.standStillFor?.(loading);
  await yieldToEventLoop(clock);
  return loading;
}
