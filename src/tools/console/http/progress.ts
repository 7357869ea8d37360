import type { Context } from "hono";
import { continuing } from "../audit/change-outcome.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { progressReporter } from "./event-stream.ts";
import { repeatWith } from "./shown-plans.ts";

/** Makes a change, and never rejects. `error` is for the audit log, because the last event has its own form of it. */
export type LongChange<Progress> = (
  signal: AbortSignal,
  report: (progress: Progress) => void,
) => Promise<{ readonly last: Progress; readonly error?: unknown }>;

/**
 * Responds with the `progress` events of a change. Closing the connection stops it. A confirmation that is sent again gets the
 * last event of the first one. With `?stop=true` it stops the change first, or keeps it from beginning.
 */
export function respondWithProgress<Progress>(
  context: Context,
  { kafka, streams }: ConsoleState,
  change: LongChange<Progress>,
): Response {
  const out = streams.open();
  const stop = new AbortController();
  const obeyStop = ({ req }: Context): void => {
    if (req.query("stop") === "true") stop.abort();
  };
  obeyStop(context);
  const signal = AbortSignal.any([out.signal, stop.signal]);
  const ending = change(signal, progressReporter(kafka.cluster.platform.clock, out));
  const errors = ending.then(({ error }) => error);
  continuing(context, signal, errors);
  const sendLast = (stream = streams.open()): Response =>
    stream.events(async () => stream.send("progress", (await ending).last));
  repeatWith(context, (repetition) => {
    obeyStop(repetition);
    return sendLast();
  });
  return sendLast(out);
}
