/** Imports and replays that are interrupted by the user, or by a broker that dies. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { OutputFile } from "../../src/tools/cli/files/write-file.ts";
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
  assert.match(byPerson.stderr, new RegExp(`--lines ${first + 1}-\n`));

  const rest = [...args, "--from-line", String(first + 1)];
  const byBroker = await cutOff(moldau, topic, rest, () => faults.kill());
  assert.equal(byBroker.code, 5, byBroker.stderr);
  const [, written = "", next = ""] =
    /; (\d+) records? (?:is|are) written, \d+ failed\n.*without your --from-line, and with --lines (\d+)-\n/.exec(
      byBroker.stderr,
    ) ?? [];
  assert.equal(Number(next), first + Number(written) + 1, byBroker.stderr);

  await faults.start();
  // Records in flight when the broker died may be written without an acknowledgement.
  assert.ok((await countIn(moldau, topic)) >= first + Number(written));
});

test("after records are refused, the remedy writes exactly the others", async () => {
  await using moldau = new Session(await startVirtualTarget());
  const values = [1, 3000, 1, 9000, 3000, 1].map((size, index) => `${index}`.repeat(size));
  const file = (name: string, lines: readonly string[]): string => {
    fs.writeFileSync(join(scratch.path, name), lines.join("\n"));
    return join(scratch.path, name);
  };
  const json = values.map((value) => JSON.stringify({ value }));
  const [ndjson, csv] = [file("json", json), file("csv", ["v", ...values])];
  const halves = ["-l", file("a", values.slice(0, 3)), "-l", file("b", values.slice(3))];
  for (const [command, flags, ranges, input] of [
    ["produce", ["-l", file("lines", values)], "2,4-5"],
    ["produce", [], "2,4-5", values.join("\n")],
    ["produce", halves, "2,2:1-2"],
    ["produce", ["-f", "ndjson", "-l", ndjson], "2,4-5"],
    ["produce", ["-f", "csv", "-l", csv], "3,5-6"],
    ["replay", ["--from-file", ndjson], "2,4-5"],
  ] as const) {
    const topic = await moldau.topic(1);
    await moldau.ok(["topic", "alter", topic, "-c", "max.message.bytes=2000", "-y"]);
    const args = [command, ...flags, topic];
    const stdin = input === undefined ? {} : { input };
    const printed = await moldau.fails(args, 5, stdin);
    assert.match(printed, new RegExp(`3 records are written, 3 failed;.* --lines ${ranges}\n`));
    await moldau.ok(/topic alter .*/.exec(printed)![0].split(" "));
    await moldau.ok([...args, "--lines", ranges], stdin);
    const records = await moldau.lines(["consume", topic, "-e"]);
    const written = records.map(({ value }) => /\d+/.exec(JSON.stringify(value))?.[0]);
    assert.deepEqual(written.toSorted(), values);
  }
});

test("refused values, and lines before an invalid one, are part of what is left", async () => {
  await using moldau = new Session(await startVirtualTarget());
  const [topic, large] = [await moldau.topic(1), "x".repeat(3000)];
  await moldau.ok(["topic", "alter", topic, "-c", "max.message.bytes=2000", "-y"]);
  const input = `k:${large}\nk:2\nno key\nk:4\nk:5\n`;
  const produce = ["produce", topic, "-K", ":"];
  assert.match(await moldau.fails(produce, 5, { input }), /--lines 1,3-\n/);
  assert.match(await moldau.fails([...produce, "--lines", "1-3,5"], 5, { input }), /s 1,3,5\n/);
  assert.match(await moldau.fails([...produce, "--lines", "x"], 2), /--lines takes ranges/);
  assert.match(await moldau.fails(["produce", topic, "a", large], 5), /not written: 2\n/);
  const kafka = ["kafka-console-producer", "--topic", topic];
  assert.match(await moldau.fails(kafka, 5, { input: `${large}\n${input}` }), /sed -n '1,2p'/);
});

test("Ctrl-C ends a slow replay without waiting for the other records", async () => {
  await using moldau = new Session(await startVirtualTarget());
  const values = Array.from({ length: 100 }, (_, index) => `${index}`);
  const [source, target] = [await moldau.topic(1, values), await moldau.topic()];
  const replay = ["replay", source, target, "--rate", "1"];
  assert.equal((await cutOff(moldau, target, replay, pressCtrlC)).code, 5);
  assert.ok((await countIn(moldau, target)) < 50);
});

