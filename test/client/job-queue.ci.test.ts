import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import type { ShareRecord } from "../../src/libraries/client/share/share-record.ts";
import { KitScene, numbers, sorted } from "./kit-scene.fixture.ts";

const LOCK = { "share.record.lock.duration.ms": 2_000 };
let scene: KitScene;
let kafka: Kafka;

before(async () => {
  scene = await KitScene.open();
  kafka = await scene.connect();
});

after(() => scene[Symbol.asyncDispose]());

function jobOf(record: { readonly value: unknown }): number {
  return Number(String(record.value));
}

/** The jobs that have run, in order, and those that had been delivered before their first run. */
class Runs {
  readonly jobs: number[] = [];
  readonly late: number[] = [];
  readonly #seen = new Set<number>();

  note(record: ShareRecord): number {
    const job = jobOf(record);
    if (!this.#seen.has(job) && record.deliveryCount > 1) this.late.push(job);
    this.#seen.add(job);
    this.jobs.push(job);
    return job;
  }

  assertOnce(count: number): void {
    assert.deepEqual([sorted(this.jobs), this.late], [numbers(count), []]);
  }

  /** Runs the remaining jobs of a queue with a new consumer. */
  async finish(name: string): Promise<void> {
    const share = kafka.share(name, { group: name });
    const working = share.forEach((record) => void this.note(record));
    await scene.untilDone(kafka, name);
    await share.close();
    await working;
  }
}

const loops = {
  "for await": async (share, work) => {
    for await (const record of share) await work(record);
  },
  forEach: (share, work) => share.forEach(work),
  batches: async (share, work) => {
    for await (const batch of share.batches({ max: 2 })) for (const one of batch) await work(one);
  },
} satisfies Record<
  string,
  (
    share: ReturnType<typeof kafka.share<string>>,
    work: (record: ShareRecord) => Promise<void>,
  ) => Promise<void>
>;

for (const [kind, loop] of Object.entries(loops)) {
  for (const acquireMode of ["record_limit", "batch_optimized"] as const) {
    test(`jobs that take longer than a lock run once with ${kind} and ${acquireMode}`, async () => {
      const name = `long-${kind.replace(" ", "-")}-${acquireMode}`;
      await scene.queue(kafka, name, { jobs: 8, configs: LOCK });
      const runs = new Runs();
      const options = { group: name, acquireMode, maxPollIntervalMs: 2_500 };
      const shares = [kafka.share(name, options), kafka.share(name, options)];
      const working = shares.map((share) =>
        loop(share, async (record) => {
          runs.note(record);
          await scene.pause(3_000);
        }),
      );
      await scene.untilDone(kafka, name);
      await Promise.all(shares.map((share) => share.close()));
      await Promise.all(working);
      runs.assertOnce(8);
    });
  }
}

test("a member leaves the backlog to the others", async () => {
  await scene.queue(kafka, "backlog", { jobs: 12 });
  const shares = numbers(3).map(() => kafka.share("backlog", { group: "backlog" }));
  const done = shares.map(() => 0);
  const working = shares.map((share, index) =>
    share.forEach(async () => {
      await scene.pause(5_000);
      done[index]!++;
    }),
  );
  await scene.untilDone(kafka, "backlog");
  await Promise.all(shares.map((share) => share.close()));
  await Promise.all(working);
  assert.ok(Math.min(...done) >= 3, done.join());
});

for (const jobMs of [0, 100]) {
  test(`a worker that throws and starts again counts no delivery of other jobs of ${jobMs} ms`, async () => {
    const name = `throwing-${jobMs}`;
    await scene.queue(kafka, name, { jobs: 30 });
    const runs = new Runs();
    for (let start = 0; start < 3; start++) {
      await using share = kafka.share(name, { group: name });
      const working = loops["for await"](share, async (record) => {
        if (runs.note(record) === 10) throw new Error("no");
        if (jobMs > 0) await scene.pause(jobMs);
      });
      await assert.rejects(working, /^Error: no$/);
    }
    await runs.finish(name);
    assert.deepEqual([sorted(runs.jobs), runs.late], [sorted([...numbers(30), 10, 10, 10]), []]);
  });
}

const endings = ["close", "signal", "error of forEach", "next loop"] as const;
for (const ending of endings) {
  test(`quick jobs are acquired ahead, and lose no delivery at the ${ending}`, async () => {
    const name = `quick-${ending.replaceAll(" ", "-")}`;
    await scene.queue(kafka, name, { jobs: 1_500 });
    const runs = new Runs();
    const stop = new AbortController();
    const share = kafka.share(name, { group: name, signal: stop.signal });
    const closed = new Promise((resolve) => {
      stop.signal.addEventListener("abort", resolve);
    });
    const asked = Promise.withResolvers<void>();
    const closing = asked.promise.then(() => share.close());
    const work = (record: ShareRecord): void => {
      if (runs.note(record) !== 800) return;
      if (ending === "close") asked.resolve();
      else if (ending === "signal") stop.abort();
      else {
        void record.accept();
        throw new Error("no");
      }
    };
    if (ending === "next loop" || ending === "error of forEach") {
      const loop = loops[ending === "next loop" ? "for await" : "forEach"];
      await assert.rejects(loop(share, async (record) => work(record)));
      await scene.pause(1_000);
      const working = share.forEach(work);
      await scene.untilDone(kafka, name);
      stop.abort();
      await Promise.all([closed, working]);
    } else await share.forEach(work);
    asked.resolve();
    await closing;
    assert.ok(runs.jobs.length > 801, "jobs were acquired ahead");
    await runs.finish(name);
    runs.assertOnce(1_500);
  });
}

test("a batch that is being put together is finished when its consumer closes", async () => {
  await scene.queue(kafka, "gathering", { jobs: 3 });
  const share = kafka.share("gathering", { group: "gathering" });
  const runs = new Runs();
  const working = (async () => {
    for await (const batch of share.batches({ max: 10, withinMs: 60_000 })) {
      await scene.pause(100);
      for (const record of batch) runs.note(record);
    }
  })();
  await scene.pause(10_000);
  await share.close();
  await working;
  await runs.finish("gathering");
  runs.assertOnce(3);
});

test("release() after a refused accept() resolves, and reject() names the refusal", async () => {
  await scene.queue(kafka, "refused", { jobs: 1, configs: LOCK });
  await using share = kafka.share("refused", { group: "refused", renewLocks: false });
  for await (const record of share) {
    if (record.deliveryCount === 2) break;
    await scene.pause(3_000);
    const refusal: unknown = await record.accept().catch((thrown: unknown) => thrown);
    assert.match(String(refusal), /INVALID_RECORD_STATE/);
    await record.release();
    await assert.rejects(record.reject(), (thrown) => thrown === refusal);
  }
});

test("without renewals a member starts no job that would outlast its lock", async () => {
  const configs = {
    "share.record.lock.duration.ms": 10_000,
    "share.renew.acknowledge.enable": "false",
  };
  await scene.queue(kafka, "expiring", { jobs: 6, configs });
  const share = kafka.share("expiring", { group: "expiring", acquireMode: "batch_optimized" });
  const runs = new Runs();
  const working = share.forEach(async (record) => {
    runs.note(record);
    await scene.pause(3_000);
  });
  await scene.untilDone(kafka, "expiring");
  await share.close();
  await working;
  assert.deepEqual(runs.jobs, numbers(6));
});

async function deadLettersOf(topic: string): Promise<string[]> {
  const letters = await scene.broker.topic(topic).records();
  return letters.map(({ value, headers }) =>
    [
      String(value),
      ...["attempts", "error"].map((one) => headers.text(`moldau.deadletter.${one}`)),
    ].join(),
  );
}

test("a failed job is tried again after growing delays, beyond the delivery limit, while others go on", async () => {
  await scene.queue(kafka, "retried", { jobs: 3, configs: LOCK });
  const retry = { attempts: 8, delayMs: 100, delayMaxMs: 3_000 };
  const runs: string[] = [];
  const times: number[] = [];
  const worker = kafka.worker("retried", { group: "retried", order: "none", retry }, (record) => {
    runs.push(`${jobOf(record)}:${record.attempt}`);
    if (jobOf(record) !== 0) return;
    times.push(scene.clock.monotonicMs());
    if (record.attempt < 8) throw new Error("no");
  });
  await scene.untilDone(kafka, "retried");
  await worker.stop();
  assert.deepEqual(runs, ["0:1", "1:1", "2:1", ...numbers(7).map((n) => `0:${n + 2}`)]);
  for (const [index, wantedMs] of [100, 200, 400, 800, 1_600, 3_000, 3_000].entries()) {
    const delayMs = times[index + 1]! - times[index]!;
    assert.ok(delayMs >= 0.8 * wantedMs && delayMs <= 1.2 * wantedMs + 1, `${delayMs} ms`);
  }
});

for (const acknowledge of ["implicit", "explicit"] as const) {
  test(`rejected jobs and those without deliveries left become dead letters, with ${acknowledge} acknowledgement`, async () => {
    const name = `failing-${acknowledge}`;
    await scene.queue(kafka, name, { jobs: 4 });
    const share = kafka.share(name, { group: name, acknowledge });
    const working = share.forEach(async (record) => {
      if (jobOf(record) === 0) await record.release();
      else if (jobOf(record) === 1) await record.release(new Error("released"));
      else if (jobOf(record) === 2) await record.reject("invalid");
      else await record.accept();
    });
    await scene.untilDone(kafka, name);
    await share.close();
    await working;
    const letters = await deadLettersOf(`${name}-dead`);
    assert.deepEqual(letters.toSorted(), [
      "0,5,it was delivered 5 times, which is the limit of the group",
      "1,4,released",
      "2,1,invalid",
    ]);
  });
}

test("a job that ends each of its workers becomes a dead letter before the broker drops it", async () => {
  await scene.queue(kafka, "crashing", { jobs: 2, configs: { "share.delivery.count.limit": 3 } });
  await kafka.admin.createTopic({ name: "crashed", config: { "retention.ms": -1 } });
  const runs: number[] = [];
  while (!runs.includes(1)) {
    const worker = await scene.connect();
    for await (const record of worker.share("crashing", {
      group: "crashing",
      deadLetter: "crashed",
    })) {
      runs.push(jobOf(record));
      if (jobOf(record) === 0) worker.cluster.close();
      else await record.accept();
      break;
    }
    await worker.close();
  }
  assert.deepEqual(runs, [0, 0, 1]);
  assert.deepEqual(await deadLettersOf("crashed"), [
    "0,3,it was delivered 3 times, which is the limit of the group",
  ]);
});

test("a job stays locked while its dead letter cannot be written", async () => {
  await scene.queue(kafka, "stuck", { jobs: 1, configs: LOCK });
  await kafka.admin.createTopic({
    name: "refusing",
    configs: { "retention.ms": -1, "max.message.bytes": 20 },
  });
  const share = kafka.share("stuck", { group: "stuck", deadLetter: "refusing" });
  const runs = new Runs();
  const working = share.forEach((record) => {
    runs.note(record);
    void record.reject();
  });
  await scene.pause(20_000);
  assert.notEqual(await scene.lagOf(kafka, "stuck"), 0);
  await kafka.admin.alterConfigs(
    { type: "topic", name: "refusing" },
    { "max.message.bytes": 10_000 },
  );
  await scene.untilDone(kafka, "stuck");
  await share.close();
  await working;
  runs.assertOnce(1);
  assert.deepEqual(await deadLettersOf("refusing"), ["0,1,it was rejected"]);
});

test("a job that waits for its next attempt goes to another member when its worker stops", async () => {
  await scene.queue(kafka, "waiting", { jobs: 1 });
  const runs = new Runs();
  const options = { group: "waiting", order: "none", retry: { delayMs: 15_000 } } as const;
  const worker = kafka.worker("waiting", options, (record) => {
    throw new Error(`${runs.jobs.push(jobOf(record))}`);
  });
  await scene.until("it has failed", () => runs.jobs.length === 1);
  await worker.stop();
  await using _ = kafka.worker("waiting", options, (record) => runs.jobs.push(jobOf(record)));
  await scene.pause(20_000);
  assert.deepEqual(runs.jobs, [0, 0]);
});

test("a job whose loop fails at each start becomes a dead letter with its error", async () => {
  await scene.queue(kafka, "thrown", { jobs: 1 });
  for (const _ of numbers(4)) {
    await using share = kafka.share("thrown", { group: "thrown" });
    await assert.rejects(
      share.forEach(() => Promise.reject(new Error("down"))),
      /down/,
    );
  }
  await scene.untilDone(kafka, "thrown");
  assert.deepEqual(await deadLettersOf("thrown-dead"), ["0,4,down"]);
});

test("the options of a worker are refused with the way to a worker", async () => {
  const share = (options: object) => kafka.share("careful", { group: "careful", ...options });
  const refusal = { code: "INVALID_ARGUMENT", remedy: /kafka\.worker.*order: "none"/ };
  assert.throws(() => share({ retry: { attempts: 3 } }), refusal);
  assert.throws(() => share({ deadLetter: "careful" }), /its own dead letter topic/);
  await using member: { forEach(...all: unknown[]): Promise<void> } & AsyncDisposable = share({});
  await assert.rejects(
    member.forEach(() => undefined, { concurrency: 2 }),
    refusal,
  );
});
