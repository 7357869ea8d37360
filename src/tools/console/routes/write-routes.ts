/** The routes that write records. */
import type { Context, Hono } from "hono";
import { afterChanges } from "../audit/change-outcome.ts";
import { problemOf } from "../http/problem.ts";
import { respondWithProgress } from "../http/progress.ts";
import { readBody } from "../http/request.ts";
import { respondToAction } from "../http/respond.ts";
import { checkCopyStaysHidden } from "../messages/check-copy.ts";
import { planProduce, produce } from "../messages/produce.ts";
import { checkReplayPlan, planReplay, replay } from "../messages/replay.ts";
import { refuseUnusedChoices } from "../messages/selection-query.ts";
import { lastProgress, textOf, type Write } from "../messages/writes.ts";
import type { ProduceRequest, WriteProgress } from "../shared/message-api.ts";
import { replayRequest } from "../shared/replay-api.ts";
import type { ConsoleState } from "../state/console-state.ts";

export function writeRoutes(app: Hono, state: ConsoleState): void {
  app.post("/api/topics/:name/messages", async (context) => {
    const request = await readBody<ProduceRequest>(context, "key", "value");
    const name = context.req.param("name");
    const write = produce(state, name, request);
    const isStream = context.req.header("accept") === "text/event-stream";
    return respondToAction(context, {
      check: () => planProduce(state, name, request),
      perform: () => (isStream ? stream(context, state, write) : answer(context, write)),
    });
  });

  app.post("/api/topics/:name/replay", async (context) => {
    const body = await readBody(context);
    const request = replayRequest(body);
    const source = context.req.param("name");
    refuseUnusedChoices(context.req.query(), []);
    refuseUnusedChoices(body, ["from", "to", "partition", "offsets"]);
    checkCopyStaysHidden(state.masks, { source, target: request.target });
    return respondToAction(context, {
      check: () => planReplay(state, source, request, context.req.raw.signal),
      async perform(shown) {
        // Once the stream has begun, its status cannot change.
        if (shown !== undefined && context.req.query("stop") !== "true")
          await checkReplayPlan(state, source, { ...request, ...shown }, context.req.raw.signal);
        return stream(context, state, replay(state, source, request, shown));
      },
    });
  });
}

/** Responds once, after the last record. */
async function answer(context: Context, write: Write): Promise<Response> {
  const result = await write(context.req.raw.signal, () => undefined);
  const { count, last, error } = result;
  if (error === undefined)
    return context.json({ partition: last?.partition ?? 0, offset: last?.offset ?? -1, count });
  if (count === 0) throw error;
  const { status, body } = problemOf(error);
  const { error: message, rest } = lastProgress(result);
  // The audit log finds the partial change here.
  context.error = error instanceof Error ? afterChanges(count, error) : undefined;
  return context.json({ code: body.code, message, count, rest }, status);
}

function stream(context: Context, state: ConsoleState, write: Write): Response {
  return respondWithProgress<WriteProgress>(context, state, async (signal, report) => {
    try {
      const result = await write(signal, report);
      return { last: lastProgress(result), error: afterChanges(result.count, result.error) };
    } catch (error) {
      const last = { copied: 0, total: 0, done: true };
      if (signal.aborted) return { last: { ...last, error: "It was stopped before it began." } };
      return { last: { ...last, error: textOf(error) }, error };
    }
  });
}
