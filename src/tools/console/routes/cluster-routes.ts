import type { Hono } from "hono";
import { messageOf } from "../../../common/core/errors.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { conditionsOf } from "../messages/selection-query.ts";
import { Tail } from "../messages/tail.ts";
import type { TailEvents } from "../shared/message-api.ts";
import { configRoutes } from "./config-routes.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { eventText, type EventStream } from "../http/event-stream.ts";
import type { LiveListener } from "../state/live.ts";
import { problem } from "../http/guard.ts";
import { requestFigures } from "../metrics/request-figures.ts";
import { problemOf } from "../http/problem.ts";

/** Without other events, a comment line is sent this often, to detect a dead connection. */
const KEEP_ALIVE_MS = 15_000;
/** Events that may wait for a slow page. Beyond that the stream ends, and the page reconnects and gets the full state. */
const PENDING_MAX = 64;
const TAIL_RETRY_MS = 3000;

export function clusterRoutes(app: Hono, state: ConsoleState): void {
  app.get("/api/cluster", async (context) => context.json(await state.cluster()));

  app.get("/api/live", async (context) => {
    // A sample of the recording may have old warnings, and lacks the figures that only pages need.
    if (state.live.isAnswered) await state.firstSample();
    const { tail, flow, ...query } = context.req.query();
    const lastEventId = context.req.header("last-event-id");
    return follow(
      state,
      (listener) => {
        const unlisten = state.live.listen(listener);
        const unlistenFlow = flow === "1" ? state.live.listenToFlow(listener) : undefined;
        if (flow === "1" && state.view.sample.atMs > 0)
          listener(eventText("flow", state.figures.flow()));
        return () => {
          unlisten();
          unlistenFlow?.();
        };
      },
      tail === undefined
        ? undefined
        : (out, signal) =>
            keepTail(
              state,
              () => new Tail(state, tail, query, conditionsOf(context), lastEventId),
              out,
              signal,
            ),
    );
  });

  app.get("/api/requests", async (context) => {
    const { insight, observed } = state;
    if (insight === undefined) {
      const message = "This broker does not report its requests.";
      return problem(context, 404, { code: "NOT_FOUND", message });
    }
    await insight.refresh("page");
    return context.json(
      requestFigures(insight, observed, state.kafka.cluster.platform.clock.nowMs()),
    );
  });

  configRoutes(app, state.kafka, "broker");
}

/** Sends the new messages of a topic. After a failure it sends a `problem` event and continues where it was. */
async function keepTail(
  state: ConsoleState,
  create: () => Tail,
  out: EventStream,
  signal: AbortSignal,
): Promise<void> {
  const { clock } = state.kafka.cluster.platform;
  let tail: Tail | undefined;
  while (!signal.aborted) {
    try {
      tail ??= create();
      const send = await tail.open();
      await send(out, signal);
    } catch (thrown) {
      if (signal.aborted) return;
      const { code: _code, ...problem } = problemOf(thrown).body;
      const event = { ...problem, message: messageOf(thrown) };
      await out.send("problem", event satisfies TailEvents["problem"]);
    }
    if (!signal.aborted) await sleep(clock, TAIL_RETRY_MS, signal);
  }
}

/** Sends the events of a listener until the page closes the connection, and those that `also` sends. */
function follow(
  state: ConsoleState,
  listen: (listener: LiveListener) => () => void,
  also?: (out: EventStream, signal: AbortSignal) => Promise<void>,
): Response {
  const out = state.streams.open();
  const unwatch = state.watch();
  return out.events(async () => {
    const pending: string[] = [];
    let wake: (() => void) | undefined;
    let isSlow = false;
    const unlisten = listen((text) => {
      isSlow ||= pending.length >= PENDING_MAX;
      if (!isSlow) pending.push(text);
      wake?.();
    });
    for (const signal of [out.signal, state.closed]) {
      signal.addEventListener("abort", () => wake?.(), { once: true });
    }
    const { clock } = state.kafka.cluster.platform;
    const ended = new AbortController();
    const others = also?.(out, AbortSignal.any([out.signal, ended.signal]));
    try {
      while (!out.signal.aborted && !state.closed.aborted && !isSlow) {
        const text = pending.shift();
        if (text !== undefined) {
          await out.write(text);
          continue;
        }
        await new Promise<void>((resolve) => {
          const timer = clock.setTimer(KEEP_ALIVE_MS, resolve);
          wake = () => {
            timer.cancel();
            resolve();
          };
        });
        wake = undefined;
        if (pending.length === 0) await out.write(": keep-alive\n\n");
      }
    } finally {
      unlisten();
      unwatch();
      ended.abort();
      await others;
    }
  });
}
