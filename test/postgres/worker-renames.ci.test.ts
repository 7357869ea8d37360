import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { kafkaError } from "../../src/libraries/client/errors/errors.ts";
import { Unprocessable, type Worker } from "../../src/libraries/client/index.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import type { OutboxWorkerOptions } from "../../src/libraries/postgres/index.ts";
import { database, openDatabase, orders, type OutboxScene } from "./outbox-scene.fixture.ts";
import { checkHistory } from "./release-history.fixture.ts";
import {
  finished,
  openScene,
  pay,
  payments,
  produce,
  startInstance,
  type Instance,
} from "./worker-scene.fixture.ts";

await openDatabase();

type Options = Partial<Omit<OutboxWorkerOptions, "batch" | "id" | "onDeadLetter">> & {
  readonly id?: (record: { value: string }) => string;
};

function start({ outbox }: Instance, options: Options): Worker {
  return outbox.worker(orders, { group: "a", until: "end", ...options }, ({ value }, { tx }) =>
    pay(tx, value),
  );
}

/** Writes orders, and runs a new instance until it has processed them. */
async function release(
  scene: OutboxScene,
  options: Options,
  ...values: string[]
): Promise<Instance> {
  const instance = await startInstance(scene);
  await produce(instance, ...values);
  await finished(scene, start(instance, options));
  return instance;
}

async function waiting(scene: OutboxScene, worker: Worker, reason: RegExp): Promise<void> {
  await scene.until("the reason", () => scene.warnings.some((line) => reason.test(line)));
  assert.equal(worker.status().ready, false);
}

async function standingBy(scene: OutboxScene, worker: Worker): Promise<void> {
  await scene.until("the worker is ready", () => worker.status().ready);
  await sleep(scene.kit.clock, 15_000);
  assert.deepEqual([worker.status().ready, worker.status().lag], [true, undefined]);
}

function plain({ kafka, outbox }: Instance, effect?: string): Worker {
  return kafka.worker(orders, { group: "a" }, ({ value }) =>
    outbox.transaction(async ({ tx }) => {
      if (effect === undefined || (await outbox.isNew(tx, effect, value))) await pay(tx, value);
    }),
  );
}

test("a history of releases processes each order once", () => checkHistory(1));

test("a second successor is refused, its remedies work, and so does a rollback", async () => {
  await using scene = await openScene();
  const { kafka } = await release(scene, {}, "1");
  await release(scene, { group: "b", idsOf: "a" }, "2");
  await assert.rejects(release(scene, { group: "c", idsOf: "a" }), {
    code: "NAME_CONFLICT",
    remedy: /idsOf: "b".*group reset/,
  });
  await release(scene, { group: "c", idsOf: "b" }, "3");
  await assert.rejects(release(scene, { group: "c", idsOf: "other" }), /continues the work of b/);
  const offsets = await kafka.admin.groupOffsets("a");
  await release(scene, {}, "4");
  await release(scene, { group: "b", idsOf: "c" }, "5");
  await release(scene, { group: "c" }, "6");
  assert.equal((await payments()).join(""), "123456");
  await kafka.admin.alterGroupOffsets(
    "split",
    offsets.map(({ topic, partition, offset }) => ({ topic, partition, offset })),
  );
  await release(scene, { group: "split" });
  assert.equal((await payments()).join(""), "12233445566");
});

test("of two successors that start at once, one is refused", async () => {
  await using scene = await openScene();
  await release(scene, {}, "1");
  const results = await Promise.allSettled(
    ["b", "c"].map((group) => release(scene, { group, idsOf: "a" })),
  );
  assert.deepEqual(results.map(({ status }) => status).toSorted(), ["fulfilled", "rejected"]);
});

test("a successor waits while a plain predecessor runs, and finishes an interrupted start without idsOf", async (t) => {
  await using scene = await openScene();
  const instance = await startInstance(scene);
  await produce(instance, "1");
  const former = plain(await startInstance(scene));
  await scene.until("the payment", async () => (await payments()).length > 0);
  const denied = kafkaError("denied", { code: "GROUP_AUTHORIZATION_FAILED" });
  t.mock.method(instance.kafka.admin, "alterGroupOffsets", () => Promise.reject(denied));
  const interrupted = start(instance, { group: "b", idsOf: "a" });
  await standingBy(scene, interrupted);
  await former.stop();
  await assert.rejects(finished(scene, interrupted), { code: denied.code });
  await release(scene, { group: "b", from: "latest" }, "2");
  assert.deepEqual(await payments(), ["1", "2"]);
});

