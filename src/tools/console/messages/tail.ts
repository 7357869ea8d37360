import type { ConsumerRecord } from "../../../libraries/client/reading/consumer-record.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { Turns } from "../../../common/platform/turns.ts";
import { newUuid } from "../../../common/platform/uuid-v4.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { joinSpans, spansText } from "../../selection/offset-spans.ts";
import { unavailableNotes, type RangeRequest } from "../../selection/partition-ranges.ts";
import { RecordFilter } from "../../selection/record-filter.ts";
import { matchesOf } from "../../selection/selection-scan.ts";
import type { EventStream } from "../http/event-stream.ts";
import { wholeNumber } from "../http/request.ts";
import type { Condition } from "../shared/conditions.ts";
import type { TailEvents } from "../shared/message-api.ts";
import { readColumns } from "../shared/message-fields.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { decoded } from "./decoded-rows.ts";
import { rowOf } from "./message-row.ts";
import { LINE_BYTES_MAX } from "./payload.ts";
import { rangeOf, readRecordChoice, type Query } from "./selection-query.ts";
import type { TailPosition } from "./tail-position.ts";
import { boundsOf, heldBackNotes, rangesOf, type Bounds } from "./topic-bounds.ts";
import { withFields } from "./with-fields.ts";

const EVERY_MS = 250;
const NOTES_EVERY_MS = 2000;
/** Messages that a tail sends on average. It only counts the rest. */
const ROWS_PER_MS = 0.2;
/** The same at once after a quiet time, and for those written while the stream was closed: all that the list of a page keeps. */
const ROWS_MAX = 500;
/** Records that are read to catch up. Older ones are only counted. */
const MISSED_RECORDS_MAX = 100_000;
const BATCH_MAX = 10_000;
const BATCH_BYTES_MAX = 32 * 1024 * 1024;
const PREFETCH_BYTES_MAX = 8 * 1024 * 1024;
/** Limit for each key and value. */
const ROW_BYTES_MAX = 64 * 1024;
const CALL_MAX_MS = 10_000;

/** The new messages of a topic. After a failure, or in a new stream, it continues after the last message that it sent. */
export class Tail {
  readonly #state: ConsoleState;
  readonly #topic: string;
  readonly #range: RangeRequest;
  readonly #filter: RecordFilter;
  readonly #columns: readonly string[];
  readonly #bytesMax: number;
  readonly #stream: string;
  #position: TailPosition | undefined;
  /** The page has a position that this server does not know. */
  #isLost: boolean;
  /** The rows that could still be sent after the last ones. */
  #allowance = { rows: ROWS_MAX, atMs: 0 };

