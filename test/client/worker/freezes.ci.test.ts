/** After a freeze, the program's code may run before the timer of the session does. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Unprocessable, type Kafka } from "../../../src/index.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import { numbers } from "../kit-scene.fixture.ts";
import { openMachines, SESSION_MS } from "./machines.fixture.ts";
import { group, orders } from "./shop.fixture.ts";

const RECORDS = 6;
type Place = { readonly partition: number; readonly offset: number };
type Work = (record: Place) => unknown;
type Options = { readonly group: string; readonly groupProtocol: "classic" | "consumer" };

const LOOPS: Record<string, (kafka: Kafka, options: Options, work: Work) => unknown> = {
  "a worker": (kafka, options, work) => kafka.worker(orders, options, work),
  "a worker by key": (kafka, options, work) =>
    kafka.worker(orders, { ...options, order: "key" }, work),
  "a transactional worker": (kafka, options, work) =>
    kafka.worker(orders, { ...options, transactional: true }, work),
  forEach: (kafka, options, work) =>
    kafka
      .consume(orders, { ...options, from: "earliest" })
      .forEach(work)
      .catch(() => undefined),
  forEachBatch: (kafka, options, work) =>
    kafka
      .consume(orders, { ...options, from: "earliest" })
      .forEachBatch((records) => work(records[0]!), { max: 1 })
      .catch(() => undefined),
};

/** Freezes the process in its third call, and returns the calls that began before and after that. */
async function freeze(loop: string, options: Options, freezeMs: number, isInWait: boolean) {
  await using shop = await openMachines();
  const { kafka, network } = await shop.spawn("here");
  const { clock } = kafka.cluster.platform;
  const worldClock = shop.broker.platform().clock;
  const [before, after]: [string[], string[]] = [[], []];
  LOOPS[loop]!(kafka, options, ({ partition, offset }) => {
    (before.length < 3 ? before : after).push(`${partition}@${offset}`);
    if (before.length < 3 || after.length > 0) return undefined;
    const waiting = isInWait ? sleep(clock, 10) : undefined;
    network.life.stall(worldClock, clock.monotonicMs() + freezeMs);
    return waiting;
  });
  await shop.scene.pause(5_000);
  await Promise.all([0, 1].map((partition) => shop.fill(numbers(RECORDS), partition)));
  await shop.until(() => before.length === 3);
  const elsewhere: string[] = [];
  if (freezeMs > SESSION_MS) {
    const successor = await shop.spawn("there");
    LOOPS[loop]!(
      successor.kafka,
      options,
      ({ partition, offset }) => void elsewhere.push(`${partition}@${offset}`),
    );
  }
  await shop.scene.pause(freezeMs + 8_000);
  const late = after.length;
  const all = [...before, ...after, ...elsewhere];
  await Promise.all([0, 1].map((partition) => shop.fill("x", partition)));
  // The member works again, without a restart.
  await shop.until(() => after.length > late);
  return { late, all };
}

for (const groupProtocol of ["consumer", "classic"] as const) {
  for (const loop of Object.keys(LOOPS)) {
    test(`${loop} begins no call after a freeze that outlasts its session (${groupProtocol})`, async () => {
      for (const isInWait of [false, true]) {
        const { late, all } = await freeze(loop, { group, groupProtocol }, 60_000, isInWait);
        assert.equal(late, 0);
        assert.equal(new Set(all).size, 2 * RECORDS);
      }
    });
  }

  test(`a freeze within the session repeats and skips nothing (${groupProtocol})`, async () => {
    for (const loop of ["a worker", "forEach"]) {
      const { all } = await freeze(loop, { group, groupProtocol }, 40_000, false);
      assert.deepEqual([all.length, new Set(all).size], [2 * RECORDS, 2 * RECORDS]);
    }
  });
}

test("a call that waits for its transaction does not reach the function after a freeze", async () => {
  await using shop = await openMachines();
  const { kafka, network } = await shop.spawn("here");
  const { clock } = shop.broker.platform();
  await Promise.all([shop.fill("a", 0), shop.fill("b", 1)]);
  const calledAtMs: number[] = [];
  kafka.worker(orders, { group, transactional: true }, () => {
    calledAtMs.push(clock.monotonicMs());
    if (calledAtMs.length === 1) network.life.stall(clock, clock.monotonicMs() + 60_000);
  });
  await shop.until(() => calledAtMs.length > 1);
  assert.ok(calledAtMs[1]! - calledAtMs[0]! >= 60_000);
});

for (const freezeMs of [10_000, 60_000]) {
  const isInSession = freezeMs < SESSION_MS;
  test(`a rerun that waits for an earlier call ${isInSession ? "begins after a short freeze" : "does not reach the function after a freeze that outlasts its session"}`, async () => {
    await using shop = await openMachines();
    const { kafka, network } = await shop.spawn("here");
    const { clock } = shop.broker.platform();
    await shop.fill("aa");
    const isQueued = Promise.withResolvers<void>();
    let reruns = 0;
    const options = { group, timeoutMs: 600_000 };
    kafka.worker(orders, options, async ({ offset, isRerun }) => {
      if (isRerun) {
        reruns++;
        return;
      }
      if (offset === 0) throw new Unprocessable("no");
      await isQueued.promise;
      // This call ends in the first moment after the freeze.
      const waiting = sleep(kafka.cluster.platform.clock, 1);
      network.life.stall(clock, clock.monotonicMs() + freezeMs);
      return waiting;
    });
    await shop.scene.pause(3_000);
    await shop.kafka.admin.rerunDeadLetters(group, { all: true });
    await shop.scene.pause(2_000);
    // The worker cannot join again, so any later call is one of its former session.
    shop.broker.faults.answer("ConsumerGroupHeartbeat", "COORDINATOR_LOAD_IN_PROGRESS", {
      times: Infinity,
    });
    isQueued.resolve();
    await shop.scene.pause(freezeMs + 1_000);
    assert.equal(reruns, isInSession ? 1 : 0);
  });
}
