/**
 * Two groups of workers with careless functions share a dead letter topic. They go through poison records, outages, rate
 * limits, refused letters, crashes, rebalances, and reruns that are interrupted or run at the same time. This file makes the
 * steps. The rules are in the watch of each member, in the ledger of each group, and in the check of the end.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { parseCommitNote } from "../../../src/libraries/client/failures/commit-note.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import { messageOf } from "../../../src/common/core/errors.ts";
import { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import { KitScene, numbers } from "../kit-scene.fixture.ts";
import { checkEnd } from "./failure-end.fixture.ts";
import { FailureLedger } from "./failure-ledger.fixture.ts";
import { FailureMember, type GroupSetup } from "./failure-member.fixture.ts";
import {
  dead,
  orders,
  partitionOf,
  placeOf,
  refunds,
  results,
  type Kind,
  type Position,
  type Sent,
} from "./failure-records.fixture.ts";
import {
  isTransactional,
  MAX_AT_WORK,
  SESSION_MS,
  type FailureWorld,
  type Way,
} from "./failure-world.fixture.ts";

const STEPS = 50;
const CATCH_UP_MS_MAX = 300_000;
const SETTINGS = {
  "group.consumer.min.session.timeout.ms": SESSION_MS,
  "group.consumer.session.timeout.ms": SESSION_MS,
};
const KINDS: readonly Kind[] = [
  "valid",
  "valid",
  "valid",
  "ignored",
  "poison",
  "invalid",
  "undecodable",
];
const PARTITIONS = [
  ...numbers(3).map((partition) => ({ topic: orders.name, partition })),
  { topic: refunds.name, partition: 0 },
];

const WAYS: readonly Way[] = [
  { commits: "automatic", order: "key", isBatched: false },
  ...(["automatic", "transaction"] as const).flatMap((commits) =>
    [false, true].map((isBatched) => ({ commits, order: "partition" as const, isBatched })),
  ),
];

/** So many seeds try each way at least once. */
export const SEEDS_FOR_ALL_WAYS: number = 3 * WAYS.length;

interface Group extends GroupSetup {
  /** Each new member takes one of these. */
  readonly ways: readonly Way[];
  readonly members: FailureMember[];
}

class Run implements FailureWorld {
  readonly scene: KitScene;
  readonly random: SimRandom;
  readonly sent = new Map<string, Sent>();
  /** The first violation of each rule. */
  readonly violations = new Map<string, string>();
  readonly groups: readonly Group[];
  gateway: FailureWorld["gateway"] = "up";
  isRepaired = false;
  readonly #kafka: Kafka;
  readonly #commands: Promise<unknown>[] = [];
  #clients = 0;

  constructor(seed: number, scene: KitScene, kafka: Kafka) {
    this.scene = scene;
    this.#kafka = kafka;
    this.random = new SimRandom(seed, "failures");
    const ways: Record<string, Way[]> = {
      billing: [WAYS[seed % WAYS.length]!],
      mail: [WAYS[Math.floor(seed / 3) % WAYS.length]!],
    };
    this.groups = Object.keys(ways).map((name) => ({
      name,
      ways: ways[name]!,
      protocol: this.random.pick(["classic", "consumer"] as const),
      topics: this.random.chance(0.7) ? [orders, refunds] : [orders],
      ledger: new FailureLedger(this),
      members: [],
    }));
  }

  get nowMs(): number {
    return this.scene.broker.clock.nowMs();
  }

  check(rule: string, check: () => void, member = ""): void {
    try {
      check();
    } catch (thrown) {
      if (!this.violations.has(rule))
        this.violations.set(rule, `${messageOf(thrown)} ${member && `(${member})`}`);
    }
  }

