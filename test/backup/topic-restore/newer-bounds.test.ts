/** Where the search for the newer records of a restored topic begins and ends, and what a plan says if it cannot know. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { differenceOf } from "../../../src/common/protocol/restore-difference.ts";
import { pointName } from "../../../src/server/backup/format/keys.ts";
import { planRestore } from "../../../src/tools/admin/topic-restore.ts";
import { findLaterWork } from "../../../src/tools/changes/restore/later-work.ts";
import { committedRecords } from "../../../src/tools/changes/restore/saved-records.ts";
import { UNTIERED } from "../points/backed-up-cluster.fixture.ts";
import { makePoint, withOperator } from "./operator.fixture.ts";

const KEEP = "topic keep-newer orders --all --yes";
const REPLACE = { topic: "orders", target: "orders", timeMs: -1, withGroups: false, replace: true };

test("a saved range has no transaction that commits after its end, and ends with the log at the latest", () =>
  withOperator({ configs: UNTIERED }, async (operator, _, backup) => {
    await using kafka = await operator.connect();
    await operator.ok("produce orders a");
    await kafka.transaction("shop", (transaction) => transaction.send("orders", { value: "b" }));
    await operator.ok("produce orders c");
    await operator.ok("backup now");
    const point = pointName(await backup.newest());
    const from = { topic: "orders", point, partition: 0, offset: 0 };
    // The commit marker has the offset 2.
    for (const [end, expected] of ["", "a", "a", "ab", "abc", "abc"].entries()) {
      const range = { end, sharedEnd: 0, torn: new Map<number, number>(), following: [] };
      let values = "";
      for await (const records of committedRecords(kafka.cluster, from, range))
        values += records.map(({ value }) => String(value)).join("");
      assert.equal(values, expected, `up to offset ${end}`);
    }
  }));

test("a torn transaction returns whole, unless records after the restored ones were deleted, which is refused", () =>
  withOperator({ configs: UNTIERED }, async (operator) => {
    await using kafka = await operator.connect();
    const transaction = await kafka.transactionalProducer("shop").begin();
    await transaction.sendAll("orders", [{ value: "a" }, { value: "b" }]);
    const restore = await makePoint(operator);
    await transaction.send("orders", { value: "c" });
    await transaction.commit();
    await operator.ok(restore);
    const deleteBefore = (before: number): Promise<unknown> =>
      kafka.admin.deleteRecords([{ topic: "orders", partition: 0, before }]);
    for (const before of [0, 1, 2]) {
      await deleteBefore(before);
      const planned = /\+\d+/.exec(await operator.ok(`${KEEP} --dry-run`))?.[0];
      assert.deepEqual({ before, planned }, { before, planned: "+3" });
    }
    await operator.ok(KEEP);
    assert.deepEqual(await operator.values(), ["a", "b", "c"]);
    await deleteBefore(3);
    await operator.fails(KEEP, /may have lost records since its restore/);
  }));

for (const isEmpty of [false, true])
  test(`the search for torn transactions does not wait in partitions that ${isEmpty ? "were restored empty" : "have received nothing since the restore"}`, () =>
    withOperator({ configs: UNTIERED }, async (operator) => {
      await using kafka = await operator.connect();
      const { clock } = kafka.cluster.platform;
      await kafka.admin.createTopic({ name: "wide", partitions: 8, configs: UNTIERED });
      const records = Array.from({ length: 8 }, (_, partition) => ({ partition, value: "a" }));
      if (!isEmpty) await kafka.producer().sendAll("wide", records);
      const restore = (await makePoint(operator)).replace("orders", "wide");
      await kafka.producer().sendAll("wide", records);
      await operator.ok(restore);
      await using later = await operator.connect();
      // A fetch waits at an open transaction as it does at the end of a log.
      if (isEmpty)
        await (await later.transactionalProducer("shop").begin()).sendAll("wide", records);
      const beganMs = clock.monotonicMs();
      assert.match(await operator.ok("topic keep-newer wide --all --dry-run"), /\+8/);
      const tookMs = clock.monotonicMs() - beganMs;
      assert.ok(tookMs < 2_000, `${tookMs} ms`);
    }));

test("the replaced topic is counted again only if it was saved", () =>
  withOperator({ configs: UNTIERED }, async (operator, _, backup) => {
    await using kafka = await operator.connect();
    await operator.ok("backup now");
    const choice = { ...REPLACE, point: pointName(await backup.newest()) };
    await operator.ok("produce orders a b");
    await operator.ok("backup now");
    const later = pointName(await backup.newest());
    const plan = await planRestore(kafka.cluster, choice);
    const { recount } = await findLaterWork(kafka.cluster, choice, plan);
    assert.equal((await recount(later))[0]?.count, 2);
    assert.deepEqual(await recount(""), []);
  }));

test("the plan for a deleted topic counts its saved newer records, and otherwise warns of reused offsets only if its end is unknown", () =>
  withOperator({ configs: UNTIERED }, async (operator, _, backup) => {
    await using kafka = await operator.connect();
    const points: string[] = [];
    for (const values of ["a", "b c"]) {
      await operator.ok(`produce orders ${values}`);
      await operator.ok("backup now");
      points.push(pointName(await backup.newest()));
    }
    await kafka.admin.deleteTopic("orders");
    const counted = ["records-newer 2", "offsets-reused 1 3"];
    for (const [point, kind, toOffset, expected] of [
      [0, "records-missing", -1, counted],
      [0, "records-missing", 1, counted],
      [1, "records-missing", -1, ["offsets-reused 3 -1"]],
      [1, "records-missing", 1, []],
      [1, "records-missing", 0, []],
      [1, "records-extra", -1, []],
    ] as const) {
      const choice = { ...REPLACE, point: points[point]! };
      const plan = await planRestore(kafka.cluster, choice);
      const added = differenceOf(kind, { subject: "orders", message: "", toOffset });
      const differences = [...plan.differences, added];
      const { consequences } = await findLaterWork(kafka.cluster, choice, { ...plan, differences });
      assert.deepEqual(
        consequences.map(
          (line) => `${line.kind} ${line.count ?? `${line.fromOffset} ${line.toOffset}`}`,
        ),
        expected,
        `point ${point} with ${kind} up to ${toOffset}`,
      );
    }
  }));
