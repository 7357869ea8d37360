/** Decides which points stay among those whose retention has not ended. */
import type { HistoryEvent } from "../../protocol/backup-request.ts";
import type { EarlierPoint } from "../format/schemas.ts";
import { Reason } from "./events.ts";

const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
/** This many of the newest points are kept, however short the interval is. */
const RECENT_POINTS = 24;
/** Up to each age, the first point in each time slot is kept. */
const STAGES = [
  { ageMsMax: HOUR_MS, slotMs: 120_000 },
  { ageMsMax: DAY_MS, slotMs: HOUR_MS },
  { ageMsMax: Infinity, slotMs: DAY_MS },
];
/** An event that recurs in a topic is routine, so only its first and its latest points are kept. */
const FIRST_REPEATS = 48;
const LATEST_REPEATS = 24;
const NEVER_ROUTINE: ReadonlySet<string> = new Set([Reason.TOPIC_DELETED, Reason.RESTORE]);
/**
 * Records are deleted some time after these events, so the next point may have further records that are about
 * to go.
 */
const DELAYED: ReadonlySet<string> = new Set([
  Reason.RETENTION_LOWERED,
  Reason.TIME_GAP,
  Reason.BACKUP_DAMAGED,
]);

/** Returns the entries to keep. `entries` must be sorted newest first. */
export function thinOut(entries: readonly EarlierPoint[], historyMs: number): Set<EarlierPoint> {
  const beforeEvents = lastBeforeEvents(entries);
  const followsDelayedEvent = (index: number): boolean =>
    entries[index + 1]?.events.some(({ reason }) => DELAYED.has(reason)) === true &&
    beforeEvents.has(entries[index + 1]!);
  // The age of a point with events may count from a later time, so it does not represent a slot.
  const regular = entries.filter((entry) => !beforeEvents.has(entry) && !entry.isExpiring);
  return new Set([
    ...beforeEvents,
    ...entries.filter(
      (entry, index) =>
        index < RECENT_POINTS || entry.lossFoundMs >= 0 || followsDelayedEvent(index),
    ),
    ...firstOfSlots(regular, historyMs),
    ...firstOfSlots(
      regular.filter(({ isComplete }) => isComplete),
      historyMs,
    ),
  ]);
}

function firstOfSlots(entries: readonly EarlierPoint[], historyMs: number): EarlierPoint[] {
  return STAGES.flatMap(({ ageMsMax, slotMs }) => {
    const slots = new Map(entries.map((entry) => [Math.floor(entry.replacedAtMs / slotMs), entry]));
    return [...slots.values()].filter(({ replacedAtMs }) => historyMs - replacedAtMs < ageMsMax);
  });
}

/**
 * The points kept for their events. Each topic has its own series, so that routine events in one topic do not
 * displace a mistake in another.
 */
function lastBeforeEvents(entries: readonly EarlierPoint[]): Set<EarlierPoint> {
  const series = new Map<string, EarlierPoint[]>();
  for (const entry of entries) {
    for (const name of entry.events.flatMap((event) => seriesNames(event, entry))) {
      const members = series.get(name) ?? [];
      members.push(entry);
      series.set(name, members);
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
