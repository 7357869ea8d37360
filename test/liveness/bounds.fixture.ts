/** Reads the times after which a service resumes from the manual, so that tests check what users read. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

const PAGE = "docs/operate/network-faults.md";
const text = readFileSync(new URL(`../../${PAGE}`, import.meta.url), "utf8");

export interface ResumeBounds {
  readonly plainMs: number;
  readonly transactionalMs: number;
}

/** The bounds of the one row whose fault begins with these words, such as "A broker hangs". */
export function resumeBounds(fault: string): ResumeBounds {
  const rows = text.split("\n").filter((line) => line.startsWith(`| ${fault}`));
  assert.equal(rows.length, 1, `${PAGE} must have one row that begins with "${fault}"`);
  const [, plain, transactional] = /\| (\d+) s \| (\d+) s \|$/.exec(rows[0]!) ?? [];
  assert.ok(transactional !== undefined, `the row "${fault}" must end with two times`);
  return { plainMs: 1000 * Number(plain), transactionalMs: 1000 * Number(transactional) };
}

/** The number of seconds that a sentence of the page states, in milliseconds. */
function manualBoundMs(sentence: RegExp): number {
  const [, seconds] = sentence.exec(text.replaceAll(/\s+/g, " ")) ?? [];
  assert.ok(seconds !== undefined, `${PAGE} must have a sentence like ${sentence.source}`);
  return 1000 * Number(seconds);
}

/** From an election until consumers read from the new leader. */
export const LEAVE_MS = manualBoundMs(/leaves a former leader within (\d+) seconds/);
/** The greatest age of a reported lag of 0. */
export const LAG_AGE_MS = manualBoundMs(/was true at most (\d+) seconds ago/);
