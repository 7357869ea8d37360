import assert from "node:assert/strict";
import { test } from "node:test";
import { jobs, withApplication } from "./application.fixture.ts";

test("the printed commands undo each change that destroys the records or offsets of a group", () =>
  withApplication(async (app, operator) => {
    await app.send(2);
    await operator.ok("consume jobs -g billing -e");
    await app.send(2);
    for (const mistake of [
      "topic delete jobs -y",
      "topic empty jobs -y",
      "record delete jobs --before 3 -y",
      "kafka-topics --delete --topic jobs",
      "group reset billing --to latest -t jobs -t totals -y",
      "group seek billing jobs:0=0 -y",
      "group delete-offsets billing jobs -y",
      "group delete billing -y",
      "kafka-consumer-groups --group billing --reset-offsets --all-topics --to-latest --execute",
      "kafka-consumer-groups --group billing --delete-offsets --topic jobs",
      "kafka-consumer-groups --group billing --delete",
    ]) {
      await app.undo(await operator.ok(mistake));
      assert.equal(await app.unread(), "23", mistake);
      assert.equal((await app.kafka.admin.groupOffsets("billing")).length, 1, mistake);
    }
  }));

test("a plan names the groups that it leaves out, whose offsets fit a restored topic but no re-created one", () =>
  withApplication(async (app, operator) => {
    await app.send(1);
    await operator.ok("consume jobs -g billing -e");
    await app.send(2);
    const [point] = /--point \S+/.exec(await operator.ok("group reset billing --to latest -y"))!;
    await operator.ok("consume jobs -g late -e");
    await operator.ok("topic delete jobs -y");
    await operator.ok("topic create jobs -p 1");
    await operator.ok("group seek new jobs:0=0 -y");
    await operator.fails(`group restore billing ${point} -y`, /offsets in jobs are left out/);
    const restore = `topic restore jobs ${point} --replace`;
    assert.match(
      await operator.ok(`${restore} --groups --dry-run`),
      /"billing" continues.*at least 2 offsets.*"late" had no offsets.*"new" loses/s,
    );
    assert.match(await operator.ok(`${restore} -y`), /"billing" does not get its offsets back/);
    await operator.ok(`group restore billing ${point} -y`);
    assert.equal(await app.unread(), "12");
  }));

test("a share group gets exactly its unfinished jobs back", () =>
  withApplication(async (app, operator) => {
    await app.kafka.admin.alterConfigs(
      { type: "group", name: "workers" },
      { "share.auto.offset.reset": "earliest", "share.delivery.count.limit": 10 },
    );
    await app.send(5);
    await app.work([1, 4]);
    for (const mistake of [
      "topic delete jobs",
      "group reset workers --to earliest",
      "group delete-offsets workers jobs",
      "group delete workers",
    ]) {
      await app.undo(await operator.ok(`${mistake} -y`));
      assert.deepEqual(await app.work([1, 4]), [1, 4], mistake);
    }
  }, 2));

test("running members of each kind of group neither skip nor repeat records", () =>
  withApplication(async (app, operator, tiered) => {
    await app.kafka.admin.alterConfigs(
      { type: "group", name: "workers" },
      { "share.auto.offset.reset": "earliest" },
    );
    const members = [
      app.kafka.consume(jobs, { group: "a", from: "earliest", groupProtocol: "classic" }),
      app.kafka.consume(jobs, { group: "b", from: "earliest", groupProtocol: "consumer" }),
      app.kafka.share(jobs, { group: "workers" }),
    ];
    const seen = members.map((): number[] => []);
    const loops = members.map(async (member, index) => {
      for await (const { value } of member) seen[index]!.push(value);
    });
    const process = async (job: number): Promise<void> => {
      await app.send(1);
      await tiered.until(`all have job ${job}`, () => seen.every((values) => values.includes(job)));
      await tiered.cluster.pause(6000);
    };
    await process(0);
    const printed = await operator.ok("topic delete jobs -y");
    await tiered.cluster.pause(10_000);
    // The members see the topic while the brokers cannot read their offsets.
    const undoing = app.undo(printed);
    await tiered.until("the restore has begun", () => operator.isRestoring("jobs"));
    const heal = tiered.bucket.plan({ operation: "get", times: Infinity });
    await tiered.cluster.pause(10_000);
    heal();
    await undoing;
    await process(1);
    await app.undo(await operator.ok("topic empty jobs -y"));
    await process(2);
    assert.deepEqual(
      seen,
      members.map(() => [0, 1, 2]),
    );
    await Promise.all([...members.map((member) => member.close()), ...loops]);
  }));

test("a stream program continues with its restored input and changelog", () =>
  withApplication(async (app, operator) => {
    await app.count(false);
    await app.undo(await operator.ok("topic delete jobs app-total-changelog -y"));
    await app.count(false);
  }));

test("a command says that it cannot make a point, and then advises no undo", () =>
  withApplication(async (_, operator, tiered) => {
    const heal = tiered.bucket.plan({ operation: "put", times: Infinity });
    const printed = await operator.ok("topic delete jobs -y");
    heal();
    assert.match(printed, /warning: No recovery point can be made first/);
    assert.doesNotMatch(printed, /you can bring/);
  }));

test("a group returns to a time between two points", () =>
  withApplication(async (app, operator, { cluster }) => {
    await app.send(3);
    await operator.ok("group seek billing jobs:0=1 -y");
    await cluster.pause(5000);
    const time = new Date(app.kafka.cluster.platform.clock.nowMs()).toISOString();
    await cluster.pause(5000);
    await app.kafka.admin.resetGroupOffsets("billing", "latest");
    await operator.fails("group restore billing --at 2099-01-01T00:00Z -y", /future/);
    await operator.ok(`group restore billing --at ${time} -y`);
    assert.equal(await app.unread(), "12");
  }));
