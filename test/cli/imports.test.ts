import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { moldauHere, scratchFolder } from "./moldau.fixture.ts";
import { bin, startBroker, type BrokerProcess } from "../real-time/cli/process.fixture.ts";
import { until } from "./session.fixture.ts";

// Imports that are interrupted by the user, by an invalid record, or by a broker that dies.

const scratch = scratchFolder();
after(() => scratch.remove());

const LINES = 20_000;
/** Records per second: slow enough that the import can be interrupted in the middle. */
const RATE = "500";

function start(folder: string): Promise<BrokerProcess> {
  const data = join(folder, "data");
  return startBroker(["start", "--port", "0", "--data", data, "--console", "off"], { folder });
}

/** Runs an import until some records are written, then calls `end`; resolves with the output. */
async function cutOff(
  broker: BrokerProcess,
  args: readonly string[],
  end: (signal: (name: NodeJS.Signals) => void) => void,
): Promise<{ code: number | null; printed: string }> {
  const before = await countIn(broker);
  const env = { ...process.env, MOLDAU_BOOTSTRAP: broker.ready.bootstrap };
  const child = spawn(process.execPath, [bin, "replay", "--from-file", ...args], { env });
  let printed = "";
  child.stderr.on("data", (text: Buffer) => (printed += text.toString()));
  const closed = new Promise<number | null>((resolve) => child.on("close", resolve));
  await until(async () => (await countIn(broker)) > before, "a record is written");
  end((name) => child.kill(name));
  return { code: await closed, printed };
}

async function run(broker: BrokerProcess, args: readonly string[]): Promise<string> {
  const env = { MOLDAU_BOOTSTRAP: broker.ready.bootstrap, XDG_CONFIG_HOME: "/nonexistent" };
  const { code, stdout, stderr } = await moldauHere(args, { env });
  assert.equal(code, 0, stderr);
  return stdout;
}

async function countIn(broker: BrokerProcess): Promise<number> {
  return Number(await run(broker, ["topic", "offsets", "t", "--template", "%{endOffset}"]));
}

test("an interrupted import reports what is written and how to continue", async () => {
  const path = join(scratch.path, "records.ndjson");
  const lines = Array.from({ length: LINES }, (_, index) => `{"value":"${index}"}\n`);
  fs.writeFileSync(path, lines.join(""));
  let broker = await start(scratch.path);
  await run(broker, ["topic", "create", "t", "-p", "1"]);
  const args = [path, "t", "--rate", RATE, "--timeout", "1s"];

  const byPerson = await cutOff(broker, args, (signal) => signal("SIGINT"));
  const first = await countIn(broker);
  assert.equal(byPerson.code, 5, byPerson.printed);
  assert.match(byPerson.printed, new RegExp(`stopped; ${first} records? (is|are) written\n`));
  assert.match(byPerson.printed, new RegExp(`--from-line ${first + 1}\n`));

  const rest = [...args, "--from-line", String(first + 1)];
  const byBroker = await cutOff(broker, rest, () => broker.kill("SIGKILL"));
  await broker.ended;
  assert.equal(byBroker.code, 5, byBroker.printed);
  const [, written = "", next = ""] =
    /; (\d+) records? (?:is|are) written, \d+ failed\n.*--from-line (\d+)\n/.exec(
      byBroker.printed,
    ) ?? [];
  assert.equal(Number(next), first + Number(written) + 1, byBroker.printed);

  broker = await start(scratch.path);
  // Records in flight when the broker died may be written without an acknowledgement.
  assert.ok((await countIn(broker)) >= first + Number(written));
  await broker.stop();
});
