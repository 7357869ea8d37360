/** Workers with `order: "none"`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { silentLogger } from "../../../src/common/logging/logger.ts";
import { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import {
  json,
  RetryLater,
  topic,
  Unprocessable,
  type Kafka,
  type Worker,
  type WorkerOptions,
} from "../../../src/index.ts";
import { Worker as WorkerClass } from "../../../src/libraries/client/worker/worker.ts";
import { operationsFor } from "../../../src/tools/changes/input/acl.ts";
import { runWith } from "../documented-program.fixture.ts";
import { KitScene, numbers, sorted } from "../kit-scene.fixture.ts";
import { runCommand } from "./command.fixture.ts";
import { untilAbort } from "./shop.fixture.ts";

const QUEUE = { group: "jobs", order: "none" } as const;
const jobs = topic("jobs", { value: json<number>() });

async function openQueue(count: number, { seed = 1, partitions = 1 } = {}) {
  const scene = await KitScene.open({ seed });
  const connect = (): Promise<Kafka> => scene.connect({ logger: "silent" });
  const kafka = await connect();
  await kafka.admin.createTopic({ name: "jobs", partitions });
  const send = (values: readonly number[]): Promise<unknown> =>
    kafka.producer().sendAll(
      jobs,
      values.map((value) => ({ value, partition: value % partitions })),
    );
  await send(numbers(count));
  /** The jobs whose last entry in the dead letter topic is a letter. */
  const letters = async (): Promise<number[]> => {
    const isLetter = new Map<number, boolean>();
    for (const { value, headers } of await scene.broker.topic("jobs-dead").records())
      isLetter.set(Number(String(value)), headers.text("moldau.deadletter.action") === undefined);
    return sorted([...isLetter].flatMap(([job, is]) => (is ? job : [])));
  };
  return {
    scene,
    kafka,
    connect,
    send,
    letters,
    [Symbol.asyncDispose]: () => scene[Symbol.asyncDispose](),
  };
}

test("the guide's mail queue outlasts an outage, and sets a refused address aside", async () => {
  await using scene = await KitScene.open();
  const kafka = await scene.connect({ logger: "silent" });
  const sent: string[] = [];
  let isDown = true;
  const sendMail = async ({ to }: { to: string }): Promise<void> => {
    if (isDown) throw new Error("ECONNREFUSED");
    if (to === "nobody") throw Object.assign(new Error("no such user"), { responseCode: 550 });
    sent.push(to);
  };
  const names = { kafka, topic, json, RetryLater, Unprocessable, sendMail };
  await using _ = (await runWith(names, `${markedBlock("worker-jobs")}\nreturn mailer;`)) as Worker;
  await kafka.producer().send("mails", { value: '{"to":"nobody"}' });
  await scene.pause(100_000);
  isDown = false;
  await scene.pause(80_000);
  const { causes } = await kafka.admin.deadLetters({ group: "mail" });
  const listed = causes.map(({ name, dead, queued }) => [name, dead, queued]);
  assert.deepEqual([sent, listed], [["ada@example.com"], [["Unprocessable", 1, 0]]]);
});

test("an outage with ordinary errors makes only giveUpMax letters, and the status shows it", async () => {
  await using queue = await openQueue(200);
  const { scene, kafka } = queue;
  const done: number[] = [];
  const reported: unknown[] = [];
  let isDown = true;
  const onDeadLetter = ({ record }: { record?: { value: number } | undefined }) =>
    reported.push(record?.value);
  await using worker = kafka.worker(jobs, { ...QUEUE, onDeadLetter }, ({ value }) => {
    if (isDown) throw new Error("down");
    done.push(value);
  });
  await scene.pause(28_000);
  const { oldestFailure, ...status } = worker.status();
  assert.deepEqual(status, { ready: true, alive: true, stuck: false, lag: 197, deadLetters: 3 });
  assert.deepEqual([oldestFailure?.topic, oldestFailure?.heldBy], ["jobs", "giveUpMax"]);
  await scene.pause(100_000);
  isDown = false;
  await scene.pause(80_000);
  const letters = await queue.letters();
  assert.deepEqual([letters.length, sorted([...done, ...letters])], [3, numbers(200)]);
  assert.deepEqual(reported.toSorted(), letters.toSorted());
  assert.deepEqual([worker.status().lag, worker.status().oldestFailure], [0, undefined]);
});

