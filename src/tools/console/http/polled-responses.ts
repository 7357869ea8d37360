import type { Hono, MiddlewareHandler } from "hono";
import { setDeadline, type Clock, type Timer } from "../../../common/platform/clock.ts";
import { POLL_END_HEADER, POLL_HEADER } from "../shared/poll-api.ts";

/** How long a request waits for more of the response. Most searches end within this time, and need only one request. */
const WAIT_MS = 100;
/** A search stops if its page has not asked for this long. */
const ABANDONED_MS = 10_000;
const PART_BYTES_MAX = 1024 * 1024;

/** Sends the long responses of `app` in parts, as `shared/poll-api.ts` describes. An unknown id begins the response, so any console of a cluster can answer. */
export function pollResponses(app: Hono, clock: Clock): MiddlewareHandler {
  const waiting = new Map<string, { readonly search: PolledResponse; readonly timer: Timer }>();
  return async (context, next) => {
    const { req } = context;
    const endedId = req.header(POLL_END_HEADER);
    const id = endedId ?? req.header(POLL_HEADER);
    if (id === undefined || req.method !== "GET") return next();
    const key = `${id} ${req.url}`;
    const known = waiting.get(key);
    waiting.delete(key);
    known?.timer.cancel();
    if (endedId !== undefined) {
      known?.search.cancel();
      return context.body(null, 204);
    }
    const headers = { accept: req.header("accept") ?? "" };
    const search =
      known?.search ??
      new PolledResponse(async (signal) =>
        app.fetch(new Request(req.url, { headers, signal }), context.env),
      );
    const part = await search.nextPart(clock);
    if (!part.headers.has(POLL_HEADER)) return part;
    const timer = setDeadline(clock, req.raw.signal.aborted ? 0 : ABANDONED_MS, () => {
      waiting.delete(key);
      search.cancel();
    });
    waiting.set(key, { search, timer });
    return part;
  };
}

class PolledResponse {
  readonly #abort = new AbortController();
  readonly #response: Promise<Response>;
  #reader: ReadableStreamDefaultReader<Uint8Array> | undefined;
  /** A read that has outlasted its request. */
  #reading: ReturnType<ReadableStreamDefaultReader<Uint8Array>["read"]> | undefined;

  constructor(begin: (signal: AbortSignal) => Promise<Response>) {
    this.#response = begin(this.#abort.signal);
  }

  async nextPart(clock: Clock): Promise<Response> {
    const waited = Promise.withResolvers<undefined>();
    const timer = clock.setTimer(WAIT_MS, () => waited.resolve(undefined));
    try {
      const response = await Promise.race([this.#response, waited.promise]);
      if (response === undefined) return partOf([], false);
      // JSON is complete when it begins, and so is each refusal.
      const isJson = response.headers.get("content-type")?.startsWith("application/json") === true;
      if (isJson || response.body === null) return response;
      return await this.#read((this.#reader ??= response.body.getReader()), waited.promise);
    } finally {
      timer.cancel();
    }
  }

  cancel(): void {
    this.#abort.abort();
    void this.#response.then(({ body }) => (this.#reader ?? body)?.cancel());
  }

  async #read(
    reader: ReadableStreamDefaultReader<Uint8Array>,
    waited: Promise<undefined>,
  ): Promise<Response> {
    const chunks: Uint8Array[] = [];
    for (let sizeBytes = 0; sizeBytes < PART_BYTES_MAX;) {
      const read = await Promise.race([(this.#reading ??= reader.read()), waited]);
      if (read === undefined) break;
      this.#reading = undefined;
      if (read.done) return partOf(chunks, true);
      chunks.push(read.value);
      sizeBytes += read.value.length;
    }
    return partOf(chunks, false);
  }
}

function partOf(chunks: readonly Uint8Array[], isLast: boolean): Response {
  const more = isLast ? {} : { [POLL_HEADER]: "more" };
  return new Response(Buffer.concat(chunks), {
    headers: { "content-type": "text/plain", ...more },
  });
}
