/** Runs the commands of docs/operate/broker.md, docs/security/authorization.md and docs/operate/restore.md that need only one node. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { markedBlock } from "../../scripts/docs/marked-blocks.ts";
import { Operator } from "./operator.fixture.ts";

const HOUR_MS = 3_600_000;
const ALONE = [
  "controller.quorum.voters=1@one:9093",
  "default.replication.factor=1",
  "offsets.topic.num.partitions=1",
];

/** The input for `produce -f ndjson` of a record with a timestamp so many hours from now. */
function recordAt(operator: Operator, hours: number, key: string): { input: string } {
  const timestamp = Math.round(operator.time.nowMs()) + hours * HOUR_MS;
  return { input: JSON.stringify({ key, value: "x", timestamp }) };
}

test("retention deletes records that are older than a day, unless its first run is delayed", async () => {
  using operator = new Operator();
  await operator.start(1, ...ALONE, "log.initial.task.delay.ms=86400000");
  await operator.ok("topic create orders -p 1");
  await operator.follow("retention");
  await operator.ok("produce orders -f ndjson", recordAt(operator, -23.99, "old"));
  await operator.ok("produce orders -f ndjson", recordAt(operator, -22, "young"));
  const keys = () => operator.ok("consume orders -e -t %k");
  await operator.pause(360_000);
  assert.equal(await keys(), "old\nyoung\n");
  await operator.start(1, ...ALONE);
  await operator.pause(60_000);
  assert.equal(await keys(), "young\n");
});

test("compaction leaves the newest record of each key at its offset", async () => {
  using operator = new Operator();
  await operator.start(1, ...ALONE);
  await operator.follow("compaction");
  await operator.pause(1000);
  await operator.ok("produce prices -f ndjson", recordAt(operator, 1, "rice"));
  await operator.pause(60_000);
  const records = await operator.lines("consume prices -e");
  assert.deepEqual(
    records.map(({ offset, key, value }) => [offset, key, value]),
    [
      [1, "tea", "3.50"],
      [3, "milk", null],
      [4, "rice", "x"],
    ],
  );
});

test("a topic that is copied to a file and back has the same records in the same partitions", async () => {
  using operator = new Operator();
  await operator.start(1, ...ALONE);
  await operator.ok("topic create orders -p 3");
  await operator.ok("produce orders -p 2 -K : -H trace=1", { input: "ada:1\nbob:2\neve:3\n" });
  await operator.follow("export-topic");
  const read = (topic: string) => operator.ok(`consume ${topic} -e -t %p,%k,%v,%h,%T`);
  assert.match(await read("orders"), /^2,ada,1,trace/);
  assert.equal(await read("orders-restored"), await read("orders"));
});

test("the ACLs give ada her topics and no others, and the quotas are stored", async () => {
  using operator = new Operator();
  await operator.start(
    1,
    ...ALONE,
    ...`${markedBlock("authorizer-settings")};User:ANONYMOUS`.split("\n"),
    "listeners=PLAINTEXT://one:9092,CONTROLLER://one:9093,SASL_PLAINTEXT://one:9094",
    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
    "sasl.enabled.mechanisms=SCRAM-SHA-512",
  );
  await operator.ok(
    "kafka-configs --alter --user ada --add-config SCRAM-SHA-512=[password=secret]",
  );
  await operator.ok("topic create orders ada-notes -p 1");
  await operator.follow("acls");
  const login = "-b one:9094 --user ada -X sasl.password=secret";
  for (const [line, code] of [
    ["consume orders -e -g billing", 0],
    ["produce ada-notes hello", 0],
    ["consume orders -e -g other", 4],
    ["produce orders hello", 4],
  ] as const) {
    const outcome = await operator.run(`${line} ${login}`);
    assert.equal(outcome.code, code, `${line}: ${outcome.stderr}`);
  }

  await operator.follow("quotas");
  const quotas = await operator.ok("quota list");
  for (const quota of [
    /ada.*10485760/,
    /request_percentage\D+50/,
    /connection_creation_rate\D+20/,
  ]) {
    assert.match(quotas, quota);
  }
});
