/** The numbers in the plan of a deletion are true, or are called unknown. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { warningsOf } from "../../src/tools/changes/plan.ts";
import { planRecordDeletion } from "../../src/tools/changes/topics/record-deletion.ts";
import { planTopicAlteration } from "../../src/tools/changes/topics/topic-alteration.ts";
import { planTopicDeletion } from "../../src/tools/changes/topics/topic-deletion.ts";
import { BrokerConnection } from "../../src/common/wire/connection.ts";
import { assertExit, Project } from "../cli/apply/project.fixture.ts";
import { letter, markTopic } from "../client/dead-letters.fixture.ts";
import { Features, jobs } from "../console/pairs/features.fixture.ts";

async function deletionWarnings({ kafka }: Features, ...topics: string[]): Promise<string> {
  return warningsOf(await planTopicDeletion(kafka.cluster, topics)).join("\n");
}

function commit(
  { kafka }: Features,
  group: string,
  topic: string,
  offset: number,
): Promise<unknown> {
  return kafka.admin.alterGroupOffsets(group, [{ topic, partition: 0, offset }]);
}

test("a deletion counts the records that each kind of group has not processed", async () => {
  await using features = await Features.start({ partitions: 2 });
  const { kafka } = features;
  assert.equal(await deletionWarnings(features, "orders"), "");
  await (await features.begin(jobs(3))).commit();
  await commit(features, "billing", "orders", 3);
  assert.equal(
    await deletionWarnings(features, "orders"),
    "The topic orders loses up to 3 records. The group billing has passed all of them.",
    "a transaction marker is no record",
  );
  await features.accept(1);
  await kafka.producer().send("orders", { value: "without a commit", partition: 1 });
  assert.match(
    await deletionWarnings(features, "orders"),
    /4 records\. The group mail has not processed up to 3 .*billing has not processed 1 .*\nMembers of mail are reading .*can create it again/,
  );
  const twice = [2, 1].map((before) => ({ topic: "orders", partition: 0, before }));
  assert.match(
    warningsOf(await planRecordDeletion(kafka.cluster, twice)).join(),
    /loses up to 2 records/,
  );

  await kafka.admin.createTopic({ name: "dead", partitions: 1 });
  await markTopic(kafka, { group: "billing", topic: "dead" });
  await kafka.producer().sendAll("dead", [letter({ offset: 1 })]);
  assert.match(
    await deletionWarnings(features, "dead"),
    /1 record\. The group billing has dead letters/,
  );
});

test("a user who may not see groups or settings makes the change, and sees what is unknown", async () => {
  await using project = await Project.start({ logins: true });
  await project.features.write(jobs(3));
  await commit(project.features, "billing", "orders", 1);
  await project.moldau.ok("acl create bob delete,alter-configs topic:orders");
  await project.moldau.ok("acl create bob describe-configs topic:orders --deny");
  const { run } = project.as("bob");
  assertExit(
    await run("topic alter orders -c retention.bytes=99999 -y"),
    0,
    /unknown number of records/,
  );
  const deleted = await run("topic delete orders -y");
  assertExit(deleted, 0, /up to 3 records\.\nwarning: It is unknown whether all groups/);
});

test("a partition without a leader makes the number unknown, and the console says that it keeps its records", async () => {
  await using features = await Features.start({ brokers: 3 });
  const { kafka, cluster } = features;
  await kafka.admin.createTopic({ name: "half", assignments: [[1], [3]] });
  await kafka.producer().send("half", { value: "a", partition: 0 });
  await commit(features, "billing", "half", 1);
  await cluster.broker.faults.stop({ broker: 3 });
  assert.match(
    await deletionWarnings(features, "half"),
    /unknown number of records\. It is unknown whether the group billing/,
  );
  const page = await features.console();
  const { value } = await page.ask("POST", "/api/topics/half/delete-records", {});
  assert.match(JSON.stringify(value), /"deleted":1.*no leader, and keep their records: 1\./);
});

test("the plan for many topics and groups needs no more requests than the plan for one", async (t) => {
  await using features = await Features.start();
  const { kafka } = features;
  const names = Array.from({ length: 40 }, (_, index) => `topic-${index}`);
  await kafka.admin.createTopics(names.map((name) => ({ name, partitions: 1 })));
  const producer = kafka.producer();
  const timestamp = features.cluster.clock.nowMs() - 60_000;
  await Promise.all(names.map((name) => producer.send(name, { value: "a", timestamp })));
  const { mock } = t.mock.method(BrokerConnection.prototype, "request");
  const requestsFor = async (topics: readonly string[]): Promise<number> => {
    for (const name of topics) await commit(features, `of-${name}`, "topic-0", 0);
    mock.resetCalls();
    await planTopicDeletion(kafka.cluster, topics);
    const configs = [{ name: "retention.ms", value: "1000" }];
    await planTopicAlteration(
      kafka.cluster,
      topics.map((name) => ({ name, configs })),
    );
    return mock.callCount();
  };
  const [one, many] = [await requestsFor(names.slice(0, 1)), await requestsFor(names)];
  assert.ok(one > 0 && many <= one, `${one} requests for one topic, and ${many} for all`);
  assert.match(
    await deletionWarnings(features, ...names),
    /^The topics .* and 29 more lose up to 39 records\.\nThe topic topic-0 .* and 20 more have not processed up to 1 of them\.$/,
  );
});
