import assert from "node:assert/strict";
import { test } from "node:test";
import { BATCH_HEADER_BYTES } from "../../../../common/records/record-batch.ts";
import type { KafkaError } from "../../errors/errors.ts";
import { AccumulatorScene, BLOCK_MS, valueOfBound, watch } from "./accumulator.fixture.ts";
import { partitionOfKey } from "./partitioner.ts";
import { Append } from "./record-accumulator.ts";

const BUFFER_BYTES = 10_000;

// Appending

for (const [name, partitions, partition, outcome] of [
  ["a topic that is not known", 0, 0, "noMetadata"],
  ["the last partition", 2, 1, "done"],
  ["a partition after the last", 2, 2, "noPartition"],
] as const) {
  test(`a record for ${name}: ${outcome}`, () => {
    const scene = new AccumulatorScene();
    const topic = scene.topicWith("u", partitions);
    assert.equal(scene.append("v", { partition }, topic), Append[outcome]);
    assert.equal(scene.accumulator.isEmpty, outcome !== "done");
    assert.deepEqual(scene.takeEvents(), outcome === "done" ? ["records"] : []);
    assert.equal(scene.accumulator.topicOf("u"), topic);
  });
}

for (const partition of [-1, 0.5, Number.NaN]) {
  test(`partition ${partition} is refused, from the record and from a partitioner`, () => {
    const refusal = {
      code: "INVALID_ARGUMENT",
      message: `there is no partition ${partition}`,
      remedy: "Partitions are counted from 0.",
    };
    assert.throws(() => new AccumulatorScene().append("v", { partition }), refusal);
    const scene = new AccumulatorScene({ partitioner: () => partition });
    assert.throws(() => scene.append("v", {}), refusal);
  });
}

test("the record's own partition comes before the partitioner, and that before the key", () => {
  const asked: unknown[] = [];
  const own = new AccumulatorScene({ partitioner: (record) => asked.push(record) });
  assert.equal(own.accumulator.choosePartition(own.topic, 0, "k", "v", []), 0);
  assert.equal(own.accumulator.choosePartition(own.topic, undefined, "k", "v", []), 1);
  const [key, value] = [Buffer.from("k"), Buffer.from("v")];
  assert.deepEqual(asked, [{ topic: "t", key, value, headers: [], partitionCount: 2 }]);
  const scene = new AccumulatorScene();
  const wide = scene.topicWith("wide", 50);
  scene.append("v", { key: "k" }, wide);
  assert.deepEqual(scene.values(partitionOfKey("k", 50), wide), ["v"]);
});

test("records without a key change their partition only with a new batch", () => {
  const scene = new AccumulatorScene({ bufferBytes: 1_000_000 });
  const topic = scene.topicWith("wide", 3);
  for (let i = 0; i < 300; i++) scene.append(valueOfBound(130), {}, topic);
  assert.ok(topic.queues.every(({ pending }) => pending.length > 5));
  const batches = topic.queues.flatMap(({ pending }) => pending);
  const withRoom = batches.filter(({ sizeBytes }) => sizeBytes + 130 <= 1_000);
  assert.ok(withRoom.length <= topic.queues.length);
});

for (const [beyond, batches] of [
  [0, 1],
  [1, 2],
] as const) {
  test(`after its share, the sticky partition ${beyond === 0 ? "fills its batch" : "changes when its batch is full"}`, () => {
    const scene = new AccumulatorScene();
    const { sticky, queues } = scene.topic;
    scene.append(valueOfBound(450), {});
    scene.append(valueOfBound(200), {});
    assert.equal(sticky.isDone, false, "only the bytes of each record count");
    const batch = scene.batches(sticky.partition)[0]!;
    sticky.took(1_000);
    scene.append(valueOfBound(1_000 - batch.sizeBytes + beyond), {});
    assert.equal(sticky.isDone, beyond === 0);
    assert.equal(queues.flatMap(({ pending }) => pending).length, batches);
  });
}

test("records with a partition do not count towards the change of the sticky partition", () => {
  const scene = new AccumulatorScene();
  scene.append("v", {});
  scene.append(valueOfBound(1_500), { partition: scene.topic.sticky.partition });
  assert.equal(scene.topic.sticky.isDone, false);
  scene.append(valueOfBound(1_500), {});
  assert.equal(scene.topic.sticky.isDone, true);
});

