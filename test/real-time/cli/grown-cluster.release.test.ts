/** A single node has stored `min.insync.replicas=1`, and then starts with `--brokers 3`. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test } from "node:test";
import { jsonLines, scratchFolder } from "../../cli/moldau.fixture.ts";
import { moldauOnMachine, startBroker } from "./process.fixture.ts";

const scratch = scratchFolder();
after(() => scratch.remove());
const folder = scratch.path;

test("a hidden default of --brokers passes --strict, and the same value from the user fails", async () => {
  const args = ["start", "--port", "0", "--console", "off", "--data", join(folder, "data")];
  await using single = await startBroker(args, { folder });
  await single.stop();
  const cases = [
    [[], 0, "ok", /=2 in Moldau's defaults for nodes 1, 2, 3, so/],
    [["--set", "min.insync.replicas=2"], 1, "warning", /=2 in the settings of nodes 1, 2, 3, so/],
  ] as const;
  for (const [set, exitCode, status, text] of cases) {
    await using cluster = await startBroker([...args, "--brokers", "3", ...set], { folder });
    const health = ["cluster", "health", "-o", "ndjson", "-b", cluster.ready.bootstrap];
    assert.equal((await moldauOnMachine([...health, "--wait", "1m"])).code, 0);
    const { code, stdout } = await moldauOnMachine([...health, "--strict"]);
    const found = jsonLines(stdout).find(({ check }) => check === "settings");
    assert.deepEqual([code, found?.["status"]], [exitCode, status], stdout);
    assert.match(String(found?.["problems"]), text);
    const log = jsonLines((await cluster.stop()).stdout);
    const levels = log.filter(({ msg }) => String(msg).includes("hides")).map(({ level }) => level);
    assert.deepEqual(new Set(levels), new Set([status === "ok" ? 30 : 40]));
  }
});
