import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { jaasText, parseJaas } from "./jaas.ts";

test("an entry of a Java client is parsed", () => {
  const entry = parseJaas(
    ' org.apache.kafka.common.security.plain.PlainLoginModule REQUIRED\n  username="ada" password=\'o"p\' debug=true ;',
  );
  assert.equal(entry?.module, "org.apache.kafka.common.security.plain.PlainLoginModule");
  assert.deepEqual(
    [...(entry?.options ?? [])],
    [
      ["username", "ada"],
      ["password", 'o"p'],
      ["debug", "true"],
    ],
  );
});

test("names of options may contain dashes and dollar signs, as those of users do", () => {
  const entry = parseJaas('a.PlainLoginModule required user_first-node="1" user_$b=2;');
  assert.deepEqual(
    [...(entry?.options ?? [])],
    [
      ["user_first-node", "1"],
      ["user_$b", "2"],
    ],
  );
});

test("an entry without an end or a module is refused", () => {
  for (const text of ["", "PlainLoginModule", 'Module required username="a"', "required;"]) {
    assert.equal(parseJaas(text), undefined, text);
  }
});

test("any user and password can be formatted and parsed again", async () => {
  await fc.assert(
    fc.property(fc.string(), fc.string(), (username, password) => {
      const entry = parseJaas(jaasText("SCRAM-SHA-512", username, password));
      assert.equal(entry?.options.get("username"), username);
      assert.equal(entry?.options.get("password"), password);
    }),
  );
});
