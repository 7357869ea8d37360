import type { Hono } from "hono";
import { parseField } from "../../selection/field.ts";
import { selectionRefusal } from "../../selection/refusal.ts";
import { progressReporter } from "../http/event-stream.ts";
import { problemOf } from "../http/problem.ts";
import { BARS_MAX, histogramOf } from "../messages/histogram.ts";
import { search, type Bars } from "../messages/search.ts";
import { conditionsOf, queryOf, rangeOf, readRecordChoice } from "../messages/selection-query.ts";
import { BadRequest } from "../shared/checks.ts";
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

  app.get("/api/topics/:name/search", async (context) => {
    const query = queryOf(context, undefined, ["by", "sum", "bars"]);
    const conditions = conditionsOf(context);
    for (const condition of conditions) {
      const reason = NOT_APPLIED.count[condition.name];
      if (reason !== undefined)
        throw selectionRefusal(
          `a count cannot apply the condition "${condition.name}"`,
          reason,
          condition,
        );
    }
    const choice = readRecordChoice(query, conditions);
    const [by, sum] = [query["by"], query["sum"]].map((text) =>
      text ? parseField(text) : undefined,
    );
    const request = { ...choice, ...rangeOf(context.req.param("name"), choice), by, sum };
    const options = { decoder: state.reader.decoder(), bars: readBars(query["bars"]) };
    if (context.req.header("accept") !== "text/event-stream")
      return context.json(
        await search(cluster, request, { ...options, signal: context.req.raw.signal }),
      );
    const out = state.streams.open();
    const report = progressReporter<SearchProgress>(cluster.platform.clock, out);
    return out.events(() =>
      search(cluster, request, { ...options, signal: out.signal, report }).then(
        (answer) => out.send("done", answer),
        (thrown: unknown) => out.send("problem", problemOf(thrown).body),
      ),
    );
  });
}

function readBars(text = ""): Bars {
  if (text === "") return { fromMs: 0, stepMs: 1, count: 0 };
  const [, fromMs = 0, stepMs = 0, count = 0] =
    /^(\d{1,16}),(\d{1,16}),(\d+)$/.exec(text)?.map(Number) ?? [];
  if (stepMs > 0 && count <= BARS_MAX) return { fromMs, stepMs, count };
  const remedy = `Use FROM_MS,STEP_MS,NUMBER with at most ${BARS_MAX} bars.`;
  throw new BadRequest(`"${text}" does not describe bars.`, remedy);
}
