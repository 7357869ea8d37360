import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { npmStart } from "./npm-start.fixture.ts";
import { moldau, root } from "./process.fixture.ts";

test("npm start serves a producer, and Ctrl-C ends it in good order", async (t) => {
  const { npm, ready, lastMessage } = await npmStart(t);
  const env = { MOLDAU_BOOTSTRAP: ready.bootstrap };
  const produced = await moldau(["produce", "greetings", "--create"], { env, input: "hello\n" });
  assert.equal(produced.code, 0, produced.stderr);
  process.kill(-npm.pid!, "SIGINT");
  assert.equal(await lastMessage(), "stopped");
});

test("a broker of npm start ends with npm", async (t) => {
  const { npm, lastMessage } = await npmStart(t);
  npm.kill("SIGTERM");
  assert.equal(await lastMessage(), "stopped");
});

test("npm start ends as the command does", async () => {
  const npm = spawn("npm", ["start", "--", "--no-such-option"], { cwd: root, stdio: "ignore" });
  const [code] = (await once(npm, "exit")) as [number];
  assert.equal(code, 2);
});
