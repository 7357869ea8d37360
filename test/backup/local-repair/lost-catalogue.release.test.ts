import { test } from "node:test";
import { checkRelisting } from "./lost-catalogue.fixture.ts";

for (const hasBackup of [true, false]) {
  for (const isRunning of [true, false]) {
    for (const batch of [undefined, 0, 1, 2, 3, 4, 5]) {
      test(`tiered records survive lost events: ${JSON.stringify({ hasBackup, isRunning, batch })}`, () =>
        checkRelisting(hasBackup, { isRunning, batch }));
    }
  }
}
