import type { MiddlewareHandler } from "hono";
import { setDeadline, type Clock, type Timer } from "../../../common/platform/clock.ts";
import { POLL_END_HEADER, POLL_HEADER } from "../shared/poll-api.ts";

/** How long a request waits for more of the body. Most searches end within this time, and need only one request. */
const WAIT_MS = 100;
/** A search stops if its page has not asked for this long. */
const ABANDONED_MS = 10_000;
const PART_BYTES_MAX = 1024 * 1024;

/** Sends a long response in parts, as `shared/poll-api.ts` describes. An unknown id begins the response, so any console of a cluster can answer. */
export function pollResponses(clock: Clock): MiddlewareHandler {
  const waiting = new Map<string, { readonly body: PolledBody; readonly timer: Timer }>();
  return async (context, next) => {
    const { req } = context;
    const endedId = req.header(POLL_END_HEADER);
    const id = endedId ?? req.header(POLL_HEADER);
    if (id === undefined || req.method !== "GET") return next();
    const key = `${id} ${req.url}`;
    let { body, timer } = waiting.get(key) ?? {};
    waiting.delete(key);
    timer?.cancel();
    if (endedId !== undefined) {
      body?.cancel();
      return context.body(null, 204);
    }
    if (body === undefined) {
      await next();
      if (!context.res.ok || context.res.body === null) return undefined;
      body = new PolledBody(context.res.body);
    }
    const { bytes, isLast } = await body.nextPart(clock);
    const more = isLast ? {} : { [POLL_HEADER]: "more" };
    context.res = new Response(bytes, { headers: { "content-type": "text/plain", ...more } });
    if (isLast || req.raw.signal.aborted) return body.cancel();
    timer = setDeadline(clock, ABANDONED_MS, () => {
      waiting.delete(key);
      body.cancel();
    });
    return void waiting.set(key, { body, timer });
  };
}

class PolledBody {
  readonly #reader: ReadableStreamDefaultReader<Uint8Array>;
  /** A read that has outlasted its request. */
  #reading: ReturnType<ReadableStreamDefaultReader<Uint8Array>["read"]> | undefined;

  constructor(body: ReadableStream<Uint8Array>) {
    this.#reader = body.getReader();
  }

  async nextPart(clock: Clock): Promise<{ readonly bytes: Buffer; readonly isLast: boolean }> {
    const waited = Promise.withResolvers<undefined>();
    const timer = clock.setTimer(WAIT_MS, () => waited.resolve(undefined));
    const chunks: Uint8Array[] = [];
    let isLast = false;
    for (let sizeBytes = 0; !isLast && sizeBytes < PART_BYTES_MAX;) {
      const read = await Promise.race([(this.#reading ??= this.#reader.read()), waited.promise]);
      if (read === undefined) break;
      this.#reading = undefined;
      isLast = read.done;
      if (read.value !== undefined) chunks.push(read.value);
      sizeBytes += read.value?.length ?? 0;
    }
    timer.cancel();
    return { bytes: Buffer.concat(chunks), isLast };
  }

  /** This aborts the signal of the search. */
  cancel(): undefined {
    void this.#reader.cancel();
  }
}
