import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsumeOptions, ConsumerRecord } from "../../src/libraries/client/index.ts";
import { topicPartitionName, type TopicPartition } from "../../src/common/core/topic-partition.ts";
import { createMembership } from "../../src/libraries/client/group/create-membership.ts";
import type { Membership } from "../../src/libraries/client/group/membership.ts";
import { Worker } from "../../src/libraries/client/worker/worker.ts";
import { silentLogger } from "../../src/common/logging/logger.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { SimRandom } from "../../src/common/platform/simulated/random.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { numbers } from "./kit-scene.fixture.ts";
import { createServedTopic } from "./served-topic.fixture.ts";
import { configureShareGroup } from "./share-group.fixture.ts";
import { onKafka, startTarget, uniqueName, type Target } from "./target.fixture.ts";

/** Sessions last longer than any pause of a healthy job, also in real time. */
const SESSION_MS = onKafka ? 15_000 : 45_000;
const HEARTBEAT_MS = 1_000;
const WATCH_MS = 100;
const WAYS = ["loop", "batches", "deadLetter", "commitEach", "commitLast"] as const;

interface Member {
  readonly assignment: () => readonly TopicPartition[];
  readonly kill: () => void;
  readonly done: Promise<void>;
}

function planOf(seed: number, random: SimRandom) {
  return {
    groupProtocol: seed % 2 === 0 ? "classic" : "consumer",
    way: WAYS[seed % WAYS.length],
    /** When a member is killed: before the jobs start, or while they work. */
    kill: (["never", "before", "during"] as const)[seed % 3],
    jobs: 1 + random.below(3),
    /** The number of records in each partition of each topic. */
    sizes: numbers(1 + random.below(2)).map(() =>
      numbers(1 + random.below(4)).map(() => random.pick([0, 3, 12])),
    ),
    hasService: random.chance(0.3),
    hasWriter: random.chance(0.3),
    isStatic: random.chance(0.25),
    isPattern: random.chance(0.25),
    from: random.chance(0.25) ? "latest" : "earliest",
  } as const;
}

/**
 * Jobs with `until: "end"` share a group with services, one of which may be killed. When a job succeeds, each record from
 * before its start must be processed, or a live member must have owned its partition after the job's last record.
 */
class JobGroup {
  readonly plan: ReturnType<typeof planOf>;
  readonly faults: string[] = [];
  readonly #target: Target;
  readonly #random: SimRandom;
  readonly #group = uniqueName("jobs");
  readonly #topics: readonly string[];
  readonly #live = new Set<Member>();
  /** The partition of each value that is not processed. */
  readonly #unprocessed = new Map<string, string>();
  /** When each partition last had a live owner. */
  readonly #ownedMs = new Map<string, number>();
  #members = 0;
  #isOver = false;

