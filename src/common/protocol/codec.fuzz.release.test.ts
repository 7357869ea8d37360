import { ok } from "node:assert/strict";
import { test } from "node:test";
import { fuzzCodecs } from "./codec.fuzz.ts";

const CASES = 100_000;

test("in many more cases, values survive encoding and both codecs agree on damaged bytes", async () => {
  ok((await fuzzCodecs({ cases: CASES, seed: 20_260_722 })) >= CASES);
});
