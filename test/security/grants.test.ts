/** The one command of a refusal lets a component do all its work, and grants nothing else. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { topic, Unprocessable, type Worker } from "../../src/index.ts";
import { liveView } from "../../src/libraries/live/index.ts";
import { streams } from "../../src/libraries/streams/index.ts";
import { KitScene } from "../client/kit-scene.fixture.ts";
import { assertExactGrant, followGrant, loginOf, remedyOf, SECURED } from "./grants.fixture.ts";

const text = { key: "string", value: "string", partitions: 1 } as const;
const orders = topic("orders", text);
const returns = topic("returns", text);
const totals = topic("totals", { ...text, config: { "cleanup.policy": "compact" } });
/** A shell must not run it, and the command must not take it for a prefix. */
const ODD_GROUP = "bill's $(exit 1); *";

async function open() {
  const settings = { "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1 };
  const scene = await KitScene.open({ ...SECURED, settings });
  const { broker } = scene;
  const logged: string[] = [];
  const warn = (_: string, fields?: { remedy?: unknown }): void =>
    void logged.push(String(fields?.remedy));
  const logger = { warn, error: warn, info() {}, debug() {} };
  const root = await scene.connect(loginOf("root"));
  await root.admin.ensure([orders, returns, totals]);
  await root.producer().send(orders, { key: "ada", value: "tea" });
  return {
    scene,
    broker,
    root,
    logged,
    shop: await scene.connect({ ...loginOf("shop"), logger }),
    values: async (name: string) =>
      (await broker.topic(name).records()).map(({ value }) => String(value)),
    [Symbol.asyncDispose]: () => scene[Symbol.asyncDispose](),
  };
}

for (const [kind, options] of [
  ["worker", { group: "billing" }],
  ["worker with an odd group", { group: ODD_GROUP, transactional: true }],
  ["queue", { group: "billing", order: "none" }],
] as const) {
  test(`a ${kind} writes a dead letter and runs it again`, async () => {
    await using all = await open();
    const { scene, broker, root, shop } = all;
    const runs: string[] = [];
    const start = (): Worker =>
      shop.worker(orders, { ...options, deadLetter: "dead" }, ({ value, isRerun }) => {
        runs.push(value);
        if (!isRerun) throw new Unprocessable("not yet");
      });
    const since = await followGrant(broker, await remedyOf(start().done));
    await using worker = start();
    await scene.until(
      "the letter is written",
      () => worker.status().deadLetters === 1 || undefined,
    );
    await root.admin.rerunDeadLetters(options.group, { all: true });
    await scene.until("the letter has run again", () => runs.length === 2 || undefined);
    await worker.stop();
    await worker.done;
    await assertExactGrant(broker, root, since);
  });
}

test("the refusal of a worker's send adds that topic to the command", async () => {
  await using all = await open();
  const { broker, root, shop } = all;
  const work = (): Promise<void> =>
    shop.worker(
      orders,
      { group: "billing", transactional: true, until: "end" },
      ({ key, value }, { send }) => send(totals, { key, value }),
    ).done;
  const first = await remedyOf(work());
  await followGrant(broker, first);
  const second = await remedyOf(work());
  assert.equal(second.replace(" write,describe-configs topic:totals", ""), first);
  const since = await followGrant(broker, second);
  await work();
  assert.deepEqual(await all.values("totals"), ["tea"]);
  assert.ok(
    broker.log.slice(broker.log.lastIndexOf(since)).every((line) => !line.includes("Denied")),
  );
  assert.deepEqual(await root.admin.describeAcls({ resourceName: "returns" }), []);
});

test("whichever permission a member lacks, its error or its log has the same command", async () => {
  for (const kind of ["partition", "none", "share"] as const) {
    await using all = await open();
    const { scene, broker, root, shop, logged } = all;
    const reject = (): never => {
      throw new Unprocessable("bad");
    };
    const start = () => {
      if (kind !== "share") return shop.worker(orders, { group: "billing", order: kind }, reject);
      const member = shop.share(orders, { group: "billing" });
      return { done: member.forEach((job) => job.reject()), close: () => member.close() };
    };
    const remedy = await remedyOf(start().done);
    await followGrant(broker, remedy);
    await root.admin.ensure(
      topic("billing-dead", { partitions: 1, config: { "retention.ms": -1 } }),
    );
    for (const acl of await root.admin.describeAcls({ principal: "User:shop" })) {
      const { operation, resourceType, resourceName } = acl;
      if (operation !== "read" && operation !== "write") continue;
      await root.admin.deleteAcls([{ operation, resourceName, principal: acl.principal }]);
      await root.producer().send(orders, { key: "ada", value: "tea" });
      logged.length = 0;
      const member = start();
      member.done.catch((error: { remedy: string }) => logged.push(error.remedy));
      await scene.until(`${kind} names ${operation} on the ${resourceType} ${resourceName}`, () =>
        logged.find((line) => line.endsWith(remedy)),
      );
      await member.close();
      await followGrant(broker, remedy);
    }
  }
});

test("a stream program runs, purges, writes a dead letter, and follows its sources when they grow", async () => {
  await using all = await open();
  const { scene, broker, root, shop } = all;
  const app = streams("sums", { onError: { deadLetter: "dead" } });
  const valid = app.stream(orders).map((value) => {
    if (value === "bad") throw new Unprocessable("bad");
    return value;
  });
  valid.count("by-customer");
  valid
    .merge(app.stream(returns))
    .keyBy("product", (value) => value)
    .count("by-product")
    .updates()
    .map(String)
    .to(totals);
  const since = await followGrant(broker, await remedyOf(app.start(shop)));
  await root.producer().send(orders, { key: "ada", value: "bad" });
  const running = await app.start(shop);
  await scene.until("the sum is written", async () => (await all.values("totals"))[0]);
  await scene.until("the letter is written", async () => (await all.values("dead"))[0]);
  await running.close();
  await root.admin.createPartitions(returns.name, 2);
  await root.admin.alterConfigs(
    { type: "topic", name: orders.name },
    { "max.message.bytes": 20_000_000 },
  );
  await (await app.start(shop)).close();
  await assertExactGrant(broker, root, since);
});

test("a live view shows its rows", async () => {
  await using all = await open();
  const { broker, root, shop } = all;
  await using view = liveView(shop, orders);
  const since = await followGrant(broker, await remedyOf(view.ready()));
  await view.ready();
  assert.equal(view.status().rows, 1);
  await assertExactGrant(broker, root, since);
});
