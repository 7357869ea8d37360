import assert from "node:assert/strict";
import { test } from "node:test";
import { streams } from "../../../src/streams/index.ts";
import { checkJoin, type JoinCase } from "./partitioners.fixture.ts";
import { input, rowsIn, Scene } from "./scene.fixture.ts";

const cases: [name: string, JoinCase, moved: string[]][] = [
  [
    "two topics from librdkafka are joined and queried in place",
    { join: "lookup", left: [2, "python"], right: [2, "python"] },
    [],
  ],
  [
    "the topic with fewer partitions is repartitioned",
    { join: "streams", left: [1, "java"], right: [2, "java"] },
    ["left"],
  ],
  [
    "running instances repartition a topic that was empty at their start",
    { join: "keyBy", left: [1, "java"], right: [2, "python"], startsEmpty: true, instances: 2 },
    ["right"],
  ],
  [
    "a table keeps its rows when its producer changes to librdkafka",
    { join: "tables", left: [2, "java"], right: [2, "java", "python"], hasJsonKeys: true },
    ["right"],
  ],
  [
    "a table keeps its rows when its producer changes from librdkafka",
    { join: "lookup", left: [2, "python"], right: [2, "python", "java"] },
    ["right"],
  ],
  [
    "sources keep their state when they get more partitions",
    { join: "lookup", left: [2, "java"], right: [2, "java"], grows: true },
    ["left", "right"],
  ],
];

for (const [name, given, moved] of cases)
  test(name, async () => assert.deepEqual(await checkJoin(given), moved));

test("a row that a lookup has missed before its sources were repartitioned is counted as late", async () => {
  await using scene = await Scene.open(1);
  const { admin } = scene.kafka;
  const rows = rowsIn("rows");
  await admin.createTopic({ name: rows.name, partitions: 1 });
  const app = streams("app");
  app.stream(input).lookup(app.table(rows));
  await scene.kafka.producer().send(input, { key: "k", value: 1, timestamp: 2 });
  const first = await scene.start("first", app);
  await scene.untilRead();
  await first.close();
  for (const { name } of [input, rows]) await admin.createPartitions(name, 2);
  await scene.kafka.producer().send(rows, { key: "k", value: 1, timestamp: 1 });
  const running = await scene.start("again", app);
  await scene.until("the row is late", () => running.status().figures.late === 1);
});