test("scattered bad jobs all become letters, also those that hang", async () => {
  await using queue = await openQueue(100);
  const options = { ...QUEUE, concurrency: 50, timeoutMs: 10_000 };
  await using _ = queue.kafka.worker(jobs, options, async ({ value }, { signal }) => {
    if (value % 10 === 0) throw new Error("a bug");
    if (value % 30 === 1) await new Promise((resolve) => signal.addEventListener("abort", resolve));
  });
  await queue.scene.pause(20_000);
  assert.deepEqual(
    await queue.letters(),
    numbers(10).map((tenth) => 10 * tenth),
  );
  await queue.scene.pause(40_000);
  await queue.send([102]);
  await queue.scene.pause(100_000);
  assert.deepEqual(
    (await queue.letters()).filter((job) => job % 10 > 0),
    [1, 31, 61, 91],
  );
});

test("an instance takes no new job while 500 wait", async () => {
  await using queue = await openQueue(700);
  const seen = new Set<number>();
  const options = { ...QUEUE, retry: { delayMs: 60_000 } };
  await using _ = queue.kafka.worker(jobs, options, ({ value }) => {
    seen.add(value);
    throw new RetryLater();
  });
  await queue.scene.pause(25_000);
  assert.ok(seen.size >= 500 && seen.size <= 510, `${seen.size} jobs were taken`);
});

test("a job that cannot be moved keeps running, and is not lost", async () => {
  await using queue = await openQueue(1);
  const config = { "retention.ms": -1, "max.message.bytes": 150 };
  await queue.kafka.admin.createTopic({ name: "jobs-dead", config });
  let [isDown, successes] = [true, 0];
  await using _ = queue.kafka.worker(jobs, QUEUE, () => {
    if (isDown) throw new RetryLater("down");
    successes++;
  });
  await queue.scene.pause(200_000);
  isDown = false;
  await queue.scene.untilDone(queue.kafka, "jobs");
  assert.deepEqual([successes, await queue.scene.broker.topic("jobs-dead").records()], [1, []]);
});

test("a job that a stop cannot move stays in its queue, as the log says", async () => {
  await using queue = await openQueue(1);
  const { scene } = queue;
  const config = { "retention.ms": -1, "max.message.bytes": 150 };
  await queue.kafka.admin.createTopic({ name: "jobs-dead", config });
  const warnings: string[] = [];
  const warn = (message: string): void => void warnings.push(message);
  const kafka = await scene.connect({ logger: { ...silentLogger, warn } });
  const first = kafka.worker(jobs, QUEUE, () => Promise.reject(new RetryLater("down")));
  await scene.until("the job fails", () => first.status().oldestFailure !== undefined);
  await first.stop();
  assert.match(warnings.join("\n"), /cannot be moved .*, so it stays in its queue/);
  let successes = 0;
  await using _ = queue.kafka.worker(jobs, QUEUE, () => successes++);
  await scene.untilDone(queue.kafka, "jobs");
  assert.equal(successes, 1);
});

test("stops during an outage make no job a letter", async () => {
  await using queue = await openQueue(5);
  for (const _ of numbers(8)) {
    await using _worker = queue.kafka.worker(jobs, QUEUE, () => Promise.reject(new RetryLater()));
    await queue.scene.pause(8_000);
  }
  const done: number[] = [];
  await using _ = queue.kafka.worker(jobs, QUEUE, ({ value }) => done.push(value));
  await queue.scene.pause(20_000);
  assert.deepEqual([await queue.letters(), sorted(done)], [[], numbers(5)]);
});

test("a stop releases the job of an aborted call once, and the next stop moves it", async () => {
  await using queue = await openQueue(1);
  const { scene, kafka } = queue;
  let calls = 0;
  for (const moves of [0, 1]) {
    const worker = kafka.worker(jobs, QUEUE, (_, { signal }) => (calls++, untilAbort(signal)));
    await scene.until("the job runs", () => calls > moves);
    await worker.stop({ drainMs: 0 });
    assert.equal((await scene.broker.topic("jobs-dead").records()).length, moves);
  }
  assert.deepEqual(await queue.letters(), []);
});

test("reruns that fail again all become letters, also without a success between them", async () => {
  await using queue = await openQueue(5);
  const { scene, kafka } = queue;
  const options = { ...QUEUE, retry: { attempts: 2, delayMs: 10 } };
  await using worker = kafka.worker(jobs, options, ({ isRerun }) => {
    throw isRerun ? new Error("a bug") : new Unprocessable("invalid");
  });
  await scene.until("the letters", () => worker.status().deadLetters === 5);
  await kafka.admin.rerunDeadLetters("jobs", { all: true });
  await scene.pause(10_000);
  assert.deepEqual(await queue.letters(), numbers(5));
});

