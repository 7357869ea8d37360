/** Runs the commands of docs/operate/restore.md for several machines. The others are in test/real-time/cli/restore.release.test.ts. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { jsonLines } from "../cli/moldau.fixture.ts";
import { Operator } from "./operator.fixture.ts";

const BUCKET = "s3://logs/shop";
const SETTINGS = [
  `rsm.config.tier=${BUCKET}`,
  "rsm.config.backup.interval.ms=4000",
  "rlmm.config.remote.log.metadata.topic.num.partitions=1",
  "offsets.topic.num.partitions=1",
  "transaction.state.log.num.partitions=1",
];

async function loseCluster(operator: Operator): Promise<void> {
  const writtenMs = operator.time.nowMs();
  await operator.until("a point has all records", async () => {
    const [row] = jsonLines((await operator.run(`restore ${BUCKET} --dry-run`)).stdout);
    return Date.parse(String(row?.["upTo"])) > writtenMs;
  });
  operator.loseDisks(1, 2, 3);
  operator.clusterId = undefined;
}

test("a cluster is restored with a static quorum, then with a dynamic one, and then as one node", async () => {
  using operator = new Operator(...SETTINGS);
  const goOn = async (value: string): Promise<void> => {
    await operator.ok(`produce orders ${value} --transactional-id shop`);
    assert.equal(await operator.ok("consume orders -n 1 -o raw -g billing"), `${value}\n`);
  };
  await operator.follow("start-cluster");
  await operator.ok("topic create orders -p 1 -c min.insync.replicas=2");
  await goOn("first");

  await loseCluster(operator);
  await operator.follow("restore-machines");
  await goOn("static");

  await loseCluster(operator);
  operator.quorum = "dynamic";
  await operator.follow("restore-dynamic");
  assert.deepEqual(
    (await operator.lines("cluster")).map(({ voter }) => voter),
    ["in-sync", "in-sync", "in-sync"],
  );
  await goOn("dynamic");

  await loseCluster(operator);
  const alone = [...SETTINGS, "controller.quorum.voters=1@one:9093"];
  await operator.ok(
    ["restore", BUCKET, ...operator.settingsOf(1, alone).map((one) => `--set=${one}`)],
    { on: 1 },
  );
  await operator.start(1, ...alone);
  await goOn("alone");
  assert.equal(await operator.ok("consume orders -e -o raw"), "first\nstatic\ndynamic\nalone\n");
});
