/** A dry run says so if the members of a group make the real run fail, and only then. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { commandsOf } from "../cli/pairs/commands.fixture.ts";
import { StreamsMember } from "../client/streams-member.fixture.ts";
import { Features } from "../console/pairs/features.fixture.ts";
import { Shop } from "../streams/programs/shop.fixture.ts";

const REFUSED = /has 1 member, so (.*) is refused until you stop its consumers/;

/** Runs the command both ways. `refused` is the part of the change that the warning must name. */
async function check(features: Features, line: string, refused?: string): Promise<void> {
  const { run } = commandsOf(features);
  const [dry, real] = [await run(`${line} --dry-run`), await run(`${line} --yes`)];
  assert.deepEqual(
    { line, code: dry.code, refused: REFUSED.exec(dry.stderr)?.[1], fails: real.code !== 0 },
    { line, code: 0, refused, fails: refused !== undefined },
  );
}

/** Gives the group `billing` offsets in `orders`, `old` and `older`. */
async function commit({ kafka: { admin } }: Features): Promise<void> {
  await admin.createTopics([{ name: "old" }, { name: "older" }]);
  const offsets = ["orders", "old", "older"].map((topic) => ({ topic, partition: 0, offset: 0 }));
  await admin.alterGroupOffsets("billing", offsets);
}

async function checkDeletions(features: Features): Promise<void> {
  await check(features, "group delete billing", "this change");
  await check(features, "group delete-offsets billing orders", "this change");
  await check(features, "group delete-offsets billing old");
  await check(features, "group delete-offsets billing orders older", "the deletion for orders");
}

for (const groupProtocol of ["classic", "consumer"] as const) {
  test(`a deletion of offsets warns only of the topics that a member reads (${groupProtocol})`, async () => {
    await using features = await Features.start();
    await commit(features);
    await using member = features.kafka.consume(/^orders$/, { group: "billing", groupProtocol });
    await member.ready();
    await checkDeletions(features);
  });
}

test("a deletion of offsets warns only of the topics that a streams group reads", async () => {
  await using features = await Features.start();
  await commit(features);
  const member = await StreamsMember.join(features.kafka, "billing", "orders");
  await checkDeletions(features);
  await check(features, "streams reset billing --to earliest", "this change");
  await check(features, "streams delete billing", "this change");
  await member.leave();
  await check(features, "group delete-offsets billing orders");
});

test("a deletion of offsets warns of the members of a share group", async () => {
  await using features = await Features.start();
  await features.write(["a"]);
  const member = await features.accept(1);
  await check(features, "group delete-offsets mail orders", "this change");
  await member.close();
  await check(features, "group delete-offsets mail orders");
});

test("a reset and a deletion of a stream program warn while it runs", async () => {
  await using features = await Features.start();
  const shop = new Shop(features.cluster);
  const running = await shop.start("a");
  await shop.sell(["tea"]);
  await shop.until("it has counted", () => running.get(shop.tables.counts, "tea"));
  const lines = ["streams reset shop --to earliest", "streams delete shop"];
  for (const line of lines) await check(features, line, "this change");
  await running.close();
  for (const line of lines) await check(features, line);
});
