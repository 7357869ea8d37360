import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { npmStart } from "./npm-start.fixture.ts";
import { root } from "./process.fixture.ts";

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
