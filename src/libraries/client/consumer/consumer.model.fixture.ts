import assert from "node:assert/strict";
import { test } from "node:test";
import { SimWorld } from "../../../common/platform/simulated/platform.ts";
import { SimRandom } from "../../../common/platform/simulated/random.ts";
import { Cluster } from "../cluster/cluster.ts";
import type { ConsumerRecord } from "../reading/consumer-record.ts";
import { Consumer } from "./consumer.ts";
import { ModelCluster } from "./model-cluster.fixture.ts";
import { ModelEvents } from "./model-events.fixture.ts";

const STEPS = 120;
const PARTITIONS = 4;
const BROKERS = 3;
const PREFETCH_BYTES = 40_000;
const BATCH_BYTES_MAX = 19_000;

/** One run: a program reads in different ways while the cluster has random faults. */
class Run {
  readonly model: ModelCluster;
  readonly cluster: Cluster;
  readonly random: SimRandom;
  readonly readCommitted: boolean;
  readonly consumer: Consumer<"t">;
  /** The records that the program got by partition, as offsets and values in order. */
  readonly seen: [offset: number, value: string][][] = Array.from({ length: PARTITIONS }, () => []);
  mostBytes = 0;
  isOver = false;

  constructor(seed: number, model: ModelCluster, cluster: Cluster) {
    this.model = model;
    this.cluster = cluster;
    this.random = new SimRandom(seed, "test");
    this.readCommitted = this.random.chance(0.7);
    this.consumer = new Consumer(cluster, "t", {
      isolation: this.readCommitted ? "read_committed" : "read_uncommitted",
      prefetchMaxBytes: PREFETCH_BYTES,
      prefetchPartitionBytes: 12_000,
      fetchPartitionMaxBytes: 6_000,
      fetchMinBytes: this.random.chance(0.3) ? 500 : 1,
      metadataMaxAgeMs: 5_000,
    });
  }

  /** Reads until the run is over, in different ways. */
  async read(): Promise<void> {
    const { random, consumer } = this;
    while (!this.isOver) {
      const way = random.below(5);
      const count = random.between(1, 20);
      if (way === 0) await this.#iterate(count);
      else if (way === 1) for (const record of await consumer.poll(50)) this.#note(record);
      else if (way === 2) await this.#readBatches(count);
      else if (way === 3) await this.#workOnEach(count);
      else await this.#pauseSome();
      // After a while without a loop the consumer releases its resources.
      if (random.chance(0.05)) await this.cluster.deadline().wait(500);
    }
  }

  async #iterate(count: number): Promise<void> {
    let left = count;
    for await (const record of this.consumer) {
      this.#note(record);
      if (this.random.chance(0.1)) await this.#work();
      if (--left > 0 && !this.isOver) continue;
      this.#leaveAt([record]);
      break;
    }
  }

  async #readBatches(count: number): Promise<void> {
    const batches = this.consumer.batches({ max: count, withinMs: this.random.below(20) });
    for await (const batch of batches) {
      for (const record of batch) this.#note(record);
      await this.#work();
      if (this.random.chance(0.5) && !this.isOver) continue;
      this.#leaveAt(batch);
      break;
    }
  }

  /** Processes one record at a time, until `count` were started. */
  async #workOnEach(count: number): Promise<void> {
    const enough = new Error("enough");
    let begun = 0;
    const working = this.consumer.forEach(async (record) => {
      this.#note(record);
      if (this.random.chance(0.3)) await this.#work();
      if (++begun < count && !this.isOver) return;
      this.#leaveAt([record]);
      throw enough;
    });
    await working.catch((thrown: unknown) => {
      if (thrown !== enough) throw thrown;
    });
  }

  async #pauseSome(): Promise<void> {
    const { assignment } = this.consumer;
    const some = assignment.filter(() => this.random.chance(0.5));
    this.consumer.pause(some);
    for (const record of await this.consumer.poll(30)) {
      assert.ok(!some.some(({ partition }) => partition === record.partition), "paused");
      this.#note(record);
    }
    this.consumer.resume();
  }

  #work(): Promise<void> {
    return this.cluster.deadline().wait(this.random.below(30));
  }

  #note({ partition, offset, value }: ConsumerRecord): void {
    this.mostBytes = Math.max(this.mostBytes, this.consumer.bufferedBytes);
    this.seen[partition]!.push([offset, String(value)]);
  }

  /** The program leaves a loop at these records, so they are delivered again. */
  #leaveAt(records: readonly ConsumerRecord[]): void {
    // After the end of the run nothing reads them.
    if (this.isOver) return;
    for (const { partition, offset } of records) {
      this.seen[partition] = this.seen[partition]!.filter(([seen]) => seen !== offset);
    }
  }

  /** Whether all records were read. */
  get isDone(): boolean {
    return this.seen.every(
      (seen, partition) =>
        seen.length >= this.model.log("t", partition).visible(this.readCommitted).size,
    );
  }
}

async function run(seed: number): Promise<void> {
  const world = new SimWorld({ seed });
  const { clock } = world;
  const hosts = Array.from({ length: BROKERS }, (_, index) => {
    const host = `b${index + 1}`;
    return { host, network: world.host(host).start().platform.network };
  });
  const model = await clock.wait(ModelCluster.start(clock, hosts));
  model.addTopic("t", PARTITIONS);
  const { platform } = world.host("client").start();
  const { bootstrap } = model;
  const cluster = await clock.wait(
    Cluster.connect({ platform, bootstrap, requestTimeoutMs: 2_000 }),
  );
  const scene = new Run(seed, model, cluster);
  const reading = scene.read();
  reading.catch(() => undefined);
  const events = new ModelEvents(model, scene.random);
  events.disturb(scene.random.pick([0, 0.05, 0.3]));
  for (let step = 0; step < STEPS; step++) {
    events.step();
    await clock.advance(scene.random.below(100));
  }
  events.calmDown();
  for (let i = 0; i < 600 && !scene.isDone; i++) await clock.advance(100);
  scene.isOver = true;
  await clock.wait(scene.consumer.close());
  await clock.wait(reading);
  cluster.close();
  for (const [partition, seen] of scene.seen.entries()) {
    const expected = [...model.log("t", partition).visible(scene.readCommitted)];
    const short = (records: readonly (readonly [number, string])[]): string =>
      records.map(([offset, value]) => `${offset}:${value.split(" ")[0]}`).join(" ");
    assert.equal(short(seen), short(expected), `seed ${seed}, partition ${partition}`);
  }
  // The first batch of a response is complete, whatever its size.
  const bound = PREFETCH_BYTES + BROKERS * BATCH_BYTES_MAX;
  assert.ok(scene.mostBytes <= bound, `${scene.mostBytes} bytes, seed ${seed}`);
}

/** Declares the test, which runs so many seeds. */
export function testReading(seeds: number): void {
  test("each record is read once and in order despite failures of leaders, sessions and connections", async () => {
    for (let seed = 1; seed <= seeds; seed++) await run(seed);
  });
}
