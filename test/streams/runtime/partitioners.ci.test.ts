import assert from "node:assert/strict";
import { test } from "node:test";
import { checkJoin, type JoinCase } from "./partitioners.fixture.ts";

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
];

for (const [name, given, moved] of cases)
  test(name, async () => assert.deepEqual(await checkJoin(given), moved));
