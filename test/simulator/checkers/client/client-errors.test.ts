import assert from "node:assert/strict";
import { test } from "node:test";
import { brokerError, clientError } from "../../../../src/libraries/client/errors/errors.ts";
import { ErrorCode } from "../../../../src/common/protocol/error-code.ts";
import { ClientRun } from "../checked-run.fixture.ts";

test("an error of the client that the call does not expect breaks the invariant", () => {
  const run = new ClientRun();
  run.checkers.clientErrors.thrown("a send", clientError("TIMED_OUT", "late"), ["TIMED_OUT"]);
  assert.equal(run.broken, undefined);
  run.checkers.clientErrors.thrown("a send", clientError("CLOSED", "over"), ["TIMED_OUT"]);
  assert.equal(run.broken, "client-errors");
});

test("an error of another kind breaks the invariant", () => {
  const run = new ClientRun();
  const thrown = new TypeError("x is not a function");
  run.checkers.clientErrors.thrown("a send", thrown, ["TIMED_OUT"]);
  assert.equal(run.broken, "client-errors");
});

test("a storage error needs a disk fault", () => {
  for (const isFull of [true, false]) {
    const run = new ClientRun();
    if (isFull) run.excuses.begin({ name: "full disk", explains: ["KAFKA_STORAGE_ERROR"] });
    const thrown = brokerError(ErrorCode.KAFKA_STORAGE_ERROR, {});
    run.checkers.clientErrors.thrown("createTopic", thrown, []);
    assert.equal(run.broken, isFull ? undefined : "client-errors");
  }
});
