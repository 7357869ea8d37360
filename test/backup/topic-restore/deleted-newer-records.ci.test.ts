import assert from "node:assert/strict";
import { test } from "node:test";
import { UNTIERED } from "../points/backed-up-cluster.fixture.ts";
import { withOperator } from "./operator.fixture.ts";

const KEEP = "topic keep-newer orders --yes -o table";

async function makePoint(operator: { ok(line: string): Promise<string> }): Promise<string> {
  return /"after":"(\d+\.\d+)"/.exec(await operator.ok("backup now"))![1]!;
}

function restoreTo(point: string): string {
  return `topic restore orders --groups --replace --point ${point} --yes -o table`;
}

test("deleted newer records return once from several points, also if a group has skipped them", () =>
  withOperator({ configs: UNTIERED }, async (operator) => {
    await using kafka = await operator.connect();
    const commit = (offset: number): Promise<unknown> =>
      kafka.admin.alterGroupOffsets("billing", [{ topic: "orders", partition: 0, offset }]);
    await operator.ok("produce orders a");
    const good = await makePoint(operator);
    await operator.ok("produce orders b c d");
    await commit(2);
    await operator.ok("record delete orders --before 3 --yes");
    await operator.ok("produce orders e");
    await operator.ok("topic empty orders --yes");
    await operator.ok("produce orders f g");
    await commit(6);
    const restored = await operator.ok(restoreTo(good));
    assert.match(
      restored,
      /up to 4 other .* 1 to 4 in orders-0\..*: moldau topic keep-newer orders --all\n/,
    );
    assert.match(restored, /keep-newer first.*\n +moldau topic resume-cleanup orders/);
    assert.match(await operator.ok(KEEP), /includes 3 records that orders had deleted/);
    assert.equal((await operator.values()).join(""), "acdeg");
    assert.doesNotMatch(await operator.ok(`${KEEP} --all`), /not found/);
    assert.equal((await operator.values()).join(""), "acdegbf");

    await operator.ok(restoreTo(good));
    await operator.ok(`${KEEP} --all`);
    assert.equal((await operator.values()).join(""), "abcdefg");
    const copied = await operator.ok(`topic restore orders --point ${good} --as copy --yes`);
    assert.doesNotMatch(copied, /keep-newer|already deleted/);
  }));

test("a deleted transaction may end in a later point, but not beyond offsets that no point has", () =>
  withOperator({ configs: UNTIERED }, async (operator) => {
    await using kafka = await operator.connect();
    const producer = kafka.transactionalProducer("shop");
    const deleteBefore = (offset: number): Promise<unknown> =>
      kafka.admin.deleteRecords([{ topic: "orders", partition: 0, before: offset }]);
    const good = await makePoint(operator);
    const steps = [
      { next: "b", end: "commit", before: 1 },
      { next: "c", end: "abort", before: 3 },
      { next: "d", end: "abort", before: 6 },
    ] as const;
    let transaction = await producer.begin();
    await transaction.send("orders", { value: "a" });
    for (const { next, end, before } of steps) {
      await makePoint(operator);
      await transaction[end]();
      transaction = await producer.begin();
      await transaction.send("orders", { value: next });
      await deleteBefore(before);
    }
    await transaction.commit();
    await operator.ok(restoreTo(good));
    assert.match(await operator.ok(KEEP), /do not return: 5 in orders-0\./);
    assert.deepEqual(await operator.values(), ["a", "d"]);
  }));

for (const isRecreated of [false, true])
  test(`an undone restore of ${isRecreated ? "a deleted" : "the same"} topic gets no copies of its own records`, () =>
    withOperator({ configs: UNTIERED }, async (operator) => {
      await operator.ok("produce orders a");
      const good = await makePoint(operator);
      if (isRecreated) {
        await operator.ok("topic delete orders --yes");
        await operator.ok("topic create orders --partitions 1");
      }
      await operator.ok("produce orders b c");
      const undo = /run:\n +moldau (topic restore .*)/.exec(
        await operator.ok(restoreTo(good)),
      )![1]!;
      await operator.ok(`${KEEP} --all`);
      await operator.ok("produce orders d");
      await operator.ok(`${undo} --yes`);
      await operator.ok(`${KEEP} --all`);
      assert.equal((await operator.values()).join(""), isRecreated ? "bcad" : "abcd");
    }));