for (const [name, value, isAccepted] of [
  ["fills a request exactly", valueOfBound(2_000 - BATCH_HEADER_BYTES), true],
  ["is one byte larger than a request", valueOfBound(2_001 - BATCH_HEADER_BYTES), false],
  ["would be too large with three bytes per character", "x".repeat(1_000), true],
  ["is too large in UTF-8", "€".repeat(1_000), false],
] as const) {
  test(`a record that ${name} is ${isAccepted ? "accepted" : "refused"}`, () => {
    const scene = new AccumulatorScene();
    if (isAccepted) assert.equal(scene.append(value), Append.done);
    else assert.throws(() => scene.append(value), { code: "MESSAGE_TOO_LARGE" });
  });
}

for (const [beyond, batches, events] of [
  [0, 1, []],
  [1, 2, ["urgent", "records"]],
] as const) {
  test(`a record that ends ${beyond} bytes after batchBytes leaves ${batches} batches`, () => {
    const scene = new AccumulatorScene();
    scene.append(valueOfBound(500));
    scene.takeEvents();
    const [first] = scene.batches();
    scene.append(valueOfBound(1_000 - first!.sizeBytes + beyond));
    assert.deepEqual([scene.batches().length, first!.isClosed], [batches, batches === 2]);
    assert.deepEqual(scene.takeEvents(), events);
    assert.equal(scene.batches().at(-1)!.order, batches - 1);
  });
}

for (const [name, expectedBytes, bound, neededBytes] of [
  ["its record", 0, 100, 100 + BATCH_HEADER_BYTES],
  ["the last batch of its partition", 700, 100, 700],
  ["at most batchBytes after a larger batch", 1_900, 100, 1_000],
  ["a record that is larger than batchBytes", 700, 1_500, 1_500 + BATCH_HEADER_BYTES],
] as const) {
  test(`a new batch needs memory for ${name}`, () => {
    const scene = new AccumulatorScene();
    scene.topic.queues[0]!.expectedBytes = expectedBytes;
    scene.metrics.bufferedBytes = BUFFER_BYTES - neededBytes + 1;
    assert.equal(scene.append(valueOfBound(bound)), Append.noSpace);
    const usedBytes = --scene.metrics.bufferedBytes;
    assert.equal(scene.append(valueOfBound(bound)), Append.done);
    assert.equal(scene.accumulator.bufferedBytes, usedBytes + scene.batches()[0]!.memoryBytes);
  });
}

test("an open batch takes records into its memory in a full buffer, and grows only if there is space", () => {
  const scene = new AccumulatorScene({ batchBytes: 2_000 });
  scene.append(valueOfBound(100));
  const batch = scene.batches()[0]!;
  const { memoryBytes } = batch;
  const roomBytes = memoryBytes - batch.sizeBytes;
  scene.metrics.bufferedBytes = BUFFER_BYTES - memoryBytes + 1;
  assert.equal(scene.append(valueOfBound(roomBytes + 1)), Append.noSpace);
  assert.equal(scene.append(valueOfBound(roomBytes)), Append.done);
  const usedBytes = (scene.metrics.bufferedBytes = BUFFER_BYTES - batch.memoryBytes);
  const formerBytes = batch.memoryBytes;
  assert.equal(scene.append(valueOfBound(1_000)), Append.done);
  assert.ok(batch.memoryBytes > formerBytes);
  assert.equal(scene.accumulator.bufferedBytes, usedBytes + batch.memoryBytes - formerBytes);
});

// Space

for (const [name, requestBytesMax, limitBytes] of [
  ["a quarter of the buffer", 2_000, 2_500],
  ["the space that a request leaves", 9_000, 1_000],
] as const) {
  test(`a program may go on sending up to ${name}`, () => {
    const { accumulator, metrics } = new AccumulatorScene({ requestBytesMax });
    metrics.bufferedBytes = limitBytes;
    assert.equal(accumulator.hasSpace, true);
    assert.equal(accumulator.hasSpaceFor(BUFFER_BYTES - limitBytes), true);
    metrics.bufferedBytes++;
    assert.equal(accumulator.hasSpace, false);
    assert.equal(accumulator.hasSpaceFor(BUFFER_BYTES - limitBytes), false);
  });
}

