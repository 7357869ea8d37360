import assert from "node:assert/strict";
import { test } from "node:test";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { moldau, startBroker } from "./process.fixture.ts";

test("the program of npm start serves a producer and a consumer", async (t) => {
  const scratch = scratchFolder();
  t.after(() => scratch.remove());
  await using broker = await startBroker(["start", "--port", "0"], { folder: scratch.path });
  const env = { MOLDAU_BOOTSTRAP: broker.ready.bootstrap };
  const produced = await moldau(["produce", "greetings", "--create"], { env, input: "hello\n" });
  assert.equal(produced.code, 0, produced.stderr);
  const consumed = await moldau(["consume", "greetings", "-e", "-o", "raw"], { env });
  assert.deepEqual([consumed.code, consumed.stdout], [0, "hello\n"]);
});
