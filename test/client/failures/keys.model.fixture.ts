/**
 * Workers with `order: "key"` meet keys that fail, hang and recover, while they are killed and rebalanced, and while their log is
 * truncated, compacted or restored. The model knows only which records have succeeded, and parses the commits by itself.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { crc32 } from "node:zlib";
import { metadataIn, metadataWithin } from "../../../src/common/records/done-note.ts";
import { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import { RetryLater, topic, type Kafka, type Worker } from "../../../src/index.ts";
import { KitScene, numbers } from "../kit-scene.fixture.ts";

const MINUTE_MS = 60_000;
const TRAFFIC_MS = 14 * MINUTE_MS;
const STEP_MS = 10_000;
const SESSION_MS = 45_000;
/** The time in which a healthy key must get its record. A kill costs a session, and a call that hangs 30 seconds. */
const LATE_MS = 2 * MINUTE_MS;
const group = "hooks";

export const KINDS = [
  "few",
  "truncated",
  "many",
  "hanging",
  "tooMany",
  "outage",
  "expiring",
  "compacted",
  "restored",
  "refusedNote",
] as const;
type Kind = (typeof KINDS)[number];

const DOWN: Partial<Record<Kind, number>> = { many: 180, tooMany: 300, hanging: 20, outage: 100 };
/** In the other kinds, healthy keys wait by design or for an operator. */
const PROMPT: readonly Kind[] = ["few", "many", "hanging", "expiring", "compacted"];
const CONFIGS: Partial<Record<Kind, Record<string, string | number>>> = {
  expiring: { "retention.ms": 10 * MINUTE_MS, "segment.ms": MINUTE_MS },
  compacted: {
    "cleanup.policy": "compact",
    "segment.ms": MINUTE_MS,
    "min.cleanable.dirty.ratio": 0.01,
  },
  truncated: { "flush.messages": 1_000_000_000 },
};

interface Sent {
  readonly id: number;
  readonly key: string | null;
  /** The previous record of its key. */
  readonly before: Sent | undefined;
  readonly sentMs: number;
  partition: number;
  offset: number;
  doneMs?: number;
  isLetter?: boolean;
  /** The log no longer has it, and it is not owed. */
  isGone?: boolean;
}

interface Trouble {
  readonly mode: "refuses" | "flaps" | "hangs" | "slow";
  readonly fromMs: number;
  readonly untilMs: number;
}

interface Instance {
  readonly clientId: string;
  readonly worker: Worker;
  readonly life: { isDead: boolean };
}

function isSettled({ doneMs, isLetter, isGone }: Sent): boolean {
  return doneMs !== undefined || isLetter === true || isGone === true;
}

class World {
  readonly #scene: KitScene;
  readonly #kafka: Kafka;
  readonly #kind: Kind;
  readonly #random: SimRandom;
  readonly #hooks;
  readonly #keyCount: number;
  readonly #maxAtWork: number;
  readonly #troubles = new Map<string | null, Trouble>();
  readonly #sent: Sent[] = [];
  readonly #lasts = new Map<string | null, Sent>();
  readonly #instances: Instance[] = [];
  /** Records that must be settled, which only a look at the topics can show. */
  readonly #doubts = new Map<Sent, string>();
  readonly #faults = new Set<string>();
  #starts = 0;
  #repeats = 0;
  /** A commit with at most this epoch describes a former log. */
  #truncatedEpoch = -Infinity;

