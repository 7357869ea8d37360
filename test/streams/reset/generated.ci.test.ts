import { test } from "node:test";
import { checkResets } from "./check.fixture.ts";

test("resets of steps give the results of the model", () => checkResets(1));