test("a program that waits for space ends the linger time, and goes on when enough is acknowledged", async () => {
  const scene = new AccumulatorScene();
  const { accumulator } = scene;
  for (let i = 0; i < 4; i++) scene.append(valueOfBound(900));
  scene.takeEvents();
  assert.equal(accumulator.isExhausted, false);
  const hasSpace = watch(accumulator.space());
  assert.deepEqual([accumulator.isExhausted, scene.takeEvents()], [true, ["urgent"]]);
  scene.acknowledge();
  assert.equal(await hasSpace(), false);
  scene.acknowledge();
  assert.deepEqual([await hasSpace(), accumulator.isExhausted], [true, false]);
});

for (const [how, free] of Object.entries({
  "its batch is compressed": (scene: AccumulatorScene) => {
    const batch = scene.batches()[0]!;
    const { memoryBytes } = batch;
    batch.memoryBytes = 100;
    scene.accumulator.recount(batch, memoryBytes);
  },
  "a parked record fails": (scene: AccumulatorScene) => {
    const topic = scene.topicWith("u", 0);
    const record = topic.parked.first;
    assert.ok(record?.kind === "record");
    scene.accumulator.failParked(topic, record, new Error("cancelled"));
  },
  "a topic fails": (scene: AccumulatorScene) =>
    scene.accumulator.failAllParked(scene.topicWith("u", 0), new Error("missing")),
})) {
  test(`there is space again when ${how}`, async () => {
    const scene = new AccumulatorScene();
    scene.append(valueOfBound(1_500));
    scene.park(scene.topicWith("u", 0), valueOfBound(1_500));
    const hasSpace = watch(scene.accumulator.space());
    free(scene);
    assert.equal(await hasSpace(), true);
  });
}

test("topics that wait for space take turns, and no new record overtakes them", () => {
  const scene = new AccumulatorScene({ bufferBytes: 2_000 });
  const { accumulator } = scene;
  const [u, v] = [scene.topicWith("u", 1), scene.topicWith("v", 1)];
  scene.append(valueOfBound(1_500));
  const records = [u, u, v].map((topic) => scene.park(topic, valueOfBound(1_500)));
  assert.ok(records.every(({ countedBytes }) => countedBytes === 0));
  assert.deepEqual([accumulator.isExhausted, accumulator.hasSpaceFor(1)], [true, false]);
  const parked = (): number[] => [u.parked.length, v.parked.length];
  scene.acknowledge();
  assert.deepEqual(parked(), [1, 1]);
  scene.acknowledge(0, u);
  assert.deepEqual(parked(), [1, 0]);
  scene.acknowledge(0, v);
  assert.deepEqual([parked(), accumulator.isExhausted], [[0, 0], false]);
});

test("a program is not invited to send while a record waits for space", () => {
  const scene = new AccumulatorScene();
  scene.metrics.bufferedBytes = BUFFER_BYTES;
  scene.park(scene.topic, "v");
  scene.metrics.bufferedBytes = 0;
  assert.equal(scene.accumulator.hasSpace, false);
  scene.accumulator.failAllParked(scene.topic, new Error("closed"));
  assert.equal(scene.accumulator.hasSpace, true);
});

// Parked records

test("records wait for their topic, count towards the buffer, and keep their order", () => {
  const scene = new AccumulatorScene();
  const { accumulator } = scene;
  const topic = scene.topicWith("u", 0);
  const [a, b] = [scene.park(topic, "a"), scene.park(topic, "b")];
  assert.deepEqual(scene.takeEvents(), ["records", "unknown u", "records", "unknown u"]);
  assert.ok(a.countedBytes > 0 && !accumulator.isEmpty && !accumulator.isExhausted);
  assert.equal(accumulator.bufferedBytes, a.countedBytes + b.countedBytes);
  accumulator.unpark(scene.topicWith("u", 1));
  assert.deepEqual([scene.values(0, topic), accumulator.parkedTopics.size], [["a", "b"], 0]);
  scene.acknowledge(0, topic);
  assert.deepEqual([accumulator.bufferedBytes, accumulator.isEmpty], [0, true]);
});

