/** Servers that accept a change and report something else. Moldau does not, so these brokers are scripted. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { FakeCluster } from "../../src/client/admin/fake-cluster.fixture.ts";
import { Cluster } from "../../src/client/cluster/cluster.ts";
import { SimWorld } from "../../src/platform/simulated/platform.ts";
import { ApiKey } from "../../src/protocol/apis.ts";
import {
  AclOperation,
  AclPermissionType,
  PatternType,
  ResourceType,
} from "../../src/protocol/constants.ts";
import {
  describeAclsRequest,
  describeAclsResponse,
} from "../../src/protocol/messages/describe-acls.ts";
import {
  describeConfigsRequest,
  describeConfigsResponse,
} from "../../src/protocol/messages/describe-configs.ts";
import { memoryFiles } from "../../src/apply/memory-files.ts";
import { observe, observeTopics } from "../../src/apply/observe.ts";
import { planTopic } from "../../src/apply/plan-topic.ts";
import { planChanges } from "../../src/apply/plan.ts";
import { readDeclaration } from "../../src/apply/read-declaration.ts";
import { waitForAcls, waitForTopics } from "../../src/apply/visibility.ts";

async function scene(yaml: string) {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 1);
  const broker = fake.broker(1);
  broker.limit(ApiKey.DESCRIBE_TOPIC_PARTITIONS, undefined);
  const { platform } = fake.world.host("client").start();
  const cluster = await fake.run(
    Cluster.connect({ platform, bootstrap: [broker.address], requestTimeoutMs: 2000 }),
  );
  return {
    fake,
    broker,
    cluster,
    declaration: await readDeclaration("k", memoryFiles([["k", yaml]])),
  };
}

test("an ACL that is listed under a number is found by its resource id, or the error names both", async () => {
  const { fake, broker, cluster, declaration } = await scene(
    "acls: { sa-1: &a [{ allow: read, resources: topic:a }], x: *a }",
  );
  broker.serve(describeAclsRequest, describeAclsResponse, ({ principalFilter }) => ({
    resources: ["a", "b"].map((resourceName) => ({
      resourceType: ResourceType.TOPIC,
      resourceName,
      patternType: PatternType.LITERAL,
      acls: [
        {
          principal: principalFilter === "UserV2:*" ? "User:sa-1" : "User:77",
          host: "*",
          operation: AclOperation.READ,
          permissionType: AclPermissionType.ALLOW,
        },
      ],
    })),
  }));
  const observed = await fake.run(observe({ cluster }, declaration));
  const changes = planChanges(declaration, observed, { pruneAcls: true }).filter(
    (change) => change.kind === "acl",
  );
  assert.deepEqual(
    changes.map(({ action, name, isUnchanged }) => `${isUnchanged ? "keep" : action} ${name}`),
    [
      "keep allow User:sa-1 read topic:a",
      "create allow User:x read topic:a",
      "delete allow User:sa-1 read topic:b",
    ],
  );
  await fake.run(waitForAcls(cluster, changes.slice(0, 1)));
  await assert.rejects(
    fake.run(waitForAcls(cluster, changes)),
    /no ACL "allow User:x read topic:a" \(but the same rule for User:77/,
  );
});

test("the error about an ignored setting has its line, its declared value and the reported one", async () => {
  const { fake, broker, cluster, declaration } = await scene(
    "topics: { a: { config: { min.insync.replicas: 2, flush.ms: 5 } } }",
  );
  fake.leaders.set("a", [1]);
  broker.serve(describeConfigsRequest, describeConfigsResponse, ({ resources }) => ({
    results: resources.map(({ resourceType, resourceName }) => ({
      resourceType,
      resourceName,
      configs: [{ name: "flush.ms", value: "100" }],
    })),
  }));
  const found = await fake.run(observeTopics(cluster, declaration.topics));
  const changes = declaration.topics.map((topic) => planTopic(topic, found.get("a")));
  await assert.rejects(
    fake.run(waitForTopics(cluster, changes, new Set())),
    /reports 100 instead of 5 for flush\.ms of the topic a \(k:1\), no value instead of 2 for min\.insync\.replicas/,
  );
});
