import assert from "node:assert/strict";
import { test } from "node:test";
import { BUCKET } from "../../tiering/tiered-cluster.fixture.ts";
import { segmentKey } from "./damaged.fixture.ts";
import { withOperator } from "./operator.fixture.ts";

test("a lost segment is announced before a deletion, and costs neither other records nor other topics", () =>
  withOperator({}, async (operator, tiered, backup) => {
    await operator.ok("topic create other -p 1");
    await operator.ok("produce other kept");
    await operator.ok("backup now");
    await tiered.writeSegments(3);
    const at = new Date(tiered.cluster.world.clock.nowMs() + 1).toISOString();
    await tiered.offloaded();
    const intact = (await operator.records()).toSpliced(10, 10);
    const { stdout, stderr } = await operator.run("topic delete other -y -o json");
    assert.equal(stderr, "warning: The topic other loses up to 1 record.\n");
    const [, undoOther] = /"undoCommands":\s*\[\s*"moldau (.*?)"/.exec(stdout)!;
    operator.damage(segmentKey(tiered, 10), () => undefined);
    for (const line of [
      "topic delete orders",
      "topic empty orders",
      "topic restore other --as orders --replace",
    ])
      assert.match(await operator.ok(`${line} --dry-run`), /cannot be undone in full/, line);
    await operator.fails("topic delete orders -y", /cannot be undone in full.*--allow-no-undo/s);
    const printed = await operator.ok("topic delete orders -y --allow-no-undo");
    assert.match(printed, /cannot be undone in full.*only the intact records of orders/s);
    await operator.fails("topic restore orders -y", /--repair.*--skip-damaged/s);
    const [, undo] = /Z: moldau (.*)/.exec(printed)!;
    assert.match(await operator.ok(`${undo} -y`), /offsets 10 to 19 of orders-0 are left out/);
    assert.deepEqual(await operator.records(), intact);
    await operator.fails("topic restore orders -y", /restored from orders already/);

    await backup.next();
    const forgotten = await operator.ok("backup forget --damaged -y");
    assert.match(forgotten, /"name":"orders".*orders is erased from/s);
    await operator.ok(`backup verify ${BUCKET} --read-data 100%`);
    await operator.ok(`${undoOther} -y`);
    assert.deepEqual(await operator.values("other"), ["kept"]);
    assert.deepEqual(await operator.records(), intact);
    assert.match(
      await operator.ok(`topic restore orders --at ${at} --as old --dry-run`),
      /records-missing/,
    );
    for (const line of [
      "topic restore orders --as old",
      "group restore a",
      `restore ${BUCKET} --read-only`,
    ])
      await operator.fails(`${line} --at 2h --dry-run`, /the earliest time in the backup is \d/);
    await operator.fails("group restore a", /a time before the mistake/);
  }));
