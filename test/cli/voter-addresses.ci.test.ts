/** A dynamic voter restarts with another address in `advertised.listeners`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { HOSTS } from "../docs/recipes.fixture.ts";
import { DYNAMIC, Machines, STATIC } from "./machines.fixture.ts";

const HEALTH = "cluster health -o table";

function advertising(id: number, address: string): string {
  return `advertised.listeners=PLAINTEXT://${HOSTS[id]}:9092,CONTROLLER://${address}`;
}

function listeningAt(id: number, port: number): string {
  return `listeners=PLAINTEXT://${HOSTS[id]}:9092,CONTROLLER://${HOSTS[id]}:${port}`;
}

async function restart(machines: Machines, id: number, ...settings: string[]): Promise<void> {
  await machines.nodes.get(id)!.close();
  await machines.start(id, ...settings);
}

/** The addresses in the voter set of node 1. */
function stored(machines: Machines): string {
  const { voters } = machines.nodes.get(1)!.state.roles.quorum.driver.voters;
  return voters.map(({ endpoints: [first] }) => `${first?.host}:${first?.port}`).join(" ");
}

test("wrong addresses are refused and reported, so the right files heal the cluster after a crash", async () => {
  using machines = new Machines();
  await machines.startDynamic();
  // Nothing listens at the first address, and another controller at the second.
  for (const [id, address] of [
    [2, "two:9099"],
    [3, "one:9093"],
  ] as const) {
    await restart(machines, id, DYNAMIC, advertising(id, address));
    const { code, stdout } = await machines.run(`${HEALTH} --wait 6s`);
    assert.equal(code, 1);
    assert.match(stdout, new RegExp(`It advertises ${address}, `));
    const warning = `not accepted the address ${address} .* correct advertised.listeners`;
    assert.match(machines.warnings.join("\n"), new RegExp(warning));
  }
  assert.equal(stored(machines), "one:9093 two:9093 three:9093");
  assert.match(await machines.ok(`${HEALTH} --no-strict`), /! quorum/);
  assert.match((await machines.run(`${HEALTH} --strict`)).stdout, /checks fail: quorum\.\n$/);
  const direct = await machines.run(`${HEALTH} --strict --bootstrap-controller one:9093`);
  assert.match(direct.stdout, /address of controller 2 is not accepted/);

  machines.kill(2, 3);
  await machines.pause(1000);
  machines.kill(1);
  await machines.startAll([1, 2, 3], DYNAMIC);
  await machines.ok(`${HEALTH} --strict --wait 30s`);
});

test("new addresses are stored for followers and for the leader", async () => {
  using machines = new Machines();
  await machines.start(1, "controller.quorum.bootstrap.servers=one:9093");
  await restart(machines, 1, "controller.quorum.bootstrap.servers=one:9095", listeningAt(1, 9095));
  await machines.until("the only voter has moved", () => stored(machines) === "one:9095");
  const servers = "controller.quorum.bootstrap.servers=one:9095,one:9096";
  await machines.startAll([2, 3], servers);
  await machines.ok("quorum add 2@two:9093 3@three:9093");
  await restart(machines, 2, servers, listeningAt(2, 9095));
  await machines.ok(`${HEALTH} --strict --wait 30s`);
  assert.equal(stored(machines), "one:9095 two:9095 three:9093");

  // With the longest log, node 1 is the only one that can be elected by the two.
  machines.kill(2, 3);
  await machines.pause(1000);
  machines.kill(1);
  await Promise.all([machines.start(1, servers, listeningAt(1, 9096)), machines.start(3, servers)]);
  await machines.until("the leader has moved", () => stored(machines).startsWith("one:9096"));
  assert.equal(machines.nodes.get(1)!.quorum.isLeader, true);
  assert.doesNotMatch(machines.warnings.join("\n"), /not accepted/);
});

test("a static quorum with a wrong advertised address does not become dynamic", async () => {
  using machines = new Machines();
  const wrong = advertising(3, "three:9099");
  await Promise.all([machines.startAll([1, 2], STATIC), machines.start(3, STATIC, wrong)]);
  await machines.ok(`${HEALTH} --strict --wait 30s`);
  await machines.pause(5000);
  const upgrade = "kafka-features upgrade --feature kraft.version=1";
  const { stdout, stderr } = await machines.run(upgrade);
  assert.match(stdout + stderr, /voter 3 does not answer at three:9099/);
  await restart(machines, 3, STATIC);
  await machines.pause(5000);
  await machines.ok(upgrade);
  assert.equal(stored(machines), "one:9093 two:9093 three:9093");
});
