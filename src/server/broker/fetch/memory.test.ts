import assert from "node:assert/strict";
import { test } from "node:test";
import { SimClock } from "../../../common/platform/simulated/clock.ts";
import { FETCH_MEMORY_BYTES, FetchMemory, PLENTY_BYTES, type Reader } from "./memory.ts";
import { PendingFetch, ReadyFetches } from "./wait.ts";

const KIB = 1024;
const MIB = 1024 * KIB;
const SMALL_ONLY = { bytes: 64 * KIB, allowsLargerBatch: false };

interface Setting {
  readonly clock: SimClock;
  readonly memory: FetchMemory;
  readonly finished: string[];
  readonly park: (name: string) => PendingFetch;
}

function start(): Setting {
  const clock = new SimClock();
  const memory = new FetchMemory({ clock });
  const queue = new ReadyFetches((run) => clock.defer(run));
  const finished: string[] = [];
  return {
    clock,
    memory,
    finished,
    park: (name) => {
      const fetch = new PendingFetch({
        partitions: [memory],
        queue,
        bytesMissing: 1,
        finish: () => finished.push(name),
      });
      fetch.park(clock.setTimer(60_000, () => fetch.expire()));
      return fetch;
    },
  };
}

function newReader(followerId?: number): Reader {
  return { connection: {}, followerId };
}

/** New connections take a batch of 1 MiB each for as long as they may. Returns the functions that release them. */
function stall(memory: FetchMemory, isRecent: boolean, followerId?: number): (() => void)[] {
  const releases: (() => void)[] = [];
  while (memory.allowanceOf(newReader(followerId), isRecent).allowsLargerBatch)
    releases.push(memory.holdFor(newReader(followerId), MIB, isRecent));
  return releases;
}

test("stalled readers of a backlog, of recent records and of each follower use up only their own memory", () => {
  const { memory } = start();
  const stalled = [
    stall(memory, false),
    stall(memory, true),
    stall(memory, false, 2),
    stall(memory, true, 3),
  ];
  assert.deepEqual(
    stalled.map(({ length }) => length),
    [256, 64, 16, 16],
  );
  assert.deepEqual(memory.allowanceOf(newReader(), true), SMALL_ONLY);
  assert.deepEqual(memory.allowanceOf(newReader(2), true), SMALL_ONLY);
  assert.equal(memory.allowanceOf(newReader(4), false).bytes, Infinity);
  for (const release of stalled.flat()) release();
  assert.equal(memory.heldBytes, 0);
});

test("recent records that were read while memory was free leave the reserve whole", () => {
  assert.equal(stall(start().memory, true).length, 256 + 64);
});

test("while memory is short, a connection gets twice what it has taken promptly, up to a share of the rest", () => {
  const { memory } = start();
  const reader = newReader();
  memory.hold(PLENTY_BYTES - 1);
  assert.equal(memory.allowanceOf(reader, false).bytes, Infinity);
  memory.hold(1);
  const sizes = Array.from({ length: 8 }, () => {
    const { bytes } = memory.allowanceOf(reader, false);
    memory.holdFor(reader, bytes, false)();
    return bytes / KIB;
  });
  assert.deepEqual(sizes, [64, 128, 256, 512, 1024, 2048, 3072, 3072]);
  memory.holdFor(reader, 1, false)();
  assert.equal(memory.allowanceOf(reader, false).bytes, 3 * MIB);
});

test("a slow connection gets what it takes in a second, and no reserve until it is prompt again", async () => {
  const { clock, memory } = start();
  const reader = newReader();
  memory.hold(PLENTY_BYTES);
  const sent = memory.holdFor(reader, MIB, true);
  await clock.advance(4000);
  sent();
  assert.equal(memory.allowanceOf(reader, true).bytes, 256 * KIB);
  memory.hold(FETCH_MEMORY_BYTES);
  assert.deepEqual(memory.allowanceOf(reader, true), SMALL_ONLY);
  memory.holdFor(reader, KIB, true)();
  assert.equal(memory.allowanceOf(reader, true).allowsLargerBatch, true);
});

test("a connection gains nothing by asking again before it has read", () => {
  const { memory } = start();
  const reader = newReader();
  memory.hold(PLENTY_BYTES);
  memory.holdFor(reader, 60 * KIB, true);
  assert.deepEqual(memory.allowanceOf(reader, true), { bytes: 4 * KIB, allowsLargerBatch: true });
  memory.holdFor(reader, MIB, true);
  assert.deepEqual(memory.allowanceOf(reader, true), { bytes: 0, allowsLargerBatch: false });
});

test("waiting fetches are woken when a sixteenth of the memory is free, or a reserve has room again", async () => {
  const { clock, memory, finished, park } = start();
  const [backlog, recent] = [stall(memory, false), stall(memory, true)];
  const finishedAfter = async (releases: (() => void)[]): Promise<string> => {
    for (const release of releases) release();
    await clock.advance(0);
    return finished.join();
  };
  park("a");
  assert.equal(await finishedAfter(recent.splice(0)), "a");
  park("b");
  assert.equal(await finishedAfter(backlog.splice(0, 15)), "a");
  assert.equal(await finishedAfter(backlog.splice(0, 1)), "a,b");
});

test("connections that read nothing are closed only while fetches wait and the memory is used up", async () => {
  const { clock, memory, park } = start();
  let looked = 0;
  memory.whenFull(() => looked++);
  const release = memory.hold(FETCH_MEMORY_BYTES);
  await clock.advance(10_000);
  release();
  const fetch = park("a");
  await clock.advance(10_000);
  assert.equal(looked, 0);
  memory.hold(FETCH_MEMORY_BYTES);
  await clock.advance(5500);
  assert.equal(looked, 5);
  fetch.cancel();
  await clock.advance(10_000);
  assert.equal(looked, 5);
  assert.equal(clock.waiting, 0);
});

test("closing answers all waiting fetches and leaves no timer", async () => {
  const { clock, memory, finished, park } = start();
  memory.hold(FETCH_MEMORY_BYTES);
  park("a");
  memory.close();
  await clock.advance(0);
  assert.deepEqual(finished, ["a"]);
  assert.equal(memory.isClosed, true);
  assert.equal(await clock.run(), "idle");
});
