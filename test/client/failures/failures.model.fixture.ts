/**
 * Two groups share a dead letter topic, and go through poison records, outages, refused letters, crashes, rebalances, seeks, and
 * reruns that are interrupted or run at the same time. The ledger and the members check each step, and this file checks the end.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { parseCommitNote } from "../../../src/client/failures/commit-note.ts";
import { letterIdentity, readLetterEntry } from "../../../src/client/failures/letter-headers.ts";
import type { Kafka } from "../../../src/client/kafka.ts";
import { SimRandom } from "../../../src/platform/simulated/random.ts";
import { KitScene } from "../kit-scene.fixture.ts";
import { FailureLedger, placeOf, type Entry, type OrderKind } from "./failure-ledger.fixture.ts";
import {
  dead,
  FailureMember,
  orders,
  requestAt,
  results,
  type FailureWorld,
  type Way,
} from "./failure-member.fixture.ts";

const STEPS = 50;
const SETTINGS = {
  "group.consumer.min.session.timeout.ms": 10_000,
  "group.consumer.session.timeout.ms": 10_000,
};
const KINDS: readonly OrderKind[] = [
  "valid",
  "valid",
  "valid",
  "valid",
  "poison",
  "invalid",
  "undecodable",
];

/** Every way to commit with every concurrency that it allows. */
const WAYS: readonly Omit<Way, "protocol">[] = (
  ["automatic", "record", "transaction"] as const
).flatMap((commits) => [
  ...([1, "partition"] as const).flatMap((concurrency) =>
    [false, true].map((isBatched) => ({ commits, concurrency, isBatched })),
  ),
  ...(commits === "transaction" ? [] : ([3, "key"] as const)).map((concurrency) => ({
    commits,
    concurrency,
    isBatched: false,
  })),
]);

/** So many seeds try each way once. */
export const SEEDS_FOR_ALL_WAYS: number = WAYS.length / 2;

interface Group {
  readonly name: string;
  readonly way: Way;
  readonly ledger: FailureLedger;
  readonly members: FailureMember[];
}

class Run implements FailureWorld {
  readonly scene: KitScene;
  readonly random: SimRandom;
  readonly sent = new Map<string, Entry>();
  readonly violations: unknown[] = [];
  readonly groups: readonly Group[];
  isOutage = false;
  isRepaired = false;
  readonly #kafka: Kafka;
  readonly #commands: Promise<unknown>[] = [];
  #clients = 0;

  constructor(seed: number, scene: KitScene, kafka: Kafka) {
    this.scene = scene;
    this.#kafka = kafka;
    this.random = new SimRandom(seed, "failures");
    this.groups = ["billing", "mail"].map((name, index) => {
      const protocol = this.random.pick(["classic", "consumer"] as const);
      const way = { ...WAYS[(seed + index * SEEDS_FOR_ALL_WAYS) % WAYS.length]!, protocol };
      return { name, way, ledger: new FailureLedger(), members: [] };
    });
  }

  async step(): Promise<void> {
    const { random, scene } = this;
    const group = random.pick(this.groups);
    const member = group.members.length === 0 ? undefined : random.pick(group.members);
    const dice = random.fraction();
    if (member === undefined || (dice < 0.12 && group.members.length < 3)) await this.#join(group);
    else if (dice < 0.5) await this.#send();
    else if (dice < 0.6) this.isOutage = !this.isOutage;
    else if (dice < 0.68) this.#refuse(member);
    else if (dice < 0.75) await this.#remove(group, member).close();
    else if (dice < 0.78) this.#crash(group, member);
    else if (dice < 0.85) this.#seekBack(group, member);
    else if (dice < 0.93)
      this.#commands.push(this.#interruptedRerun(group), this.#interruptedRerun(group));
    else await scene.pause(30_000);
    await scene.pause(random.below(1_500));
    this.#throwViolation();
  }

  /** Once the faults end and every letter is rerun, every valid record has succeeded. */
  async finish(): Promise<void> {
    this.isOutage = false;
    this.isRepaired = true;
    this.scene.broker.faults.heal();
    await Promise.all(this.#commands);
    for (const group of this.groups) {
      if (group.members.length === 0) await this.#join(group);
      // A last success ends the count for giveUpMax.
      for (let partition = 0; partition < 3; partition++) await this.#sendOne("valid", partition);
    }
    for (const group of this.groups) {
      await this.#untilCommitted(group);
      await this.#kafka.admin.rerunDeadLetters(group.name, { all: true });
    }
    for (const group of this.groups) {
      await this.#untilCommitted(group);
      for (const member of group.members) await member.close();
      await this.#checkEnd(group);
    }
    this.#throwViolation();
  }

  #throwViolation(): void {
    if (this.violations.length > 0) throw this.violations[0];
  }

