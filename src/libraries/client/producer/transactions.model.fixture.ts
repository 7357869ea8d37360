import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { SimWorld } from "../../../common/platform/simulated/platform.ts";
import { SimRandom } from "../../../common/platform/simulated/random.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { KafkaError } from "../errors/errors.ts";
import { startFakeLogs, type FakeLogCluster } from "./fake-logs.fixture.ts";
import { FakeTransactions, type CoordinatorFate } from "./fake-transactions.fixture.ts";
import { TransactionalProducer } from "./transactional-producer.ts";

export interface Scene {
  readonly world: SimWorld;
  readonly logs: FakeLogCluster;
  readonly cluster: Cluster;
  readonly transactions: FakeTransactions;
  readonly wait: <T>(promise: Promise<T>) => Promise<T>;
}

/** The coordinator starts before the client connects, so that the client sees the feature level. */
export async function startScene(seed: number, level: 1 | 2): Promise<Scene> {
  const world = new SimWorld({ seed });
  let transactions: FakeTransactions | undefined;
  const started = await startFakeLogs(world, 2, (logs) => {
    transactions = new FakeTransactions(logs, world.clock, level);
  });
  assert.ok(transactions !== undefined);
  return { world, ...started, transactions, wait: (promise) => world.clock.wait(promise) };
}

/** Values in the logs with this outcome. */
export function valuesOf(logs: FakeLogCluster, fate: string): string[] {
  const values: string[] = [];
  for (let partition = 0; partition < 3; partition++) {
    for (const record of logs.log("t", partition).records) {
      if (record.fate === fate) values.push(record.value ?? "");
    }
  }
  return values;
}

const refusals = [
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
];

interface Attempted {
  readonly name: string;
  /** The values of the last attempt. */
  values: string[];
  outcome: "committed" | "aborted" | "unknown";
}

/** Runs transactions one after the other, with faults of brokers and of the program. */
async function runTransactions(seed: number, level: 1 | 2): Promise<void> {
  const scene = await startScene(seed, level);
  const { world, logs, transactions, cluster, wait } = scene;
  const random = new SimRandom(seed, "test");
  let isBad = true;
  transactions.fate = (): CoordinatorFate => {
    const markerMs = random.below(30);
    const delayMs = random.chance(0.3) ? random.below(20) : 0;
    if (!isBad || !random.chance(0.25)) return { markerMs, delayMs };
    if (random.chance(0.4)) return { markerMs, refusal: random.pick(refusals) };
    return { markerMs, delayMs, request: random.pick(["lost", "unanswered"] as const) };
  };
  logs.fates = {
    request: () =>
      isBad && random.chance(0.1)
        ? { request: random.pick(["lost", "unanswered"] as const) }
        : { delayMs: random.below(10) },
    partition: () =>
      isBad && random.chance(0.1) ? { refusal: ErrorCode.NOT_ENOUGH_REPLICAS } : {},
  };
  const make = () => new TransactionalProducer(cluster, "id", { batchBytes: 300 });
  let producer = make();
  const all: Attempted[] = [];
  for (let i = 0; i < 15; i++) {
    const attempted: Attempted = { name: `${i}`, values: [], outcome: "unknown" };
    all.push(attempted);
    const failure = random.chance(0.2) ? new Error("of the program") : undefined;
    const count = random.between(0, 20);
    const done = producer.transaction(async (tx) => {
      attempted.values = [];
      for (let n = 0; n < count; n++) {
        const value = `${i} ${tx.attempt} ${n} ${"x".repeat(random.below(60))}`;
        attempted.values.push(value);
        const record = { value, partition: random.below(3) };
        if (random.chance(0.5)) tx.post("t", record);
        else await tx.send("t", record);
      }
      if (failure !== undefined) throw failure;
    });
    try {
      await wait(done);
      attempted.outcome = "committed";
    } catch (thrown) {
      const isUnknown =
        thrown instanceof KafkaError && thrown.message.includes("it is unknown whether");
      attempted.outcome = isUnknown ? "unknown" : "aborted";
      if (thrown !== failure) assert.ok(thrown instanceof KafkaError, String(thrown));
      if (producer.fatalError !== undefined) {
        await wait(producer.close());
        producer = make();
      }
    }
    if (random.chance(0.2)) logs.moveLeader("t", random.below(3));
  }
  isBad = false;
  await wait(producer.transaction((tx) => tx.send("t", { value: "last" })));
  await wait(producer.close());
  await world.clock.advance(1_000);
  check(logs, all);
  assert.equal(producer.metrics.bufferedBytes, 0);
  cluster.close();
}

/** Checks that all records of committed transactions are there once, and no others. */
function check(logs: FakeLogCluster, all: readonly Attempted[]): void {
  assert.deepEqual(valuesOf(logs, "open"), []);
  const committed = valuesOf(logs, "committed");
  const left = new Set(committed);
  assert.equal(left.size, committed.length, "nothing is committed twice");
  for (const { name, values, outcome } of all) {
    const there = values.filter((value) => left.has(value));
    for (const value of values) left.delete(value);
    const all = there.length === values.length;
    if (outcome === "committed") assert.ok(all, `transaction ${name} is whole`);
    if (outcome === "aborted") assert.equal(there.length, 0, `transaction ${name} is not there`);
    if (outcome === "unknown")
      assert.ok(all || there.length === 0, `${name} is whole or not there`);
  }
  assert.deepEqual([...left], ["last"], "nothing of an attempt that was given up is committed");
}

/** Declares the tests, each of which runs so many seeds. */
export function testTransactions(count: number): void {
  const seeds = Number(process.env["PRODUCER_SEEDS"] ?? count);
  const firstSeed = Number(process.env["PRODUCER_SEED"] ?? 1);
  for (const level of [1, 2] as const) {
    test(`transactions are committed or aborted as a whole despite broker failures (version ${level})`, async () => {
      for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
        try {
          await runTransactions(seed, level);
        } catch (thrown) {
          throw new Error(`seed ${seed}`, { cause: thrown });
        }
      }
    });
  }
}
