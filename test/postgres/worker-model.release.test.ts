import { test } from "node:test";
import { openDatabase } from "./outbox-scene.fixture.ts";
import { checkHistory } from "./release-history.fixture.ts";
import { checkRule } from "./worker-model.fixture.ts";

await openDatabase();

test("careless functions, outages and replays leave one row and one event for each record", async () => {
  for (let seed = 2; seed <= 40; seed++) await checkRule(seed);
});

test("a history of releases processes each order once", async () => {
  for (let seed = 2; seed <= 30; seed++) await checkHistory(seed);
});
