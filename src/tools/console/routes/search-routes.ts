import type { Context, Hono } from "hono";
import { countRecords, type CountRequest } from "../../selection/count-records.ts";
import { parseField } from "../../selection/field.ts";
import { selectionRefusal } from "../../selection/refusal.ts";
import { progressReporter } from "../http/event-stream.ts";
import { problemOf } from "../http/problem.ts";
import { BARS_MAX, histogramOf } from "../messages/histogram.ts";
import { search, type AnswerOptions, type Bars } from "../messages/search.ts";
import { searchInTurn } from "../messages/search-turns.ts";
import { conditionsOf, queryOf, rangeOf, readRecordChoice } from "../messages/selection-query.ts";
import { PAGE_WAIT_MS } from "../messages/topic-bounds.ts";
import { BadRequest } from "../../changes/input/checks.ts";
import { NOT_APPLIED } from "../shared/conditions.ts";
import type { SearchProgress } from "../shared/search-api.ts";
import type { ConsoleState } from "../state/console-state.ts";

export function searchRoutes(app: Hono, state: ConsoleState): void {
  const { cluster } = state.kafka;
  app.get("/api/topics/:name/histogram", async (context) => {
    const query = queryOf(context, ["from", "to", "partition"]);
    const range = rangeOf(
      context.req.param("name"),
      readRecordChoice(query, conditionsOf(context)),
    );
    if (range.from.kind === "offset" || range.until.kind === "offset")
      throw new BadRequest("A histogram shows times, and not offsets.", "Use time:MILLISECONDS.");
    return context.json(await histogramOf(cluster, range, context.req.raw.signal));
  });

  app.get("/api/topics/:name/count", (context) => {
    const request = countRequestOf(context, context.req.param("name"));
    const own = request.withUncommitted ? ["The count leaves out open and aborted records."] : [];
    return answer(context, state, async (options) => {
      const counted = await countRecords(cluster, { ...request, withUncommitted: false }, options);
      return { ...counted, notes: [...own, ...counted.notes] };
    });
  });

  app.get("/api/topics/:name/search", (context) => {
    const request = countRequestOf(context, context.req.param("name"));
    const bars = readBars(context.req.query("bars"));
    return answer(context, state, (options) => search(cluster, request, { ...options, bars }));
  });
}

/** Answers a question in its turn: with JSON, or with events that report the progress. */
export async function answer(
  context: Context,
  { kafka, reader, streams }: ConsoleState,
  ask: (options: AnswerOptions) => Promise<object>,
): Promise<Response> {
  const { clock } = kafka.cluster.platform;
  const run = (ended: AbortSignal, report: (progress: SearchProgress | number) => void) =>
    searchInTurn(clock, ended, (signal, onSize) =>
      ask({
        decoder: reader.decoder(),
        transactionWaitMs: PAGE_WAIT_MS,
        signal,
        onProgress({ read, total }, found) {
          onSize(total);
          report(found ?? read / total);
        },
      }),
    );
  if (context.req.header("accept") !== "text/event-stream")
    return context.json(await run(context.req.raw.signal, () => undefined));
  const out = streams.open();
  return out.events(() =>
    run(out.signal, progressReporter(clock, out)).then(
      (found) => out.send("done", found),
      (thrown: unknown) => out.send("problem", problemOf(thrown).body),
    ),
  );
}

function countRequestOf(context: Context, topic: string): CountRequest {
  const query = queryOf(context, undefined, ["by", "sum", "bars"]);
  const conditions = conditionsOf(context);
  for (const condition of conditions) {
    const reason = NOT_APPLIED.count[condition.name];
    const message = `a count cannot apply the condition "${condition.name}"`;
    if (reason !== undefined) throw selectionRefusal(message, reason, condition);
  }
  const choice = readRecordChoice(query, conditions);
  const [by, sum] = [query["by"], query["sum"]].map((text) =>
    text ? parseField(text) : undefined,
  );
  return { ...choice, ...rangeOf(topic, choice), by, sum };
}

function readBars(text = ""): Bars {
  if (text === "") return { fromMs: 0, stepMs: 1, count: 0 };
  const [, fromMs = 0, stepMs = 0, count = 0] =
    /^(\d{1,16}),(\d{1,16}),(\d+)$/.exec(text)?.map(Number) ?? [];
  if (stepMs > 0 && count <= BARS_MAX) return { fromMs, stepMs, count };
  const remedy = `Use FROM_MS,STEP_MS,NUMBER with at most ${BARS_MAX} bars.`;
  throw new BadRequest(`"${text}" does not describe bars.`, remedy);
}
