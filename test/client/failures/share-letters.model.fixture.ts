/**
 * A worker and a share consumer, in two groups and with careless handlers, read two topics and have one dead letter topic. In each round an operator runs letters again or
 * discards them. The model knows what was written, how often each job must run, and which letters must be listed.
 */
import assert from "node:assert/strict";
import type { ConsumerRecord } from "../../../src/libraries/client/reading/consumer-record.ts";
import type { ShareRecord } from "../../../src/libraries/client/share/share-record.ts";
import { json, topic, type Kafka } from "../../../src/index.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";

const JOBS = 16;
const ROUNDS = 3;
const ATTEMPTS = 2;
const THROWN: readonly unknown[] = [
  new Error("down"),
  "down",
  undefined,
  null,
  Symbol("down"),
  Object.create(null),
];

type AnyJob = ConsumerRecord<unknown, unknown, unknown>;

interface Job {
  readonly position: Pick<AnyJob, "topic" | "partition" | "offset">;
  /** What every call must get. `undefined` if the job cannot be decoded. */
  readonly content: string | undefined;
  /** The first round in which the job succeeds. */
  readonly curedIn: number;
}

function topicsOf(name: string) {
  return [topic(`${name}-typed`, { value: json() }), `${name}-bytes`] as const;
}

function contentOf(
  job: Pick<AnyJob, "topic" | "partition" | "offset" | "timestamp" | "key" | "value">,
  headers: Iterable<{ readonly key: string; readonly value: Buffer | string | null }>,
): string {
  const pairs = Array.from(headers, ({ key, value }) => [key, String(value)]);
  const { partition, offset, timestamp, key, value } = job;
  return JSON.stringify([job.topic, partition, offset, timestamp, key, value, pairs]);
}

async function writeJobs(kafka: Kafka, random: SimRandom, name: string): Promise<Job[]> {
  const [typed, raw] = topicsOf(name);
  const writing = Array.from({ length: JOBS }, async (_, id): Promise<Job> => {
    const to = random.pick([typed.name, raw]);
    const isBad = to !== raw && random.chance(0.25);
    const curedIn = isBad ? Infinity : random.below(ROUNDS + 1);
    const key = random.chance(0.5) ? null : Buffer.from(`key ${id % 3}`);
    const value = Buffer.from(isBad ? "{bad" : JSON.stringify({ id }));
    // A job may have been a dead letter before.
    const header = random.pick(["trace", "moldau.deadletter.topic"]);
    const timestamp = kafka.cluster.platform.clock.nowMs() - random.below(60_000);
    const record = { key, value, timestamp, headers: { [header]: `${id}` } };
    const { partition, offset } = await kafka.producer().send(to, record);
    const position = { topic: to, partition, offset };
    const decoded = { ...position, timestamp, key, value: to === raw ? value : { id } };
    const content = contentOf(decoded, [{ key: header, value: `${id}` }]);
    return { position, content: isBad ? undefined : content, curedIn };
  });
  return await Promise.all(writing);
}

function spoil({ key, value, valueBytes, headers }: AnyJob): void {
  for (const part of [key, value, valueBytes, ...Array.from(headers, (one) => one.value)]) {
    if (Buffer.isBuffer(part)) part.fill("x");
    else if (typeof part === "object" && part !== null) Object.assign(part, { id: "spoilt" });
  }
}

class Group {
  readonly #kafka: Kafka;
  readonly #random: SimRandom;
  readonly #name: string;
  readonly #group: string;
  readonly #jobs: readonly Job[];
  readonly #calls: string[] = [];
  readonly #expected: string[] = [];
  readonly #faults: unknown[] = [];
  readonly #members: (() => Promise<unknown>)[] = [];
  readonly #isWorker: boolean;
  #round = 0;

  constructor(kafka: Kafka, seed: number, names: { run: string; group: string }, jobs: Job[]) {
    this.#kafka = kafka;
    this.#random = new SimRandom(seed, names.group);
    this.#name = names.run;
    this.#group = `${names.run}-${names.group}`;
    this.#jobs = jobs;
    this.#isWorker = names.group === "a";
  }

