import assert from "node:assert/strict";
import { test } from "node:test";
import { filesBelow } from "../../../scripts/lib.ts";
import { outputOf } from "./installation.fixture.ts";

test("actionlint finds nothing in the workflows", async () => {
  assert.equal(await outputOf("actionlint", filesBelow(".github/workflows", ".yml")), "");
});
