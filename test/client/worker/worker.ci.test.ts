import assert from "node:assert/strict";
import { test } from "node:test";
import {
  createNoopMeter,
  metrics,
  type BatchObservableCallback,
  type Meter,
} from "@opentelemetry/api";
import { json, RetryLater, topic, Unprocessable, type Worker } from "../../../src/index.ts";
import { numbers } from "../kit-scene.fixture.ts";
import { forever, group, openShop, orders, refunds, untilAbort } from "./shop.fixture.ts";

const JOB = { group, until: "end" } as const;

test("a healthy worker creates its dead letter topic, keeps its limits, and warns of nothing", async () => {
  await using shop = await openShop(numbers(60).map((id) => id % 20));
  await shop.fill("ab", 1);
  for (const [order, most] of [
    ["partition", 2],
    ["key", 10],
  ] as const) {
    const counts: number[] = [];
    let running = 0;
    const worker = shop.kafka.worker(
      orders,
      { ...JOB, group: `by ${order}`, order, maxAtWork: 15, from: "earliest" },
      async () => {
        counts.push(++running);
        await shop.scene.pause(500);
        running--;
      },
    );
    await worker.done;
    assert.deepEqual([counts.length, Math.max(...counts), shop.warned(/./)], [62, most, []]);
  }
  const settings = await shop.kafka.admin.describeConfigs({ type: "topic", name: "by_key-dead" });
  const values = Object.fromEntries(settings.map(({ name, value }) => [name, value]));
  assert.partialDeepStrictEqual(values, { "retention.ms": "-1", "max.message.bytes": "8388608" });
});

for (const batch of [false, true]) {
  test(`a rerun equals the first delivery (batch: ${batch})`, async () => {
    await using shop = await openShop("a");
    await shop.fill("b", 1);
    await shop.kafka
      .producer()
      .send(refunds, { value: "r", timestamp: 5, headers: { n: ["1", "2"] } });
    const run = async (isRerun: boolean): Promise<Set<unknown>> => {
      const seen = new Set();
      await shop.kafka.worker([orders, refunds], { ...JOB, batch }, (given) => {
        seen.add({ given, isAsExpected: [given].flat()[0]!.isRerun === isRerun });
        throw new Unprocessable("no");
      }).done;
      await shop.kafka.admin.rerunDeadLetters(group, { all: true });
      return seen;
    };
    const first = await run(false);
    assert.deepEqual([await run(true), await run(true), first.size], [first, first, 3]);
    assert.deepEqual(shop.warned(/a rerun has/), []);
  });
}

test("a copy of a retry or rerun goes by its key", async () => {
  await using shop = await openShop("a");
  await shop.fill("a", 1);
  const copies = topic("copies", { key: json<string>(), value: json(), partitions: 2 });
  await shop.kafka.admin.ensure(copies);
  const partitions = new Set<number>();
  for (let round = 0; round < 2; round++) {
    await shop.kafka.worker(orders, { ...JOB, retry: { attempts: 2 } }, async (record) => {
      for (const headers of [record.headers, {}]) {
        const send = (key: string) =>
          shop.kafka.producer().send(copies, { ...(record as { value: unknown }), key, headers });
        partitions.add((await send("a")).partition);
      }
      throw new Error("again");
    }).done;
    await shop.kafka.admin.rerunDeadLetters(group, { all: true });
  }
  assert.deepEqual([partitions.size, shop.warned(/copy/)], [1, []]);
});

test("the error decides between a letter at once, five attempts, and none", async () => {
  await using shop = await openShop("uuuuel");
  const attempts: number[] = [];
  await shop.kafka.worker(orders, JOB, ({ key, attempt }) => {
    attempts.push(attempt);
    if (key === "u") throw new Unprocessable("invalid");
    if (key === "e") throw new Error("failed");
    if (attempts.length < 17) throw new RetryLater("down", { afterMs: Number.NaN });
  }).done;
  assert.deepEqual([attempts.join(""), await shop.letters()], ["11111234511111111", numbers(5)]);
});

