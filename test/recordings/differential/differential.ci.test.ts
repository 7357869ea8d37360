import assert from "node:assert/strict";
import { before, test } from "node:test";
import {
  CONTROLLER_PORT,
  DATA_DIRECTORY,
  withSimulatedMoldau,
} from "../simulated-moldau.fixture.ts";
import { compareRuns, type Difference } from "./compare.fixture.ts";
import { groups } from "./groups.fixture.ts";
import { knownLines, lineOf } from "./known-differences.fixture.ts";
import { recordedSteps } from "./recording.fixture.ts";
import { runScenarios, settingsAt } from "./runner.fixture.ts";

const DIFFERENCES_SHOWN = 10;
const REQUEST_CHARACTERS_MAX = 1000;

const recorded = new Map(groups.flatMap((group) => [...recordedSteps(group)]));
const known = knownLines();
const differences = new Map<string, readonly Difference[]>();

before(async () => {
  const place = { port: 12_092, controllerPort: CONTROLLER_PORT, dataDir: DATA_DIRECTORY };
  const found = await withSimulatedMoldau({ settings: settingsAt(place) }, (surroundings) =>
    runScenarios(surroundings, place),
  );
  for (const [name, entries] of found) {
    differences.set(name, compareRuns(name, recorded.get(name) ?? [], entries));
  }
});

test("the recorded scenarios are those that there are", () => {
  assert.deepEqual([...recorded.keys()], [...differences.keys()]);
});

for (const name of recorded.keys()) {
  test(`${name}: the answers are those of Apache Kafka, or known differences`, () => {
    const unknown = (differences.get(name) ?? []).filter((one) => !known.has(lineOf(one)));
    const shown = unknown.slice(0, DIFFERENCES_SHOWN).map((one) => {
      const request = JSON.stringify(one.request()).slice(0, REQUEST_CHARACTERS_MAX);
      return `${lineOf(one)}\n  the request: ${request}`;
    });
    assert.equal(unknown.length, 0, `${unknown.length} fields differ:\n${shown.join("\n")}`);
  });
}

test("every known difference occurs", () => {
  const occurred = new Set([...differences.values()].flat().map(lineOf));
  assert.deepEqual(
    [...known].filter((line) => !occurred.has(line)),
    [],
  );
});
