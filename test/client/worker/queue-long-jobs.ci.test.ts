/** A long job of a queue, with more than a window of quick jobs behind it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { json, topic, Unprocessable, type WorkerOptions } from "../../../src/index.ts";
import { KitScene, numbers } from "../kit-scene.fixture.ts";

const jobs = topic("jobs", { value: json<number>() });
const QUICK = 250;

/** Job 0 calls `long` with the number of its call. */
async function openQueue(long: (call: number) => Promise<void>, options?: Partial<WorkerOptions>) {
  const settings = { "group.share.partition.max.record.locks": 100 };
  const scene = await KitScene.open({ settings });
  const kafka = await scene.connect({ logger: "silent" });
  await kafka.admin.createTopic({ name: "jobs", partitions: 1 });
  await kafka.producer().sendAll(
    jobs,
    numbers(1 + QUICK).map((value) => ({ value })),
  );
  const counts = { long: 0, quick: 0 };
  const start = async () => {
    const own = await scene.connect({ logger: "silent" });
    const all = { group: "jobs", order: "none", timeoutMs: Infinity, ...options } as const;
    const worker = own.worker(jobs, all as WorkerOptions & { batch?: false }, ({ value }) =>
      value === 0 ? long(++counts.long) : counts.quick++,
    );
    worker.done.catch(() => undefined);
    return { worker, crash: () => own.cluster.close() };
  };
  const listed = async (): Promise<unknown[]> => {
    const { causes } = await kafka.admin.deadLetters({ group: "jobs" });
    return causes.map(({ name, dead, queued }) => [name, dead, queued]);
  };
  const first = await start();
  await scene.pause(15_000);
  assert.deepEqual(counts, { long: 1, quick: QUICK });
  const dispose = () => scene[Symbol.asyncDispose]();
  return { scene, kafka, counts, first, start, listed, [Symbol.asyncDispose]: dispose };
}

const never = (): Promise<void> => new Promise(() => undefined);

test("a long job holds up no other, and runs once while other instances come and go", async () => {
  const end = Promise.withResolvers<void>();
  await using queue = await openQueue(() => end.promise);
  const { scene, counts } = queue;
  assert.deepEqual(await queue.listed(), [["LongCall", 0, 1]]);
  for (const _ of numbers(8)) {
    const { worker } = await queue.start();
    await scene.pause(20_000);
    await worker.stop();
  }
  end.resolve();
  await scene.pause(200_000);
  assert.deepEqual([counts, await queue.listed()], [{ long: 1, quick: QUICK }, []]);
  assert.equal(await scene.lagOf(queue.kafka, "jobs"), 0);
});

for (const outcome of ["success", "crash"] as const) {
  test(`the lease of a long job outlasts many deployments after a ${outcome}`, async () => {
    const end = Promise.withResolvers<void>();
    await using queue = await openQueue(async (call) => (call > 1 ? undefined : end.promise));
    const { scene, counts, first } = queue;
    if (outcome === "crash") first.crash();
    else end.resolve();
    await first.worker.stop({ drainMs: 1_000 });
    for (const _ of numbers(7)) {
      const { worker } = await queue.start();
      await scene.pause(6_000);
      await worker.stop();
    }
    await queue.start();
    await scene.pause(100_000);
    assert.deepEqual([counts.long, await queue.listed()], [outcome === "crash" ? 2 : 1, []]);
  });
}

test("a long job that fails keeps its attempts, and its letter stays", async () => {
  const end = Promise.withResolvers<void>();
  await using queue = await openQueue((call) =>
    call === 1 ? end.promise : Promise.reject(new Unprocessable("bad")),
  );
  end.reject(new Error("a bug"));
  await queue.scene.pause(100_000);
  assert.deepEqual([queue.counts.long, await queue.listed()], [2, [["Unprocessable", 1, 0]]]);
});

test("a long job that fails and waits moves with its delay", async () => {
  const end = Promise.withResolvers<void>();
  const long = async (call: number) => (call > 1 ? undefined : end.promise);
  await using queue = await openQueue(long, { retry: { delayMs: 300_000 } });
  end.reject(new Error("a bug"));
  await queue.scene.pause(120_000);
  assert.deepEqual([queue.counts.long, await queue.listed()], [1, [["Error", 0, 1]]]);
  await queue.scene.pause(260_000);
  assert.deepEqual([queue.counts.long, await queue.listed()], [2, []]);
});

test("a stuck job runs again only after its instance has stopped", async () => {
  const long = async (call: number) => (call > 1 ? undefined : never());
  await using queue = await openQueue(long, { timeoutMs: 3_000 });
  await queue.start();
  await queue.scene.pause(100_000);
  assert.equal(queue.counts.long, 1);
  await queue.first.worker.stop({ drainMs: 0 });
  await queue.scene.pause(120_000);
  assert.deepEqual([queue.counts.long, await queue.listed()], [2, []]);
});

test("a long job keeps its lease while its instance drains", async () => {
  const end = Promise.withResolvers<void>();
  await using queue = await openQueue(() => end.promise);
  const stopped = queue.first.worker.stop({ drainMs: 600_000 });
  await queue.start();
  await queue.scene.pause(300_000);
  end.resolve();
  await stopped;
  await queue.scene.pause(200_000);
  assert.deepEqual([queue.counts.long, await queue.listed()], [1, []]);
});

for (const [outageMs, outcome, calls] of [
  [40_000, "succeeds", 1],
  [100_000, "fails", 2],
] as const) {
  test(`a long job whose lease cannot be renewed for ${outageMs} ms has ${calls} calls if it then ${outcome}`, async () => {
    const end = Promise.withResolvers<void>();
    await using queue = await openQueue(async (call) => (call > 1 ? undefined : end.promise));
    const { scene, counts } = queue;
    scene.broker.faults.answer("Produce", "INVALID_RECORD", { times: Infinity });
    await scene.pause(outageMs);
    scene.broker.faults.heal();
    await scene.pause(40_000);
    if (outcome === "fails") end.reject(new Error("a bug"));
    else end.resolve();
    await scene.pause(80_000);
    assert.deepEqual([counts.long, await queue.listed()], [calls, []]);
  });
}
