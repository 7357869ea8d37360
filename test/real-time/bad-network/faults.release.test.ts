import assert from "node:assert/strict";
import { availableParallelism } from "node:os";
import { after, describe, test } from "node:test";
import { FAULTS } from "./faults.fixture.ts";
import { PARTS } from "./shop.fixture.ts";
import { logFolderOf, runTrial } from "./trial.fixture.ts";

/** Each fault has a deployment of its own. Deployments that share a slow core delay each other's records. */
const FAULTS_AT_ONCE = Math.max(2, availableParallelism());

function printTable(rows: readonly (readonly string[])[]): void {
  const table = [["fault", "lasted", ...PARTS], ...rows];
  const widthOf = (column: number): number =>
    table.reduce((most, row) => Math.max(most, row[column]?.length ?? 0), 0);
  console.log("The longest delay of a record, in seconds:");
  for (const row of table)
    console.log(row.map((cell, column) => cell.padEnd(widthOf(column))).join("  "));
}

describe(
  "a service resumes in time, reports the truth and loses nothing",
  { concurrency: FAULTS_AT_ONCE },
  () => {
    const rows: string[][] = [];
    after(() => printTable(rows));
    for (const fault of FAULTS) {
      test(`if ${fault.name}`, async () => {
        const { violations, cells } = await runTrial(fault);
        rows.push([fault.name, ...cells]);
        assert.ok(
          violations.length === 0,
          [...violations, `The logs are in ${logFolderOf(fault)}.`].join("\n"),
        );
      });
    }
  },
);
