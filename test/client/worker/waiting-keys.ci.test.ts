import assert from "node:assert/strict";
import { test } from "node:test";
import { queryObjects } from "node:v8";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import {
  avro,
  RetryLater,
  topic,
  Unprocessable,
  type Worker,
  type WorkerOptions,
} from "../../../src/index.ts";
import { batchOf, ConsumerRecord } from "../../../src/libraries/client/reading/consumer-record.ts";
import { runWith } from "../documented-program.fixture.ts";
import { numbers } from "../kit-scene.fixture.ts";
import { runCommand } from "./command.fixture.ts";
import { dead, group, openShop, orders, refunds } from "./shop.fixture.ts";

type Shop = Awaited<ReturnType<typeof openShop>>;

/** A service whose function fails for the keys in `down`. */
function openService(
  shop: Shop,
  options: Pick<WorkerOptions, "until" | "concurrency" | "onOutOfRange" | "onDecodeError"> = {},
  source: typeof orders = orders,
) {
  const down = new Set(["x"]);
  const done: number[] = [];
  const start = (): Worker =>
    shop.kafka.worker(
      source,
      {
        group,
        order: "key",
        maxAtWork: 4,
        fetchWaitMs: 10_000,
        retry: { delayMaxMs: 4_000 },
        ...options,
      },
      ({ key, offset }) => {
        if (down.has(key!)) throw new RetryLater("the endpoint is down");
        done.push(offset);
      },
    );
  return { down, done, start };
}

/** The even offsets have the key `x`. */
const ALTERNATING = "xa".repeat(20);
const [EVEN, ODD] = [0, 1].map((rest) => numbers(20).map((n) => 2 * n + rest)) as [
  number[],
  number[],
];

test("other keys pass a failing one, a restart repeats none, and the key catches up in order", async () => {
  await using shop = await openShop(ALTERNATING);
  const { down, done, start } = openService(shop);
  const first = start();
  await shop.scene.pause(6_000);
  assert.partialDeepStrictEqual(first.status(), { lag: 40, waitingKeys: 1, unread: 0 });
  await first.stop();
  await using second = start();
  await shop.scene.pause(6_000);
  assert.deepEqual([done, await shop.committed()], [ODD, 0]);
  down.clear();
  await shop.scene.pause(8_000);
  assert.deepEqual([done, await shop.committed()], [[...ODD, ...EVEN], 40]);
  assert.partialDeepStrictEqual(second.status(), { lag: 0, waitingKeys: 0, unread: 0 });
});

test("a worker with an end waits for the keys that it has taken over", async () => {
  await using shop = await openShop(ALTERNATING);
  const { down, done, start } = openService(shop, { until: "end" });
  const first = start();
  await shop.scene.pause(6_000);
  await first.stop();
  down.clear();
  await start().done;
  assert.deepEqual([done, await shop.committed()], [[...ODD, ...EVEN], 40]);
});

