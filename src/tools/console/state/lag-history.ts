import { largest } from "../../../common/core/lists.ts";
import type { ClusterSample, GroupSample } from "../sampling/cluster-sample.ts";
import { HISTORY_MS } from "../shared/chart-points.ts";
import type { GroupHistory } from "../shared/group-api.ts";
import { sumOfCommitted, topicsOf } from "./group-lag.ts";

/** A little less than the five seconds between two samples of a console without visitors, so that none is skipped. */
const SAMPLE_EVERY_MS = 4500;
const EVENTS_MAX = 200;
/** The names of former topics stay as long as the oldest event. */
const EVENT_MS = 7 * 86_400_000;
/** Groups with a history. At this limit, a group with members takes the place of one without. */
const GROUPS_MAX = 2000;

type Event = GroupHistory["events"][number];

interface Kept {
  /** One entry per sample in each array: time, lag and sum of the committed offsets. */
  readonly atMs: number[];
  readonly lags: number[];
  readonly committed: number[];
  /** The times of the samples that follow a gap, if there are any. */
  afterGaps?: Set<number>;
  /** The topics that the group no longer reads, and when that was first seen. */
  formerTopics?: Map<string, number>;
  readonly events: Event[];
  last: GroupSample;
  /** Sum of the committed offsets in `last`. */
  sum: number;
  /** Whether the lag has been unknown since the last sample. */
  hasGap: boolean;
}

/** Lag and events of each group, in memory. */
export class LagHistory {
  readonly #groups = new Map<string, Kept>();
  readonly #idle = new Set<string>();

  take(
    { atMs, isAfterGap }: Pick<ClusterSample, "atMs" | "isAfterGap">,
    group: GroupSample,
    lag: number | undefined,
  ): void {
    if (group.missing === "not allowed") this.forget([group.name]);
    let kept = this.#groups.get(group.name);
    if (kept !== undefined) kept.hasGap ||= isAfterGap === true || lag === undefined;
    while (atMs - (kept?.events[0]?.atMs ?? atMs) > EVENT_MS) kept?.events.shift();
    if (lag === undefined) return;
    if (kept === undefined) {
      if (this.#groups.size >= GROUPS_MAX) {
        const [idle] = this.#idle;
        if (group.members === 0 || idle === undefined) return;
        this.forget([idle]);
      }
      const sum = sumOfCommitted(group);
      kept = { atMs: [], lags: [], committed: [], events: [], last: group, sum, hasGap: false };
      this.#groups.set(group.name, kept);
    } else if (kept.last !== group) {
      noteEvents(kept, atMs, group);
      noteFormerTopics(kept, atMs, group);
      kept.last = group;
      kept.sum = sumOfCommitted(group);
    }
    if (group.members === 0) this.#idle.add(group.name);
    else this.#idle.delete(group.name);
    addSample(kept, atMs, lag, kept.sum);
  }

  forget(names: readonly string[]): void {
    for (const name of names) {
      this.#groups.delete(name);
      this.#idle.delete(name);
    }
  }

  of(name: string): GroupHistory {
    const kept = this.#groups.get(name);
    if (kept === undefined) return { samples: [], events: [] };
    const { atMs, lags, committed, afterGaps, events } = kept;
    return {
      samples: atMs.map((at, index) => ({
        atMs: at,
        lag: lags[index] ?? 0,
        committed: committed[index] ?? 0,
        ...(afterGaps?.has(at) === true && { isAfterGap: true }),
      })),
      events,
    };
  }

  /** The time from which a group has read only topics that pass the test. It is Infinity if there is no such history. */
  onlyTopicsSinceMs(name: string, passes: (topic: string) => boolean): number {
    const kept = this.#groups.get(name);
    if (kept === undefined || ![...topicsOf(kept.last)].every(passes)) return Infinity;
    const former = [...(kept.formerTopics ?? [])].filter(([topic]) => !passes(topic));
    return largest(
      former.map(([, untilMs]) => untilMs),
      0,
    );
  }

  /** The lag of a group at each of these ascending times. Before its first sample the group did not exist. */
  lagsAt(name: string, times: readonly number[]): number[] {
    const { atMs = [], lags = [] } = this.#groups.get(name) ?? {};
    let index = -1;
    return times.map((timeMs) => {
      while ((atMs[index + 1] ?? Infinity) <= timeMs) index++;
      return lags[index] ?? 0;
    });
  }
}

/** Adds a sample if the last one is old enough. Of equal samples in a row, only the first and the last remain. */
function addSample(kept: Kept, atMs: number, lag: number, committed: number): void {
  const { atMs: times, lags, committed: sums, hasGap } = kept;
  const count = times.length;
  const lastMs = times[count - 1] ?? -Infinity;
  if (atMs - lastMs < SAMPLE_EVERY_MS) return;
  kept.hasGap = false;
  const isSame = (index: number): boolean => lags[index] === lag && sums[index] === committed;
  if (hasGap) (kept.afterGaps ??= new Set()).add(atMs);
  else if (isSame(count - 1) && isSame(count - 2) && kept.afterGaps?.has(lastMs) !== true) {
    times[count - 1] = atMs;
    return;
  }
  times.push(atMs);
  lags.push(lag);
  sums.push(committed);
  // The first sample may be the beginning of a lag that is still the same.
  while (atMs - (times[1] ?? atMs) > HISTORY_MS) {
    kept.afterGaps?.delete(times[0]!);
    for (const values of [times, lags, sums]) values.shift();
  }
}

function noteFormerTopics(kept: Kept, atMs: number, group: GroupSample): void {
  const read = topicsOf(group);
  for (const topic of topicsOf(kept.last))
    if (!read.has(topic)) (kept.formerTopics ??= new Map()).set(topic, atMs);
  const oldestMs = Math.min(kept.atMs[0] ?? atMs, kept.events[0]?.atMs ?? atMs);
  for (const [topic, untilMs] of kept.formerTopics ?? [])
    if (untilMs < oldestMs) kept.formerTopics?.delete(topic);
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