test("a success ends the count of giveUpMax, and lets only earlier jobs become letters", async () => {
  await using queue = await openQueue(5);
  const { scene, kafka } = queue;
  const options = { ...QUEUE, retry: { attempts: 2, delayMs: 500, delayMaxMs: 500, giveUpMax: 1 } };
  await using _ = kafka.worker(jobs, options, ({ value }) => assert.equal(value, 5));
  const counts: number[] = [];
  for (const values of [[], [5], [6, 7, 8]]) {
    await queue.send(values);
    await scene.pause(5_000);
    counts.push((await queue.letters()).length);
  }
  assert.deepEqual(counts, [1, 5, 6]);
});

test("afterMs delays only its job, also across a move and a deployment", async () => {
  await using queue = await openQueue(1);
  const { scene, kafka } = queue;
  const calls: number[] = [];
  const work = ({ value }: { value: number }): void => {
    if (calls.push(value) === 1) throw new RetryLater("busy", { afterMs: 120_000 });
  };
  await using first = kafka.worker(jobs, QUEUE, work);
  await scene.until("the job has failed", () => calls.length === 1);
  await queue.send([1]);
  await scene.pause(50_000);
  await first.stop();
  await using _ = kafka.worker(jobs, QUEUE, work);
  await scene.pause(65_000);
  assert.deepEqual(calls, [0, 1]);
  await scene.pause(7_000);
  assert.deepEqual(calls, [0, 1, 0]);
});

test("a job that crashes its process makes no letters of the jobs that wait", async () => {
  await using queue = await openQueue(41);
  const { scene } = queue;
  const done = new Set<number>();
  let isDown = true;
  const start = async (): Promise<void> => {
    const kafka = await queue.connect();
    let isDead = false;
    const worker = kafka.worker(jobs, { ...QUEUE, concurrency: 50 }, async ({ value }) => {
      if (value < 20 && isDown) throw new RetryLater("down");
      await scene.pause(value === 20 ? 10 : 20);
      if (isDead) return;
      if (value !== 20) return void done.add(value);
      isDead = true;
      kafka.cluster.close();
      void scene.pause(500).then(start);
    });
    worker.done.catch(() => undefined);
  };
  await start();
  await scene.pause(60_000);
  isDown = false;
  await scene.pause(40_000);
  assert.deepEqual([await queue.letters(), done.size], [[20], 40]);
});

test("moved jobs that hang take only half of the slots", async () => {
  await using queue = await openQueue(0);
  const { scene, kafka } = queue;
  let [running, most] = [0, 0];
  const seen = new Set<number>();
  const options = { ...QUEUE, concurrency: 10, timeoutMs: 20_000 };
  await using _ = kafka.worker(jobs, options, async ({ value }, { signal }) => {
    const retries = Number(seen.has(value));
    seen.add(value);
    most = Math.max(most, (running += retries));
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
    running -= retries;
    throw new RetryLater("no answer");
  });
  await queue.send(numbers(12));
  await scene.pause(150_000);
  assert.equal(most, 5);
});

test("a rerun that keeps failing moves only when it holds up others", async () => {
  await using queue = await openQueue(1);
  const { scene, kafka } = queue;
  let [isFixed, done] = [false, 0];
  await using _ = kafka.worker(jobs, { ...QUEUE, concurrency: 50 }, ({ value }) => {
    if (value === 0) throw new RetryLater();
    if (!isFixed) throw new Unprocessable("a bug");
    done++;
  });
  const copies = async (): Promise<number> =>
    (await scene.broker.topic("jobs-dead").records()).filter(({ value }) => String(value) === "0")
      .length;
  await scene.pause(200_000);
  assert.equal(await copies(), 1);
  await queue.send(numbers(1_101).slice(1));
  await scene.pause(5_000);
  isFixed = true;
  await kafka.admin.rerunDeadLetters("jobs", { all: true });
  await scene.pause(100_000);
  assert.equal(done, 1_100);
  assert.ok((await copies()) <= 3);
});

