import { test } from "node:test";
import { openDatabase } from "./outbox-scene.fixture.ts";
import { checkRule } from "./worker-model.fixture.ts";

await openDatabase();

test("careless functions, outages and replays leave one row and one event for each record", async () => {
  for (let seed = 2; seed <= 40; seed++) await checkRule(seed);
});