test("without a dead letter topic, even an unprocessable record is tried until it succeeds", async () => {
  await using shop = await openShop("a");
  await shop.kafka.worker(orders, { ...JOB, deadLetter: false }, ({ attempt }) => {
    if (attempt < 7) throw new Unprocessable("invalid");
  }).done;
  assert.deepEqual([shop.warned(/is retried/).length, await shop.committed()], [6, 1]);
  assert.match(String(shop.warned(/is retried after/)[0]?.["remedy"]), /group reset/);
});

for (const options of [{}, { order: "key" }, { batch: { max: 2 } }] as const) {
  test(`afterMs holds up all calls, and costs no membership (${JSON.stringify(options)})`, async () => {
    await using shop = await openShop("abababab");
    await shop.fill("cdcdcdcd", 1);
    const starts: number[] = [];
    let refusedMs = 0;
    await shop.kafka.worker(orders, { ...JOB, ...options, maxPollIntervalMs: 8_000 }, async () => {
      const count = starts.push(shop.nowMs());
      await shop.scene.pause(count === 3 ? 30 : 1_000);
      if (count !== 3) return;
      refusedMs = shop.nowMs();
      throw new RetryLater("busy", { afterMs: 20_000, pauseAll: "order" in options });
    }).done;
    assert.deepEqual(
      starts.filter((ms) => ms > refusedMs && ms < refusedMs + 20_000),
      [],
    );
    assert.deepEqual([starts.length, shop.warned(/./).length], ["batch" in options ? 9 : 17, 1]);
  });
}

test("afterMs holds up the calls that would begin while its transaction is aborted", async () => {
  await using shop = await openShop("a");
  await shop.fill("b".repeat(50), 1);
  const options = { ...JOB, transactional: true } as const;
  const starts: number[] = [];
  let refusedMs = Infinity;
  await shop.kafka.worker(orders, options, async ({ partition }, { send }) => {
    starts.push(shop.nowMs());
    if (partition === 1) return shop.scene.pause(100);
    if (refusedMs !== Infinity) return;
    await send("invoices", { value: "1" });
    shop.broker.faults.answer("EndTxn", "CONCURRENT_TRANSACTIONS", { times: 6 });
    refusedMs = shop.nowMs();
    throw new RetryLater("busy", { afterMs: 20_000 });
  }).done;
  assert.equal(starts.length, 52);
  assert.deepEqual(
    starts.filter((ms) => ms > refusedMs && ms < refusedMs + 20_000),
    [],
  );
});

test("a call that takes too long fails, even if it returns", async () => {
  await using shop = await openShop("ab");
  const waits: number[] = [];
  await shop.kafka.worker(
    orders,
    { ...JOB, timeoutMs: 2_500, retry: { attempts: 2 } },
    async ({ key }, { signal }) => {
      const beganMs = shop.nowMs();
      await untilAbort(signal).catch(() => waits.push(Math.round((shop.nowMs() - beganMs) / 10)));
      if (key === "a") signal.throwIfAborted();
    },
  ).done;
  assert.deepEqual(
    [waits, await shop.letters(), await shop.committed()],
    [[250, 250, 250, 250], [0, 1], 2],
  );
});

test("a call that ignores its signal holds only its key, and shows in the status", async () => {
  await using shop = await openShop("aabcdefg");
  const hanging = Promise.withResolvers<void>();
  let keys = "";
  await using worker = shop.kafka.worker(
    orders,
    { group, order: "key", maxAtWork: 4, maxPollIntervalMs: 60_000 },
    ({ key }) => {
      keys += key;
      return key === "a" && hanging.promise;
    },
  );
  assert.partialDeepStrictEqual(worker.status(), { ready: false, alive: true, lag: undefined });
  await shop.scene.pause(45_000);
  const failure = { topic: "orders", offset: 0, name: "StuckCall" };
  assert.partialDeepStrictEqual(worker.status(), {
    alive: true,
    stuck: true,
    lag: 8,
    oldestFailure: failure,
  });
  assert.partialDeepStrictEqual((await shop.kafka.admin.deadLetters({ group })).failing, [failure]);
  assert.deepEqual(
    [keys, shop.warned(/maxAtWork/).length, shop.warned(/not returned/).length],
    ["abcdefg", 0, 1],
  );
  await shop.until(() => !worker.status().alive);
  hanging.resolve();
  await shop.until(() => keys.length === 9);
  assert.deepEqual(worker.status(), {
    ready: true,
    alive: true,
    stuck: false,
    lag: 0,
    waitingKeys: 0,
    unread: 0,
    oldestFailure: undefined,
    deadLetters: 0,
  });
});

