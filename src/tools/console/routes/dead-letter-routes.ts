import type { Context, Hono } from "hono";
import {
  actOnDeadLetters,
  type LetterAction,
  type RerunOptions,
} from "../../../libraries/client/admin/dead-letters/act-on-letters.ts";
import { letterChanges, type LetterChoice } from "../../changes/declared/dead-letters.ts";
import { planLetterAction } from "../../changes/groups/dead-letters.ts";
import { BadRequest } from "../../changes/input/checks.ts";
import { warningsOf } from "../../changes/plan.ts";
import { afterChanges } from "../audit/change-outcome.ts";
import { listCauses } from "../groups/dead-letters.ts";
import { progressReporter } from "../http/event-stream.ts";
import { problemOf } from "../http/problem.ts";
import { respondWithProgress, type LongChange } from "../http/progress.ts";
import { respondToAction, serve } from "../http/respond.ts";
import { HIDDEN_ERROR } from "../messages/masks.ts";
import type { LetterProgress, ListProgress } from "../shared/dead-letter-api.ts";
import { warned } from "../shared/warned.ts";
import type { ConsoleState } from "../state/console-state.ts";

export function deadLetterRoutes(app: Hono, state: ConsoleState): void {
  app.get("/api/groups/:name/dead-letters", (context) =>
    list(context, state, { group: context.req.param("name") }),
  );
  app.get("/api/topics/:name/dead-letters", (context) =>
    list(context, state, { topic: context.req.param("name") }),
  );
  for (const action of ["rerun", "discard"] as const)
    serve(app, letterChanges[action], (input, context) => act(context, state, action, input));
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

function act(
  context: Context,
  state: ConsoleState,
  action: LetterAction["action"],
  { name: group, ...choice }: LetterChoice,
): Promise<Response> {
  if ([choice.all, choice.cause, choice.record].filter(Boolean).length !== 1)
    throw new BadRequest(
      "It is not clear which dead letters are meant.",
      'Give exactly one of "all": true, "cause" and "record".',
    );
  const what = { action, group };
  return respondToAction(context, {
    async check() {
      const { signal } = context.req.raw;
      const plan = await planLetterAction(state.kafka.cluster, what, { ...choice, signal });
      const { counted } = plan;
      const messages =
        state.masks === undefined || counted.letters === 0
          ? counted.messages
          : [{ message: HIDDEN_ERROR, letters: counted.letters }];
      return { ...counted, messages, ...warned(warningsOf(plan)) };
    },
    perform(shown) {
      const before = choice.before ?? shown?.ends;
      return respondWithProgress(context, state, changeOf(state, what, { ...choice, before }));
    },
  });
}

/** A stop takes effect between two transactions. */
function changeOf(
  { kafka }: ConsoleState,
  what: LetterAction,
  choice: RerunOptions,
): LongChange<LetterProgress> {
  return async (signal, report) => {
    let progress: LetterProgress = { letters: 0, shortened: 0, tooLarge: 0, share: 0, done: false };
    try {
      const { letters, shortened, tooLarge, superseded } = await actOnDeadLetters(
        kafka.cluster,
        what,
        {
          ...choice,
          signal,
          onProgress: (now) => report((progress = { ...now, done: false })),
        },
      );
      return { last: { letters, shortened, tooLarge, superseded, share: 1, done: true } };
    } catch (thrown) {
      const last = { ...progress, done: true };
      if (signal.aborted) return { last: { ...last, isStopped: true } };
      const error = afterChanges(progress.letters, thrown);
      return { last: { ...last, problem: problemOf(error).body }, error };
    }
  };
}
