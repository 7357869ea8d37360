import assert from "node:assert/strict";
import { test } from "node:test";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { RetryLater } from "../../src/libraries/client/failures/handler-errors.ts";
import { WRITE_LARGE_RECORDS } from "../../src/libraries/client/options/topic-limits.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { letter, markTopic } from "../client/dead-letters.fixture.ts";
import { AGE, checkHistory, LETTERS } from "./letter-histories.fixture.ts";
import { BOTH, MonitoredCluster } from "./monitored-cluster.fixture.ts";

const UNKNOWN = `${LETTERS}_unknown`;
const DEAD = `${LETTERS} "dead"`;
const QUEUED = `${LETTERS} "queued"`;
const MIB = 1024 * 1024;

/** Node 1 coordinates the group `billing`, whose dead letter topic has one partition on these nodes. */
function withGroup(
  { replicas, settings = [] }: { replicas: number[]; settings?: readonly string[] },
  work: (cluster: MonitoredCluster, kafka: Kafka) => Promise<void>,
): Promise<void> {
  const others = replicas.filter((id) => id > 1).map(() => "broker");
  return MonitoredCluster.run([BOTH, ...others], async (cluster) => {
    cluster.settings = settings;
    const kafka = await cluster.startAll();
    const config = { "cleanup.policy": "compact" };
    await kafka.admin.createTopic({ name: "__consumer_offsets", assignments: [[1]], config });
    await kafka.admin.createTopic({ name: "dead", assignments: [replicas] });
    await markTopic(kafka, { group: "billing", topic: "dead" });
    await work(cluster, kafka);
  });
}

async function sendLetters(kafka: Kafka, offsets: readonly number[]): Promise<void> {
  await using producer = kafka.producer();
  await producer.sendAll(
    "dead",
    offsets.map((offset) => letter({ offset })),
  );
}

test("the metrics agree with the list of failures in a generated history", () =>
  checkHistory(1, 40));

test("a worker's outage shows until its letters have run again, and a group without notes has no series", () =>
  MonitoredCluster.run([BOTH], async (cluster) => {
    const kafka = await cluster.startAll();
    for (const name of ["orders", "dead"])
      await kafka.admin.createTopic({ name, partitions: 1, config: { "retention.ms": -1 } });
    await kafka.admin.alterGroupOffsets("plain", [{ topic: "orders", partition: 0, offset: 0 }]);
    await cluster.untilSums({ kafka_consumergroup_lag: 0, [AGE]: undefined, [LETTERS]: undefined });
    let isDown = true;
    await using billing = kafka.worker(
      "orders",
      {
        group: "billing",
        deadLetter: "dead",
        retry: { delayMs: 100 },
      },
      () => assert.ok(!isDown),
    );
    await cluster.untilSums({ [AGE]: 0, [LETTERS]: 0 });
    await kafka.producer().sendAll(
      "orders",
      ["a", "b", "c", "d"].map((value) => ({ value })),
    );
    await sleep(cluster.world.clock, 20_000);
    assert.ok(((await cluster.scrape()).sum(AGE) ?? 0) > 10);
    isDown = false;
    await cluster.untilSums({ [AGE]: 0, [DEAD]: 3 });
    await kafka.admin.rerunDeadLetters("billing", { all: true });
    await cluster.untilSums({ [LETTERS]: 0 });
    await billing.close();
    await kafka.admin.deleteGroup("billing");
    await cluster.untilSums({ [AGE]: undefined, [LETTERS]: undefined, [UNKNOWN]: undefined });
  }));

test("the letters of a share group count under its own name", () =>
  MonitoredCluster.run([BOTH, BOTH, BOTH], async (cluster) => {
    const kafka = await cluster.startAll();
    for (const name of ["jobs", "dead"])
      await kafka.admin.createTopic({ name, partitions: 2, config: { "retention.ms": -1 } });
    await kafka.producer().sendAll(
      "jobs",
      ["a", "b", "c"].map((value) => ({ value, partition: 0 })),
    );
    const options = {
      group: "mail",
      order: "none",
      deadLetter: "dead",
      retry: { attempts: 1 },
    } as const;
    await using failing = kafka.worker("jobs", options, () => assert.fail("declined"));
    await cluster.untilSums({ [`${LETTERS} "mail"`]: 3, [QUEUED]: 0, [AGE]: undefined });
    await failing.close();
    await kafka.admin.discardDeadLetters("mail", {
      record: { topic: "jobs", partition: 0, offset: 1 },
    });
    await kafka.admin.rerunDeadLetters("mail", { all: true });
    await cluster.untilSums({ [DEAD]: 0, [QUEUED]: 2 });
    await using _fixed = kafka.worker("jobs", options, () => undefined);
    await cluster.untilSums({ [LETTERS]: 0 });
  }));

