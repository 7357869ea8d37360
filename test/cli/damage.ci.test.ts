/** Follows the remedies of docs/operate/damage.md and of the check `damage`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { acceptLoss } from "../../src/client/admin/damage.ts";
import { connect } from "../../src/client/connect.ts";
import { ApiKey } from "../../src/protocol/apis.ts";
import { followRecipe } from "../docs/recipes.fixture.ts";
import { Machines, STATIC } from "./machines.fixture.ts";
import { jsonLines } from "./moldau.fixture.ts";

const ALONE = [
  "controller.quorum.voters=1@one:9093",
  "default.replication.factor=1",
  "min.insync.replicas=1",
];
const SEGMENT = "/data/orders-0/00000000000000000000.log";
const ACCEPT = "topic accept-loss orders --partition 0";

async function fill(machines: Machines): Promise<void> {
  await machines.ok("topic create orders -p 1 -c flush.messages=1");
  for (const value of ["first", "second", "third", "fourth"])
    await machines.ok(`produce orders ${value}`);
}

function flip(machines: Machines, id: number, text: string, path = SEGMENT): void {
  const disk = machines.diskOf(id);
  disk.flipBits(path, disk.readWritten(path).indexOf(text), 1);
}

async function values(machines: Machines): Promise<string> {
  const records = await machines.lines("consume orders --from earliest -e -o ndjson");
  return records.map(({ offset, value }) => `${String(offset)}:${String(value)}`).join(" ");
}

async function health(machines: Machines, ...flags: string[]): Promise<string> {
  const checks = jsonLines((await machines.run(["cluster", "health", ...flags])).stdout);
  const { status, detail, problems } = checks.find(({ check }) => check === "damage")!;
  return [status, detail, problems].flat().join(": ");
}

function follow(machines: Machines, recipe: string): Promise<string> {
  return followRecipe(recipe, 0, (command) => machines.ok(command.split(" ").slice(1)));
}

async function damagedNode(machines: Machines): Promise<void> {
  await machines.start(1, ...ALONE);
  await fill(machines);
  flip(machines, 1, "second");
  const { code, stdout, stderr } = await machines.run("cluster scrub");
  assert.equal(code, 1);
  assert.partialDeepStrictEqual(jsonLines(stdout), [{ found: 1, damaged: ["orders-0"] }]);
  assert.match(stderr, /MLD1044.*orders-0.*accept-loss/s);
}

test("a single node names the command that accepts the loss, and is healthy after it", async () => {
  using machines = new Machines();
  await damagedNode(machines);
  assert.match(await health(machines), new RegExp(`^failed: .*${SEGMENT}.*moldau ${ACCEPT}`));
  assert.match((await machines.run(ACCEPT)).stderr, /confirmation needed: Give up 1 offset of/);
  const plans = jsonLines(await follow(machines, "accept-loss")).slice(0, 2);
  const differences = [{ field: "lost offsets", before: "1" }];
  assert.partialDeepStrictEqual(plans, [
    { result: "planned", differences },
    { result: "done", differences },
  ]);
  await machines.ok("produce orders fifth");
  assert.equal(await values(machines), "0:first 2:third 3:fourth 4:fifth");
  assert.match(await health(machines), /^ok: .*accepted losses: 1 on node 1/);
  assert.equal(await machines.ok(`${ACCEPT} --yes`), "");
  await machines.ok("cluster scrub");
});

test("a broker gives up only confirmed offsets, and putting the file back loses nothing", async () => {
  using machines = new Machines();
  await damagedNode(machines);
  await using kafka = await connect("one:9092", { platform: machines.platformOf(0) });
  for (const confirmed of [
    [],
    [{ fromOffset: 0, toOffset: 1 }],
    [{ fromOffset: 2, toOffset: 9 }],
  ]) {
    const request = {
      topic: "orders",
      partition: 0,
      isDryRun: false,
      withoutBucket: false,
      confirmed,
    };
    await assert.rejects(acceptLoss(kafka.cluster, 1, request), /more offsets than/);
  }
  await machines.nodes.get(1)!.close();
  flip(machines, 1, "recond");
  await machines.start(1, ...ALONE);
  await machines.ok("cluster scrub");
  assert.equal(await values(machines), "0:first 1:second 2:third 3:fourth");
});

test("a scrub sets off a repair, and a loss is accepted only if all replicas are damaged", async () => {
  using machines = new Machines();
  await machines.startAll([1, 2, 3], STATIC);
  await fill(machines);
  flip(machines, 3, "second");
  assert.partialDeepStrictEqual(await machines.lines("cluster scrub --broker 3"), [
    { nodeId: 3, state: "complete", found: 1, damaged: [], repairs: 1 },
  ]);
  assert.equal(
    await health(machines),
    "ok: none known; no complete scrub yet; repairs: 1 on node 3",
  );
  await machines.ok("cluster health --wait 1m");

  await machines.nodes.get(3)!.close();
  const partial = await machines.run("cluster scrub");
  assert.equal(partial.code, 5);
  assert.match(partial.stderr, /MLD1045.*node 3/);
  for (const id of [1, 2, 3]) flip(machines, id, "third");
  assert.equal((await machines.run("cluster scrub")).code, 1);
  assert.match((await machines.run(`${ACCEPT} --yes`)).stderr, /MLD1046.*another replica may still have/);
  await machines.start(3, STATIC);
  assert.equal((await machines.run("cluster scrub")).code, 1);
  await follow(machines, "accept-loss");
  assert.equal(await values(machines), "0:first 1:second 3:fourth");
  await machines.ok("cluster scrub");
});

test("a dedicated controller scrubs and repairs its metadata log", async () => {
  using machines = new Machines();
  await Promise.all([
    machines.startAll([1, 2], STATIC),
    machines.start(3, STATIC, "process.roles=controller"),
  ]);
  await machines.ok("topic create orders -r 1");
  await machines.pause(1000);
  flip(machines, 3, "orders", SEGMENT.replace("orders", "__cluster_metadata"));
  const flag = "--bootstrap-controller=one:9093";
  assert.partialDeepStrictEqual((await machines.lines(`cluster scrub ${flag}`)).at(-1), {
    nodeId: 3,
    found: 1,
    damaged: [],
  });
  assert.match(await health(machines, flag), /^ok: .*scrub \d+ seconds? ago; repairs: 1 on node 3/);
  assert.equal((await machines.run("cluster scrub --broker 3")).code, 3);
});

test("a broker that ignores the tagged fields is unknown, and never sound", async () => {
  using machines = new Machines();
  machines.replaceRoute = (route) =>
    route.key === ApiKey.DESCRIBE_LOG_DIRS ? { ...route, handle: () => ({}) } : route;
  await machines.start(1, ...ALONE);
  await fill(machines);
  assert.equal(await health(machines), "unknown: not reported by node 1");
  const { code, stdout } = await machines.run("cluster scrub");
  assert.equal(code, 1);
  assert.partialDeepStrictEqual(jsonLines(stdout), [
    { state: "unknown", found: null, damaged: null },
  ]);
  assert.match((await machines.run(`${ACCEPT} --yes`)).stderr, /MLD1045/);
});

test("the interval changes at once, and the remedy for an overdue scrub works", async () => {
  using machines = new Machines();
  const node = await machines.start(1, ...ALONE);
  const status = async () => (await machines.lines("cluster scrub --status"))[0];
  const set = "config set broker default moldau.scrub.interval.ms=";
  assert.partialDeepStrictEqual(await status(), {
    state: "never run",
    found: null,
    intervalMs: 604_800_000,
  });
  assert.notEqual((await machines.run(`${set}weekly`)).code, 0);
  await machines.ok(`${set}-1`);
  assert.match(await health(machines), /scheduled scrubs are off/);
  await follow(machines, "scrub-interval");
  await follow(machines, "scrub");
  assert.partialDeepStrictEqual(await status(), { state: "complete", intervalMs: 86_400_000 });
  await node.close();
  await machines.pause(3 * 86_400_000);
  await machines.start(1, ...ALONE);
  const [, remedy = ""] =
    /^warning: .*3 days ago.*Run: moldau (.*)/.exec(await health(machines)) ?? [];
  await machines.ok(remedy);
  assert.match(await health(machines), /^ok/);
});
