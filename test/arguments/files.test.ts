import assert from "node:assert/strict";
import { test } from "node:test";
import { Observer } from "./observe.fixture.ts";
import { WORLDS } from "./worlds.fixture.ts";

test("record delete refuses a file with other partitions than its arguments, and warns of a placeholder", async () => {
  await using observer = new Observer(WORLDS.records);
  const run = (named: string) =>
    observer.observe(`record delete ${named} --offset-json-file @/offsets.json -y`.split(" "), "");
  for (const named of ["copy", "orders:1"]) {
    const { code, stderr, facts } = await run(named);
    assert.deepEqual([code, facts.get("state")], [2, ""]);
    assert.match(stderr, /has orders:0, which the arguments do not name/);
  }
  const { code, stderr, facts } = await run("none");
  assert.equal(code, 0);
  assert.match(stderr, /warning: none has no effect with --offset-json-file/);
  assert.match(facts.get("state") ?? "", /orders-0 2\.\./);
});

test("group reset takes only the partitions of --topic from a file", async () => {
  await using observer = new Observer(WORLDS.records);
  const line = "group reset billing --from-file @/offsets.csv --topic copy -y -o id";
  const { facts } = await observer.observe(line.split(" "), "");
  assert.match(facts.get("stdout") ?? "", /copy/);
  assert.doesNotMatch(facts.get("stdout") ?? "", /orders/);
});
