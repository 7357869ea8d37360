import assert from "node:assert/strict";
import * as fc from "fast-check";
import type { Consumer } from "../../../src/libraries/kafkajs/index.ts";
import { DEAD, programOf, startRetryScene, STYLES, type Work } from "./retries.fixture.ts";
import { GROUP, TOPIC } from "./scene.fixture.ts";

const PARTITIONS = 2;
const ATTEMPTS = 3;
const GIVE_UP_MAX = 2;

const partitionOf = fc.nat(PARTITIONS - 1);
const step = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant("produce"),
      partition: partitionOf,
      values: fc.array(fc.constantFrom("ok", "ok", "ok", "flaky", "poison"), { minLength: 1 }),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constantFrom("outage", "join", "leave", "rerun", "refuse letters", "pause", "pass"),
    }),
  },
);
const plan = fc.record({
  style: fc.constantFrom(...STYLES),
  concurrency: fc.constantFrom(1, 2),
  steps: fc.array(fc.tuple(step, fc.constantFrom(0, 300, 2_500)), {
    minLength: 8,
    maxLength: 16,
  }),
});
type Plan = typeof plan extends fc.Arbitrary<infer T> ? T : never;

/** Runs generated programs with the option `failures` through poison records, outages, rebalances, pauses and reruns. */
export async function checkRetries(numRuns: number): Promise<void> {
  await fc.assert(fc.property(plan, runPlan), { numRuns, endOnFailure: true });
}

/** What the handlers have done, and the faults that they meet. */
class Handlers {
  readonly succeeded = new Set<string>();
  readonly failed = new Map<string, number>();
  readonly problems: string[] = [];
  isOutage = false;
  isRepaired = false;

  /** The handler of one member. */
  workOf(concurrency: number, pass: (durationMs: number) => Promise<void>): Work {
    let running = 0;
    return async (message, { topic, partition }) => {
      const id = `${partition}@${message.offset}`;
      const value = String(message.value);
      if (topic !== TOPIC || String(message.key) !== id) this.problems.push(`${id} is changed`);
      message.key = null;
      if (++running > concurrency) this.problems.push(`${running} handlers run at once`);
      const before = `${partition}@${Number(message.offset) - 1}`;
      const isBeforeDone = this.succeeded.has(before) || (this.failed.get(before) ?? 0) >= ATTEMPTS;
      if (message.offset !== "0" && !isBeforeDone) this.problems.push(`${id} runs too early`);
      await pass(20);
      running--;
      const failures = this.failed.get(id) ?? 0;
      const isBad = value === "poison" ? !this.isRepaired : value === "flaky" && failures === 0;
      if (!this.isOutage && !isBad) return void this.succeeded.add(id);
      this.failed.set(id, failures + 1);
      throw new Error(value);
    };
  }
}

async function runPlan({ style, concurrency, steps }: Plan): Promise<void> {
  await using scene = await startRetryScene(PARTITIONS);
  const { admin } = scene.client;
  const handlers = new Handlers();
  const members: Consumer[] = [];
  const ends = Array.from({ length: PARTITIONS }, () => 0);
  const join = async (): Promise<void> => {
    const retry = { attempts: ATTEMPTS, giveUpMax: GIVE_UP_MAX, delayMs: 200, delayMaxMs: 2_000 };
    const member = scene.consumer({
      failures: { retry, deadLetter: DEAD },
      maxWaitTimeInMs: 1_000,
    });
    member.on(member.events.CRASH, ({ payload }) => handlers.problems.push(payload.error.message));
    members.push(member);
    const program = programOf(style, member, handlers.workOf(concurrency, scene.pass));
    await scene.run(member, { ...program, partitionsConsumedConcurrently: concurrency });
  };
  const rerun = async (): Promise<void> => {
    // The admin knows the topic from the group's first commit in it.
    const { topics } = await admin.deadLetters({ group: GROUP });
    if (topics.length > 0) await admin.rerunDeadLetters(GROUP, { all: true });
  };

  await join();
  for (const [action, pauseMs] of steps) {
    if (action.kind === "produce") {
      const { partition, values } = action;
      const keyOf = (): string => `${partition}@${ends[partition]!++}`;
      const records = values.map((value) => ({ partition, key: keyOf(), value }));
      await scene.broker.topic(TOPIC).produce(...records);
    } else if (action.kind === "outage") handlers.isOutage = !handlers.isOutage;
    else if (action.kind === "join" && members.length < 3) await join();
    else if (action.kind === "leave") {
      await members.shift()?.disconnect();
      if (members.length === 0) await join();
    } else if (action.kind === "rerun") await rerun();
    else if (action.kind === "refuse letters") {
      const client = `c${ends[0]! % 2}`;
      scene.broker.faults.answer("Produce", "TOPIC_AUTHORIZATION_FAILED", { client, times: 2 });
    } else if (action.kind === "pause") {
      members[0]!.pause([{ topic: TOPIC }]);
      await scene.pass(1_000);
      members[0]!.resume([{ topic: TOPIC }]);
    }
    await scene.pass(pauseMs);
    await checkCommits(scene, handlers);
  }
  handlers.isOutage = false;
  handlers.isRepaired = true;
  await scene.until("the group has committed all records", async () =>
    (await scene.committed()).every((offset, partition) => Math.max(0, offset) === ends[partition]),
  );
  await checkCommits(scene, handlers);
  await scene.pass(3_000);
  // A rerun that failed before the repair stays queued while its new letter is refused, and `rerun` skips queued letters.
  await scene.until("the earlier reruns have ended", async () => {
    const { causes } = await admin.deadLetters({ group: GROUP });
    return causes.every(({ queued }) => queued === 0);
  });
  await rerun();
  const count = ends.reduce((sum, end) => sum + end);
  await scene.until("all records have succeeded", () => handlers.succeeded.size === count);
  if ((await scene.letters()).length > 0)
    await scene.until("no letter is left", () => scene.hasLetters(0));
  assert.deepEqual(
    (await scene.committed()).map((offset) => Math.max(0, offset)),
    ends,
  );
  await checkCommits(scene, handlers);
}

async function checkCommits(
  scene: Awaited<ReturnType<typeof startRetryScene>>,
  handlers: Handlers,
): Promise<void> {
  const committed = await scene.committed();
  const letters = await scene.letters();
  for (const [partition, end] of committed.entries()) {
    for (let offset = 0; offset < end; offset++) {
      const id = `${partition}@${offset}`;
      assert.ok(handlers.succeeded.has(id) || letters.includes(id), `${id} is lost`);
    }
  }
  for (const id of letters)
    assert.ok((handlers.failed.get(id) ?? 0) >= ATTEMPTS, `${id} was given up too early`);
  assert.deepEqual(handlers.problems, []);
}
