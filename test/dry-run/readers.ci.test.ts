/** A plan names each group that reads a topic, or says that it cannot. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { rerunGroupOf } from "../../src/libraries/client/failures/rerun-group.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { topicOwners } from "../../src/tools/admin/stream-programs/topic-owners.ts";
import { warningsOf } from "../../src/tools/changes/plan.ts";
import { countLosses } from "../../src/tools/changes/records/record-loss.ts";
import { copyReaderWarnings } from "../../src/tools/changes/risks/copy-readers.ts";
import { planRecordDeletion } from "../../src/tools/changes/topics/record-deletion.ts";
import { planTopicDeletion } from "../../src/tools/changes/topics/topic-deletion.ts";
import { markTopic } from "../client/dead-letters.fixture.ts";
import { KitScene, numbers } from "../client/kit-scene.fixture.ts";

const UNREADABLE =
  "It is unknown whether all groups have processed these records, because some groups could not be read.";

async function fill(kafka: Kafka, name: string, count: number): Promise<void> {
  await kafka.admin.createTopic({ name, partitions: 1 });
  await kafka.producer().sendAll(
    name,
    numbers(count).map(() => ({ value: "v" })),
  );
}

function commit(kafka: Kafka, group: string, topic: string, offset: number): Promise<unknown> {
  return kafka.admin.alterGroupOffsets(group, [{ topic, partition: 0, offset }]);
}

function startShare(kafka: Kafka, group: string, topic: string, offset: number): Promise<unknown> {
  return kafka.admin.alterShareGroupOffsets(group, [{ topic, partition: 0, startOffset: offset }]);
}

/** A member that has received a record, and has committed nothing. */
async function join(kafka: Kafka, group: string, topic: string): Promise<void> {
  await kafka.consume(topic, { group, from: "earliest" })[Symbol.asyncIterator]().next();
}

async function deletionWarnings(kafka: Kafka, ...topics: string[]): Promise<readonly string[]> {
  return warningsOf(await planTopicDeletion(kafka.cluster, topics));
}

test("a plan names the groups with an offset or a member in the topic, and no others", async () => {
  await using scene = await KitScene.open({ settings: { "auto.create.topics.enable": false } });
  const kafka = await scene.connect();
  for (const topic of ["orders", "other"]) await fill(kafka, topic, 5);
  await commit(kafka, "stopped", "orders", 4);
  await commit(kafka, "done", "orders", 5);
  await commit(kafka, "also-done", "orders", 5);
  await startShare(kafka, "workers", "orders", 2);
  await join(kafka, "starting", "orders");
  await commit(kafka, "elsewhere", "other", 1);
  await markTopic(kafka, { group: "failing-elsewhere", topic: "other" });
  await startShare(kafka, "sharing-elsewhere", "other", 1);
  await join(kafka, "running-elsewhere", "other");
  assert.deepEqual(await deletionWarnings(kafka, "orders"), [
    "The topic orders loses up to 5 records. The group starting has not processed 5 of them. " +
      "The group workers has not processed up to 3 of them. The group stopped has not processed 1 of them. " +
      "The groups also-done, done have passed all of them.",
    "Members of starting are reading the topic orders now.",
  ]);
  assert.deepEqual(await copyReaderWarnings(kafka.cluster, { source: "other", target: "orders" }), [
    "other is the dead letter topic of failing-elsewhere, so a replay also copies letters that were run again or discarded. " +
      "To run letters in that group alone, use: moldau group rerun failing-elsewhere",
    "Every group that reads orders gets the copies: also-done, done, starting, stopped, workers.",
  ]);
  assert.deepEqual(await copyReaderWarnings(kafka.cluster, { target: "unread" }), []);
});

for (const api of [
  "ListGroups",
  "OffsetFetch",
  "DescribeShareGroupOffsets",
  "DescribeCluster",
] as const)
  test(`a plan says that it may lack readers if ${api} fails`, async () => {
    await using scene = await KitScene.open();
    const kafka = await scene.connect();
    await fill(kafka, "orders", 5);
    await commit(kafka, "billing", "orders", 4);
    await startShare(kafka, "workers", "orders", 2);
    assert.notEqual((await deletionWarnings(kafka, "orders")).at(-1), UNREADABLE);
    scene.broker.faults.answer(api, "UNKNOWN_SERVER_ERROR", { times: Infinity });
    assert.equal((await deletionWarnings(kafka, "orders")).at(-1), UNREADABLE);
    assert.match(
      (await copyReaderWarnings(kafka.cluster, { target: "orders" })).at(-1)!,
      /Some groups could not be checked/,
    );
  });

test("a group that is deleted while the plan reads it leaves no doubt", async () => {
  await using scene = await KitScene.open();
  const kafka = await scene.connect();
  await fill(kafka, "orders", 5);
  await startShare(kafka, "workers", "orders", 2);
  scene.broker.faults.answer("DescribeShareGroupOffsets", "GROUP_ID_NOT_FOUND");
  assert.deepEqual(await deletionWarnings(kafka, "orders"), [
    "The topic orders loses up to 5 records.",
  ]);
});

test("a plan says that it may lack readers while some groups have no coordinator", async () => {
  const settings = { "offsets.topic.replication.factor": 1, "offsets.topic.num.partitions": 3 };
  await using scene = await KitScene.open({ brokers: 3, settings });
  const kafka = await scene.connect();
  await kafka.admin.createTopic({ name: "orders", assignments: [[1]] });
  await kafka.producer().send("orders", { value: "v" });
  await commit(kafka, "billing", "orders", 0);
  await scene.broker.faults.stop({ broker: 3 });
  assert.equal((await deletionWarnings(await scene.connect(), "orders")).at(-1), UNREADABLE);
});

