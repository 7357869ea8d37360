import { test } from "node:test";
import { checkMending } from "./mending-model.fixture.ts";

test("a mended log has every record that is not reported as lost, and shows no aborted one", async () => {
  for (let seed = 1; seed <= 8; seed++) await checkMending(seed);
});
