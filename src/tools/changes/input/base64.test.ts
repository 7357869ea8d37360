import assert from "node:assert/strict";
import { test } from "node:test";
import { parseBase64 } from "./base64.ts";

test("Base64 is read in both alphabets, with or without padding", () => {
  const read = ["", "+/8=", "-_8", "YQ==", "YQ"].map((text) => parseBase64(text)?.toString("hex"));
  assert.deepEqual(read, ["", "fbff", "fbff", "61", "61"]);
});

test("a text that would lose characters is refused", () => {
  for (const text of ["a", "abcde", "=", "a==", "a===", "YQ=", "YQ==YQ==", "Y Q", "ä"])
    assert.equal(parseBase64(text), undefined, text);
});
