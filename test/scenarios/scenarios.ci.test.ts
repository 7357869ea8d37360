import assert from "node:assert/strict";
import { test } from "node:test";
import { readHints } from "./hints.ts";
import { canFind, outdatedAmong, scenarios, seedsFor } from "./patches.ts";

const SCENARIOS_MIN = 10;

test("there are at least ten known bugs", () => {
  assert.ok(scenarios().length >= SCENARIOS_MIN);
});

test("every hint is for a known bug", () => {
  const names = scenarios().map(({ name }) => name);
  assert.deepEqual(
    Object.keys(readHints()).filter((name) => !names.includes(name)),
    [],
  );
});

test("every hint is a seed that has what its bug needs", () => {
  const hints = readHints();
  const useless = scenarios().flatMap((scenario) =>
    (hints[scenario.name] ?? [])
      .filter((seed) => !canFind(scenario, seed))
      .map((seed) => `${scenario.name} ${seed}`),
  );
  assert.deepEqual(useless, []);
});

test("every patch fits the source", () => {
  assert.deepEqual(outdatedAmong(scenarios()), []);
});

for (const scenario of scenarios()) {
  test(`${scenario.name} has a description and a seed, and changes one file of the source`, () => {
    assert.notEqual(scenario.what, "");
    assert.equal(seedsFor(scenario, 1).length, 1, "no seed has what it needs");
    assert.equal(scenario.files.length, 1);
    assert.match(scenario.files[0] ?? "", /^src\//);
  });
}
