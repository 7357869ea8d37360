import assert from "node:assert/strict";
import { test } from "node:test";
import { SimWorld } from "../../../../common/platform/simulated/platform.ts";
import { SimRandom } from "../../../../common/platform/simulated/random.ts";
import { Cluster } from "../../cluster/cluster.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import { topic } from "../../topics/topic.ts";
import { Consumer } from "../consumer.ts";
import { FakeMembership } from "../fake-membership.fixture.ts";
import { ModelCluster } from "../model-cluster.fixture.ts";

interface Place {
  readonly partition: number;
  readonly offset: number;
}

/** The error of processing a record. */
const failure = new Error("the work failed");
const LIVES = 6;
const PARTITIONS = 3;
const RECORDS = 60;

/** A codec that is asynchronous now and then. */
const slow = topic("t", {
  value: {
    name: "slow",
    encode: (value: string) => Buffer.from(value),
    decode: async (bytes: Buffer) => {
      for (let i = bytes[0]! % 7; i > 0; i--) await Promise.resolve();
      return bytes.toString();
    },
  },
});

/**
 * Runs one consumer after the other in one group. They close or crash, lose partitions and get them back, and process
 * records in all possible ways. A committed offset never skips a record that was not processed, and in the end all are
 * processed.
 */
class Lives {
  readonly model: ModelCluster;
  readonly cluster: Cluster;
  readonly clock: SimWorld["clock"];
  readonly random: SimRandom;
  /** Processed offsets by partition. */
  readonly done: Set<number>[] = Array.from({ length: PARTITIONS }, () => new Set());
  stored: readonly OffsetToCommit[] = [];
  #member: FakeMembership | undefined;

  constructor(model: ModelCluster, cluster: Cluster, clock: SimWorld["clock"], seed: number) {
    this.model = model;
    this.cluster = cluster;
    this.clock = clock;
    this.random = new SimRandom(seed, "test");
  }

  /** Runs one consumer until it is closed or crashes. */
  async live(isLast: boolean): Promise<void> {
    const { random, clock } = this;
    const everyMs = random.pick([0, 50, 1_000]);
    const consumer: Consumer = new Consumer(
      this.cluster,
      random.chance(0.3) ? slow : "t",
      { group: "g", commit: { everyMs }, rebalanceTimeoutMs: 500, prefetchPartitionBytes: 2_000 },
      { createMembership: (_cluster, options, listener) => this.#join(options, listener) },
    );
    const life = { isOver: false };
    const working = this.#work(consumer, life).catch((thrown: unknown) => {
      if (!life.isOver) throw thrown;
    });
    working.catch(() => undefined);
    const turns = isLast ? 400 : random.between(3, 15);
    for (let turn = 0; turn < turns && !(isLast && this.#isDone); turn++) {
      await clock.advance(random.between(20, 300));
      if (random.chance(0.3)) await this.#rebalance();
    }
    life.isOver = true;
    const member = this.#member!;
    this.#check();
    // A crash: the coordinator gets no more requests.
    if (!isLast && random.chance(0.5)) member.refusals.push(...Array(50).fill(new Error("dead")));
    await clock.wait(consumer.close().catch(() => undefined));
    await clock.wait(working);
    this.stored = member.stored;
    this.#check();
  }