for (const order of ["partition", "key"] as const) {
  test(`a rerun waits for a running call of its ${order}`, async () => {
    await using shop = await openShop("aa");
    const events: string[] = [];
    await using _ = shop.kafka.worker(orders, { group, order }, async ({ offset, isRerun }) => {
      if (offset === 0 && !isRerun) throw new Unprocessable("no");
      events.push(`begin ${offset}`);
      await shop.scene.pause(20_000);
      events.push(`end ${offset}`);
    });
    await shop.scene.pause(5_000);
    await shop.kafka.admin.rerunDeadLetters(group, { all: true });
    await shop.until(() => events.length === 4);
    assert.deepEqual([events.join(), shop.warned(/timeout/)], ["begin 1,end 1,begin 0,end 0", []]);
  });
}

test("a partition that returns after a rebalance waits for its former call", async () => {
  await using shop = await openShop("a");
  const options = {
    group,
    groupProtocol: "classic",
    assignors: ["range"],
    rebalanceTimeoutMs: 8_000,
  } as const;
  const hanging = Promise.withResolvers<void>();
  const signals: AbortSignal[] = [];
  await using _ = shop.kafka.worker(
    orders,
    options,
    (__, { signal }) => signals.push(signal) && hanging.promise,
  );
  await shop.until(() => signals.length === 1);
  await using _other = shop.kafka.worker(refunds, options, () => undefined);
  await shop.scene.pause(20_000);
  assert.deepEqual(
    signals.map(({ aborted }) => aborted),
    [true],
  );
  hanging.resolve();
  await shop.until(() => signals.length === 2);
});

for (const [name, wait] of Object.entries({
  throws: untilAbort,
  returns: (signal: AbortSignal) => untilAbort(signal).catch(() => undefined),
  hangs: forever,
})) {
  test(`a stop aborts a call after 20 seconds, which uses up no attempt if it ${name}`, async () => {
    await using shop = await openShop("abcd");
    const signals: AbortSignal[] = [];
    const worker = shop.kafka.worker(orders, { group, order: "key" }, ({ key }, { signal }) => {
      signals.push(signal);
      return key === "b" && wait(signal);
    });
    await shop.until(() => signals.length === 4);
    const beganMs = shop.nowMs();
    await Promise.all([worker.stop(), worker.done]);
    assert.equal(Math.round((shop.nowMs() - beganMs) / 1_000), 20);
    assert.deepEqual(
      signals.map(({ aborted }) => aborted),
      [false, true, false, false],
    );
    assert.deepEqual(shop.warned(/./), []);
    const again: string[] = [];
    await shop.kafka.worker(orders, { ...JOB, order: "key" }, ({ key, attempt }) =>
      again.push(`${key}${attempt}`),
    ).done;
    assert.deepEqual(again, ["b1"]);
  });
}

for (const drainMs of [0, 3_000, 40_000]) {
  test(`a stop with a drainMs of ${drainMs} waits that long for a call, and commits the records before it`, async () => {
    await using shop = await openShop("ab");
    let calls = 0;
    const worker = shop.kafka.worker(orders, { group }, () => ++calls === 2 && forever());
    await shop.until(() => calls === 2);
    const beganMs = shop.nowMs();
    await worker.stop({ drainMs });
    assert.equal(Math.round((shop.nowMs() - beganMs) / 1_000), drainMs / 1_000);
    assert.deepEqual([await shop.committed(), shop.warned(/last commit/)], [1, []]);
  });
}

test("a function can stop its own worker, and its record is done", async () => {
  await using shop = await openShop("abc");
  const worker: Worker = shop.kafka.worker(orders, { group }, async () => {
    await shop.scene.pause(10);
    await worker.stop();
  });
  await worker.done;
  assert.deepEqual([await shop.committed(), shop.warned(/./)], [1, []]);
});

