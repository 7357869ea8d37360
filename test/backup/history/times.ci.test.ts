import assert from "node:assert/strict";
import { test } from "node:test";
import { planRestore } from "../../../src/server/backup/restore/restore-plan.ts";
import { verifyTimeline } from "../../../src/server/backup/timeline/timeline-objects.ts";
import { WAITED_PERIODS_MAX } from "../../../src/server/broker/backup/replica-history.ts";
import { buildBatch } from "../../../src/common/records/build.ts";
import { configureShareGroup } from "../../client/share-group.fixture.ts";
import { INTERVAL_MS, UNTIERED } from "../points/backed-up-cluster.fixture.ts";
import { replace } from "../restore/lost-cluster.fixture.ts";
import { withOperator } from "../topic-restore/operator.fixture.ts";
import { CLEANER, COMPACTED, moment, restoreAt } from "./times.fixture.ts";

const THINNING_POINTS = 28;

test("a time between thinned points returns its records, whatever their timestamps say", () =>
  withOperator({ configs: { "retention.ms": -1 } }, async (operator, tiered, backup) => {
    await tiered.writeSegments(1);
    await operator.ok("backup now");
    await backup.next(2);
    await operator.ok("topic create young -p 2 -c max.message.bytes=4321");
    await backup.write("first", { topic: "young" });
    await tiered.writeSegments(1);
    const write = (timestamp: number): Promise<void> =>
      tiered.append(buildBatch([{ timestamp, key: null, value: Buffer.from(`${timestamp}`) }]));
    await write(backup.nowMs + 600_000);
    const expected = await operator.values();
    const atMs = await moment(tiered);
    await write(1);
    tiered.roll();
    await backup.next(2);
    const early = (await planRestore(backup.store, { atMs })).point.name;
    await tiered.createTopic("later");
    await backup.next(THINNING_POINTS);
    assert.match(await operator.ok("backup list"), /requested by backup now/);
    assert.deepEqual(await restoreAt(operator, atMs), expected);
    await operator.ok(`topic restore orders --point ${early} --as planned-early --yes`);
    assert.deepEqual(await operator.values("planned-early"), expected);
    await backup.write("in no point yet");
    assert.match(
      await operator.ok("topic restore orders --as x --dry-run"),
      /written to orders after/,
    );
    assert.deepEqual(await restoreAt(operator, await moment(tiered)), await operator.values());

    const { plan, claim } = await replace(tiered, { point: { atMs } });
    assert.deepEqual([plan.differences, claim.restoredCut], [[], plan.point.name]);
    assert.deepEqual(await operator.values(), expected);
    assert.deepEqual(await operator.values("young"), ["first"]);
    assert.equal(tiered.leader("young").log.config.maxMessageBytes, 4321);
    assert.equal(plan.image.topic("later"), undefined);
    await backup.next(5);
    // A machine that joins late needs both points.
    assert.equal((await planRestore(backup.store, plan.point.name)).point.timeMs, atMs);
  }));

test("deleted records return from the earlier point, and those in no point are named", () =>
  withOperator({ configs: UNTIERED }, async (operator, tiered, backup) => {
    await backup.write("a");
    await backup.next();
    await backup.write("b");
    const first = await moment(tiered);
    await backup.write("c");
    await operator.ok("topic alter orders -c max.message.bytes=4321");
    tiered.leader().log.advanceLogStartOffset(1);
    await backup.next();
    await backup.write("d");
    const second = await moment(tiered);
    tiered.leader().log.advanceLogStartOffset(4);
    await backup.next();
    assert.deepEqual(await restoreAt(operator, first, /gets back the records/), ["a", "b"]);
    assert.deepEqual(await restoreAt(operator, second, /a deletion removed records/), ["b", "c"]);

    const { point } = await planRestore(backup.store, { atMs: first });
    const key = backup
      .keys(".times")
      .sort()
      .find((each) => parseInt(each.slice(-19)) > first)!;
    for (const damaged of [undefined, Buffer.from("damaged")]) {
      const undo = operator.damage(key, () => damaged);
      assert.deepEqual(await verifyTimeline(backup.store), [key]);
      assert.match(
        await operator.ok(`topic restore orders --at s@${first} --as x --dry-run`),
        /may lack/,
      );
      await assert.rejects(planRestore(backup.store, point.name), /does not have the state/);
      undo();
    }
    await operator.ok("backup forget --before 0s --yes");
    assert.ok(!backup.keys(".times").includes(key));
  }));

