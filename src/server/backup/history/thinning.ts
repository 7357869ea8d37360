/** Decides which points stay among those whose retention has not ended. */
import type { HistoryEvent } from "../../../common/protocol/backup-request.ts";
import type { EarlierPoint } from "../format/schemas.ts";
import { Reason } from "./events.ts";

const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
/** This many of the newest points are kept, however short the interval is. */
const RECENT_POINTS = 24;
/** Up to each age, the first point in each time slot is kept. */
const STAGES = [
  { reason: "last hour", ageMsMax: HOUR_MS, slotMs: 120_000 },
  { reason: "hourly", ageMsMax: DAY_MS, slotMs: HOUR_MS },
  { reason: "daily", ageMsMax: Infinity, slotMs: DAY_MS },
];
/** An event that recurs in a topic is routine, so only its first and its latest points are kept. */
const FIRST_REPEATS = 48;
const LATEST_REPEATS = 24;
/** The latest requested points that are kept: this many of `backup now`, and as many of other commands. */
export const REQUESTED_POINTS_MAX = 200;
export const MANUAL_REQUEST = "backup now";
/** With the default interval, this covers two days in which a compaction follows every point. */
export const COMPACTED_POINTS_MAX = 1200;
const NEVER_ROUTINE: ReadonlySet<string> = new Set([Reason.TOPIC_DELETED, Reason.RESTORE]);
/**
 * Records are deleted some time after these events, so the next point may have further records that are about
 * to go.
 */
const DELAYED: ReadonlySet<string> = new Set([
  Reason.RETENTION_LOWERED,
  Reason.TIME_GAP,
  Reason.RESTART,
  Reason.BACKUP_DAMAGED,
]);

/** Returns the entries to keep, each with its reasons. `entries` must be sorted newest first. */
export function thinOut(
  entries: readonly EarlierPoint[],
  historyMs: number,
): Map<EarlierPoint, string[]> {
  const beforeEvents = lastBeforeEvents(entries);
  const followsDelayedEvent = (index: number): boolean =>
    entries[index + 1]?.events.some(({ reason }) => DELAYED.has(reason)) === true &&
    beforeEvents.has(entries[index + 1]!);
  // The age of a point with events may count from a later time, so it does not represent a slot.
  const regular = entries.filter((entry) => !beforeEvents.has(entry) && !entry.isExpiring);
  const complete = regular.filter(({ isComplete }) => isComplete);
  const reasons = new Map<EarlierPoint, string[]>();
  const keep = (reason: string, kept: readonly EarlierPoint[]): void => {
    for (const entry of new Set(kept)) reasons.set(entry, [...(reasons.get(entry) ?? []), reason]);
  };
  for (const entry of latestRequested(entries)) keep(requestReason(entry.requestedFor), [entry]);
  keep("before an event", [...beforeEvents, ...entries.filter((entry) => entry.lossFoundMs >= 0)]);
  keep(
    "after an event",
    entries.filter((_, index) => followsDelayedEvent(index)),
  );
  keep("before a compaction", lastBeforeCompactions(entries, historyMs));
  keep("recent", entries.slice(0, RECENT_POINTS));
  for (const { reason, ageMsMax, slotMs } of STAGES) {
    const first = [...firstOfSlots(regular, slotMs), ...firstOfSlots(complete, slotMs)];
    keep(
      reason,
      first.filter(({ replacedAtMs }) => historyMs - replacedAtMs < ageMsMax),
    );
  }
  return reasons;
}

export function requestReason(requestedFor: string): string {
  return `requested by ${requestedFor}`;
}

/** A script that resets groups or deletes topics must not displace the points that an operator has made. */
function latestRequested(entries: readonly EarlierPoint[]): EarlierPoint[] {
  const requested = entries.filter(({ requestedFor }) => requestedFor !== "");
  const series = Map.groupBy(requested, ({ requestedFor }) => requestedFor === MANUAL_REQUEST);
  return [...series.values()].flatMap((members) => members.slice(0, REQUESTED_POINTS_MAX));
}

function lastBeforeCompactions(
  entries: readonly EarlierPoint[],
  historyMs: number,
): EarlierPoint[] {
  return entries
    .filter((entry) => historyMs - entry.replacedAtMs < entry.compactedRetentionMs)
    .slice(0, COMPACTED_POINTS_MAX);
}

function firstOfSlots(entries: readonly EarlierPoint[], slotMs: number): Iterable<EarlierPoint> {
  return new Map(entries.map((entry) => [Math.floor(entry.replacedAtMs / slotMs), entry])).values();
}

/**
 * The points kept for their events. Each topic has its own series, so that routine events in one topic do not
 * displace a mistake in another.
 */
function lastBeforeEvents(entries: readonly EarlierPoint[]): Set<EarlierPoint> {
  const series = new Map<string, EarlierPoint[]>();
  for (const entry of entries) {
    for (const name of entry.events.flatMap((event) => seriesNames(event, entry))) {
      const members = series.getOrInsert(name, []);
      members.push(entry);
    }
  }
  return new Set(
    [...series.values()].flatMap((members) => [
      ...members.slice(0, LATEST_REPEATS),
      ...members.slice(-FIRST_REPEATS),
    ]),
  );
}

function seriesNames({ reason, topics, topicCount }: HistoryEvent, entry: EarlierPoint): string[] {
  if (NEVER_ROUTINE.has(reason)) return [entry.key];
  const unnamed = `${reason} +${topicCount - topics.length}`;
  return [unnamed, ...topics.map((topic) => `${reason} ${topic}`)];
}