test("a worker starts, stays alive and stops while the broker is down", async () => {
  await using shop = await openShop("ab");
  await shop.broker.faults.stop();
  let calls = 0;
  const worker = shop.kafka.worker(orders, { group }, () => (calls++, shop.scene.pause(3_000)));
  await shop.scene.pause(200_000);
  assert.partialDeepStrictEqual(worker.status(), { ready: false, alive: true });
  await shop.broker.faults.start();
  await shop.until(() => calls === 1);
  await shop.broker.faults.stop();
  await shop.scene.pause(10_000);
  assert.partialDeepStrictEqual(worker.status(), { ready: true, alive: true });
  const beganMs = shop.nowMs();
  await Promise.all([shop.kafka.close(), worker.done]);
  assert.ok(shop.nowMs() - beganMs < 10_000);
  assert.equal(shop.warned(/without its last commit/).length, 1);
});

test("the lag of a blocked partition keeps growing, in the status and in the metrics", async (t) => {
  await using shop = await openShop("abc");
  const callbacks = new Set<BatchObservableCallback>();
  const meter: Meter = Object.assign(Object.create(createNoopMeter()), {
    createObservableGauge: (name: string) => name,
    addBatchObservableCallback: (callback: BatchObservableCallback) => callbacks.add(callback),
    removeBatchObservableCallback: (callback: BatchObservableCallback) =>
      callbacks.delete(callback),
  });
  const worker = shop.kafka.worker(
    orders,
    { group },
    ({ key }) => key === "a" || Promise.reject(new RetryLater()),
  );
  metrics.setGlobalMeterProvider({ getMeter: () => meter });
  t.after(() => metrics.disable());
  await shop.until(() => callbacks.size === 1);
  await shop.fill("def");
  await shop.until(() => worker.status().lag === 5);
  const values = new Map<unknown, number>();
  for (const callback of callbacks)
    await callback({ observe: (name, value) => values.set(name, value) });
  assert.deepEqual(
    ["ready", "stuck", "lag", "dead_letters"].map((name) => values.get(`moldau.worker.${name}`)),
    [1, 0, 5, 0],
  );
  assert.ok(values.get("moldau.worker.failure.age")! > 5);
  await worker.stop();
  await shop.until(() => callbacks.size === 0);
});

test("the metrics of a worker have units, which exporters append to their names", async (t) => {
  await using shop = await openShop("");
  const meter: Meter = Object.create(createNoopMeter());
  const { mock } = t.mock.method(meter, "createObservableGauge");
  metrics.setGlobalMeterProvider({ getMeter: () => meter });
  t.after(() => metrics.disable());
  await shop.kafka.worker(orders, JOB, () => undefined).done;
  const units = mock.calls.map(({ arguments: [name, options] }) => [name, options?.unit]);
  assert.partialDeepStrictEqual(Object.fromEntries(units), {
    "moldau.worker.ready": "",
    "moldau.worker.stuck": "",
    "moldau.worker.lag": "{record}",
    "moldau.worker.failure.age": "s",
  });
});

test("options that cannot work are refused, and the types follow the options", async () => {
  await using shop = await openShop("");
  const { kafka } = shop;
  for (const options of [
    { order: "key", batch: true },
    { order: "key", transactional: true },
    { deadLetter: orders },
  ] as const)
    assert.throws(() => kafka.worker(orders, { group, ...options }, () => undefined), {
      code: "INVALID_ARGUMENT",
    });
  assert.throws(
    // @ts-expect-error A worker commits by itself.
    () => kafka.worker(orders, { group, commit: "manual" }, () => undefined),
    /no option commit/,
  );
  const signal = AbortSignal.abort();
  // @ts-expect-error Only a transactional worker has send.
  await kafka.worker(orders, { group, signal }, (_, { send }) => send).done;
  await kafka.worker(orders, { group, signal, batch: { max: 5 } }, (batch) => batch[0]?.value.id)
    .done;
  await kafka.worker(
    [orders, refunds],
    { group, signal },
    (one) => one.topic === "orders" && one.value.id,
  ).done;
});