  constructor(scene: KitScene, kafka: Kafka, kind: Kind, seed: number) {
    const random = new SimRandom(seed, "keys");
    const isCrowded = kind === "many" || kind === "tooMany";
    const partitions = isCrowded || kind === "restored" ? 1 : 1 + random.below(3);
    const config = CONFIGS[kind] ?? {};
    this.#scene = scene;
    this.#kafka = kafka;
    this.#kind = kind;
    this.#random = random;
    this.#hooks = topic("hooks", { key: "string", value: "string", partitions, config });
    this.#keyCount = isCrowded ? 500 : 30 + random.below(70);
    this.#maxAtWork = [50, 200, 1_000][random.below(3)]!;
    for (const key of numbers(DOWN[kind] ?? 1 + random.below(5))) {
      const fromMs = this.#nowMs + (kind === "outage" ? MINUTE_MS : random.below(3 * MINUTE_MS));
      const lastsMs = kind === "expiring" ? Infinity : 4 * MINUTE_MS + random.below(6 * MINUTE_MS);
      const modes = [
        "refuses",
        "flaps",
        key < 3 && kind !== "expiring" ? "slow" : "refuses",
      ] as const;
      const mode = kind === "hanging" ? "hangs" : modes[random.below(3)]!;
      this.#troubles.set(`key-${key}`, { mode, fromMs, untilMs: fromMs + lastsMs });
    }
  }

