import { POLL_END_HEADER, POLL_HEADER } from "../../shared/poll-api.ts";
import { refusal } from "./api.ts";

const PAUSE_MS = 150;

/** Yields the parts of a long response without keeping a connection. Throws an `ApiError` if the server refuses it. `signal` also stops the server's work. */
export async function* poll(
  path: string,
  accept: string,
  signal: AbortSignal | null = null,
): AsyncGenerator<string> {
  const id = crypto.getRandomValues(new Uint32Array(4)).join("-");
  let hasMore = false;
  try {
    for (;;) {
      // With its cache, Chromium lets a second request for the same address wait for the first one.
      const headers = { accept, [POLL_HEADER]: id };
      const response = await fetch(path, { headers, signal, cache: "no-store" });
      hasMore = response.headers.has(POLL_HEADER);
      if (!response.ok) throw await refusal(response);
      yield await response.text();
      if (!hasMore) return;
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  } finally {
    if (hasMore) fetch(path, { headers: { [POLL_END_HEADER]: id } }).catch(() => undefined);
  }
}
