import assert from "node:assert/strict";
import { test } from "node:test";
import { commitOffsets } from "../../../src/libraries/client/group/group-offsets.ts";
import type {
  Consumer,
  ConsumerCrashEvent,
  KafkaMessage,
} from "../../../src/libraries/kafkajs/index.ts";
import { commitByName } from "../../client/commits-by-name.fixture.ts";
import { GROUP, handler, startScene, TOPIC } from "./scene.fixture.ts";

type Scene = Awaited<ReturnType<typeof startScene>>;

const idle = { eachMessage: handler(() => undefined) };

async function commit({ client: { cluster } }: Scene, offset: number): Promise<void> {
  const offsets = [{ topic: TOPIC, partition: 0, offset, leaderEpoch: -1 }];
  const outsider = { memberId: "", generationId: -1 };
  await commitOffsets(cluster, GROUP, offsets, outsider, cluster.deadline());
}

async function deleteTopic(scene: Scene): Promise<void> {
  const admin = scene.kafka("admin").admin();
  await admin.deleteTopics({ topics: [TOPIC] });
  await admin.disconnect();
}

function watchCrashes(consumer: Consumer): ConsumerCrashEvent["payload"][] {
  const crashes: ConsumerCrashEvent["payload"][] = [];
  consumer.on(consumer.events.CRASH, ({ payload }) => void crashes.push(payload));
  return crashes;
}

function describe({ error, restart }: ConsumerCrashEvent["payload"]): unknown[] {
  return [error.name, (error.cause as { type?: string } | undefined)?.type, restart];
}

test("a commit beyond the end of the log is replaced without a batch, even if the first attempt fails", async () => {
  for (const autoCommit of [true, false]) {
    await using scene = await startScene();
    await commit(scene, 5);
    scene.broker.faults.answer("OffsetCommit", "COORDINATOR_LOAD_IN_PROGRESS", { times: Infinity });
    await scene.run(scene.consumer(), { ...idle, autoCommit });
    await scene.until("the commit fails", () => scene.warnings.join().includes("be committed"));
    scene.broker.faults.heal();
    await scene.pass(5000);
    assert.deepEqual(await scene.committed(), [0]);
  }
});

test("Moldau's own consumer also replaces a commit beyond the end of the log", async () => {
  await using scene = await startScene();
  await commit(scene, 5);
  const consumer = scene.client.consume(TOPIC, { group: GROUP, onOutOfRange: "earliest" });
  const reading = consumer.forEach(() => undefined);
  await scene.pass(20_000);
  assert.deepEqual(await scene.committed(), [0]);
  await consumer.close();
  await reading;
});

test("after a seek beyond the end, the end is committed only with autoCommit", async () => {
  for (const autoCommit of [true, false]) {
    await using scene = await startScene();
    await scene.produce(2);
    await commit(scene, 1);
    const consumer = scene.consumer({ maxWaitTimeInMs: 500 });
    await consumer.subscribe({ topic: TOPIC });
    await consumer.run({ ...idle, autoCommit });
    await scene.pass(1000);
    consumer.seek({ topic: TOPIC, partition: 0, offset: "5" });
    await scene.pass(2000);
    await consumer.stop();
    assert.deepEqual(await scene.committed(), [autoCommit ? 2 : 1]);
  }
});

test("a deleted topic is logged and created again, and its old offset is not kept", async () => {
  await using scene = await startScene();
  await scene.produce(1);
  const consumer = scene.consumer();
  const crashes = watchCrashes(consumer);
  const seen: string[] = [];
  await scene.run(consumer, { eachMessage: handler(({ message }) => seen.push(message.offset)) });
  await scene.pass(1000);
  await deleteTopic(scene);
  await scene.pass(20_000);
  assert.match(scene.warnings.join(), /no longer exist/);
  assert.deepEqual(await scene.committed(), [0]);
  await scene.produce(2);
  await scene.until("the new records arrive", () => seen.length >= 3);
  assert.deepEqual([seen, crashes], [["0", "0", "1"], []]);
});

test("a deleted topic that may not be created crashes the consumer until it returns, also a paused one", async () => {
  for (const isPaused of [false, true]) {
    await using scene = await startScene();
    const consumer = scene.consumer({ allowAutoTopicCreation: false, metadataMaxAge: 10_000 });
    const crashes = watchCrashes(consumer);
    await scene.run(consumer, idle);
    if (isPaused) consumer.pause([{ topic: TOPIC }]);
    await scene.pass(6000);
    await deleteTopic(scene);
    await scene.until("the consumer crashes twice", () => crashes.length >= 2);
    const expected = ["KafkaJSNumberOfRetriesExceeded", "UNKNOWN_TOPIC_OR_PARTITION", true];
    assert.deepEqual(crashes.map(describe), [expected, expected]);
    await scene.broker.topic(TOPIC).create();
    await scene.produce(1);
    await scene.until("the record is committed", async () => (await scene.committed())[0] === 1);
  }
});