test("among many topics, each one with a waiting group, dead letters or an uncertain loss keeps its own sentence", async () => {
  await using scene = await KitScene.open();
  const kafka = await scene.connect();
  const plain = numbers(11).map((index) => `plain-${index}`);
  const others = ["waiting", "dead", "dead-jobs"];
  for (const topic of [...plain, ...others]) await fill(kafka, topic, 2);
  for (const topic of ["plain-0", "waiting"]) await commit(kafka, "audit", topic, 2);
  await commit(kafka, "billing", "waiting", 1);
  await markTopic(kafka, { group: "billing", topic: "dead", offset: 2 });
  await startShare(kafka, rerunGroupOf("workers"), "dead-jobs", 2);
  const [sum, ...single] = await deletionWarnings(kafka, ...plain, ...others);
  assert.match(sum!, /^The topics plain-0, .* lose up to 22 records\.$/);
  const letters = "has dead letters in this topic, and a lost letter cannot be run again.";
  assert.deepEqual(single, [
    `The topic dead loses up to 2 records. The group billing ${letters}`,
    `The topic dead-jobs loses up to 2 records. The group ${rerunGroupOf("workers")} ${letters}`,
    "The topic waiting loses up to 2 records. The group billing has not processed 1 of them. The group audit has passed all of them.",
  ]);
  assert.equal((await deletionWarnings(kafka, ...plain.slice(1))).length, 10);
  const loss = (topic: string) => ({
    topic,
    ranges: [{ topic, partition: 0, first: 0, end: 2 }],
    isComplete: true,
  });
  const { warnings } = await countLosses(kafka.cluster, [
    ...plain.map(loss),
    { ...loss("unknown"), isComplete: false },
    { ...loss("compacted"), cause: "compaction" },
  ]);
  assert.deepEqual(warnings.slice(1), [
    "The topic compacted loses the older values of each key among up to 2 records.",
    "The topic unknown loses an unknown number of records.",
  ]);
  const nothing = [{ topic: "waiting", partition: 0, before: 0 }];
  assert.deepEqual(warningsOf(await planRecordDeletion(kafka.cluster, nothing)), []);
});

test("a deletion has the number of records of each topic, and says if one of them counts offsets", async () => {
  await using scene = await KitScene.open({ brokers: 3 });
  const kafka = await scene.connect();
  const leaders = { full: 1, empty: 1, unread: 1, offline: 3 };
  for (const [name, leader] of Object.entries(leaders))
    await kafka.admin.createTopic({ name, assignments: [[leader]] });
  for (const topic of ["full", "full", "unread"])
    await kafka.producer().send(topic, { value: "v" });
  await scene.broker.faults.stop({ broker: 3 });
  const planFor = async (...names: string[]): Promise<string> => {
    const { changes, countsOffsets } = await planTopicDeletion(kafka.cluster, names);
    const counts = changes.map(
      ({ differences, settled }) => settled?.result ?? differences[1]?.before,
    );
    return `${counts.join(" ")}${countsOffsets === true ? " offsets" : ""}`;
  };
  assert.equal(await planFor("full", "empty", "offline", "missing"), "2 0 unknown failed");
  assert.equal(await planFor("empty"), "0");
  const range = { partition: 0, first: 0, end: 1 };
  const { isUpperBound } = await countLosses(kafka.cluster, [
    { topic: "full", ranges: [{ ...range, topic: "full" }], isComplete: true },
    { topic: "unread", ranges: [{ ...range, topic: "unread" }], isComplete: true, cause: "damage" },
  ]);
  assert.ok(isUpperBound, "damaged offsets must not be read");
});

test("running members are named for each topic, with the setting that lets them create it again", async () => {
  await using scene = await KitScene.open();
  const kafka = await scene.connect();
  for (const topic of ["b", "a"]) {
    await fill(kafka, topic, 1);
    await join(kafka, `of-${topic}`, topic);
  }
  const running = async (): Promise<string[]> =>
    (await deletionWarnings(kafka, "b", "a")).filter((line) => line.startsWith("Members"));
  const expected = (word: string): string[] =>
    ["a", "b"].map(
      (topic) =>
        `Members of of-${topic} are reading the topic ${topic} now. Clients can create it again with default settings, ${word} auto.create.topics.enable is true.`,
    );
  assert.deepEqual(await running(), expected("because"));
  scene.broker.faults.answer("DescribeConfigs", "UNKNOWN_SERVER_ERROR", { times: Infinity });
  assert.deepEqual(await running(), expected("if"));
});

test("if a manifest cannot be read, the names say which topics belong to its program", async () => {
  await using scene = await KitScene.open();
  const kafka = await scene.connect();
  const owned = ["shop-manifest", "shop-status", "shop-sum-changelog"];
  const all = [...owned, "shop-order-status", "shop-orders", "ship-sum-changelog"];
  for (const name of all) await fill(kafka, name, 1);
  scene.broker.faults.answer("Fetch", "KAFKA_STORAGE_ERROR", { times: Infinity });
  assert.deepEqual(
    await topicOwners(kafka.cluster, all),
    new Map(owned.map((topic) => [topic, "shop"])),
  );
});

test("a loss is unknown, and not zero, if a leader does not tell its offsets", async () => {
  await using scene = await KitScene.open();
  const kafka = await scene.connect();
  await fill(kafka, "orders", 5);
  scene.broker.faults.answer("ListOffsets", "UNKNOWN_SERVER_ERROR", { times: Infinity });
  assert.deepEqual(await deletionWarnings(kafka, "orders"), [
    "The topic orders loses an unknown number of records.",
  ]);
});
