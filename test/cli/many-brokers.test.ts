import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { testBroker } from "../../src/testing/test-broker.ts";
import { readClusterTarget } from "../client/cluster-target.fixture.ts";
import { realTarget, Target } from "../client/target.fixture.ts";
import { jsonLines, scratchFolder } from "./moldau.fixture.ts";
import { Session } from "./session.fixture.ts";

const scratch = scratchFolder();
let moldau: Session;
/** The broker that the last test kills. Commands only know the addresses of the other two. */
let third: { readonly bootstrap: string; kill(): unknown };

before(async () => {
  const nodes = readClusterTarget()?.nodes;
  if (nodes !== undefined) {
    moldau = new Session(realTarget(`${nodes[0]!.bootstrap},${nodes[1]!.bootstrap}`));
    third = { ...nodes[2]!, kill: () => process.kill(nodes[2]!.pid, "SIGKILL") };
    return;
  }
  const broker = await testBroker({ brokers: 3, clock: "virtual", seed: 1 });
  const addresses = broker.bootstrap.split(",");
  const parts = { broker, newPlatform: () => broker.platform(), close: () => broker.close() };
  moldau = new Session(new Target({ ...parts, bootstrap: addresses.slice(0, 2).join() }));
  third = { bootstrap: addresses[2]!, kill: () => broker.faults.kill({ broker: 3 }) };
});
after(async () => {
  await moldau.close();
  scratch.remove();
});

async function run(line: string, code = 0): Promise<string> {
  const outcome = await moldau.run(line.split(" "));
  assert.equal(outcome.code, code, `${line}\n${outcome.stdout}${outcome.stderr}`);
  return outcome.stdout;
}

const statuses = async (code: number): Promise<Record<string, unknown>> => {
  const items = jsonLines(await run("cluster health --no-strict", code));
  return Object.fromEntries(items.map(({ check, status }) => [check, status]));
};

test("replicas are assigned and moved, and preferred leaders elected", async () => {
  await run("topic create spread --assign 1,2,3/2,3,1/3,1,2 -c min.insync.replicas=3");
  const [topic] = jsonLines(await run("topic describe spread"));
  const partitions = topic?.["partitions"] as { replicas: number[] }[];
  assert.deepEqual(
    partitions.map(({ replicas }) => replicas),
    [
      [1, 2, 3],
      [2, 3, 1],
      [3, 1, 2],
    ],
  );
  await moldau.eventually("replicas are in sync", async () => {
    const listed = jsonLines(await run("topic list spread"));
    return listed[0]?.["underReplicated"] === 0;
  });
  assert.equal((await statuses(0))["replicas"], "ok");

  const server = `--bootstrap-server ${moldau.target.bootstrap}`;
  const move = join(scratch.path, "move.json");
  const swapped = [{ topic: "spread", partition: 0, replicas: [3, 2, 1] }];
  fs.writeFileSync(move, JSON.stringify({ version: 1, partitions: swapped }));
  const reassign = `kafka-reassign-partitions ${server} --reassignment-json-file ${move}`;
  assert.match(await run(`${reassign} --execute`), /Successfully started .* for spread-0/);
  await moldau.eventually("the replicas have moved", async () =>
    /spread-0 is completed/.test(await run(`${reassign} --verify`)),
  );
  assert.equal((await statuses(0))["balance"], "warning");
  const elect = `kafka-leader-election ${server} --election-type preferred --topic spread --partition 0`;
  assert.match(await run(elect), /Successfully completed leader election \(PREFERRED\)/);
  assert.match(await run(elect), /Valid replica already elected/);
  assert.equal((await statuses(0))["balance"], undefined);
});

test("every command reports a lost broker", async () => {
  await third.kill();
  await moldau.eventually("the broker is fenced", async () => {
    const brokers = jsonLines(await run("broker list"));
    return brokers.some(({ id, fenced }) => id === 3 && fenced === true);
  });
  const health = await statuses(1);
  assert.deepEqual(
    ["brokers", "leaders", "replicas", "writes", "quorum"].map((check) => health[check]),
    ["warning", "ok", "failed", "failed", "ok"],
  );
  const words = await run("cluster health -o table", 1);
  assert.match(
    words,
    /writes +3 partitions with fewer replicas in sync.*\n +spread-0 spread-1 spread-2\n/,
  );
  assert.match(words, /The cluster is not healthy\.\n$/);
  const unhealthy = jsonLines(await run("topic list --unhealthy spread"));
  assert.equal(unhealthy[0]?.["underReplicated"], 3);
  assert.match(await run("broker describe 3 -o table"), /fenced\n\nIt is not in service/);
  const doctor = await run(`doctor -b ${third.bootstrap} -o table`, 1);
  assert.match(doctor, /no process listens at/);

  // Partitions below min.insync.replicas refuse records; the others continue.
  await run("produce spread x --timeout 2s", 124);
  await run("topic alter spread -c min.insync.replicas=2");
  await run("produce spread x");
  assert.equal(await run("consume spread -e -o raw"), "x\n");
});
