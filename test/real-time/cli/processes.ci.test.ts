import assert from "node:assert/strict";
import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { after, before, test } from "node:test";
import { uniqueName } from "../../client/target.fixture.ts";
import { bin, moldau as moldauProcess } from "./process.fixture.ts";
import { Session } from "../../cli/session.fixture.ts";
import { startRealTarget } from "../client/real-target.fixture.ts";
import { environment } from "../../cli/moldau.fixture.ts";

let moldau: Session;
let env: Record<string, string>;
before(async () => {
  moldau = new Session(await startRealTarget());
  env = { MOLDAU_BOOTSTRAP: moldau.target.bootstrap, XDG_CONFIG_HOME: "/nonexistent" };
});
const children: ChildProcessWithoutNullStreams[] = [];
after(async () => {
  for (const child of children) child.kill("SIGKILL");
  await moldau.close();
});

/** A running command with open pipes. */
function start(args: readonly string[]): ChildProcessWithoutNullStreams {
  const child = spawn(process.execPath, [bin, ...args], { env: environment(env) });
  children.push(child);
  return child;
}

test("a pipe from consume to produce copies a topic", async () => {
  const source = await moldau.topic(1);
  const sink = await moldau.topic(1);
  const produced = await moldauProcess(["produce", source], { env, input: "one\ntwo\n" });
  assert.deepEqual([produced.code, produced.stdout, produced.stderr], [0, "", ""]);
  const consumed = await moldauProcess(["consume", source, "-e"], { env });
  const args = ["produce", sink, "-f", "ndjson"];
  assert.equal((await moldauProcess(args, { env, input: consumed.stdout })).code, 0);
  const copied = await moldauProcess(["consume", sink, "-e", "-o", "raw"], { env });
  assert.equal(copied.stdout, "one\ntwo\n");
});

test("consume ends when the reader of its output has ended", async () => {
  const topic = await moldau.topic(1, ["one", "two"]);
  const line = `"${process.execPath}" "${bin}" consume ${topic} -o raw | head -n 1`;
  // Without new records there is no write that would fail.
  const child = spawn("sh", ["-c", line], { env: environment(env) });
  child.stdout.resume();
  assert.deepEqual(await once(child, "close"), [0, null]);
});

test("a closed pipe is no failure", async () => {
  const lines = Array.from({ length: 50_000 }, (_, index) => `line ${index}`);
  const topic = await moldau.topic(1, lines);
  const child = start(["consume", topic, "-e", "-o", "raw"]);
  const stderr: Buffer[] = [];
  child.stderr.on("data", (bytes: Buffer) => stderr.push(bytes));
  await once(child.stdout, "data");
  child.stdout.destroy();
  const [code] = (await once(child, "exit")) as [number];
  assert.deepEqual([code, Buffer.concat(stderr).toString()], [0, ""]);
});

test("after Ctrl-C a consumer leaves its group and exits with 0", async () => {
  const topic = await moldau.topic(1, ["one"]);
  const group = uniqueName("cli-group");
  const child = start(["consume", topic, "-g", group, "-o", "raw"]);
  await once(child.stdout, "data");
  child.kill("SIGINT");
  const [code] = (await once(child, "exit")) as [number];
  assert.equal(code, 0);
  const [described] = await moldau.lines(["group", "describe", group]);
  assert.deepEqual([described?.["state"], described?.["lag"]], ["Empty", 0]);
});

test("after Ctrl-C produce still sends the lines that were typed", async () => {
  const topic = await moldau.topic(1);
  const child = start(["produce", topic]);
  child.stdin.write("typed\n");
  await moldau.eventually(
    "the line is sent at once",
    async () => (await moldau.ok(["consume", topic, "-e", "-o", "raw"])) === "typed\n",
  );
  child.stdin.write("typed too\n");
  await moldau.eventually("the second as well", async () =>
    (await moldau.ok(["consume", topic, "-e", "-o", "raw"])).includes("too"),
  );
  child.kill("SIGINT");
  const [code] = (await once(child, "exit")) as [number];
  assert.equal(code, 0);
});

test("the exit code of a command is that of its process", async () => {
  const { code, stderr } = await moldauProcess(["topic", "describe", "there.is.none"], { env });
  assert.deepEqual([code, stderr.slice(0, 8)], [3, "MLD3010 "]);
});
