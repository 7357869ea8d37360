/** Decides which of the removed records a user has selected. A wrong record cannot be taken back, so doubts end in a refusal. */
import { type LogPosition, topicPartitionName } from "../../../common/core/topic-partition.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import type { RecordView } from "../../../common/records/record-cursor.ts";
import { DISORDER_MS_MAX } from "../../selection/partition-ranges.ts";
import { RecordDecoder } from "../../selection/record-decoder.ts";
import { RecordFilter } from "../../selection/record-filter.ts";
import { selectionRefusal } from "../../selection/refusal.ts";
import { hasConditions, type Conditions } from "../../selection/selection.ts";
import { refusal, type RemovedLog } from "./removed-logs.ts";

const TIME_MS_MAX = 8.64e15;

export interface NewerSelection extends Conditions {
  /** The partitions of the topic that had the records. Default: all. */
  readonly partitions?: readonly number[] | undefined;
  readonly from?: LogPosition | undefined;
  /** If this is before `from`, the records between the two are left out, and those on both sides are selected. */
  readonly until?: LogPosition | undefined;
  /** Decides about a record that a time selects by its timestamp but not by its place in the log, or the other way round. */
  readonly late?: "keep" | "skip" | undefined;
  /** Needed for fields with a schema. */
  readonly decoder?: RecordDecoder | undefined;
}

type Place = Pick<RecordView, "offset" | "timestamp">;

export function isSelective(selection: NewerSelection): boolean {
  const { partitions, from, until } = selection;
  return hasConditions(selection) || (partitions ?? from ?? until) !== undefined;
}

/** Refuses partitions and offsets that do not name records of these logs, or could name several. */
export function checkSelection(
  topic: string,
  { partitions, from, until }: NewerSelection,
  logs: readonly RemovedLog[],
): void {
  const byContent = "Select by a time, or with --where, --text or --grep.";
  const kinds = [from?.kind, until?.kind];
  if (kinds.includes("last"))
    throw selectionRefusal("keep-newer cannot count back from the end", byContent);
  if (kinds.includes("time") && kinds.includes("offset"))
    throw selectionRefusal("--from and --until mix a time and an offset", "Use the same for both.");
  const unknown = partitions?.find((one) => logs.every(({ saved }) => one >= saved.logs.length));
  if (unknown !== undefined && logs.length > 0)
    throw selectionRefusal(`${topic} had no partition ${unknown}`, "Correct --partition.");
  if (!kinds.includes("offset")) return;
  const chosen = logs.filter(({ partition }) => partitions?.includes(partition) !== false);
  if (new Set(chosen.map(({ partition }) => partition)).size > 1)
    throw selectionRefusal(
      `an offset belongs to one partition, and ${topic} has newer records in several`,
      "Choose one with --partition, or select by a time.",
    );
  if (new Set(chosen.map(({ saved }) => saved.topicId)).size > 1)
    throw selectionRefusal(
      `${topic} was restored several times, so an offset may stand for several records`,
      byContent,
    );
}

/** One pass over the removed records, which must come in the order in which each partition has received them. */
export class SelectionPass {
  readonly #topic: string;
  readonly #selection: NewerSelection;
  readonly #filter: RecordFilter;
  /** The record with the highest timestamp so far, by partition. */
  readonly #newest = new Map<number, Place>();
  readonly #late = { count: 0, example: "" };
  readonly #leftOut = { count: 0, tombstones: 0, firstMs: Infinity, lastMs: -Infinity };

  constructor(topic: string, selection: NewerSelection) {
    this.#topic = topic;
    this.#selection = selection;
    this.#filter = new RecordFilter(selection, selection.decoder ?? new RecordDecoder());
  }

