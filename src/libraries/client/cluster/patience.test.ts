import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { brokerError, clientError } from "../errors/errors.ts";
import { Patience } from "./patience.ts";

const limits = { retries: 2, failingMs: 40_000, silentMs: 100_000 };
const refusal = brokerError(ErrorCode.NOT_ENOUGH_REPLICAS, {});

test("each kind of failure has its own time", () => {
  const patience = new Patience(limits, 0);
  const cause = Object.assign(new Error("x"), { code: "ETIMEDOUT" });
  const failures = [
    refusal,
    clientError("CONNECTION_CLOSED", "x"),
    clientError("CONNECTION_FAILED", "x", { cause }),
  ];
  let nowMs = 0;
  const ends = failures.map((failure) => {
    do nowMs += 1000;
    while (!patience.isUsedUp(nowMs, failure));
    return nowMs;
  });
  assert.deepEqual(ends, [40_000, 80_000, 180_000]);
});

test("a freeze of any length costs less than one attempt", () => {
  for (const failure of [refusal, undefined]) {
    const patience = new Patience(limits, 0);
    const ends = [1, 2, 3, 4].map((days) => patience.isUsedUp(days * 86_400_000, failure));
    assert.deepEqual(ends, [false, false, false, true]);
  }
});
