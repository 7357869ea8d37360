/** The console's API with each pair of: schemas, logins, share groups, transactions, three brokers. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Problem } from "../../../src/tools/console/shared/api.ts";
import type { ClusterInfo, NodesInfo } from "../../../src/tools/console/shared/cluster-api.ts";
import type { FlowSample } from "../../../src/tools/console/shared/flow-api.ts";
import type { GroupDetail, GroupPartition } from "../../../src/tools/console/shared/group-api.ts";
import type { OverviewSample } from "../../../src/tools/console/shared/live-api.ts";
import type { MessagePage, WriteProgress } from "../../../src/tools/console/shared/message-api.ts";
import type { SubjectList } from "../../../src/tools/console/shared/schema-api.ts";
import type { TopicDetail } from "../../../src/tools/console/shared/topic-api.ts";
import { jsonRequest, type ConsoleClient } from "../console-client.fixture.ts";
import { allOf, Features, groupRow, jobs, metric, ORDER, ORDER_2 } from "./features.fixture.ts";

const MESSAGES = "/api/topics/orders/messages";
const MAIL_LAG = 'moldau_group_lag_records{group="mail"';

async function values(console_: ConsoleClient, path = MESSAGES): Promise<(string | undefined)[]> {
  return (await console_.get<MessagePage>(path)).messages.map(({ value }) => value.decoded?.text);
}

async function firstPartition(console_: ConsoleClient, group: string): Promise<GroupPartition> {
  return (
    (await console_.get<GroupDetail>(`/api/groups/${group}`)).partitionRows[0] ??
    assert.fail("no partition")
  );
}

async function overview(console_: ConsoleClient): Promise<OverviewSample> {
  return (await console_.events<OverviewSample>("/api/live", "overview", () => true))[0]!;
}

test("schemas × logins: each user has their own rights at the registry", async () => {
  await using features = await Features.start({ schemas: true, logins: true });
  const { encode } = await features.register("orders-value", ORDER);
  await features.write([encode({ id: 1 })]);
  const [ada, bob, eve] = [
    await features.console(),
    await features.console("bob"),
    await features.console("eve"),
  ];
  assert.equal((await bob.ask("POST", MESSAGES, { key: null, value: '{"id":2}' })).status, 200);
  assert.deepEqual(await values(bob), ['{"id":1}', '{"id":2}']);
  assert.deepEqual(
    (await bob.get<SubjectList>("/api/schemas")).subjects.map(({ name }) => name),
    ["orders-value"],
  );
  const version = { type: "AVRO", schema: JSON.stringify(ORDER_2), references: [], dryRun: false };
  assert.equal((await bob.ask("POST", "/api/schemas/orders-value/versions", version)).status, 403);
  assert.equal((await ada.ask("POST", "/api/schemas/orders-value/versions", version)).status, 200);

  const [unread] = (await eve.get<MessagePage>(MESSAGES)).messages;
  assert.deepEqual([unread?.value.decoded, unread?.value.needsRegistry], [undefined, true]);
  const refused = await eve.ask<Problem>("POST", MESSAGES, { key: null, value: '{"id":3}' });
  assert.match(refused.value.message, /^Nothing was written, because the schema registry/);
  assert.equal((await eve.ask("GET", "/api/schemas")).status, 403);
  assert.equal((await eve.ask("GET", "/api/cluster")).status, 200, "the session goes on");
  assert.equal((await features.records()).length, 2);
});

test("schemas × share groups: the record at which a share group stands is decoded", async () => {
  await using features = await Features.start({ schemas: true });
  const { encode, id } = await features.register("orders-value", ORDER);
  await features.write([1, 2, 3].map((number) => encode({ id: number })));
  const console_ = await features.console();
  await features.accept(1);
  const { record } = await features.eventually("the group is stuck", async () => {
    const { verdict } = await firstPartition(console_, "mail");
    return verdict.kind === "never-acknowledges" ? verdict : undefined;
  });
  assert.equal(record?.value.decoded?.text, '{"id":2}');
  assert.deepEqual(record.value.schema, {
    format: "AVRO",
    id,
    subject: "orders-value",
    version: 1,
  });
  await features.eventually(
    "the metrics say so",
    async () => (await metric(console_, 'moldau_group_stuck{group="mail"')) === 1,
  );
});

test("schemas × transactions: records of transactions are decoded, and a replay copies only the committed ones", async () => {
  await using features = await Features.start({ schemas: true });
  const { encode } = await features.register("orders-value", ORDER);
  await (await features.begin([encode({ id: 1 })], "first")).abort();
  await (await features.begin([encode({ id: 2 })], "second")).commit();
  const console_ = await features.console();
  await features.eventually(
    "the transactions have ended",
    async () => (await features.records()).length === 1,
  );
  const all = await values(console_, "/api/topics/orders/messages?uncommitted=1");
  assert.deepEqual(all, ['{"id":1}', '{"id":2}']);
  const replay = jsonRequest("POST", { target: "copy", from: "earliest", to: "end" });
  await console_.events<WriteProgress>(
    "/api/topics/orders/replay",
    "progress",
    ({ done }) => done,
    replay,
  );
  assert.deepEqual(await values(console_, "/api/topics/copy/messages"), ['{"id":2}']);
});

test("schemas × three brokers: schemas are written and read while the leader of _schemas is down", async () => {
  await using features = await Features.start({ schemas: true, brokers: 3 });
  await features.register("orders-value", ORDER);
  const console_ = await features.console();
  const { leader = 0 } =
    (await console_.get<TopicDetail>("/api/topics/_schemas")).partitionRows[0] ?? {};
  await features.cluster.broker.faults.stop({ broker: leader });
  assert.equal(
    (await console_.ask("POST", MESSAGES, { key: null, value: '{"id":1}' })).status,
    200,
  );
  assert.deepEqual(await values(console_), ['{"id":1}']);
  const { topics, warnings } = await features.eventually("the overview knows", async () => {
    const sample = await overview(console_);
    return sample.fenced === 1 ? sample : undefined;
  });
  assert.equal(topics, 1, "_schemas is internal");
  assert.deepEqual(
    warnings.map(({ title }) => title),
    [`Broker ${leader} is down`],
  );
});

test("logins × share groups: a user sees the lag of their group, and that of others is not allowed", async () => {
  await using features = await Features.start({ logins: true });
  await features.write(jobs(10));
  await (await features.accept(3)).close();
  await (await features.accept(1, "other")).close();
  const eve = await features.console("eve");
  await features.eventually(
    "the lag is known",
    async () => (await groupRow(eve, "mail"))?.lag === 7,
  );
  const other = await groupRow(eve, "other");
  assert.deepEqual([other?.lag, other?.members, other?.isNotAllowed], [undefined, undefined, true]);
  assert.doesNotMatch(await eve.text("/metrics"), /group="other"/);
  assert.deepEqual(
    [(await overview(eve)).totalLag, (await overview(eve)).unknownLags],
    [undefined, 1],
  );
  const reset = { to: "earliest", dryRun: false };
  assert.equal((await eve.ask("POST", "/api/groups/other/offsets", reset)).status, 403);
  assert.equal((await eve.ask("POST", "/api/groups/mail/offsets", reset)).status, 200);
  assert.equal((await firstPartition(eve, "mail")).lag, 10);
});

test("logins × transactions: a user with few rights learns that an open transaction blocks their group", async () => {
  await using features = await Features.start({ logins: true });
  await features.write(["first"]);
  const transaction = await features.begin(jobs(2));
  const member = features.kafka.consume("orders", { group: "mail" });
  const reading = allOf(member);
  const bob = await features.console("bob");
  await features.eventually("the verdict is there", async () => {
    const answer = await bob.ask<GroupDetail>("GET", "/api/groups/mail");
    return answer.value.partitionRows?.[0]?.verdict.kind === "open-transaction";
  });
  await transaction.commit();
  await features.eventually(
    "the group has no lag",
    async () => (await groupRow(bob, "mail"))?.lag === 0,
  );
  await member.close();
  assert.equal((await reading).length, 3);
});

test("logins × three brokers: what a user may not see is missing, and never 0 or unlimited", async () => {
  await using features = await Features.start({ logins: true, brokers: 3 });
  await features.write(jobs(3));
  const [ada, bob] = [await features.console(), await features.console("bob")];
  const topicOf = (console_: ConsoleClient) => console_.get<TopicDetail>("/api/topics/orders");
  await overview(ada);
  await overview(bob);
  await features.eventually(
    "the settings are known",
    async () => (await topicOf(ada)).retentionMs === 604_800_000,
  );
  assert.ok(((await topicOf(ada)).sizeBytes ?? 0) > 0);
  const topic = await features.eventually("they are refused", async () => {
    const found = await topicOf(bob);
    return found.notAllowed.length === 2 ? found : undefined;
  });
  assert.deepEqual(
    [
      topic.records,
      topic.sizeBytes,
      topic.retentionMs,
      topic.cleanupPolicy,
      topic.partitionRows[0]?.sizeBytes,
    ],
    [3, undefined, undefined, undefined, undefined],
  );
  assert.equal((await overview(bob)).diskBytes, undefined);
  assert.equal(await metric(bob, "moldau_topic_size_bytes{"), undefined);
  const [nodes, limited] = [
    await ada.get<NodesInfo>("/api/nodes"),
    await bob.get<NodesInfo>("/api/nodes"),
  ];
  assert.deepEqual([nodes.isLimited, limited.isLimited], [undefined, true]);
  assert.equal((await ada.get<ClusterInfo>("/api/cluster")).controllerId, nodes.quorum?.leaderId);
  assert.equal((await bob.get<ClusterInfo>("/api/cluster")).controllerId, -1);
});

test("share groups × transactions: an open transaction is named, and its end leaves no lag", async () => {
  await using features = await Features.start();
  await features.write(["first"]);
  const transaction = await features.begin(jobs(2));
  const member = await features.accept(1, "mail", "read_committed");
  const console_ = await features.console();
  await features.eventually(
    "the verdict is there",
    async () => (await firstPartition(console_, "mail")).verdict.kind === "open-transaction",
  );
  await member.close();
  await transaction.abort();
  await features.write(["last"]);
  await features.accept(1, "mail", "read_committed");
  await features.eventually(
    "the lag is gone",
    async () => (await metric(console_, MAIL_LAG)) === 0,
  );
  assert.equal((await firstPartition(console_, "mail")).verdict.kind, "well");
});

test("share groups × three brokers: list, topic, group, flow and metrics have the same lag, also without the coordinator", async () => {
  await using features = await Features.start({ brokers: 3, partitions: 2 });
  await features.write(jobs(19));
  await (await features.accept(5)).close();
  // The group has no start offset in this partition.
  await features.kafka.producer().send("orders", { value: "job", partition: 1 });
  const console_ = await features.console();
  const lags = async (): Promise<unknown[]> => {
    const [flow] = await console_.events<FlowSample>("/api/live?flow=1", "flow", () => true);
    const isConnected = flow?.edges.some(
      ({ from, to }) => from === "topic:orders" && to === "group:mail",
    );
    return [
      (await groupRow(console_, "mail"))?.lag,
      (await console_.get<TopicDetail>("/api/topics/orders")).lag,
      (await console_.get<GroupDetail>("/api/groups/mail")).lag,
      isConnected === true ? flow?.groups[0]?.lag : undefined,
      await metric(console_, 'moldau_topic_lag_records{topic="orders"'),
    ];
  };
  await features.eventually("all say 15", async () => (await lags()).every((lag) => lag === 15));
  const { coordinator } = await console_.get<GroupDetail>("/api/groups/mail");
  await features.cluster.broker.faults.stop({ broker: coordinator });
  await features.write(jobs(2));
  await features.eventually("all say 17", async () => (await lags()).every((lag) => lag === 17));
});

test("transactions × three brokers: a partition without a leader has unknown offsets, and its transaction is read afterwards", async () => {
  await using features = await Features.start({ brokers: 3 });
  const { kafka, cluster } = features;
  await kafka.admin.createTopic({ name: "single", assignments: [[3]] });
  const transaction = await kafka.transactionalProducer("import").begin();
  await transaction.send("single", { value: "one" });
  await transaction.commit();
  await kafka.admin.alterGroupOffsets("billing", [{ topic: "single", partition: 0, offset: 0 }]);
  await cluster.broker.faults.stop({ broker: 3 });
  const console_ = await features.console();
  const topic = await console_.get<TopicDetail>("/api/topics/single");
  assert.deepEqual(
    [topic.records, topic.sizeBytes, topic.partitionRows[0]?.endOffset],
    [undefined, undefined, undefined],
  );
  const row = await features.eventually("the group is listed", () => groupRow(console_, "billing"));
  assert.deepEqual(
    [row.lag, (await firstPartition(console_, "billing")).lag],
    [undefined, undefined],
  );
  assert.equal(
    await metric(console_, 'moldau_topic_partition_end_offset{topic="single"'),
    undefined,
  );
  await cluster.broker.faults.start({ broker: 3 });
  await features.eventually(
    "the lag is known",
    async () => (await groupRow(console_, "billing"))?.lag === 1,
  );
});
