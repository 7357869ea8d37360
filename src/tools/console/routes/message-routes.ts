import type { Context, Hono } from "hono";
import type { MessageDetail, MessageRow } from "../shared/message-api.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { TextStream } from "../http/event-stream.ts";
import { readCursor, type Cursor } from "../shared/message-cursor.ts";
import { messageLine } from "../shared/message-line.ts";
import type { PageRequest } from "../messages/message-reader.ts";
import { decoded, decodedRow } from "../messages/decoded-rows.ts";
import type { RawRecord } from "../messages/message-row.ts";
import type { FinishRows } from "../messages/page-rows.ts";
import { conditionsOf, queryOf, rangeOf, readRecordChoice } from "../messages/selection-query.ts";
import { rangesOf } from "../messages/topic-bounds.ts";
import { awaitTransactions } from "../../selection/partition-ranges.ts";
import { endingAt } from "../messages/range-cursors.ts";
import { Tail } from "../messages/tail.ts";
import { withFields } from "../messages/with-fields.ts";
import { csvField } from "../../../common/core/csv.ts";
import { parseExactJson } from "../../../common/core/exact-json.ts";
import { csvHead, csvLine } from "../shared/message-csv.ts";
import { readColumns } from "../shared/message-fields.ts";
import { PageNotes } from "../shared/page-notes.ts";
import { LINE_BYTES_MAX, WHOLE_BYTES_MAX } from "../messages/payload.ts";
import { wholeNumber } from "../http/request.ts";
import { BadRequest } from "../../changes/input/checks.ts";
import { downloadMessages } from "../messages/download.ts";
import { writeRoutes } from "./write-routes.ts";
import { readDeadLetter } from "../../../libraries/client/failures/letter-formats.ts";

const LIMIT = 50;
const LIMIT_MAX = 500;
/** The same for `order=any`, with which filters in the browser read large parts of a topic. */
const ANY_ORDER_LIMIT_MAX = 2000;
const DOWNLOAD_CHUNK_CHARACTERS = 64 * 1024;

export function messageRoutes(app: Hono, state: ConsoleState): void {
  app.get("/api/topics/:name/messages", async (context) => {
    const request = pageRequestOf(context, context.req.param("name"));
    const columns = readColumns(context.req.query("columns") ?? "");
    // The fields may be anywhere in a message.
    const readMax = columns.length === 0 ? request.bytesMax : WHOLE_BYTES_MAX;
    const finish: FinishRows = async (rows) =>
      withFields(await decoded(state, rows, readMax), columns, request.bytesMax);
    return context.json(await state.reader.page({ ...request, bytesMax: readMax, finish }));
  });

  downloadRoute(app, state, "ndjson");
  downloadRoute(app, state, "csv");

  app.get("/api/topics/:name/messages/:partition/:offset", async (context) => {
    return context.json(await detailOf(state, await recordIn(state, context.req.param())));
  });

  app.get("/api/topics/:name/tail", async (context) => {
    const { req } = context;
    const tail = await new Tail(
      state,
      req.param("name"),
      queryOf(context),
      conditionsOf(context),
      req.header("last-event-id"),
    ).open();
    const out = state.streams.open();
    return out.events(() => tail(out, out.signal));
  });

  writeRoutes(app, state);
}

/** All messages of a request as a file: a JSON object per line for programs, or CSV for spreadsheets. */
function downloadRoute(app: Hono, state: ConsoleState, format: "ndjson" | "csv"): void {
  app.get(`/api/topics/:name/messages.${format}`, async (context) => {
    const ending = context.req.query("rows") === "current" ? [] : ["until"];
    const asked = pageRequestOf(context, context.req.param("name"), ending);
    // Fetching the offsets first fails for a missing topic while the response can still have an error status.
    const selected = await rangesOf(state.kafka, rangeOf(asked.topic, asked), true);
    const ends = new Map(selected.ranges.map(({ partition, end }) => [partition, end]));
    const until = cursorOf(context.req.query("until")) ?? ends;
    // The same goes for an open transaction, and for a comparison of a hidden field.
    const ranges = selected.ranges.map((one) => endingAt(one, until.get(one.partition)));
    if (asked.withUncommitted !== true)
      await awaitTransactions(state.kafka.cluster, { ...selected, ranges }, context.req.raw.signal);
    if ((asked.where ?? []).length > 0) await state.reader.page({ ...asked, limit: 1 });
    const request = { ...asked, partitions: [...ends.keys()], until, notes: new PageNotes() };
    const withNotes = context.req.query("notes") ?? "";
    if (!["", "last", "only"].includes(withNotes))
      throw new BadRequest(`"${withNotes}" is not a valid place for notes.`, "Use last or only.");
    const columns = readColumns(context.req.query("columns") ?? "");
    const layout = { columns, hasTransactions: asked.withUncommitted === true };
    const lineOf = (message: MessageRow): string =>
      format === "csv"
        ? csvLine(request.topic, message, layout, parseExactJson)
        : `${messageLine(request.topic, message)}\n`;
    const out = new TextStream();
    return out.response(
      format === "csv" ? "text/csv; charset=utf-8" : "application/x-ndjson; charset=utf-8",
      async () => {
        if (format === "csv") await out.write(csvHead(layout));
        let lines = "";
        try {
          for await (const message of downloadMessages(state, { ...request, signal: out.signal })) {
            if (withNotes !== "only") lines += lineOf(message);
            if (lines.length < DOWNLOAD_CHUNK_CHARACTERS) continue;
            await out.write(lines);
            lines = "";
          }
          if (withNotes !== "") lines += notesText(format, request.notes.all());
        } finally {
          await out.write(lines);
        }
      },
      (error) =>
        format === "csv" ? `error,${csvField(error)}\r\n` : `${JSON.stringify({ error })}\n`,
    );
  });
}

