/** A reader never skips records that were deleted before it read them, and never stops if it has lost none. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { finalCommand } from "../../src/common/core/shell-word.ts";
import { KafkaError, type ConsumeOptions, type Kafka } from "../../src/libraries/client/index.ts";
import { commandsOf } from "../cli/pairs/commands.fixture.ts";
import { Features } from "../console/pairs/features.fixture.ts";
import { numbers } from "./kit-scene.fixture.ts";

const STARTS = ["earliest", "latest", { durationMs: 1 }, { last: 0 }] as const;

function write(kafka: Kafka, partition: number, count: number): Promise<unknown> {
  const records = numbers(count).map(() => ({ value: "v", partition }));
  return kafka.producer().sendAll("orders", records);
}

function remove(kafka: Kafka, partition: number, before: number): Promise<unknown> {
  return kafka.admin.deleteRecords([{ topic: "orders", partition, before }]);
}

/** Reads to the end, and commits each record. */
async function read(kafka: Kafka, options: ConsumeOptions): Promise<string[]> {
  await using consumer = kafka.consume("orders", { until: "end", ...options });
  const places: string[] = [];
  for await (const record of consumer) {
    places.push(`${record.partition}@${record.offset}`);
    if (options.commit === "manual") await consumer.commit(record);
  }
  return places.sort();
}

test("each kind of group stops at a loss, and continues after the command in its error", async () => {
  await using features = await Features.start({ partitions: 2 });
  const { kafka } = features;
  const { run, ok } = commandsOf(features);
  const work = async (group: string, transactional: boolean): Promise<string[]> => {
    const places: string[] = [];
    const options = { group, transactional, from: "latest", until: "end" } as const;
    await kafka.worker("orders", options, (one) => places.push(`${one.partition}@${one.offset}`))
      .done;
    return places.sort();
  };
  const readers: ((group: string) => Promise<string[]>)[] = [
    ...STARTS.map((from) => (group: string) => read(kafka, { group, from })),
    ...STARTS.slice(1).map(
      (from) => (group: string) => read(kafka, { group, from, commit: "manual" }),
    ),
    (group) => work(group, false),
    (group) => work(group, true),
  ];
  for (const [index, reader] of readers.entries()) await reader(`g${index}`);
  await read(kafka, { group: "lenient", from: "latest" });
  const command = "consume orders -e -g cli --from latest -t %p@%o";
  await ok(command);
  for (const partition of [0, 1]) await write(kafka, partition, 3);
  await remove(kafka, 0, 2);
  const deletion = await run("record delete orders:1 --before 2 --yes");
  assert.match(deletion.stdout + deletion.stderr, /This stops the groups cli, g0, g1, /);

  const follow = (remedy = ""): Promise<string> =>
    ok(`${finalCommand(remedy)?.replace("moldau ", "")} --yes`);
  for (const [index, reader] of readers.entries()) {
    const error: unknown = await reader(`g${index}`).catch((thrown: unknown) => thrown);
    assert.ok(error instanceof KafkaError, `reader ${index}`);
    assert.equal(error.code, "OFFSET_OUT_OF_RANGE");
    assert.match(error.message, /orders-\d: .* up to 2 records .* offsets 0 to 1/);
    await follow(error.remedy);
    assert.deepEqual(await reader(`g${index}`), ["0@2", "1@2"], `reader ${index}`);
  }
  const stopped = await run(command);
  assert.notEqual(stopped.code, 0);
  await follow(`: ${/moldau group reset .*/.exec(stopped.stderr)?.[0]}`);
  assert.deepEqual((await ok(command)).trim().split("\n").sort(), ["0@2", "1@2"]);
  const lenient = { group: "lenient", from: "latest", onOutOfRange: "earliest" } as const;
  assert.deepEqual(await read(kafka, lenient), ["0@2", "1@2"]);
});

test("a consumer without a group stops when a deletion overtakes it, and continues after a seek", async () => {
  await using features = await Features.start();
  const { kafka } = features;
  await using consumer = kafka.consume("orders");
  await consumer.poll(1_000);
  consumer.pause();
  await consumer.poll(1_000);
  await write(kafka, 0, 3);
  await remove(kafka, 0, 2);
  consumer.resume();
  await assert.rejects(consumer.poll(5_000), {
    code: "OFFSET_OUT_OF_RANGE",
    remedy: /seek to offset 2/,
  });
  consumer.seek({ topic: "orders", partition: 0 }, 2);
  assert.equal((await consumer.poll(5_000))[0]?.offset, 2);
});

test("records that expire between the search for a start and the first fetch are no loss", async () => {
  await using features = await Features.start();
  const { kafka } = features;
  await write(kafka, 0, 5);
  for (const [index, from] of (["earliest", { time: 0 }, { last: 9 }] as const).entries()) {
    await using consumer = kafka.consume("orders", { group: `g${index}`, from });
    const pausing = consumer
      .rebalances()
      .next()
      .then(() => consumer.pause());
    await Promise.all([pausing, consumer.ready()]);
    assert.equal(consumer.position({ topic: "orders", partition: 0 }), index);
    await remove(kafka, 0, index + 1);
    consumer.resume();
    assert.equal((await consumer.poll(5_000))[0]?.offset, index + 1);
  }
});

test("deleted transaction markers are no loss for a group that commits records", async () => {
  await using features = await Features.start();
  const { kafka } = features;
  const { ok } = commandsOf(features);
  await (await features.begin(["a"])).commit();
  await (await features.begin(["b"])).abort();
  await features.records();
  const readAll = async (): Promise<void> => {
    await read(kafka, { group: "manual", commit: "manual" });
    await kafka.worker("orders", { group: "worker", transactional: true, until: "end" }, () => {})
      .done;
    await ok("consume orders -e -g cli");
  };
  await readAll();
  await remove(kafka, 0, 4);
  await write(kafka, 0, 1);
  await readAll();
});

test("a loop that commits a record and breaks passes the markers behind it, but no record", async () => {
  await using features = await Features.start();
  const { kafka } = features;
  await (await features.begin(["a", "b"])).commit();
  await (await features.begin(["aborted"])).abort();
  await (await features.begin(["c"])).commit();
  await features.records();
  for (const commit of ["manual", "processed"] as const) {
    const places: (number | undefined)[][] = [];
    for (const _ of numbers(3)) {
      const consumer = kafka.consume("orders", { group: commit, commit });
      let offset = -1;
      for await (const record of consumer) {
        await consumer.commit(record);
        offset = record.offset;
        break;
      }
      await consumer.close();
      places.push([offset, (await kafka.admin.groupOffsets(commit))[0]?.offset]);
    }
    assert.equal(places.join(" "), "0,1 1,5 5,7", commit);
  }
  await remove(kafka, 0, 7);
  await write(kafka, 0, 1);
  assert.deepEqual(await read(kafka, { group: "manual", commit: "manual" }), ["0@7"]);
});

test("a start that depends on the moment is committed before the consumer is ready, in every commit mode", async () => {
  await using features = await Features.start();
  const { kafka } = features;
  for (const from of STARTS.slice(1))
    for (const commit of ["manual", "processed"] as const) {
      const group = `${JSON.stringify(from)} ${commit}`;
      await using consumer = kafka.consume("orders", { group, from, commit });
      await consumer.ready();
      const offsets = await kafka.admin.groupOffsets(group);
      assert.deepEqual(
        offsets.map(({ offset }) => offset),
        [0],
        group,
      );
    }
});