test("more than 500 failing jobs stop neither new jobs nor other reruns, and count as lag", async () => {
  await using queue = await openQueue(600);
  const { scene, kafka } = queue;
  const done: number[] = [];
  let failingBelow = 600;
  const options = { ...QUEUE, concurrency: 50, retry: { delayMs: 300_000 } };
  await using worker = kafka.worker(jobs, options, ({ value }) => {
    if (value < failingBelow) throw new RetryLater();
    done.push(value);
  });
  await scene.pause(25_000);
  assert.equal(worker.status().lag, 600);
  await scene.pause(55_000);
  await queue.send([600]);
  await scene.pause(15_000);
  assert.deepEqual([done, worker.status().lag], [[600], 600]);
  failingBelow = 599;
  await scene.pause(520_000);
  assert.deepEqual(done, [600, 599]);
  const { length } = await scene.broker.topic("jobs-dead").records();
  assert.ok(length <= 600 + 615, `${length} entries, which is more than one move a second`);
});

/** A supervisor restarts each instance after its crash. Every job but the one that crashes must finish, and get no letter. */
for (const [seed, instances, partitions] of [
  [1, 1, 1],
  [2, 1, 3],
  [3, 6, 1],
  [4, 6, 2],
] as const) {
  test(`a job that crashes its process takes no other with it: ${instances} instances, ${partitions} partitions`, async () => {
    await using queue = await openQueue(0, { seed, partitions });
    const { scene } = queue;
    const random = new SimRandom(seed, "crashes");
    const count = 60 * instances;
    // Idle instances that have run many jobs acquire the last ten together.
    const poison = instances === 1 ? random.between(count / 2, count - 10) : count - 10;
    let crashes = 0;
    const done = new Set<number>();
    const start = async (): Promise<void> => {
      const kafka = await queue.connect();
      let isDead = false;
      const worker = kafka.worker(jobs, QUEUE, async ({ value }) => {
        await scene.pause(value === poison ? 150 : 300);
        if (isDead) return;
        if (value !== poison) return void done.add(value);
        isDead = true;
        crashes++;
        kafka.cluster.close();
        void scene.pause(5_000).then(start);
      });
      worker.done.catch(() => undefined);
    };
    await Promise.all(numbers(instances).map(start));
    await scene.pause(10_000);
    await queue.send(numbers(count - 10));
    if (instances > 1) await scene.pause(10_000);
    await queue.send(numbers(count).slice(-10));
    await scene.until("each job has finished or is a letter", async () => {
      const letters = await queue.letters();
      return numbers(count).every((job) => done.has(job) || letters.includes(job));
    });
    await scene.pause(10_000);
    assert.deepEqual([await queue.letters(), done.size], [[poison], count - 1]);
    if (instances === 1) assert.equal(crashes, 4);
  });
}

for (const cause of ["two kills", "a crashing job"]) {
  test(`after ${cause}, slow jobs do not run one by one, and new jobs do not wait for all of them`, async () => {
    await using queue = await openQueue(0);
    const { scene } = queue;
    const done = new Set<number>();
    let crash = (): void => undefined;
    const start = async (): Promise<void> => {
      const kafka = await queue.connect();
      let isDead = false;
      crash = () => {
        isDead = true;
        kafka.cluster.close();
        void scene.pause(500).then(start);
      };
      const worker = kafka.worker(jobs, { ...QUEUE, concurrency: 50 }, async ({ value }) => {
        const crashes = value === 20 && cause === "a crashing job";
        if (value < 48) await scene.pause(crashes ? 5_000 : 10_000);
        if (isDead) return;
        if (crashes) crash();
        else done.add(value);
      });
      worker.done.catch(() => undefined);
    };
    await start();
    await queue.send(numbers(48));
    for (const _ of numbers(2)) {
      await scene.pause(7_000);
      if (cause === "two kills") crash();
    }
    await scene.pause(3_000);
    await queue.send([48]);
    await scene.pause(15_000);
    assert.ok(done.has(48), "the new job has run");
    await scene.pause(175_000);
    const letters = cause === "two kills" ? [] : [20];
    assert.deepEqual([await queue.letters(), done.size], [letters, 49 - letters.length]);
  });
}

test("a long job that has lost deliveries to kills does not hold up new jobs", async () => {
  await using queue = await openQueue(1);
  const { scene } = queue;
  const done: number[] = [];
  for (const round of numbers(3)) {
    const kafka = await queue.connect();
    const worker = kafka.worker(jobs, { ...QUEUE, timeoutMs: Infinity }, async ({ value }) => {
      if (value === 0) await scene.pause(100_000);
      if (round === 2) done.push(value);
    });
    worker.done.catch(() => undefined);
    await scene.pause(10_000);
    if (round < 2) kafka.cluster.close();
  }
  await queue.send([1, 2, 3]);
  await scene.pause(10_000);
  assert.deepEqual(sorted(done), [1, 2, 3]);
  await scene.pause(300_000);
  assert.deepEqual([sorted(done), await queue.letters()], [[0, 1, 2, 3], []]);
});

