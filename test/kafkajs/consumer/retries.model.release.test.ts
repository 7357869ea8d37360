import { test } from "node:test";
import { checkRetries } from "./retries.model.fixture.ts";

test("under the option failures no record is lost, overtaken or given up early, and all succeed after a rerun", () =>
  checkRetries(100));