  async step(): Promise<void> {
    const { random } = this;
    const group = random.pick(this.groups);
    const member = group.members.length === 0 ? undefined : random.pick(group.members);
    const dice = random.fraction();
    if (member === undefined || (dice < 0.12 && group.members.length < 3)) await this.#join(group);
    else if (dice < 0.38)
      await this.#send(numbers(random.between(1, 5)).map(() => random.pick(KINDS)));
    else if (dice < 0.43) await this.#send(["hanging", "valid", "valid"]);
    else if (dice < 0.49) await this.#sendBacklog();
    else if (dice < 0.59)
      this.gateway = this.gateway === "up" ? random.pick(["down", "down", "busy"] as const) : "up";
    else if (dice < 0.66) this.#refuse(member);
    else if (dice < 0.75) await this.#close(group, member);
    else if (dice < 0.78) this.#remove(group, member).crash();
    else if (dice < 0.89)
      this.#commands.push(this.#interruptedRerun(group), this.#interruptedRerun(group));
    else for (let round = 0; round < 10; round++) await this.#probeAfter(3_000);
    await this.#probeAfter(random.below(1_500));
  }

  /** Once the faults end and every letter is rerun, every valid record has succeeded. */
  async finish(): Promise<void> {
    this.gateway = "up";
    this.isRepaired = true;
    this.scene.broker.faults.heal();
    await Promise.all(this.#commands);
    for (const group of this.groups) if (group.members.length === 0) await this.#join(group);
    // A last success ends the count for giveUpMax.
    for (const partition of PARTITIONS) await this.#sendOne("valid", partition, "k0");
    for (const group of this.groups) {
      await this.#untilCommitted(group);
      await this.#kafka.admin.rerunDeadLetters(group.name, { all: true });
    }
    for (const group of this.groups) {
      await this.#untilCommitted(group);
      for (const { worker, watch } of group.members) {
        const { ready, lag, oldestFailure } = worker.status();
        watch.check("an idle worker is ready", () =>
          assert.ok(ready && lag === 0 && !oldestFailure, JSON.stringify(worker.status())),
        );
      }
      for (const member of group.members) await member.close();
      await checkEnd(this, group, group.ways.some(isTransactional));
    }
  }

  /** A worker outlasts an outage of the brokers, and ends only for what a retry cannot cure. */
  async loseBrokers(): Promise<void> {
    const { faults } = this.scene.broker;
    const group = this.groups.at(-1)!;
    const member = await FailureMember.start(this, { name: "last", group, way: group.ways[0]! });
    const worker = member.worker;
    await this.scene.until("the worker is ready", () => worker.status().ready || undefined);
    await this.#send(["valid", "valid", "valid"]);
    await this.scene.pause(this.random.below(100));
    member.watch.isCutOff = true;
    faults.cut({ client: member.name });
    await this.scene.pause(this.random.pick([20_000, 200_000]));
    assert.ok(worker.status().alive, "a worker must stay alive without brokers");
    faults.heal();
    for (const partition of PARTITIONS) await this.#sendOne("valid", partition, "k0");
    await this.#untilCommitted(group);
    await checkEnd(this, group, isTransactional(member.way));
    faults.answer("Fetch", "TOPIC_AUTHORIZATION_FAILED", { client: member.name, times: 1_000 });
    for (const partition of PARTITIONS) await this.#sendOne("valid", partition, "k0");
    await assert.rejects(Promise.race([worker.done, this.scene.pause(60_000)]), {
      code: "TOPIC_AUTHORIZATION_FAILED",
    });
    assert.ok(!worker.status().ready, "a worker that has ended must not be ready");
  }

  async #probeAfter(durationMs: number): Promise<void> {
    await this.scene.pause(durationMs);
    for (const { members } of this.groups) for (const member of members) member.probe();
  }

