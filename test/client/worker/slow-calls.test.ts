/** When a slow call is aborted and reported, and what the report advises. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Worker } from "../../../src/index.ts";
import { forever, group, invoices, openShop, orders, untilAbort } from "./shop.fixture.ts";

const PLACE = { group, topic: "orders", partition: 0, offset: 0 };
const IGNORED_SIGNAL = "a call has not returned, although its signal was aborted";
const NO_RETURN = "a call has not returned within maxPollIntervalMs";

for (const [timeoutMs, stuckMs, message] of [
  [200, 400, IGNORED_SIGNAL],
  [7_000, 12_000, IGNORED_SIGNAL],
  [Infinity, 20_000, NO_RETURN],
] as const) {
  test(`with a timeoutMs of ${timeoutMs}, a call is reported once after ${stuckMs} ms, and so is the next one`, async () => {
    await using shop = await openShop("ab");
    await shop.scene.pause(20_000);
    const stuck: boolean[] = [];
    const beginnings: number[] = [];
    const options = { group, timeoutMs, maxPollIntervalMs: 20_000, until: "end" } as const;
    const worker: Worker = shop.kafka.worker(orders, options, async ({ offset }) => {
      if (beginnings.length > offset) return;
      beginnings.push(shop.nowMs());
      for (const waitMs of [stuckMs - 50, 100 + Math.min(timeoutMs, 1_000)]) {
        await shop.scene.pause(waitMs);
        stuck.push(worker.status().stuck);
      }
      const { alive, oldestFailure } = worker.status();
      const { sinceMs } = oldestFailure!;
      assert.equal(alive, stuckMs < 20_000);
      assert.ok(Math.abs(sinceMs - beginnings.at(-1)!) < 10);
    });
    await worker.done;
    assert.deepEqual(stuck, [false, true, false, true]);
    const reports = shop.warned(/has not returned/);
    assert.partialDeepStrictEqual(reports, [
      { ...PLACE, message },
      { ...PLACE, message, offset: 1 },
    ]);
    assert.equal(Math.round(Number(reports[0]!["runningMs"]) / 100) * 100, stuckMs);
    assert.match(String(reports[0]!["remedy"]), /--topic=orders:0 --to=1/);
  });
}

test("a call keeps its partition until its timeout, even if that is longer than maxPollIntervalMs", async () => {
  await using shop = await openShop("ab");
  const options = { group, concurrency: 1, timeoutMs: 20_000, maxPollIntervalMs: 4_000 };
  const reasons: unknown[] = [];
  await using _ = shop.kafka.worker(orders, options, async ({ key }, { signal }) => {
    await (key === "a" ? shop.scene.pause(15_000) : untilAbort(signal).catch(() => undefined));
    reasons.push(signal.aborted && String(signal.reason));
  });
  await shop.until(() => reasons.length === 2);
  assert.deepEqual(reasons, [
    false,
    "TimeoutError: the call took longer than timeoutMs (20000 ms)",
  ]);
});

for (const [callMs, staysMember] of [
  [2_500, true],
  [8_000, false],
] as const) {
  test(`forEach with calls of ${callMs} ms ${staysMember ? "stays in" : "leaves"} a group whose maxPollIntervalMs is 4000`, async () => {
    await using shop = await openShop("abcd");
    const consumer = shop.kafka.consume(orders, { group, maxPollIntervalMs: 4_000 });
    const held: boolean[] = [];
    consumer
      .forEach(async () => {
        await shop.scene.pause(callMs);
        held.push(consumer.assignment.length > 0);
      })
      .catch(() => undefined);
    await shop.until(() => held.length >= 3);
    assert.deepEqual(held.slice(0, 3), [staysMember, staysMember, staysMember]);
  });
}

for (const outage of ["before", "during"] as const) {
  test(`a late call uses up ${outage === "during" ? "no" : "an"} attempt if a broker was silent ${outage} it`, async () => {
    await using shop = await openShop("ab");
    const session = { groupProtocol: "classic", sessionTimeoutMs: 120_000 } as const;
    const options = { group, ...session, timeoutMs: 50_000, until: "end" } as const;
    const attempts: number[] = [];
    await shop.kafka.worker(orders, options, async ({ key, attempt }, { signal }) => {
      if (key === "b" && attempts.push(attempt) > 1) return;
      if (key === (outage === "before" ? "a" : "b")) {
        shop.broker.faults.cut({ client: "root" });
        await shop.scene.pause(35_000);
        shop.broker.faults.heal();
      }
      await (key === "a" ? shop.scene.pause(1) : untilAbort(signal).catch(() => undefined));
    }).done;
    assert.deepEqual(attempts, [1, outage === "before" ? 2 : 1]);
  });
}

for (const [name, afterMs, isStuck] of [
  ["returns", 0, false],
  ["hangs", 4_000, true],
] as const) {
  test(`the time that an overdue call waits for the brokers does not count, if it then ${name}`, async () => {
    await using shop = await openShop("a");
    const options = { group, transactional: true, timeoutMs: 3_000, until: "end" } as const;
    const stuck: boolean[] = [];
    const worker = shop.kafka.worker(orders, options, async ({ attempt }, { send }) => {
      if (stuck.length > 0) return void stuck.push(attempt > 1);
      shop.broker.faults.answer("Produce", "NOT_ENOUGH_REPLICAS", { times: Infinity });
      void shop.scene.pause(12_000).then(() => shop.broker.faults.heal());
      await send(invoices, { value: 1 });
      for (const waitMs of [1_500, afterMs]) {
        await shop.scene.pause(waitMs);
        stuck.push(worker.status().stuck);
      }
    });
    await worker.done;
    assert.deepEqual(stuck, [false, isStuck, false]);
    const waits = shop.warned(/still waiting for the brokers/);
    assert.partialDeepStrictEqual([waits.length, waits], [1, [PLACE]]);
    assert.match(String(waits[0]!["remedy"]), /cluster health/);
  });
}

test("a wait for the brokers before the timeout does not move the timeout", async () => {
  await using shop = await openShop("a");
  const options = { group, transactional: true, timeoutMs: 8_300, until: "end" } as const;
  let tookMs = 0;
  await shop.kafka.worker(orders, options, async (_, { send, signal }) => {
    if (tookMs > 0) return;
    const beganMs = shop.nowMs();
    shop.broker.faults.answer("Produce", "NOT_ENOUGH_REPLICAS", { times: Infinity });
    void shop.scene.pause(3_000).then(() => shop.broker.faults.heal());
    await send(invoices, { value: 1 });
    await untilAbort(signal).catch(() => undefined);
    tookMs = shop.nowMs() - beganMs;
  }).done;
  assert.deepEqual([Math.round(tookMs / 100), shop.warned(/still waiting/)], [83, []]);
});

test("a rebalance aborts only the call whose partition it takes away", async () => {
  await using shop = await openShop("a");
  await shop.fill("b", 1);
  const options = { group, rebalanceTimeoutMs: 6_000 };
  const signals: AbortSignal[] = [];
  await using _ = shop.kafka.worker(orders, { ...options, timeoutMs: 60_000 }, (__, { signal }) => {
    signals.push(signal);
    return untilAbort(signal).catch(() => undefined);
  });
  await shop.until(() => signals.length === 2);
  await using _other = (await shop.connect("other")).worker(orders, options, () => undefined);
  await shop.until(() => signals.some(({ aborted }) => aborted));
  const reasons = signals.filter(({ aborted }) => aborted).map(({ reason }) => String(reason));
  assert.deepEqual(reasons, ["CancelledError: the group has taken the partition away"]);
});

for (const end of ["stop", "loss of its partition"] as const) {
  test(`an overdue call that returns after the ${end} uses up no attempt`, async () => {
    await using shop = await openShop("a");
    const call = Promise.withResolvers<void>();
    let calls = 0;
    const options = { group, concurrency: 1, timeoutMs: 1_000, maxPollIntervalMs: 4_000 };
    await using worker = shop.kafka.worker(orders, options, () => ++calls === 1 && call.promise);
    await shop.until(() => worker.status().stuck);
    await (end === "stop" ? worker.stop({ drainMs: 0 }) : shop.scene.pause(10_000));
    call.resolve();
    await shop.scene.pause(3_000);
    assert.deepEqual([calls, shop.warned(/a record failed/)], [end === "stop" ? 1 : 2, []]);
  });
}

test("a call that a stop has given up is not reported later", async () => {
  await using shop = await openShop("a");
  const signals: AbortSignal[] = [];
  const worker = shop.kafka.worker(orders, { group, timeoutMs: 2_000 }, (_, { signal }) => {
    signals.push(signal);
    return forever();
  });
  await shop.until(() => signals.length === 1);
  await worker.stop({ drainMs: 0 });
  await shop.scene.pause(10_000);
  assert.deepEqual(shop.warned(/./), []);
  assert.equal(String(signals[0]!.reason), "CancelledError: the worker has stopped");
});

for (const [keys, passedAfterS] of [
  ["abcdefgh", 0],
  ["aaaaaaab", 5],
] as const) {
  test(`with the keys ${keys}, the last record passes a slow call after ${passedAfterS} s`, async () => {
    await using shop = await openShop(keys);
    const options = { group, order: "key", maxAtWork: 4, until: "end" } as const;
    const beganMs: number[] = [];
    // At the start of the clock, the age of a record would equal the time.
    await shop.scene.pause(10_000);
    await shop.kafka.worker(orders, options, async ({ offset }) => {
      beganMs[offset] = shop.nowMs();
      if (offset === 0) await shop.scene.pause(9_000);
    }).done;
    const waitedS = (beganMs[7]! - beganMs[0]!) / 1_000;
    assert.ok(waitedS >= passedAfterS && waitedS <= passedAfterS + 1, `it waited for ${waitedS} s`);
    assert.deepEqual([await shop.committed(), shop.warned(/./)], [8, []]);
  });
}