test("an instance that drains gives up the jobs that it has not begun", async () => {
  await using queue = await openQueue(0);
  const { scene } = queue;
  const done = new Set<number>();
  const start = async (slowFrom: number): Promise<Worker> =>
    (await queue.connect()).worker(jobs, { ...QUEUE, concurrency: 2 }, async ({ value }) => {
      await scene.pause(value >= slowFrom ? 25_000 : 1);
      done.add(value);
    });
  const first = await start(200);
  await queue.send(numbers(300));
  await scene.until("the slow jobs have begun", () => done.size === 200);
  const stopped = first.stop({ drainMs: 60_000 });
  await start(Infinity);
  await scene.pause(10_000);
  assert.equal(done.size, 298);
  await stopped;
});

test("a queue does not start after its jobs were deleted, and its remedy works", async () => {
  await using queue = await openQueue(10);
  const { scene, kafka } = queue;
  const done: number[] = [];
  const start = (): Worker =>
    kafka.worker(jobs, { ...QUEUE, concurrency: 1 }, async ({ value }) => {
      await scene.pause(1_000);
      done.push(value);
    });
  const deleteBefore = (before: number): Promise<unknown> =>
    kafka.admin.deleteRecords([{ topic: "jobs", partition: 0, before }]);
  const first = start();
  await scene.untilDone(kafka, "jobs");
  await deleteBefore(10);
  await scene.pause(30_000);
  assert.equal(first.status().alive, true, "finished jobs may be deleted");
  await first.stop();

  await queue.send(numbers(30).slice(10));
  await deleteBefore(20);
  const remedy = /moldau group reset jobs --shift 0/;
  await assert.rejects(start().done, { code: "OFFSET_OUT_OF_RANGE", remedy });
  const shop = { broker: scene.broker, hasUsers: false };
  await runCommand(shop, "moldau group reset jobs --shift 0 -y");
  await using _ = start();
  await scene.untilDone(kafka, "jobs");
  assert.deepEqual(done, [...numbers(10), ...numbers(30).slice(20)]);
});

for (const last of ["committed", "aborted"])
  test(`the deletion of a last ${last} transaction does not stop a queue that is done`, async () => {
    await using queue = await openQueue(1);
    const { scene, kafka } = queue;
    const done: number[] = [];
    const start = (): Worker => kafka.worker(jobs, QUEUE, ({ value }) => done.push(value));
    const first = start();
    await scene.untilDone(kafka, "jobs");
    const sending = kafka.transaction("t", async (transaction) => {
      for (const value of [1, 2]) await transaction.send(jobs, { value });
      if (last === "aborted") throw new Error("abort");
    });
    await (last === "aborted" ? assert.rejects(sending, /abort/) : sending);
    await scene.pause(2_000);
    await first.stop();
    await kafka.admin.deleteRecords([{ topic: "jobs", partition: 0, before: "end" }]);
    await using second = start();
    await Promise.race([second.done, scene.pause(5_000)]);
    await queue.send([3]);
    await scene.until("the new job has run", () => done.includes(3));
    assert.deepEqual(done, last === "aborted" ? [0, 3] : [0, 1, 2, 3]);
  });

test("a running queue reports the jobs that were deleted", async () => {
  await using queue = await openQueue(100);
  const { scene } = queue;
  const reports: unknown[] = [];
  const error = (_: string, fields?: { reason?: unknown }) => void reports.push(fields?.reason);
  const kafka = await scene.connect({ logger: { ...silentLogger, error } });
  const worker = kafka.worker(jobs, { ...QUEUE, concurrency: 1 }, () => scene.pause(1_000));
  worker.done.catch((thrown) => reports.push(thrown));
  await scene.pause(10_000);
  await kafka.admin.deleteRecords([{ topic: "jobs", partition: 0, before: 90 }]);
  await scene.pause(20_000);
  assert.match(String(reports), /has removed up to \d+ jobs/);
});