for (const [damage, change] of [
  ["lost", () => ""],
  ["cut off", (text: string) => text.slice(0, -9)],
  ["of another topic", (text: string) => text.replace(/"topicId":"/, "$&x")],
  ["for another offset", (text: string) => text.replace('"from":0', '"from":1')],
] as const) {
  test(`a note that is ${damage} repeats records and skips none`, async () => {
    await using shop = await openShop(ALTERNATING);
    const { admin } = shop.kafka;
    const { down, done, start } = openService(shop);
    const first = start();
    await shop.scene.pause(6_000);
    await first.stop();
    const { metadata } = (await admin.groupOffsets(group)).find(({ waiting }) => waiting)!;
    const commit = { topic: "orders", partition: 0, offset: 0, metadata: change(metadata) };
    await admin.alterGroupOffsets(group, [commit]);
    down.clear();
    await using _second = start();
    await shop.scene.pause(6_000);
    assert.deepEqual(
      done.slice(20).toSorted((a, b) => a - b),
      numbers(40),
    );
  });
}

test("the backlog of a failing key stays in the log, and its first record keeps no response", async () => {
  await using shop = await openShop("x".repeat(3_000) + "a");
  const count = () => queryObjects(ConsumerRecord, { format: "count" });
  const before = count();
  const letters: number[] = [];
  let isDown = true;
  await using _worker = shop.kafka.worker(
    orders,
    {
      group,
      order: "key",
      maxAtWork: 100,
      onDeadLetter: ({ record }) => letters.push(batchOf(record as never).bytes.length),
    },
    ({ offset }) => {
      if (offset === 0) throw isDown ? new RetryLater() : new Unprocessable();
    },
  );
  await shop.scene.pause(6_000);
  assert.ok(count() - before < 10, `${count() - before} records are in memory`);
  isDown = false;
  await shop.until(() => letters.length > 0);
  assert.ok(letters[0]! <= 8_192);
});

test("with more than 200 failing keys, a partition continues for maxAtWork records and warns", async () => {
  await using shop = await openShop([...numbers(201), ..."a".repeat(20).split("")]);
  const { down, done, start } = openService(shop, { concurrency: 1 });
  for (const key of numbers(201)) down.add(`${key}`);
  await using _worker = start();
  await shop.scene.pause(6_000);
  assert.deepEqual([done, shop.warned(/maxAtWork/).length], [[201, 202, 203], 1]);
  down.delete("7");
  await shop.until(() => done.length === 21);
});

test("if the brokers refuse the note, a partition waits after maxAtWork records and warns", async () => {
  await using shop = await openShop("xa", { settings: { "offset.metadata.max.bytes": 50 } });
  const { down, done, start } = openService(shop);
  await using _worker = start();
  await shop.scene.pause(10_000);
  await shop.fill("aaaaaa");
  await shop.scene.pause(10_000);
  assert.deepEqual(done, [1, 2, 3]);
  assert.match(String(shop.warned(/maxAtWork/)[0]?.remedy), /offset.metadata.max.bytes/);
  down.clear();
  await shop.until(() => done.length === 8);
});

for (const [name, value, config] of [
  ["retention.ms", 240_000, {}],
  ["delete.retention.ms", 240_000, { "cleanup.policy": "compact" }],
] as const) {
  test(`the records of a failing key become letters after half of ${name}`, async () => {
    await using shop = await openShop("");
    const source = { name: "hooks", partitions: 1, config: { ...config, [name]: value } };
    await shop.kafka.admin.createTopic(source);
    const send = () =>
      shop.kafka.producer().sendAll("hooks", [
        { key: "x", value: "" },
        { key: "x", value: "" },
      ]);
    const called = new Set<number>();
    await using _worker = shop.kafka.worker(
      "hooks",
      { group, order: "key", fetchWaitMs: 10_000, retry: { delayMaxMs: 4_000 } },
      ({ offset }) => {
        called.add(offset);
        throw new RetryLater("the endpoint is down");
      },
    );
    await send();
    await shop.scene.pause(115_000);
    await send();
    assert.deepEqual(await shop.letters(), []);
    await shop.scene.pause(15_000);
    assert.deepEqual(
      [await shop.letters(), [...called]],
      [
        [0, 1],
        [0, 2],
      ],
    );
  });
}

test("a failing key keeps waiting without a limit that applies, or without a dead letter topic", async () => {
  await using shop = await openShop("");
  const configs = [
    { "retention.ms": -1 },
    { "delete.retention.ms": 2_000 },
    { "cleanup.policy": "compact", "retention.ms": 2_000 },
    { "cleanup.policy": "compact", "delete.retention.ms": 0 },
    { "retention.ms": 2_000 },
  ];
  for (const [at, config] of configs.entries()) {
    await shop.kafka.admin.createTopic({ name: `hooks${at}`, partitions: 1, config });
    await shop.kafka.producer().send(`hooks${at}`, { key: "x", value: "" });
  }
  let isDown = true;
  const work = (): void => {
    if (isDown) throw new RetryLater("the endpoint is down");
  };
  const options = { order: "key", until: "end", retry: { delayMaxMs: 1_000 } } as const;
  const workers = [
    shop.kafka.worker(["hooks0", "hooks1", "hooks2", "hooks3"], { ...options, group }, work),
    shop.kafka.worker("hooks4", { ...options, group: "other", deadLetter: false }, work),
  ];
  await shop.scene.pause(8_000);
  isDown = false;
  await Promise.all(workers.map(({ done }) => done));
  assert.deepEqual(await shop.letters(), []);
});

test("after a success of its key, a record gets its call however long it has waited", async () => {
  await using shop = await openShop("");
  const config = { "retention.ms": 40_000 };
  await shop.kafka.admin.createTopic({ name: "hooks", partitions: 1, config });
  const records = [0, 15_000, 0].map((laterMs) => ({
    key: "x",
    value: "",
    timestamp: Math.floor(shop.nowMs()) + laterMs,
  }));
  await shop.kafka.producer().sendAll("hooks", records);
  const done: number[] = [];
  const options = { group, order: "key", until: "end", retry: { delayMaxMs: 4_000 } } as const;
  await shop.kafka.worker("hooks", options, ({ offset }) => {
    if (offset === 0) throw new RetryLater("the endpoint is down");
    done.push(offset);
  }).done;
  assert.deepEqual([await shop.letters(), done], [[0], [1, 2]]);
});

for (const onOutOfRange of [undefined, "earliest"] as const) {
  test(`waiting records that were deleted ${onOutOfRange ? "are skipped if the program says so" : "end the worker"}`, async () => {
    await using shop = await openShop(ALTERNATING);
    const { down, done, start } = openService(shop, { onOutOfRange });
    await using worker = start();
    await shop.scene.pause(6_000);
    await shop.kafka.admin.deleteRecords([{ topic: "orders", partition: 0, before: 36 }]);
    down.clear();
    if (onOutOfRange !== undefined) {
      await shop.scene.pause(8_000);
      return assert.deepEqual(done.slice(20), [0, 36, 38]);
    }
    const { code, remedy } = await worker.done.catch((error) => error);
    assert.equal(code, "OFFSET_OUT_OF_RANGE");
    await runCommand(shop, `${/moldau .*/.exec(remedy)![0]} --yes`);
    await using _next = start();
    await shop.scene.pause(6_000);
    assert.deepEqual(
      done.slice(20).toSorted((a, b) => a - b),
      [0, 36, 38],
    );
  });
}

for (const [onDecodeError, letters] of [
  [undefined, [30]],
  ["skip", []],
] as const) {
  for (const isAsync of [false, true]) {
    test(`a record that is read again follows onDecodeError ${onDecodeError} (${isAsync ? "async" : "sync"})`, async () => {
      await using shop = await openShop(ALTERNATING);
      const decode = (text: string): string =>
        text.includes(":30}") ? assert.fail("invalid") : text;
      const value = {
        name: "text",
        encode: (text: string) => Buffer.from(text),
        decode: (bytes: Uint8Array) =>
          isAsync ? shop.scene.pause(1).then(() => decode(String(bytes))) : decode(String(bytes)),
      };
      const source = topic("orders", { key: "string", value });
      const { down, done, start } = openService(shop, { onDecodeError }, source as never);
      await using _worker = start();
      await shop.scene.pause(6_000);
      down.clear();
      await shop.scene.pause(8_000);
      assert.deepEqual(done, [...ODD, ...EVEN.filter((offset) => offset !== 30)]);
      assert.deepEqual([await shop.letters(), await shop.committed()], [letters, 40]);
    });
  }
}

test("a record that is read again waits for the schema registry", async () => {
  await using shop = await openShop("", { schemaRegistry: true });
  const registry = shop.broker.schemaRegistry;
  const id = await registry.register("refunds-value", '"int"');
  const value = Buffer.from([0, 0, 0, 0, id, 2]);
  await shop.kafka.producer().sendAll(
    refunds.name,
    ["x", "x", "a"].map((key) => ({ key, value })),
  );
  const first = openService(shop, {}, refunds as never).start();
  await shop.scene.pause(6_000);
  await first.stop();
  registry.failWith(503);
  const source = topic(refunds.name, { key: "string", value: avro({ registry: registry.url }) });
  const { down, done, start } = openService(shop, { until: "end" }, source as never);
  down.clear();
  const second = start();
  await shop.scene.pause(6_000);
  assert.deepEqual(done, []);
  await registry.start();
  await second.done;
  assert.deepEqual([done, await shop.letters()], [[0, 1], []]);
});

test("reruns of other keys pass those of a failing key", async () => {
  await using shop = await openShop(ALTERNATING);
  const options = { group, order: "key", concurrency: 1 } as const;
  await shop.kafka.worker(orders, { ...options, until: "end" }, () =>
    Promise.reject(new Unprocessable()),
  ).done;
  await shop.kafka.admin.rerunDeadLetters(group, { all: true });
  const { down, done, start } = openService(shop);
  const first = start();
  await shop.scene.pause(6_000);
  await first.stop();
  down.clear();
  await using _second = start();
  await shop.scene.pause(6_000);
  assert.deepEqual(done, [...ODD, ...EVEN]);
});

test("waiting reruns that were deleted from the dead letter topic do not end the worker", async () => {
  await using shop = await openShop("xxxx");
  const { admin } = shop.kafka;
  await shop.kafka.worker(orders, { group, until: "end" }, () =>
    Promise.reject(new Unprocessable()),
  ).done;
  await admin.rerunDeadLetters(group, { all: true });
  const { down, done, start } = openService(shop);
  await using worker = start();
  await shop.scene.pause(6_000);
  // The four letters come first, so only the last request remains.
  await admin.deleteRecords([{ topic: dead.name, partition: 0, before: 7 }]);
  down.clear();
  await shop.scene.pause(6_000);
  assert.deepEqual([done, worker.status().alive], [[0, 3], true]);
  assert.partialDeepStrictEqual(shop.warned(/offset is not in the log/), [{ goesOnAt: 7 }]);
});

test("keys that catch up take turns, and leave slots to the others", async () => {
  await using shop = await openShop(numbers(400).map((n) => n % 20));
  let isDown = true;
  const waits: number[] = [];
  const options = { group, order: "key", maxAtWork: 200, retry: { delayMaxMs: 1_000 } } as const;
  await shop.fill("a");
  await using _worker = shop.kafka.worker(orders, options, async ({ key, timestamp }) => {
    if (key === "a") return void waits.push(shop.nowMs() - timestamp);
    if (isDown) throw new RetryLater();
    await shop.scene.pause(2_000);
  });
  await shop.scene.pause(10_000);
  isDown = false;
  await shop.scene.pause(10_000);
  await shop.fill("a");
  await shop.until(() => waits.length === 2);
  assert.ok(waits[1]! <= 2_500, `it waited for ${waits[1]} ms`);
  await shop.scene.pause(80_000);
  assert.equal(await shop.committed(), 402, "they use all slots that are free");
});

test("the guide's webhooks arrive in order, and an unreachable partner delays only itself", async () => {
  await using shop = await openShop(ALTERNATING.repeat(60));
  const received: Record<string, number[]> = { a: [], x: [] };
  const answers = [undefined, 503, 429];
  const fetch = async (key: string, { body }: { body: string }) => {
    const status = key === "x" && answers.length > 0 ? answers.shift() : 200;
    if (status === undefined) throw new TypeError("fetch failed");
    if (status === 200) received[key]!.push(JSON.parse(body).id);
    return new Response(null, { status });
  };
  const names = { kafka: shop.kafka, hooks: orders, urlOf: String, fetch, RetryLater };
  await using _worker = (await runWith(
    names,
    `return ${markedBlock("worker-webhooks")}`,
  )) as Worker;
  await shop.until(() => received.a!.length === 1_200);
  assert.deepEqual(received.x, []);
  await shop.until(() => received.x!.length === 1_200);
  assert.deepEqual(
    received.x,
    numbers(1_200).map((n) => 2 * n),
  );
});
