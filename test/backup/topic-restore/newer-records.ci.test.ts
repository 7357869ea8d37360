/** The plan of a restore counts what has happened since, and its commands put that right. */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { test } from "node:test";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { applyPlan, warningsOf } from "../../../src/tools/changes/plan.ts";
import { planKeepNewer } from "../../../src/tools/changes/restore/keep-newer.ts";
import { planTopicRestore } from "../../../src/tools/changes/restore/topic-restore.ts";
import { waitForRestore } from "../../../src/tools/admin/restore/restore-wait.ts";
import { silentLogger } from "../../../src/common/logging/logger.ts";
import { Kafka } from "../../../src/libraries/client/kafka.ts";
import { Transaction } from "../../../src/libraries/client/producer/transactions/transaction.ts";
import { json, topic } from "../../../src/index.ts";
import { Machines } from "../../cli/machines.fixture.ts";
import { runWith } from "../../client/documented-program.fixture.ts";
import { UNTIERED } from "../points/backed-up-cluster.fixture.ts";
import { withOperator } from "./operator.fixture.ts";

const KEEP = "topic keep-newer orders --yes -o table";
const KEEP_ALL = { topic: "orders", point: "", all: true, groups: [] };
const REPLACE = { topic: "orders", target: "orders", timeMs: -1, withGroups: true, replace: true };

async function makePoint(operator: { ok(line: string): Promise<string> }): Promise<string> {
  return /"after":"(\d+\.\d+)"/.exec(await operator.ok("backup now"))![1]!;
}

function restoreTo(point: string): string {
  return `topic restore orders --groups --replace --point ${point} --yes -o table`;
}

/** The key of each record is the first letter of its value. */
function write(kafka: Kafka, values: string): Promise<unknown> {
  return kafka.producer().sendAll(
    "orders",
    values.split(" ").map((value) => ({ key: value[0]!, value })),
  );
}

function commit(kafka: Kafka, group: string, offset: number): Promise<unknown> {
  return kafka.admin.alterGroupOffsets(group, [{ topic: "orders", partition: 0, offset }]);
}