test("a record whose codec is running holds back the later ones, until it is encoded or fails", () => {
  const scene = new AccumulatorScene();
  const { accumulator, topic } = scene;
  const slow = scene.park(topic, "slow", { isEncoding: true });
  const failing = scene.park(topic, "failing", { isEncoding: true });
  scene.park(topic, "quick");
  assert.deepEqual([scene.batches().length, accumulator.isExhausted], [0, false]);
  slow.isEncoding = false;
  accumulator.unpark(topic);
  assert.equal(scene.batches()[0]?.count, 1);
  const error = new Error("invalid");
  accumulator.failParked(topic, failing, error);
  accumulator.failParked(topic, failing, new Error("cancelled"));
  assert.deepEqual([scene.values(), scene.errors], [["slow", "quick"], [error]]);
  assert.equal(accumulator.bufferedBytes, scene.batches()[0]!.memoryBytes);
});

for (const [askedMs, partitions, message] of [
  [undefined, 2, undefined],
  [3_000, 2, undefined],
  [3_001, 2, "the topic has 2 partitions"],
  [3_001, 1, "the topic has 1 partition"],
] as const) {
  test(`a record sent at 2000 for a missing partition, metadata asked at ${askedMs}: ${message ?? "it waits"}`, () => {
    const scene = new AccumulatorScene();
    const topic = scene.topicWith("u", partitions);
    scene.park(topic, "v", { partition: 5, sentMs: 2_000 });
    scene.takeEvents();
    scene.accumulator.unpark(topic, askedMs);
    assert.deepEqual(scene.takeEvents(), [message === undefined ? "unknown u" : "parked failed"]);
    if (message === undefined) return;
    const [{ code, retriable, context, message: said }] = scene.errors as [KafkaError];
    assert.deepEqual([code, retriable], ["UNKNOWN_TOPIC_OR_PARTITION", false]);
    assert.deepEqual([context.topic, context.partition], ["u", 5]);
    assert.match(said, new RegExp(`${message}\\b`));
    assert.deepEqual([scene.accumulator.bufferedBytes, scene.accumulator.isEmpty], [0, true]);
  });
}

test("a parked record that is too large fails alone; the listener reports it if it was posted", () => {
  const scene = new AccumulatorScene();
  const topic = scene.topicWith("u", 0);
  scene.park(topic, valueOfBound(3_000), { isPosted: true });
  scene.park(topic, "small");
  scene.takeEvents();
  scene.accumulator.unpark(scene.topicWith("u", 1));
  assert.deepEqual(scene.takeEvents(), ["parked failed", "1 posted to u failed", "records"]);
  assert.deepEqual([scene.values(0, topic), scene.errors], [["small"], []]);
});

test("a record that a partitioner sends comes after the record that it was called for", () => {
  let calls = 0;
  const scene: AccumulatorScene = new AccumulatorScene({
    partitioner() {
      if (calls++ === 0) scene.park(scene.topic, "inner");
      return 0;
    },
  });
  const outer = scene.park(scene.topic, "outer", { isEncoding: true });
  Object.assign(outer, { partition: undefined, isEncoding: false });
  scene.accumulator.unpark(scene.topic);
  assert.deepEqual(scene.values(), ["outer", "inner"]);
});

for (const [nowMs, expired] of [
  [BLOCK_MS - 1, 0],
  [BLOCK_MS, 1],
  [BLOCK_MS + 100, 2],
] as const) {
  test(`${nowMs} ms after the first of two parked records, ${expired} have expired`, async () => {
    const scene = new AccumulatorScene();
    const { accumulator } = scene;
    const topic = scene.topicWith("u", 0);
    const { countedBytes } = scene.park(topic, "a");
    const isFlushed = watch(accumulator.flush());
    scene.park(topic, "b", { sentMs: 100 });
    scene.takeEvents();
    accumulator.expireParked(topic, nowMs, new Error("no leader"));
    assert.equal(scene.takeEvents().includes("unknown u"), expired === 1);
    const message = "topic u: the record did not fit into the buffer within 5 s: no leader";
    assert.deepEqual(
      scene.errors.map((error) => error.message),
      Array.from({ length: expired }, () => message),
    );
    assert.equal(accumulator.bufferedBytes, (2 - expired) * countedBytes);
    assert.deepEqual([await isFlushed(), accumulator.isEmpty], [expired > 0, expired === 2]);
  });
}

