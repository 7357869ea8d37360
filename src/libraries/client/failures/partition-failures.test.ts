import assert from "node:assert/strict";
import { test } from "node:test";
import { PartitionFailures } from "./partition-failures.ts";
import { retryPolicyOf } from "./retry-policy.ts";

const ERROR = new Error("failed");

function failuresWith(giveUpMax: number): PartitionFailures {
  return new PartitionFailures(retryPolicyOf({ retry: { giveUpMax }, deadLetter: "dead" })!);
}

for (const [record, when, counts] of [
  ["an earlier", "before", true],
  ["an earlier", "during", true],
  ["a later", "before", true],
  ["a later", "during", false],
] as const) {
  test(`a letter ${counts ? "counts" : "does not count"} for giveUpMax if ${record} record has succeeded ${when} its call`, () => {
    const failures = failuresWith(1);
    failures.succeeded(record === "a later" ? 6 : 4);
    failures.failed(5, ERROR, 0, when === "during" ? 0 : 1);
    failures.gaveUp(5);
    failures.failed(7, ERROR, 0);
    assert.deepEqual(
      [failures.report(5).givenUp, failures.mayGiveUp(7)],
      [Number(counts), !counts],
    );
  });
}

test("the lowest failed offsets get the letters that the former owner has left, in any order of failures", () => {
  for (const givenUp of [0, 1, 2, 3]) {
    const failures = failuresWith(3);
    failures.inherit({ givenUp });
    for (const offset of [2, 0, 1]) failures.failed(offset, ERROR, 0);
    assert.deepEqual(
      [0, 1, 2].filter((offset) => failures.mayGiveUp(offset)),
      [0, 1, 2].slice(0, 3 - givenUp),
    );
  }
});

test("a report counts only written letters, and names the first failure that the commit has not passed", () => {
  const failures = failuresWith(3);
  const reportAt = (offset: number): unknown => {
    const { givenUp, failure } = failures.report(offset);
    return [givenUp, failure?.offset];
  };
  for (const offset of [1, 0, 2]) failures.failed(offset, ERROR, 0);
  assert.deepEqual(reportAt(0), [0, 0]);
  failures.gaveUp(0);
  assert.deepEqual(reportAt(0), [1, 1]);
  assert.deepEqual(reportAt(2), [1, 2]);
  failures.forgetBefore(2);
  assert.deepEqual(reportAt(2), [1, 2]);
  failures.succeeded(2);
  assert.deepEqual(reportAt(2), [0, undefined]);
});

test("the next owner continues the counts of the first commit that it finds", () => {
  const failure = { offset: 5, attempts: 2, sinceMs: 0, name: "Error" };
  const failures = failuresWith(2);
  failures.inherit({ givenUp: 1, failure });
  failures.inherit({ givenUp: 0, failure: { ...failure, attempts: 1 } });
  failures.failed(6, ERROR, 0);
  assert.deepEqual(
    [
      failures.attemptsOf(5),
      failures.report(5).givenUp,
      failures.mayGiveUp(5),
      failures.mayGiveUp(6),
    ],
    [2, 1, true, false],
  );
});

for (const [name, end] of Object.entries<(failures: PartitionFailures) => void>({
  "has succeeded": (failures) => failures.succeeded(5),
  "has a letter that does not count": (failures) => failures.forget(5),
  "was skipped": (failures) => failures.forgetBefore(6),
})) {
  test(`a failed record that ${name} is forgotten, also if its wait notes something later`, () => {
    const failures = failuresWith(1);
    const note = failures.failed(5, ERROR, 0);
    end(failures);
    failures.hold(note, "deadLetter");
    assert.deepEqual([failures.isClean, failures.attemptsOf(5)], [true, 0]);
  });
}

test("after a later success, a record may become a letter whatever the count of letters is", () => {
  const failures = failuresWith(1);
  for (const offset of [0, 1, 2]) failures.failed(offset, ERROR, 0);
  failures.succeeded(3);
  failures.failed(4, ERROR, 0);
  failures.gaveUp(4);
  failures.forgetBefore(5);
  failures.failed(6, ERROR, 0);
  assert.deepEqual([failures.mayGiveUp(2), failures.mayGiveUp(6)], [true, false]);
});
