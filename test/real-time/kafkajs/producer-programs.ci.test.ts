import { test } from "node:test";
import { comparePrograms, everyCall } from "./producer-programs.fixture.ts";

test("calls with odd arguments succeed where they do in kafkajs, and fail with its words", (t) =>
  comparePrograms(t, everyCall()));
