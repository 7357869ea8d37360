/** Logins together with schemas, share groups and transactions. Each user has only the ACLs that it needs. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Kafka } from "../../../src/index.ts";
import { KitScene, numbers } from "../kit-scene.fixture.ts";
import { allow, ORDER, orderTopic, someOrders } from "./pair-scene.fixture.ts";

let scene: KitScene;
let admin: Kafka;

before(async () => {
  const withAcls = (...acls: ReturnType<typeof allow>[]) => ({
    password: "secret",
    acls: acls.flat(),
  });
  scene = await KitScene.open({
    schemaRegistry: "login",
    users: {
      admin: "secret",
      shop: withAcls(allow("topic", "orders", "write"), allow("topic", "_schemas", "read")),
      billing: withAcls(allow("topic", "orders", "read")),
      worker: withAcls(
        allow("topic", "jobs", "read"),
        allow("group", "jobs", "read", "alterConfigs"),
        allow("topic", "dead", "describe"),
      ),
      copier: withAcls(
        allow("topic", "copies", "write"),
        allow("transactionalId", "copier", "write"),
      ),
    },
  });
  admin = await scene.logIn("admin");
});

after(() => scene[Symbol.asyncDispose]());

async function grant(user: string, acls: ReturnType<typeof allow>): Promise<void> {
  await admin.admin.createAcls(acls.map((acl) => ({ ...acl, principal: `User:${user}` })));
}

test("schemas and logins: a known schema needs only read, and a reader without it waits", async () => {
  const orders = orderTopic("orders", { user: "shop" });
  await admin.admin.ensure(orders);
  await scene.broker.schemaRegistry.register("others-value", '"int"');
  const shop = (await scene.logIn("shop")).producer();
  const refusal = {
    code: "ENCODE_FAILED",
    remedy:
      /register: false.*ACL write on the topic _schemas and on the transactional id moldau-schema-registry/,
  };
  await assert.rejects(shop.send(orders, { value: { id: 0 } }), refusal);
  await scene.broker.schemaRegistry.register("orders-value", ORDER);
  await shop.sendAll(orders, someOrders(3));

  const options = { from: "earliest", until: "end", onDecodeError: "skip" } as const;
  const billing = (await scene.logIn("billing")).consume(
    orderTopic("orders", { user: "billing" }),
    options,
  );
  const seen: number[] = [];
  const reading = billing.forEach(({ value }) => void seen.push(value.id));
  await scene.pause(5_000);
  assert.equal(seen.length, 0);
  await grant("billing", allow("topic", "_schemas", "read"));
  await reading;
  assert.deepEqual(seen, numbers(3));
});

test("logins and share groups: a job waits for the right to write its dead letter", async () => {
  await scene.queue(admin, "jobs", { jobs: 3 });
  await admin.admin.createTopic({ name: "dead", config: { "retention.ms": -1 } });
  const share = (await scene.logIn("worker")).share("jobs", {
    group: "jobs",
    deadLetter: "dead",
  });
  const runs: string[] = [];
  const working = share.forEach((job) => {
    runs.push(String(job.value));
    if (String(job.value) === "1") void job.reject(new Error("no"));
  });
  await scene.until("all have run", () => runs.length === 3);
  await scene.pause(5_000);
  assert.equal(await scene.lagOf(admin, "jobs"), 1);
  await grant("worker", allow("topic", "dead", "write"));
  await scene.untilDone(admin, "jobs");
  await share.close();
  await working;
  const letters = await scene.broker.topic("dead").records();
  assert.deepEqual([runs, letters.map(({ value }) => String(value))], [["0", "1", "2"], ["1"]]);
});

test("logins and transactions: a refused topic aborts the whole transaction, and the next one works", async () => {
  await admin.admin.createTopics([{ name: "copies" }, { name: "secrets" }]);
  const copier = await scene.logIn("copier");
  const write = (...topics: string[]): Promise<void> =>
    copier.transaction("copier", async (transaction) => {
      for (const name of topics) await transaction.send(name, { value: topics.join() });
    });
  await assert.rejects(write("copies", "secrets"), { code: "TOPIC_AUTHORIZATION_FAILED" });
  await write("copies");
  const other = copier.transaction("other", () => undefined);
  await assert.rejects(other, { code: "TRANSACTIONAL_ID_AUTHORIZATION_FAILED" });
  const copies = await scene.broker.topic("copies").records();
  assert.deepEqual(
    copies.map(({ value }) => String(value)),
    ["copies"],
  );
});
