import assert from "node:assert/strict";
import { test } from "node:test";
import {
  aclOperation,
  aclResource,
  aclsOfWords,
  checkedAcl,
  operationsFor,
  principalOf,
} from "./acl.ts";
import { aclName, operationText, principalText, resourceText } from "../../admin/names/acl-text.ts";

test("resources are parsed and formatted", () => {
  for (const text of [
    "topic:orders",
    "topic:orders-*",
    "topic:*",
    "group:billing",
    "txn:shop-*",
    "token:abc",
    "user:ada",
    "cluster",
  ]) {
    assert.equal(resourceText(aclResource(text)), text);
  }
  assert.deepEqual(aclResource("topic:orders-*"), {
    resourceType: "topic",
    resourceName: "orders-",
    patternType: "prefixed",
  });
  // To Kafka, `*` is a literal name for all topics, not an empty prefix.
  assert.equal(aclResource("topic:*").patternType, "literal");
  assert.equal(aclResource("transactional-id:a").resourceType, "transactionalId");
});

test("an unknown resource or operation is refused with the most similar one", () => {
  assert.throws(() => aclResource("orders"), { remedy: /^write topic:orders, group:/ });
  assert.throws(() => aclResource("topc:orders"), { remedy: "did you mean: topic:…" });
  assert.throws(() => aclResource("topic:"), { message: '"topic:" has no name' });
  assert.throws(() => aclOperation("raed"), { remedy: "did you mean: read" });
});

test("operations can be written in our way and in Kafka's", () => {
  for (const text of ["describe-configs", "DescribeConfigs", "DESCRIBE_CONFIGS"]) {
    assert.equal(aclOperation(text), "describeConfigs");
  }
  assert.equal(operationText("twoPhaseCommit"), "two-phase-commit");
  assert.equal(operationText("read"), "read");
});

test("producer and consumer stand for their operations on each resource", () => {
  assert.deepEqual(operationsFor("producer", "topic"), [
    "write",
    "describe",
    "create",
    "describeConfigs",
  ]);
  assert.deepEqual(operationsFor("consumer", "group"), ["read", "alterConfigs"]);
  assert.deepEqual(operationsFor("read,alter", "topic"), ["read", "alter"]);
  assert.throws(() => operationsFor("consumer", "transactionalId"), {
    message: "a consumer needs no operation on a txn",
    remedy: "it needs topic and group",
  });
});

test("a user's name becomes a principal", () => {
  assert.equal(principalOf("ada"), "User:ada");
  assert.equal(principalOf("User:CN=ada"), "User:CN=ada");
});

test("the names of an object's inherited properties are no resources or operations", () => {
  for (const word of ["constructor", "__proto__"]) {
    assert.throws(() => aclResource(`${word}:a`), { message: /is not a resource/ });
    assert.throws(() => operationsFor(word, "topic"), { message: /there is no operation/ });
  }
});

function aclsOf(principal: string, ...words: string[]): string[] {
  return aclsOfWords({ principal, host: "*", permission: "deny" }, words)
    .map(checkedAcl)
    .map(aclName);
}

test("operations apply to the resources that follow them", () => {
  assert.deepEqual(
    aclsOf("a", "read", "topic:x", "group:y", "write,alter", "topic:z", "describe", "cluster"),
    ["read topic:x", "read group:y", "write topic:z", "alter topic:z", "describe cluster"].map(
      (grant) => `deny User:a ${grant}`,
    ),
  );
  for (const words of [
    "read write topic:x",
    "read topic:x write",
    "read topic:x write alter topic:y",
  ])
    assert.throws(() => aclsOf("a", ...words.split(" ")), { message: /is not a resource/ });
});

test("each name has a text of its own, which is read as that name", () => {
  const names = ["a", "a*", "a ", "a\u200b", "a\u{e0001}", "a\nb", '"a"', "a'b", "exact:a", "a,b"];
  const texts = new Set<string>();
  for (const resourceName of names) {
    assert.equal(principalOf(principalText(`User:${resourceName}`)), `User:${resourceName}`);
    for (const patternType of ["literal", "prefixed"] as const) {
      const resource = { resourceType: "group", resourceName, patternType } as const;
      const text = resourceText(resource);
      assert.match(text, /^[ -~]*[!-~]$/);
      assert.deepEqual(
        { ...aclResource(text), isExactName: true },
        { ...resource, isExactName: true },
      );
      assert.deepEqual(aclsOf("a", "read", text), [`deny User:a read ${text}`]);
      texts.add(text);
    }
  }
  assert.equal(texts.size, 2 * names.length);
});

test("quotes do not admit what can never match, or what would match everything", () => {
  for (const resource of ['topic:"sal*"', 'topic:"salaries "', "exact:topic:a b"])
    assert.throws(() => aclsOf("a", "read", resource), { message: /no topic can match/ });
  assert.throws(() => aclsOf("a", "read", 'group:"*"'), { message: /has a \*/ });
});

test("the placeholder of a remedy is refused as a user", () => {
  assert.throws(() => aclsOf("USER", "read", "topic:a"), { message: /is a placeholder/ });
  assert.deepEqual(aclsOf('"USER"', "read", "topic:a"), ["deny User:USER read topic:a"]);
});
