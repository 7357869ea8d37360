import { test } from "node:test";
import { checkElection, generateElection } from "./check.fixture.ts";

test("an unclean election leaves the results of the model or an error", () =>
  checkElection(generateElection(25), 25));
