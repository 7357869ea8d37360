/** The command line with each pair of: schemas, logins, share groups, transactions, three brokers. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Features, jobs, ORDER } from "../../console/pairs/features.fixture.ts";
import { commandsOf } from "./commands.fixture.ts";

test("schemas × logins: the login of the cluster counts at the registry if the properties say so", async () => {
  await using features = await Features.start({ schemas: true, logins: true });
  const { encode } = await features.register("orders-value", ORDER);
  const file = join(features.cluster.folder, "client.properties");
  writeFileSync(file, "basic.auth.credentials.source=SASL_INHERIT\n");
  const inherit = `--command-config ${file}`;
  const bob = commandsOf(features, { user: "bob", schemas: true });
  // The password is read only once.
  await bob.ok(`produce orders {"id":1} --password-file - ${inherit}`, "secret\n");
  assert.deepEqual(await bob.field(`consume orders -e ${inherit}`, "value"), [{ id: 1 }]);
  assert.equal(
    (await bob.run("schema list")).code,
    4,
    "a registry on another machine gets no password unasked",
  );
  const refused = await commandsOf(features, { user: "eve", schemas: true }).run(
    `produce orders {"id":2} ${inherit}`,
  );
  assert.equal(refused.code, 4);
  assert.match(refused.stderr, /nothing was written, because the schema registry/);
  assert.deepEqual(
    (await features.records()).map(({ value }) => value),
    [encode({ id: 1 })],
  );
});

test("schemas × share groups: the job at a share group's start offset is shown decoded", async () => {
  await using features = await Features.start({ schemas: true });
  await features.register("orders-value", ORDER);
  const { ok, field } = commandsOf(features, { schemas: true });
  await ok('produce orders {"id":1} {"id":2} {"id":3}');
  await (await features.accept(1)).close();
  const [start] = await field("lag mail --by partition", "committed");
  assert.match(
    await ok(`consume orders --from ${String(start)} -n 1 -o table`),
    /\{"id":2\} \(Avro v1\)\n$/,
  );
});

test("schemas × transactions: one record that does not fit leaves nothing of its transaction", async () => {
  await using features = await Features.start({ schemas: true });
  await features.register("orders-value", ORDER);
  const { run, ok, field } = commandsOf(features, { schemas: true });
  const refused = await run("produce orders --transactional-id import", '{"id":1}\n{"id":"x"}\n');
  assert.match(refused.stderr, /line 2.*id/);
  await ok("produce orders --transactional-id import", '{"id":3}\n');
  await features.eventually("it is committed", async () => (await features.records()).length > 0);
  assert.deepEqual(await field("consume orders -e", "value"), [{ id: 3 }]);
});

test("schemas × three brokers: schemas are used while the leader of _schemas is down", async () => {
  await using features = await Features.start({ schemas: true, brokers: 3 });
  await features.register("orders-value", ORDER);
  const { ok, field } = commandsOf(features, { schemas: true });
  const [described] = (await features.kafka.admin.describeTopic("_schemas")).partitions;
  await features.cluster.broker.faults.stop({ broker: described?.leader ?? 0 });
  await ok('produce orders {"id":1}');
  assert.deepEqual(await field("consume orders -e", "value"), [{ id: 1 }]);
  assert.deepEqual(await field("topic list", "topic"), ["orders"]);
});

test("logins × share groups: the lag of a group that the user may only list is unknown", async () => {
  await using features = await Features.start({ logins: true });
  await features.write(jobs(10));
  await (await features.accept(3)).close();
  await (await features.accept(1, "other")).close();
  const { run, ok, field } = commandsOf(features, { user: "eve" });
  assert.deepEqual(await field("lag", "lag"), [7, null]);
  assert.deepEqual(await field("group list", "lag"), [7, null]);
  assert.match(await ok("lag -o table"), /other .* unknown/);
  assert.equal((await run("group describe other")).code, 4);
  assert.equal((await run("group reset other --to earliest --yes")).code, 4);
  await ok("group reset mail --to earliest --yes");
  assert.deepEqual(await field("lag mail", "lag"), [10]);
});

test("logins × transactions: a transactional id needs its own right", async () => {
  await using features = await Features.start({ logins: true });
  const bob = commandsOf(features, { user: "bob" });
  assert.equal((await bob.run("produce orders one --transactional-id import")).code, 4);
  assert.deepEqual(await features.records(), []);
  await commandsOf(features, { user: "ada" }).ok("acl create bob producer txn:import");
  await bob.ok("produce orders two --transactional-id import");
  await features.begin(["open"], "of-ada");
  assert.deepEqual(await bob.field("txn list", "transactionalId"), ["import"]);
  assert.equal((await bob.run("txn describe of-ada")).code, 4);
  assert.deepEqual(await bob.field("consume orders --idle 1s", "value"), ["two"]);
});

test("logins × three brokers: what a user may not see is called unknown", async () => {
  await using features = await Features.start({ logins: true, brokers: 3 });
  await features.write(jobs(3));
  const { run, ok, field } = commandsOf(features, { user: "bob" });
  const described = await ok("topic describe orders -o table");
  assert.match(described, /3 replicas, offsets for 3 records, size unknown/);
  assert.match(described, /Its settings are unknown/);
  assert.deepEqual(await field("topic list", "sizeBytes"), [null]);
  assert.deepEqual(await field("broker list", "sizeBytes"), [null, null, null]);
  assert.match(
    await ok("cluster health -o table --no-strict"),
    /\? directories +not reported by brokers 1, 2, 3/,
  );
  for (const line of [
    "log-dirs",
    "config describe topic orders",
    "topic alter orders --unset retention.ms -y",
  ]) {
    assert.equal((await run(line)).code, 4, line);
  }
});

test("logins × three brokers: a user who may not see the quorum is told no active controller", async () => {
  await using features = await Features.start({ logins: true, brokers: 3 });
  const ada = commandsOf(features, { user: "ada" });
  assert.deepEqual(
    await ada.field("cluster describe", "controllerId"),
    await ada.field("quorum describe", "leaderId"),
  );
  const { ok, field } = commandsOf(features, { user: "bob" });
  assert.deepEqual(await field("cluster describe", "controllerId"), [null]);
  assert.deepEqual(await field("broker list", "controller"), [null, null, null]);
  assert.deepEqual(await field("cluster", "active"), [null, null, null]);
  for (const line of ["cluster", "cluster describe", "broker list"]) {
    assert.match(await ok(`${line} -o table`), /^.*CONTROLLER.*(\n.* unknown.*){3}/m, line);
  }
});

test("logins × three brokers: replicas of unknown size are not behind by a number of bytes", async () => {
  await using features = await Features.start({ logins: true, brokers: 3 });
  await features.write(jobs(3));
  await features.cluster.broker.faults.stop({ broker: 3 });
  for (const [user, behindBytes] of [
    ["bob", [null, null, null]],
    ["ada", [0, 0, null]],
  ] as const) {
    const { ok, field } = commandsOf(features, { user });
    await features.eventually(
      "its replicas are out of sync",
      async () => Number((await field("cluster", "outOfSync"))[2]) > 0,
    );
    assert.match(await ok("cluster -o table"), /\d behind$/m, user);
    assert.deepEqual((await field("cluster", "behindBytes")).slice(0, 3), behindBytes, user);
  }
});

test("share groups × transactions: aborted records and markers leave no lag", async () => {
  await using features = await Features.start();
  const { ok, field } = commandsOf(features);
  await (await features.begin(jobs(3), "aborted")).abort();
  await ok("produce orders one --transactional-id import");
  await ok("produce orders two");
  await (await features.accept(2, "mail", "read_committed")).close();
  await features.eventually(
    "there is no lag",
    async () => (await field("lag mail", "lag"))[0] === 0,
  );
  assert.match(await ok("group describe mail -o table"), /no lag.*share group/);
});

test("share groups × three brokers: lag and reset work without the first coordinator", async () => {
  await using features = await Features.start({ brokers: 3, partitions: 2 });
  await features.write(jobs(19));
  await (await features.accept(5)).close();
  // The group has no start offset in this partition.
  await features.kafka.producer().send("orders", { value: "job", partition: 1 });
  const { ok, field } = commandsOf(features);
  const [coordinator] = await field("group describe mail", "coordinatorId");
  await features.cluster.broker.faults.stop({ broker: Number(coordinator) });
  assert.deepEqual(await field("lag mail", "lag"), [15]);
  await ok("group reset mail -t orders:0 --shift 10 --yes");
  assert.deepEqual(await field("group describe mail", "lag"), [5]);
});

test("transactions × three brokers: a transaction works with a broker down, whose partitions are unknown and not empty", async () => {
  await using features = await Features.start({ brokers: 3 });
  const { run, ok, field } = commandsOf(features);
  await ok("topic create single --assign 3");
  await ok("produce single one --transactional-id import");
  await ok("consume single -g billing -n 1");
  await features.cluster.broker.faults.stop({ broker: 3 });
  await ok("produce orders two --transactional-id import");
  await features.eventually(
    "it is committed",
    async () => (await field("consume orders -e", "value")).length === 1,
  );
  assert.match(await ok("topic describe single -o table"), /records unknown, size unknown/);
  assert.deepEqual(await field("topic list single", "sizeBytes"), [null]);
  assert.match((await run("lag billing --timeout 2s")).stderr, /single-0: it has no leader/);
  assert.match(await ok("topic empty single --dry-run -o table"), /records {2}unknown → 0/);
  assert.notEqual((await run("topic empty single --yes --timeout 2s")).code, 0);
});
