/** Workers whose topics or groups are not what their program expects. */
import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { isKafkaError, topic, TopicMismatch } from "../../../src/index.ts";
import { streams } from "../../../src/libraries/streams/index.ts";
import { runCommand } from "./command.fixture.ts";
import { group, openShop, orders, refunds } from "./shop.fixture.ts";

const positions = topic("positions", {
  key: "string",
  partitions: 3,
  replicationFactor: 1,
  config: { "cleanup.policy": "compact,delete", "retention.ms": 1_000_000 },
});
const ignore = (): void => undefined;

test("each remedy for a missing topic creates it as it is declared", async () => {
  await using shop = await openShop("");
  const { kafka } = shop;
  const remedyOf = (thrown: unknown): unknown => isKafkaError(thrown) && thrown.remedy;
  await using _worker = kafka.worker(positions, { group }, ignore);
  await using jobs = kafka.share(positions, { group: "jobs" });
  await jobs.ready();
  await shop.scene.pause(5_000);
  const remedies = [
    await kafka.producer().send(positions, { key: "a", value: null }).catch(remedyOf),
    await kafka.consume(positions).ready().catch(remedyOf),
    await kafka.worker(positions, { group: "job", until: "end" }, ignore).done.catch(remedyOf),
    ...shop.warned(/does not exist yet/).map((line) => line["remedy"]),
  ];
  assert.deepEqual([remedies.length, new Set(remedies).size], [5, 1]);
  await runCommand(shop, String(remedies[0]).replace("Create it with: ", ""));
  assert.equal((await kafka.admin.ensure(positions)).result, "unchanged");
});

test("the remedy keeps a declaration's text from the shell and from the flags", async () => {
  await using shop = await openShop("");
  const odd = topic("-odd", { config: { "a b": "$(x)'" } });
  await assert.rejects(shop.kafka.consume(odd).ready(), {
    remedy: String.raw`Create it with: moldau topic create -c 'a b=$(x)'\''' -- -odd`,
  });
});

const COMPACTED = { "cleanup.policy": "compact" };
const ENDLESS = { "retention.ms": -1 };
const SMALL = { "retention.bytes": 1_000_000 };

test("a worker refuses a topic that expires records against its declaration, and the remedy corrects it", async () => {
  await using shop = await openShop("");
  const { kafka } = shop;
  const both = { "cleanup.policy": "compact,delete" };
  const actual = {
    plain: {},
    both,
    compacted: COMPACTED,
    endless: ENDLESS,
    small: { ...ENDLESS, ...SMALL },
  };
  const refusals = [
    [COMPACTED, "plain both small"],
    [ENDLESS, "plain both"],
    [{ ...both, ...ENDLESS }, "plain both"],
    [{ ...ENDLESS, "retention.bytes": -1 }, "plain both small"],
    [both, ""],
    [{ "retention.ms": 1e12, "retention.bytes": -1 }, ""],
  ] as const;
  for (const [row, [config, expected]] of refusals.entries()) {
    const refused: string[] = [];
    for (const [kind, found] of Object.entries(actual)) {
      const name = `${kind}-${row}`;
      await kafka.admin.createTopic({ name, config: found });
      await kafka.producer().send(name, { key: "a", value: "1" });
      let calls = 0;
      const run = (): Promise<void> =>
        kafka.worker(topic(name, { config }), { group, until: "end" }, () => calls++).done;
      await run().catch(async (thrown: unknown) => {
        assert.ok(thrown instanceof TopicMismatch && calls === 0);
        refused.push(kind);
        await runCommand(shop, `${thrown.remedy!.split("Run: ")[1]} --yes`);
        await run();
      });
      assert.equal(calls, 1);
    }
    assert.equal(refused.join(" "), expected);
  }
});

test("a worker stops if such a topic is created later", async () => {
  await using shop = await openShop("");
  const worker = shop.kafka.worker(topic("late", { config: COMPACTED }), { group }, ignore);
  await shop.scene.pause(15_000);
  const stopped = assert.rejects(worker.done, TopicMismatch);
  await shop.kafka.admin.createTopic({ name: "late" });
  await shop.scene.pause(15_000);
  await stopped;
});