  /** The query is that of `TailEvents`. `lastEventId` is the header of a browser that reconnects by itself. */
  constructor(
    state: ConsoleState,
    topic: string,
    query: Query,
    conditions: readonly Condition[],
    lastEventId: string | undefined,
  ) {
    const { bytes, columns = "" } = query;
    const choice = readRecordChoice(query, conditions);
    this.#state = state;
    this.#topic = topic;
    this.#range = {
      ...rangeOf(topic, choice),
      from: { kind: "latest" },
      until: { kind: "latest" },
    };
    this.#filter = new RecordFilter(choice, state.reader.decoder());
    this.#columns = readColumns(columns);
    this.#bytesMax =
      bytes === undefined
        ? LINE_BYTES_MAX
        : Math.min(ROW_BYTES_MAX, wholeNumber(bytes, "number of bytes"));
    this.#stream = newUuid(state.kafka.cluster.platform.random);
    const after = lastEventId ?? query["after"];
    this.#position = after === undefined ? undefined : state.tailPositions.read(after);
    this.#isLost = after !== undefined && this.#position === undefined;
  }

  /** Finds the offsets of the topic. The returned function sends events until its signal is aborted. */
  async open(): Promise<(out: EventStream, signal: AbortSignal) => Promise<void>> {
    const { kafka } = this.#state;
    const topic = this.#topic;
    const { partitions, withUncommitted } = this.#range;
    const described = await kafka.admin.describeTopic(topic, { timeoutMs: CALL_MAX_MS });
    const bounds = boundsOf(await rangesOf(kafka, this.#range));
    const now = { topicId: described.topicId ?? "", partitions: described.partitions.length };
    const { offsets, skipped } = resumed(this.#position, now, bounds);
    return async (out, signal) => {
      this.#position = { ...now, offsets };
      const lost = this.#isLost ? { isIncomplete: true as const } : {};
      this.#isLost = false;
      const first = { records: skipped, shown: 0, left: 0, ...(skipped > 0 ? { skipped } : {}) };
      await out.send("rate", { ...first, ...lost } satisfies TailEvents["rate"], this.#id());
      const consumer = kafka.consume(topic, {
        ...(partitions && { partitions }),
        from: {
          offsets: [...offsets].map(([partition, offset]) => ({ topic, partition, offset })),
        },
        isolation: withUncommitted === true ? "read_uncommitted" : "read_committed",
        onOutOfRange: "earliest",
        prefetchMaxBytes: PREFETCH_BYTES_MAX,
        signal,
      });
      const ended = new AbortController();
      void this.#sendNotes(out, bounds, ended.signal);
      try {
        const limits = { max: BATCH_MAX, maxBytes: BATCH_BYTES_MAX, withinMs: EVERY_MS };
        for await (const batch of consumer.batches(limits)) {
          await this.#send(out, batch, { bounds, offsets });
        }
      } finally {
        ended.abort();
        await consumer.close();
      }
    };
  }

  /** Without these notes, a topic with a hanging transaction or a lost partition would look quiet. */
  async #sendNotes(
    out: EventStream,
    first: ReadonlyMap<number, Bounds>,
    signal: AbortSignal,
  ): Promise<void> {
    const { kafka } = this.#state;
    let before = first;
    let sent: string | undefined;
    for (;;) {
      await sleep(kafka.cluster.platform.clock, NOTES_EVERY_MS, signal);
      if (signal.aborted) return;
      let notes = this.#filter.notes();
      try {
        const selected = await rangesOf(kafka, this.#range);
        const bounds = boundsOf(selected);
        // A busy topic always has an open transaction, but not the same one.
        const stalled = selected.ranges.filter(
          ({ partition }) => before.get(partition)?.end === bounds.get(partition)?.end,
        );
        before = bounds;
        notes = [...heldBackNotes(stalled), ...unavailableNotes(selected.unavailable), ...notes];
      } catch (thrown) {
        notes.unshift(`The list may lack records: ${messageOf(thrown)}.`);
      }
      if (!signal.aborted && sent !== notes.join())
        await out.send("notes", notes satisfies TailEvents["notes"]);
      sent = notes.join();
    }
  }

  async #send(
    out: EventStream,
    batch: readonly ConsumerRecord[],
    { bounds, offsets }: { bounds: ReadonlyMap<number, Bounds>; offsets: Map<number, number> },
  ): Promise<void> {
    const state = this.#state;
    const found = await matchesOf(
      batch,
      this.#filter,
      new Turns(state.kafka.cluster.platform.clock),
    );
    const missed = found.filter(
      ({ partition, offset }) => offset < (bounds.get(partition)?.end ?? 0),
    );
    const rowCount = Math.min(ROWS_MAX, missed.length + this.#allow(found.length - missed.length));
    const readMax = this.#columns.length === 0 ? this.#bytesMax : ROW_BYTES_MAX;
    // A backlog arrives partition by partition.
    const inOrder =
      missed.length === 0 ? found : found.toSorted((a, b) => a.timestamp - b.timestamp);
    const raw = inOrder
      .slice(found.length - rowCount)
      .map((record) => rowOf(record, state.masks, readMax));
    const read = withFields(await decoded(state, raw, readMax), this.#columns, this.#bytesMax);
    const rows =
      this.#range.withUncommitted === true ? await state.reader.marked(this.#topic, read) : read;
    for (const { partition, offset } of batch) offsets.set(partition, offset + 1);
    const id = this.#id();
    if (rows.length > 0) await out.send("message", rows, id);
    const rate = { records: batch.length, shown: rows.length, left: found.length - rows.length };
    const spans = found.map(({ partition, offset: from }) => ({
      partition,
      from,
      until: from + 1,
    }));
    const place = found.length > 0 && { offsets: spansText(joinSpans(spans, Infinity)) };
    await out.send("rate", { ...rate, ...place } satisfies TailEvents["rate"], id);
  }

  /** Returns how many of the wanted rows the limit lets through. */
  #allow(wanted: number): number {
    const atMs = this.#state.kafka.cluster.platform.clock.monotonicMs();
    const before = this.#allowance;
    const rows = Math.min(ROWS_MAX, before.rows + (atMs - before.atMs) * ROWS_PER_MS);
    const allowed = Math.min(wanted, Math.floor(rows));
    this.#allowance = { rows: rows - allowed, atMs };
    return allowed;
  }

  #id(): string | undefined {
    return this.#position && this.#state.tailPositions.write(this.#position, this.#stream);
  }
}

/** Where reading begins: at the position if there is one, otherwise at the end. */
function resumed(
  position: TailPosition | undefined,
  { topicId }: Pick<TailPosition, "topicId">,
  bounds: ReadonlyMap<number, Bounds>,
): { readonly offsets: Map<number, number>; readonly skipped: number } {
  const isSameTopic = position?.topicId === topicId;
  // Partitions without a leader keep their offsets.
  const offsets = new Map(isSameTopic ? position.offsets : []);
  const missedMax = Math.ceil(MISSED_RECORDS_MAX / Math.max(1, bounds.size));
  let skipped = 0;
  for (const [partition, { start, end }] of bounds) {
    const isNew = position !== undefined && (!isSameTopic || partition >= position.partitions);
    const next = Math.min(end, offsets.get(partition) ?? (isNew ? start : end));
    const from = Math.max(next, start, end - missedMax);
    skipped += from - next;
    offsets.set(partition, from);
  }
  return { offsets, skipped };
}
