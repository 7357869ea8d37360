import assert from "node:assert/strict";
import { test } from "node:test";
import { npmStart } from "./npm-start.fixture.ts";
import { moldau } from "./process.fixture.ts";

test("npm start serves a producer and a consumer, and Ctrl-C ends it in good order", async (t) => {
  const { npm, ready, lastMessage } = await npmStart(t);
  const env = { MOLDAU_BOOTSTRAP: ready.bootstrap };
  const produced = await moldau(["produce", "greetings", "--create"], { env, input: "hello\n" });
  assert.equal(produced.code, 0, produced.stderr);
  const consumed = await moldau(["consume", "greetings", "-e", "-o", "raw"], { env });
  assert.deepEqual([consumed.code, consumed.stdout], [0, "hello\n"]);
  process.kill(-npm.pid!, "SIGINT");
  assert.equal(await lastMessage(), "stopped");
});
