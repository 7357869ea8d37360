import { POLL_END_HEADER, POLL_HEADER } from "../../shared/poll-api.ts";
import { refusal, send } from "./api.ts";

/**
 * Yields the parts of a long response. Each request is short, so the browser's other requests get their turn. Throws an `ApiError` if
 * the server refuses it. `signal` also stops the server's work.
 */
export async function* poll(
  path: string,
  accept: string,
  signal: AbortSignal | null = null,
): AsyncGenerator<string> {
  const headers = { accept, [POLL_HEADER]: crypto.getRandomValues(new Uint32Array(4)).join("-") };
  let hasMore = false;
  try {
    do {
      // With its cache, Chromium lets a second request for the same address wait for the first one.
      const response = await send(path, { headers, signal, cache: "no-store" });
      hasMore = response.headers.has(POLL_HEADER);
      if (!response.ok) throw await refusal(response);
      yield await response.text();
    } while (hasMore);
  } finally {
    const ending = { headers: { [POLL_END_HEADER]: headers[POLL_HEADER] } };
    if (hasMore) fetch(path, ending).catch(() => undefined);
  }
}

/** Like {@link poll}, for a response that is one JSON value. */
export async function pollJson<T>(path: string, signal?: AbortSignal): Promise<T> {
  let text = "";
  for await (const part of poll(path, "application/json", signal)) text += part;
  return JSON.parse(text) as T;
}
