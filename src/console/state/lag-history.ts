import type { GroupSample } from "../sampling/cluster-sample.ts";
import type { GroupHistory } from "../shared/group-api.ts";
import { sumOfCommitted } from "./group-lag.ts";

/** Samples kept for each group: an hour with one every five seconds. */
const SAMPLES_MAX = 720;
const SAMPLE_EVERY_MS = 5000;
const EVENTS_MAX = 200;
/** Groups with a history. Groups beyond this limit have none. */
const GROUPS_MAX = 2000;

type Event = GroupHistory["events"][number];

interface Kept {
  /** One entry per sample in each array: time, lag and sum of the committed offsets. */
  readonly atMs: number[];
  readonly lags: number[];
  readonly committed: number[];
  readonly events: Event[];
  last: GroupSample;
  /** Sum of the committed offsets in `last`. */
  sum: number;
}

/** Lag and events of each group since the console was first opened, in memory. */
export class LagHistory {
  readonly #groups = new Map<string, Kept>();

  take(atMs: number, group: GroupSample, lag: number): void {
    let kept = this.#groups.get(group.name);
    if (kept === undefined) {
      if (this.#groups.size >= GROUPS_MAX) return;
      const sum = sumOfCommitted(group);
      kept = { atMs: [], lags: [], committed: [], events: [], last: group, sum };
      this.#groups.set(group.name, kept);
    } else if (kept.last !== group) {
      noteEvents(kept, atMs, group);
      kept.last = group;
      kept.sum = sumOfCommitted(group);
    }
    addSample(kept, atMs, lag, kept.sum);
  }

  forget(names: readonly string[]): void {
    for (const name of names) this.#groups.delete(name);
  }

  of(name: string): GroupHistory {
    const kept = this.#groups.get(name);
    if (kept === undefined) return { samples: [], events: [] };
    const { atMs, lags, committed, events } = kept;
    return {
      samples: atMs.map((at, index) => ({
        atMs: at,
        lag: lags[index] ?? 0,
        committed: committed[index] ?? 0,
      })),
      events,
    };
  }
}

/** Adds a sample if the last one is old enough. Of equal samples in a row, only the first and the last remain. */
function addSample(kept: Kept, atMs: number, lag: number, committed: number): void {
  const { atMs: times, lags, committed: sums } = kept;
  const count = times.length;
  if (count > 0 && atMs - (times[count - 1] ?? 0) < SAMPLE_EVERY_MS) return;
  const isSame = (index: number): boolean => lags[index] === lag && sums[index] === committed;
  if (count > 1 && isSame(count - 1) && isSame(count - 2)) {
    times[count - 1] = atMs;
    return;
  }
  times.push(atMs);
  lags.push(lag);
  sums.push(committed);
  if (count < SAMPLES_MAX) return;
  times.shift();
  lags.shift();
  sums.shift();
}

function noteEvents(kept: Kept, atMs: number, group: GroupSample): void {
  const { last } = kept;
  const change = group.members - last.members;
  if (change > 0) note(kept, atMs, "joined", `${membersText(change)} joined, ${group.members} now`);
  if (change < 0) note(kept, atMs, "left", `${membersText(-change)} left, ${group.members} now`);
  if (isRebalancing(group.state)) {
    if (!isRebalancing(last.state))
      note(kept, atMs, "rebalance", "Partitions are being reassigned");
  } else if (!isRebalancing(last.state)) {
    // Most rebalances begin and end between two samples. They show only in the assignment.
    const isMoved =
      group.assignmentHash !== last.assignmentHash &&
      group.assignmentHash !== "" &&
      last.assignmentHash !== "";
    if (isMoved) note(kept, atMs, "rebalance", "Partitions were reassigned");
    else if (group.state !== last.state && change === 0) {
      note(kept, atMs, "state", `${last.state} → ${group.state}`);
    }
  }
  const count = partitionsSetBack(last.committed, group.committed);
  if (count > 0) {
    const where = count === 1 ? "one partition" : `${count} partitions`;
    note(kept, atMs, "reset", `Offsets set back in ${where}`);
  }
}

function isRebalancing(state: string): boolean {
  return /Rebalance|Assigning|Reconciling/.test(state);
}

/** Number of partitions in which the committed offset is lower than before. */
function partitionsSetBack(
  before: GroupSample["committed"],
  now: GroupSample["committed"],
): number {
  let count = 0;
  for (const [topic, offsets] of now) {
    const known = before.get(topic);
    if (known === undefined) continue;
    for (const [partition, offset] of offsets) {
      if (offset < (known.get(partition) ?? -1)) count++;
    }
  }
  return count;
}

function note(kept: Kept, atMs: number, kind: Event["kind"], text: string): void {
  kept.events.push({ atMs, kind, text });
  if (kept.events.length > EVENTS_MAX) kept.events.shift();
}

function membersText(count: number): string {
  return count === 1 ? "One member" : `${count} members`;
}
