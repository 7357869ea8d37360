import type { Context, Hono } from "hono";
import {
  actOnDeadLetters,
  type LetterAction,
} from "../../../libraries/client/admin/dead-letters/act-on-letters.ts";
import { afterChanges, continuing } from "../audit/change-outcome.ts";
import { listCauses, readChoice } from "../groups/dead-letters.ts";
import { isDryRun } from "../http/dry-run.ts";
import { progressReporter } from "../http/event-stream.ts";
import { problemOf } from "../http/problem.ts";
import { readBody } from "../http/request.ts";
import { HIDDEN_ERROR } from "../messages/masks.ts";
import type { LetterProgress, ListProgress } from "../shared/dead-letter-api.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { planLetterAction } from "../../changes/groups/dead-letters.ts";
import { respond } from "../http/respond.ts";

export function deadLetterRoutes(app: Hono, state: ConsoleState): void {
  app.get("/api/groups/:name/dead-letters", (context) =>
    list(context, state, { group: context.req.param("name") }),
  );
  app.get("/api/topics/:name/dead-letters", (context) =>
    list(context, state, { topic: context.req.param("name") }),
  );
  app.post("/api/groups/:name/dead-letters/rerun", (context) =>
    act(context, state, { action: "rerun", group: context.req.param("name") }),
  );
  app.post("/api/groups/:name/dead-letters/discard", (context) =>
    act(context, state, { action: "discard", group: context.req.param("name") }),
  );
}

/** A list reads whole topics, so it stops when its client leaves. */
async function list(
  context: Context,
  state: ConsoleState,
  source: { readonly group: string } | { readonly topic: string },
): Promise<Response> {
  if (context.req.query("progress") !== "true")
    return context.json(await listCauses(state, { ...source, signal: context.req.raw.signal }));
  const out = state.streams.open();
  const report = progressReporter<ListProgress>(state.kafka.cluster.platform.clock, out);
  return out.events(async () => {
    const onProgress = (share: number): void => report({ share });
    const last = await listCauses(state, { ...source, signal: out.signal, onProgress }).then(
      (found): ListProgress => ({ share: 1, list: found }),
      (thrown: unknown): ListProgress => ({ share: 1, problem: problemOf(thrown).body }),
    );
    await out.send("progress", last);
  });
}

/** Runs letters again or discards them. If the client leaves, the change stops between two transactions. */
async function act(context: Context, state: ConsoleState, what: LetterAction): Promise<Response> {
  const { cluster } = state.kafka;
  const choice = readChoice(await readBody<Record<string, unknown>>(context));
  if (isDryRun(context)) {
    const { signal } = context.req.raw;
    const plan = await planLetterAction(cluster, what, { ...choice, signal });
    const { counted } = plan;
    const messages =
      state.masks === undefined || counted.letters === 0
        ? counted.messages
        : [{ message: HIDDEN_ERROR, letters: counted.letters }];
    return respond(context, state.kafka, plan, { body: () => ({ ...counted, messages }) });
  }
  const out = state.streams.open();
  const { signal } = out;
  const report = progressReporter<LetterProgress>(cluster.platform.clock, out);
  let progress: LetterProgress = { letters: 0, shortened: 0, tooLarge: 0, share: 0, done: false };
  const run = async (): Promise<void> => {
    try {
      const { letters, shortened, tooLarge, superseded } = await actOnDeadLetters(cluster, what, {
        ...choice,
        signal,
        onProgress: (now) => report((progress = { ...now, done: false })),
      });
      progress = { letters, shortened, tooLarge, superseded, share: 1, done: true };
    } catch (thrown) {
      if (!signal.aborted) throw afterChanges(progress.letters, thrown);
    }
  };
  return out.events(async () => {
    try {
      await continuing(context, signal, run());
    } catch (thrown) {
      progress = { ...progress, done: true, problem: problemOf(thrown).body };
    }
    await out.send("progress", progress);
  });
}
