/** Failures that reach a worker inside another error, from a codec, or late. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { RetryLater, Unprocessable } from "../../../src/index.ts";
import { group, openShop, orders, withKeyCodec } from "./shop.fixture.ts";

const JOB = { group, until: "end" } as const;

const wrap = (cause: unknown): Error => new Error("wrapped", { cause });

test("wrapped errors keep their meaning, and the outer one counts", async () => {
  const cycle = new Error("cycle");
  cycle.cause = cycle;
  const errors = [
    wrap(wrap(new RetryLater())),
    new AggregateError([new Unprocessable(), wrap(new RetryLater())]),
    new RetryLater("down", { cause: new Unprocessable() }),
    wrap(new Unprocessable()),
    new Unprocessable("too late", { cause: new RetryLater() }),
    cycle,
  ];
  await using shop = await openShop(errors.keys());
  const calls = errors.map(() => 0);
  await shop.kafka.worker(orders, { ...JOB, retry: { delayMs: 10 } }, ({ offset }) => {
    if (++calls[offset]! < 7) throw errors[offset]!;
  }).done;
  assert.deepEqual(calls, [7, 7, 7, 1, 1, 5]);
  assert.deepEqual(await shop.letters(), [3, 4, 5]);
});

for (const options of [{}, { order: "key" }, { batch: true }, { deadLetter: false }] as const) {
  test(`RetryLater from a codec postpones its record: ${JSON.stringify(options)}`, async () => {
    await using shop = await openShop("aaa");
    for (const isAsync of [false, true]) {
      const endMs = shop.nowMs() + 25_000;
      const decode = (key: string): string => {
        if (shop.nowMs() < endMs) throw new RetryLater("the key service is unavailable");
        return key.toUpperCase();
      };
      const source = withKeyCodec(isAsync ? (key) => Promise.resolve(key).then(decode) : decode);
      let seen = "";
      await shop.kafka.worker(source, { ...JOB, ...options, group: `${isAsync}` }, (given) => {
        for (const { key, offset } of [given].flat()) seen += `${key}${offset}`;
      }).done;
      assert.equal(seen, "A0A1A2");
    }
  });
}

for (const attempt of [1, 2]) {
  test(`a codec that hangs in attempt ${attempt} is reported, and starts no call after the stop`, async () => {
    await using shop = await openShop("a");
    const hanging = Promise.withResolvers<string>();
    let calls = 0;
    const source = withKeyCodec((key) => (calls + 1 === attempt ? hanging.promise : key));
    const worker = shop.kafka.worker(source, { group, maxPollIntervalMs: 60_000 }, () => {
      throw new Error(`call ${++calls}`);
    });
    await shop.scene.pause(55_000);
    assert.partialDeepStrictEqual(worker.status(), { stuck: true, alive: true });
    assert.partialDeepStrictEqual(shop.warned(/codec/), [{ topic: "orders", offset: 0 }]);
    await shop.scene.pause(20_000);
    assert.equal(worker.status().alive, false);
    await worker.stop();
    hanging.resolve("a");
    await shop.scene.pause(100);
    assert.deepEqual([calls, worker.status().stuck], [attempt - 1, false]);
  });
}

test("a wrapped rate limit holds up the other partitions", async () => {
  await using shop = await openShop("a");
  await shop.fill("b", 1);
  const times: number[] = [];
  await shop.kafka.worker(orders, { ...JOB, concurrency: 1 }, () => {
    if (times.push(shop.nowMs()) === 1) throw wrap(new RetryLater("busy", { afterMs: 10_000 }));
  }).done;
  assert.ok(times[1]! - times[0]! >= 10_000);
});