  async run(): Promise<void> {
    try {
      let dead = await this.#work(this.#jobs);
      while (++this.#round < ROUNDS) dead = await this.#work(await this.#operate(dead));
    } finally {
      await this.#stop();
    }
    assert.deepEqual(this.#faults, []);
    assert.deepEqual(this.#calls.toSorted(), this.#expected.toSorted());
  }

  /** Discards one letter and runs the others again. Returns their jobs. */
  async #operate([discarded, ...queued]: readonly Job[]): Promise<Job[]> {
    const { admin } = this.#kafka;
    if (this.#random.chance(0.5)) await this.#stop();
    if (discarded !== undefined) {
      const result = await admin.discardDeadLetters(this.#group, { record: discarded.position });
      assert.equal(result.letters, 1);
    }
    assert.equal((await admin.rerunDeadLetters(this.#group, { all: true })).letters, queued.length);
    if (this.#members.length === 0) await this.#untilListed({ dead: 0, queued: queued.length });
    return queued;
  }

  /** Waits until the jobs have run, and returns those that have a letter. */
  async #work(jobs: readonly Job[]): Promise<Job[]> {
    const dead = jobs.filter(({ curedIn }) => curedIn > this.#round);
    for (const job of jobs) {
      const calls =
        job.content === undefined ? 0 : dead.includes(job) && this.#isWorker ? ATTEMPTS : 1;
      for (let attempt = 1; attempt <= calls; attempt++)
        this.#expected.push(`${this.#round} ${this.#round > 0} ${attempt} ${job.content}`);
    }
    if (this.#members.length === 0)
      for (let count = this.#random.between(1, 2); count > 0; count--) this.#start();
    await this.#until("all jobs have run", () => this.#calls.length >= this.#expected.length);
    await this.#untilListed({ dead: dead.length, queued: 0 });
    return dead;
  }

  /** The workers of one client must have the same function. */
  readonly #handler = (job: AnyJob): Promise<void> => this.#handle(job);

  #start(): void {
    const random = this.#random;
    const options = { group: this.#group, deadLetter: `${this.#name}-dead` };
    if (this.#isWorker) {
      const retry = { attempts: ATTEMPTS, delayMs: 20, giveUpMax: Infinity };
      const worker = this.#kafka.worker(
        topicsOf(this.#name),
        { ...options, order: "none", retry, concurrency: random.between(1, 4) },
        this.#handler,
      );
      worker.done.catch((thrown: unknown) => this.#faults.push(thrown));
      this.#members.push(() => worker.stop());
      return;
    }
    const acquireMode = random.pick(["record_limit", "batch_optimized"] as const);
    const share = this.#kafka.share(topicsOf(this.#name), { ...options, acquireMode });
    const handle = (job: ShareRecord<unknown, unknown, unknown>): Promise<void> =>
      this.#handle(job).catch((thrown: unknown) => job.reject(thrown));
    const loop = random.pick([
      () => share.forEach(handle),
      async () => {
        for await (const job of share) await handle(job);
      },
      async () => {
        for await (const batch of share.batches({ max: 3 })) await Promise.all(batch.map(handle));
      },
    ]);
    const working = loop().catch((thrown: unknown) => this.#faults.push(thrown));
    this.#members.push(() => share.close().then(() => working));
  }

  async #stop(): Promise<void> {
    await Promise.all(this.#members.splice(0).map((stop) => stop()));
  }

  async #handle(record: AnyJob): Promise<void> {
    const content = contentOf(record, record.headers);
    const job = this.#jobs.find((one) => one.content === content);
    if (job === undefined) this.#faults.push(`nobody has written ${content}`);
    const fails = (job?.curedIn ?? 0) > this.#round;
    this.#calls.push(`${this.#round} ${record.isRerun} ${record.attempt} ${content}`);
    spoil(record);
    await sleep(this.#kafka.cluster.platform.clock, this.#random.below(20));
    if (fails) throw THROWN[this.#random.below(THROWN.length)];
  }

  async #untilListed(wanted: { dead: number; queued: number }): Promise<void> {
    await this.#until(`the list has ${JSON.stringify(wanted)}`, async () => {
      const { causes, topics } = await this.#kafka.admin.deadLetters({ group: this.#group });
      const matches = (state: keyof typeof wanted): boolean =>
        causes.reduce((sum, cause) => sum + (cause[state] ?? 0), 0) === wanted[state];
      return topics.length === 1 && matches("dead") && matches("queued");
    });
  }

  async #until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const { clock } = this.#kafka.cluster.platform;
    const ask = (): boolean | Promise<boolean> => this.#faults.length > 0 || holds();
    const waits = { everyMs: 500, withinMs: 90_000 };
    await eventually(clock, `${this.#group}, round ${this.#round}: ${what}`, ask, waits);
    assert.deepEqual(this.#faults, []);
  }
}

export async function checkShareLetters(kafka: Kafka, seed: number): Promise<void> {
  const random = new SimRandom(seed, "jobs");
  const run = `seed-${seed}`;
  for (const kind of ["typed", "bytes", "dead"])
    await kafka.admin.createTopic({
      name: `${run}-${kind}`,
      partitions: random.between(1, 3),
      config: { "retention.ms": -1 },
    });
  const jobs = await writeJobs(kafka, random, run);
  await Promise.all(["a", "b"].map((group) => new Group(kafka, seed, { run, group }, jobs).run()));
}
