/** A bundler may load the package several times, so an error can come from another copy than the class that a program has imported. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { MoldauError } from "../../src/common/core/errors.ts";
import * as postgres from "../../src/libraries/postgres/index.ts";
import * as streams from "../../src/libraries/streams/index.ts";

test("each error class of the outbox and of stream programs accepts the errors of other copies", () => {
  const classes = Object.entries({ ...postgres, ...streams }).filter(
    ([, value]) => typeof value === "function" && value.prototype instanceof MoldauError,
  );
  assert.ok(classes.length >= 4);
  for (const [name, errorClass] of classes) {
    const ofOtherCopy: unknown = Object.create({ [Symbol.for(`moldau.class.${name}`)]: true });
    assert.ok(ofOtherCopy instanceof (errorClass as typeof Error), name);
  }
});