test("a successor and a group that is rolled back each wait for the other, and continue at its offsets", async () => {
  await using scene = await openScene();
  const instance = await release(scene, {}, "1");
  const run = async (options: Options): Promise<Worker> =>
    (await startInstance(scene)).outbox.worker(
      orders,
      { group: "a", ...options },
      ({ value }, { tx }) => {
        if (value === "bad" && options.group === "b") throw new Unprocessable("invalid");
        return pay(tx, `${value}${options.group ?? "a"}`);
      },
    );
  const paid = async (...values: string[]): Promise<void> => {
    await produce(instance, ...values);
    await scene.until("the payment", async () =>
      (await payments()).some((one) => one.startsWith(values.at(-1)!)),
    );
  };
  const former = await run({});
  await paid("2");
  const successor = await run({ group: "b", idsOf: "a", id: ({ value }) => value });
  await standingBy(scene, successor);
  await paid("3");
  assert.deepEqual(scene.warnings, []);
  await sleep(scene.kit.clock, 300_000);
  assert.match(scene.warnings.join("\n"), /^a worker waits until.*new name and no idsOf.*$/);
  await former.stop();
  await paid("4");
  await standingBy(scene, await run({}));
  await paid("bad", "5");
  await successor.stop();
  await paid("6");
  assert.deepEqual(await payments(), ["1", "2a", "3a", "4b", "5b", "6a"]);
});

for (const from of [undefined, "latest"] as const) {
  test(`a worker takes over its predecessor's offsets while another worker of its group runs, with from ${from}`, async () => {
    await using scene = await openScene();
    const instance = await startInstance(scene);
    await produce(instance, "skipped");
    const former = start(instance, { from: "latest", until: undefined });
    await scene.until("the former worker is ready", () => former.status().lag === 0);
    await produce(instance, "1");
    await scene.until("the payment", async () => (await payments()).length === 1);
    await former.stop();
    await produce(instance, "2");
    const next = await startInstance(scene);
    const other = next.kafka.worker("paid", { group: "b" }, () => undefined);
    await scene.until("the other worker is ready", () => other.status().ready);
    await finished(scene, start(next, { group: "b", idsOf: "a", from }));
    assert.deepEqual(await payments(), ["1", "2"]);
  });
}

test("a group and its successor are refused in one client, and divide no records if they start at once", async () => {
  await using scene = await openScene();
  const instance = await release(scene, {}, "1");
  const former = plain(instance);
  await assert.rejects(finished(scene, start(instance, { group: "b", idsOf: "a" })), {
    code: "NAME_CONFLICT",
    message: /this client has workers/,
  });
  await former.stop();
  await release(scene, { group: "b", idsOf: "a" });
  const [first, second] = [await startInstance(scene), await startInstance(scene)];
  const paying = ({ outbox }: Instance, group: string): Worker =>
    outbox.worker(orders, { group }, (_, { tx }) => pay(tx, group));
  const [a, b] = [paying(first, "a"), paying(second, "b")];
  await scene.until("both have joined", () => [a, b].every((one) => one.status().lag === 0));
  await produce(instance, "2", "3");
  await scene.until("the reason", () =>
    scene.warnings.some((line) => /^a record waits.*new name/.test(line)),
  );
  assert.deepEqual(await payments(), ["1"]);
  await a.stop();
  await scene.until("the payments", async () => (await payments()).length === 3);
  assert.deepEqual(await payments(), ["1", "b", "b"]);
});

test("a successor waits if it may not read the former offsets, or if they are gone", async (t) => {
  await using scene = await openScene();
  const instance = await release(scene, {}, "1");
  const { admin } = instance.kafka;
  const error = kafkaError("denied", { code: "GROUP_AUTHORIZATION_FAILED" });
  const denial = t.mock.method(admin, "groupOffsetsOf", () =>
    Promise.resolve([{ name: "a", error }]),
  );
  const denied = start(instance, { group: "b", idsOf: "a", from: "latest" });
  await waiting(scene, denied, /may not read the offsets of "a".*USER describe group:a/);
  await denied.stop();
  denial.mock.restore();
  await admin.deleteGroups(["a"]);
  await produce(instance, "2");
  const worker = start(instance, { group: "b", idsOf: "a" });
  await waiting(scene, worker, /"a" has no offsets.*group reset/);
  await admin.alterGroupOffsets(
    "b",
    [0, 1, 2].map((partition) => ({ topic: "orders", partition, offset: 0 })),
  );
  await finished(scene, worker);
  assert.deepEqual(await payments(), ["1", "2"]);
});

