/** Follows the remedies of the check `recovery` of `moldau cluster health`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Machines } from "./machines.fixture.ts";
import { jsonLines } from "./moldau.fixture.ts";

const COMMON = ["controller.quorum.voters=4@four:9093", "min.insync.replicas=1"];
const BROKER = [...COMMON, "process.roles=broker"];
const CONTROLLER = [...COMMON, "process.roles=controller"];
const FENCED_AFTER_MS = 12_000;

/** The status and the problems of the check, if it is shown. */
async function recoveryCheck(machines: Machines, ...flags: string[]): Promise<string> {
  const { stdout } = await machines.run(["cluster", "health", ...flags]);
  const found = jsonLines(stdout).find(({ check }) => check === "recovery");
  return found === undefined ? "" : `${String(found["status"])}: ${String(found["problems"])}`;
}

test("health names the awaited broker, and its command elects the most complete running replica", async () => {
  using machines = new Machines();
  await machines.start(4, ...CONTROLLER);
  await machines.startAll([1, 2, 3], ...BROKER);
  await machines.ok("topic create orders --assign 3,1,2");
  for (const id of [1, 2, 3]) {
    await machines.ok(`produce orders before-${id} --bootstrap three:9092`);
    machines.kill(id);
    await machines.pause(FENCED_AFTER_MS);
  }
  await machines.startAll([1, 2], ...BROKER);
  await machines.pause(1000);
  const text = await recoveryCheck(machines);
  assert.match(
    text,
    /^failed: .* wait for broker 3\. .*Broker 3 \(1 partition\) is not in service/,
  );
  assert.equal(
    await recoveryCheck(machines, "--bootstrap-controller", "four:9093"),
    text.replace("failed", "warning"),
  );
  await machines.ok(text.split("run: moldau ")[1]!);
  assert.equal(await machines.ok("consume orders -e -o raw"), "before-1\nbefore-2\n");
  assert.equal(await recoveryCheck(machines), "");
});

test("a partition that has waited for a while gets a leader as soon as its topic allows unclean elections", async () => {
  using machines = new Machines();
  await machines.start(4, ...CONTROLLER);
  await machines.startAll([1, 2], ...BROKER);
  await machines.ok("topic create orders --assign 2,1");
  machines.kill(1, 2);
  await machines.start(1, ...BROKER);
  await machines.pause(30_000);
  assert.match(await recoveryCheck(machines), /wait for broker 2/);
  await machines.ok(
    "kafka-configs --alter --topic orders --add-config unclean.leader.election.enable=true",
  );
  await machines.pause(1000);
  assert.equal(await recoveryCheck(machines), "");
  assert.match(machines.warnings.join("\n"), /orders-0 has the leader 1 .* may lose records/);
});

test("after a crash of all replicas, the log says that the most complete one leads", async () => {
  using machines = new Machines();
  await machines.start(4, ...CONTROLLER);
  await machines.startAll([1, 2], ...BROKER);
  await machines.ok("topic create orders --assign 2,1");
  machines.kill(1, 2);
  await machines.startAll([1, 2], ...BROKER);
  await machines.ok("cluster health --wait 1m");
  assert.match(machines.warnings.join("\n"), /orders-0 has the leader .* most complete log of all/);
  assert.doesNotMatch(machines.warnings.join("\n"), /may lose/);
});

for (const operation of ["Read", "All"]) {
  test(`health warns while the controller is denied ${operation} on one topic, which still recovers from a crash`, async () => {
    using machines = new Machines();
    const acls = [
      "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "allow.everyone.if.no.acl.found=true",
    ];
    await machines.start(4, ...CONTROLLER, ...acls);
    await machines.startAll([1, 2], ...BROKER, ...acls);
    await machines.ok("topic create allowed orders --assign 1,2");
    await machines.ok("produce orders kept");
    await machines.ok("kafka-acls --add --topic orders --allow-principal User:* --operation All");
    const denial = `--topic orders --deny-principal User:* --deny-host four --operation ${operation}`;
    await machines.ok(`kafka-acls --add ${denial}`);
    await machines.pause(20_000);
    assert.match(
      await recoveryCheck(machines),
      /^warning: .*cannot ask brokers 1, 2 .*may not read/,
    );

    machines.kill(1, 2);
    await machines.startAll([1, 2], ...BROKER, ...acls);
    assert.equal(await machines.ok("consume orders -n 1 -o raw"), "kept\n");

    await machines.ok(`kafka-acls --remove --force ${denial}`);
    await machines.pause(20_000);
    assert.equal(await recoveryCheck(machines), "");
  });
}
