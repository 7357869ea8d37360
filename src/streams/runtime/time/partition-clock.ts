import type { ConsumerRecord } from "../../../client/reading/consumer-record.ts";
import { smallest } from "../../../core/lists.ts";
import { STEP_MS_MAX } from "../../operators/item.ts";
import type { Processor, RecordClock } from "../../task/contract.ts";
import { FUTURE_MS_MAX } from "../../topology/options.ts";
import type { TimeMetadata } from "../offsets/offset-metadata.ts";

/** The number of later records that decide on a jump. */
const WITNESSES = 8;
/** How long a jump in imported history waits for the next record. */
export const WITNESS_WAIT_MS = 1_000;

export type Times = Pick<Processor, "timeOf" | "checksJumps" | "wallMs">;

interface PartitionLog {
  read(): ConsumerRecord | undefined;
  /** Whether `read` will soon return a record that is known to exist. */
  readonly isFetching: boolean;
  readonly isStream?: boolean;
  /** Whether to wait a moment for records to be written after this offset. */
  mayGrow?(offset: number): boolean;
}

/** Reads an input partition, and derives its clock from the log. `docs/develop/stream-time.md` has the rules. */
export class PartitionClock implements RecordClock {
  /** The largest confirmed time of a processed record. */
  time: number;
  settled: number;
  /** The next record, once {@link peek} has found it. */
  head: ConsumerRecord | undefined;
  headTime: number | undefined;
  /** The time by which the head record is merged with other inputs. */
  mergeTime = 0;
  /** Whether the next record may lower {@link mergeTime}, because the head is unconfirmed and was the last record. */
  isMergeTimeOpen = false;
  readonly #log: PartitionLog;
  readonly #later: ConsumerRecord[] = [];
  #isHeadConfirmed = true;
  #unconfirmedInRow: number;
  #last: number;
  #beforeLast: number;

  constructor(log: PartitionLog, committed?: Pick<TimeMetadata, "time" | "clock">) {
    this.#log = log;
    this.time = committed?.time ?? -1;
    [this.#unconfirmedInRow, this.settled, this.#last, this.#beforeLast] = committed?.clock ?? [
      0, -1, -1, -1,
    ];
  }

