import assert from "node:assert/strict";
import { test } from "node:test";
import { ExitCode } from "../terminal/exit-code.ts";
import { command, specsOf, type Call, type Options } from "./command.ts";
import {
  choice,
  duration,
  flag,
  givenOf,
  optionalText,
  pairs,
  readOptions,
  text,
  texts,
  whole,
  type Given,
} from "./option.ts";
import { problemOf } from "../terminal/problem.ts";

const about = "an option of this test";
const sample = command({
  name: "sample",
  about,
  options: {
    "dry-run": flag({ about }),
    name: text({ takes: "name", about }),
    state: optionalText({ takes: "state", about }),
    topic: texts({ takes: "topic", about }),
    config: pairs({ takes: "name=value", about }),
    partitions: whole({ short: "p", takes: "count", min: 1, max: 10, about }),
    shift: whole({ takes: "count", min: -5, about }),
    wait: duration({ takes: "duration", about }),
    by: choice({ takes: "what", of: ["group", "topic"], about }),
  },
  run: () => Promise.resolve(ExitCode.ok),
});
type Name = keyof typeof sample.options;

function read(name: Name, given: Given): unknown {
  return readOptions(sample.options, new Map([[name, given]]))[name];
}

const accepted: readonly (readonly [Name, Given, unknown])[] = [
  ["dry-run", undefined, false],
  ["dry-run", true, true],
  ["name", undefined, undefined],
  ["name", "", ""],
  ["state", true, true],
  ["state", "Empty", "Empty"],
  ["topic", undefined, []],
  ["topic", ["a", "b"], ["a", "b"]],
  ["config", undefined, new Map()],
  ["config", ["a=1", "a=x=y"], new Map([["a", "x=y"]])],
  ["config", ["a="], new Map([["a", ""]])],
  ["partitions", "1", 1],
  ["partitions", "+10", 10],
  ["shift", "-5", -5],
  ["wait", "500ms", 500],
  ["wait", "2", 2000],
  ["by", "topic", "topic"],
];
for (const [name, given, value] of accepted) {
  test(`--${name} reads ${JSON.stringify(given)}`, () =>
    assert.deepEqual(read(name, given), value));
}

const refused: readonly (readonly [Name, string, takes: string])[] = [
  ["partitions", "0", "a whole number from 1 to 10"],
  ["partitions", "11", "a whole number from 1 to 10"],
  ["partitions", "1.5", "a whole number from 1 to 10"],
  ["partitions", "1e0", "a whole number from 1 to 10"],
  ["shift", "", "a whole number of at least -5"],
  ["shift", "-6", "a whole number of at least -5"],
  ["shift", "9007199254740992", "a whole number of at least -5"],
  ["wait", "soon", "a duration such as 30s or 500ms"],
  ["by", "Topic", "one of group, topic"],
  ["config", "a", "name=value"],
  ["config", "=1", "name=value"],
];
for (const [name, given, takes] of refused) {
  test(`--${name} refuses "${given}"`, () => {
    assert.throws(
      () => read(name, name === "config" ? [given] : given),
      (thrown) => {
        const { message, exitCode } = problemOf(thrown);
        assert.equal(message, `--${name} takes ${takes}, not "${given}"`);
        return exitCode === ExitCode.usage;
      },
    );
  });
}

test("the flags of the help follow from the declarations", () => {
  assert.deepEqual(
    specsOf(sample.options)
      .slice(0, 6)
      .map(({ flags, repeatable }) => `${flags}${repeatable === true ? "…" : ""}`),
    [
      "--dry-run",
      "--name <name>",
      "--state [state]",
      "--topic <topic>…",
      "--config <name=value>…",
      "-p, --partitions <count>",
    ],
  );
});

test("an option counts as given unless it has the value of a missing one", () => {
  const names = ["dry-run", "name", "topic", "config", "shift"] as const;
  const none = readOptions(sample.options);
  assert.deepEqual(givenOf(none, names), []);
  const config = new Map([["a", ""]]);
  const all = { ...none, "dry-run": true, name: "", topic: [""], config, shift: 0 };
  assert.deepEqual(givenOf(all, names), names);
});

// The type check fails if one of the lines below `@ts-expect-error` compiles.
test("names and types of options follow from the declaration", () => {
  const options: Options<typeof sample> = readOptions(sample.options);
  const typed: [number | undefined, boolean, "group" | "topic" | undefined] = [
    options.partitions,
    options["dry-run"],
    options.by,
  ];
  assert.deepEqual(typed, [undefined, false, undefined]);
  // @ts-expect-error the name is misspelt
  assert.equal(options.partitons, undefined);
  // @ts-expect-error the name is misspelt
  assert.equal(options["dry-runn"], undefined);
  // @ts-expect-error a name in the list is misspelt
  assert.deepEqual(givenOf(options, ["name", "tpic"]), []);
  // @ts-expect-error the value is a number
  assert.equal(options.partitions?.length, undefined);
  // @ts-expect-error this word is not among the choices
  assert.equal(options.by === "partition", false);
  const run = (_call: Call<{ readonly replicas: number | undefined }>) =>
    Promise.resolve(ExitCode.ok);
  // @ts-expect-error the code reads an option that the command does not declare
  assert.equal(command({ ...sample, run }).name, "sample");
});
