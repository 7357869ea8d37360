import { test } from "node:test";
import { comparePrograms, everyCall, frozenCalls } from "./producer-programs.fixture.ts";

test("odd calls and frozen calls succeed where they do in kafkajs, and fail with its words", (t) =>
  comparePrograms(t, [...everyCall(), ...frozenCalls()]));
