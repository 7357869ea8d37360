/** A commit of the outbox's own transactions wakes its relay, unless the flow is steady. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { numbers } from "../client/kit-scene.fixture.ts";
import { openDatabase, orders, type OutboxScene } from "./outbox-scene.fixture.ts";
import { openScene, produce, startInstance, type Instance } from "./worker-scene.fixture.ts";

await openDatabase();

/** The value of each event in `paid` is the time of its `send`. The list grows by the delay of each. */
async function watchDelays(scene: OutboxScene, { kafka, outbox }: Instance): Promise<number[]> {
  const delaysMs: number[] = [];
  void kafka.consume("paid", { from: "earliest" }).forEach(({ value }) => {
    delaysMs.push(scene.kit.broker.clock.nowMs() - Number(String(value)));
  });
  void outbox.relay();
  await sendNow(scene, outbox);
  await scene.until("the relay runs", () => delaysMs.length === 1);
  delaysMs.length = 0;
  return delaysMs;
}

const eventOf = ({ kit }: OutboxScene): { value: string } => ({
  value: `${kit.broker.clock.nowMs()}`,
});

function sendNow(scene: OutboxScene, outbox: Instance["outbox"]): Promise<string> {
  return outbox.transaction(({ send }) => send("paid", eventOf(scene)));
}

for (const sender of ["transaction", "worker"]) {
  test(`at five events a second, the commit of a ${sender} wakes the relay`, async () => {
    await using scene = await openScene();
    const instance = await startInstance(scene);
    const delaysMs = await watchDelays(scene, instance);
    instance.outbox.worker(orders, { group: "pay", from: "earliest" }, (_, { send }) =>
      send("paid", eventOf(scene)),
    );
    for (const number of numbers(20)) {
      await scene.kit.pause(130 + ((number * 53) % 140));
      await (sender === "worker" ? produce(instance, "v") : sendNow(scene, instance.outbox));
    }
    await scene.until("all have arrived", () => delaysMs.length === 20);
    assert.ok(Math.max(...delaysMs) < 15, delaysMs.join());
  });
}

test("a commit during a batch starts the next batch without a pause", async () => {
  await using scene = await openScene();
  let isArmed = false;
  const instance: Instance = await startInstance(scene, {
    async query(text) {
      if (!isArmed || !text.includes("SELECT batch_numbers")) return;
      isArmed = false;
      await sendNow(scene, instance.outbox);
    },
  });
  const delaysMs = await watchDelays(scene, instance);
  isArmed = true;
  await sendNow(scene, instance.outbox);
  await scene.until("both have arrived", () => delaysMs.length === 2);
  assert.ok(Math.max(...delaysMs) < 30, delaysMs.join());
});

test("a steady flow is collected, and a commit without events causes no poll", async () => {
  await using scene = await openScene();
  let polls = 0;
  const instance = await startInstance(scene, {
    query: (text) => (polls += Number(text.includes(".next_batch($"))),
  });
  const delaysMs = await watchDelays(scene, instance);
  const pollsInASecond = async (commit: () => Promise<unknown>): Promise<number> => {
    polls = 0;
    for (const _ of numbers(50)) await Promise.all([commit(), scene.kit.pause(20)]);
    return polls;
  };
  assert.ok((await pollsInASecond(() => instance.outbox.transaction(() => 0))) <= 11, `${polls}`);
  await pollsInASecond(() => sendNow(scene, instance.outbox));
  assert.ok((await pollsInASecond(() => sendNow(scene, instance.outbox))) <= 6, `${polls}`);
  await scene.until("all have arrived", () => delaysMs.length === 100);
});
