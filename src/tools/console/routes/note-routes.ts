import type { Hono } from "hono";
import { readBody } from "../http/request.ts";
import { wholeIn } from "../../changes/input/checks.ts";
import type { TopicNoteChange } from "../shared/topic-note.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { respondToAction } from "../http/respond.ts";

const CALL_MAX_MS = 10_000;

/** Descriptions and labels of topics, for users who may describe the topic. */
export function noteRoutes(app: Hono, state: ConsoleState): void {
  const { kafka, notes } = state;
  const bounds = { timeoutMs: CALL_MAX_MS };

  app.get("/api/topics/:name/note", async (context) => {
    const { name } = await kafka.admin.describeTopic(context.req.param("name"), bounds);
    await state.firstSample();
    return context.json(await notes.get(name));
  });

  app.put("/api/topics/:name/note", async (context) => {
    const change = await readBody<TopicNoteChange>(context, "description", "labels", "noteOffset");
    wholeIn(change.noteOffset, -1, Number.MAX_SAFE_INTEGER, "The noteOffset");
    const { name } = await kafka.admin.describeTopic(context.req.param("name"), bounds);
    const set = (isDry: boolean): Promise<object> =>
      notes.set(name, change, isDry).then(() => notes.get(name));
    return respondToAction(context, {
      check: () => set(true),
      perform: async () => context.json(await set(false)),
    });
  });
}
