/** As `confirmations.test.ts`, for the commands that delete the state of a stream program or restore a group. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { commandsOf } from "../cli/pairs/commands.fixture.ts";
import { StreamsMember } from "../client/streams-member.fixture.ts";
import { Features, jobs } from "../console/pairs/features.fixture.ts";
import { Shop } from "../streams/programs/shop.fixture.ts";

const CHANGELOG = "app-counts-changelog";
const REFUSED = /showed no loss of records/;

/** Lets the cluster change while a command waits for its confirmation. Returns all output. */
async function confirm(
  features: Features,
  line: string,
  beforeAnswer: () => Promise<unknown>,
): Promise<string> {
  const { stdout, stderr } = await commandsOf(features, { beforeAnswer }).run(line, "y\n");
  return stderr + stdout;
}

function commit({ kafka }: Features, group: string, topic: string, offset: number) {
  return kafka.admin.alterGroupOffsets(group, [{ topic, partition: 0, offset }]);
}

/** The stopped streams group `app` has processed all ten orders, and has no state. */
async function withStreamsGroup(): Promise<Features> {
  const features = await Features.start();
  const { kafka } = features;
  await features.write(jobs(10));
  await kafka.admin.createTopic({ name: CHANGELOG, partitions: 1 });
  await (await StreamsMember.join(kafka, "app", "orders", undefined, [CHANGELOG])).leave();
  await commit(features, "app", "orders", 10);
  return features;
}

for (const line of ["streams delete app", "streams reset app --to current"]) {
  test(`${line} keeps a state that was shown as empty, and counts one that has grown`, async () => {
    await using features = await withStreamsGroup();
    const store = () => features.kafka.producer().send(CHANGELOG, { key: "a", value: "4" });
    assert.match(await confirm(features, line, store), REFUSED);
    assert.equal((await features.records(CHANGELOG)).length, 1);
    assert.match(await confirm(features, line, store), /lose its state in 2 records[^]*"done"/);
  });
}

for (const line of ["streams delete shop", "streams reset shop --to current"]) {
  test(`${line} keeps the first state of a program that has run since the plan`, async () => {
    await using features = await Features.start();
    const shop = new Shop(features.cluster);
    await (await shop.start("a")).close();
    const sell = async (): Promise<void> => {
      await using running = await shop.start("a");
      await shop.sell(["tea"]);
      await shop.until("it is counted", () => running.get(shop.tables.counts, "tea"));
    };
    assert.match(await confirm(features, line, sell), REFUSED);
    assert.equal((await features.records("shop-counts-changelog")).length, 1);
  });
}

test("a streams group that was shown to skip nothing stays if it has a lag now", async () => {
  await using features = await withStreamsGroup();
  const write = () => features.write(jobs(7));
  assert.match(await confirm(features, "streams delete app", write), REFUSED);
});

test("the reset of a streams group reports the offset that was shown, and not the new end", async () => {
  await using features = await withStreamsGroup();
  await commit(features, "app", "orders", 4);
  const write = () => features.write(jobs(7));
  const output = await confirm(features, "streams reset app --to latest", write);
  assert.match(output, /"before":"4","after":"10"/);
  assert.doesNotMatch(output, /skip 13 records/);
});

test("the restore of a group keeps an offset whose deletion was shown to skip nothing", async () => {
  await using features = await Features.start({ tier: true, partitions: 2 });
  const { admin } = features.kafka;
  await admin.alterGroupOffsets("billing", [{ topic: "orders", partition: 1, offset: 0 }]);
  const { stderr } = await commandsOf(features).run("group seek billing orders:0=0 -y");
  const line = /group restore .*/.exec(stderr)?.[0] ?? assert.fail(stderr);
  const write = () => features.kafka.producer().send("orders", { partition: 0, value: "new" });
  assert.match(await confirm(features, line, write), REFUSED);
  assert.equal((await admin.groupOffsets("billing")).length, 2);
  assert.match(await confirm(features, line, write), /will skip 2 records[^]*"done"/);
});
