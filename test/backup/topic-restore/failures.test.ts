import assert from "node:assert/strict";
import { test } from "node:test";
import { isComplete } from "../../../src/server/backup/format/schemas.ts";
import { readImage } from "../../../src/server/backup/topic-restore/saved-point.ts";
import { errorName } from "../../../src/common/protocol/error-code.ts";
import { untilHealth } from "../../tiering/health.fixture.ts";
import { withOperator } from "./operator.fixture.ts";

test("an unfinished restore is closed to clients, stays out of the backup, and continues after a power failure", () =>
  withOperator({}, async (operator, tiered, backup) => {
    const { bucket, cluster } = tiered;
    await operator.ok("topic alter orders -p 2");
    await operator.ok("produce orders small -p 1");
    await tiered.writeSegments(18);
    await tiered.offloaded();
    const records = await operator.records();
    await backup.next();
    const heal = bucket.plan({ operation: "put", key: "0000170-", times: Infinity });
    const first = operator.ok("topic restore orders --as copy --yes");
    await untilHealth(tiered, "backup", /^warning: The restore of copy makes no progress/i);

    await using kafka = await operator.connect();
    const sending = kafka.producer().send("copy", { value: "new", partition: 1 });
    const reading = operator.records("copy");
    await operator.fails("topic alter copy -c segment.ms=1000 --yes", /copy is being restored/);
    await operator.fails("topic restore orders --as copy --groups", /with other options/);
    for (const line of ["topic list", "topic describe copy", "cluster health --no-strict"])
      await operator.ok(line);
    const filled = tiered.node().broker.replicas.partitionOf("copy", 1)!;
    assert.deepEqual(
      [filled.isFilling, errorName(filled.checkLeader(-1)), errorName(filled.checkReplica(-1))],
      [false, "NOT_LEADER_OR_FOLLOWER", "NOT_LEADER_OR_FOLLOWER"],
    );
    const point = await backup.next();
    const image = await readImage({ store: backup.store, clock: cluster.world.clock }, point);
    assert.deepEqual([isComplete(point), image.topic("copy")], [true, undefined]);
    assert.equal(filled.log.logEndOffset, 1);
    assert.equal(backup.keys("topic-restore-copy.hold").length, 1);

    cluster.losePower(tiered.node());
    const copied = new Set<string>();
    bucket.listeners.add(({ operation, url }) => {
      if (operation === "put" && /\/copy-[^/]*\/0\/.*\.log$/.test(url)) copied.add(url);
    });
    await tiered.start();
    const second = operator.ok("topic restore orders --as copy", { showsProgress: true });
    await cluster.pause(1000);
    heal();
    assert.match(await first, /the restore is delayed/);
    assert.match(await first, /^Restoring copy: \d+ %, .+ of \S+ KiB$/m);
    assert.match(await second, /█+░+ \d\d % {2}\S+ KiB of/);
    assert.equal((await sending).offset, 1);
    assert.deepEqual((await reading).slice(0, records.length), records);
    assert.equal(copied.size, 1, "finished segments must not be copied again");
  }));

test("a restore names a missing or damaged object, and finishes when it is put back", () =>
  withOperator({}, async (operator, tiered, backup) => {
    await tiered.writeSegments(1);
    await tiered.offloaded();
    await tiered.alter({ "local.retention.bytes": -2 });
    await backup.write("local");
    const records = await operator.records();
    const { pack } = (await backup.partition(await backup.next())).copies[0]!;
    const [indexes = "", log = ""] = tiered.objects().sort();
    for (const key of [indexes, pack]) {
      const putBack = operator.damage(key, () => undefined);
      await operator.fails("topic restore orders --as copy --dry-run", /MLD1021 .*lacks 1 object/);
      putBack();
    }
    const damages: [string, (bytes: Buffer) => Buffer, RegExp][] = [
      [log, (bytes) => bytes.fill(7, 70, 71), /wrong checksum/],
      [log, (bytes) => bytes.subarray(0, -1), /\.log .*too short/],
      [indexes, (bytes) => bytes.subarray(0, -1), /\.indexes .*too short/],
      [pack, (bytes) => bytes.fill(7), /\.pack .*checksum/],
    ];
    for (const [index, [key, change, expected]] of damages.entries()) {
      const putBack = operator.damage(key, change);
      const restoring = operator.ok(`topic restore orders --as copy-${index} --yes`);
      await untilHealth(tiered, "backup", expected);
      putBack();
      await restoring;
      assert.deepEqual(await operator.records(`copy-${index}`), records);
    }
  }));
