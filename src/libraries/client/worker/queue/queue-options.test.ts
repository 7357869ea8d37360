import assert from "node:assert/strict";
import { test } from "node:test";
import { queueOptionsOf } from "./queue-options.ts";

const QUEUE = { group: "g", order: "none" } as const;

test("a queue accepts an option of consumer groups only if it is switched off", () => {
  assert.equal(queueOptionsOf({ ...QUEUE, removePredecessors: false }, false).group, "g");
  assert.throws(
    () => queueOptionsOf({ ...QUEUE, removePredecessors: true }, false),
    /cannot have the option removePredecessors/,
  );
});

test("a queue rejects an undecodable job that it should skip, so that the job does not return", () => {
  assert.equal(queueOptionsOf({ ...QUEUE, onDecodeError: "skip" }, false).onDecodeError, "reject");
});
