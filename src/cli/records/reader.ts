import { KafkaError } from "../../client/errors.ts";
import type { TopicPartition } from "../../core/topic-partition.ts";
import type { PrintableRecord } from "./printable.ts";
import type { RecordChoice } from "./record-choice.ts";
import type { Clock } from "../../platform/clock.ts";
import { Problem } from "../terminal/problem.ts";

/** How long one poll waits; limits are checked between polls. */
const POLL_MS = 1_000;
/** A shorter wait if the reader stops at the end, so that it notices the end soon. */
const POLL_NEAR_END_MS = 50;
const POLL_RECORDS_MAX = 2_000;

/** When to stop reading. */
export interface ReadLimits {
  readonly count: number;
  readonly untilEnd: boolean;
  /** Decides where `untilEnd` stops. By default, that is the end of the assigned partitions. */
  readonly isFinished?: (() => boolean) | undefined;
  readonly idleMs: number;
  /** After this time without a record, the reader gives up an end that lies beyond lost records. */
  readonly lossWaitMs?: number;
  /** For each partition, the offset to stop before. */
  readonly until: ReadonlyMap<string, number> | undefined;
}

/** The next offset to read in a partition. */
export interface ReadPosition extends TopicPartition {
  readonly offset: number;
}

/** The part of a consumer that a reader needs. */
export interface RecordSource {
  readonly atEnd: boolean;
  readonly losses?: readonly (ReadPosition & { readonly remedy: string })[];
  readonly assignment: readonly TopicPartition[];
  position(partition: TopicPartition): number | undefined;
  poll(
    maxWaitMs: number,
    options: { readonly max: number; readonly signal: AbortSignal },
  ): Promise<readonly PrintableRecord[]>;
}

/** Reads records until a limit is reached, and passes on those that match. */
export class RecordReader {
  taken = 0;
  /** Set if the reader has stopped before its end, because records are lost. */
  failure: Problem | undefined;
  readonly #consumer: RecordSource;
  readonly #limits: ReadLimits;
  readonly #matches: RecordChoice["matches"] | undefined;
  readonly #signal: AbortSignal;
  readonly #positions = new Map<string, ReadPosition>();

  constructor(
    consumer: RecordSource,
    limits: ReadLimits,
    matches: RecordChoice["matches"] | undefined,
    signal: AbortSignal,
  ) {
    this.#consumer = consumer;
    this.#limits = limits;
    this.#matches = matches;
    this.#signal = signal;
  }

  /** The offsets for a group to commit: after the last record that was passed on or skipped. */
  get positions(): readonly ReadPosition[] {
    return [...this.#positions.values()];
  }

  /** Calls `take` with matching records, and `afterPoll` after each poll, until a limit or the signal. */
  async run(
    clock: Pick<Clock, "monotonicMs">,
    take: (records: readonly PrintableRecord[]) => Promise<void>,
    afterPoll?: () => Promise<void>,
  ): Promise<void> {
    const { count, idleMs, untilEnd, until, lossWaitMs = Infinity } = this.#limits;
    const waitMs = Math.min(untilEnd || until !== undefined ? POLL_NEAR_END_MS : POLL_MS, idleMs);
    let lastMs = clock.monotonicMs();
    while (!this.#signal.aborted && this.taken < count && !this.#isPast()) {
      const records = await this.#poll(waitMs);
      const wanted = await this.#select(records);
      if (wanted.length > 0) await take(wanted);
      this.taken += wanted.length;
      await afterPoll?.();
      if (untilEnd && (this.#limits.isFinished?.() ?? this.#consumer.atEnd)) return;
      if (records.length > 0) lastMs = clock.monotonicMs();
      if (clock.monotonicMs() - lastMs >= idleMs) return;
      if (clock.monotonicMs() - lastMs >= lossWaitMs) this.failure = this.#findLoss();
      if (this.failure !== undefined) return;
    }
  }

  #findLoss(): Problem | undefined {
    const { idleMs, untilEnd, until } = this.#limits;
    if (idleMs < Infinity || (!untilEnd && until === undefined)) return undefined;
    for (const { topic, partition, offset, remedy } of this.#consumer.losses ?? []) {
      const name = `${topic}-${partition}`;
      if (offset >= (until?.get(name) ?? Infinity)) continue;
      return new Problem(
        "MLD1044",
        `partition ${name} is damaged at offset ${offset}, so it cannot be read to its end`,
        { remedy },
      );
    }
    return undefined;
  }

  /** Polls once; returns nothing if the signal stops it, which can also happen while it joins a group. */
  async #poll(maxWaitMs: number): Promise<readonly PrintableRecord[]> {
    const left = this.#matches === undefined ? this.#limits.count - this.taken : POLL_RECORDS_MAX;
    try {
      const options = { max: Math.min(left, POLL_RECORDS_MAX), signal: this.#signal };
      return await this.#consumer.poll(maxWaitMs, options);
    } catch (thrown) {
      const isStop = thrown instanceof KafkaError && STOP_CODES.has(thrown.code);
      if (this.#signal.aborted && isStop) return [];
      throw thrown;
    }
  }

  async #select(records: readonly PrintableRecord[]): Promise<PrintableRecord[]> {
    const { count, until } = this.#limits;
    const wanted: PrintableRecord[] = [];
    for (const record of records) {
      const { topic, partition, offset } = record;
      const name = `${topic}-${partition}`;
      const end = until?.get(name);
      if (end !== undefined && offset >= end) continue;
      if (this.taken + wanted.length >= count) break;
      this.#positions.set(name, { topic, partition, offset: offset + 1 });
      const match = this.#matches?.(record) ?? true;
      if (typeof match === "boolean" ? match : await match) wanted.push(record);
    }
    return wanted;
  }

  /** Whether all partitions have been read up to their limits. */
  #isPast(): boolean {
    const { until } = this.#limits;
    if (until === undefined) return false;
    const { assignment } = this.#consumer;
    const seen = new Map(assignment.map((one) => [`${one.topic}-${one.partition}`, one]));
    for (const [name, end] of until) {
      const partition = seen.get(name);
      if (partition === undefined) return false;
      const position = this.#consumer.position(partition);
      if (position === undefined || position < end) return false;
    }
    return true;
  }
}

const STOP_CODES: ReadonlySet<string> = new Set(["CANCELLED", "CLOSED"]);
