import { ok } from "node:assert/strict";
import { test } from "node:test";
import { fuzzCodecs } from "./codec.fuzz.ts";

const CASES = 10_000;

test("values survive encoding, and both codecs decode or refuse the same damaged bytes", async () => {
  ok((await fuzzCodecs({ cases: CASES, seed: 1 })) >= CASES);
});
