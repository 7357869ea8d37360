import assert from "node:assert/strict";
import { test } from "node:test";
import { tokensOf } from "./schema-tokens.ts";

test("the tokens are the whole text, also if a comment or a string has no end", () => {
  const proto = 'option java_package = "a;b{";\nmessage A { int64 id = 1; } // The end.';
  for (const whole of [proto, '/* open "', '"open'])
    assert.equal(
      tokensOf(whole)
        .map(({ text }) => text)
        .join(""),
      whole,
    );
});
