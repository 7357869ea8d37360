/**
 * What a connection promises about writes:
 *
 * - The peer gets bytes and regions unchanged and in order, however slowly it reads. If either side ends in order, it gets all of them.
 * - A region of a truncated file closes the connection with an error, and no later byte is sent.
 * - A write after the end sends nothing, and does not harm earlier writes.
 * - Bytes that are sent at once overtake no earlier write.
 * - Each write is done once, and never within its call. Its memory may change from then on.
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { isRegion, type Chunk } from "../../../src/common/platform/file-region.ts";
import type { FrameReceiver } from "../../../src/common/platform/network-threads.ts";
import type { Connection } from "../../../src/common/platform/network.ts";
import { PIECE_BYTES } from "../../../src/common/platform/node/socket-writer.ts";
import {
  assertPrefix,
  content,
  lengthOf,
  readSlowly,
  turns,
  until,
  type Path,
} from "./paths.fixture.ts";

interface Part {
  readonly isFile: boolean;
  readonly position: number;
  readonly length: number;
}

export interface WriteCase {
  readonly writes: readonly { readonly parts: readonly Part[]; readonly pauseTurns: number }[];
  readonly readerPauseTurns: number;
  /** Whether the peer reads nothing until all writes are made. */
  readonly readsLate: boolean;
  readonly ending: "end" | "half close" | "destroy" | "reset" | "truncated file";
}

const POSITION_MAX = 10_000;

const anyPart = fc.record({
  isFile: fc.boolean(),
  position: fc.nat(POSITION_MAX),
  length: fc.oneof(
    fc.nat(1),
    fc.nat(100),
    fc.nat(70_000),
    fc.integer({ min: PIECE_BYTES - 1, max: PIECE_BYTES + 1 }),
    fc.nat(content.length - POSITION_MAX),
  ),
});

export const writeCases: fc.Arbitrary<WriteCase> = fc.record({
  writes: fc.array(
    fc.record({
      parts: fc.array(anyPart, { maxLength: 4 }),
      pauseTurns: fc.constantFrom(0, 0, 1, 9),
    }),
    { maxLength: 6 },
  ),
  readerPauseTurns: fc.nat(3),
  readsLate: fc.boolean(),
  ending: fc.constantFrom("end", "end", "half close", "destroy", "reset", "truncated file"),
});

const LATER: Part = { isFile: false, position: 0, length: 50 };
const BEYOND_FILE: Part = { isFile: true, position: content.length - 100, length: 200 };

function bytesOf({ position, length }: Part): Buffer {
  return content.subarray(position, position + length);
}

/** Starts the connection, and moves it to the thread if the path has one. */
export async function start(
  path: Path,
  connection: Connection,
  closed: FrameReceiver["closed"],
): Promise<Connection> {
  const buffer = new Uint8Array(16);
  const receiver: FrameReceiver = {
    receiveBuffer: () => buffer,
    received() {},
    receivedFrame: () => true,
    receivedPartOfFrame() {},
    closed,
  };
  connection.start(receiver);
  let moved = path.hasThread ? undefined : connection;
  await until("a thread takes the connection", () => {
    moved ??= path.placement.take(connection, { receiver, missingBytes: 0, frameBytesMax: 0 });
    return moved !== undefined;
  });
  return moved!;
}

export async function checkWrites(path: Path, given: WriteCase): Promise<void> {
  const { writes, ending } = given;
  const { connection: accepted, peer, resetPeer } = await path.connect();
  const errors: (Error | undefined)[] = [];
  const connection = await start(path, accepted, (error) => errors.push(error));
  const done: number[] = [];
  let writeCount = 0;
  const write = (parts: readonly Part[]): void => {
    const index = writeCount++;
    const chunks = parts.map((part): Chunk =>
      part.isFile ? { ...part, descriptor: path.descriptor } : Buffer.from(bytesOf(part)),
    );
    const [first] = chunks;
    if (index % 2 === 1 && first !== undefined && !isRegion(first))
      chunks[0] = first.subarray(connection.tryWrite?.(first) ?? 0);
    const pendingBytes = connection.pendingWriteBytes;
    connection.write(chunks, () => {
      done.push(index);
      for (const chunk of chunks) if (!isRegion(chunk)) chunk.fill(0xff);
    });
    assert.ok(!done.includes(index), "a write must not be done within its call");
    if (pendingBytes === 0 || index >= writes.length) return;
    assert.equal(connection.pendingWriteBytes, pendingBytes + lengthOf(parts));
  };
  try {
    const read = readSlowly(peer, given.readerPauseTurns);
    if (given.readsLate) peer.pause();
    for (const { parts, pauseTurns } of writes) {
      write(parts);
      const open = writes.slice(done.length, writeCount).flatMap((other) => other.parts);
      assert.ok(connection.pendingWriteBytes <= lengthOf(open), "only open writes may be pending");
      await turns(pauseTurns);
    }
    if (ending === "half close") peer.end();
    else if (ending === "reset") resetPeer();
    else {
      if (ending === "truncated file") write([BEYOND_FILE, LATER]);
      else connection[ending]();
      write([LATER]);
    }
    peer.resume();
    await until("both ends are closed", () => errors.length > 0 && peer.closed);
    write([{ ...LATER, isFile: true }]);
    await until("all writes are done", () => new Set(done).size === writeCount);
    const isOrderly = ending === "end" || ending === "half close";
    const expected = writes.flatMap(({ parts }) => parts.map(bytesOf));
    if (ending === "truncated file") {
      expected.push(bytesOf(BEYOND_FILE));
      assert.match(String(errors[0]), /a file ends before the region/);
    }
    assertPrefix("the sent bytes", read, {
      expected,
      bytesMin: isOrderly ? lengthOf(expected) : 0,
    });
    assert.deepEqual(
      [done.length, errors.length, connection.pendingWriteBytes],
      [writeCount, 1, 0],
    );
    const order = done.filter((index) => index < writes.length);
    if (isOrderly) assert.deepEqual([order, errors], [[...writes.keys()], [undefined]]);
  } finally {
    connection.destroy();
    peer.destroy();
  }
}
