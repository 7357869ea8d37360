import type { Context, Hono } from "hono";
import { countRecords, type QuestionOptions } from "../../selection/count-records.ts";
import { parseField } from "../../selection/field.ts";
import { progressReporter } from "../http/event-stream.ts";
import { problemOf } from "../http/problem.ts";
import {
  conditionsOf,
  queryOf,
  readRecordChoice,
  selectionOf,
} from "../messages/selection-query.ts";
import type { CountAnswer } from "../shared/question-api.ts";
import { PAGE_WAIT_MS } from "../messages/topic-bounds.ts";
import type { ConsoleState } from "../state/console-state.ts";

export function questionRoutes(app: Hono, state: ConsoleState): void {
  const { cluster } = state.kafka;
  app.get("/api/topics/:name/count", (context) => {
    const query = queryOf(context);
    const choice = readRecordChoice(query, conditionsOf(context));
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
}

/** Answers with JSON, or with events that report the progress. */
export async function answer(
  context: Context,
  state: ConsoleState,
  ask: (options: QuestionOptions) => Promise<object>,
): Promise<Response> {
  const common = { decoder: state.reader.decoder(), transactionWaitMs: PAGE_WAIT_MS };
  if (context.req.header("accept") !== "text/event-stream")
    return context.json(await ask({ ...common, signal: context.req.raw.signal }));
  const out = state.streams.open();
  const report = progressReporter<number>(state.kafka.cluster.platform.clock, out);
  return out.events(() =>
    ask({
      ...common,
      signal: out.signal,
      onProgress: ({ read, total }) => report(read / total),
    }).then(
      (found) => out.send("done", found),
      (thrown: unknown) => out.send("problem", problemOf(thrown).body),
    ),
  );
}