  async #join(group: Group): Promise<void> {
    const way = this.random.pick(group.ways);
    group.members.push(
      await FailureMember.start(this, { name: `client-${this.#clients++}`, group, way }),
    );
  }

  #remove({ members }: Group, member: FailureMember): FailureMember {
    return members.splice(members.indexOf(member), 1)[0]!;
  }

  /** Often the member is in the middle of a backlog. */
  async #close(group: Group, member: FailureMember): Promise<void> {
    if (this.random.chance(0.5)) {
      await this.#send(numbers(MAX_AT_WORK).map(() => "valid"));
      await this.scene.pause(this.random.below(100));
    }
    await this.#remove(group, member).close();
  }

  /** Poison records lie between good ones, and nearly all keys differ. */
  #sendBacklog(): Promise<void> {
    return this.#send(
      numbers(MAX_AT_WORK + 4).map((index) => (index % 2 === 0 ? "poison" : "valid")),
      100,
    );
  }

  async #send(kinds: readonly Kind[], keys = 3): Promise<void> {
    const partition = this.random.pick(PARTITIONS);
    await Promise.all(
      kinds.map((kind) => this.#sendOne(kind, partition, `k${this.random.below(keys)}`)),
    );
  }

  /** A member may get a record before its producer knows the offset, so the offset is counted here. */
  async #sendOne(wanted: Kind, to: Omit<Position, "offset">, key: string): Promise<void> {
    const offset = [...this.sent.values()].filter(
      (one) => partitionOf(one) === partitionOf(to),
    ).length;
    const kind = wanted === "undecodable" && to.topic === refunds.name ? "valid" : wanted;
    const value = kind === "undecodable" ? "{" : JSON.stringify({ total: { cents: offset + 1 } });
    const record = { key, value, partition: to.partition, timestamp: Math.floor(this.nowMs) };
    const id = placeOf({ ...to, offset });
    this.sent.set(id, { ...to, ...record, offset, kind });
    await this.#kafka.producer().send(to.topic, { ...record, headers: { id } });
  }

  #refuse({ name: client, way }: FailureMember): void {
    const { faults } = this.scene.broker;
    const times = this.random.between(1, 4);
    if (this.random.chance(0.3)) faults.loseAnswer("EndTxn", { client });
    // A missing permission for its results may end a worker.
    else if (isTransactional(way))
      faults.answer(
        this.random.pick(["Produce", "TxnOffsetCommit"] as const),
        "TRANSACTION_ABORTABLE",
        { client, times },
      );
    else faults.answer("Produce", "TOPIC_AUTHORIZATION_FAILED", { client, times });
  }

  async #interruptedRerun({ name }: Group): Promise<void> {
    const clientId = `client-${this.#clients++}`;
    const kafka = await this.scene.connect({ clientId, logger: "silent" });
    this.scene.broker.faults.delay({ client: clientId, ms: 10 });
    const running = kafka.admin.rerunDeadLetters(name, { all: true }).catch(() => undefined);
    await Promise.race([running, this.scene.pause(this.random.below(1_500))]);
    kafka.cluster.close();
  }

  /** Also waits until the notes have disappeared. */
  async #untilCommitted({ name, topics }: Group): Promise<void> {
    for (const untilMs = this.nowMs + CATCH_UP_MS_MAX; ;) {
      await this.scene.pause(5_000);
      const commits = await this.#kafka.admin.groupOffsets(name);
      const ends = await Promise.all(
        [...topics, dead].map((one) => this.#kafka.admin.topicOffsets(one.name)),
      );
      const behind = ends.flat().flatMap((end) => {
        const { offset, metadata } =
          commits.find((one) => partitionOf(one) === partitionOf(end)) ?? {};
        const { failure, givenUp } = parseCommitNote(metadata) ?? {};
        const isAtEnd = offset === end.latest && failure === undefined && givenUp === undefined;
        return isAtEnd ? [] : [`${partitionOf(end)}@${offset} of ${end.latest} ${metadata}`];
      });
      if (behind.length === 0) return;
      assert.ok(this.nowMs < untilMs, `${name} stays at ${behind.join(", ")}`);
    }
  }
}

/** Declares a test for each seed. */
export function testFailures(seeds: readonly number[]): void {
  for (const seed of seeds) {
    test(`careless functions get every record as it was written, or the record is reported (seed ${seed})`, async () => {
      await using scene = await KitScene.open({ seed, settings: SETTINGS });
      const kafka = await scene.connect();
      await kafka.admin.ensure([orders, refunds, dead, results]);
      const run = new Run(seed, scene, kafka);
      try {
        for (let step = 0; step < STEPS; step++) await run.step();
        await run.finish();
        await run.loseBrokers();
      } catch (thrown) {
        run.violations.set("the run ends", messageOf(thrown));
      }
      const lines = [
        ...run.groups.map(
          ({ name, protocol, ways }) => `${name}: ${protocol} ${JSON.stringify(ways)}`,
        ),
        ...Array.from(run.violations, ([rule, message]) => `- ${rule}: ${message}`),
      ];
      assert.ok(run.violations.size === 0, lines.join("\n"));
    });
  }
}
