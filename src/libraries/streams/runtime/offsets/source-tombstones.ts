import { readRanges } from "../../../client/consumer/read-ranges.ts";
import { nameOfPartition } from "../../../../common/core/topic-partition.ts";
import { READ_LARGE_BATCHES } from "../../../client/options/topic-limits.ts";
import { MoldauError } from "../../../../common/core/errors.ts";
import { resetRemedy } from "../../manifest/refusal.ts";
import type { TopicLimits } from "../../manifest/topic-settings.ts";
import { rebuildEndOf } from "../../rebuild/skipped-input.ts";
import type { TaskState } from "../../state/state.ts";
import type { StagePlan } from "../../topology/plan.ts";
import type { RuntimeContext } from "../context.ts";
import { highWatermarks, logStarts } from "../reading/log-bounds.ts";
import { pause, retry } from "../retries.ts";
import { CAUGHT_UP_EVERY_MS } from "../tasks/tombstone-watch.ts";
import type { OffsetMetadata } from "./offset-metadata.ts";
import type { InputStart } from "./start-offsets.ts";
import { UnseenKeys } from "./unseen-keys.ts";

/** The value of `complete` while the table has yet to be compared with its source. */
const UNVERIFIED = 0;
/** A running task learns only once a minute that it has caught up. */
const RUNNING_BEHIND_MS_MIN = 5 * CAUGHT_UP_EVERY_MS;
/** During a scan, compaction may replace a record with one beyond the end. The next scan finds that one. */
const SCANS_MAX = 3;
/** A task without input commits at most this often within `delete.retention.ms`. */
const RENEWALS_PER_RETENTION = 24;

interface Parts {
  readonly start: InputStart;
  readonly limits: TopicLimits;
  readonly state: TaskState;
  readonly signal: AbortSignal;
}

interface TombstoneUse {
  /** The stores that have the keys of the source. */
  readonly tables: readonly string[];
  /** Whether tombstones also reach other steps, whose state cannot be compared with the source. */
  readonly hasOtherUses: boolean;
}

/** How a stage uses the tombstones of a source; `undefined` if it ignores them. */
export function tombstoneUseOf({ steps }: StagePlan, topic: string): TombstoneUse | undefined {
  const readers = steps.filter(({ inputs }) =>
    inputs.some((input) => input.kind === "source" && input.topic === topic),
  );
  const tables = readers.filter(({ kind }) => kind === "table").map(({ id }) => id);
  const hasOtherUses = readers.some(({ kind }) => kind === "updates");
  return tables.length > 0 || hasOtherUses ? { tables, hasOtherUses } : undefined;
}

/** The wall-clock time up to which a starting task is known to have read all tombstones. */
export function completeAtStart(
  {
    isNew,
    hasLag,
    complete,
  }: { readonly isNew: boolean; readonly hasLag: boolean; readonly complete: number | undefined },
  { nowMs, deleteRetentionMs }: Record<"nowMs" | "deleteRetentionMs", number>,
): number {
  if (isNew || (!hasLag && complete !== UNVERIFIED)) return nowMs;
  // Half of the retention leaves room for clocks that differ.
  return complete === undefined || Math.abs(nowMs - complete) > deleteRetentionMs / 2
    ? UNVERIFIED
    : complete;
}

/**
 * Detects that compaction has removed tombstones from a source before the task has read them. If the task was
 * behind for long enough, it looks for rows whose keys the source no longer has. If no such comparison can
 * decide, a gap in the unread offsets leaves a doubt, which lasts until a reset or `acceptOffsets`.
 */
export class SourceTombstones {
  /** Grows when the task must commit even without input, so that a quiet time does not count as lag. */
  renewals = 0;
  readonly #context: RuntimeContext;
  readonly #use: TombstoneUse;
  readonly #parts: Parts;
  readonly #startedMs: number;
  /** The tombstones before this offset matter only for rows that the task has read since its start. */
  #loadEnd: number;
  #completeMs: number;
  /** The end of the last gap that may have had a tombstone, until the tables have been compared. */
  #gapEnd: number | undefined;
  /** Whether a comparison can show that no tombstone was missed. Expired rows look like deleted ones. */
  #isComparable: boolean;
  #hasDoubt: boolean;
  #hasWarned = false;

  constructor(context: RuntimeContext, use: TombstoneUse, parts: Parts) {
    const { start, limits } = parts;
    this.#context = context;
    this.#use = use;
    this.#parts = parts;
    this.#isComparable = !use.hasOtherUses;
    this.#startedMs = this.#nowMs();
    this.#loadEnd = start.isNew ? start.endOffset : rebuildEndOf(context.plan, start);
    this.#gapEnd = start.metadata?.gap === true ? start.offset : undefined;
    this.#hasDoubt = start.metadata?.doubt === true && !context.settings.acceptOffsets;
    this.#completeMs = completeAtStart(
      { ...start, hasLag: start.offset < start.endOffset, complete: start.metadata?.complete },
      { nowMs: this.#nowMs(), deleteRetentionMs: limits.deleteRetentionMs },
    );
  }

  get hasDoubt(): boolean {
    return this.#hasDoubt;
  }