  #join(
    options: FakeMembership["options"],
    listener: FakeMembership["listener"],
  ): Promise<FakeMembership> {
    const partitions = this.done.map((_, partition) => ({ topic: "t", partition }));
    const stored = this.#member?.stored ?? this.stored;
    this.#member = new FakeMembership(options, listener, partitions);
    this.#member.stored = [...stored];
    return Promise.resolve(this.#member);
  }

  /** Revokes partitions, with or without notice, and assigns them again. */
  async #rebalance(): Promise<void> {
    const { random, clock } = this;
    const member = this.#member;
    if (member === undefined || member.joins === 0 || member.hasLeft) return;
    const some = member.assignment.filter(() => random.chance(0.5));
    await clock.wait(member.revoke(some, random.chance(0.7) ? "rebalance" : "lost"));
    this.#check();
    await clock.advance(random.below(100));
    await clock.wait(member.assign(some));
  }

  async #work(consumer: Consumer, life: { isOver: boolean }): Promise<void> {
    while (!life.isOver) {
      const way = this.random.below(5);
      try {
        if (way === 0) await this.#iterate(consumer, life);
        else if (way === 1) await this.#readBatches(consumer, life);
        else if (way === 2) await this.#each(consumer, life);
        else if (way === 3) await this.#each(consumer, life, true);
        else {
          const records = await consumer.poll(100, { max: 5 });
          await this.#pause();
          for (const record of records) this.done[record.partition]!.add(record.offset);
        }
      } catch (thrown) {
        if (thrown !== failure) throw thrown;
        // The member leaves its group if the next loop starts late.
        if (this.random.chance(0.3)) await this.cluster.deadline().wait(500);
      }
    }
  }

  async #iterate(consumer: Consumer, life: { readonly isOver: boolean }): Promise<void> {
    let left = this.random.between(1, 20);
    for await (const record of consumer) {
      if (this.random.chance(0.3)) await this.#pause();
      this.#finish(record);
      if (--left === 0 || life.isOver) break;
    }
  }

  async #readBatches(consumer: Consumer, life: { readonly isOver: boolean }): Promise<void> {
    let left = this.random.between(1, 5);
    for await (const batch of consumer.batches({ max: 4, withinMs: this.random.below(20) })) {
      if (this.random.chance(0.5)) await this.#pause();
      for (const record of batch) this.#finish(record);
      if (--left === 0 || life.isOver) break;
    }
  }

  async #each(
    consumer: Consumer,
    life: { readonly isOver: boolean },
    isBatched = false,
  ): Promise<void> {
    const enough = new Error("enough");
    let left = this.random.between(1, 20);
    const work = async (record: Place): Promise<void> => {
      if (this.random.chance(0.5)) await this.#pause();
      this.#finish(record);
      if (--left <= 0 || life.isOver) throw enough;
    };
    const workAll = async (records: Place[]): Promise<void> => {
      for (const record of records) await work(record);
    };
    const working = isBatched ? consumer.forEachBatch(workAll, { max: 4 }) : consumer.forEach(work);
    await working.catch((thrown: unknown) => {
      if (thrown !== enough) throw thrown;
    });
  }

  #pause(): Promise<void> {
    return this.cluster.deadline().wait(this.random.below(100));
  }

  /** Processing fails now and then. */
  #finish({ partition, offset }: Place): void {
    if (this.random.chance(0.1)) throw failure;
    this.done[partition]!.add(offset);
  }

  get #isDone(): boolean {
    return this.done.every((done) => done.size === RECORDS);
  }

  /** Checks that all records before a committed offset are processed. */
  #check(): void {
    for (const { partition, offset } of this.#member?.stored ?? []) {
      for (let before = 0; before < offset; before++) {
        assert.ok(this.done[partition]!.has(before), `${partition}@${before} of ${offset} stored`);
      }
    }
  }
}

async function run(seed: number): Promise<void> {
  const world = new SimWorld({ seed });
  const { clock } = world;
  const hosts = [{ host: "b1", network: world.host("b1").start().platform.network }];
  const model = await clock.wait(ModelCluster.start(clock, hosts));
  for (const log of model.addTopic("t", PARTITIONS)) {
    for (let i = 0; i < RECORDS; i += 3) log.append(["a", "b", "c"].map((text) => `${text}${i}`));
  }
  const { platform } = world.host("client").start();
  const { bootstrap } = model;
  const cluster = await clock.wait(Cluster.connect({ platform, bootstrap }));
  const lives = new Lives(model, cluster, clock, seed);
  for (let life = 1; life <= LIVES; life++) await lives.live(life === LIVES);
  cluster.close();
  for (const [partition, done] of lives.done.entries()) {
    assert.equal(done.size, RECORDS, `partition ${partition}`);
  }
}

/** Declares the test, which runs so many seeds. */
export function testCommits(seeds: number): void {
  test("committed offsets never pass unprocessed records, and all processed records are committed", async () => {
    for (let seed = 1; seed <= seeds; seed++) {
      await run(seed).catch((thrown: unknown) => {
        throw new Error(`seed ${seed}: ${String(thrown)}`, { cause: thrown });
      });
    }
  });
}
