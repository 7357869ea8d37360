import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { changesBetween, withChange } from "./changes.fixture.ts";
import type { Plain } from "./normalise.fixture.ts";
import type { Group } from "./scenario.fixture.ts";

/** A request by its label, and what came of it. */
export interface Step {
  readonly label: string;
  readonly outcome: Plain;
}

type Steps = ReadonlyMap<string, readonly Step[]>;

const HEADING = "## ";
const INDENT = "  ";

export function fileOf({ name }: Group): URL {
  return new URL(`answers/${name}.txt`, import.meta.url);
}

/** What Apache Kafka has answered, by scenario. */
export function recordedSteps(group: Group): Steps {
  return stepsIn(readFileSync(fileOf(group), "utf8"));
}

/** The text of a recording. `../README.md` describes it. */
export function recordingText({ scenarios }: Group, found: Steps): string {
  const steps = new Map(
    scenarios.map(({ name }) => [
      name,
      (found.get(name) ?? []).map(({ label, outcome }) => ({ label, outcome })),
    ]),
  );
  const lines = [...steps].flatMap(([name, own]) => [`${HEADING}${name}`, ...linesOf(own)]);
  const text = `${lines.join("\n")}\n`;
  assert.deepEqual(stepsIn(text), steps, "the recording does not read as it was written");
  return text;
}

/** Each answer as its changes to the earlier answer that is most like it. */
function linesOf(steps: readonly Step[]): string[] {
  const earlier: { readonly number: number; readonly outcome: Plain }[] = [];
  return steps.flatMap(({ label, outcome }, index) => {
    let [like, changes] = ["", changesBetween(undefined, outcome)];
    for (const other of earlier) {
      const fewer = changesBetween(other.outcome, outcome);
      if (fewer.join().length < changes.join().length)
        [like, changes] = [` like ${other.number}`, fewer];
    }
    if (changes.length > 0) earlier.push({ number: index + 1, outcome });
    return [`${index + 1}${like}: ${label}`, ...changes.map((change) => `${INDENT}${change}`)];
  });
}

function stepsIn(text: string): Steps {
  const byScenario = new Map<string, readonly Step[]>();
  let steps: { readonly label: string; outcome: Plain }[] = [];
  for (const line of text.trimEnd().split("\n")) {
    const last = steps.at(-1);
    if (line.startsWith(HEADING)) {
      steps = [];
      byScenario.set(line.slice(HEADING.length), steps);
    } else if (line.startsWith(INDENT) && last !== undefined) {
      last.outcome = withChange(last.outcome, line.slice(INDENT.length));
    } else {
      const [, like, label] = /^\d+(?: like (\d+))?: (.*)$/.exec(line) ?? [];
      if (label === undefined) throw new Error(`this is not a line of a recording: ${line}`);
      steps.push({ label, outcome: steps[Number(like) - 1]?.outcome ?? null });
    }
  }
  return byScenario;
}
