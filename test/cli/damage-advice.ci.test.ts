/** What lists and blocked clients say about a damaged topic. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { connect } from "../../src/libraries/client/connect.ts";
import { KafkaError } from "../../src/libraries/client/errors/errors.ts";
import { createLogger } from "../../src/libraries/client/diagnostics/logger.ts";
import { ALONE, fill, flip, health, values } from "./damage.fixture.ts";
import { Machines } from "./machines.fixture.ts";

const DELETE = /`moldau topic delete orders`/;
const ANY_LOSS = /topic delete|accept-loss/;
const SINGLE = [
  ...ALONE,
  "offsets.topic.num.partitions=1",
  "share.coordinator.state.topic.num.partitions=1",
  "rlmm.config.remote.log.metadata.topic.num.partitions=1",
];

async function loseFolder(machines: Machines): Promise<void> {
  await machines.nodes.get(1)!.close();
  machines.diskOf(1).removeTree("/data/orders-0");
}

/** The one warning of each kind of client, the producer's remedy, and the stderr of both commands. */
async function adviceOfClients(machines: Machines): Promise<string[]> {
  const lines: string[] = [];
  const logger = createLogger({ level: "warn", sink: (line) => void lines.push(line) });
  await using kafka = await connect("one:9092", { platform: machines.platformOf(0), logger });
  await using consumer = kafka.consume("orders");
  await machines.ok("config set group workers share.auto.offset.reset=earliest");
  await using worker = kafka.share("orders", { group: "workers" });
  void worker.forEach(() => undefined);
  const sending = kafka.producer({ deliveryTimeoutMs: 10_000 }).send("orders", { value: "new" });
  const [error] = await Promise.all([
    sending.catch((thrown: unknown) => thrown),
    consumer.poll(10_000),
  ]);
  assert.ok(error instanceof KafkaError);
  assert.equal(lines.length, 3, lines.join(""));
  const produced = await machines.run("produce orders new --timeout 2s");
  const consumed = await machines.run("consume orders -e --timeout 1s --idle 2s");
  assert.equal(consumed.code, 0);
  return [
    ...lines,
    error.remedy ?? "",
    produced.stderr.trim().split("\n").at(-1)!,
    consumed.stderr,
  ];
}

test("a deleted folder is listed as damage, and every client names the deletion that ends it", async () => {
  using machines = new Machines();
  await machines.start(1, ...SINGLE);
  await fill(machines);
  await machines.ok("topic create sound -p 1");
  await machines.ok("produce sound kept");
  await loseFolder(machines);
  await machines.start(1, ...SINGLE);
  assert.match(await machines.ok("topic list -o table"), /orders .* 1 damaged\nsound .* ok\n/);
  assert.equal(await machines.ok("topic list --unhealthy -o id"), "orders\n");
  for (const command of ["topic list", "topic describe orders"]) {
    const csv = await machines.run(`${command} -o csv`);
    assert.match(csv.stdout, /^.*,(leaderless|configsError)\r\n/);
    assert.match(csv.stderr, /^warning: .*orders.* is damaged/);
  }
  const described = await machines.run("topic describe orders -o table");
  assert.match(described.stdout, /DAMAGED ON\n.* 1\n/);
  const finite = await machines.run("consume orders sound -e -o raw --timeout 3s");
  assert.deepEqual([finite.code, finite.stdout], [1, "kept\n"]);
  assert.match(finite.stderr, /orders-0 is damaged at offset 0.*topic delete/s);
  for (const text of [
    described.stderr,
    await health(machines),
    ...(await adviceOfClients(machines)),
  ]) {
    assert.match(text, DELETE);
    assert.doesNotMatch(text, /stray/);
  }
  machines.diskOf(1).makeDirectory(`/data/orders-0.${"0".repeat(32)}-stray`);
  await machines.run("consume orders --from earliest --idle 70s");
  assert.match(await health(machines), /for example in \/data\/orders-0\.\*-stray/);
  assert.doesNotMatch((await machines.run("cluster health")).stdout, /Correct the producer/);
  await machines.ok("topic delete orders --yes");
  await fill(machines);
  await machines.ok("cluster health --no-strict");
});

test("no client is advised to give records up while the bucket may have them", async () => {
  using machines = new Machines();
  const settings = [...SINGLE, "rsm.config.tier=s3://bucket/shop"];
  await machines.start(1, ...settings);
  await fill(machines);
  await machines.ok("backup now");
  await loseFolder(machines);
  machines.bucket.plan({ operation: "get", times: Infinity });
  await machines.start(1, ...settings);
  const reading = machines.ok("consume orders -e -o raw --timeout 2s");
  for (const text of await adviceOfClients(machines)) {
    assert.match(text, /state of the repair/);
    assert.doesNotMatch(text, ANY_LOSS);
  }
  assert.doesNotMatch(await health(machines), DELETE);
  machines.bucket.heal();
  assert.equal(await reading, "first\nsecond\nthird\nfourth\n");
});

test("no client is advised to give records up while another replica may have them", async () => {
  using machines = new Machines();
  const follower = [...SINGLE, "process.roles=broker"];
  await machines.start(1, ...SINGLE, "default.replication.factor=2");
  await machines.start(2, ...follower);
  await fill(machines);
  await machines.nodes.get(2)!.close();
  flip(machines, 1, "second");
  await machines.run("cluster scrub --broker 1");
  const { stderr } = await machines.run("consume orders --from earliest --idle 2s");
  assert.match(stderr, /state of the repair/);
  assert.doesNotMatch(stderr, ANY_LOSS);
  assert.doesNotMatch(await health(machines), DELETE);
  await machines.start(2, ...follower);
  assert.equal(await values(machines), "0:first 1:second 2:third 3:fourth");
});
