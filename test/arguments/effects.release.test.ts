import assert from "node:assert/strict";
import { test } from "node:test";
import { commands, faultsOf } from "./checker.fixture.ts";

for (const [word, chosen] of Map.groupBy(commands, ({ name }) => name.split(" ")[0])) {
  test(`moldau ${word} ignores no flag or argument, alone or beside another one`, async () => {
    assert.deepEqual(await faultsOf(chosen, { isThorough: true }), []);
  });
}
