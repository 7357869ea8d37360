import { createParser } from "eventsource-parser";
import { refusal } from "./api.ts";
import { poll } from "./polling.ts";

type TakeEvent = (kind: string, data: unknown) => void;

/**
 * Sends a request that is answered with events, and passes each event to `take`. Throws an `ApiError` if the server
 * refuses it. Aborting `signal` stops the operation on the server.
 */
export async function postForEvents(
  path: string,
  body: unknown,
  signal: AbortSignal | null,
  take: TakeEvent,
): Promise<void> {
  const response = await fetch(path, {
    method: "POST",
    headers: { "content-type": "application/json", accept: "text/event-stream" },
    body: JSON.stringify(body),
    signal,
  });
  if (!response.ok || response.body === null) throw await refusal(response);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  const add = eventReader(take);
  for (let read = await reader.read(); !read.done; read = await reader.read()) add(read.value);
}

/** Like {@link postForEvents}, for a long request that changes nothing. */
export async function getEvents(path: string, signal: AbortSignal, take: TakeEvent): Promise<void> {
  const add = eventReader(take);
  for await (const text of poll(path, "text/event-stream", signal)) add(text);
}

/** Returns a function that takes the text of events piece by piece. */
function eventReader(take: TakeEvent): (text: string) => void {
  const parser = createParser({ onEvent: ({ event = "", data }) => take(event, JSON.parse(data)) });
  return (text) => parser.feed(text);
}
