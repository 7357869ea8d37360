import assert from "node:assert/strict";
import { test } from "node:test";
import type { FlowSample } from "../../src/tools/console/shared/flow-api.ts";
import type { GroupDetail } from "../../src/tools/console/shared/group-api.ts";
import type { TopicDetail } from "../../src/tools/console/shared/topic-api.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { Features, groupRow, jobs, metric } from "./pairs/features.fixture.ts";

const at = (offset: number) => [{ topic: "orders", partition: 0, offset, leaderEpoch: -1 }];

test("offsets and records of a slow transaction are shown as soon as it ends", async () => {
  await using features = await Features.start();
  const { kafka, clock } = features.cluster;
  await features.write(jobs(3));
  const member = kafka.consume("orders", { group: "mail", from: "earliest", commit: "manual" });
  await features.eventually("it reads", async () => (await member.poll(1000)).length > 0);
  const client = await features.console();
  await using _page = await client.watch();
  const shown = [];
  for (const [end, offset] of [
    ["abort", 1],
    ["commit", 2],
    ["commit", 6],
  ] as const) {
    const transaction = await features.begin(["one more"], `import-${offset}`);
    await transaction.commitOffsets({ metadata: member.groupMetadata(), offsets: at(offset) });
    await sleep(clock, 2500);
    await transaction[end]();
    await sleep(clock, 800);
    const lag = (await groupRow(client, "mail"))?.lag;
    const { partitionRows } = await client.get<GroupDetail>("/api/groups/mail");
    shown.push([lag, partitionRows[0]?.lastCommitMs !== undefined]);
  }
  assert.deepEqual(shown, [
    [3, false],
    [2, true],
    [1, true],
  ]);
});

test("the rates of topics, partitions and groups leave out markers", async () => {
  await using features = await Features.start();
  const { cluster, kafka } = features;
  const client = await features.console();
  await using _page = await client.watch("/api/live?flow=1");
  await using _writer = cluster.repeat(200, async () => {
    const { offset } = await kafka.transaction("pay", (transaction) =>
      transaction.send("orders", { value: "x" }),
    );
    await kafka.admin.alterGroupOffsets("mail", at(offset + 1));
  });
  await sleep(cluster.clock, 6000);
  const [flow] = await client.events<FlowSample>("/api/live?flow=1", "flow", () => true);
  const topic = await client.get<TopicDetail>("/api/topics/orders");
  const read = flow?.edges.find(({ to }) => to === "group:mail");
  for (const rate of [
    topic.inRecords ?? 0,
    topic.partitionRows[0]?.inRecords ?? 0,
    read?.records ?? 0,
  ]) {
    assert.ok(rate > 4 && rate < 5.5, `the rate must be about 5, not ${rate}`);
  }
});

test("the wait of a group begins with its next record, not with an old marker", async () => {
  await using features = await Features.start();
  const { kafka, clock } = features.cluster;
  await (await features.begin(jobs(1))).commit();
  await kafka.admin.alterGroupOffsets("mail", at(1));
  const member = kafka.consume("orders", { group: "mail", commit: "manual" });
  await member.poll(1000);
  const client = await features.console();
  await client.text("/metrics");
  await sleep(clock, 70_000);
  await features.write(jobs(1));
  await using _page = await client.watch();
  await sleep(clock, 3000);
  assert.partialDeepStrictEqual(await client.get<GroupDetail>("/api/groups/mail"), {
    lag: 1,
    isStuck: false,
    partitionRows: [{ verdict: { kind: "catching-up" } }],
  });
  assert.equal(await metric(client, "moldau_group_lag_seconds"), 0);
});

test("quotas and exact counts need the permission to describe settings", async () => {
  await using features = await Features.start({ logins: true });
  await features.kafka.admin.alterClientQuotas([
    { entity: { user: "ada" }, quotas: { producer_byte_rate: 1_000_000 } },
  ]);
  await (await features.begin(jobs(2))).commit();
  for (const [user, quota, bounds] of [
    ["eve", undefined, ["records"]],
    ["ada", 1_000_000, undefined],
  ] as const) {
    const client = await features.console(user);
    assert.equal(await metric(client, "moldau_quota_limit"), quota);
    assert.notEqual(await metric(client, "moldau_connections"), undefined);
    const { records, upperBounds } = await client.get<TopicDetail>("/api/topics/orders");
    assert.deepEqual([records, upperBounds], [2, bounds]);
  }
});

test("a script gets true figures from a console in which no page was ever open", async () => {
  await using features = await Features.start();
  const { kafka, clock } = features.cluster;
  await (await features.begin(jobs(3))).commit();
  await kafka.admin.alterGroupOffsets("mail", at(1));
  const { groups, lag } = await (await features.console()).get<TopicDetail>("/api/topics/orders");
  assert.deepEqual({ groups, lag }, { groups: 1, lag: 2 });

  await kafka.consume("orders", { group: "mail", commit: "manual" }).poll(1000);
  const client = await features.cluster.startConsole();
  assert.equal((await client.get<GroupDetail>("/api/groups/mail")).isStuck, false);
  await sleep(clock, 25_000);
  assert.equal((await client.get<GroupDetail>("/api/groups/mail")).isStuck, true);
});
