import { sharedByCopies } from "../../../common/core/package-copies.ts";
import type { LeaderWatch } from "./leader-watch.ts";

/** What producers and consumers need of a cluster besides its public members. */
interface Internals {
  readonly watch: LeaderWatch;
  readonly metadataError: () => unknown;
  readonly lastSilenceMs: () => number;
}

/** The outbox of one package can get the client of another, whose private fields it cannot read. */
export const internals = sharedByCopies("cluster-internals", new WeakMap<object, Internals>());

/** The error of the last request for metadata, if it has failed. */
export function metadataErrorOf(cluster: object): unknown {
  return internals.get(cluster)!.metadataError();
}

/** Producers, consumers and members of groups keep the watch running while they work. */
export function leaderWatchOf(cluster: object): LeaderWatch {
  return internals.get(cluster)!.watch;
}

/** When a broker last failed to answer in time, by the monotonic clock. */
export function lastSilenceMsOf(cluster: object): number {
  return internals.get(cluster)!.lastSilenceMs();
}
