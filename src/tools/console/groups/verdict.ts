import { countText } from "../../../common/core/quantity-text.ts";
import type { CommitReport } from "../../../libraries/client/calls/group-offsets.ts";
import type { FailingRecord } from "../../../libraries/client/admin/dead-letters/list-letters.ts";
import { failureText } from "../../../libraries/client/failures/failure-text.ts";
import type { Reader } from "../sampling/broker-insight.ts";
import type { Verdict } from "../shared/group-api.ts";
import { mayBeLastMarker } from "../state/group-lag.ts";
import { countRecords, type RecordCounts } from "../../../common/core/counts/record-counts.ts";

/** Facts about a partition that a group reads. Times are in milliseconds. */
export interface ReadingFacts {
  readonly nowMs: number;
  readonly groupState: string;
  /** Members that have not rejoined in a rebalance, if known. */
  readonly waitingFor: readonly string[];
  readonly hasMember: boolean;
  /** Members join and leave again and again, and the group makes no progress. */
  readonly isRestarting?: boolean | undefined;
  /** Undefined if the group has never committed an offset here. */
  readonly committed: number | undefined;
  readonly startOffset: number;
  readonly endOffset: number;
  readonly counts?: RecordCounts;
  /** Open transactions begin at this offset or later. */
  readonly lastStableOffset: number;
  /**
   * The last fetch of the assigned member, or of the last one if none is assigned now. Null if it never fetched, undefined
   * if the broker does not report fetches.
   */
  readonly fetch: Reader | null | undefined;
  /** When the committed offset last changed here, and when in any partition of the same member. */
  readonly movedMs: number;
  readonly memberMovedMs: number;
  /** Since when the broker counts fetches. */
  readonly observedSinceMs: number;
  /** The failure that the last commit reports. Other clients report none. */
  readonly failure?: FailingRecord | undefined;
  readonly waiting?: CommitReport["waiting"] | undefined;
  readonly isDeadLetterTopic?: boolean | undefined;
}

/** A member without a fetch for this long is not reading. */
export const SILENT_MS = 10_000;
/** A member that fetches but has not committed for this long does not commit. */
export const COMMITLESS_MS = 20_000;
/** After this many fetches of the same records, a member is stuck there. */
const REPEATS_MIN = 3;

const NO_MEMBER = "No member of the group reads these records: start a consumer.";
const FAILS = "it probably fails to process that record";

const rebalancing: ReadonlySet<string> = new Set([
  "PreparingRebalance",
  "CompletingRebalance",
  "Assigning",
  "Reconciling",
]);

/**
 * Why a group makes progress in a partition, or why not. Returns the first reason that applies: a failure that the group
 * reports, no member, a member that crashes, a rebalance, a deleted offset, no fetches, a record that fails, no commits,
 * an open transaction.
 */
export function verdictOf(facts: ReadingFacts): Verdict {
  if (facts.failure !== undefined) return reportedFailure(facts, facts.failure);
  if (facts.isDeadLetterTopic === true && !facts.hasMember) {
    const text =
      "This is the group's dead letter topic. Queued letters run when a member reads it.";
    return { kind: "well", text };
  }
  const verdict = firstReason(facts);
  // A member that fetches at a marker fails at the record after it.
  return verdict.offset === undefined
    ? verdict
    : { ...verdict, offset: nextRecord(facts, verdict.offset) };
}

/** The report outlasts its member, so without one it tells what the next member will meet. */
function reportedFailure(facts: ReadingFacts, failure: FailingRecord): Verdict {
  const { offset } = failure;
  const text = [failureText(failure, facts.nowMs), waitingText(facts)].filter(Boolean).join(" ");
  if (facts.hasMember || rebalancing.has(facts.groupState))
    return { kind: "failing", offset, text };
  return { kind: "no-member", offset, text: `${NO_MEMBER} ${text}` };
}

/** The lag counts from the oldest waiting record, so it says little about the other keys. */
function waitingText({ waiting, endOffset }: ReadingFacts): string | undefined {
  if (waiting === undefined) return undefined;
  const unread = countText(Math.max(0, endOffset - waiting.doneUntil), "offset");
  return `Except for ${countText(waiting.keys.length, "waiting key")}, the records are done up to offset ${waiting.doneUntil}, which is ${unread} before the end.`;
}

