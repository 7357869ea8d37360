import { test } from "node:test";
import { compareSequences } from "./sequences.fixture.ts";

test("generated calls give the same results, events and committed offsets as with kafkajs", () =>
  compareSequences(1, 2));
