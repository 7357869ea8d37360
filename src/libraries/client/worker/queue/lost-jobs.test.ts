import assert from "node:assert/strict";
import { test } from "node:test";
import type { PartitionFacts } from "../../calls/lag.ts";
import { lostJobs } from "./lost-jobs.ts";

/** The log has the offsets from `startOffset` to 19. */
function facts(startOffset: number, committed?: number, shareLag?: number): PartitionFacts[] {
  const log = { startOffset, endOffset: 20 };
  return [{ topic: "jobs", partition: 0, committed, shareLag, log } as PartitionFacts];
}

for (const [when, then, now, loss] of [
  ["the log begins at the first unfinished job", facts(0, 10, 11), facts(10), undefined],
  ["the log still has as many jobs as were unfinished", facts(0, 5, 10), facts(10), undefined],
  ["the group has not begun", facts(0, undefined, 20), facts(10), undefined],
  [
    "the earlier log is unknown",
    [{ ...facts(0, 5, 15)[0]!, log: undefined }],
    facts(10),
    undefined,
  ],
  ["the present log is unknown", facts(0, 5, 15), [], undefined],
  ["all jobs were done", facts(0, 5, 0), facts(30), undefined],
  ["more jobs were unfinished than are left", facts(0, 5, 11), facts(10), "5 jobs.* 5 to 9"],
  ["one job was unfinished, and none is left", facts(0, 5, 1), facts(20), "1 job .* 5 to 19"],
] as const) {
  test(`a queue reports ${loss === undefined ? "no" : "a"} loss if ${when}`, () => {
    assert.match(lostJobs("g", then, now)?.message ?? "none", new RegExp(`${loss ?? "^none"}$`));
  });
}
