/**
 * What a connection promises about requests:
 *
 * - Whole requests are handled once, unchanged and in order. After an orderly close that holds for all of them, whatever has paused the
 *   connection. A truncated request is never handled.
 * - A peer that closes only its own side gets the responses that were ready when its last request was handled.
 * - A connection whose peer has closed waits neither for a response nor for the end of a quota's delay.
 * - The connection closes once, and releases all memory and each response.
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import {
  ClientConnection,
  IN_FLIGHT_REQUESTS_MAX,
  UNREAD_RESPONSE_BYTES_MAX,
  type Exchange,
} from "../../../src/server/node/connections/connection.ts";
import { ReceiveBuffers } from "../../../src/server/node/connections/receive-buffers.ts";
import { UnreadAnswers } from "../../../src/server/node/connections/unread-answers.ts";
import { frameOf } from "../../../src/server/node/raw-client.fixture.ts";
import {
  assertPrefix,
  content,
  lengthOf,
  readSlowly,
  turns,
  until,
  type Ends,
  type Path,
} from "./paths.fixture.ts";

const MEMORY_BYTES = 512 * 1024 * 1024;
const HOUR_MS = 3_600_000;
/** The reasons for which a connection stops reading. The disk throttle is a request that holds back the next. */
const PAUSES = ["slice", "quota", "holds next", "in flight", "unread", "memory"] as const;

interface Request {
  readonly bytes: number;
  /** Whether a thread hands it over as a whole frame, if it is large. */
  readonly isCollected: boolean;
  readonly responseBytes: number;
  readonly pause: (typeof PAUSES)[number] | "none" | "late response" | "endless";
  readonly pauseTurns: number;
}

export interface RequestCase {
  readonly requests: readonly Request[];
  /** The peer's last bytes: a request that never gets its response, or this many bytes of a truncated one. */
  readonly last: "endless" | number;
  /** The sizes of the peer's first writes. One more write has the rest. */
  readonly writeSizes: readonly number[];
  readonly readerPauseTurns: number;
  /** A peer that closes both sides sends only requests without a response, like a producer with `acks=0`. */
  readonly ending: "half close" | "close" | "reset";
}

const sizes = fc.oneof(fc.nat(8), fc.nat(300), fc.nat(70_000), fc.nat(1_200_000));

export const requestCases: fc.Arbitrary<RequestCase> = fc.record({
  requests: fc.array(
    fc.record({
      bytes: sizes,
      isCollected: fc.boolean(),
      responseBytes: sizes,
      pause: fc.constantFrom("none", "none", "late response", ...PAUSES),
      pauseTurns: fc.nat(50),
    }),
    { maxLength: 8 },
  ),
  last: fc.oneof(fc.constantFrom<RequestCase["last"]>(0, "endless"), sizes),
  writeSizes: fc.array(sizes),
  readerPauseTurns: fc.nat(3),
  ending: fc.constantFrom("half close", "half close", "close", "close", "reset"),
});

const SMALL: Request = {
  bytes: 9,
  isCollected: true,
  responseBytes: 5,
  pause: "none",
  pauseTurns: 20,
};

/** For each reason of a pause, the peer's end arrives while requests wait. */
export const endsDuringPauses = PAUSES.map((pause, index): RequestCase => ({
  requests: [{ ...SMALL, pause }, { ...SMALL, pause: "late response" }, SMALL],
  last: index % 2 === 0 ? "endless" : 6,
  writeSizes: [],
  readerPauseTurns: 0,
  ending: "half close",
}));

function requestsOf({ requests, last, ending }: RequestCase): Request[] {
  const all = requests.flatMap((request): Request[] => {
    const { pause } = request;
    if (pause === "unread") return [{ ...request, responseBytes: UNREAD_RESPONSE_BYTES_MAX + 1 }];
    const length = pause === "in flight" ? IN_FLIGHT_REQUESTS_MAX : 0;
    return [request, ...Array.from({ length }, () => SMALL)];
  });
  if (last === "endless") all.push({ ...SMALL, pause: "endless" });
  return ending === "close" ? all.map((request) => ({ ...request, responseBytes: 0 })) : all;
}