  get #nowMs(): number {
    return this.#scene.broker.clock.nowMs();
  }

  async run(): Promise<string> {
    const random = this.#random;
    await this.#kafka.admin.ensure([this.#hooks]);
    await this.#start();
    const endMs = this.#nowMs + TRAFFIC_MS;
    for (let faultMs = this.#nowMs + MINUTE_MS; this.#nowMs < endMs;) {
      await this.#produce();
      await this.#scene.pause(random.below(2 * STEP_MS));
      await this.#inspect();
      if (this.#nowMs < faultMs) continue;
      await this.#produce();
      await this.#scene.pause(random.below(1_500));
      await this.#disturb();
      // A new owner begins with its keys set aside, so only a long quiet time shows that a worker does that by itself.
      faultMs = this.#nowMs + MINUTE_MS + random.below((random.chance(0.2) ? 6 : 1) * MINUTE_MS);
    }
    for (let steps = 0; steps < 60 && !this.#sent.every(isSettled); steps++) {
      await this.#scene.pause(3 * STEP_MS);
      await this.#inspect();
      await this.#readTopics();
    }
    return this.#judge();
  }

  #judge(): string {
    const sent = this.#sent;
    assert.deepEqual(sent.filter((one) => !isSettled(one)).slice(0, 1), [], "a record never ran");
    const letters = sent.filter(({ isLetter }) => isLetter);
    const isNeedless = ({ key }: Sent): boolean => this.#troubles.get(key)?.untilMs !== Infinity;
    assert.deepEqual(letters.filter(isNeedless).slice(0, 1), [], "a letter is needless");
    const lateMs = sent
      .filter(({ key }) => !this.#troubles.has(key))
      .reduce((late, { sentMs, doneMs = sentMs }) => Math.max(late, doneMs - sentMs), 0);
    if (PROMPT.includes(this.#kind))
      assert.ok(lateMs <= LATE_MS, `a healthy key had to wait for ${lateMs} ms`);
    const gone = sent.filter(({ isGone }) => isGone).length;
    return `${sent.length} records, ${this.#repeats} repeats, ${letters.length} letters, ${gone} gone, longest wait ${lateMs} ms`;
  }

  // Workers

  async #start(): Promise<void> {
    const clientId = `worker-${this.#starts++}`;
    const life = { isDead: false };
    const kafka = await this.#scene.connect({ clientId, logger: "silent" });
    const worker = kafka.worker(
      this.#hooks,
      {
        group,
        order: "key",
        maxAtWork: this.#maxAtWork,
        fetchWaitMs: 5_000,
        removePredecessors: false,
      },
      ({ value }) => this.#work(life, value),
    );
    worker.done.catch((error) => life.isDead || this.#faults.add(`a worker ended: ${error}`));
    this.#instances.push({ clientId, worker, life });
  }

  async #work(life: Instance["life"], value: string | null): Promise<void> {
    const never = new Promise<never>(() => undefined);
    if (life.isDead) return never;
    const one = this.#sent[Number(value)];
    if (one === undefined) return void this.#faults.add("an aborted record ran");
    for (let { before } = one; !one.isGone && before && !before.doneMs; before = before.before)
      this.#expectSettled(before, "a later record of its key began");
    const trouble = this.#troubles.get(one.key);
    const isDown = trouble && trouble.fromMs <= this.#nowMs && this.#nowMs < trouble.untilMs;
    const mode = isDown ? trouble.mode : undefined;
    await this.#scene.pause(mode === "hangs" ? 30_000 : mode === "slow" ? 8_000 : 20);
    if (life.isDead) return never;
    if (mode === "hangs" || mode === "refuses" || (mode === "flaps" && this.#random.chance(0.75)))
      throw new RetryLater("the endpoint is down");
    if (one.doneMs !== undefined) this.#repeats++;
    one.doneMs ??= this.#nowMs;
  }

  kill(instances = this.#instances.splice(0)): void {
    for (const { clientId, worker, life } of instances) {
      life.isDead = true;
      this.#scene.broker.faults.cut({ client: clientId });
      void worker.stop({ drainMs: 0 });
    }
  }

  // Steps

  async #produce(): Promise<void> {
    const random = this.#random;
    const batch = numbers(random.chance(0.07) ? 400 : random.below(40)).map(() => {
      const isKeyless = this.#kind !== "compacted" && random.chance(0.03);
      const key = isKeyless ? null : `key-${random.chance(0.2) ? 0 : random.below(this.#keyCount)}`;
      const before = isKeyless ? undefined : this.#lasts.get(key);
      const one = {
        id: this.#sent.length,
        key,
        before,
        sentMs: this.#nowMs,
        partition: 0,
        offset: 0,
      };
      this.#lasts.set(key, one);
      this.#sent.push(one);
      return one;
    });
    await this.#send(batch);
    if (this.#kind === "restored" || this.#kind === "truncated" || !random.chance(0.07)) return;
    const aborting = this.#kafka.transaction("aborts", async (transaction) => {
      await transaction.send(this.#hooks, { key: "key-0", value: "aborted" });
      throw new Error("aborted");
    });
    await assert.rejects(aborting, /aborted/);
  }

  async #send(batch: readonly Sent[]): Promise<void> {
    const producer = this.#kafka.producer();
    await Promise.all(
      batch.map(async (one) => {
        const place = await producer.send(this.#hooks, { key: one.key, value: `${one.id}` });
        one.partition = place.partition;
        one.offset = place.offset;
      }),
    );
    await producer.close();
  }

  async #disturb(): Promise<void> {
    const { faults } = this.#scene.broker;
    const instances = this.#instances;
    if (this.#kind === "truncated" && this.#random.chance(0.6)) await this.#truncate();
    if (this.#kind === "restored" && this.#random.chance(0.6)) await this.#restore();
    const choice = this.#random.below(10);
    if (choice === 0) await faults.kill().then(() => faults.start());
    else if (choice === 1) faults.reset();
    else if (choice < 8 || instances.length === 3) {
      const leaving = instances.splice(this.#random.below(instances.length), 1);
      if (choice < 6) this.kill(leaving);
      else void leaving[0]!.worker.stop();
    }
    if (instances.length === 0 || (instances.length < 3 && choice > 3)) await this.#start();
  }

  /** Other records take the lost offsets before the workers notice. */
  async #truncate(): Promise<void> {
    const { broker } = this.#scene;
    const { partitions } = await this.#kafka.admin.describeTopic("hooks");
    this.#truncatedEpoch = Math.max(...partitions.map(({ leaderEpoch }) => leaderEpoch ?? 0));
    await broker.faults.losePower();
    await broker.faults.start();
    await this.#readTopics(true);
    await this.#produce();
  }

  /** As a restore does it: a new topic has the first records, and the group its commit. Sometimes the note is damaged instead. */
  async #restore(): Promise<void> {
    const { admin } = this.#kafka;
    this.kill();
    await this.#scene.pause(SESSION_MS + STEP_MS);
    const saved = (await admin.groupOffsets(group)).find((one) => one.topic === "hooks");
    const all = await this.#scene.broker.topic(this.#hooks).records();
    const kept = all.slice(0, Math.max(0, all.length - this.#random.below(300)));
    await admin.deleteTopic("hooks");
    await admin.ensure([this.#hooks]);
    await this.#send(kept.map(({ value }) => this.#sent[Number(value)]!));
    await this.#readTopics(true);
    const { topicId } = await admin.describeTopic("hooks");
    const { offset: from = 0, metadata: whole = "" } = saved ?? {};
    const offset = Math.min(from, kept.length);
    const lowered = metadataWithin({ offset: from, metadata: whole }, kept.length);
    const metadata = this.#random.chance(0.2)
      ? lowered.slice(0, -3)
      : metadataIn({ offset, metadata: lowered }, topicId!);
    await admin.alterGroupOffsets(group, [{ topic: "hooks", partition: 0, offset, metadata }]);
    await this.#start();
  }

  // Checks

  #expectSettled(one: Sent, otherwise: string): void {
    if (!isSettled(one)) this.#doubts.set(one, otherwise);
  }

  /** All that a commit calls done must be done. */
  async #inspect(): Promise<void> {
    for (const commit of await this.#kafka.admin.groupOffsets(group)) {
      const { offset, metadata } = commit;
      if (commit.topic !== "hooks") continue;
      const note = metadata.endsWith("}") ? JSON.parse(metadata).moldauDone : undefined;
      if ((note?.epoch ?? commit.leaderEpoch ?? -1) <= this.#truncatedEpoch) continue;
      const bytes = Buffer.from(note?.except ?? "", "base64");
      const open = new Map<number, number>();
      for (let at = 0; at < bytes.length; at += 12)
        open.set(bytes.readUInt32BE(at), offset + bytes.readUInt32BE(at + 4));
      for (const one of this.#sent) {
        if (isSettled(one) || one.partition !== commit.partition) continue;
        const end = open.get(crc32(one.key ?? `${one.offset}`)) ?? note?.to ?? offset;
        if (one.offset < end) this.#expectSettled(one, "a commit covers it");
      }
    }
    const doubts = [...this.#doubts];
    this.#doubts.clear();
    // A success after the doubt does not settle it.
    if (doubts.length > 0) await this.#readTopics();
    for (const [one, fault] of doubts)
      if (!one.isLetter && !one.isGone)
        this.#faults.add(`${one.key} at ${one.partition}@${one.offset} was not done, but ${fault}`);
    assert.deepEqual([...this.#faults].slice(0, 3), []);
  }

  /** Finds the letters, and the records that the log was allowed to lose. */
  async #readTopics(mayLose = this.#kind === "compacted"): Promise<void> {
    const { broker } = this.#scene;
    for (const { value } of await broker.topic("hooks-dead").records())
      this.#sent[Number(String(value))]!.isLetter = true;
    if (!mayLose) return;
    const left = new Set((await broker.topic(this.#hooks).records()).map(({ value }) => value));
    for (const one of this.#sent) if (!left.has(`${one.id}`)) one.isGone = true;
  }
}

/** The seed chooses the kind, the traffic, the keys that fail, and the faults. */
export function testFailingKeys(seeds: readonly number[]): void {
  for (const seed of seeds) {
    const kind = KINDS[seed % KINDS.length]!;
    test(`a failing key delays only itself, and none loses its order (${kind}, seed ${seed})`, async (t) => {
      const settings = {
        "group.consumer.session.timeout.ms": SESSION_MS,
        "group.consumer.heartbeat.interval.ms": 5_000,
        "log.retention.check.interval.ms": MINUTE_MS,
        ...(kind === "refusedNote" && { "offset.metadata.max.bytes": 100 }),
      };
      await using scene = await KitScene.open({ seed, settings, logLevel: "silent" });
      const kafka = await scene.connect({ clientId: "model", logger: "silent" });
      const world = new World(scene, kafka, kind, seed);
      t.diagnostic(await world.run().finally(() => world.kill()));
    });
  }
}