function firstReason(facts: ReadingFacts): Verdict {
  const { endOffset, startOffset, committed, nowMs, fetch } = facts;
  const next = committed ?? startOffset;
  const lag = countRecords(facts, committed).records;
  if (!facts.hasMember && !rebalancing.has(facts.groupState)) {
    if (lag === 0) return { kind: "well", text: "All records are read. No member is reading now." };
    return crashesAtStart(facts, next) ?? { kind: "no-member", text: NO_MEMBER };
  }
  if (lag === 0 && committed !== undefined && committed <= endOffset) {
    return { kind: "well", text: "All records are read and committed." };
  }
  if (rebalancing.has(facts.groupState)) {
    // Each start and end of such a member begins a rebalance.
    const crash = crashesAtStart(facts, next);
    if (crash !== undefined) return crash;
    const members = facts.waitingFor.length === 0 ? "its members" : facts.waitingFor.join(", ");
    const text = `The group is rebalancing and waits for ${members}.`;
    return { kind: "rebalancing", text, waitingFor: facts.waitingFor };
  }
  if (lag === 0 && committed === undefined) {
    return { kind: "well", text: "The partition has no records." };
  }
  if (committed !== undefined && (committed < startOffset || committed > endOffset)) {
    const text =
      committed < startOffset
        ? `The committed offset is ${committed}, but the log begins at ${startOffset}: the records in between were deleted.`
        : `The committed offset is ${committed}, but the log ends at ${endOffset}: the topic was deleted and created again, or truncated.`;
    return { kind: "out-of-range", text };
  }
  const fetching = fetch === undefined ? undefined : byFetches(facts, next);
  if (fetching?.kind !== "same-offset" && hasStopped(facts) && mayBeLastMarker(facts, committed)) {
    const text = "One offset is left. It may be a transaction marker instead of a record.";
    return { kind: "unknown", text };
  }
  if (fetching?.kind === "never-commits" && facts.waiting !== undefined)
    return { kind: "catching-up", text: waitingText(facts)! };
  if (fetching !== undefined) return fetching;
  if (facts.lastStableOffset < endOffset && nextRecord(facts, next) >= facts.lastStableOffset) {
    const text = `An open transaction blocks all records from offset ${facts.lastStableOffset} on.`;
    return { kind: "open-transaction", text };
  }
  if (nowMs - facts.movedMs < COMMITLESS_MS) {
    return { kind: "catching-up", text: "The group is reading, but has not reached the end yet." };
  }
  if (fetch === undefined) {
    const text =
      "The committed offset has not changed for a while. This console cannot see whether the member fetches.";
    return { kind: "unknown", text };
  }
  return {
    kind: "unknown",
    text: "The committed offset has not changed for a while, and the broker sees no reason for it.",
  };
}

/** Facts about a partition that a share group reads. */
export type SharingFacts = Pick<
  ReadingFacts,
  | "nowMs"
  | "hasMember"
  | "committed"
  | "startOffset"
  | "endOffset"
  | "counts"
  | "lastStableOffset"
  | "movedMs"
> & { readonly lag: number | undefined };

/** Why a share group makes progress in a partition, or why not. Its members commit nothing, and their fetches name no offset. */
export function shareVerdictOf(facts: SharingFacts): Verdict {
  const { committed, lag, lastStableOffset, endOffset } = facts;
  if (committed === undefined || lag === undefined) {
    return { kind: "unknown", text: "The group has not finished a record in this partition yet." };
  }
  if (lag === 0) return { kind: "well", text: "All records are acknowledged." };
  if (!facts.hasMember) {
    const text = "No member of the group reads these records: start a share consumer.";
    return { kind: "no-member", text };
  }
  if (facts.nowMs - facts.movedMs < COMMITLESS_MS) {
    return { kind: "catching-up", text: "The group is working, but has not reached the end yet." };
  }
  const offset = nextRecord(facts, Math.max(committed, facts.startOffset));
  if (lastStableOffset < endOffset && offset >= lastStableOffset) {
    const text = `An open transaction blocks all records from offset ${lastStableOffset} on.`;
    return { kind: "open-transaction", text };
  }
  const text = `The members have not finished the record at offset ${offset}: they are still working on it, release it, or hang.`;
  return { kind: "never-acknowledges", offset, text };
}

function nextRecord({ counts }: Pick<ReadingFacts, "counts">, offset: number): number {
  return counts?.nextRecord(offset) ?? offset;
}

