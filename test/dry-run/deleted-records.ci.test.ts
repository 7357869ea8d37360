/** Deletions of records in several partitions and topics, of which some may fail. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { applyPlan, warningsOf } from "../../src/tools/changes/plan.ts";
import { planRecordDeletion } from "../../src/tools/changes/topics/record-deletion.ts";
import { planTopicEmptying } from "../../src/tools/changes/topics/topic-emptying.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { KitScene, numbers } from "../client/kit-scene.fixture.ts";

/** `counts` has the number of records for each partition. */
function fill(kafka: Kafka, topic: string, counts: readonly number[]): Promise<unknown> {
  return kafka.producer().sendAll(
    topic,
    counts.flatMap((count, partition) => numbers(count).map(() => ({ value: "v", partition }))),
  );
}

test("a deletion counts from the first offset of each partition to the chosen offset or the end", async () => {
  await using scene = await KitScene.open();
  const kafka = await scene.connect();
  const topic = "orders";
  await kafka.admin.createTopic({ name: topic, partitions: 2 });
  await fill(kafka, topic, [5, 8]);
  await kafka.admin.deleteRecords([{ topic, partition: 0, before: 2 }]);
  await kafka.admin.alterGroupOffsets(
    "billing",
    [1, 6].map((offset, partition) => ({ topic, partition, offset })),
  );
  for (const [ends, lost, unprocessed] of [
    [["end", "end"], 11, 5],
    [["end", 4], 7, 3],
    [[3, "end"], 9, 3],
    [[1, 7], 7, 1],
  ] as const) {
    const deletions = ends.map((before, partition) => ({ topic, partition, before }));
    const plan = await planRecordDeletion(kafka.cluster, deletions);
    assert.equal(plan.question, `Delete up to ${lost} records?`);
    assert.deepEqual(warningsOf(plan), [
      `The topic orders loses up to ${lost} records. The group billing has not processed ${unprocessed} of them.`,
      "This stops the group billing, because Moldau's consumers do not skip lost records by default. To continue, run: moldau group reset billing --shift 0",
    ]);
  }
});

test("without one broker, each emptied topic reports its loss, and whether only a part of it is deleted", async () => {
  await using scene = await KitScene.open({ brokers: 3 });
  const kafka = await scene.connect();
  const leaders = { online: [1, 2], half: [3, 1], offline: [3, 3] };
  for (const [name, brokers] of Object.entries(leaders)) {
    await kafka.admin.createTopic({ name, assignments: brokers.map((broker) => [broker]) });
    await fill(kafka, name, [2, 3]);
  }
  await scene.broker.faults.stop({ broker: 3 });
  const plan = await planTopicEmptying(kafka.cluster, Object.keys(leaders), { timeoutMs: 2_000 });
  assert.equal(plan.question, "Delete all records of online, half, offline?");
  assert.deepEqual(warningsOf(plan), [
    "These partitions of half have no leader, so their records cannot be counted: 0.",
    "These partitions of offline have no leader, so their records cannot be counted: 0, 1.",
    "The topic half loses an unknown number of records.",
    "The topic offline loses an unknown number of records.",
    "The topic online loses up to 5 records.",
  ]);
  assert.deepEqual(
    (await applyPlan(plan)).map(({ value, error, isPartial }) => ({
      value,
      hasFailed: error !== undefined,
      isPartial,
    })),
    [
      { value: 5, hasFailed: false, isPartial: false },
      { value: 3, hasFailed: true, isPartial: true },
      { value: 0, hasFailed: true, isPartial: false },
    ],
  );
});

test("a deletion in a missing topic fails alone, and the others are counted and applied", async () => {
  await using scene = await KitScene.open();
  const kafka = await scene.connect();
  await kafka.admin.createTopic({ name: "orders", partitions: 1 });
  await fill(kafka, "orders", [5]);
  const deletions = ["ordrs", "orders"].map((topic) => ({ topic, partition: 0, before: 3 }));
  const plan = await planRecordDeletion(kafka.cluster, deletions, { timeoutMs: 2_000 });
  assert.equal(plan.question, "Delete up to 3 records?");
  assert.deepEqual(
    (await applyPlan(plan)).map(({ error }) => error !== undefined),
    [true, false],
  );
});

test("a deletion names no number if one of its own partitions has no leader", async () => {
  await using scene = await KitScene.open({ brokers: 3 });
  const kafka = await scene.connect();
  const topic = "orders";
  await kafka.admin.createTopic({ name: topic, assignments: [[1], [3]] });
  await fill(kafka, topic, [2, 3]);
  await scene.broker.faults.stop({ broker: 3 });
  for (const [partitions, question] of [
    [[0], "Delete up to 2 records?"],
    [[0, 1], "Delete an unknown number of records?"],
  ] as const) {
    const deletions = partitions.map((partition) => ({ topic, partition, before: "end" as const }));
    assert.equal((await planRecordDeletion(kafka.cluster, deletions)).question, question);
  }
});
