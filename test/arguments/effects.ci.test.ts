import assert from "node:assert/strict";
import { test } from "node:test";
import { commands, faultsOf } from "./checker.fixture.ts";

test("each flag and argument of the commands that read records has an effect, or is refused, or causes a warning", async () => {
  const chosen = commands.filter(({ name }) => /^(?:consume|tail|count|follow|replay)$/.test(name));
  assert.deepEqual(await faultsOf(chosen, { isThorough: false }), []);
});
