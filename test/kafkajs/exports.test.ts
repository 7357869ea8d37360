import assert from "node:assert/strict";
import { test } from "node:test";
import kafkajs from "kafkajs";
import * as dropIn from "../../src/libraries/kafkajs/index.ts";

test("the drop-in exports the names of kafkajs, and has each of them in its default export", () => {
  const { default: defaultExport, ...namedExports } = dropIn;
  assert.deepEqual(Object.keys(namedExports).sort(), Object.keys(kafkajs).sort());
  assert.deepEqual(defaultExport, namedExports);
});