test("a compacted value that lived only between two points returns for the stated time", () =>
  withOperator(
    { configs: COMPACTED, set: [...CLEANER, "rsm.config.backup.compacted.retention.ms=75000"] },
    async (operator, tiered, backup) => {
      await backup.write("old");
      await backup.next(3);
      await backup.write("good");
      const atMs = await moment(tiered);
      await backup.write("bad");
      tiered.roll();
      await backup.next(THINNING_POINTS + 5);
      assert.deepEqual(await operator.values(), ["bad"]);
      assert.deepEqual(await restoreAt(operator, atMs), ["old", "good"]);
      await backup.next(12);
      assert.deepEqual(await restoreAt(operator, atMs + 1, /Compaction removed/), ["old"]);

      tiered.bucket.plan({ operation: "put", key: ".pack", times: Infinity });
      await backup.write("unsaved");
      tiered.roll();
      await tiered.cluster.pause((WAITED_PERIODS_MAX * INTERVAL_MS) / 4);
      assert.deepEqual(await operator.values(), ["bad", "unsaved"]);
      await tiered.cluster.pause((WAITED_PERIODS_MAX * INTERVAL_MS) / 3);
      assert.deepEqual(await operator.values(), ["unsaved"]);
      tiered.bucket.heal();
    },
  ));

test("no time during a commit on several brokers returns a part of the transaction", () =>
  withOperator(
    { brokers: 2, set: ["transaction.state.log.replication.factor=2"] },
    async (operator, tiered, backup) => {
      await operator.ok("topic alter orders -p 4");
      await operator.ok("topic create other");
      await using kafka = await operator.connect();
      let committingAtMs = 0;
      const write = (value: string): Promise<void> =>
        kafka.transaction("shop", async (transaction) => {
          for (const partition of [0, 1, 2, 3])
            await transaction.send("orders", { value, partition });
          committingAtMs = await moment(tiered);
        });
      await write("a");
      await backup.next(2);
      await write("b");
      // The marker for the other broker must arrive later than that for the coordinator's own.
      const { network } = tiered.cluster.world;
      network.shape("node-1", "node-2", { delayMs: [4, 4] });
      network.shape("node-2", "node-1", { delayMs: [4, 4] });
      await write("c");
      // A commit returns before its markers are written, and the next transaction begins after them.
      await kafka.transaction("shop", (next) => next.send("other", { value: "next" }));
      const committedAtMs = await moment(tiered);
      await backup.next(2);
      const outcomes = new Set<string>();
      let movedCuts = 0;
      for (let atMs = committingAtMs + 30; atMs <= committedAtMs; atMs++) {
        const { cut, image, point } = await planRestore(backup.store, { atMs });
        outcomes.add(
          cut!
            .partitions(image.topic("orders")!)
            .map(({ endOffset }) => endOffset)
            .join(),
        );
        if (point.timeMs < atMs) movedCuts++;
      }
      assert.deepEqual([...outcomes], ["5,5,5,5", "6,6,6,6"]);
      assert.ok(movedCuts > 0, "the markers must have been written at different times");
      assert.equal((await restoreAt(operator, committingAtMs)).join(""), "abababab");
    },
  ));

test("a transaction whose marker was deleted in any partition returns in none, and is named", () =>
  withOperator({ configs: UNTIERED }, async (operator, tiered, backup) => {
    await operator.ok("topic alter orders -p 2");
    await using kafka = await operator.connect();
    for (const emptied of [[0], [0, 1]]) {
      const expected = await operator.values();
      await kafka.transaction("shop", async (transaction) => {
        for (const partition of [0, 1]) await transaction.send("orders", { value: "a", partition });
        await backup.next();
      });
      const atMs = await moment(tiered);
      await kafka.admin.deleteRecords(
        emptied.map((partition) => ({
          topic: "orders",
          partition,
          before: tiered.leader().log.logEndOffset,
        })),
      );
      await backup.next();
      assert.deepEqual(
        await restoreAt(operator, atMs, /If transactions in orders committed after/),
        expected,
      );
    }
  }));

