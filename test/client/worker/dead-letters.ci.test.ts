/** How a service learns of its dead letters. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { json, RecordDecodeError, topic, Unprocessable } from "../../../src/index.ts";
import { silentLogger, type LogFields } from "../../../src/common/logging/logger.ts";
import { dead, forever, group, openShop, orders } from "./shop.fixture.ts";

const JOB = { group, until: "end" } as const;

function refuse(): never {
  throw new Unprocessable("no");
}

for (const way of [{}, { order: "key" }, { batch: true }, { transactional: true }] as const) {
  test(`a letter is counted and reported after it is written, also that of a rerun (${JSON.stringify(way)})`, async () => {
    await using shop = await openShop("a");
    const reports: unknown[] = [];
    await using worker = shop.kafka.worker(
      orders,
      {
        group,
        ...way,
        onDeadLetter: async ({ topic, offset, record, error, attempts }) => {
          const letters = (await shop.letters()).length;
          reports.push([topic, offset, record?.value.id, String(error), attempts, letters]);
        },
      },
      (given) => {
        for (const record of [given].flat()) record.value.id = 99;
        refuse();
      },
    );
    assert.equal(worker.status().deadLetters, 0);
    await shop.scene.pause(10_000);
    await shop.kafka.admin.rerunDeadLetters(group, { all: true });
    await shop.until(() => reports.length === 2);
    assert.deepEqual(reports, [
      ["orders", 0, 0, "Unprocessable: no", 1, 1],
      ["orders", 0, 0, "Unprocessable: no", 1, 3],
    ]);
    assert.partialDeepStrictEqual(worker.status(), { ready: true, alive: true, deadLetters: 2 });
  });
}

for (const way of [{}, { deadLetter: false, onDecodeError: { deadLetter: dead } }] as const) {
  test(`a record that cannot be decoded is reported with its bytes (${Object.keys(way).join()})`, async () => {
    await using shop = await openShop("a");
    await shop.kafka.admin.ensure(dead);
    const stricter = topic("orders", { value: json(z.object({ currency: z.string() })) });
    const reports: unknown[] = [];
    const worker = shop.kafka.worker(
      stricter,
      {
        ...JOB,
        ...way,
        onDeadLetter: ({ record, keyBytes, error }) =>
          reports.push(record, String(keyBytes), error instanceof RecordDecodeError),
      },
      () => undefined,
    );
    await worker.done;
    assert.deepEqual([reports, worker.status().deadLetters], [[undefined, "a", true], 1]);
  });
}

test("a callback that throws or hangs is logged, and loses no letter", async () => {
  await using shop = await openShop("abc");
  const signals: AbortSignal[] = [];
  const onDeadLetter = ({ offset }: { offset: number }, { signal }: { signal: AbortSignal }) => {
    signals.push(signal);
    return offset === 0 ? refuse() : offset === 1 ? forever() : undefined;
  };
  await shop.kafka.worker(orders, { ...JOB, onDeadLetter }, refuse).done;
  assert.deepEqual([await shop.letters(), await shop.committed()], [[0, 1, 2], 3]);
  assert.deepEqual(
    [shop.warned(/onDeadLetter/).map((line) => line["offset"]), signals[1]?.aborted],
    [[0, 1], true],
  );
});

for (const [takesMs, calls] of [
  [5_000, 1],
  [25_000, 2],
] as const) {
  test(`a stop waits for a callback, or leaves it to the next instance (${takesMs} ms)`, async () => {
    await using shop = await openShop("a");
    let began = 0;
    const onDeadLetter = () => (began++, shop.scene.pause(takesMs));
    const first = shop.kafka.worker(orders, { group, onDeadLetter }, refuse);
    await shop.until(() => began === 1);
    await first.stop();
    await shop.kafka.worker(orders, { ...JOB, onDeadLetter }, refuse).done;
    assert.deepEqual([began, await shop.committed()], [calls, 1]);
  });
}

test("no more callbacks run at a time than calls", async () => {
  await using shop = await openShop("abcdefgh");
  let [running, most] = [0, 0];
  const onDeadLetter = async (): Promise<void> => {
    most = Math.max(most, ++running);
    await shop.scene.pause(20_000);
    running--;
  };
  await shop.kafka.worker(orders, { ...JOB, order: "key", concurrency: 2, onDeadLetter }, refuse)
    .done;
  assert.deepEqual([most, shop.warned(/onDeadLetter/)], [2, []]);
});

test("a letter is logged as an error, with the remedy of its cause", async () => {
  await using shop = await openShop("a");
  const remedies: unknown[] = [];
  const error = (_: string, fields?: LogFields): void => void remedies.push(fields?.["remedy"]);
  const kafka = await shop.scene.connect({ logger: { ...silentLogger, error } });
  await kafka.worker(orders, JOB, () => {
    const cause = Object.assign(new Error("no id"), { remedy: "Send an id." });
    throw new Unprocessable("no", { cause });
  }).done;
  assert.deepEqual(remedies, ["Send an id. List the letters with: moldau group failures billing"]);
});

for (const policy of ["compact", "delete"]) {
  test(`a rerun of all letters ${policy === "compact" ? "leaves out" : "includes"} those whose key has a newer record (${policy})`, async () => {
    await using shop = await openShop("");
    const { admin } = shop.kafka;
    await admin.createTopic({
      name: "addresses",
      partitions: 1,
      config: { "cleanup.policy": policy },
    });
    // Capital values fail. The key c has two letters, and d is deleted.
    const records = ["aX", "bX", "cX", "dX", "an", "cY", "d"].map(([key, value]) => ({
      key: key!,
      value: value ?? null,
    }));
    await shop.kafka.producer().sendAll("addresses", records);
    const reruns: number[] = [];
    const run = () =>
      shop.kafka.worker("addresses", { group, until: "end" }, ({ value, offset, isRerun }) => {
        if (isRerun) reruns.push(offset);
        else if (/[XY]/.test(String(value))) throw new Unprocessable("a bug");
      }).done;
    await run();
    const { superseded } = await admin.rerunDeadLetters(group, { all: true });
    await run();
    await admin.rerunDeadLetters(group, {
      record: { topic: "addresses", partition: 0, offset: 0 },
    });
    await run();
    assert.deepEqual(
      [superseded, reruns],
      policy === "compact" ? [3, [1, 5, 0]] : [undefined, [0, 1, 2, 3, 5]],
    );
  });
}
