import type { Context, Hono } from "hono";
import type { DeadLetter } from "../../../libraries/client/failures/letter-formats.ts";
import type { QuestionOptions } from "../../selection/count-records.ts";
import {
  dayBefore,
  followRecord,
  marksOf,
  marksOfText,
  type TrailMarks,
  type TrailRequest,
} from "../../selection/follow-record.ts";
import { decodedRow } from "../messages/decoded-rows.ts";
import { HIDDEN_ERROR } from "../messages/masks.ts";
import { releaseRecord, type RawRecord } from "../messages/message-row.ts";
import { beginningOf, LINE_BYTES_MAX, payloadOf, WHOLE_BYTES_MAX } from "../messages/payload.ts";
import { queryOf, readRecordChoice, selectionOf } from "../messages/selection-query.ts";
import { BadRequest } from "../../changes/input/checks.ts";
import type { MessageRow } from "../shared/message-api.ts";
import type { TrailAnswer, TrailRow } from "../shared/trail-api.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { recordIn } from "./message-routes.ts";
import { answer } from "./search-routes.ts";

const ERROR_CHARACTERS_MAX = 300;

export function trailRoutes(app: Hono, state: ConsoleState): void {
  app.get("/api/trail", (context) => {
    const { find = "", from: givenFrom = "" } = queryOf(context, ["from", "to"], ["find"]);
    const { by, from, until } = readTrailQuery(context);
    const marks = marksBy(by, marksOfText(find));
    if (marks === undefined) throw new BadRequest(`"${find}" is not a trace id.`);
    const nowMs = state.kafka.cluster.platform.clock.nowMs();
    const range = { from: givenFrom === "" ? dayBefore(nowMs, until) : from, until };
    return answer(context, state, (options) => trailOf(state, { ...marks, ...range }, options));
  });

  app.get("/api/topics/:name/messages/:partition/:offset/trail", async (context) => {
    const { by, ...range } = readTrailQuery(context);
    const start = await recordIn(state, context.req.param());
    const marks = marksBy(by, await marksOf(start, state.reader.decoder()));
    if (marks === undefined) {
      const lacking = { key: "key", trace: "trace id" }[by] ?? "key or trace id";
      throw new BadRequest(`This record has no ${lacking} that the console may show.`);
    }
    const isKeyHidden = by === "" && marks.key === undefined && start.key !== null;
    const own = isKeyHidden ? ["The key is hidden, so only the trace id is followed."] : [];
    return answer(context, state, async (options): Promise<TrailAnswer> => {
      const trail = await trailOf(state, { ...marks, ...range }, options);
      return { ...trail, notes: [...own, ...trail.notes] };
    });
  });
}

function readTrailQuery(context: Context): Pick<TrailRequest, "from" | "until"> & { by: string } {
  const { by = "", ...query } = queryOf(context, ["from", "to"]);
  if (!["", "key", "trace"].includes(by))
    throw new BadRequest(`A record cannot be followed by "${by}".`, "Use key or trace.");
  const { from, until } = selectionOf("", readRecordChoice(query));
  return { by, from, until };
}

/** The marks that `by` chooses, if there are any. */
function marksBy(by: string, { traceId, ...keys }: TrailMarks): TrailMarks | undefined {
  const chosen: TrailMarks = { ...(by !== "trace" && keys), ...(by !== "key" && { traceId }) };
  return (chosen.key ?? chosen.traceId) === undefined ? undefined : chosen;
}

async function trailOf(
  state: ConsoleState,
  request: TrailRequest,
  options: QuestionOptions,
): Promise<TrailAnswer> {
  const { key, traceId, from } = request;
  const show = (record: RawRecord): Promise<MessageRow> => shortRow(state, record);
  const trail = await followRecord(state.kafka.cluster, request, { ...options, show });
  return {
    ...(key === undefined ? {} : { key: payloadOf(key, WHOLE_BYTES_MAX) }),
    ...(traceId === undefined ? {} : { traceId }),
    ...(from?.kind === "time" ? { fromMs: from.timeMs } : {}),
    ...trail,
    steps: trail.steps.map((step) => ({
      ...step,
      letter: step.letter && letterOf(state, step.letter),
    })),
  };
}

async function shortRow(state: ConsoleState, record: RawRecord): Promise<MessageRow> {
  const row = await decodedRow(state, record, LINE_BYTES_MAX);
  releaseRecord(row);
  return row;
}

function letterOf(
  { masks }: ConsoleState,
  { kind, group, name, message }: DeadLetter,
): TrailRow["letter"] {
  const parts = [name, masks === undefined || message === "" ? message : HIDDEN_ERROR];
  return {
    kind,
    group,
    error: beginningOf(parts.filter(Boolean).join(": "), ERROR_CHARACTERS_MAX),
  };
}
