import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsumeOptions, Kafka } from "../../src/libraries/client/index.ts";
import { silentLogger, type LogFields } from "../../src/common/logging/logger.ts";
import { KitScene, numbers } from "./kit-scene.fixture.ts";

const settings = { "group.consumer.session.timeout.ms": 45_000 };

async function fill(kafka: Kafka, name: string, partitions = 2): Promise<void> {
  await kafka.admin.createTopic({ name, partitions });
  await kafka.producer().sendAll(
    name,
    numbers(60).map((at) => ({ value: "v", partition: at % partitions })),
  );
}

/** Runs a job, and returns the number of its records. */
async function job(
  kafka: Kafka,
  topics: string[] | RegExp,
  options: ConsumeOptions = {},
  work?: () => unknown,
): Promise<number> {
  await using consumer = kafka.consume(topics, { group: "g", until: "end", ...options });
  let count = 0;
  for await (const _ of consumer) {
    count++;
    await work?.();
  }
  return count;
}

/** A member that has its partitions and never commits. */
async function holder(
  kafka: Kafka,
  topics: string[],
  options: ConsumeOptions = {},
): Promise<Kafka> {
  const consumer = kafka.consume(topics, { group: "g", commit: "manual", ...options });
  await new Promise((resolve) => void consumer.forEach(resolve).catch(() => undefined));
  return kafka;
}

test("a job that is started again after a kill reads all records, and says why it waits", async () => {
  await using scene = await KitScene.open({ settings });
  const reasons: unknown[] = [];
  const warn = (_: string, fields?: LogFields): void => void reasons.push(fields?.["reason"]);
  const kafka = await scene.connect({ logger: { ...silentLogger, warn } });
  await fill(kafka, "t", 1);
  (await holder(await scene.connect({ clientId: "killed" }), ["t"])).cluster.close();
  assert.equal(await job(kafka, ["t"]), 60);
  assert.match(reasons.join("\n"), /^t-0 belongs to killed at .*$/);
});

for (const groupProtocol of ["classic", "consumer"] as const) {
  test(`a job takes over from a member that is killed while both work: ${groupProtocol}`, async () => {
    await using scene = await KitScene.open({ settings });
    const kafka = await scene.connect();
    await fill(kafka, "t");
    const other = await holder(await scene.connect(), ["t"], { groupProtocol });
    assert.equal(await job(kafka, ["t"], { groupProtocol }, () => other.cluster.close()), 60);
  });

  test(`a job ends beside a live member that never commits: ${groupProtocol}`, async () => {
    await using scene = await KitScene.open({ settings });
    const kafka = await scene.connect();
    await fill(kafka, "t");
    await holder(await scene.connect(), ["t"], { groupProtocol });
    assert.equal(await job(kafka, ["t"], { groupProtocol }), 30);
  });
}

for (const commit of ["processed", "manual"] as const) {
  test(`a job does not wait for a slower one, with commit: ${commit}`, async () => {
    await using scene = await KitScene.open({ settings });
    const kafka = await scene.connect();
    await fill(kafka, "t");
    const slow = job(await scene.connect(), ["t"], { commit }, () => scene.pause(500));
    await scene.pause(1_000);
    let lastMs = NaN;
    await job(kafka, ["t"], { commit }, () => (lastMs = scene.clock.monotonicMs()));
    assert.ok(scene.clock.monotonicMs() - lastMs <= (commit === "manual" ? 50 : 1_300));
    await slow;
  });
}

test("a job waits for a new topic that the coordinator has not matched with the pattern yet", async () => {
  await using scene = await KitScene.open({ settings });
  const kafka = await scene.connect();
  await fill(kafka, "in-1");
  // A static member keeps the pattern in the group, which evaluates it at most every ten seconds.
  assert.equal(await job(kafka, /^in-/, { instanceId: "job" }), 60);
  await fill(kafka, "in-2");
  assert.equal(await job(kafka, /^in-/, { instanceId: "job" }), 60);
});

test("a job waits ten seconds for the first topic of its pattern", async () => {
  await using scene = await KitScene.open({ settings });
  const kafka = await scene.connect();
  assert.equal(await job(kafka, /^in-/), 0);
  const reading = job(kafka, /^in-/, { group: "early" });
  await scene.pause(5_010);
  await fill(kafka, "in-1");
  assert.equal(await reading, 60);
});

test("a job does not wait for a topic that is deleted", async () => {
  await using scene = await KitScene.open({ settings });
  const kafka = await scene.connect();
  await fill(kafka, "t", 1);
  (await holder(await scene.connect(), ["t"])).cluster.close();
  const reading = job(kafka, ["t"]);
  await scene.pause(1_000);
  await kafka.admin.deleteTopic("t");
  assert.equal(await reading, 0);
});

test("a job needs only the permission to read, also if a killed member has other topics", async () => {
  const acls = [
    { resourceType: "topic", resourceName: "t", operation: "read" },
    { resourceType: "group", resourceName: "g", operation: "read" },
  ] as const;
  await using scene = await KitScene.open({
    settings,
    users: { root: "secret", job: { password: "secret", acls } },
  });
  const root = await scene.logIn("root");
  for (const name of ["t", "hidden"]) await fill(root, name);
  (await holder(root, ["t", "hidden"])).cluster.close();
  assert.equal(await job(await scene.logIn("job"), ["t"]), 60);
});

test("a job waits for a transaction before its end, and fails with its name if it stays open", async () => {
  await using scene = await KitScene.open({ settings });
  const reasons: unknown[] = [];
  const warn = (_: string, fields?: LogFields): void => void reasons.push(fields?.["reason"]);
  const kafka = await scene.connect({ logger: { ...silentLogger, warn } });
  await fill(kafka, "t");
  const producer = kafka.transactionalProducer("import", { transactionTimeoutMs: 900_000 });
  const transaction = await producer.begin();
  await transaction.send("t", { value: "v", partition: 1 });
  await kafka.producer().send("t", { value: "v", partition: 1 });
  const error = { code: "TRANSACTION_OPEN", message: /t-1 .* import is open from offset 30 on/ };
  await assert.rejects(kafka.worker("t", { group: "w", until: "end" }, () => {}).done, error);
  assert.match(String(reasons[0]), error.message);
  const counting = job(kafka, ["t"]);
  await scene.pause(60_000);
  await transaction.commit();
  assert.equal(await counting, 62);
});
