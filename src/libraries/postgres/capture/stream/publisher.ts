import { untilAborted } from "../../../../common/platform/waiting.ts";
import type { NotedProducer } from "../../notes/noted-producer.ts";
import { TICK_MS, type Attempt } from "../attempt.ts";
import { noteText, type CaptureNote } from "../capture-note.ts";
import type { LogReader } from "./log-reader.ts";

/** A transaction costs far more than a record, so changes are collected for this long after a commit. */
const COMMIT_GAP_MS = 70;
/** With more bytes than this, as in a copy or a backlog, throughput matters more than the delay. */
const BULK_BYTES = 256 << 10;
const BULK_GAP_MS = 250;
const COMMIT_BYTES = 3 << 20;
/** A transaction of the database is split only if it is larger or slower than this. */
const SPLIT_BYTES = 4 << 20;
const SPLIT_MS = 1.5 * TICK_MS;
const RECORD_OVERHEAD_BYTES = 50;
/** How long the end of an attempt waits for the brokers. */
const FINISH_MS = 5_000;

const OPS = ["insert", "update", "delete", "copy"] as const;
export type Op = (typeof OPS)[number];

/** Collects records, and decides when they are committed with the note. */
export class Publisher {
  /** The timestamp of the next records. */
  timestamp = 0;
  /** The number of the running transaction. */
  transaction = 0;
  readonly #attempt: Attempt;
  readonly #producer: NotedProducer<CaptureNote>;
  readonly #log: LogReader;
  readonly #presentNote: () => CaptureNote;
  readonly #headers: ReadonlyMap<Op, readonly (readonly [string, Buffer])[]>;
  readonly #abandoned = new AbortController();
  #bytes = 0;
  #isWanted = false;
  #committedMs = -Infinity;

  constructor(
    attempt: Attempt,
    { producer, log }: { producer: NotedProducer<CaptureNote>; log: LogReader },
    presentNote: () => CaptureNote,
  ) {
    this.#attempt = attempt;
    this.#producer = producer;
    this.#log = log;
    this.#presentNote = presentNote;
    const name = ["capture", Buffer.from(attempt.settings.name)] as const;
    this.#headers = new Map(OPS.map((op) => [op, [["op", Buffer.from(op)], name]]));
    attempt.onEnd(() => {
      const timer = attempt.clock.setTimer(FINISH_MS, () => this.#abandoned.abort());
      this.#abandoned.signal.addEventListener("abort", () => timer.cancel());
    });
  }

  post(topic: string, partition: number, op: Op, key: string, value: string | null): void {
    const record = {
      partition,
      key,
      value,
      headers: this.#headers.get(op),
      timestamp: this.timestamp,
    };
    this.#producer.transaction.post(topic, record);
    this.#bytes += RECORD_OVERHEAD_BYTES + key.length + (value?.length ?? 0);
    this.#isWanted = true;
  }

  /** Asks for an early commit, because the note has changed. */
  hurry(): void {
    this.#isWanted = true;
  }

  get isWanted(): boolean {
    return this.#isWanted;
  }

  isFull(splitsTransaction: boolean): boolean {
    return this.#bytes >= (splitsTransaction ? SPLIT_BYTES : COMMIT_BYTES);
  }

  /** An idle capture commits too. That moves its slot, renews its report, and keeps its note from expiring. */
  dueInMs(splitsTransaction: boolean): number {
    const wantedMs = this.#bytes > BULK_BYTES ? BULK_GAP_MS : COMMIT_GAP_MS;
    const gapMs = splitsTransaction ? SPLIT_MS : this.#isWanted ? wantedMs : TICK_MS;
    return this.#committedMs + gapMs - this.#attempt.clock.monotonicMs();
  }

  async commit(): Promise<void> {
    const { clock, progress, signal } = this.#attempt;
    signal.throwIfAborted();
    this.#committedMs = clock.monotonicMs();
    this.transaction++;
    this.#bytes = 0;
    this.#isWanted = false;
    progress.advanced();
    const note = this.#presentNote();
    await this.#producer.commit(noteText(note, progress.report()), this.#abandoned.signal);
    this.#log.confirm(note.lsn ?? 0n);
  }

  /** Aborts what is not committed, because readers would wait for it until the next recovery. The attempt must have ended. */
  async close(): Promise<void> {
    const { signal } = this.#abandoned;
    await untilAborted(this.#producer.transaction.abort({ signal }), signal).catch(() => undefined);
    this.#abandoned.abort();
  }
}