test("a job that blocks the event loop beyond its lock, and succeeds, does not run again", async () => {
  await using scene = await KitScene.open({ clock: "real" });
  const kafka = await scene.connect({ logger: "silent" });
  await scene.queue(kafka, "jobs", {
    jobs: 1,
    configs: { "share.record.lock.duration.ms": 1_000 },
  });
  let calls = 0;
  await using _ = kafka.worker(jobs, QUEUE, () => {
    calls++;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_200);
  });
  await scene.untilDone(kafka, "jobs");
  assert.deepEqual([calls, (await kafka.admin.deadLetters({ group: "jobs" })).causes], [1, []]);
});

test("a queue passes deleted jobs if the program says so", async () => {
  await using queue = await openQueue(1);
  const { scene, kafka } = queue;
  const done: number[] = [];
  const options = { ...QUEUE, onOutOfRange: "earliest" } as const;
  const start = (): Worker => kafka.worker(jobs, options, ({ value }) => done.push(value));
  const first = start();
  await scene.untilDone(kafka, "jobs");
  await first.stop();
  await queue.send([1, 2, 3]);
  await kafka.admin.deleteRecords([{ topic: "jobs", partition: 0, before: 3 }]);
  await using _ = start();
  await scene.untilDone(kafka, "jobs");
  assert.deepEqual(done, [0, 3]);
});

test("options that need a consumer group are refused, and so is such a group", async () => {
  await using queue = await openQueue(1);
  const { kafka } = queue;
  const work = (): void => undefined;
  const refused: Partial<WorkerOptions>[] = [
    { batch: true },
    { transactional: true },
    { until: "end" },
    { deadLetter: false },
    { maxAtWork: 5 },
    { sessionTimeoutMs: 6_000 },
  ];
  const refusal = { code: "INVALID_ARGUMENT", message: /order "none" cannot have/ };
  for (const options of refused)
    assert.throws(
      () => new WorkerClass(kafka.cluster, jobs, { ...QUEUE, ...options }, work),
      refusal,
    );
  const extension = { around: () => Promise.resolve(), prepare: () => Promise.resolve() };
  assert.throws(() => new WorkerClass(kafka.cluster, jobs, QUEUE, work, { extension }), refusal);
  assert.throws(() => kafka.worker(/jobs/, QUEUE, work), /not by a pattern/);
  assert.throws(() => kafka.worker(jobs, { ...QUEUE, from: { offset: 1 } }, work), /from/);
  await kafka.worker(jobs, { group: "jobs", until: "end" }, work).done;
  await assert.rejects(kafka.worker(jobs, QUEUE, work).done, { remedy: /a group of its own/ });
  await using _ = kafka.worker(jobs, { ...QUEUE, group: "own" }, work);
  assert.throws(() => kafka.worker("other", { ...QUEUE, group: "own" }, () => 0), /already has/);
});

test("without its permissions a queue ends before its first job, and the role consumer gives them", async () => {
  await using scene = await KitScene.open({
    users: { admin: "secret", ada: { password: "secret", acls: [] } },
  });
  const [admin, ada] = [await scene.logIn("admin"), await scene.logIn("ada")];
  await admin.admin.createTopics([
    { name: "jobs" },
    { name: "jobs-dead", config: { "retention.ms": -1 } },
  ]);
  await admin.producer().send(jobs, { value: 1 });
  const grant = async (resourceType: "topic" | "group", resourceName: string, list: string) => {
    const acl = { principal: "User:ada", resourceType, resourceName };
    await admin.admin.createAcls(
      operationsFor(list, resourceType).map((operation) => ({ ...acl, operation })),
    );
    await scene.pause(1_000);
  };
  await grant("topic", "jobs", "consumer");
  await grant("topic", "jobs-dead", "read,write,describe-configs");
  const done: number[] = [];
  const start = (): Worker => ada.worker(jobs, QUEUE, ({ value }) => done.push(value));
  for (const group of ["jobs", "jobs.moldau-reruns"]) {
    await assert.rejects(start().done, {
      remedy: /read,alter-configs group:jobs group:jobs.moldau-reruns/,
    });
    await grant("group", group, "consumer");
  }
  assert.deepEqual(done, []);
  await using worker = start();
  await scene.until("the job runs", () => done.length === 1);
  await scene.untilDone(ada, "jobs");
  await worker.stop();
  await admin.admin.deleteAcls([{ resourceType: "group", resourceName: "jobs.moldau-reruns" }]);
  await scene.pause(1_000);
  assert.partialDeepStrictEqual(await ada.admin.groupLag("jobs"), { lag: null, lacksReruns: true });
});
