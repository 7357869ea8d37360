import { newUuid } from "../../platform/uuid-v4.ts";
import type { EventStream } from "../http/event-stream.ts";
import { wholeNumber } from "../http/request.ts";
import type { TailEvents } from "../shared/message-api.ts";
import { readColumns } from "../shared/message-fields.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { decoded } from "./decoded-rows.ts";
import type { Bounds } from "./message-reader.ts";
import { rowOf, type RawRecord } from "./message-row.ts";
import { LINE_BYTES_MAX } from "./payload.ts";
import type { RecordSearch } from "./record-search.ts";
import type { TailPosition } from "./tail-position.ts";
import { withFields } from "./with-fields.ts";

const EVERY_MS = 250;
/** Messages that a tail sends in that time: 200 a second. It only counts the rest. */
const ROWS_MAX = 50;
/** The same for messages that were written while the stream was closed: all that the list of a page keeps. */
const MISSED_ROWS_MAX = 500;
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
  readonly #partition: number | undefined;
  readonly #search: RecordSearch;
  readonly #columns: readonly string[];
  readonly #bytesMax: number;
  readonly #stream: string;
  #position: TailPosition | undefined;
  /** The page has a position that this server does not know. */
  #isLost: boolean;

  /** The query is that of `TailEvents`. `lastEventId` is the header of a browser that reconnects by itself. */
  constructor(
    state: ConsoleState,
    topic: string,
    query: Readonly<Record<string, string | undefined>>,
    lastEventId: string | undefined,
  ) {
    const { partition = "", search = "", key = "", bytes, columns = "" } = query;
    this.#state = state;
    this.#topic = topic;
    this.#partition = partition === "" ? undefined : wholeNumber(partition, "partition");
    this.#search = state.reader.search({ search, key: key === "" ? undefined : Buffer.from(key) });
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
    const { kafka, reader } = this.#state;
    const topic = this.#topic;
    const described = await kafka.admin.describeTopic(topic, { timeoutMs: CALL_MAX_MS });
    const bounds = await reader.bounds(topic, this.#partition);
    const now = { topicId: described.topicId ?? "", partitions: described.partitions.length };
    const { offsets, skipped } = resumed(this.#position, now, bounds);
    return async (out, signal) => {
      this.#position = { ...now, offsets };
      const lost = this.#isLost ? { isIncomplete: true as const } : {};
      this.#isLost = false;
      const first = { records: skipped, shown: 0, left: 0, ...(skipped > 0 ? { skipped } : {}) };
      await out.send("rate", { ...first, ...lost } satisfies TailEvents["rate"], this.#id());
      const consumer = kafka.consume(topic, {
        ...(this.#partition === undefined ? {} : { partitions: [this.#partition] }),
        from: {
          offsets: [...offsets].map(([partition, offset]) => ({ topic, partition, offset })),
        },
        isolation: "read_uncommitted",
        onOutOfRange: "earliest",
        prefetchMaxBytes: PREFETCH_BYTES_MAX,
        signal,
      });
      try {
        const limits = { max: BATCH_MAX, maxBytes: BATCH_BYTES_MAX, withinMs: EVERY_MS };
        for await (const batch of consumer.batches(limits)) {
          await this.#send(out, batch, { bounds, offsets });
        }
      } finally {
        await consumer.close();
      }
    };
  }

  async #send(
    out: EventStream,
    batch: readonly RawRecord[],
    { bounds, offsets }: { bounds: ReadonlyMap<number, Bounds>; offsets: Map<number, number> },
  ): Promise<void> {
    const state = this.#state;
    const found = await this.#search.filter(batch, state.kafka.cluster.platform.clock);
    const missed = found.filter(
      ({ partition, offset }) => offset < (bounds.get(partition)?.end ?? 0),
    );
    const rowsMax = ROWS_MAX + Math.min(MISSED_ROWS_MAX, missed.length);
    const readMax = this.#columns.length === 0 ? this.#bytesMax : ROW_BYTES_MAX;
    // A backlog arrives partition by partition.
    const inOrder =
      missed.length === 0 ? found : found.toSorted((a, b) => a.timestamp - b.timestamp);
    const raw = inOrder.slice(-rowsMax).map((record) => rowOf(record, state.masks, readMax));
    const rows = withFields(await decoded(state, raw, readMax), this.#columns, this.#bytesMax);
    for (const { partition, offset } of batch) offsets.set(partition, offset + 1);
    const id = this.#id();
    if (rows.length > 0) await out.send("message", rows, id);
    const rate = { records: batch.length, shown: rows.length, left: found.length - rows.length };
    await out.send("rate", rate satisfies TailEvents["rate"], id);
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
