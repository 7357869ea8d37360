/** Reruns in a group whose workers read different topics. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { topic, Unprocessable, type Kafka, type WorkerOptions } from "../../../src/index.ts";
import { dead, group, invoices, openShop } from "./shop.fixture.ts";

const NAMES = ["a", "b", "c"] as const;

/** A group with a worker for each topic. Each record has become a letter, and those of the topics alternate. */
async function openService(options: Partial<WorkerOptions>, { clients = 1, rounds = 3 } = {}) {
  const shop = await openShop("");
  const { kafka, scene } = shop;
  await kafka.admin.ensure(NAMES.map((name) => topic(name, { partitions: 2 })));
  const reruns: string[] = [];
  const start = (client: Kafka, name: string, selection: string | RegExp = name) =>
    client.worker(selection, { ...options, group } as { group: string }, async (given, call) => {
      for (const record of [given].flat()) {
        if (!record.isRerun) throw new Unprocessable(`bug in ${name}`);
        await scene.pause(100);
        // A retry must still run while the next request waits for its handover.
        if (options.order === "key" && record.attempt === 1) throw new Error("not yet");
        if ("send" in call && typeof call.send === "function")
          await call.send(invoices, { value: 1 });
        reruns.push(`${name} ${record.topic}${String(record.value)}`);
      }
    });
  const all = [kafka];
  while (all.length < clients) all.push(await shop.connect(`instance-${all.length}`));
  const workers = NAMES.map((name, index) => start(all[index % clients]!, name));
  const expected: string[] = [];
  for (let round = 0; round < rounds; round++) {
    for (const name of NAMES) {
      await kafka
        .producer()
        .send(name, { value: `${round}`, key: `${round}`, partition: round % 2 });
      const count = expected.push(`${name} ${name}${round}`);
      await scene.until("it is a letter", async () =>
        (await shop.letters().catch(() => [])).length === count ? true : undefined,
      );
    }
  }
  const listed = async (): Promise<string[]> =>
    (await kafka.admin.deadLetters({ group })).causes
      .map(({ name, message, dead: count, queued }) => `${name}: ${message} ${count}/${queued}`)
      .sort();
  await scene.pause(5_000);
  return {
    ...shop,
    start,
    workers,
    reruns,
    listed,
    expected: expected.sort(),
    rerunAll: () => kafka.admin.rerunDeadLetters(group, { all: true }),
    /** Waits until the group has had time for each handover. */
    async settle(limitMs: number): Promise<void> {
      const untilMs = shop.nowMs() + limitMs;
      do await scene.pause(5_000);
      while (shop.nowMs() < untilMs && (await listed()).some((line) => !line.endsWith("/0")));
    },
  };
}

for (const [clients, options] of [
  [1, {}],
  [3, { order: "key" }],
  [3, { groupProtocol: "classic", batch: true }],
  [3, { transactional: true }],
  [3, { deadLetter: topic(dead.name, { partitions: 2 }) }],
] as const) {
  test(`each rerun reaches the worker of its topic once (${clients} clients, ${Object.keys(options).join()})`, async () => {
    await using service = await openService(options, { clients, rounds: 6 });
    assert.equal((await service.rerunAll()).letters, 18);
    await service.settle(120_000);
    assert.deepEqual([service.reruns.toSorted(), await service.listed()], [service.expected, []]);
    assert.equal((await service.invoiced()).length, "transactional" in options ? 18 : 0);
    assert.deepEqual(service.warned(/^(?!a record (went|failed))/), []);

    await service.scene.pause(20_000);
    const { members } = await service.kafka.admin.describeGroup(group);
    assert.ok(members.every((one) => "topics" in one && one.topics.includes(dead.name)));
  });
}

test("alternating requests that were queued for a stopped group reach workers that start one by one", async () => {
  await using service = await openService({}, { rounds: 2 });
  await Promise.all(service.workers.map((worker) => worker.stop()));
  await service.rerunAll();
  for (const name of NAMES.toReversed()) {
    service.start(await service.connect(name), name, name === "b" ? /^B$/i : name);
    await service.scene.pause(15_000);
  }
  await service.settle(300_000);
  assert.deepEqual([service.reruns.toSorted(), await service.listed()], [service.expected, []]);
});

test("a request that no member can run keeps its cause, lets the others pass, and can run later", async () => {
  await using service = await openService({}, { rounds: 2 });
  await service.workers[0]!.stop();
  await service.rerunAll();
  await service.settle(300_000);
  assert.deepEqual(
    [service.reruns.toSorted(), await service.listed()],
    [service.expected.slice(2), ["Unprocessable: bug in a 2/0"]],
  );
  assert.equal(service.warned(/no member/).length, 2);
  assert.deepEqual(
    service.workers.map((worker) => worker.status().deadLetters),
    [2, 2, 2],
  );

  service.start(service.kafka, "a");
  await service.scene.pause(15_000);
  await service.rerunAll();
  await service.settle(120_000);
  assert.deepEqual([service.reruns.toSorted(), await service.listed()], [service.expected, []]);
});
