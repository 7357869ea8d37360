/**
 * A job queue under a seed: jobs that succeed, fail, wait, hang and crash their instance, with deployments, restarts of the broker and
 * aborted transactions. It is judged only by the rule: **every job runs until it has succeeded or is a dead letter, and a failing job
 * delays only itself.**
 */
import assert from "node:assert/strict";
import { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import { json, RetryLater, topic, type Kafka, type Worker } from "../../../src/index.ts";
import { KitScene, numbers } from "../kit-scene.fixture.ts";

const jobs = topic("jobs", { value: json<number>() });
const ROUNDS = 8;
const TIMEOUT_MS = 3_000;
const SESSION_MS = 8_000;
const RESTART_MS = 1_000;
/** How long a healthy job may wait after it was sent, or after the last crash, deployment or restart. */
const HEALTHY_WAIT_MS = SESSION_MS + 12_000;
/** A job has four deliveries to crash in, and new ones if it is moved out of the way of another such job. */
const CRASHES_MAX = 16;
/** How long the acceptance of a job may wait behind a fetch. */
const ACCEPT_MS = 500;
const END_MS = 400_000;
const AFTER_MS = 45_000;
/** The offsets that a partition delivers beyond an unfinished job, in a run with long jobs. */
const WINDOW = 100;

type Kind =
  | "healthy"
  | "flaky"
  | "later"
  | "delayed"
  | "hangs"
  | "broken"
  | "crashes"
  | "aborted"
  | "long";
const MAY_BE_LETTER: ReadonlySet<Kind> = new Set(["broken", "crashes"]);

interface Job {
  readonly kind: Kind;
  readonly durationMs: number;
  readonly sentMs: number;
  /** Until then, a job that waits or hangs does so. */
  readonly curedMs: number;
  calls: number;
  /** The end of its last `afterMs`. */
  dueMs: number;
  ranEarly?: boolean;
  /** When the call of a long job began that is running or has succeeded. */
  beganMs?: number | undefined;
  doneMs?: number;
}

interface Instance {
  readonly kafka: Kafka;
  readonly worker: Worker;
  isDead: boolean;
}

class QueueModel {
  readonly #scene: KitScene;
  readonly #kafka: Kafka;
  readonly #random: SimRandom;
  readonly #partitions: number;
  readonly #concurrency: number;
  readonly #jobs: Job[] = [];
  readonly #instances = new Set<Instance>();
  readonly #breaches: string[] = [];
  /** When the locks of jobs were lost. The group then forgets an `afterMs` that is not stored yet. */
  readonly #lossesMs: number[] = [];
  readonly #deploymentsMs: number[] = [];
  readonly #hasLongJobs: boolean;
  #isOver = false;

  constructor(scene: KitScene, kafka: Kafka, seed: number, hasLongJobs: boolean) {
    this.#hasLongJobs = hasLongJobs;
    this.#scene = scene;
    this.#kafka = kafka;
    this.#random = new SimRandom(seed, "queue");
    this.#partitions = hasLongJobs ? 1 : this.#random.between(1, 3);
    this.#concurrency = hasLongJobs ? 50 : this.#pick([4, 10, 50]);
  }

  get #nowMs(): number {
    return this.#scene.clock.monotonicMs();
  }

  async run(): Promise<string[]> {
    const [scene, random] = [this.#scene, this.#random];
    await this.#kafka.admin.createTopic({ name: "jobs", partitions: this.#partitions });
    await Promise.all(numbers(random.between(1, 3)).map(() => this.#start()));
    for (const round of numbers(ROUNDS)) {
      await (this.#hasLongJobs ? this.#sendLong() : this.#send(round));
      await scene.pause(this.#pick(this.#hasLongJobs ? [17_000, 40_000] : [0, 300, 4_000, 12_000]));
      const event = random.between(0, 7);
      if (event < 3) await this.#deploy();
      if (event === 3) await scene.broker.faults.restart();
      if (event === 3) this.#lossesMs.push(this.#nowMs);
      const [first] = this.#instances;
      if (event === 4 && this.#hasLongJobs && first) this.#crash(first);
    }
    const endMs = this.#nowMs + END_MS;
    while ((await this.#open()).length > 0 && this.#nowMs < endMs) {
      // A queue takes failures without any success for an outage, and gives up only a few of those jobs.
      await this.#sendAll(["healthy"]);
      await scene.pause(10_000);
    }
    this.#isOver = true;
    await Promise.all(Array.from(this.#instances, ({ worker }) => worker.stop()));
    return this.#judge();
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#random.between(0, choices.length - 1)]!;
  }

  async #send(round: number): Promise<void> {
    const random = this.#random;
    const usual = ["healthy", "healthy", "healthy", "flaky", "later", "later", "delayed"] as const;
    const kinds = numbers(random.between(1, 12)).map((): Kind => this.#pick(usual));
    const rare: Kind[] = [this.#pick(["healthy", "hangs", "broken"])];
    if (round % 3 === 1) rare.push("crashes", this.#pick(["healthy", "crashes"]));
    for (const kind of rare) kinds.splice(random.between(0, kinds.length), 0, kind);
    await this.#sendAll(kinds);
    if (random.between(0, 3) > 0) return;
    const aborting = this.#kafka.transaction("aborts", async (transaction) => {
      await transaction.send(jobs, this.#add("aborted"));
      throw new Error("abort");
    });
    await assert.rejects(aborting, /abort/);
  }

  #sendLong(): Promise<void> {
    const kinds = numbers(WINDOW + 20).map((): Kind => "healthy");
    return this.#sendAll(["long", this.#pick(["long", "healthy"]), ...kinds]);
  }

  async #sendAll(kinds: readonly Kind[]): Promise<void> {
    await using producer = this.#kafka.producer();
    await producer.sendAll(
      jobs,
      kinds.map((kind) => this.#add(kind)),
    );
  }

  #add(kind: Kind): { value: number; partition: number } {
    const sentMs = this.#nowMs;
    const curedMs = sentMs + this.#random.between(1_000, kind === "hangs" ? 10_000 : 80_000);
    const durationMs = this.#pick([0, 0, 20, 300]);
    const value = this.#jobs.push({ kind, durationMs, sentMs, curedMs, calls: 0, dueMs: 0 }) - 1;
    return { value, partition: this.#random.between(0, this.#partitions - 1) };
  }

  async #start(): Promise<void> {
    const scene = this.#scene;
    const kafka = await scene.connect({ logger: "silent" });
    const options = { group: "jobs", order: "none", concurrency: this.#concurrency } as const;
    const worker = kafka.worker(
      jobs,
      { ...options, timeoutMs: this.#hasLongJobs ? Infinity : TIMEOUT_MS },
      async (record, call) => {
        const job = this.#jobs[record.value]!;
        if (job.durationMs > 0) await scene.pause(job.durationMs);
        if (instance.isDead) return;
        if (job.kind === "long") return this.#workLong(record.value, instance, call.signal);
        if (job.kind !== "crashes") return this.#work(record.value, call.signal);
        job.calls++;
        this.#crash(instance);
      },
    );
    const instance: Instance = { kafka, worker, isDead: false };
    this.#instances.add(instance);
    worker.done.catch(
      (thrown) => instance.isDead || this.#breaches.push(`a worker has failed: ${thrown}`),
    );
  }

  #crash(instance: Instance): void {
    instance.isDead = true;
    this.#lossesMs.push(this.#nowMs);
    this.#instances.delete(instance);
    instance.kafka.cluster.close();
    void this.#scene.pause(RESTART_MS).then(() => (this.#isOver ? undefined : this.#start()));
  }

  /** **A long job begins again only after its call was aborted, or after a crash or a restart of the broker.** */
  async #workLong(id: number, instance: Instance, signal: AbortSignal): Promise<void> {
    const job = this.#jobs[id]!;
    const { beganMs } = job;
    if (beganMs !== undefined && !this.#lossesMs.some((lostMs) => lostMs >= beganMs))
      this.#breaches.push(`job ${id} (long) has run twice`);
    job.beganMs = this.#nowMs;
    const aborted = new Promise((end) => signal.addEventListener("abort", end));
    await Promise.race([aborted, this.#scene.pause(job.curedMs - job.sentMs)]);
    if (instance.isDead) return;
    if (signal.aborted) job.beganMs = undefined;
    else job.doneMs ??= this.#nowMs;
  }

  async #work(id: number, signal: AbortSignal): Promise<void> {
    const job = this.#jobs[id]!;
    const { kind } = job;
    const nowMs = this.#nowMs;
    job.calls++;
    if (kind === "aborted") this.#breaches.push(`job ${id} of an aborted transaction has run`);
    // The lock may have been lost during the call that threw.
    const sinceMs = job.dueMs - AFTER_MS - TIMEOUT_MS;
    if (nowMs < job.dueMs && !this.#lossesMs.some((lostMs) => lostMs >= sinceMs))
      job.ranEarly = true;
    if (kind === "broken" || (kind === "flaky" && job.calls <= 2)) throw new Error("a bug");
    if (nowMs < job.curedMs) {
      if (kind === "later") throw new RetryLater("down");
      if (kind === "delayed") job.dueMs = nowMs + AFTER_MS;
      if (kind === "delayed") throw new RetryLater("busy", { afterMs: AFTER_MS });
      if (kind === "hangs") await new Promise((end) => signal.addEventListener("abort", end));
      if (kind === "hangs") throw new RetryLater("no answer");
    }
    job.doneMs ??= nowMs;
  }

  /** Replaces one instance. */
  async #deploy(): Promise<void> {
    const [old] = this.#instances;
    if (old === undefined) return;
    this.#instances.delete(old);
    await old.worker.stop({ drainMs: this.#pick([100, 20_000]) });
    this.#deploymentsMs.push(this.#nowMs);
    // An instance that has crashed during its stop is restarted anyway.
    if (old.isDead) return;
    await old.kafka.close();
    await this.#start();
  }

  /** The number of letters of each job that has some. */
  async #letters(): Promise<Map<number, number>> {
    const letters = new Map<number, number>();
    for (const { value, headers } of await this.#scene.broker.topic("jobs-dead").records()) {
      const id = Number(String(value));
      if (headers.text("moldau.deadletter.action") === undefined)
        letters.set(id, (letters.get(id) ?? 0) + 1);
    }
    return letters;
  }

  /** A job runs at least once: if its lock is lost between its entry in the dead letter topic and its acceptance, it is in both places. */
  async #doubled(): Promise<Set<number>> {
    const { broker } = this.#scene;
    const epochMs = broker.clock.nowMs() - this.#nowMs;
    const entries = (await broker.topic("jobs-dead").records()).filter(({ timestamp }) =>
      this.#lossesMs.some((lostMs) => Math.abs(epochMs + lostMs - timestamp) <= ACCEPT_MS),
    );
    return new Set(entries.map(({ value }) => Number(String(value))));
  }

  async #open(): Promise<number[]> {
    const letters = await this.#letters();
    return [...this.#jobs.keys()].filter((id) => {
      const { kind, doneMs } = this.#jobs[id]!;
      return kind !== "aborted" && doneMs === undefined && !letters.has(id);
    });
  }

  async #judge(): Promise<string[]> {
    const breaches = this.#breaches;
    const name = (id: number): string => `job ${id} (${this.#jobs[id]!.kind})`;
    for (const id of await this.#open()) breaches.push(`${name(id)} has no success and no letter`);
    const doubled = await this.#doubled();
    for (const [id, count] of await this.#letters()) {
      if ((count > 1 && !doubled.has(id)) || !MAY_BE_LETTER.has(this.#jobs[id]!.kind))
        breaches.push(`${name(id)} has ${count} letters`);
    }
    for (const [id, { ranEarly }] of this.#jobs.entries())
      if (ranEarly && !doubled.has(id)) breaches.push(`${name(id)} has not waited for its afterMs`);
    for (const [id, { kind, calls }] of this.#jobs.entries())
      if (kind === "crashes" && calls > CRASHES_MAX)
        breaches.push(`job ${id} has crashed ${calls} times`);
    const eventsMs = [...this.#lossesMs, ...this.#deploymentsMs];
    for (const [id, { kind, sentMs, doneMs = 0 }] of this.#jobs.entries()) {
      const waitedMs = doneMs - Math.max(sentMs, ...eventsMs.filter((atMs) => atMs <= doneMs));
      if (kind === "healthy" && waitedMs > HEALTHY_WAIT_MS)
        breaches.push(`${name(id)} has waited for ${waitedMs} ms`);
    }
    return breaches;
  }
}

export async function checkQueue(seed: number, { hasLongJobs = false } = {}): Promise<void> {
  // A crashed member keeps its partitions until its session ends, and the assignor may give them to no other.
  const settings = {
    "group.share.min.session.timeout.ms": SESSION_MS,
    "group.share.session.timeout.ms": SESSION_MS,
    ...(hasLongJobs && { "group.share.partition.max.record.locks": WINDOW }),
  };
  await using scene = await KitScene.open({ seed, settings, logLevel: "error" });
  const model = new QueueModel(scene, await scene.connect({ logger: "silent" }), seed, hasLongJobs);
  assert.deepEqual(await model.run(), []);
}
