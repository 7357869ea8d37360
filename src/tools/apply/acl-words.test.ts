import assert from "node:assert/strict";
import { test } from "node:test";
import { aclOperation, aclResource, operationsFor, principalOf } from "./acl-words.ts";
import { operationText, resourceText } from "../admin/names/acl-text.ts";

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
    const resource = aclResource(text);
    assert.equal(resourceText({ ...resource, resourceName: resource.resourceName ?? "" }), text);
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