test("an earlier file survives a replay that is refused or fails, but not one that is stopped", async () => {
  await using moldau = new Session(await startVirtualTarget());
  const topic = await moldau.topic(1, ["a", "b", "c"]);
  const folder = fs.mkdtempSync(join(scratch.path, "export-"));
  const [file, link] = [join(folder, "file"), join(folder, "link")];
  fs.writeFileSync(file, "earlier\n", { mode: 0o600 });
  fs.symlinkSync(file, link);
  const replay = (...args: string[]) => moldau.run(["replay", ...args, "--to-file", link, "-y"]);
  const text = (): string => fs.readFileSync(file, "utf8");
  const names = (): string[] => fs.readdirSync(folder).sort();
  const hasBegun = () => moldau.eventually("the replay writes", () => names().length === 3);

  for (const args of [[topic, "-p", "7"], [topic, "-p", "7", "--follow"], ["missing"]]) {
    assert.notEqual((await replay(...args)).code, 0);
    assert.deepEqual([text(), names()], ["earlier\n", ["file", "link"]]);
  }

  const stopped = replay(topic, "--rate", "1");
  await hasBegun();
  assert.equal(text(), "earlier\n");
  pressCtrlC();
  assert.equal((await stopped).code, 5);
  assert.match(text(), /"value":"a"/);
  assert.deepEqual(names(), ["file", "link"]);
  assert.ok(fs.lstatSync(link).isSymbolicLink());
  assert.equal(fs.statSync(file).mode & 0o777, 0o600);

  await replay(topic, "--text", "nothing");
  assert.equal(text(), "");
  const following = replay(topic, "--follow");
  await moldau.eventually("the file grows", () => text().includes('"value":"c"'));
  pressCtrlC();
  await following;

  const whole = text();
  await moldau.target.broker!.faults.kill();
  assert.notEqual((await replay(topic, "--timeout", "1s")).code, 0);
  assert.equal(text(), whole);
});

test("a file that is not completed leaves the earlier one, and a descriptor keeps its file", async () => {
  const folder = fs.mkdtempSync(join(scratch.path, "output-"));
  const file = join(folder, "file");
  fs.writeFileSync(file, "earlier");
  const failed = new OutputFile(file, { isLive: false });
  await failed.write("half");
  await failed.release();
  assert.deepEqual([fs.readFileSync(file, "utf8"), fs.readdirSync(folder)], ["earlier", ["file"]]);

  await using held = await fs.promises.open(file, "r+");
  const out = new OutputFile(`/dev/fd/${held.fd}`, { isLive: false });
  await out.write("the new text");
  await out.close();
  assert.equal(fs.fstatSync(held.fd).ino, fs.statSync(file).ino);
  assert.equal(fs.readFileSync(file, "utf8"), "the new text");
});

test("a replay warns once if keys change their partition without need", async () => {
  await using moldau = new Session(await startVirtualTarget());
  const input = Array.from({ length: 8 }, (_, key) => `{"key":"k${key}","value":"v"}\n`).join("");
  const [byKey, placed, keyless] = [
    await moldau.topic(2),
    await moldau.topic(2),
    await moldau.topic(2, ["v"]),
  ];
  await moldau.ok(["produce", byKey, "-f", "ndjson"], { input });
  await moldau.ok(["produce", placed, "-f", "ndjson", "-p", "0"], { input });
  const [equal, larger] = [await moldau.topic(2), await moldau.topic(3)];
  const dead = await moldau.topic(2);
  const origin = `__connect.errors.topic=${equal}`;
  await moldau.ok(["produce", dead, "-f", "ndjson", "-p", "0", "-H", origin], { input });
  for (const [line, count] of [
    [`${placed} new --create`, 1],
    [`${placed} ${equal}`, 1],
    [`${placed} ${equal} --keep-partitions`, 0],
    [`${placed} ${larger}`, 0],
    [`${byKey} ${equal}`, 0],
    [`${dead} ${equal}`, 0],
    [`${dead} ${keyless}`, 1],
    [`${keyless} ${equal}`, 0],
  ] as const) {
    for (const mode of ["--dry-run", "--yes"]) {
      const { code, stderr } = await moldau.run(["replay", ...line.split(" "), mode]);
      assert.deepEqual([code, stderr.split("--keep-partitions").length - 1], [0, count], line);
    }
  }
});

test("a replay of uncommitted records warns that they look committed in the copy", async () => {
  await using moldau = new Session(await startVirtualTarget());
  const [source, target] = [await moldau.topic(1, ["v"]), await moldau.topic()];
  for (const to of [[target], [target, "--dry-run"], ["--to-file", "-"]]) {
    for (const how of [[], ["--uncommitted"], ["-X", "isolation.level=read_uncommitted"]]) {
      const { code, stderr } = await moldau.run(["replay", source, ...to, ...how]);
      assert.deepEqual([code, stderr.includes("look committed")], [0, how.length > 0], stderr);
    }
  }
});
