/** Calls that are slow or wait for long do not cost other records more than they must. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { json, RetryLater, topic } from "../../../src/index.ts";
import { KitScene, numbers } from "../kit-scene.fixture.ts";

const work = topic("work", { key: "string", value: json<number>(), partitions: 1 });

async function withRecords(scene: KitScene, count: number) {
  const kafka = await scene.connect({ logger: "silent" });
  await kafka.admin.ensure(work);
  const records = numbers(count).map((value) => ({ key: `k${value}`, value }));
  await kafka.producer().sendAll(work, records);
  return kafka;
}

async function hang(signal: AbortSignal): Promise<never> {
  await once(signal, "abort");
  throw new RetryLater("no answer", { cause: signal.reason });
}

test("a batch that is too long for timeoutMs is halved, although its function throws RetryLater", async () => {
  await using scene = await KitScene.open();
  const kafka = await withRecords(scene, 40);
  const done: number[] = [];
  const options = { group: "g", batch: true, timeoutMs: 2_000 } as const;
  await using _ = kafka.worker(work, options, async (records, { signal }) => {
    if (records.length > 10) await hang(signal);
    done.push(...records.map(({ value }) => value));
  });
  await scene.pause(30_000);
  assert.deepEqual(done, numbers(40));
});

test("the retry after a quick failure goes before those of keys that hang", async () => {
  await using scene = await KitScene.open();
  const kafka = await withRecords(scene, 40);
  const callsMs: number[] = [];
  const options = { group: "g", order: "key", concurrency: 4, timeoutMs: 3_000 } as const;
  const worker = kafka.worker(work, options, async ({ key }, { signal }) => {
    if (key !== "healthy") await hang(signal);
    if (callsMs.push(scene.clock.monotonicMs()) === 1) throw new RetryLater("busy");
  });
  await scene.pause(70_000);
  await kafka.producer().send(work, { key: "healthy", value: 0 });
  await scene.until("the retry", () => callsMs.length === 2);
  await worker.stop({ drainMs: 0 });
  assert.ok(callsMs[1]! - callsMs[0]! <= 1_200 + options.timeoutMs, String(callsMs));
});

test("a job that is moved keeps the delay of its retry", async () => {
  await using scene = await KitScene.open();
  const kafka = await withRecords(scene, 1);
  const callsMs: number[] = [];
  const options = { group: "g", order: "none", retry: { delayMs: 100_000 } } as const;
  await using _ = kafka.worker(work, options, () => {
    if (callsMs.push(scene.clock.monotonicMs()) === 1) throw new Error("a bug");
  });
  await scene.pause(130_000);
  assert.ok(callsMs[1]! - callsMs[0]! >= 80_000, String(callsMs));
});

test("a stop does not wait for the retry of a call that has timed out, here or in a former instance", async () => {
  await using scene = await KitScene.open();
  const kafka = await withRecords(scene, 1);
  let calls = 0;
  const options = { group: "g", order: "key", timeoutMs: 20_000 } as const;
  for (const call of [2, 3]) {
    const worker = kafka.worker(work, options, (_, { signal }) => (calls++, hang(signal)));
    await scene.until("the retry", () => calls === call);
    const beganMs = scene.clock.monotonicMs();
    await worker.stop({ drainMs: 60_000 });
    assert.ok(scene.clock.monotonicMs() - beganMs < 5_000, `call ${call}`);
  }
  assert.equal((await kafka.admin.groupLag("g")).lag, 1);
});
