import { test } from "node:test";
import { comparePrograms, generate } from "./producer-programs.fixture.ts";

const PROGRAMS = 288;

test("generated producers, transactions and admins never give up where kafkajs continues", (t) =>
  comparePrograms(
    t,
    Array.from({ length: PROGRAMS }, (_, seed) => generate(seed)),
  ));
