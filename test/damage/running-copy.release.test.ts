import { test } from "node:test";
import { checkCopy, planOf } from "./running-copy.fixture.ts";

test("a file copy of a running node serves its records, through 300 seeds", async () => {
  for (let seed = 0; seed < 300; seed++) await checkCopy(planOf(seed));
});

test("a file copy of an idle node raises no alarm, whichever release it ran", async () => {
  for (let seed = 0; seed < 30; seed++) await checkCopy({ ...planOf(seed), isIdle: true });
});
