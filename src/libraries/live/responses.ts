/** Connects a viewer to the response of a web framework. */
import { Readable } from "node:stream";
import { duration } from "../client/options/kinds.ts";
import { declareOptions } from "../client/options/options.ts";
import { helloFrame } from "./frames.ts";
import type { LiveSelections } from "./selection.ts";
import { digestOfPage, isClosed, pageOf, Viewer, type Page } from "./viewer.ts";
import { closingOf, currentServer, type WebServer } from "./web-servers.ts";

/** Compression and nginx would hold frames back, and a shared cache would give them to another user. */
const HEADERS = {
  "cache-control": "no-store, no-transform",
  "x-accel-buffering": "no",
};
const CLOSED_HEADERS = { "cache-control": "no-store", "retry-after": "1" };
/** A connection that is kept alive would delay `server.close()`, and bring the page back to the closing server. */
const HTTP1_HEADERS = { connection: "close" };
/** Without a tag, `etag()` of Hono 4 waits for the end of the body to compute one. */
const ETAG = { etag: 'W/"live"' };
/** The bytes that may wait in a web stream. */
const QUEUE_BYTES = 64 * 1024;
/** Frameworks log this error, and a stack would say nothing. */
const STALLED = Object.assign(new Error("a browser has stopped reading its live views"), {
  stack: "",
});
const HTTP2_CANCEL = 8;

/** The options of {@link sendLive} and {@link liveResponse}. */
export interface LiveStreamOptions {
  /** The stream ends within this time, so that the route checks its user again. From one second to the default of five minutes. */
  readonly recheckMs?: number | undefined;
}

const streamOptions = declareOptions({
  recheckMs: duration({ min: 1_000, max: 300_000 }).or(300_000),
});

/** The response of Node's `http` or `http2`, or of Express. */
export interface LiveServerResponse {
  readonly req: { readonly method?: string | undefined; readonly httpVersionMajor: number };
  readonly destroyed?: boolean;
  readonly stream?: { readonly destroyed: boolean; close(code: number): void; end(): unknown };
  readonly socket?: { readonly destroyed: boolean; destroySoon?(): void } | null;
  readonly writableLength: number;
  writeHead(status: number, headers: Record<string, string>): unknown;
  removeHeader(name: string): void;
  write(chunk: Uint8Array): boolean;
  end(chunk?: never): unknown;
  destroy(): unknown;
  on(event: "close" | "drain" | "pipe", listener: () => void): unknown;
}

/** The `reply` of Fastify. */
export interface LiveReply {
  readonly raw: LiveServerResponse;
  code(status: number): unknown;
  headers(headers: Record<string, string>): unknown;
  send(payload?: never): unknown;
  hijack(): unknown;
}

/**
 * Answers a request with a stream of the selected rows, which `watchLive` reads. It keeps the headers that were set before.
 * The stream ends within `recheckMs`, or at once if nothing is selected, and the page then requests it again. It also ends when the server closes. A closed view answers with status 503.
 *
 * @param response The response of Node's `http` or `http2` or of Express, or the `reply` of Fastify.
 * @throws KafkaError `INVALID_ARGUMENT` if `selections` has anything but selections
 */
export function sendLive(
  response: LiveServerResponse | LiveReply,
  selections: LiveSelections,
  options: LiveStreamOptions = {},
): void {
  const { recheckMs } = streamOptions.read(options);
  const page = pageOf(selections);
  const raw = "hijack" in response ? response.raw : response;
  // Such a response has already emitted "close".
  const hasLeft = raw.destroyed === true || raw.stream?.destroyed === true;
  const status = isClosed(page) ? 503 : 200;
  const hasBody = status === 200 && !hasLeft && raw.req.method !== "HEAD";
  const headers: Record<string, string> = status === 200 ? headersOf(page) : { ...CLOSED_HEADERS };
  if (raw.req.httpVersionMajor === 1) {
    Object.assign(headers, HTTP1_HEADERS);
    // Then the body needs no chunks, and a frame is one write instead of four.
    if (hasBody) raw.removeHeader("transfer-encoding");
  }
  const noViews = hasBody && page.length === 0 ? helloFrame(0, []) : undefined;
  if ("hijack" in response) {
    response.code(status);
    response.headers(headers);
    sendOnce(response, hasBody ? (noViews ?? readableOf(page, raw, recheckMs)) : undefined);
    return;
  }
  response.writeHead(status, headers);
  if (hasBody && noViews === undefined) writeTo(response, page, recheckMs);
  else response.end(noViews as never);
}