  /** Notes a record that needs no decision, so that a time means the same place in every run. */
  skip(partition: number, { offset, timestamp }: Place): void {
    if (timestamp > (this.#newest.get(partition)?.timestamp ?? -Infinity))
      this.#newest.set(partition, { offset, timestamp });
  }

  async selects(partition: number, record: RecordView): Promise<boolean> {
    const { offset, timestamp, key, value, headers } = record;
    const { partitions, late } = this.#selection;
    this.skip(partition, record);
    const newest = this.#newest.get(partition)!;
    const byTimestamp = this.#isInRange(record);
    const isLate =
      newest.timestamp - timestamp > DISORDER_MS_MAX &&
      byTimestamp !== this.#isInRange({ offset, timestamp: newest.timestamp });
    if (partitions?.includes(partition) === false || !(byTimestamp || isLate))
      return this.#leaveOut(record);
    const topic = this.#topic;
    const selectable = { topic, partition, offset, timestamp, key, value, headers };
    if (!(await this.#filter.matches(selectable))) {
      if (value === null) this.#leftOut.tombstones++;
      return this.#leaveOut(record);
    }
    if (!isLate) return true;
    if (this.#late.count++ === 0)
      this.#late.example = `in ${topicPartitionName(topic, partition)}, ${placeText(record)} follows ${placeText(newest)}`;
    return late === "keep" || this.#leaveOut(record);
  }

  /** After the pass: refuses if the user has not decided about late records. */
  checkLateRecords(): void {
    const { count, example } = this.#late;
    if (count === 0 || this.#selection.late !== undefined) return;
    throw refusal(
      `the time does not tell whether to keep ${countText(count, "late record")}, whose timestamps are out of order: ${example}`,
      "If they are valid, add --late keep. If they are wrong, add --late skip. If only some are valid, or if a timestamp is too high, select with --where, --text or --grep, or by offset.",
    );
  }

  /** After the pass: says what the selection leaves out. */
  *warnings({ isCompacted }: { readonly isCompacted: boolean }): Generator<string> {
    const { count, tombstones, firstMs, lastMs } = this.#leftOut;
    const times =
      firstMs === lastMs
        ? `the timestamp ${timeText(firstMs)}`
        : `timestamps from ${timeText(firstMs)} to ${timeText(lastMs)}`;
    yield count === 0
      ? "The selection leaves out no record."
      : `The selection leaves out ${countText(count, "newer record")}, with ${times}.`;
    if (tombstones > 0)
      yield `It leaves out ${countText(tombstones, "record")} without a value, so the keys that such records delete keep their earlier values.`;
    if (this.#late.count > 0)
      yield `It ${this.#selection.late === "keep" ? "keeps" : "leaves out"} ${countText(this.#late.count, "late record")}.`;
    if (isCompacted && count > 0)
      yield `${this.#topic} is compacted. If compaction had already replaced a valid newer record with one that is left out, its key gets an older value.`;
    yield* this.#filter.notes();
  }

  #isInRange(place: Place): boolean {
    const { from, until } = this.#selection;
    const hasBegun = from === undefined || hasReached(place, from);
    const hasEnded = until !== undefined && hasReached(place, until);
    return isGap(from, until) ? hasBegun || !hasEnded : hasBegun && !hasEnded;
  }

  #leaveOut({ timestamp }: Place): false {
    const leftOut = this.#leftOut;
    leftOut.count++;
    leftOut.firstMs = Math.min(leftOut.firstMs, timestamp);
    leftOut.lastMs = Math.max(leftOut.lastMs, timestamp);
    return false;
  }
}

/** Whether `until` leaves out a record, and `from` does not select it again. */
export function isCutOff(place: Place, { from, until }: NewerSelection): boolean {
  if (until === undefined || !hasReached(place, until)) return false;
  return from === undefined || !isGap(from, until) || !hasReached(place, from);
}

function hasReached({ offset, timestamp }: Place, position: LogPosition): boolean {
  if (position.kind === "time") return timestamp >= position.timeMs;
  return position.kind === "offset" ? offset >= position.offset : position.kind === "earliest";
}

function isGap(from: LogPosition | undefined, until: LogPosition | undefined): boolean {
  if (from?.kind === "time" && until?.kind === "time") return until.timeMs < from.timeMs;
  return from?.kind === "offset" && until?.kind === "offset" && until.offset < from.offset;
}

function placeText({ offset, timestamp }: Place): string {
  return `offset ${offset} of ${timeText(timestamp)}`;
}

/** A producer may set a timestamp that is no date. */
export function timeText(timeMs: number): string {
  return timeMs >= 0 && timeMs <= TIME_MS_MAX ? new Date(timeMs).toISOString() : String(timeMs);
}
