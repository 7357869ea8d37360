import assert from "node:assert/strict";
import { test } from "node:test";
import { partitionOfKey } from "../../../src/libraries/client/producer/batches/partitioner.ts";
import type { MoldauError } from "../../../src/common/core/errors.ts";
import { streams } from "../../../src/libraries/streams/index.ts";
import {
  decodeMetadata,
  encodeMetadata,
} from "../../../src/libraries/streams/runtime/offsets/offset-metadata.ts";
import { fetchOffsets } from "../../../src/libraries/client/group/group-offsets.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { MemoryFolder } from "../../../src/libraries/streams/state/memory-folder.ts";
import { StateError } from "../../../src/libraries/streams/state/state-error.ts";
import type { StateFolder, StoredRows } from "../../../src/libraries/streams/state/state-folder.ts";
import type { Sources } from "../../../src/libraries/streams/topology/api.ts";
import { allOf } from "../../console/pairs/features.fixture.ts";
import { counting, input, numbersIn, output, Scene } from "./scene.fixture.ts";

test("a file that turns out to be damaged is restored, and a full disk stops the instance", async () => {
  await using scene = await Scene.open(1);
  const disk = new MemoryFolder("one");
  const files = disk.open();
  let isDamaged = false;
  const folder: StateFolder = {
    ...files,
    open(task) {
      if (isDamaged) files.remove(task);
      isDamaged = false;
      const file = files.open(task);
      const get = (rows: StoredRows, name: PropertyKey): unknown => {
        if (isDamaged) throw new StateError("the file is damaged", { code: "STATE_DAMAGED" });
        return Reflect.get(rows, name);
      };
      return { ...file, store: (name) => new Proxy(file.store(name), { get }) };
    },
  };
  const running = await scene.start("a", counting(), { folder, cacheBytes: 1 });
  await scene.feed();
  await scene.untilCounted();
  isDamaged = true;
  await scene.feed();
  await scene.untilCounted();
  assert.equal(isDamaged, false);
  disk.isFull = true;
  await scene.feed();
  await assert.rejects(running.ended, { code: "STATE_DISK_FULL" });
  disk.isFull = false;
  await scene.start("a", counting(), { folder: disk.open() });
  await scene.untilCounted();
});

test("a task does not run on a changelog that ends before its last commit", async () => {
  await using scene = await Scene.open(1);
  const { cluster, admin } = scene.kafka;
  await (await scene.start("a", counting())).close();
  const [committed] = await fetchOffsets(
    cluster,
    { group: "app", partitions: null },
    cluster.deadline(),
  );
  const metadata = decodeMetadata(committed!.metadata)!;
  const ends = Object.fromEntries(Object.keys(metadata.ends).map((changelog) => [changelog, 100]));
  await admin.alterGroupOffsets("app", [
    { topic: "in", partition: 0, offset: 0, metadata: encodeMetadata({ ...metadata, ends }) },
  ]);
  await assert.rejects(scene.start("a", counting()), {
    code: "STATE_LOST",
    remedy: /acceptOffsets/,
  });
  await scene.start("a", counting(), { acceptOffsets: true });
  await scene.feed();
  await scene.untilCounted();
});

test("a key in the wrong partition of a table reaches a watch that began before the instance restarted", async () => {
  await using scene = await Scene.open(2);
  const rates = numbersIn("rates");
  await scene.kafka.admin.createTopic({ name: "rates", partitions: 2 });
  const app = streams("app");
  const table = app.table(rates);
  app
    .stream(input)
    .keyBy("by", String)
    .lookup(table)
    .map(([value]) => value)
    .to(output);
  const running = await scene.start("a", app);
  const change = running.watch(table).next();
  await scene.kafka
    .producer()
    .send(rates, { key: "k", value: 1, partition: 1 - partitionOfKey("k", 2) });
  assert.deepEqual((await change).value, { key: "k", value: 1 });
  assert.deepEqual(scene.warnings, ["an instance restarts to follow the partitioner of a source"]);
});

test("a program is refused beside consumers of its group, and goes on at their offsets after them", async () => {
  await using scene = await Scene.open(1);
  await scene.kafka.producer().send(input, { key: "k0", value: 1 });
  for (const groupProtocol of ["classic", "consumer"] as const) {
    await using consumer = scene.kafka.consume(input, { group: "app", groupProtocol });
    await consumer.ready();
    await assert.rejects(scene.start("a", counting()), {
      code: "INCONSISTENT_GROUP_PROTOCOL",
      remedy: /Stop these consumers/,
    });
  }
  await scene.kafka.admin.alterGroupOffsets("app", [{ topic: "in", partition: 0, offset: 1 }]);
  await scene.start("a", counting());
  await scene.feed();
  await scene.untilCounted();
});

