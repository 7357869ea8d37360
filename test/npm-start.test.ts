import assert from "node:assert/strict";
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { fileURLToPath } from "node:url";
import { jsonLines, scratchFolder } from "./cli/moldau.fixture.ts";
import { moldau, type Ready } from "./real-time/cli/process.fixture.ts";

const root = fileURLToPath(new URL("..", import.meta.url));
const scratch = scratchFolder();
after(() => scratch.remove());

interface Start {
  readonly npm: ChildProcess;
  readonly ready: Ready;
  /** What was printed, once every process of the command has ended. */
  readonly output: Promise<string>;
}

/** `npm start` in a process group of its own, as a terminal runs it. */
async function npmStart(name: string): Promise<Start> {
  const readyFile = join(scratch.path, `${name}.json`);
  const args = ["--port", "0", "--data", join(scratch.path, name), "--ready-file", readyFile];
  const npm = spawn("npm", ["start", "--", ...args], { cwd: root, detached: true });
  let text = "";
  npm.stdout.on("data", (bytes: Buffer) => (text += bytes.toString()));
  const output = once(npm, "close").then(() => text);
  while (!fs.existsSync(readyFile)) {
    assert.equal(npm.exitCode, null, text);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  return { npm, output, ready: JSON.parse(fs.readFileSync(readyFile, "utf8")) as Ready };
}

function lastMessage(output: string): unknown {
  return jsonLines(output.slice(output.indexOf("{"))).at(-1)?.["msg"];
}

test("npm start serves, and Ctrl-C ends it in good order", async () => {
  const { npm, ready, output } = await npmStart("interrupted");
  const { code } = await moldau(["topic", "create", "t", "-b", ready.bootstrap]);
  assert.equal(code, 0);
  process.kill(-npm.pid!, "SIGINT");
  assert.equal(lastMessage(await output), "stopped");
});

test("a broker of npm start ends with npm", async () => {
  const { npm, output } = await npmStart("ended");
  npm.kill("SIGTERM");
  assert.equal(lastMessage(await output), "stopped");
});

test("npm start ends as the command does", async () => {
  const npm = spawn("npm", ["start", "--", "--no-such-option"], { cwd: root, stdio: "ignore" });
  const [code] = (await once(npm, "exit")) as [number];
  assert.equal(code, 2);
});
