/** Imports and replays that are interrupted by the user, or by a broker that dies. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { startVirtualTarget } from "../client/target.fixture.ts";
import { scratchFolder, type CommandOutcome } from "./moldau.fixture.ts";
import { Session } from "./session.fixture.ts";

const scratch = scratchFolder();
after(() => scratch.remove());

const LINES = 5000;
/** Records per second: slow enough that the import can be interrupted in the middle. */
const RATE = "50";

async function countIn(moldau: Session, topic: string): Promise<number> {
  return Number(await moldau.ok(["topic", "offsets", topic, "--template", "%{endOffset}"]));
}

/** Runs a command until it has written some records to a topic, then calls `end`; resolves with its outcome. */
async function cutOff(
  moldau: Session,
  topic: string,
  args: readonly string[],
  end: () => unknown,
): Promise<CommandOutcome> {
  const before = await countIn(moldau, topic);
  const running = moldau.run(args);
  await moldau.eventually(
    "a record is written",
    async () => (await countIn(moldau, topic)) > before,
  );
  await end();
  return running;
}

const pressCtrlC = (): boolean => process.emit("SIGINT");

test("an interrupted import reports what is written and how to continue", async () => {
  await using moldau = new Session(await startVirtualTarget());
  const { faults } = moldau.target.broker!;
  const path = join(scratch.path, "records.ndjson");
  const lines = Array.from({ length: LINES }, (_, index) => `{"value":"${index}"}\n`);
  fs.writeFileSync(path, lines.join(""));
  const topic = await moldau.topic();
  const args = ["replay", "--from-file", path, topic, "--rate", RATE, "--timeout", "1s"];

  const byPerson = await cutOff(moldau, topic, args, pressCtrlC);
  const first = await countIn(moldau, topic);
  assert.equal(byPerson.code, 5, byPerson.stderr);
  assert.match(byPerson.stderr, new RegExp(`stopped; ${first} records? (is|are) written\n`));
  assert.match(byPerson.stderr, new RegExp(`--from-line ${first + 1}\n`));

  const rest = [...args, "--from-line", String(first + 1)];
  const byBroker = await cutOff(moldau, topic, rest, () => faults.kill());
  assert.equal(byBroker.code, 5, byBroker.stderr);
  const [, written = "", next = ""] =
    /; (\d+) records? (?:is|are) written, \d+ failed\n.*--from-line (\d+)\n/.exec(
      byBroker.stderr,
    ) ?? [];
  assert.equal(Number(next), first + Number(written) + 1, byBroker.stderr);

  await faults.start();
  // Records in flight when the broker died may be written without an acknowledgement.
  assert.ok((await countIn(moldau, topic)) >= first + Number(written));
});

test("Ctrl-C ends a slow replay without waiting for the other records", async () => {
  await using moldau = new Session(await startVirtualTarget());
  const values = Array.from({ length: 100 }, (_, index) => `${index}`);
  const [source, target] = [await moldau.topic(1, values), await moldau.topic()];
  const replay = ["replay", source, target, "--rate", "1"];
  assert.equal((await cutOff(moldau, target, replay, pressCtrlC)).code, 0);
  assert.ok((await countIn(moldau, target)) < 50);
});