test("a stream program refuses to write to such a topic", async () => {
  await using shop = await openShop("");
  const copies = topic("copies", { key: "string", value: "string", config: ENDLESS });
  await shop.kafka.admin.createTopic({ name: "copies" });
  const app = streams("copier");
  app.stream(topic("orders", { key: "string", value: "string" })).to(copies);
  await assert.rejects(app.start(shop.kafka), TopicMismatch);
  await shop.kafka.admin.ensure(copies, { alter: true });
  await (await app.start(shop.kafka)).close();
});

test("a worker is silent about what it may not describe", async () => {
  const users = { root: "secret", ada: { password: "secret", acls: [] } };
  await using shop = await openShop("a", { users });
  await shop.kafka.worker(orders, { group: "former", until: "end" }, ignore).done;
  await runCommand(shop, "moldau acl create ada read topic:orders group:billing");
  const compacted = topic("orders", { partitions: 2, config: { "cleanup.policy": "compact" } });
  const ada = await shop.connect("ada");
  await using worker = ada.worker(compacted, { group, deadLetter: false }, ignore);
  await shop.scene.pause(30_000);
  assert.deepEqual([shop.warned(/./), worker.status().lag], [[], 0]);
});

test("a renamed group is warned before its first call, and the remedy prevents the repeats", async (t) => {
  await using shop = await openShop("ab");
  const warningsAtCalls: number[] = [];
  const run = (name: string): Promise<void> =>
    shop.kafka.worker(orders, { group: name, until: "end" }, () =>
      warningsAtCalls.push(shop.warned(/new group repeats/).length),
    ).done;
  for (const name of ["payments", "payments", group, group]) await run(name);
  assert.deepEqual(warningsAtCalls, [0, 0, 1, 1]);
  const [warning, ...others] = shop.warned(/./);
  assert.deepEqual([warning?.["stoppedGroup"], others], ["payments", []]);

  const folder = await mkdtemp(join(tmpdir(), "moldau-rename-"));
  t.after(() => rm(folder, { recursive: true }));
  for (const command of commandsIn(warning?.["remedy"])) {
    const line = command.replace("offsets.csv", join(folder, "offsets.csv"));
    await runCommand(shop, `${line.replace(`reset ${group}`, "reset invoicing")} --yes`);
  }
  await run("invoicing");
  assert.deepEqual([warningsAtCalls.length, shop.warned(/./).length], [4, 1]);
});

test("a new group is not warned if it has chosen its start, or while the other group runs", async () => {
  await using shop = await openShop("a");
  const { kafka, scene } = shop;
  const former = kafka.worker(orders, { group: "payments" }, ignore);
  await scene.pause(10_000);
  await using _renamed = kafka.worker(/^ord/, { group }, ignore);
  await scene.pause(60_000);
  assert.deepEqual(shop.warned(/./), []);
  await former.stop();
  await kafka.worker(orders, { group: "archive", from: "earliest", until: "end" }, ignore).done;
  await kafka.worker(refunds, { group: "refunding", until: "end" }, ignore).done;
  await scene.pause(120_000);
  assert.deepEqual(
    shop.warned(/./).map((line) => line["group"]),
    [group],
  );
});

test("a client refuses a second function for the same group and topic", async () => {
  await using shop = await openShop("");
  const { kafka } = shop;
  const first = kafka.worker([orders, "refunds"], { group }, ignore);
  for (const topics of [orders, /^ref/])
    assert.throws(() => kafka.worker(topics, { group }, () => undefined), {
      code: "INVALID_ARGUMENT",
      remedy: /^For more calls at a time, .* raise its concurrency\..* its own group/,
    });
  await using _same = kafka.worker(orders, { group }, ignore);
  await using _otherGroup = kafka.worker(orders, { group: "mail" }, () => undefined);
  await using _otherTopic = kafka.worker("invoices", { group }, () => undefined);
  void first.stop();
  await using _successor = kafka.worker("refunds", { group }, () => undefined);
});

function commandsIn(remedy: unknown): string[] {
  return String(remedy).match(/(?<=`)moldau [^`]*/g) ?? [];
}