test("a task that has started at outdated offsets commits nothing of them", async () => {
  await using scene = await Scene.open(1);
  const { cluster } = scene.kafka;
  await (await scene.start("a", counting())).close();
  const [committed] = await fetchOffsets(
    cluster,
    { group: "app", partitions: null },
    cluster.deadline(),
  );
  await scene.kafka.producer().send(input, { key: "k0", value: 1 });
  scene.faults.answer("TxnOffsetCommit", "COORDINATOR_LOAD_IN_PROGRESS", { client: "a", times: 3 });
  await scene.start("a", counting());
  // The coordinator takes transactional offsets from outside of the group. They stand for a commit that the task has missed.
  const metadata = { group: "app", memberId: "", generationId: -1, instanceId: null };
  await scene.kafka.transaction("other", (one) =>
    one.commitOffsets({ metadata, offsets: [{ ...committed!, offset: 1 }] }),
  );
  await scene.feed();
  await scene.untilCounted();
});

test("keyless and truncated dead letters reach their topic", async () => {
  await using scene = await Scene.open(1);
  const config = { "retention.ms": -1, "max.message.bytes": 2000 };
  await scene.kafka.admin.createTopics([{ name: "dead", partitions: 1, config }]);
  const app = streams("app", { onDecodeError: { deadLetter: "dead" } });
  app.stream(input).to(output);
  await using producer = scene.kafka.producer();
  await producer.send(input.name, { key: "kept", value: "x" });
  await producer.send(input.name, { value: "x" });
  await producer.send(input.name, { key: "large", value: "x".repeat(3000) });
  await scene.start("a", app);
  await scene.untilRead();
  await using letters = scene.kafka.consume("dead", { until: "end" });
  assert.deepEqual(
    (await allOf(letters)).map(({ key, value }) => `${String(key)}=${String(value)}`),
    ["kept=x", "null=x", "null=null"],
  );
});

test("a dead letter topic that is deleted under a running program is created again", async () => {
  await using scene = await Scene.open(1);
  const app = streams("app", { onError: { deadLetter: "dead" } });
  app
    .stream(input)
    .map((): number => assert.fail("broken step"))
    .to(output);
  await scene.start("a", app);
  await scene.kafka.admin.deleteTopics(["dead"]);
  await scene.feed();
  await scene.untilRead();
  await using letters = scene.kafka.consume("dead", { until: "end" });
  assert.equal((await allOf(letters)).length, 6);
});

for (const [read, declare, nextStart] of [
  ["counted", (app) => app.stream(input).count("count"), "SOURCE_REPLACED"],
  ["copied", (app) => app.stream(input).to(output), "INPUT_LOST"],
  ["a global table", (app) => app.globalTable(input), "runs"],
] satisfies [string, (app: Sources) => unknown, string][]) {
  test(`a topic that is ${read} and is created again stops the program with the remedy`, async () => {
    await using scene = await Scene.open(1);
    const program = () => {
      const app = streams("app");
      declare(app);
      return app;
    };
    await scene.feed();
    const running = await scene.start("a", program());
    if (read !== "a global table") await scene.untilRead();
    await scene.kafka.admin.deleteTopics(["in"]);
    await scene.kafka.admin.createTopic({ name: "in", partitions: 1 });
    await assert.rejects(running.ended, {
      code: "INCONSISTENT_TOPIC_ID",
      remedy: /^Start the program again/,
    });
    const outcome = await scene.start("a", program()).then(
      () => "runs",
      (error: MoldauError) => error.code,
    );
    assert.equal(outcome, nextStart);
  });
}

for (const witness of ["nothing", "a logger"]) {
  test(`a failure goes to standard error unless the client has a logger: ${witness}`, async (t) => {
    await using scene = await Scene.open(1);
    const app = streams("app");
    app
      .stream(input)
      .map((): number => assert.fail("broken step"))
      .to(output);
    const running =
      witness === "a logger"
        ? await scene.start("a", app)
        : await app.start(await scene.kit.connect());
    const written: string[] = [];
    t.mock.method(process.stderr, "write", (text: string) => written.push(text) > 0);
    await scene.feed();
    await eventually(scene.kit.clock, "the program has left its group", async () => {
      return (await scene.kafka.admin.describeGroup("app")).members.length === 0;
    });
    await running.close();
    const reports = written.filter((line) =>
      /a stream program has stopped.*broken step/s.test(line),
    );
    assert.equal(reports.length, witness === "nothing" ? 1 : 0);
  });
}