  async #join({ name: group, way, ledger, members }: Group): Promise<void> {
    members.push(
      await FailureMember.start(this, { name: `client-${this.#clients++}`, group, way, ledger }),
    );
  }

  #remove({ members }: Group, member: FailureMember): FailureMember {
    return members.splice(members.indexOf(member), 1)[0]!;
  }

  #crash(group: Group, member: FailureMember): void {
    this.#remove(group, member).crash();
    group.ledger.onCrash();
  }

  async #send(): Promise<void> {
    const partition = this.random.below(3);
    const count = this.random.between(1, 5);
    await Promise.all(
      Array.from({ length: count }, () => this.#sendOne(this.random.pick(KINDS), partition)),
    );
  }

  /** A member may get a record before its producer knows the offset, so the offset is counted here. */
  async #sendOne(kind: OrderKind, index: number): Promise<void> {
    const partition = `${orders.name}-${index}`;
    const offset = [...this.sent.values()].filter((one) => one.partition === partition).length;
    const entry = { partition, offset, key: `k${this.random.below(3)}`, kind, isRequest: false };
    this.sent.set(placeOf(entry), entry);
    const value = kind === "undecodable" ? "{" : JSON.stringify(kind);
    await this.#kafka.producer().send("orders", { key: entry.key, value, partition: index });
  }

  #refuse({ name: client }: FailureMember): void {
    const { faults } = this.scene.broker;
    if (this.random.chance(0.3)) faults.loseAnswer("EndTxn", { client });
    else
      faults.answer("Produce", "TOPIC_AUTHORIZATION_FAILED", {
        client,
        times: this.random.between(1, 4),
      });
  }

  /** A seek repeats the results of transactions on purpose. */
  #seekBack({ way, ledger }: Group, { consumer }: FailureMember): void {
    const owned = consumer.assignment.filter(({ topic }) => topic === orders.name);
    if (way.commits === "transaction" || owned.length === 0) return;
    const partition = this.random.pick(owned);
    const name = `${partition.topic}-${partition.partition}`;
    const position = consumer.position(partition) ?? 0;
    let offset = 0;
    while (offset < position && ledger.isDone(placeOf({ partition: name, offset }))) offset++;
    if (position > 0) consumer.seek(partition, Math.max(0, offset - this.random.below(3)));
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
  async #untilCommitted({ name }: Group): Promise<void> {
    await this.scene.until(`${name} has committed all records`, async () => {
      this.#throwViolation();
      await this.scene.pause(5_000);
      const commits = await this.#kafka.admin.groupOffsets(name);
      const ends = await Promise.all(
        [orders, dead].map((one) => this.#kafka.admin.topicOffsets(one.name)),
      );
      const isAtEnd = ends.flat().every(({ topic, partition, latest }) => {
        const commit = commits.find((one) => one.topic === topic && one.partition === partition);
        const { failure, givenUp } = parseCommitNote(commit?.metadata) ?? {};
        return commit?.offset === latest && failure === undefined && givenUp === undefined;
      });
      return isAtEnd || undefined;
    });
  }

  async #checkEnd({ name: group, way, ledger }: Group): Promise<void> {
    const requests: Entry[] = [];
    const lastKinds = new Map<string, string>();
    const handled = new Set(ledger.succeeded);
    const written = await this.scene.broker.topic(results).records();
    for (const { value } of written)
      if (value.startsWith(`${group} `)) handled.add(value.split(" ")[1]!);
    const letters = new Set<string>();
    for (const { headers, partition, offset } of await this.scene.broker.topic(dead).records()) {
      const { kind, origin, ...entry } = readLetterEntry(headers)!;
      if (entry.group !== group || origin === undefined) continue;
      const source = placeOf({
        partition: `${origin.topic}-${origin.partition}`,
        offset: origin.offset,
      });
      const identity = letterIdentity(group, origin);
      assert.equal(partition, origin.partition % 2);
      if (kind === "letter") letters.add(source);
      else {
        assert.equal(lastKinds.get(identity), "letter", `${source} is queued twice`);
        const request = requestAt({ partition: `${dead.name}-${partition}`, offset }, "valid");
        requests.push(request);
        if (handled.has(placeOf(request))) handled.add(source);
      }
      lastKinds.set(identity, kind);
    }
    ledger.checkCommits([...this.sent.values(), ...requests]);
    for (const [place, { kind }] of this.sent) {
      assert.ok(!ledger.lettered.has(place) || letters.has(place), `${place} has no letter`);
      assert.equal(handled.has(place), kind !== "undecodable", `the success of ${place}`);
    }
    if (way.commits !== "transaction") return;
    const own = written.map(({ value }) => value).filter((value) => value.startsWith(`${group} `));
    assert.deepEqual(own, [...new Set(own)], "a result appears twice");
    assert.deepEqual(
      [...ledger.succeeded].filter((place) => !own.includes(`${group} ${place}`)),
      [],
    );
  }
}

/** Declares a test for each seed. */
export function testFailures(seeds: readonly number[]): void {
  for (const seed of seeds) {
    test(`no record is lost, overtaken or given up early when handlers fail (seed ${seed})`, async (t) => {
      await using scene = await KitScene.open({ seed, settings: SETTINGS });
      const kafka = await scene.connect();
      await kafka.admin.ensure([orders, dead, results]);
      const run = new Run(seed, scene, kafka);
      try {
        for (let step = 0; step < STEPS; step++) await run.step();
        await run.finish();
      } catch (thrown) {
        t.diagnostic(JSON.stringify(run.groups.map(({ name, way }) => ({ name, ...way }))));
        throw thrown;
      }
    });
  }
}