/**
 * Like {@link sendLive}, for frameworks whose routes return a web `Response`, such as Hono. Fastify needs `sendLive`, because it does not
 * notice the end of a web stream while a socket is full.
 *
 * @throws KafkaError `INVALID_ARGUMENT` if `selections` has anything but selections
 */
export function liveResponse(
  selections: LiveSelections,
  options: LiveStreamOptions = {},
): Response {
  const { recheckMs } = streamOptions.read(options);
  const page = pageOf(selections);
  const server = currentServer();
  const common = { ...ETAG, ...(server !== undefined && HTTP1_HEADERS) };
  if (isClosed(page))
    return new Response(null, { status: 503, headers: { ...CLOSED_HEADERS, ...common } });
  const headers = { ...headersOf(page), ...common };
  if (page.length === 0) return new Response(String(helloFrame(0, [])), { headers });
  const isServerClosing = closingOf(server);
  let viewer: Viewer | undefined;
  const body = new ReadableStream<Uint8Array>(
    {
      // The viewer begins with the first read, because a framework drops the body of a HEAD request without cancelling it.
      pull(controller) {
        viewer?.drained();
        viewer ??= new Viewer(
          {
            write(frame) {
              controller.enqueue(frame);
              return controller.desiredSize! > -QUEUE_BYTES;
            },
            end() {
              if (controller.desiredSize === 0) controller.close();
              else controller.error(STALLED);
            },
            isServerClosing,
          },
          page,
          recheckMs,
        );
      },
      cancel: () => viewer?.left(),
    },
    { highWaterMark: 0, size: (frame) => frame.byteLength },
  );
  return new Response(body, { headers });
}

/** With a `HEAD` request, a page learns whether its stream still has the right rows. Pages of other origins can read the type, but no header of our own. */
function headersOf(page: Page): Record<string, string> {
  const type = `text/event-stream; charset=utf-8; selection=${digestOfPage(page)}`;
  return { "content-type": type, ...HEADERS };
}

/** `send` runs the hooks of plugins, such as the one that sets cookies. They may be asynchronous. */
function sendOnce(reply: LiveReply, payload: Buffer | Readable | undefined): void {
  // `hijack` ends Fastify's `handlerTimeout`. Before the hooks have ended, it would make Fastify discard the payload.
  reply.raw.on("pipe", () => reply.hijack());
  const send = reply.send.bind(reply);
  send(payload as never);
  // Fastify sends again when an asynchronous route returns nothing. The error of a hook must still be sent.
  reply.send = (again) => (again === undefined ? reply : send(again));
}

function serverOf({ socket }: LiveServerResponse): WebServer | undefined {
  return (socket as { server?: WebServer | null } | null | undefined)?.server ?? undefined;
}

function writeTo(response: LiveServerResponse, page: Page, recheckMs: number): void {
  const viewer = new Viewer(
    {
      write: (frame) => response.write(frame),
      end: () => hangUp(response),
      isServerClosing: closingOf(serverOf(response)),
    },
    page,
    recheckMs,
  );
  // The program may end the response itself, as at a logout.
  response.end = () => {
    viewer.end();
    return response;
  };
  response.on("drain", () => viewer.drained());
  response.on("close", () => viewer.left());
}

/**
 * Ends the connection or the HTTP/2 stream below a response. express-session wraps `response.end` and saves the request's copy
 * of the session there, which would undo a logout that has happened since.
 */
function hangUp(response: LiveServerResponse): void {
  const { stream, socket, writableLength } = response;
  if (stream !== undefined) {
    // With HTTP/2, `destroy` would wait for the unsent bytes.
    if (writableLength > 0) stream.close(HTTP2_CANCEL);
    else stream.end();
  } else if (writableLength === 0 && socket?.destroySoon !== undefined) socket.destroySoon();
  else response.destroy();
}

function readableOf(page: Page, raw: LiveServerResponse, recheckMs: number): Readable {
  const isServerClosing = closingOf(serverOf(raw));
  let viewer: Viewer | undefined;
  const body: Readable = new Readable({
    read() {
      viewer?.drained();
      viewer ??= new Viewer(
        {
          write: (frame) => body.push(frame),
          end: () => hangUp(raw),
          isServerClosing,
        },
        page,
        recheckMs,
      );
    },
    destroy(error, done) {
      viewer?.left();
      done(error);
    },
  });
  raw.on("close", () => body.destroy());
  return body;
}
