import assert from "node:assert/strict";
import { test } from "node:test";
import { Observer } from "./observe.fixture.ts";
import { WORLDS } from "./worlds.fixture.ts";

test("a flag causes no warning if what it asks for holds", async () => {
  await using observer = new Observer(WORLDS.records);
  for (const line of [
    "count orders -X isolation.level=read_committed",
    "topic list --registry=",
    "replay orders --to-file - -o ndjson",
    "produce copy -f ndjson -k k --dry-run",
    "kafka-console-producer --topic copy --producer-property acks=1 --dry-run",
  ]) {
    const { code, stderr } = await observer.observe(line.split(" "), '{"value":"v"}\n');
    assert.equal(code, 0, line);
    assert.doesNotMatch(stderr, /warning/, line);
  }
});

test("--group beside --all-groups causes either a refusal or a warning", async () => {
  await using observer = new Observer(WORLDS.records);
  for (const tool of ["kafka-consumer-groups", "kafka-streams-groups"]) {
    const run = (action: string) =>
      observer.observe([tool, action, "--group", "billing", "--all-groups"], "");
    const { code, stderr } = await run("--delete");
    assert.equal(code, 2);
    assert.doesNotMatch(stderr, /warning/);
    assert.match((await run("--describe")).stderr, /--group has no effect with --all-groups/);
  }
});

test("as in Kafka's tool, --all-topics takes precedence over --topic in a reset", async () => {
  await using observer = new Observer(WORLDS.records);
  const line = "--reset-offsets --group billing --to-earliest --topic copy --all-topics --dry-run";
  const { stderr, facts } = await observer.observe(`kafka-consumer-groups ${line}`.split(" "), "");
  assert.match(facts.get("stdout") ?? "", /orders/);
  assert.match(stderr, /--topic has no effect with --all-topics/);
});

test("produce warns once if --key replaces the keys of ndjson lines", async () => {
  await using observer = new Observer(WORLDS.records);
  const line = "produce copy -f ndjson -l @/records.ndjson -k other";
  const { code, stderr } = await observer.observe(line.split(" "), "");
  assert.equal(code, 0);
  assert.equal(stderr.match(/--key replaces the keys/g)?.length, 1);
});

test("kafka-console-producer warns of the properties that it does not have", async () => {
  await using observer = new Observer(WORLDS.records);
  for (const name of ["partitioner.class", "transactional.id", "ack"]) {
    const line = `kafka-console-producer --topic copy --producer-property ${name}=0 --dry-run`;
    const { code, stderr } = await observer.observe(line.split(" "), "v\n");
    assert.equal(code, 0);
    assert.ok(stderr.includes(`${name} has no effect`), stderr);
  }
});

test("the remedies for tombstones and for edited values name commands that work", async () => {
  await using observer = new Observer(WORLDS.records);
  const refused = await observer.observe("produce copy a -k k --tombstone".split(" "), "");
  const [, flags = "", line = ""] = /use (.*) with a line "(.*)"/.exec(refused.stderr) ?? [];
  const { code } = await observer.observe(`produce copy ${flags}`.split(" "), `${line}\n`);
  assert.equal(code, 0);
  const edited = '{"value":{"n":2},"valueBase64":"AAAAAAEC","valueChecksum":"0"}\n';
  const { stderr } = await observer.observe("replay - copy --from-file".split(" "), edited);
  assert.match(stderr, /use moldau produce -f ndjson/);
});
