import assert from "node:assert/strict";
import { test } from "node:test";
import { brokerError, kafkaError } from "../../client/errors/errors.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { isTransient } from "./retries.ts";

test("an instance outlives the loss of a producer, a transaction or its membership", () => {
  for (const [code, expected] of [
    ["GROUP_ID_NOT_FOUND", true],
    ["UNKNOWN_MEMBER_ID", true],
    ["INVALID_PRODUCER_EPOCH", true],
    ["INVALID_PRODUCER_ID_MAPPING", true],
    ["INVALID_TXN_STATE", true],
    ["OUT_OF_ORDER_SEQUENCE_NUMBER", true],
    ["TRANSACTION_COORDINATOR_FENCED", true],
    ["UNKNOWN_PRODUCER_ID", true],
    ["NOT_ENOUGH_REPLICAS", true],
    ["TOPIC_AUTHORIZATION_FAILED", false],
    ["INVALID_TRANSACTION_TIMEOUT", false],
  ] as const) {
    const cause = brokerError(ErrorCode[code], {});
    assert.equal(isTransient(cause), expected, code);
    assert.equal(
      isTransient(kafkaError("wrapped", { code: "INVALID_REQUEST", cause })),
      expected,
      code,
    );
    // A callback may use a client of its own, whose errors must stop the program.
    assert.equal(
      isTransient(new MoldauError("a step failed", { code: "STEP_FAILED", cause })),
      false,
    );
  }
  assert.equal(isTransient(undefined), false);
});
