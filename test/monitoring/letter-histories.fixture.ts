/** Generates histories of a dead letter topic on three nodes. After each step, the metrics must agree with `admin.deadLetters`. */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { encodeCommitNote } from "../../src/libraries/client/failures/commit-note.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import type { RawRecord } from "../../src/libraries/client/producer/records/producer-record.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { letter, markTopic, noteFailure } from "../client/dead-letters.fixture.ts";
import { BOTH, MonitoredCluster } from "./monitored-cluster.fixture.ts";

export const LETTERS = "moldau_consumergroup_dead_letters";
export const AGE = "moldau_consumergroup_failing_age_seconds";
const GROUPS = ["billing", "audit", "mail"];
/** Each node lacks one partition, so each coordinator reads both its own logs and those of others. */
const ASSIGNMENTS = [
  [1, 2],
  [2, 3],
  [3, 1],
];
const SETTINGS = [
  "offsets.topic.num.partitions=3",
  "offsets.topic.replication.factor=3",
  "transaction.state.log.num.partitions=1",
  "auto.create.topics.enable=false",
];
/** Enough for the markers of transactions, and for followers to learn of new offsets. */
const SETTLE_MS = 1_500;

interface Step {
  readonly cluster: MonitoredCluster;
  readonly kafka: Kafka;
  readonly group: string;
  readonly partition: number;
  /** From 0 to 9. */
  readonly n: number;
}

function lettersOf({ group, partition, n }: Step): RawRecord[] {
  return [n, n + 1, 2 * n].map((offset) => letter({ group, partition, offset }));
}

async function send({ kafka, n }: Step, records: readonly RawRecord[]): Promise<void> {
  await using producer = kafka.producer({ compression: n % 2 === 0 ? "none" : "lz4" });
  await producer.sendAll("dead", records);
}

async function offsetNearEnd({ kafka, partition, n }: Step): Promise<number> {
  const { ends } = await kafka.admin.deadLetters({ topic: "dead" });
  return Math.max(0, (ends.find((one) => one.partition === partition)?.offset ?? 0) - n);
}

async function createTopic(kafka: Kafka): Promise<void> {
  await kafka.admin.createTopic({ name: "dead", assignments: ASSIGNMENTS });
  await sleep(kafka.cluster.platform.clock, SETTLE_MS);
  for (const group of GROUPS) await markTopic(kafka, { group, topic: "dead" });
}

const STEPS = {
  letters: (step) => send(step, lettersOf(step)),
  oddEntries: (step) => {
    const { group, partition, n } = step;
    return send(step, [
      { partition, value: "no letter" },
      { partition, value: "anonymous", headers: { "moldau.deadletter.topic": "orders" } },
      { partition, value: "of nobody", headers: { "__streams.errors.topic": "orders" } },
      {
        partition,
        value: "of a broker",
        headers: { "__dlq.errors.topic": "orders", "__dlq.errors.group": group },
      },
      letter({ group, partition, offset: n, action: "of a later version" }),
      letter({ group, partition, offset: n + 1, truncated: true }),
    ]);
  },
  abortedThenCommitted: async (step) => {
    const aborted = step.kafka.transaction("writer", async (transaction) => {
      await transaction.sendAll("dead", lettersOf({ ...step, n: 100 }));
      throw new RangeError("abort");
    });
    await assert.rejects(aborted, RangeError);
    await step.kafka.transaction("writer", (transaction) =>
      transaction.sendAll("dead", lettersOf(step)),
    );
  },
  rerun: ({ kafka, group }) => kafka.admin.rerunDeadLetters(group, { all: true }),
  discard: ({ kafka, group, partition, n }) =>
    kafka.admin.discardDeadLetters(
      group,
      n < 4 ? { all: true } : { record: { topic: "orders", partition, offset: n } },
    ),
  commit: async (step) => {
    const metadata = encodeCommitNote({ deadLetterTopic: true });
    const commit = {
      topic: "dead",
      partition: step.partition,
      offset: await offsetNearEnd(step),
      metadata,
    };
    await step.kafka.admin.alterGroupOffsets(step.group, [commit]);
  },
  rewind: ({ kafka, group }) => markTopic(kafka, { group, topic: "dead" }),
  deleteRecords: async (step) =>
    step.kafka.admin.deleteRecords([
      { topic: "dead", partition: step.partition, before: await offsetNearEnd(step) },
    ]),
  fail: ({ cluster, kafka, group, n }) => {
    const sinceMs = Math.floor(cluster.world.clock.nowMs()) - n * 60_000;
    return noteFailure(kafka, {
      group,
      topic: n % 2 === 0 ? "orders" : "refunds",
      offset: 0,
      attempts: 1,
      sinceMs,
      name: "Error",
    });
  },
  succeed: ({ kafka, group }) =>
    kafka.admin.alterGroupOffsets(group, [{ topic: "orders", partition: 0, offset: 1 }]),
  crash: async ({ cluster, kafka, partition }) => {
    cluster.kill(partition + 1);
    await sleep(cluster.world.clock, 15_000);
    await compare(cluster, kafka, "a node is down");
    await cluster.start(partition + 1);
    await cluster.untilSums({ 'kafka_topic_partition_in_sync_replica "dead"': 6 });
  },
  recreate: async ({ kafka, n }) => {
    if (n > 2) return;
    await kafka.admin.deleteTopic("dead");
    await createTopic(kafka);
  },
} satisfies Record<string, (step: Step) => Promise<unknown>>;

async function compare(cluster: MonitoredCluster, kafka: Kafka, history: string): Promise<void> {
  const nowMs = cluster.world.clock.nowMs();
  const scrape = await cluster.scrape();
  for (const group of GROUPS) {
    const { causes, failing } = await kafka.admin.deadLetters({ group });
    for (const state of ["dead", "queued"] as const) {
      const listed = causes.reduce((sum, cause) => sum + (cause[state] ?? 0), 0);
      const shown = scrape.values(LETTERS, `"${group}",state="${state}"`);
      assert.deepEqual(
        shown,
        [listed],
        `${group} has ${listed} ${state}, not [${shown.join()}]: ${history}`,
      );
    }
    const ageMs = failing.reduce((max, { sinceMs }) => Math.max(max, nowMs - sinceMs), 0);
    assert.ok(Math.abs((scrape.sum(AGE, `"${group}"`) ?? NaN) - ageMs / 1000) < 1, history);
  }
}

export function checkHistory(seed: number, length: number): Promise<void> {
  const { letters, rerun, commit } = STEPS;
  const choice = fc.record({
    run: fc.constantFrom(...Object.values(STEPS), letters, letters, letters, rerun, commit, commit),
    group: fc.constantFrom(...GROUPS, "billing"),
    partition: fc.nat(2),
    n: fc.nat(9),
    isScraped: fc.constantFrom(true, true, false),
  });
  return MonitoredCluster.run([BOTH, BOTH, BOTH], async (cluster) => {
    cluster.settings = SETTINGS;
    const kafka = await cluster.startAll();
    for (const name of ["orders", "refunds"]) await kafka.admin.createTopic({ name });
    await createTopic(kafka);
    const history: string[] = [];
    for (const { run, isScraped, ...facts } of await fc.sample(fc.noBias(choice), {
      seed,
      numRuns: length,
    })) {
      history.push(`${run.name}(${Object.values(facts).join()})`);
      await run({ cluster, kafka, ...facts });
      await sleep(cluster.world.clock, SETTLE_MS);
      if (isScraped) await compare(cluster, kafka, history.join(" "));
    }
  });
}
