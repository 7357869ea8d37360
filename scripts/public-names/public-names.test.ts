import assert from "node:assert/strict";
import { test } from "node:test";
import { listText, missingIn, parseList } from "./name-list.ts";
import { currentNames, listedNames } from "./public-names.ts";

const current = await currentNames();

test("no public name, method, option, flag, output field, route, metric or setting has disappeared", () => {
  assert.deepEqual(missingIn(current, listedNames()), []);
});

test("every public name is in the list", () => {
  assert.deepEqual(missingIn(listedNames(), current), [], 'run "npm run docs"');
});

test("a name that is gone is reported with its owner, and so is a whole owner", () => {
  const listed = parseList("members of Kafka\n  close\n  consume\nmoldau tail\n  -n\n");
  const left = parseList(listText(new Map([["members of Kafka", new Set(["close", "share"])]])));
  assert.deepEqual(missingIn(left, listed), ["members of Kafka: consume", "moldau tail"]);
});
