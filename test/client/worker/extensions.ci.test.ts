/** What a library above the client, such as the outbox, can do with the calls of a worker. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Around } from "../../../src/libraries/client/worker/engine/call.ts";
import { group, openShop, orders } from "./shop.fixture.ts";

test("the time of a paused timeout does not count, and a restart gives the call its whole timeout", async () => {
  await using shop = await openShop("a");
  const aborted: boolean[] = [];
  const around: Around = async (_, call) => {
    const pass = (ms: number) => shop.scene.pause(ms).then(() => aborted.push(call.signal.aborted));
    call.pauseTimeout();
    await pass(20_000);
    call.restartTimeout();
    await pass(4_000);
    await pass(2_000);
  };
  await shop.kafka.extendedWorker(
    orders,
    { group, until: "end", timeoutMs: 5_000 },
    () => undefined,
    { around, prepare: () => Promise.resolve() },
  ).done;
  assert.deepEqual(aborted, [false, false, true]);
});
