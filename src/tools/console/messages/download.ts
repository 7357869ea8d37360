import { SelectionScan } from "../../selection/selection-scan.ts";
import type { MessagePage, MessageRow } from "../shared/message-api.ts";
import { readCursor, type Cursor } from "../shared/message-cursor.ts";
import type { PageNotes } from "../shared/page-notes.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { decoded, decodedRow } from "./decoded-rows.ts";
import { incompleteRead } from "./incomplete-read.ts";
import { inTimeOrder } from "./message-order.ts";
import type { PageRequest } from "./message-reader.ts";
import { selectionOf } from "./selection-query.ts";
import { PAGE_WAIT_MS } from "./topic-bounds.ts";
import { Turns } from "../../../common/platform/turns.ts";

const PAGE_MESSAGES = 5000;
/** A page keeps so much of each key, value and header. Larger messages are read again in slices. */
const KEPT_BYTES_MAX = 1024;
const SLICE_MESSAGES = 250;
const SLICE_BYTES = 4 * 1024 * 1024;
const WHOLE = 2 ** 31;

type Download = PageRequest & {
  readonly partitions: readonly number[];
  readonly until: Cursor;
  readonly notes: PageNotes;
};

/** Yields the whole messages of a request. It throws rather than leave one out, and adds to `notes` what its search could not decide. */
export async function* downloadMessages(
  state: ConsoleState,
  asked: Download,
): AsyncGenerator<MessageRow, void, undefined> {
  if (asked.rows === "current") return yield* currentRows(state, asked);
  const request: Download = {
    ...asked,
    first: asked.first && "oldest",
    mustBeComplete: true,
    bytesMax: KEPT_BYTES_MAX,
    finish: async (rows) => {
      const small = (await decoded(state, rows.filter(isWhole), WHOLE)).values();
      return rows.map((row) => (isWhole(row) ? (small.next().value ?? row) : row));
    },
  };
  const turns = new Turns(state.kafka.cluster.platform.clock);
  for await (const page of allPages(state, request)) {
    for (const slice of slicesOf(page)) {
      for (const message of await withWholeRecords(state, request, slice)) {
        yield message;
        if (turns.isOverAfter(sizeOf(message))) await turns.next();
      }
    }
  }
}

/** Each page would read all keys again, so these come from one scan, in the order of each partition. */
async function* currentRows(
  state: ConsoleState,
  request: Download,
): AsyncGenerator<MessageRow, void, undefined> {
  const signal = AbortSignal.any([request.signal, state.closed]);
  const options = { signal, mustBeComplete: true, transactionWaitMs: PAGE_WAIT_MS };
  const scan = new SelectionScan(state.kafka.cluster, selectionOf(request.topic, request), {
    ...options,
    decoder: state.reader.decoder(),
  });
  for await (const records of scan.batches())
    for (const record of records) yield decodedRow(state, record, WHOLE);
  if (signal.aborted) throw incompleteRead("the session has ended");
  request.notes.add({ notes: scan.notes() });
}

async function* allPages(
  state: ConsoleState,
  request: Download,
): AsyncGenerator<readonly MessageRow[]> {
  // A download has all records, in the order of their time.
  const beginning =
    request.beginning.kind === "newest" ? ({ kind: "oldest" } as const) : request.beginning;
  const until = request.before ?? request.until;
  let { after } = request;
  do {
    const page = await readPage(state, {
      ...request,
      beginning,
      before: undefined,
      after,
      until,
      limit: PAGE_MESSAGES,
      mayExceedLimit: true,
    });
    yield inTimeOrder(page.messages);
    after = page.newer === undefined ? undefined : readCursor(page.newer);
  } while (after !== undefined);
}

async function readPage(state: ConsoleState, request: Download): Promise<MessagePage> {
  const page = await state.reader.page(request);
  // A consumer that is closed looks like one that has reached the end.
  if (state.closed.aborted || request.signal.aborted) throw incompleteRead("the session has ended");
  request.notes.add(page);
  return page;
}

function* slicesOf(messages: readonly MessageRow[]): Generator<readonly MessageRow[]> {
  let slice: MessageRow[] = [];
  let bytes = 0;
  for (const message of messages) {
    slice.push(message);
    bytes += sizeOf(message);
    if (slice.length < SLICE_MESSAGES && bytes < SLICE_BYTES) continue;
    yield slice;
    slice = [];
    bytes = 0;
  }
  yield slice;
}

async function withWholeRecords(
  state: ConsoleState,
  { topic, signal }: PageRequest,
  slice: readonly MessageRow[],
): Promise<readonly MessageRow[]> {
  const reread = await state.reader.rowsAt(
    topic,
    slice.filter((row) => !isWhole(row)),
    {
      signal,
      bytesMax: WHOLE,
      finish: (rows) => decoded(state, rows, WHOLE),
    },
  );
  return slice.map((row) => {
    const { partition, offset } = row;
    const whole = isWhole(row) ? row : reread.get(row);
    // The second reading does not know the mark of the first.
    if (whole !== undefined) return { ...row, ...whole };
    throw incompleteRead(
      `the record at offset ${offset} of partition ${partition} is no longer available`,
    );
  });
}

function isWhole({ key, value, headers }: MessageRow): boolean {
  return !key.truncated && !value.truncated && !headers.some((header) => header.value.truncated);
}

function sizeOf({ key, value, headers }: MessageRow): number {
  return headers.reduce((sum, header) => sum + header.value.bytes, key.bytes + value.bytes);
}
