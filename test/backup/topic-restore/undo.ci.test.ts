import assert from "node:assert/strict";
import { test } from "node:test";
import { jobs, withApplication } from "./application.fixture.ts";
import { SimHttp } from "../../../src/common/platform/simulated/http.ts";
import { startTestRegistry } from "../../registry/registry.fixture.ts";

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
      /"billing" continues.*at least 2 offsets.*"late" has no saved offsets.*"new" loses/s,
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
    assert.match(
      await app.undo(await operator.ok("topic delete jobs app-total-changelog -y")),
      /program app .* may refuse to start/,
    );
    await app.count(false);
  }));

test("without a point, a command needs --allow-no-undo, and then advises no undo", () =>
  withApplication(async (_, operator, tiered) => {
    await operator.ok("produce jobs last");
    const heal = tiered.bucket.plan({ operation: "put", times: Infinity });
    for (const line of [
      "topic delete jobs",
      "topic empty jobs",
      "record delete jobs --before latest",
      "topic alter jobs -c retention.ms=500000",
      "config set broker default log.retention.bytes=300000",
    ])
      await operator.fails(`${line} -y`, /Nothing was changed.*pass --allow-no-undo/s);
    const printed = await operator.ok("topic delete jobs -y --allow-no-undo");
    heal();
    assert.match(printed, /warning: No recovery point can be made first/);
    assert.doesNotMatch(printed, /you can bring/);
  }));

test("a change right after a crash waits until the broker may write to the bucket again", () =>
  withApplication(async (app, operator, tiered) => {
    await app.send(2);
    await operator.ok("backup now");
    tiered.cluster.kill(tiered.node());
    await tiered.start();
    await app.undo(await operator.ok("topic delete jobs -y"));
    assert.equal((await operator.values("jobs")).length, 2);
  }));

test("a change of settings makes a point first if it can delete records", () =>
  withApplication(async (_, operator) => {
    for (const line of [
      "config set broker default log.retention.bytes=300000 -y",
      "kafka-configs --alter --broker 1 --add-config log.retention.bytes=200000",
      "topic alter jobs -c retention.ms=500000 -y",
      "config set topic jobs retention.bytes=100000 -y",
      "kafka-configs --alter --topic jobs --add-config retention.ms=400000",
    ])
      assert.match(await operator.ok(line), /moldau topic restore jobs --point/, line);
    assert.doesNotMatch(await operator.ok("topic alter jobs -c retention.ms=-1"), /restore/);
  }));

test("a permanently deleted schema returns with the printed command, unless the command has said that it makes no point", () =>
  withApplication(async (app, operator, tiered) => {
    const http = new SimHttp(tiered.cluster.world.clock);
    const registry = await startTestRegistry("node-1:9092", operator.platform(http));
    await registry.call("POST", "/subjects/a/versions", { schema: '"int"' });
    const remove = (flags: string): Promise<string> =>
      operator.ok(`schema delete a --registry ${registry.url} ${flags}`, {
        platform: operator.platform(http),
      });
    await remove("-y");
    await app.undo(await remove("--permanent -y"));
    await tiered.cluster.pause(10_000);
    assert.match(
      await remove("--permanent -y -b node-1:1"),
      /"done".*No recovery point is made first/s,
    );
    await registry.close();
  }));

test("a plan names the program that writes to the topic, and a reset knows that its input was restored", () =>
  withApplication(async (app, operator) => {
    await app.count(false);
    const [point] = /--point \S+/.exec(await operator.ok("topic delete orders -y"))!;
    await app.count(false);
    const flags = `${point} --groups --replace -y`;
    assert.match(await operator.ok(`topic restore totals ${flags}`), /app writes to totals/);
    assert.doesNotMatch(await operator.ok(`topic restore jobs ${flags}`), /writes? to jobs/);
    await operator.fails("topic restore jobs --groups", /moldau group restore/);
    assert.match(
      await operator.ok("streams reset app --to earliest --dry-run"),
      /jobs was restored, and lacks 1 processed offset/,
    );
  }));
