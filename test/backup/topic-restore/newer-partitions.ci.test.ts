/** `topic keep-newer` decides for each partition by its own offsets. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { UNTIERED } from "../points/backed-up-cluster.fixture.ts";
import { makePoint, withOperator, type Operator } from "./operator.fixture.ts";

const KEEP = "topic keep-newer orders --yes -o table";

/** Each letter is a record. Small letters go to partition 0, and capitals to partition 1. */
async function write(operator: Operator, letters: string): Promise<void> {
  await using kafka = await operator.connect();
  await kafka.producer().sendAll(
    "orders",
    Array.from(letters, (value) => ({ value, partition: /[a-z]/.test(value) ? 0 : 1 })),
  );
}

test("a record returns if any group has not passed it in its partition, unless any partition was cleaned", () =>
  withOperator({ configs: UNTIERED }, async (operator) => {
    await operator.ok("topic alter orders --partitions 2 --yes");
    await write(operator, "abA");
    const restore = await makePoint(operator);
    await write(operator, "cdeBCD");
    await operator.ok("group seek billing orders:0=5 orders:1=2 --yes");
    await operator.ok("group seek shipping orders:0=4 orders:1=3 --yes");
    await operator.ok(restore);
    await operator.ok(`${KEEP} --group=billing`);
    assert.equal((await operator.values()).join(""), "abACD");
    await operator.ok("record delete orders:0 --before 2 --yes");
    assert.match(await operator.ok(KEEP), /"billing" has passed 1 of the 1 record before/);
    assert.equal((await operator.values()).join(""), "eACD");
    await operator.ok("record delete orders:1 --before 2 --yes");
    await operator.fails(`${KEEP} --all`, /may have lost records since its restore/);
  }));

test("after a second restore to an earlier point, the records that both replaced topics had return once", () =>
  withOperator({ configs: UNTIERED }, async (operator) => {
    await operator.ok("topic alter orders --partitions 2 --yes");
    await write(operator, "aAB");
    const earlier = await makePoint(operator);
    await write(operator, "bcdC");
    const later = await makePoint(operator);
    await write(operator, "eDE");
    await operator.ok(later);
    await write(operator, "fF");
    await operator.ok(`${KEEP} --all -p 1`);
    await operator.ok(earlier);
    assert.match(await operator.ok(`${KEEP} --all --dry-run`), /records +\+9\b/);
    await operator.ok(`${KEEP} --all`);
    assert.equal((await operator.values()).join(""), "abcdefABCDEF");
  }));

test("a topic with the state of the registry or of a stream program is refused, but not one with a similar name", () =>
  withOperator({ configs: UNTIERED }, async (operator) => {
    await using kafka = await operator.connect();
    const withState = [
      "_schemas",
      "app-manifest",
      "app-status",
      "app-sum-changelog",
      "app-moved-repartition",
    ];
    const others = ["app-results", "app-changelog-copy", "apple-changelog"];
    await kafka.admin.createTopics(
      [...withState, ...others].map((name) => ({ name, partitions: 1 })),
    );
    for (const name of withState)
      await operator.fails(`topic keep-newer ${name} --yes`, /holds the state of/);
    for (const name of others)
      await operator.fails(`topic keep-newer ${name} --yes`, /has not replaced another topic/);
  }));

test("a second selection does not count the records of the first as left out, and warns only where they overtook others", () =>
  withOperator({ configs: UNTIERED }, async (operator) => {
    await operator.ok("topic alter orders --partitions 2 --yes");
    await write(operator, "aA");
    const restore = await makePoint(operator);
    await write(operator, "bcdXYZ");
    await operator.ok(restore);
    await operator.ok(`${KEEP} --all --grep ^[cX]$`);
    const output = await operator.ok(`${KEEP} --all --grep ^[bY]$`);
    assert.match(output, /The selection leaves out 2 newer records/);
    assert.match(output, /An earlier run has left out 1 of the 2 records/);
    assert.equal((await operator.values()).join(""), "acbAXY");
  }));