test("records that took the offsets of lost ones do not return in their place", () =>
  withOperator({ configs: UNTIERED }, async (operator, tiered, backup) => {
    await backup.write("a");
    await backup.next();
    await backup.write("lost");
    const atMs = await moment(tiered);
    const { sequence } = await backup.next();
    const { log, leaderEpoch } = tiered.leader();
    log.truncateTo(1);
    const other = buildBatch([{ timestamp: atMs, key: null, value: Buffer.from("other") }], {
      baseOffset: 1,
      partitionLeaderEpoch: leaderEpoch + 1,
    });
    log.appendAsFollower(other, atMs);
    log.advanceHighWatermark(2);
    await backup.next();
    await operator.ok(`backup forget 1.${sequence} --yes`);
    assert.deepEqual(await restoreAt(operator, atMs, /no usable state/), ["a"]);
  }));

test("a time after a deletion has the topics of that time, even if the next points are thinned out", () =>
  withOperator({ configs: UNTIERED }, async (operator, tiered, backup) => {
    await backup.write("former");
    await backup.next(2);
    await operator.ok("topic delete orders --yes");
    await backup.next(2);
    const deletedMs = await moment(tiered);
    await backup.next();
    await tiered.createTopic("orders", UNTIERED);
    await backup.write("a");
    await backup.next();
    await backup.write("b");
    const createdMs = await moment(tiered);
    await backup.write("later");
    await backup.next(THINNING_POINTS);
    assert.deepEqual(await restoreAt(operator, createdMs), ["a", "b"]);
    assert.deepEqual(await restoreAt(operator, deletedMs, /no usable state/), ["former"]);
    const { image } = await planRestore(backup.store, { atMs: deletedMs });
    assert.equal(image.topic("orders"), undefined);
  }));

for (const how of ["restored", "created"]) {
  test(`a time right after a topic was ${how} in the place of another one has the new topic`, () =>
    withOperator({ configs: UNTIERED }, async (operator, tiered, backup) => {
      await backup.write("good");
      await backup.next();
      const goodMs = await moment(tiered);
      await backup.write("bad");
      await backup.next(2);
      const formerMs = await moment(tiered);
      if (how === "restored")
        await operator.ok(`topic restore orders --at s@${goodMs} --replace --yes`);
      else {
        await using kafka = await operator.connect();
        await kafka.admin.deleteTopic("orders");
        await tiered.createTopic("orders", UNTIERED);
        await backup.write("good");
      }
      await backup.write("new");
      const atMs = await moment(tiered);
      await backup.write("later");
      await backup.next(2);
      assert.deepEqual(await restoreAt(operator, atMs), ["good", "new"]);
      if (how === "created")
        assert.deepEqual(await restoreAt(operator, formerMs, /The former topic returns/), [
          "good",
          "bad",
        ]);
    }));
}

for (const keptMs of [86_400_000, 0]) {
  const set = [
    `rsm.config.backup.compacted.retention.ms=${keptMs}`,
    "share.coordinator.state.topic.num.partitions=1",
    "share.coordinator.state.topic.prune.interval.ms=1000",
    "share.coordinator.snapshot.update.records.per.snapshot=0",
  ];
  test(`after pruning, a share group gets its state ${keptMs > 0 ? "of the requested time" : "of the point before"}`, () =>
    withOperator({ configs: UNTIERED, set }, async (operator, tiered, backup) => {
      await using kafka = await operator.connect();
      await configureShareGroup(kafka, "jobs");
      const work = async (job: string): Promise<string[]> => {
        await backup.write(job);
        const done: string[] = [];
        // The idle state of a group for reruns would hold back the pruning.
        await using worker = kafka.share("orders", { group: "jobs", deadLetter: false });
        void worker.forEach(({ value }) => void done.push(String(value)));
        await tiered.cluster.pause(8_000);
        return done;
      };
      await work("a");
      await operator.ok("backup now");
      tiered.bucket.plan({ operation: "put", key: ".pack", times: Infinity });
      await work("b");
      const atMs = await moment(tiered);
      await work("c");
      const { log } = tiered.leader("__share_group_state");
      log.tiering.roll();
      await work("d");
      tiered.bucket.heal();
      await backup.next(8);
      assert.ok(log.logStartOffset > 0, "the former states must have been pruned");
      await operator.ok(`group restore jobs --at s@${atMs} --yes`);
      assert.equal((await work("e")).join(""), keptMs > 0 ? "cde" : "bcde");
    }));
}