test("a refusal crashes the consumer with the error class of kafkajs", async () => {
  const group = "GROUP_AUTHORIZATION_FAILED";
  const topic = "TOPIC_AUTHORIZATION_FAILED";
  for (const [api, code, name, cause] of [
    ["FindCoordinator", group, "KafkaJSGroupCoordinatorNotFound", undefined],
    ["JoinGroup", group, "KafkaJSProtocolError", undefined],
    ["Heartbeat", group, "KafkaJSNonRetriableError", group],
    ["Fetch", topic, "KafkaJSNonRetriableError", topic],
  ] as const) {
    await using scene = await startScene();
    scene.broker.faults.answer(api, code, { client: "c0", times: Infinity });
    const consumer = scene.consumer();
    const crashes = watchCrashes(consumer);
    await scene.run(consumer, idle);
    await scene.until("the consumer crashes", () => crashes.length > 0);
    assert.deepEqual(crashes.map(describe), [[name, cause, false]]);
  }
});

for (const ending of ["stop", "crash", "rebalance"]) {
  test(`a ${ending} commits no offset of a deleted topic to its successor`, async () => {
    await using scene = await startScene();
    await scene.produce(5);
    const consumer = scene.consumer({ retry: { retries: 0 } });
    const [reached, release] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const seen = new Set<string>();
    const eachMessage = async ({ message }: { message: KafkaMessage }): Promise<void> => {
      if (String(message.value) === "new") return void seen.add(message.offset);
      if (message.offset !== "3") return;
      reached.resolve();
      await release.promise;
      if (ending === "crash") throw new Error("the handler fails");
    };
    await scene.run(consumer, { eachMessage });
    await reached.promise;
    await deleteTopic(scene);
    await scene.broker.topic(TOPIC).create({ partitions: 1 });
    await scene.broker.topic(TOPIC).produce(...Array.from({ length: 8 }, () => ({ value: "new" })));
    const ended = Promise.all([
      ending === "stop" && consumer.stop().then(() => consumer.run({ eachMessage })),
      ending === "rebalance" && scene.run(scene.consumer(), { eachMessage }),
    ]);
    await scene.pass(4000);
    release.resolve();
    await ended;
    await scene.until("the last record arrives", () => seen.has("7"));
    assert.equal([...seen].join(""), "01234567");
  });
}

for (const call of ["commitOffsets", "sendOffsets"]) {
  for (const [by, waitMs] of [
    ["id", 0],
    ["name", 0],
    ["id", 20_000],
  ] as const) {
    test(`${call} by ${by}, ${waitMs} ms after a topic was re-created, commits no old offset to it`, async (t) => {
      if (by === "name") commitByName(t);
      await using scene = await startScene();
      await scene.produce(3);
      const kafka = scene.kafka("program");
      const consumer = kafka.consumer({ groupId: GROUP, metadataMaxAge: 10_000 });
      const producer = kafka.producer({ transactionalId: "t" });
      await producer.connect();
      const commitAt = async (offset: string): Promise<void> => {
        const position = { topic: TOPIC, partition: 0, offset };
        if (call === "commitOffsets") return await consumer.commitOffsets([position]);
        const transaction = await producer.transaction();
        const topics = [{ topic: TOPIC, partitions: [position] }];
        await transaction.sendOffsets({ consumerGroupId: GROUP, topics }).then(
          () => transaction.commit(),
          () => transaction.abort(),
        );
      };
      let afterOldCommit: number[] | undefined;
      const seen: string[] = [];
      const eachMessage = async ({ message }: { message: KafkaMessage }): Promise<void> => {
        if (afterOldCommit !== undefined) {
          seen.push(message.offset);
          return await commitAt(String(Number(message.offset) + 1));
        }
        if (message.offset !== "2") return;
        await deleteTopic(scene);
        await scene.broker.topic(TOPIC).create({ partitions: 1 });
        await scene.produce(5);
        await scene.pass(waitMs);
        await Promise.allSettled([commitAt("3")]);
        await scene.pass(100);
        afterOldCommit = await scene.committed();
      };
      await scene.run(consumer, { eachMessage, autoCommit: false });
      await scene.until("all is committed", async () => (await scene.committed())[0] === 5);
      await Promise.all([consumer.disconnect(), producer.disconnect()]);
      assert.deepEqual([afterOldCommit, seen.join("")], [[-1], "01234"]);
    });
  }
}

test("a later run of a consumer commits no offset that an earlier run has read in a deleted topic", async () => {
  await using scene = await startScene();
  await scene.produce(3);
  const consumer = scene.consumer();
  await scene.run(consumer, { ...idle, autoCommit: false });
  await scene.pass(1000);
  await consumer.stop();
  await deleteTopic(scene);
  await scene.broker.topic(TOPIC).create({ partitions: 1 });
  await consumer.run({ ...idle, autoCommit: false });
  await scene.pass(10_000);
  await consumer.commitOffsets([{ topic: TOPIC, partition: 0, offset: "3" }]);
  assert.deepEqual(await scene.committed(), [-1]);
  assert.match(scene.warnings.join(), /offset of a deleted topic/);
});