test("a record that has failed already does not hold back the expiry of later ones", () => {
  const scene = new AccumulatorScene();
  const topic = scene.topicWith("u", 0);
  scene.park(topic, "a");
  scene.park(topic, "b", { sentMs: 1_000 }).isGone = true;
  scene.park(topic, "c");
  scene.accumulator.expireParked(topic, BLOCK_MS, undefined);
  assert.deepEqual([scene.errors.length, scene.accumulator.bufferedBytes], [2, 0]);
});

test("all parked records of a topic fail together, which ends a flush", async () => {
  const scene = new AccumulatorScene();
  const topic = scene.topicWith("u", 0);
  scene.park(topic, "a");
  const isFlushed = watch(scene.accumulator.flush());
  scene.park(topic, "b");
  const error = new Error("missing");
  scene.accumulator.failAllParked(topic, error);
  assert.deepEqual([scene.errors, await isFlushed()], [[error, error], true]);
  assert.deepEqual([scene.accumulator.bufferedBytes, scene.accumulator.isEmpty], [0, true]);
});

// Flushes

test("a flush closes the batches, and waits for them and for those in flight but not for later ones", async () => {
  const scene = new AccumulatorScene();
  const { accumulator } = scene;
  const queue = scene.topic.queues[0]!;
  scene.append("in flight");
  const sent = scene.batches()[0]!;
  queue.launch(sent, 1, 0);
  scene.append("pending", { partition: 1 });
  scene.takeEvents();
  const [isFlushed, isFlushedToo] = [watch(accumulator.flush()), watch(accumulator.flush())];
  assert.deepEqual([await isFlushed(), scene.takeEvents()], [false, ["urgent", "urgent"]]);
  scene.append("later", { partition: 1 });
  scene.acknowledge(1);
  assert.equal(await isFlushed(), false);
  accumulator.settled(sent);
  assert.deepEqual([await isFlushed(), await isFlushedToo()], [true, true]);
  assert.deepEqual(scene.values(1), ["later"]);
});

test("a batch that fails in flight and is answered later counts once for a flush", async () => {
  const scene = new AccumulatorScene();
  scene.append("a");
  scene.append("b", { partition: 1 });
  const isFlushed = watch(scene.accumulator.flush());
  await isFlushed();
  scene.accumulator.settled(scene.batches()[0]!);
  scene.acknowledge();
  assert.equal(await isFlushed(), false);
});

test("a flush waits for parked records until their batch is acknowledged", async () => {
  const scene = new AccumulatorScene();
  scene.park(scene.topicWith("u", 0), "a");
  const isFlushed = watch(scene.accumulator.flush());
  assert.equal(await isFlushed(), false);
  const topic = scene.topicWith("u", 1);
  scene.accumulator.unpark(topic);
  assert.equal(await isFlushed(), false);
  scene.acknowledge(0, topic);
  assert.equal(await isFlushed(), true);
});

for (const [when, before, after] of [
  ["before", 1, 0],
  ["after", 0, 1],
  ["before and after", 1, 1],
] as const) {
  test(`flushes ${when} a split wait for both halves`, async () => {
    const scene = new AccumulatorScene();
    const { accumulator } = scene;
    const flushes: (() => Promise<boolean>)[] = [];
    const done = () => Promise.all(flushes.map((isFlushed) => isFlushed()));
    scene.append("a");
    scene.append("b");
    if (before > 0) flushes.push(watch(accumulator.flush()));
    await done();
    const batch = scene.batches().shift()!;
    accumulator.replace(batch, batch.split());
    const [first, second] = scene.batches();
    assert.equal(accumulator.bufferedBytes, first!.memoryBytes + second!.memoryBytes);
    if (after > 0) flushes.push(watch(accumulator.flush()));
    await done();
    scene.acknowledge();
    assert.ok(!(await done()).includes(true));
    scene.acknowledge();
    assert.ok(!(await done()).includes(false));
  });
}

test("the accumulator is idle after its last batch, whose memory is used again", async () => {
  const scene = new AccumulatorScene();
  const { accumulator } = scene;
  assert.equal(await watch(accumulator.idle())(), true);
  const memory = accumulator.pool.take(900);
  accumulator.pool.give(memory);
  for (let i = 0; i < 2; i++) scene.append(valueOfBound(900));
  const isIdle = watch(accumulator.idle());
  scene.acknowledge();
  assert.equal(await isIdle(), false);
  assert.equal(accumulator.pool.take(900), memory);
  scene.acknowledge();
  assert.equal(await isIdle(), true);
});
