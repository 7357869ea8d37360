import assert from "node:assert/strict";
import { test } from "node:test";
import { Unprocessable, type Worker } from "../../src/libraries/client/index.ts";
import { fromPglite, type Outbox } from "../../src/libraries/postgres/index.ts";
import {
  assertExactGrant,
  followGrant,
  loginOf,
  remedyOf,
  SECURED,
} from "../security/grants.fixture.ts";
import { commit, database, openDatabase, orders, OutboxScene } from "./outbox-scene.fixture.ts";

await openDatabase();

async function open() {
  const scene = await OutboxScene.open(SECURED);
  const { outbox } = await scene.service(
    { transaction: fromPglite(database).transaction },
    loginOf("shop"),
  );
  await outbox.install();
  const root = await scene.kit.connect(loginOf("root"));
  const { broker } = scene.kit;
  return { scene, broker, outbox, root, [Symbol.asyncDispose]: () => scene[Symbol.asyncDispose]() };
}

function grantOf(scene: OutboxScene, outbox: Outbox, about: RegExp): Promise<string> {
  return scene.until("the relay is refused", async () => {
    const { lastError = "" } = await outbox.status();
    return about.test(lastError) ? lastError : undefined;
  });
}

test("the command of a relay's refusal grants exactly what it needs, and later adds an undeclared topic", async () => {
  await using all = await open();
  const { scene, broker, outbox, root } = all;
  await commit(outbox, ["tea"]);
  void outbox.relay();
  const since = await followGrant(broker, await grantOf(scene, outbox, /cannot send its events/));
  assert.deepEqual(await scene.delivered(), ["tea"]);
  await assertExactGrant(broker, root, since);
  await root.admin.createTopic({ name: "paid" });
  await commit(outbox, ["coffee"], "paid");
  await followGrant(broker, await grantOf(scene, outbox, /holds the events/));
  assert.deepEqual(await scene.delivered("paid"), ["coffee"]);
});

test("the command of an outbox worker's refusal also serves its relay, its dead letters and its reruns", async () => {
  await using all = await open();
  const { scene, broker, outbox, root } = all;
  await root.admin.createTopic({ name: "carts" });
  await root.producer().send("carts", { value: "tea" });
  const start = (): Worker =>
    outbox.worker("carts", { group: "billing" }, async ({ value, isRerun }, { send }) => {
      if (!isRerun) throw new Unprocessable("not yet");
      await send(orders, { key: "ada", value: String(value) });
    });
  const since = await followGrant(broker, await remedyOf(start().done));
  await using worker = start();
  await scene.until("the letter is written", () => worker.status().deadLetters === 1 || undefined);
  await root.admin.rerunDeadLetters("billing", { all: true });
  await scene.until(
    "the event is sent",
    async () =>
      (
        await broker
          .topic(orders)
          .records()
          .catch(() => [])
      )[0],
  );
  await assertExactGrant(broker, root, since);
});

test("the command of a renamed worker's refusal lets it see its former group", async () => {
  await using all = await open();
  await all.root.admin.createTopic({ name: "carts" });
  const worker = all.outbox.worker("carts", { group: "billing", idsOf: "invoices" }, () => {});
  assert.match(await remedyOf(worker.done), /invoices/);
});