function notesText(format: "ndjson" | "csv", notes: readonly string[]): string {
  if (format === "ndjson") return `${JSON.stringify({ notes })}\n`;
  return notes.map((note) => `note,${csvField(note)}\r\n`).join("");
}

function pageRequestOf(context: Context, topic: string, more: readonly string[] = []): PageRequest {
  const query = queryOf(context, undefined, ["offsets", ...more]);
  const { limit, order = "time", complete, before, after, bytes, span, first } = query;
  if (first !== undefined && first !== "newest" && first !== "oldest")
    throw new BadRequest(`A list cannot begin with "${first}".`, "Use newest or oldest.");
  if (order !== "time" && order !== "any") {
    throw new BadRequest(`"${order}" is not a valid order.`, "Use time or any.");
  }
  const isAnyOrder = order === "any";
  const limitMax = isAnyOrder ? ANY_ORDER_LIMIT_MAX : LIMIT_MAX;
  return {
    ...readRecordChoice(query, conditionsOf(context)),
    first,
    topic,
    isAnyOrder,
    before: cursorOf(before),
    after: cursorOf(after),
    limit:
      limit === undefined ? LIMIT : Math.max(1, Math.min(limitMax, wholeNumber(limit, "limit"))),
    span: span === undefined ? undefined : wholeNumber(span, "number of records"),
    mustBeComplete: complete === "1",
    bytesMax:
      bytes === undefined
        ? LINE_BYTES_MAX
        : Math.min(WHOLE_BYTES_MAX, wholeNumber(bytes, "number of bytes")),
    signal: context.req.raw.signal,
  };
}

function cursorOf(query: string | undefined): Cursor | undefined {
  if (query === undefined) return undefined;
  const cursor = readCursor(query);
  if (cursor === undefined) throw new BadRequest("The cursor is invalid.");
  return cursor;
}

/** The record that the path of a request names. */
export async function recordIn(
  { reader }: ConsoleState,
  path: Readonly<Record<"name" | "partition" | "offset", string>>,
): Promise<RawRecord> {
  const partition = wholeNumber(path.partition, "partition");
  const offset = wholeNumber(path.offset, "offset");
  const record = await reader.record(path.name, partition, offset);
  if (record === undefined) {
    throw new BadRequest(
      `There is no record at offset ${offset} of partition ${partition}.`,
      "The topic's retention may have deleted it.",
    );
  }
  return record;
}

async function detailOf(state: ConsoleState, record: RawRecord): Promise<MessageDetail> {
  const { reader } = state;
  const { topic, partition, offset } = record;
  const row = await decodedRow(state, record);
  const [message = row] = await reader.marked(topic, [row]);
  const letter = letterIn(record);
  if (record.key === null) return { message, ...letter, scanned: 0 };
  const before = await reader.previousOf(topic, partition, offset, record.key);
  return {
    message,
    ...letter,
    ...(before.record === undefined ? {} : { previous: await decodedRow(state, before.record) }),
    scanned: before.scanned,
  };
}

/** The list of causes shows the same fields, also with masks. */
function letterIn(record: RawRecord): Pick<MessageDetail, "letter"> {
  const { kind, identity, group, topic = "", partition, offset } = readDeadLetter(record) ?? {};
  if (kind !== "letter" || identity === undefined || group === undefined) return {};
  return { letter: { group, record: `${topic}-${partition}@${offset}` } };
}
