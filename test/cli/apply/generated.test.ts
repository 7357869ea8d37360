import { test } from "node:test";
import { applyGeneratedFiles } from "./generated-runs.fixture.ts";

test("generated files leave their state and an empty plan, also after interrupted and simultaneous runs", () =>
  applyGeneratedFiles(1, 3));