/** The verdict from the fetches of the member, or `undefined` if they show no problem. */
function byFetches(facts: ReadingFacts, next: number): Verdict | undefined {
  const { fetch, nowMs } = facts;
  const observedMs = nowMs - facts.observedSinceMs;
  const stuck = fetch === null || fetch === undefined ? undefined : sameOffset(facts, fetch, next);
  if (stuck !== undefined) return stuck;
  const hasReadAhead = (fetch?.offset ?? 0) > nextRecord(facts, next);
  if (hasReadAhead && nowMs - facts.memberMovedMs < SILENT_MS) {
    const text = "The member has fetched ahead and is processing those records.";
    return { kind: "catching-up", text };
  }
  if (fetch === null || fetch === undefined || nowMs - fetch.lastMs > SILENT_MS) {
    // A member that processes records it has already fetched still commits.
    if (observedMs < SILENT_MS || nowMs - facts.movedMs < SILENT_MS) return undefined;
    const text =
      "The member is in the group but does not fetch: it is paused, or still processing earlier records.";
    return { kind: "never-fetches", text };
  }
  if (hasReadAhead && nowMs - facts.movedMs > COMMITLESS_MS && observedMs > COMMITLESS_MS) {
    const text = `The member has read up to offset ${fetch.offset} but does not commit.`;
    return { kind: "never-commits", text };
  }
  return undefined;
}

/** The verdict for a member that returns to the same offset again and again, with or without a restart. */
function sameOffset(facts: ReadingFacts, fetch: Reader, next: number): Verdict | undefined {
  const { nowMs } = facts;
  if (fetch.repeats >= REPEATS_MIN && nowMs - fetch.sinceMs > SILENT_MS) {
    const text = `The member reads offset ${fetch.offset} again and again: ${FAILS}.`;
    return { kind: "same-offset", offset: fetch.offset, text };
  }
  if (!hasStopped(facts)) return undefined;
  if (
    fetch.backs >= REPEATS_MIN &&
    fetch.backTo >= next &&
    nowMs - fetch.backLastMs < COMMITLESS_MS
  ) {
    const text = `The member goes back to offset ${fetch.backTo} again and again: ${FAILS}.`;
    return { kind: "same-offset", offset: fetch.backTo, text };
  }
  return restartedAtSameOffset(fetch, next);
}

function hasStopped({ nowMs, movedMs }: ReadingFacts): boolean {
  return nowMs - movedMs > SILENT_MS;
}

/** The verdict for a member that crashes so soon after each start that it is rarely in the group. */
function crashesAtStart(facts: ReadingFacts, next: number): Verdict | undefined {
  const { fetch, nowMs } = facts;
  if (fetch === undefined && facts.isRestarting === true) {
    const text =
      "Members start and leave again without progress. They may fail at the next record.";
    return { kind: "same-offset", offset: next, text };
  }
  if (fetch === null || fetch === undefined || nowMs - fetch.lastMs >= COMMITLESS_MS) {
    return undefined;
  }
  return hasStopped(facts) ? restartedAtSameOffset(fetch, next) : undefined;
}

/** The verdict for a member that starts again and again at the same offset. */
function restartedAtSameOffset(fetch: Reader, next: number): Verdict | undefined {
  if (!hasRestartedAt(fetch, next)) return undefined;
  const text = `The member started ${fetch.begins} times at offset ${next} and made no progress: ${FAILS}.`;
  return { kind: "same-offset", offset: next, text };
}

function hasRestartedAt({ begins, begunAt }: Reader, offset: number): boolean {
  return begins >= REPEATS_MIN && begunAt === offset;
}

/**
 * Finds the group's member among the consumers that share its client id and host: the one that restarts at the group's
 * next offset, or else the one closest to that offset. It is null if none has fetched.
 */
export function memberAmong(
  readers: readonly Reader[],
  next: number,
  nowMs: number,
): Reader | null {
  const restarted = readers.findLast((reader) => hasRestartedAt(reader, next));
  if (restarted !== undefined) return restarted;
  const alive = readers.filter(({ lastMs }) => nowMs - lastMs <= SILENT_MS);
  const ahead = alive.filter(({ offset }) => offset >= next);
  const candidates = ahead.length > 0 ? ahead : alive.length > 0 ? alive : readers;
  return candidates.toSorted((a, b) => a.offset - b.offset)[0] ?? null;
}