  /** This metadata is committed with the offset, so that the next owner repeats a check that has not passed. */
  metadataAt(offset: number): Pick<OffsetMetadata, "complete" | "gap" | "doubt"> {
    // A short run ends before `follow` notices that it has caught up.
    const completeMs =
      offset < this.#parts.start.endOffset
        ? this.#completeMs
        : Math.max(this.#completeMs, this.#startedMs);
    return {
      complete: this.needsCheck ? UNVERIFIED : completeMs,
      gap: this.#gapEnd !== undefined || undefined,
      doubt: this.#hasDoubt || undefined,
    };
  }

  get needsCheck(): boolean {
    return (
      this.#completeMs === UNVERIFIED ||
      this.#gapEnd !== undefined ||
      this.#isLongAgo(this.#completeMs)
    );
  }

  /** Runs before the first record. Tombstones in the backlog can still expire, so `follow` checks again. */
  async checkAtStart(): Promise<void> {
    const { start } = this.#parts;
    await this.#check();
    this.#gapEnd = undefined;
    const isAccepted = this.#hasWarned && this.#context.settings.acceptOffsets;
    if (start.offset < start.endOffset && !isAccepted) return;
    this.#completeMs = this.#nowMs();
    this.#loadEnd = start.endOffset;
  }

  /** Called before the task passes offsets whose records compaction has removed. */
  noteGap(end: number): void {
    const { plan, settings } = this.#context;
    const mayHaveExpired =
      end <= this.#loadEnd
        ? this.#isLongAgo(this.#startedMs)
        : this.#nowMs() - this.#completeMs > this.#parts.limits.deleteRetentionMs / 2;
    if (!mayHaveExpired) return;
    const isFirst = this.#gapEnd === undefined;
    this.#gapEnd = end;
    if (this.#isComparable) return;
    this.#hasDoubt = !settings.acceptOffsets;
    if (isFirst)
      this.#warn(
        `${this.#where}: compaction has removed unread records, and the program may have been behind for longer than delete.retention.ms, so it may have missed tombstones. ${resetRemedy(plan.name)}`,
      );
  }

  /** Runs while the task is active. */
  async follow(input: { readonly committedOffset: number }): Promise<never> {
    const { cluster } = this.#context;
    const { start, limits, signal } = this.#parts;
    let renewedMs = this.#completeMs;
    for (;;) {
      const listedMs = this.#nowMs();
      const endOf = await retry(this.#context, "listing offsets", signal, () =>
        highWatermarks(cluster, [start], signal),
      );
      do await pause(cluster, CAUGHT_UP_EVERY_MS, signal);
      while (input.committedOffset < endOf(start));
      const { committedOffset } = input;
      if (this.needsCheck) await this.#check();
      if ((this.#gapEnd ?? 0) <= committedOffset) this.#gapEnd = undefined;
      this.#completeMs = listedMs;
      if (listedMs - renewedMs <= limits.deleteRetentionMs / RENEWALS_PER_RETENTION) continue;
      renewedMs = listedMs;
      this.renewals++;
      this.#context.wake();
    }
  }

  async #check(): Promise<void> {
    const { cluster, plan, settings } = this.#context;
    const { start, limits, signal } = this.#parts;
    const reset = resetRemedy(plan.name);
    const count = await retry(this.#context, "comparing a table with its source", signal, () =>
      this.#countDeletedRows(),
    );
    if (count === 0) return;
    const startOf = await retry(this.#context, "listing offsets", signal, () =>
      logStarts(cluster, [start], signal),
    );
    const message = `${this.#where}: the topic no longer has the keys of ${count} of the table's rows`;
    if (limits.hasRetention && startOf(start) > 0) {
      this.#isComparable = false;
      if (this.#gapEnd !== undefined) this.#hasDoubt = !settings.acceptOffsets;
      return this.#warn(
        `${message}; they have expired, or the program has missed their tombstones. ${reset}`,
      );
    }
    const reason = `${message}, because compaction has removed their tombstones before they were read`;
    if (settings.acceptOffsets) return this.#warn(reason);
    const remedy = `${reset} To keep these rows, start once with acceptOffsets: true.`;
    throw new MoldauError(reason, { code: "INPUT_LOST", remedy });
  }

  /** Lists the rows before the scan, so that each row has come from a record that the scan covers. */
  async #countDeletedRows(): Promise<number> {
    const { cluster } = this.#context;
    const {
      start: { topic, partition },
      state,
      signal,
    } = this.#parts;
    const stores = this.#use.tables.map((store) => state.committed(store));
    const unseen = await UnseenKeys.read(stores, () => pause(cluster, 1, signal));
    let offset: number | undefined;
    for (let scans = 0; scans < SCANS_MAX && unseen.count > 0; scans++) {
      const from = offset === undefined ? "earliest" : { offsets: [{ topic, partition, offset }] };
      const consume = { ...READ_LARGE_BATCHES, partitions: [partition], from } as const;
      const call = { timeoutMs: Infinity, signal };
      for await (const records of readRanges(cluster, topic, call, consume)) {
        for (const record of records) {
          if (record.keyBytes !== null) unseen.see(record.keyBytes);
          offset = record.offset + 1;
        }
        if (unseen.count === 0) break;
      }
    }
    return unseen.count;
  }

  get #where(): string {
    return `program ${this.#context.plan.name}, partition ${nameOfPartition(this.#parts.start)}`;
  }

  #isLongAgo(timeMs: number): boolean {
    const behindMsMax = Math.max(this.#parts.limits.deleteRetentionMs / 2, RUNNING_BEHIND_MS_MIN);
    return this.#nowMs() - timeMs > behindMsMax;
  }

  #warn(message: string): void {
    this.#hasWarned = true;
    this.#context.cluster.logger.warn(message);
  }

  #nowMs(): number {
    return Math.floor(this.#context.cluster.platform.clock.nowMs());
  }
}