/** Handles each request in the way that the case has chosen. */
class Server {
  readonly buffers = new ReceiveBuffers({ maxBytes: MEMORY_BYTES, clock: nodeClock });
  readonly answers = new UnreadAnswers({ clock: nodeClock, onShort: () => undefined });
  readonly handled: Buffer[] = [];
  readonly responses: Buffer[] = [];
  readonly waits: Promise<void>[] = [];
  /** The number of responses whose turn had come when the last request was handled. */
  readyCount = 0;
  unreleasedCount = 0;
  /** The time of the connection, which passes only with slow requests. */
  nowMs = 0;
  readonly #exchanges: Exchange[] = [];

  handle(frame: Buffer, exchange: Exchange, { pause, pauseTurns, responseBytes }: Request): void {
    const start = this.handled.push(frameOf(frame));
    const response = content.subarray(start, start + responseBytes);
    this.responses.push(response);
    this.#exchanges.push(exchange);
    const respond = (): void => {
      if (responseBytes === 0) return exchange.respond("none");
      this.unreleasedCount++;
      exchange.respond({ chunks: [response], onSent: () => this.unreleasedCount-- });
    };
    const later = (run: () => void): void => void this.waits.push(turns(pauseTurns).then(run));
    if (pause === "slice") this.nowMs += 10;
    if (pause === "quota") exchange.connection.mute(1 + pauseTurns / 10);
    if (pause === "holds next") exchange.holdNext();
    if (pause === "memory" && !this.buffers.isUsedUp) later(this.#useUpMemory());
    if (pause === "endless") exchange.connection.mute(HOUR_MS);
    else if (["holds next", "in flight", "late response"].includes(pause)) later(respond);
    else respond();
    while (this.#exchanges[this.readyCount]?.outcome !== undefined) this.readyCount++;
  }

  /** Another connection takes all memory, until the result is called. */
  #useUpMemory(): () => void {
    const other = { frameBeganMs: 0, frameBytes: 0, heldBytes: 0, resumeReading() {}, giveUp() {} };
    this.buffers.keep(MEMORY_BYTES);
    this.buffers.mayReadOn(other);
    return () => {
      this.buffers.letGo(MEMORY_BYTES);
      this.buffers.release(other);
    };
  }
}

async function send(ends: Ends, frames: readonly Buffer[], given: RequestCase): Promise<void> {
  const { last, writeSizes, ending } = given;
  const tail = last === "endless" ? [] : [frameOf(Buffer.alloc(last, "+")).subarray(0, last)];
  let rest = Buffer.concat([...frames, ...tail]);
  for (const size of writeSizes) {
    ends.peer.write(rest.subarray(0, size));
    rest = rest.subarray(size);
    await turns(1);
  }
  if (ending === "reset") ends.resetPeer();
  else if (ending === "half close") ends.peer.end(rest);
  else ends.peer.end(rest, () => ends.peer.destroy());
}

export async function checkRequests(path: Path, given: RequestCase): Promise<void> {
  const requests = requestsOf(given);
  const frames = requests.map(({ bytes, isCollected }, at) =>
    frameOf(
      Buffer.concat([Buffer.from(isCollected ? "+" : "-"), content.subarray(at, at + bytes)]),
    ),
  );
  const server = new Server();
  const { buffers, answers, handled, responses } = server;
  const events: string[] = [];
  const ends = await path.connect();
  const client = new ClientConnection(ends.connection, {
    buffers,
    answers,
    clock: { ...nodeClock, monotonicMs: () => server.nowMs },
    frameBytesMax: content.length,
    placement: path.placement,
    onFrame: (frame, exchange) => server.handle(frame, exchange, requests[handled.length] ?? SMALL),
    onBadFrame: () => events.push("bad frame"),
    onMemoryShort: (_, reason) => events.push(reason),
    onClosed: () => events.push("closed"),
  });
  try {
    client.start();
    const read = readSlowly(ends.peer, given.readerPauseTurns);
    await send(ends, frames, given);
    await until("both ends are closed", () => events.includes("closed") && ends.peer.closed);
    await Promise.all(server.waits);
    const isReset = given.ending === "reset";
    assertPrefix("the handled requests", handled, {
      expected: frames,
      bytesMin: isReset ? 0 : lengthOf(frames),
    });
    assertPrefix("the responses", read, {
      expected: responses,
      bytesMin: isReset ? 0 : lengthOf(responses.slice(0, server.readyCount)),
    });
    await until("each response is released once", () => server.unreleasedCount === 0);
    assert.deepEqual([events, buffers.usedBytes, answers.bytes], [["closed"], 0, 0]);
  } finally {
    client.destroy();
    ends.peer.destroy();
    buffers.close();
    answers.close();
  }
}
