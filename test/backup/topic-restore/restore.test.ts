import assert from "node:assert/strict";
import { test } from "node:test";
import { UNTIERED } from "../points/backed-up-cluster.fixture.ts";
import { withOperator } from "./operator.fixture.ts";

test("a deleted tiered topic returns with its offsets, times and settings, and keeps them until the user decides", () =>
  withOperator(
    { configs: { "retention.ms": 15_000, "max.message.bytes": 4321 } },
    async (operator, tiered, backup) => {
      await tiered.writeSegments(18);
      await tiered.offloaded();
      await backup.write("local");
      await operator.ok("record delete orders:0 --before 13 --yes");
      const records = await operator.records();
      await backup.next();
      assert.match(
        await operator.ok("topic delete orders --yes"),
        /Until 2023-11-2\dT\S+ you can bring orders back as it was at \S+Z: moldau topic restore orders --point \S+ --groups --replace\n/,
      );

      const planned = await operator.ok("topic restore orders --dry-run -o table");
      assert.match(planned, /would be restored.*offsets +168\n.*retention.ms +15000 → -1/s);
      assert.doesNotMatch(planned, /only 1 broker|groups/);
      await operator.fails("topic restore orders", /confirmation needed: Restore orders from/);
      assert.deepEqual(backup.keys(".hold"), []);
      const earlierWarnings = tiered.cluster.warnings.length;
      const printed = await operator.ok("topic restore orders --yes");
      await tiered.cluster.pause(15_000);
      assert.deepEqual(await operator.records(), records);
      const { log } = tiered.leader();
      assert.deepEqual([log.config.maxMessageBytes, log.localStartOffset >= 180], [4321, true]);
      assert.deepEqual(
        [backup.keys(".hold"), tiered.cluster.warnings.slice(earlierWarnings)],
        [[], []],
      );
      assert.equal((await backup.partition(await backup.next())).endOffset, 181);

      await operator.ok(`${/  moldau (topic resume-cleanup .*)/.exec(printed)?.[1]} --yes`);
      await tiered.until("retention deletes the records", () => log.logStartOffset >= 180);
    },
  ));

test("an earlier state of a local topic returns beside it, and overwrites nothing", () =>
  withOperator({ configs: UNTIERED }, async (operator, tiered, backup) => {
    await tiered.writeSegments(3);
    await backup.next();
    await operator.ok("record delete orders:0 --before 13 --yes");
    const records = await operator.records();
    const { timeMs } = await backup.next();
    await backup.write("later");
    await backup.next();
    for (const [line, expected] of [
      ["orders", /MLD1032 topic orders exists.*--as orders-old/s],
      ["orders --as a/b", /MLD1032 .*Correct the name/is],
      ["orders --as __consumer_offsets", /MLD1032 __consumer_offsets holds the state/],
      ["__remote_log_metadata --as copy", /MLD1032 __remote_log_metadata holds the state/],
      ["ordrs", /MLD1030 .*no complete recovery point with the topic ordrs/],
      ["ordrs --at 1h --point 1.1", /--at cannot be used with --point/],
      ["ordrs --at 1960-01-01", /MLD2001/],
    ] as const)
      await operator.fails(`topic restore ${line} --yes`, expected);
    await operator.ok(`topic restore orders --at s@${timeMs} --as orders-old --yes`);
    assert.deepEqual(await operator.records("orders-old"), records);
    assert.equal(tiered.leader("orders-old").log.config.tiered, false);
    await tiered.createTopic("young");
    assert.match(await operator.ok("topic delete young --yes"), /you can bring young back/);
  }));

test("transactions return whole in all partitions, and running producers continue", () =>
  withOperator({}, async (operator, tiered, backup) => {
    await operator.ok("topic alter orders -p 2");
    await using kafka = await operator.connect();
    const write = (value: string, beforeEnd?: () => Promise<unknown>): Promise<void> =>
      kafka.transaction("shop", async (transaction) => {
        for (const partition of [0, 1]) await transaction.send("orders", { value, partition });
        tiered.roll();
        await beforeEnd?.();
      });
    await write("committed");
    await assert.rejects(
      write("aborted", () => Promise.reject(new Error("given up"))),
      /given up/,
    );
    await tiered.offloaded();
    const producer = kafka.producer();
    await producer.send("orders", { value: "idempotent", partition: 1 });
    let restoring: Promise<string> | undefined;
    await write("open", async () => {
      await backup.next();
      await tiered.deleteTopic();
      tiered.bucket.plan({ operation: "put", key: ".log", times: Infinity });
      restoring = operator.ok("topic restore orders --yes");
      await tiered.until("the restore has begun", () => operator.isRestoring());
    });
    // The next transaction begins only when the markers of the last one are written.
    await tiered.createTopic("other");
    await kafka.transaction("shop", (transaction) => transaction.send("other", { value: "next" }));
    tiered.bucket.heal();
    await restoring;
    await write("new");
    await producer.send("orders", { value: "again", partition: 1 });
    assert.deepEqual(await operator.values(), [
      "committed",
      "new",
      "committed",
      "idempotent",
      "new",
      "again",
    ]);
  }));

test("the offsets of groups return on request, also if the groups have members", () =>
  withOperator({}, async (operator, tiered, backup) => {
    await tiered.createTopic("other", UNTIERED);
    await backup.write("read");
    tiered.roll();
    await tiered.offloaded();
    await operator.ok("consume orders -g billing -e");
    await backup.write("unread");
    await backup.next();
    await using kafka = await operator.connect();
    const join = async (): Promise<AsyncDisposable> => {
      await backup.write("later", { topic: "other" });
      const consumer = kafka.consume("other", { group: "billing", from: "earliest" });
      await consumer[Symbol.asyncIterator]().next();
      return consumer;
    };
    const command = "topic restore orders --yes";
    {
      await using _member = await join();
      assert.match(
        await operator.ok(`${command} --as with --groups`),
        /Group "billing" has running members/,
      );
      await operator.ok(`${command} --as without`);
    }
    assert.equal(await operator.ok("consume with -g billing -e -o raw"), "unread\n");
    assert.equal(await operator.ok("consume without -g billing -e -o raw"), "read\nunread\n");
  }));
