import assert from "node:assert/strict";
import { test } from "node:test";
import type { KafkaError } from "../../src/libraries/client/errors/errors.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { testBroker } from "../../src/testing/index.ts";
import { configureShareGroup } from "./share-group.fixture.ts";

/** Writes an aborted and a committed job to a partition on this broker. */
async function writeJobs(kafka: Kafka, leader: number): Promise<void> {
  await kafka.admin.createTopic({ name: "jobs", assignments: [[leader]] });
  for (const value of ["aborted", "committed"]) {
    await kafka.transaction("checkout", async (transaction) => {
      await transaction.send("jobs", { value });
      if (value === "aborted") await transaction.abort();
    });
  }
}

async function firstJob(kafka: Kafka, group: string): Promise<string | undefined> {
  await using worker = kafka.share("jobs", { group, deadLetter: false });
  for await (const { value } of worker) return String(value);
  return undefined;
}

test("a worker sets read_committed if it may, fails if it may not, and keeps the operator's choice", async () => {
  const cases = [
    ["alterConfigs", undefined, "committed"],
    ["alterConfigs", "read_uncommitted", "aborted"],
    ["describeConfigs", undefined, "GROUP_AUTHORIZATION_FAILED"],
    ["describeConfigs", "read_committed", "committed"],
    ["describe", "read_committed", "GROUP_AUTHORIZATION_FAILED"],
  ] as const;
  const acls = [
    { resourceType: "topic", resourceName: "jobs", operation: "read" },
    { resourceType: "group", resourceName: "*", operation: "read" },
    ...cases.map(
      ([operation], at) => ({ resourceType: "group", resourceName: `g${at}`, operation }) as const,
    ),
  ] as const;
  const users = { root: "secret", worker: { password: "secret", acls } };
  await using broker = await testBroker({ clock: "virtual", seed: 1, users });
  const login = { mechanism: "PLAIN", password: "secret" } as const;
  const root = await broker.connect({ sasl: { ...login, username: "root" } });
  await writeJobs(root, 1);
  const worker = await broker.connect({ sasl: { ...login, username: "worker" } });
  for (const [at, [operation, level, outcome]] of cases.entries()) {
    await configureShareGroup(root, `g${at}`, level && { "share.isolation.level": level });
    const found = await firstJob(worker, `g${at}`).catch(({ code }: KafkaError) => code);
    assert.equal(found, outcome, `${operation} ${level}`);
  }
});

test("a worker outlasts transient errors, and takes no job from a leader that has not shown the level", async () => {
  await using broker = await testBroker({ clock: "virtual", seed: 1, brokers: 3 });
  const { faults, clock } = broker;
  const kafka = await broker.connect();
  await writeJobs(kafka, 3);
  await configureShareGroup(kafka, "ship");
  faults.answer("IncrementalAlterConfigs", "REQUEST_TIMED_OUT", { times: 2 });
  faults.loseAnswer("DescribeConfigs", { broker: 3, times: Infinity });
  const job = firstJob(kafka, "ship");
  assert.equal(await Promise.race([job, clock.advance(15_000)]), undefined);
  assert.equal(
    (await kafka.admin.describeGroup({ group: "ship", type: "Share" })).members.length,
    1,
  );
  faults.heal();
  assert.equal(await job, "committed");
});

test("a running worker sets the level after it was deleted", async () => {
  await using broker = await testBroker({ clock: "virtual", seed: 1 });
  const kafka = await broker.connect();
  await writeJobs(kafka, 1);
  await configureShareGroup(kafka, "ship");
  const ran: string[] = [];
  await using worker = kafka.share("jobs", { group: "ship" });
  void worker.forEach(({ value }) => void ran.push(String(value)));
  await broker.clock.advance(10_000);
  assert.equal(ran.splice(0).at(-1), "committed");
  await kafka.admin.alterConfigs(
    { type: "group", name: "ship" },
    { "share.isolation.level": null },
  );
  await broker.clock.advance(35_000);
  await kafka.transaction("checkout", async (transaction) => {
    await transaction.send("jobs", { value: "aborted" });
    await transaction.abort();
  });
  await kafka.producer().send("jobs", { value: "committed" });
  await broker.clock.advance(2_000);
  assert.deepEqual(ran, ["committed"]);
});
