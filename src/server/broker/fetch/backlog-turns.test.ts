import assert from "node:assert/strict";
import { test } from "node:test";
import { batchOf, NOW_MS } from "../../storage/storage.fixture.ts";
import { BacklogTurns } from "../../../common/platform/backlog-turns.ts";
import { BACKLOG_BYTES_MIN } from "./read.ts";
import { FetchScene, FOLLOWER, type Fetch } from "./fetch-scene.fixture.ts";

test("fetches of a backlog go on one in each turn, and all others pass them", async () => {
  const scene = await FetchScene.open();
  const deferred: (() => void)[] = [];
  const backlogTurns = new BacklogTurns({ defer: (run) => void deferred.push(run) });
  Object.assign(scene.parts, { backlogTurns });
  const { log } = scene.first!;
  const batch = batchOf(1, { valueBytes: BACKLOG_BYTES_MIN });
  for (let count = 0; count < 2; count++)
    log.appendAsLeader(Buffer.from(batch), 5, { origin: "client", nowMs: NOW_MS });
  log.advanceHighWatermark(log.logEndOffset);
  const backlog = { partitions: [{ fetchOffset: 4 }] };
  const fetches: Record<string, Fetch> = {
    first: backlog,
    second: backlog,
    third: backlog,
    follower: { ...FOLLOWER, ...backlog },
    end: { partitions: [{ fetchOffset: 5 }] },
    small: {},
  };
  const done: string[] = [];
  for (const [name, fetch] of Object.entries(fetches))
    void scene.read(fetch).then(() => done.push(name));
  await scene.clock.advance(0);
  assert.deepEqual(done.splice(0), ["first", "follower", "end", "small"]);
  assert.equal(scene.parts.fetchMemory.heldBytes, 2 * batch.length);
  for (const expected of [["second"], ["third"], []]) {
    deferred.shift()!();
    await scene.clock.advance(0);
    assert.deepEqual(done.splice(0), expected);
  }
  assert.deepEqual([scene.parts.fetchMemory.heldBytes, backlogTurns.take()], [0, undefined]);
});
