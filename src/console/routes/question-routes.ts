import type { Context, Hono } from "hono";
import type { DeadLetter } from "../../client/failures/letter-formats.ts";
import { countRecords, type QuestionOptions } from "../../selection/count-records.ts";
import { parseField } from "../../selection/field.ts";
import { followRecord, marksOf } from "../../selection/follow-record.ts";
import { progressReporter } from "../http/event-stream.ts";
import { problemOf } from "../http/problem.ts";
import { decodedRow } from "../messages/decoded-rows.ts";
import { HIDDEN_ERROR } from "../messages/masks.ts";
import { releaseRecord, type RawRecord } from "../messages/message-row.ts";
import { beginningOf, LINE_BYTES_MAX, payloadOf, WHOLE_BYTES_MAX } from "../messages/payload.ts";
import { queryOf, readRecordChoice, selectionOf } from "../messages/selection-query.ts";
import { BadRequest } from "../shared/checks.ts";
import type { MessageRow } from "../shared/message-api.ts";
import type { CountAnswer, TrailAnswer, TrailRow } from "../shared/question-api.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { recordIn } from "./message-routes.ts";

const ERROR_CHARACTERS_MAX = 300;

export function questionRoutes(app: Hono, state: ConsoleState): void {
  const { cluster } = state.kafka;
  app.get("/api/topics/:name/count", (context) => {
    const query = queryOf(context);
    const choice = readRecordChoice(query);
    const [by, sum] = [query["by"], query["sum"]].map((text) =>
      text ? parseField(text) : undefined,
    );
    const request = { ...selectionOf(context.req.param("name"), choice), by, sum };
    const own = choice.withUncommitted ? ["The count leaves out open and aborted records."] : [];
    return answer(context, state, async (options): Promise<CountAnswer> => {
      const counted = await countRecords(cluster, request, options);
      return { ...counted, notes: [...own, ...counted.notes] };
    });
  });

  app.get("/api/topics/:name/messages/:partition/:offset/trail", async (context) => {
    const { by = "", ...query } = queryOf(context, ["from", "to"]);
    if (!["", "key", "trace"].includes(by))
      throw new BadRequest(`A record cannot be followed by "${by}".`, "Use key or trace.");
    const { from, until } = selectionOf("", readRecordChoice(query));
    const start = await recordIn(state, context.req.param());
    const marks = await marksOf(start, state.reader.decoder());
    const key = by === "trace" ? undefined : marks.key;
    const traceId = by === "key" ? undefined : marks.traceId;
    if (key === undefined && traceId === undefined) {
      const lacking = { key: "key", trace: "trace id" }[by] ?? "key or trace id";
      throw new BadRequest(`This record has no ${lacking} that the console may show.`);
    }
    const isKeyHidden = by === "" && key === undefined && start.key !== null;
    const own = isKeyHidden ? ["The key is hidden, so only the trace id is followed."] : [];
    return answer(context, state, async (options): Promise<TrailAnswer> => {
      const show = (record: RawRecord): Promise<MessageRow> => shortRow(state, record);
      const trail = await followRecord(
        cluster,
        { key, traceId, from, until },
        { ...options, show },
      );
      return {
        ...(key === undefined ? {} : { key: payloadOf(key, WHOLE_BYTES_MAX) }),
        ...(traceId === undefined ? {} : { traceId }),
        steps: trail.steps.map((step) => ({
          ...step,
          letter: step.letter && letterOf(state, step.letter),
        })),
        topics: trail.topics,
        notes: [...own, ...trail.notes],
      };
    });
  });
}

async function answer(
  context: Context,
  state: ConsoleState,
  ask: (options: QuestionOptions) => Promise<object>,
): Promise<Response> {
  const decoder = state.reader.decoder();
  if (context.req.header("accept") !== "text/event-stream")
    return context.json(await ask({ decoder, signal: context.req.raw.signal }));
  const out = state.streams.open();
  const report = progressReporter<number>(state.kafka.cluster.platform.clock, out);
  return out.events(() =>
    ask({
      decoder,
      signal: out.signal,
      onProgress: ({ read, total }) => report(read / total),
    }).then(
      (found) => out.send("done", found),
      (thrown: unknown) => out.send("problem", problemOf(thrown).body),
    ),
  );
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