  constructor(target: Target, seed: number) {
    this.#target = target;
    this.#random = new SimRandom(seed, "jobs");
    this.plan = planOf(seed, this.#random);
    this.#topics = this.plan.sizes.map((_, at) => `${this.#group}.in${at}`);
  }

  async run(): Promise<void> {
    const { kill, hasService, jobs } = this.plan;
    const { clock } = this.#target;
    await this.#prepare();
    const watching = this.#watch();
    try {
      if (hasService) await this.#start("service");
      const victim = kill === "never" ? undefined : await this.#start("service");
      const hasBegun = () => [...this.#live].some((one) => one.assignment().length > 0);
      if (victim !== undefined) await eventually(clock, "a service reads", hasBegun);
      if (kill === "before") victim?.kill();
      const started: Member[] = [];
      for (const _ of numbers(jobs)) {
        started.push(await this.#start("job"));
        await sleep(clock, this.#random.pick([0, 0, 1_500]));
      }
      await sleep(clock, this.#random.below(5_000));
      victim?.kill();
      const haveEnded = () => !started.some((job) => this.#live.has(job));
      await eventually(clock, "the jobs end", haveEnded, { withinMs: 300_000, everyMs: 500 });
    } finally {
      this.#isOver = true;
      for (const member of this.#live) member.kill();
      await watching;
    }
  }

  async #prepare(): Promise<void> {
    const kafka = await this.#target.connect();
    const group = this.#group;
    await configureShareGroup(kafka, group, {
      "consumer.session.timeout.ms": SESSION_MS,
      "consumer.heartbeat.interval.ms": HEARTBEAT_MS,
    });
    await kafka.admin.createTopic({
      name: `${group}.dead`,
      partitions: 2,
      configs: { "retention.ms": "-1" },
    });
    const sizesOf = (topic: string) => this.plan.sizes[this.#topics.indexOf(topic)]!;
    for (const topic of this.#topics)
      await createServedTopic(kafka.cluster, topic, sizesOf(topic).length);
    // The first run of such a group only stores where it begins.
    if (this.plan.from === "latest") await (await this.#start("job")).done;
    for (const topic of this.#topics) {
      const records = sizesOf(topic).flatMap((size, partition) =>
        numbers(size).map((at) => ({ partition, value: `${topic} ${partition} ${at}` })),
      );
      for (const { partition, value } of records)
        this.#unprocessed.set(value, topicPartitionName(topic, partition));
      await kafka.producer().sendAll(topic, records);
    }
  }

  /** Notes the owners, and moves the ends of the partitions. */
  async #watch(): Promise<void> {
    const producer = (await this.#target.connect()).producer();
    while (!this.#isOver) {
      this.#noteOwners();
      await sleep(this.#target.clock, WATCH_MS);
      if (!this.plan.hasWriter || !this.#random.chance(0.2)) continue;
      const records = this.plan.sizes[0]!.map((_, partition) => ({ partition, value: "late" }));
      await producer.sendAll(this.#topics[0]!, records);
    }
  }

  /** Returns the partitions that have a live owner now. */
  #noteOwners(): string[] {
    const owned = [...this.#live]
      .flatMap((one) => one.assignment())
      .map(({ topic, partition }) => topicPartitionName(topic, partition));
    for (const name of owned) this.#ownedMs.set(name, this.#target.clock.monotonicMs());
    return owned;
  }

  #options(name: string, way: string | undefined): ConsumeOptions {
    const { groupProtocol, from, isStatic } = this.plan;
    return {
      group: this.#group,
      groupProtocol,
      from,
      ...(groupProtocol === "classic"
        ? { sessionTimeoutMs: SESSION_MS, heartbeatIntervalMs: HEARTBEAT_MS }
        : {}),
      ...(name.startsWith("job") ? { until: "end" } : {}),
      ...(isStatic ? { instanceId: name } : {}),
      ...(way === "commitEach" || way === "commitLast" ? { commit: "manual" } : {}),
    };
  }

  async #start(role: "job" | "service"): Promise<Member> {
    const { clock } = this.#target;
    const { kill, isStatic, isPattern } = this.plan;
    const name = `${role}-${this.#members++}`;
    const way = role === "job" || this.plan.way === "deadLetter" ? this.plan.way : "loop";
    // A static member that has ended keeps its partitions like a killed one.
    const isHealthy = kill === "never" && !isStatic && role === "job";
    const warn = (message: string): void => {
      if (isHealthy) this.faults.push(`${name} warns: ${message}`);
    };
    const kafka = await this.#target.connect({ logger: { ...silentLogger, warn } });
    const topics = isPattern ? new RegExp(`^${this.#group}\\.in`) : this.#topics;
    const consumer = kafka.consume(topics, this.#options(name, way));
    const workMs = role === "job" ? this.#random.pick([0, 100, 500]) : 1_000;
    let activeMs = clock.monotonicMs();
    const work = async (record: ConsumerRecord): Promise<void> => {
      // A job that commits after its loop asks only for members that were alive after its start.
      if (way !== "commitLast" && way !== "batches") activeMs = clock.monotonicMs();
      const value = String(record.value);
      if (value !== "late") await sleep(clock, workMs);
      assert.ok(this.#live.has(member), "the member must be alive");
      this.#unprocessed.delete(value);
      if (way === "commitEach") await consumer.commit(record);
    };
    let membership: Membership | undefined;
    const runWorker = (): Promise<void> => {
      const { commit: _, ...options } = this.#options(name, way);
      const more = {
        group: this.#group,
        deadLetter: `${this.#group}.dead`,
        concurrency: 1,
        from: "earliest",
        removePredecessors: false,
      } as const;
      return new Worker(kafka.cluster, topics, { ...more, ...options, group: this.#group }, work, {
        createMembership: async (...given) => (membership = await createMembership(...given)),
      }).done;
    };
    const read = async (): Promise<void> => {
      if (way === "deadLetter") await runWorker();
      else if (way !== "batches") for await (const record of consumer) await work(record);
      else {
        for await (const batch of consumer.batches({ max: 5, withinMs: 600_000 })) {
          activeMs = clock.monotonicMs();
          for (const record of batch) await work(record);
        }
      }
      if (role === "job") this.#judge(name, activeMs);
      if (way === "commitLast") await consumer.commit();
      await consumer.close();
    };
    const member: Member = {
      assignment: () => membership?.assignment ?? consumer.assignment,
      kill: () => {
        this.#noteOwners();
        this.#live.delete(member);
        kafka.cluster.close();
      },
      done: read()
        .catch((thrown: unknown) => {
          if (this.#live.has(member)) this.faults.push(`${name}: ${String(thrown)}`);
        })
        .finally(() => this.#live.delete(member)),
    };
    this.#live.add(member);
    return member;
  }

  #judge(name: string, activeMs: number): void {
    const owned = this.#noteOwners();
    for (const partition of new Set(this.#unprocessed.values())) {
      if (owned.includes(partition) || (this.#ownedMs.get(partition) ?? -Infinity) > activeMs)
        continue;
      this.faults.push(`${name} has succeeded while nobody reads ${partition}`);
    }
  }
}

/** Declares a test for each seed. Thirty seeds in a row have each protocol with each way to read and each time of the kill. */
export function testJobGroups(seeds: readonly number[]): void {
  for (const seed of seeds) {
    test(`a job ends only when live members own the unread records, seed ${seed}`, async () => {
      await using target = await startTarget();
      const group = new JobGroup(target, seed);
      await group.run();
      assert.equal(
        group.faults.length,
        0,
        [JSON.stringify(group.plan), ...group.faults].join("\n"),
      );
    });
  }
}