test("a switch from isNew waits until idsOf names the effect", async () => {
  await using scene = await openScene();
  const instance = await startInstance(scene);
  await produce(instance, "1");
  const former = plain(instance, "charge");
  await scene.until("the payment", async () => (await payments()).length > 0);
  await former.stop();
  for (const [options, reason] of [
    [{}, /a group waits.*idsOf: \\"charge/],
    [{ group: "b", idsOf: "charge" }, /"charge" has no offsets/],
  ] as const) {
    await using worker = start(await startInstance(scene), options);
    await waiting(scene, worker, reason);
  }
  await release(scene, { idsOf: "charge", id: ({ value }) => value }, "1", "2");
  assert.deepEqual(await payments(), ["1", "2"]);
  await release(scene, { group: "c", idsOf: "a", id: ({ value }) => value }, "2", "3");
  const { outbox } = instance;
  for (const id of ["1", "2", "3", "4"])
    assert.equal(await outbox.transaction(({ tx }) => outbox.isNew(tx, "charge", id)), id === "4");
});

/** The group `mail` has processed `paid`, and gains `orders` in an instance that may also run `beside`. */
async function addTopic(scene: OutboxScene, beside?: (instance: Instance) => Worker) {
  const first = await startInstance(scene);
  await first.kafka.producer().send("paid", { value: "x" });
  const options = { group: "mail", until: "end" } as const;
  const once = first.outbox.worker("paid", { ...options, from: "earliest" }, () => undefined);
  await finished(scene, once);
  scene.warnings.length = 0;
  const next = await startInstance(scene);
  const worker = next.outbox.worker(["paid", "orders"], options, ({ value }, { tx }) =>
    pay(tx, `mail ${String(value)}`),
  );
  beside?.(next);
  return worker;
}

for (const [kind, run] of Object.entries({
  "an outbox's worker": (instance: Instance) => start(instance, { until: undefined }),
  "a worker with isNew": (instance: Instance) => plain(instance, "charge"),
})) {
  for (const isKept of [true, false]) {
    test(`an added topic ${isKept ? "runs if the program keeps" : "waits if the program drops"} ${kind} that has processed it`, async () => {
      await using scene = await openScene();
      const instance = await startInstance(scene);
      await produce(instance, "1");
      run(instance);
      await scene.until("the payment", async () => (await payments()).length > 0);
      await instance.kafka.close();
      const worker = await addTopic(scene, isKept ? run : undefined);
      if (isKept) await finished(scene, worker);
      else await waiting(scene, worker, /^a group with an added topic waits.*idsOf: \\"a\\"\./);
      assert.deepEqual(await payments(), isKept ? ["1", "mail 1"] : ["1"]);
    });
  }
}

test("an added topic that no group has read runs, although isNew has stored ids", async () => {
  await using scene = await openScene();
  const instance = await startInstance(scene);
  await instance.outbox.transaction(({ tx }) => instance.outbox.isNew(tx, "webhook", "1"));
  await produce(instance, "1");
  await finished(scene, await addTopic(scene));
  assert.deepEqual([await payments(), scene.warnings], [["mail 1"], []]);
});

test("the stored row plain makes a worker store its ids as isNew does", async () => {
  await using scene = await openScene();
  await database.exec(
    readFileSync(new URL("../fixtures/outbox/worker-rows.sql", import.meta.url), "utf8"),
  );
  const instance = await startInstance(scene);
  await produce(instance, "charged", "open");
  await finished(scene, start(instance, { group: "charge", id: ({ value }) => value }));
  const { outbox } = instance;
  const isNew = await outbox.transaction(({ tx }) => outbox.isNew(tx, "charge", "open"));
  assert.deepEqual([await payments(), isNew], [["open"], false]);
  await produce(instance, "without the option id");
  await finished(scene, start(instance, { group: "charge" }));
  assert.deepEqual(await payments(), ["open", "without the option id"]);
});

test("groups of other topics do not hold a new group, and a rebuild under the same name says why it skips", async () => {
  await using scene = await openScene();
  const { kafka, outbox } = await startInstance(scene);
  await kafka.producer().send("paid", { value: "x" });
  await finished(
    scene,
    outbox.worker("paid", { group: "mail", until: "end" }, () => undefined),
  );
  await release(scene, {}, ...Array.from({ length: 21 }, (_, n) => `${n}`));
  const said = (): string[] => scene.warnings.filter((line) => line.includes('"group":"a"'));
  assert.deepEqual(said(), []);
  await database.exec("TRUNCATE payments");
  await kafka.admin.deleteGroups(["a"]);
  await release(scene, {});
  assert.match(said().join("\n"), /^a worker skips records.*use a new group.*$/);
});
