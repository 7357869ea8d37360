import assert from "node:assert/strict";
import { test } from "node:test";
import type { RetryPolicy } from "../../failures/retry-policy.ts";
import { JobFailures, OutageGuard } from "./job-failures.ts";

/** Jobs in the order in which they were taken. Two of them may become letters between two successes. */
function take(count: number, wasLetter = false): JobFailures[] {
  const guard = new OutageGuard({ giveUpMax: 2 } as RetryPolicy);
  return Array.from({ length: count }, () => new JobFailures(guard, wasLetter));
}

const letters = (jobs: JobFailures[]): number => jobs.filter((job) => job.mayGiveUp()).length;

test("only giveUpMax jobs become letters between two successes of earlier jobs", () => {
  const [earlier, ...jobs] = take(5);
  assert.deepEqual([letters(jobs), letters(jobs)], [2, 0]);
  earlier!.succeeded();
  assert.equal(letters(jobs), 2);
});

test("all jobs before the newest success become letters, in whatever order the successes come", () => {
  const [oldest, ...jobs] = take(6);
  jobs.pop()!.succeeded();
  oldest!.succeeded();
  assert.equal(letters(jobs), 4);
});

test("a job that was a letter before is never held", () => {
  assert.equal(letters(take(4, true)), 4);
});
