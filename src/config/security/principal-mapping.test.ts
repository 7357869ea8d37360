import assert from "node:assert/strict";
import { test } from "node:test";
import { principalMapping } from "./principal-mapping.ts";

const NAME = "CN=kafka-server1,OU=KafkaProd,O=Acme";

test("the first rule that matches makes the name", () => {
  const rules =
    "RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/,RULE:^CN=(.*?),OU=(.*?),O=.*$/$1@$2/L,DEFAULT";
  const map = principalMapping(rules);
  assert.equal(map(NAME), "kafka-server1@kafkaprod");
  assert.equal(map("CN=ada,OU=ServiceUsers,C=DE"), "ada");
  assert.equal(map("CN=other"), "CN=other");
});

test("without rules the whole name counts, and rules that cannot be read are refused", () => {
  assert.equal(principalMapping("DEFAULT")(NAME), NAME);
  assert.equal(principalMapping("RULE:^CN=(.*?),.*$/$1/U")(NAME), "KAFKA-SERVER1");
  for (const rules of ["RULE:^CN=(.*)", "DEFAULT,oops", "RULE:(/x/"]) {
    assert.throws(() => principalMapping(rules), rules);
  }
});