test("a time whose objects are lost is refused, and after their erasure the plan names the whole gap", () =>
  withOperator({}, async (operator, tiered, backup) => {
    await backup.next();
    await tiered.writeSegments(1);
    const atMs = await moment(tiered);
    await tiered.offloaded();
    await backup.next(2);
    const beforeEnd = tiered.leader().log.logEndOffset;
    for (const key of backup.keys(".log")) operator.damage(key, () => undefined);
    await operator.fails("backup now", /MLD1021 .*cannot restore orders/);
    await operator.fails(`topic restore orders --at s@${atMs} --replace --yes`, /MLD1021/);
    await operator.ok(`record delete orders:0 --before ${beforeEnd} --yes --allow-no-undo`);
    await operator.ok("backup forget --damaged --yes");
    assert.deepEqual(await restoreAt(operator, atMs, /erased from the backup/), []);
  }));

test("a lost pack never leads to an older point, and backup now writes it again", () =>
  withOperator({ configs: COMPACTED }, async (operator, tiered, backup) => {
    await backup.next();
    await backup.write("good");
    const atMs = await moment(tiered);
    await backup.write("bad");
    await backup.next(2);
    for (const key of backup.keys(".pack")) operator.damage(key, () => undefined);
    await operator.fails(
      `topic restore orders --at s@${atMs} --replace --yes`,
      /MLD1021.*--repair/s,
    );
    await assert.rejects(planRestore(backup.store, { atMs }), { code: "BACKUP_DAMAGED" });
    await operator.ok("backup now");
    await operator.ok("topic restore orders --as copy --yes");
    assert.deepEqual(await operator.values("copy"), ["good", "bad"]);
  }));

test("the holes that a restored topic has from its source are not reported as a loss", () =>
  withOperator({ configs: COMPACTED, set: CLEANER }, async (operator, tiered, backup) => {
    for (const value of ["old", "new"]) await backup.write(value);
    tiered.roll();
    await backup.next(7);
    await operator.ok("topic delete orders --yes");
    await operator.ok("topic restore orders --yes");
    await backup.write("later");
    assert.deepEqual(await restoreAt(operator, await moment(tiered)), ["new", "later"]);
  }));

test("a restore says why the backup lacks a point or a topic", () =>
  withOperator({ configs: UNTIERED }, async (operator, _, backup) => {
    await backup.next(4);
    await operator.ok("backup forget 1.2 --yes");
    const undo = operator.damage(backup.keys(".point").sort()[0]!, () => undefined);
    for (const command of ["topic restore orders --as x", "group restore billing"]) {
      await operator.fails(`${command} --point 1.1`, /MLD1030.*has lost.*--repair/s);
      await operator.fails(`${command} --point 1.2`, /has erased it.*--point 1\.3/s);
      await operator.fails(`${command} --point 9.1`, /the newest point in the bucket is 1\./);
    }
    const plan = await operator.ok("backup forget --damaged --dry-run");
    assert.match(plan, /"damaged history".*drops 1 whole recovery point \(1\.1\)/s);
    undo();
    await operator.ok("topic delete orders --yes");
    await operator.ok("backup forget --topic orders --yes");
    await operator.ok("topic create orders");
    for (const flags of ["--replace", "--as x --point 1.3"])
      await operator.fails(`topic restore orders ${flags}`, /MLD1030.*has erased the topic/);
  }));

test("a point that a command promises replaces lost descriptions, and a restore advises their repair", () =>
  withOperator({ configs: UNTIERED }, async (operator, _, backup) => {
    await backup.write("a");
    for (const kind of [".metadata", ".contents", ".part"]) {
      const { sequence } = await backup.next();
      for (const key of backup.keys(kind)) operator.damage(key, () => undefined);
      for (const command of ["topic restore orders --as x", "group restore billing"])
        await operator.fails(`${command} --point 1.${sequence}`, /MLD1021.*--repair/s);
      const [, undo] = /Z: moldau (.*)/.exec(await operator.ok("topic delete orders --yes"))!;
      await operator.ok(`${undo} --yes`);
      assert.deepEqual(await operator.values(), ["a"]);
    }
  }));

test("a plan says if a clock has shown the requested time twice", () =>
  withOperator({ configs: UNTIERED }, async (operator, tiered, backup) => {
    await backup.next();
    const earlyMs = await moment(tiered);
    await backup.next(6);
    const atMs = await moment(tiered);
    await backup.write("later");
    tiered.cluster.world.host("node-1").shiftWallClock(-INTERVAL_MS);
    await backup.next(4);
    await restoreAt(operator, atMs, /shown the requested time twice/);
    assert.equal(
      (await planRestore(backup.store, { atMs })).differences?.[0]?.kind,
      "time-inexact",
    );
    assert.deepEqual(await restoreAt(operator, earlyMs), []);
  }));
