/** A single node has stored `min.insync.replicas=1`, and then starts with `--brokers 3`. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test } from "node:test";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { moldauOnMachine, startBroker } from "./process.fixture.ts";

const scratch = scratchFolder();
after(() => scratch.remove());
const folder = scratch.path;

test("new topics of a grown cluster have three replicas and two in sync, and the stored value hides nothing", async () => {
  const args = ["start", "--port", "0", "--console", "off", "--data", join(folder, "data")];
  await using single = await startBroker(args, { folder });
  await single.stop();
  await using cluster = await startBroker([...args, "--brokers", "3"], { folder });
  const run = (line: string) =>
    moldauOnMachine([...line.split(" "), "-b", cluster.ready.bootstrap]);
  assert.equal((await run("cluster health --strict --wait 1m")).code, 0);
  await run("topic create orders");
  const { stdout } = await run("topic describe orders -o ndjson");
  assert.match(stdout, /"replicas":\[\d,\d,\d\]/);
  assert.match(stdout, /min\.insync\.replicas.{1,20}2/);
  assert.doesNotMatch((await cluster.stop()).stdout, /hides/);
});
