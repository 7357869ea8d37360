import assert from "node:assert/strict";
import { test } from "node:test";
import { countLogs } from "../../src/tools/admin/counting/count-logs.ts";
import { RecordCounter } from "../../src/tools/admin/counting/record-counter.ts";
import { countRecords, UNCOUNTED } from "../../src/common/core/counts/record-counts.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { Features, jobs } from "../console/pairs/features.fixture.ts";

const PLACE = { topic: "orders", partition: 0 };

test("a large partition is counted from its end, as fast as the budget allows", async () => {
  await using features = await Features.start();
  const { cluster } = features.kafka;
  await (
    await features.begin(
      jobs(12).map((text) => text.padEnd(1_000_000)),
      "old",
    )
  ).abort();
  await (await features.begin(jobs(2500), "new")).commit();
  const counter = new RecordCounter(cluster);
  const count = async (position: number) =>
    countRecords((await countLogs(cluster, counter, [PLACE])).get("orders-0")!, position);
  assert.deepEqual(await count(2000), { records: 513, isUpperBound: false });
  assert.equal((await count(0)).isUpperBound, true);
  await sleep(features.cluster.clock, 6000);
  assert.deepEqual(await count(0), { records: 2500, isUpperBound: false });
});

test("counts are forgotten with a new leader epoch, and with their topic", async () => {
  await using features = await Features.start();
  await (await features.begin(jobs(2))).commit();
  const { partitions } = await features.kafka.admin.describeTopic("orders");
  const log = { ...PLACE, topicId: "id", startOffset: 0, endOffset: 3, hasGroup: true };
  const counter = new RecordCounter(features.kafka.cluster);
  const known = partitions[0]!.leader!;
  for (const [leader, leaderEpoch, records] of [
    [known, 0, 2],
    [-1, 0, 2],
    [-1, 1, 3],
    [known, 2, 2],
  ] as const) {
    await counter.update([{ ...log, leader, leaderEpoch }]);
    assert.equal(counter.countsOf("id", 0).between(0, 3), records);
  }
  counter.keepTopics(new Set(["other"]));
  assert.equal(counter.countsOf("id", 0), UNCOUNTED);
});
