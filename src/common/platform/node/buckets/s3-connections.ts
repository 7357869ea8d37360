import { readFile } from "node:fs/promises";
import http from "node:http";
import https from "node:https";
import type { Writable } from "node:stream";
import { bufferFor, checkGetSize } from "../../object-store.ts";
import { untilAborted } from "../../waiting.ts";

/** A request fails if no byte moves for this long. */
const SILENCE_MS_MAX = 30_000;
/** Amazon closes idle connections after a few seconds. */
const AGENT_OPTIONS = { keepAlive: true, timeout: 4000, maxSockets: 64 };
const WRITE_BYTES_MAX = 128 * 1024;
const READ_BUFFER_BYTES = 256 * 1024;
/** Node's HTTP parser gives each piece of a body a buffer of its own. Other runtimes may not. */
const PARSER_COPIES = !("bun" in process.versions || "deno" in process.versions);

export interface SignedRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array | undefined;
}

export interface Exchange extends SignedRequest {
  readonly what: string;
  /** For the body of the answer, if it fits. */
  readonly into: Buffer | undefined;
  readonly signal: AbortSignal;
}

export interface S3Answer {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: Buffer;
}

/** Sends requests over connections that stay open. */
export class S3Connections {
  readonly #authorityFile: string | undefined;
  #agent: http.Agent | undefined;
  #isClosed = false;

  constructor(authorityFile: string | undefined) {
    this.#authorityFile = authorityFile;
  }

  /** The caller may use the buffer of the body again as soon as this settles. */
  async exchange({ what, method, url, headers, body, into, signal }: Exchange): Promise<S3Answer> {
    const protocol = url.protocol === "https:" ? https : http;
    const needsAuthority = protocol === https && this.#agent === undefined;
    const ca =
      needsAuthority && this.#authorityFile !== undefined
        ? await readFile(this.#authorityFile)
        : undefined;
    const agent = (this.#agent ??= withOneReadBuffer(new protocol.Agent({ ...AGENT_OPTIONS, ca })));
    signal.throwIfAborted();
    const request = protocol.request(url, { method, headers, agent, timeout: SILENCE_MS_MAX });
    // An upload is aborted with one more request, which must not leave a connection open.
    if (this.#isClosed) request.setHeader("connection", "close");
    const answer = new Promise<S3Answer>((resolve, reject) => {
      request.on("error", reject);
      request.on("timeout", () => reject(new Error(`nothing arrived for ${SILENCE_MS_MAX} ms`)));
      request.on("response", (response) => {
        const { statusCode: status = 0, headers } = response;
        readBody(what, response, into).then((body) => resolve({ status, headers, body }), reject);
      });
      if (body === undefined) request.end();
      else writeInPieces(request, body);
    });
    try {
      const answered = await untilAborted(answer, signal);
      // A store may refuse a request before it has read the body.
      if (!request.writableFinished) request.destroy();
      return answered;
    } catch (thrown) {
      request.destroy();
      throw thrown;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#agent?.destroy();
  }
}

/** The timeout of a TLS socket sees only finished writes, so one large write looks like silence. */
export function writeInPieces(request: Writable, body: Uint8Array): void {
  if (body.length <= WRITE_BYTES_MAX) return void request.end(body);
  request.write(body.subarray(0, WRITE_BYTES_MAX), () => {
    if (!request.destroyed) writeInPieces(request, body.subarray(WRITE_BYTES_MAX));
  });
}

/**
 * Node allocates each received byte twice, for the socket and for the parser, and a fast download then spends most of its time in
 * full garbage collections. This function avoids the first allocation, and {@link release} undoes the second.
 */
function withOneReadBuffer(agent: http.Agent): http.Agent {
  if (!PARSER_COPIES) return agent;
  const buffer = Buffer.allocUnsafeSlow(READ_BUFFER_BYTES);
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (options, onCreated) => {
    const callback = (sizeBytes: number): void =>
      void socket?.emit("data", buffer.subarray(0, sizeBytes));
    const reading = { ...options, onread: { buffer, callback } };
    const socket = connect(reading, onCreated);
    return socket;
  };
  return agent;
}

function release({ buffer, length }: Buffer): void {
  if (PARSER_COPIES && buffer instanceof ArrayBuffer && buffer.byteLength === length)
    buffer.transfer(0);
}

/** Copies each piece once. Node reports a body that ends before its declared length as an error. */
function readBody(
  what: string,
  response: http.IncomingMessage,
  into: Buffer | undefined,
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    response.on("error", reject);
    const declaredBytes = Number(response.headers["content-length"] ?? 0);
    checkGetSize(what, declaredBytes);
    const whole = bufferFor(declaredBytes, into);
    const pieces: Buffer[] = [];
    let sizeBytes = 0;
    response.on("data", (piece: Buffer) => {
      const at = sizeBytes;
      sizeBytes += piece.length;
      if (declaredBytes > 0) {
        whole.set(piece, at);
        return release(piece);
      }
      pieces.push(piece);
      try {
        checkGetSize(what, sizeBytes);
      } catch (thrown) {
        reject(thrown);
      }
    });
    response.on("end", () =>
      resolve(declaredBytes > 0 ? whole.subarray(0, sizeBytes) : Buffer.concat(pieces)),
    );
  });
}