test("the plan leads with the numbers of each group, and the unprocessed records return once", () =>
  withOperator(
    { configs: UNTIERED, set: ["share.coordinator.state.topic.num.partitions=1"] },
    async (operator) => {
      await using kafka = await operator.connect();
      await write(kafka, "a b");
      await commit(kafka, "bill'ing", 2);
      const point = await makePoint(operator);
      await operator.fails(KEEP, /has not replaced another topic/);
      await write(kafka, "c d e f g");
      await commit(kafka, "bill'ing", 6);
      await operator.ok("config set group workers share.auto.offset.reset=earliest");
      for await (const job of kafka.share("orders", {
        group: "workers",
        acknowledge: "explicit",
      })) {
        if (String(job.value) !== "d") await job.accept();
        if (String(job.value) === "g") break;
      }
      const plan = await planTopicRestore(kafka.cluster, { ...REPLACE, point });
      const expected = [
        /^orders loses 5 newer records.*: moldau topic keep-newer orders --all$/,
        /^Group "bill'ing" has not processed 1 newer record .*: moldau topic keep-newer orders$/,
        /^Group "bill'ing" has passed 4 records .*: moldau group reset ["']bill.+ing["'] --topic=orders --to earliest$/,
        /^Share group "workers" has not processed 1 newer record /,
        /^Share group "workers" has passed 4 records /,
        /used again for other records: 2 to 6 in orders-0\./,
      ];
      for (const [index, line] of expected.entries()) assert.match(warningsOf(plan)[index]!, line);
      assert.doesNotMatch(warningsOf(plan).join(), /resume-cleanup|producers wait/);

      await write(kafka, "h");
      const [{ recounted }] = await plan.apply();
      assert.match(recounted[0]!.message, /^Final count: orders loses (up to )?6 newer records/);
      await waitForRestore(kafka.cluster, "orders", plan.restore, () => undefined);
      await operator.fails(`${KEEP} -g biling`, /"biling" has no offsets/);
      assert.match(await operator.ok(`${KEEP} -g workers --dry-run`), /records +\+2/);
      assert.match(await operator.ok(KEEP), /"workers" has passed 1 of the 3 records before/);
      assert.match(await operator.ok(KEEP), /unchanged/);
      assert.equal((await operator.values()).join(""), "abdgh");

      await write(kafka, "i");
      assert.match(await operator.ok(restoreTo(point)), /previous restore: orders loses up to 6 /);
      await operator.ok(`${KEEP} --all`);
      assert.equal((await operator.values()).join(""), "abcdefghi");
      await operator.ok("record delete orders --before latest --yes");
      await operator.fails(KEEP, /may have lost records since its restore/);
    },
  ));

test("a record with the stored form of the header moldau.kept is not appended again", () =>
  withOperator({ configs: UNTIERED }, async (operator) => {
    await using kafka = await operator.connect();
    await write(kafka, "a");
    const point = await makePoint(operator);
    await write(kafka, "b c");
    const { topicId } = await kafka.admin.describeTopic("orders");
    await operator.ok(restoreTo(point));
    const headers = { "moldau.kept": `${topicId}:0:1:0` };
    await kafka.producer().send("orders", { value: "b", headers });
    await operator.ok(`${KEEP} --all`);
    assert.deepEqual(await operator.values(), ["a", "b", "c"]);
  }));

test("transactions return whole or not at all, also from tiered segments", () =>
  withOperator({}, async (operator, tiered) => {
    await using kafka = await operator.connect();
    const begin = async (value: string): Promise<Transaction> => {
      const transaction = await kafka.transactionalProducer(value).begin();
      await transaction.send("orders", { value });
      return transaction;
    };
    const [torn, aborted] = [await begin("torn"), await begin("aborted")];
    await write(kafka, "plain");
    const point = await makePoint(operator);
    await torn.commit();
    await aborted.abort();
    await commit(kafka, "billing", 1);
    assert.match(
      await operator.ok(`${restoreTo(point)} --dry-run`),
      /orders loses up to 2 newer.*"billing" has passed up to 1 record /s,
    );
    await (await begin("later")).commit();
    await (await begin("never")).abort();
    await tiered.writeSegments(2);
    await tiered.offloaded();
    const [, , ...newer] = await operator.values();
    await operator.ok(restoreTo(point));
    assert.deepEqual(await operator.values(), ["plain"]);
    await operator.ok(`${KEEP} --all`);
    assert.deepEqual(await operator.values(), ["plain", "torn", ...newer]);
  }));

test("a run that has stopped within a transaction is fenced, and the next one appends the rest", (t) =>
  withOperator({ configs: UNTIERED }, async (operator) => {
    await using kafka = await operator.connect();
    await operator.ok("topic alter orders -c segment.bytes=10000000 --yes");
    const point = await makePoint(operator);
    const values = Array.from({ length: 2010 }, (_, index) => String(index));
    await write(kafka, values.join(" "));
    await operator.ok(restoreTo(point));
    const [first, second] = [
      await planKeepNewer(kafka.cluster, KEEP_ALL),
      await planKeepNewer(kafka.cluster, KEEP_ALL),
    ];
    const { mock } = t.mock.method(Transaction.prototype, "commit");
    mock.mockImplementationOnce(async function (this: Transaction) {
      mock.restore();
      assert.equal((await applyPlan(second))[0]?.differences?.[0]?.after, "+10");
      return this.commit();
    }, 2);
    await assert.rejects(applyPlan(first), { remedy: /only the remaining records/ });
    assert.deepEqual(await operator.values(), values);
  }));

test("a kept record of a compacted topic never replaces a value that was written since", (t) =>
  withOperator({ configs: { ...UNTIERED, "cleanup.policy": "compact" } }, async (operator) => {
    await using kafka = await operator.connect();
    await write(kafka, "a1");
    await operator.ok("topic delete orders --yes");
    await operator.ok("topic create orders -p 3");
    await using other = await operator.connect();
    await write(other, "a2 b2 c2 a3");
    await other.producer().send("orders", { value: "keyless" });
    await operator.ok("topic restore orders --replace --yes");
    await write(kafka, "b4");
    const plan = await planKeepNewer(kafka.cluster, KEEP_ALL);
    assert.match(warningsOf(plan).join(), /1 record for whose keys.*1 record without a key/);
    const send = t.mock.method(
      Transaction.prototype,
      "sendAll",
      async function (this: Transaction, ...given: Parameters<Transaction["sendAll"]>) {
        send.mock.restore();
        await write(kafka, "a4 c4");
        return this.sendAll(...given);
      },
    );
    await applyPlan(plan);
    assert.deepEqual(await operator.values(), ["a1", "b4", "a4", "c4"]);
    await operator.ok("topic resume-cleanup orders --yes");
    await operator.fails(KEEP, /may have lost records since its restore/);
  }));

test("the manual's recipe bills each order once after a restore, a re-created topic and a rerun", () =>
  withOperator({ configs: UNTIERED }, async (operator) => {
    await using kafka = await operator.connect();
    using database = new DatabaseSync(":memory:");
    database.exec("CREATE TABLE revenue (total); INSERT INTO revenue VALUES (0)");
    const orders = topic("orders", { value: json<{ id: string; total: number }>() });
    await operator.ok("topic create billing-dead -p 1 -c retention.ms=-1");
    const order = (total: number): Promise<unknown> =>
      kafka.producer().send(orders, { value: { id: `order-${total}`, total } });
    const bill = async (): Promise<unknown> => {
      await using client = await Kafka.connect({
        platform: operator.platform(),
        bootstrap: ["node-1:9092"],
        logger: silentLogger,
      });
      // The recipe's function runs in a worker, so that its failures become letters.
      const consume = (_topic: unknown, options: { group: string }): unknown => ({
        forEach: (work: () => unknown) =>
          client.worker(orders, { ...options, retry: { attempts: 1 } }, work).done,
      });
      await runWith({ kafka: { consume }, orders, database }, markedBlock("once"));
      return database.prepare("SELECT total FROM revenue").get()?.["total"];
    };
    await order(1);
    const point = await makePoint(operator);
    await order(10);
    assert.equal(await bill(), 11);
    await operator.ok(restoreTo(point));
    await order(100);
    assert.equal(await bill(), 111, "after a restore");
    await operator.ok(`${KEEP} --all`);
    assert.equal(await bill(), 111, "after a kept record");

    await operator.ok("topic delete orders --yes");
    await operator.ok("topic create orders -p 1");
    await order(1000);
    assert.equal(await bill(), 1111, "after a re-created topic");
    await order(10_000);
    for (const line of markedBlock("keep-newer").trim().split("\n"))
      await operator.ok(`${line.replaceAll(/^moldau | +#.*/g, "")} --yes`);
    assert.equal(await bill(), 11_111, "after the recipe for newer records");

    // One order gets a letter and is billed all the same, as after a crash. The other has only its letter.
    database.exec(
      "CREATE TRIGGER bug BEFORE UPDATE ON revenue BEGIN SELECT RAISE(ABORT, 'a bug'); END",
    );
    await order(100_000);
    await order(1_000_000);
    assert.equal(await bill(), 11_111);
    database.exec("DROP TRIGGER bug");
    await operator.ok("group reset billing --shift -1 --yes");
    assert.equal(await bill(), 1_011_111);
    await runWith({ kafka }, markedBlock("rerun"));
    assert.equal(await bill(), 1_111_111, "after a rerun");
  }));

test("a restored cluster gets its unprocessed records back, although it has used their offsets again", async () => {
  using machines = new Machines();
  const start = (): ReturnType<Machines["start"]> =>
    machines.start(
      1,
      "controller.quorum.voters=1@one:9093",
      "default.replication.factor=1",
      "rsm.config.tier=s3://logs/shop",
      "rlmm.config.remote.log.metadata.topic.num.partitions=1",
    );
  const node = await start();
  await machines.ok("topic create orders -p 1");
  await machines.ok("produce orders a");
  const point = await makePoint(machines);
  await machines.ok("produce orders b c d");
  await machines.ok("group seek billing orders:0=2 --yes");
  await node.close();
  machines.loseDisks(1);
  const { stderr } = await machines.run(`restore s3://logs/shop --data /data --point ${point}`, {
    on: 1,
  });
  assert.match(stderr, /loses up to 3 newer.*has passed up to 1 .*any from 1 on in orders-0/s);
  await start();
  await machines.ok("produce orders w x y z");
  await machines.ok(`${/not processed up to 2 .*: moldau (.*)/.exec(stderr)?.[1]} --yes`);
  assert.equal((await machines.ok("consume orders -e -o raw")).replaceAll("\n", ""), "awxyzcd");
});