test("the lag of a queue includes the jobs that have moved to its reruns", () =>
  MonitoredCluster.run([BOTH, BOTH, BOTH], async (cluster) => {
    const kafka = await cluster.startAll();
    const lag = 'kafka_consumergroup_lag "mail"';
    await kafka.admin.createTopic({ name: "jobs" });
    await kafka.producer().sendAll("jobs", [{ value: "a" }, { value: "b" }, { value: "c" }]);
    let isDown = true;
    await using _ = kafka.worker("jobs", { group: "mail", order: "none" }, ({ offset }) => {
      if (isDown && offset > 0) throw new RetryLater();
    });
    await cluster.untilSums({ [lag]: 2, [QUEUED]: 0 });
    await sleep(cluster.world.clock, 30_000);
    await cluster.untilSums({ [lag]: 2, [QUEUED]: 2 });
    isDown = false;
    await cluster.untilSums({ [lag]: 0 });
  }));

test("each letter is fetched once, and an old count becomes unknown", () =>
  withGroup({ replicas: [2] }, async (cluster, kafka) => {
    for (const offset of [1, 2, 3]) {
      await sendLetters(kafka, [offset]);
      await cluster.untilSums({ [DEAD]: offset });
    }
    const bytes = (await cluster.scrape()).sum("kafka_log_log_size", '"dead"');
    await cluster.untilSums({ 'kafka_server_brokertopicmetrics_bytesout_total "dead"': bytes });
    cluster.kill(2);
    await sleep(cluster.world.clock, 120_000);
    await cluster.untilSums({ [LETTERS]: undefined, [`${UNKNOWN} LEADER_NOT_AVAILABLE`]: 1 });
    await cluster.start(2);
    await cluster.untilSums({ [DEAD]: 3, [UNKNOWN]: undefined });
  }));

test("a large topic is read at a limited rate, and is unknown until its end", () =>
  withGroup({ replicas: [1] }, async (cluster, kafka) => {
    const { clock } = cluster.world;
    await using producer = kafka.producer({ ...WRITE_LARGE_RECORDS, compression: "lz4" });
    for (const offset of [1, 2, 3, 4])
      await producer.send("dead", letter({ offset, value: Buffer.alloc(4 * MIB) }));
    const startMs = clock.monotonicMs();
    const first = await cluster.scrape();
    assert.deepEqual([first.sum(LETTERS), first.sum(UNKNOWN, "READING")], [undefined, 1]);
    assert.ok(clock.monotonicMs() - startMs < 1_100);
    await cluster.untilSums({ [DEAD]: 4 });
    assert.ok(clock.monotonicMs() - startMs > 2_900);
  }));

test("letters stop counting when an unclean election loses them", () =>
  withGroup({ replicas: [2, 3], settings: ["min.insync.replicas=1"] }, async (cluster, kafka) => {
    await kafka.admin.alterConfigs(
      { type: "topic", name: "dead" },
      { "unclean.leader.election.enable": "true" },
    );
    await sendLetters(kafka, [1]);
    cluster.kill(3);
    await sendLetters(kafka, [2, 3]);
    await cluster.untilSums({ [DEAD]: 3 });
    cluster.kill(2);
    await cluster.start(3);
    await sendLetters(kafka, [4, 4, 4, 4]);
    await cluster.untilSums({ [DEAD]: 2 });
  }));

for (const [where, node] of [
  ["the coordinator", 1],
  ["another broker", 2],
] as const) {
  test(`letters that ${where} has moved to the bucket count until retention deletes them`, () => {
    const settings = [
      "rsm.config.tier=s3://bucket/cluster",
      "rsm.config.backup.interval.ms=4000",
      "rlmm.config.remote.log.metadata.topic.num.partitions=1",
      "log.retention.check.interval.ms=1000",
      "log.initial.task.delay.ms=0",
      "log.local.retention.ms=1",
    ];
    return withGroup({ replicas: [node], settings }, async (cluster, kafka) => {
      await kafka.admin.deleteGroup("billing");
      await sendLetters(kafka, [1, 2]);
      await cluster.untilSums({ 'kafka_log_log_size "dead"': 0 });
      await markTopic(kafka, { group: "billing", topic: "dead" });
      await cluster.untilSums({ [DEAD]: 2 });
      await kafka.admin.alterConfigs({ type: "topic", name: "dead" }, { "retention.ms": "1000" });
      await cluster.untilSums({ [DEAD]: 0 });
    });
  });

  test(`letters on ${where} ${node === 1 ? "need no permission" : "are unknown until brokers may read them"}`, () => {
    const settings = [
      "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "allow.everyone.if.no.acl.found=true",
    ];
    return withGroup({ replicas: [node], settings }, async (cluster, kafka) => {
      const rule = {
        resourceType: "topic",
        resourceName: "dead",
        principal: "User:ANONYMOUS",
      } as const;
      await kafka.admin.createAcls([{ ...rule, operation: "write" }]);
      await sendLetters(kafka, [1]);
      if (node === 2) {
        await cluster.untilSums({
          [LETTERS]: undefined,
          [`${UNKNOWN} TOPIC_AUTHORIZATION_FAILED`]: 1,
        });
        await kafka.admin.createAcls([{ ...rule, operation: "read" }]);
      }
      await cluster.untilSums({ [DEAD]: 1, [UNKNOWN]: undefined });
    });
  });
}
