import { Semaphore } from "../../../common/core/semaphore.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { settlesWithin, untilAborted } from "../../../common/platform/waiting.ts";
import { incompleteRead } from "./incomplete-read.ts";

/** The short searches that run at once, and the same number of long ones. Each may take about 60 MB. */
export const SEARCHES_MAX = 2;
/** A search that takes longer, or has more offsets to read, is a long one. */
export const SHORT_SEARCH_MS = 2000;
export const SHORT_SEARCH_OFFSETS = 200_000;

/** All users and clusters share the memory of one process, which has one clock. */
const lanes = new WeakMap<Clock, Readonly<Record<"short" | "long", Semaphore>>>();

/**
 * Runs a search when it is its turn. Each search begins as a short one, so that it never waits for the end of a long one. If it
 * becomes long while there is no room for that, it is stopped and begins again later. So a search that waits holds no memory.
 */
export async function searchInTurn<T>(
  clock: Clock,
  signal: AbortSignal,
  search: (signal: AbortSignal, onSize: (offsets: number) => void) => Promise<T>,
): Promise<T> {
  const { short, long } = lanes.getOrInsertComputed(clock, () => ({
    short: new Semaphore(SEARCHES_MAX),
    long: new Semaphore(SEARCHES_MAX),
  }));
  const large = Promise.withResolvers<false>();
  const begin = async (stop = signal): Promise<T> => {
    stop.throwIfAborted();
    return search(stop, (offsets) => offsets > SHORT_SEARCH_OFFSETS && large.resolve(false));
  };
  // The answer is wrapped, so that the place of a short search is free before a long one has ended.
  const turn = short.run(async () => {
    const stop = new AbortController();
    const answer = begin(AbortSignal.any([signal, stop.signal]));
    const isShort = await Promise.race([
      settlesWithin(clock, answer, SHORT_SEARCH_MS),
      large.promise,
    ]);
    if (isShort) return { answer };
    if (long.hasRoomFor(1)) return { answer: long.run(() => answer) };
    stop.abort();
    await Promise.allSettled([answer]);
    return { answer: long.run(begin) };
  });
  return untilAborted(
    turn.then(({ answer }) => answer),
    signal,
    () => incompleteRead("the request has ended"),
  );
}