  get state(): TimeMetadata["clock"] {
    return [this.#unconfirmedInRow, this.settled, this.#last, this.#beforeLast];
  }

  /** Returns {@link headTime}, or `undefined` if there is no record or its time is not decided yet. */
  peek(times: Times): number | undefined {
    const head = (this.head ??= this.#log.read());
    if (this.isMergeTimeOpen && !this.#lowerMergeTime(times)) return undefined;
    if (head === undefined || this.headTime !== undefined) return this.headTime;
    const time = times.timeOf(head);
    if (time === undefined) return undefined;
    const isJump = time > Math.max(0, this.time) + STEP_MS_MAX && times.checksJumps(head.topic);
    const isConfirmed = !isJump || this.#confirms(head, time, times);
    if (isConfirmed === undefined) return undefined;
    this.#isHeadConfirmed = isConfirmed;
    this.mergeTime = isConfirmed ? time : Math.max(this.time, this.#writtenTime(head, time, times));
    this.isMergeTimeOpen = !isConfirmed && this.#later.length === 0 && this.mergeTime > this.time;
    return (this.headTime = isConfirmed ? time : Math.max(0, this.time, this.#agreedTime(times)));
  }

  /** Gives the head record to the processor. */
  feed(processor: Pick<Processor, "process">): void {
    const time = this.headTime!;
    if (this.#isHeadConfirmed || time > 0) this.time = Math.max(this.time, time);
    this.#unconfirmedInRow = this.#isHeadConfirmed ? 0 : this.#unconfirmedInRow + 1;
    this.settled = Math.max(this.settled, Math.min(time, this.#last, this.#beforeLast));
    this.#beforeLast = this.#last;
    this.#last = time;
    processor.process(this.head!, this);
    this.head = this.#later.shift();
    this.headTime = undefined;
    this.isMergeTimeOpen = false;
  }

  /** The head must not hold back a record that has arrived behind it. Returns false while the time of that record is not known. */
  #lowerMergeTime(times: Times): boolean {
    const next = this.#later[0] ?? this.#log.read();
    if (next === undefined) return true;
    this.#later[0] = next;
    const time = times.timeOf(next);
    if (time === undefined) return false;
    if (time >= Math.max(1, this.time)) this.mergeTime = Math.min(this.mergeTime, time);
    this.isMergeTimeOpen = false;
    return true;
  }

  /** The time that an unconfirmed record and the next records have all reached. */
  #agreedTime(times: Times): number {
    const later = this.#later.map((record) => times.timeOf(record) ?? 0);
    return later.length === 0 ? 0 : Math.min(this.mergeTime, smallest(later));
  }

  /** Estimates when an unconfirmed record was written. In doubt, rows come early and their lookups late. */
  #writtenTime({ timestamp }: ConsumerRecord, time: number, times: Times): number {
    if (timestamp >= time - STEP_MS_MAX && this.#log.isStream !== true) return 0;
    const next = this.#later
      .map((record) => times.timeOf(record) ?? 0)
      .filter((later) => later >= Math.max(1, this.time));
    return Math.min(timestamp, time, times.wallMs, smallest(next));
  }

  #confirms(head: ConsumerRecord, time: number, times: Times): boolean | undefined {
    const later = this.#later;
    for (let next; later.length < WITNESSES && (next = this.#log.read());) later.push(next);
    const isAtEnd = later.length < WITNESSES;
    if (isAtEnd && this.#log.isFetching) return undefined;
    const oldest = Math.max(1, this.time - STEP_MS_MAX);
    let [ahead, behind, endsBehind] = [1, 0, false];
    for (const record of later) {
      const next = times.timeOf(record);
      if (next === undefined) return undefined;
      // A record that is far behind the old time too is no witness. An invalid record has the time 0.
      if (next < oldest) continue;
      // A record that was written after the time of the jump is merely delayed. A live program has confirmed the jump by then.
      const isWrittenLater =
        record.timestamp > Math.max(head.timestamp + WITNESS_WAIT_MS, time - STEP_MS_MAX);
      if (next < time - STEP_MS_MAX && isWrittenLater) continue;
      endsBehind = next < time - STEP_MS_MAX;
      if (endsBehind) behind++;
      else if (behind === 0) ahead++;
    }
    if (behind > ahead || (endsBehind && (isAtEnd || behind > 1))) return false;
    const { wallMs } = times;
    const hasUsableTimestamp =
      head.timestamp >= (this.time < 0 ? Math.max(1, time - FUTURE_MS_MAX) : oldest);
    const latest = Math.min(wallMs, hasUsableTimestamp ? head.timestamp : Infinity) + STEP_MS_MAX;
    if (time > latest && this.time <= latest) return this.#unconfirmedInRow + ahead > WITNESSES;
    // The wall clock says nothing about history that is being imported.
    const isImport = isAtEnd && this.time >= 0 && time < wallMs - STEP_MS_MAX;
    return isImport && this.#log.mayGrow?.((later.at(-1) ?? head).offset) ? undefined : true;
  }
}

/**
 * The input whose next record has the smallest time. Tables come first in the list, and so win a
 * tie. Returns `undefined` while an input has a next record whose time is not known yet.
 */
export function earliestInput<Input extends { clock: PartitionClock; isBehind: boolean }>(
  inputs: readonly Input[],
  times: Times,
): Input | undefined {
  let first: Input | undefined;
  let mustWait = false;
  for (const input of inputs) {
    const time = input.clock.peek(times);
    if (time === undefined) mustWait ||= input.clock.head !== undefined || input.isBehind;
    else if (first === undefined || input.clock.mergeTime < first.clock.mergeTime) first = input;
  }
  return mustWait ? undefined : first;
}
