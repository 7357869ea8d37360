/** The option `apply` of the test kit, and with it the rules of every start with a file. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import {
  aclDigest,
  readAppliedAcls,
  rememberAcls,
} from "../../src/tools/changes/security/applied-acls.ts";
import type { Change } from "../../src/tools/apply/change.ts";
import { planAclCreations } from "../../src/tools/apply/plan-acls.ts";
import { readDeclaration } from "../../src/tools/apply/read-declaration.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { clientError } from "../../src/libraries/client/errors/errors.ts";
import {
  createMissing,
  type CreateMissingOptions,
} from "../../src/tools/host/apply/create-missing.ts";
import { skipDependents, type Skip } from "../../src/tools/host/apply/start-changes.ts";
import { createLogger } from "../../src/common/logging/logger.ts";
import { ConfigResourceType } from "../../src/server/metadata/image.ts";
import { nodeDisk } from "../../src/common/platform/node/disk.ts";
import { runningNodeOf, testBroker, type TestBroker } from "../../src/testing/test-broker.ts";
import { ACLS, ORDER_SCHEMA, project, SCHEMAS, shapeOf, TOPICS } from "./start-files.fixture.ts";

const users = { admin: "secret", shop: { password: "secret", acls: [] } };
const as = (broker: TestBroker, username: string): Promise<Kafka> =>
  broker.connect({ sasl: { mechanism: "PLAIN", username, password: "secret" } });
const warnings = ({ log }: TestBroker): string =>
  log.filter((line) => /WARN/i.test(line)).join("\n");

for (const [brokers, clock] of [
  [1, "real"],
  [2, "manual"],
  [3, "virtual"],
] as const) {
  test(`topics, schemas and ACLs exist at once (brokers: ${brokers}, clock: ${clock})`, async (t) => {
    const { file } = project(t, TOPICS + SCHEMAS + ACLS);
    await using broker = await testBroker({ apply: file, brokers, clock, users });
    for (let id = 1; id <= brokers; id++) {
      const { broker: own } = runningNodeOf(broker, id) ?? assert.fail("each broker must run");
      const { partitions = [] } = own.image.topic("orders") ?? {};
      assert.deepEqual(
        partitions.map(({ isr }) => isr.length),
        Array(6).fill(brokers),
      );
      assert.equal(own.image.acls.size, 1);
    }
    await broker.topic("orders").produce({ value: "despite min.insync.replicas" });
    const get = async (path: string): Promise<string> =>
      (await broker.schemaRegistry.fetch(path)).text();
    assert.equal(await get("/subjects/orders-value/versions/1/schema"), ORDER_SCHEMA);
    assert.match(await get("/config/orders-value"), /"FULL"/);
    assert.doesNotMatch(warnings(broker), /kafka\.yaml/);
  });
}

test("without users the ACLs are skipped with a warning, and without schemas there is no registry", async (t) => {
  const { file } = project(t, TOPICS + ACLS);
  await using broker = await testBroker({ apply: pathToFileURL(file), clock: "virtual" });
  assert.match(warnings(broker), /kafka\.yaml:7: the ACLs are skipped/);
  assert.throws(() => broker.schemaRegistry, { code: "NO_REGISTRY" });
  const kafka = await broker.connect();
  assert.equal(await shapeOf(kafka.admin, "orders"), "6x1");
  // Afterwards the name is an ordinary one.
  await kafka.admin.deleteTopic("orders");
  assert.ok(await runningNodeOf(broker)?.broker.topicCreator.ensure("orders"));
});

test("a bad file is refused with its line before the data directory is created", async (t) => {
  const { file, folder } = project(t, TOPICS.replace("partitions", "partition"));
  const path = join(folder, "data");
  await assert.rejects(testBroker({ apply: file, disk: "directory", path }), /kafka\.yaml:3: /);
  assert.equal(fs.existsSync(path), false);
  await assert.rejects(testBroker({ apply: new URL("https://example.com/") }), /apply/);
});

test("if the cluster refuses one topic, the start fails and has created no other", async (t) => {
  const { file, folder } = project(t, `${TOPICS}  late:\n    config: { retention.hours: 1 }\n`);
  const options = { disk: "directory", path: join(folder, "data"), clock: "virtual" } as const;
  await assert.rejects(testBroker({ ...options, apply: file }), {
    code: "APPLY_FAILED",
    message: /kafka\.yaml:7: .*late.*retention\.hours/,
  });
  await using broker = await testBroker(options);
  assert.deepEqual(await (await broker.connect()).admin.listTopics(), []);
});

test("a later start creates what is new, changes nothing, and gives no revoked permission back", async (t) => {
  const { file, folder } = project(t, TOPICS + SCHEMAS + ACLS);
  const path = join(folder, "data");
  const options = { apply: file, disk: "directory", path, clock: "virtual", users } as const;
  const resource = { type: "topic", name: "orders" } as const;
  {
    await using broker = await testBroker(options);
    const { admin } = await as(broker, "admin");
    await admin.deleteAcls([{ principal: "User:shop" }]);
    await admin.alterConfigs(resource, { "retention.ms": "2000000" });
  }
  const topics = `${TOPICS.replace("6", "8") + SCHEMAS.replace("FULL", "NONE")}  added: {}\n`;
  fs.writeFileSync(file, `${topics + ACLS}    - { allow: read, resources: [topic:added] }\n`);
  fs.writeFileSync(join(folder, "order.avsc"), '"string"');
  await using broker = await testBroker(options);
  const { admin } = await as(broker, "admin");
  assert.deepEqual(
    (await admin.describeAcls()).map(({ resourceName }) => resourceName),
    ["added"],
  );
  assert.deepEqual([await shapeOf(admin, "orders"), await shapeOf(admin, "added")], ["6x1", "1x1"]);
  const [retention] = await admin.describeConfigs(resource, { names: ["retention.ms"] });
  assert.equal(retention?.value, "2000000");
  const versions = await broker.schemaRegistry.fetch("/subjects/orders-value/versions");
  assert.deepEqual(await versions.json(), [1]);
  for (const expected of [
    /the topic orders differs.*partitions is 6, declared 8/,
    /retention\.ms is 2000000, declared 1000000/,
    /compatibility is FULL, declared NONE/,
    /the schema of orders-value differs/,
    /the ACL .*shop.*orders.* is not created again/,
  ]) {
    assert.match(warnings(broker), expected);
  }
});

/** The options with which a broker of a running cluster applies a file. */
async function startOf(
  broker: TestBroker,
  file: string,
  id: number,
  lines: string[],
): Promise<CreateMissingOptions> {
  const { clock } = broker.platform();
  return {
    node: runningNodeOf(broker, id) ?? assert.fail("the broker must run"),
    clock,
    declaration: await readDeclaration(file, nodeDisk),
    brokers: undefined,
    signal: new AbortController().signal,
    onWait: (reason) => void lines.push(reason),
    logger: createLogger({
      level: "warn",
      format: "text",
      sink: (line) => void lines.push(line),
      nowMs: () => 0,
    }),
    async open() {
      const kafka = await as(broker, "admin");
      return { kafka, close: () => kafka.close() };
    },
  };
}

test("three nodes apply one file at once, and none gives back a permission that another has created", async (t) => {
  const { file } = project(t, TOPICS + ACLS);
  await using broker = await testBroker({ brokers: 3, clock: "virtual", users });
  const lines: string[] = [];
  const starts = await Promise.all([1, 2, 3].map((id) => startOf(broker, file, id, lines)));
  await Promise.all(starts.map(createMissing));
  assert.deepEqual(lines, []);
  const { admin } = await as(broker, "admin");
  assert.equal(await shapeOf(admin, "orders"), "6x3");
  await admin.deleteAcls([{ principal: "User:shop" }]);
  await broker.settle();
  await Promise.all(starts.map(createMissing));
  assert.deepEqual(await admin.describeAcls(), []);
});

test("a transient error is retried and named, and another error fails the start of a new cluster", async (t) => {
  const { file } = project(t, "topics:\n  orders: {}\n");
  await using broker = await testBroker({ clock: "virtual", users });
  const lines: string[] = [];
  const start = await startOf(broker, file, 1, lines);
  const errors = [clientError("TIMED_OUT", "too slow"), clientError("CONNECTION_CLOSED", "closed")];
  const open = async (): ReturnType<typeof start.open> => {
    const error = errors.shift();
    if (error !== undefined) throw error;
    return start.open();
  };
  await createMissing({ ...start, open });
  assert.match(lines.join("\n"), /waiting to apply.*too slow.*\n.*closed/);
  assert.equal(await shapeOf((await as(broker, "admin")).admin, "orders"), "1x1");
  await (await as(broker, "admin")).admin.deleteTopic("orders");
  await broker.settle();
  const kafka = await as(broker, "shop");
  const unauthorized = createMissing({
    ...start,
    open: async () => ({ kafka, close: () => kafka.close() }),
  });
  await assert.rejects(unauthorized, { code: "APPLY_FAILED", remedy: /super\.users/ });
});

test("a missing topic with more replicas than the cluster will have fails the start", async (t) => {
  const { file } = project(t, TOPICS);
  await using broker = await testBroker({ clock: "virtual", users });
  const start = { ...(await startOf(broker, file, 1, [])), brokers: 1 };
  await assert.rejects(createMissing(start), /kafka\.yaml:2: the topic orders needs 3 replicas/);
  await broker.topic("orders").create();
  await assert.doesNotReject(createMissing(start));
});

test("the cluster remembers more ACLs than one setting can hold, in a format that stays", async () => {
  const acl = {
    principal: "User:shop",
    host: "*",
    resourceType: "topic",
    patternType: "literal",
    resourceName: "orders",
    operation: "write",
    permission: "allow",
  } as const;
  assert.equal(aclDigest(acl), "1cd68bae02d34fff");
  const digests = Array.from({ length: 2500 }, (_, index) =>
    aclDigest({ ...acl, resourceName: `t${index}` }),
  );
  await using broker = await testBroker({ clock: "virtual" });
  await rememberAcls((await broker.connect()).cluster, digests);
  await broker.faults.restart();
  assert.deepEqual(await readAppliedAcls((await broker.connect()).cluster), new Set(digests));
});

test("a stored record keeps a start from creating its ACL, and a start stores the same record", async (t) => {
  const { file } = project(t, ACLS);
  const [name, value] = ["moldau.applied.acls.e47e33854f8e6598", "1cd68bae02d34fff"];
  const defaults = { type: "broker", name: "" } as const;
  await using broker = await testBroker({ clock: "virtual", users });
  const { admin } = await as(broker, "admin");
  const start = await startOf(broker, file, 1, []);
  await admin.alterConfigs(defaults, { [name]: value });
  await broker.settle();
  await createMissing(start);
  assert.deepEqual(await admin.describeAcls(), []);
  await admin.alterConfigs(defaults, { [name]: null });
  await broker.settle();
  await createMissing(start);
  await broker.settle();
  const stored = start.node.broker.image.configsOf(ConfigResourceType.BROKER, "");
  assert.equal(stored.get(name), value);
});

test("a start always creates a missing deny rule, and no allow rule without it", async (t) => {
  const deny = "acls:\n  shop:\n    - { deny: read, resources: [topic:cards] }\n";
  const { file } = project(t, deny);
  await using broker = await testBroker({ apply: file, clock: "virtual", users });
  const { admin } = await as(broker, "admin");
  await broker.topic("cards").create();
  await admin.deleteAcls([{ principal: "User:shop" }]);
  await broker.settle();
  fs.writeFileSync(file, `${deny}    - { allow: read, resources: [topic:*] }\n`);
  const start = await startOf(broker, file, 1, []);
  const permissions = async (): Promise<string[]> =>
    (await admin.describeAcls()).map(({ permission }) => permission).sort();
  broker.faults.answer("CreateAcls", "INVALID_REQUEST");
  await createMissing(start);
  assert.deepEqual(await permissions(), []);
  await createMissing(start);
  assert.deepEqual(await permissions(), ["allow", "deny"]);
});

test("a refused deny rule keeps the allow rules from being created", async (t) => {
  const { file } = project(t, `${ACLS}    - { deny: read, resources: [topic:cards] }\n`);
  const { principals } = await readDeclaration(file, nodeDisk);
  const changes = planAclCreations(principals, []);
  const skips = new Map<Change, Skip>([[changes[0]!, { reason: "is refused", remedy: "" }]]);
  skipDependents(changes, skips);
  assert.match(skips.get(changes[1]!)?.reason ?? "", /needs the ACL deny/);
});

test("a start skips the schemas that import a changed file, also indirectly", async (t) => {
  const topicOf = (name: string): string => `  ${name}: { schemas: { value: ${name}.proto } }\n`;
  const { file, folder } = project(t, `topics:\n${topicOf("bill")}`);
  const write = (name: string, text: string): void =>
    fs.writeFileSync(join(folder, `${name}.proto`), `syntax = "proto3"; ${text}`);
  write("money", "message Money { int64 cents = 1; }");
  write("bill", 'import "money.proto"; message Bill { Money sum = 1; }');
  write("item", 'import "money.proto"; message Item { Money price = 1; }');
  write("refund", 'import "item.proto"; message Refund { Item item = 1; }');
  write("note", "message Note { string text = 1; }");
  const path = join(folder, "data");
  const options = { apply: file, disk: "directory", path, clock: "virtual" } as const;
  await (await testBroker(options))[Symbol.asyncDispose]();
  write("money", "message Money { int64 cents = 1; string currency = 2; }");
  fs.appendFileSync(file, topicOf("refund") + topicOf("note"));
  await using broker = await testBroker(options);
  assert.match(warnings(broker), /refund-value is not created, because it needs .*item\.proto/);
  const subjects = await broker.schemaRegistry.fetch("/subjects");
  assert.deepEqual(await subjects.json(), ["bill-value", "money.proto", "note-value"]);
});

test("a start registers nothing while the registry imports or is read-only", async (t) => {
  const { file, folder } = project(t, TOPICS + SCHEMAS);
  for (const [mode, scope] of [
    ["IMPORT", "/mode"],
    ["READONLY", "/mode/orders-value"],
  ] as const) {
    const options = { disk: "directory", path: join(folder, mode), clock: "virtual" } as const;
    {
      await using first = await testBroker({ ...options, schemaRegistry: true });
      const headers = { "content-type": "application/json" };
      const body = JSON.stringify({ mode });
      assert.ok((await first.schemaRegistry.fetch(scope, { method: "PUT", headers, body })).ok);
    }
    await using broker = await testBroker({ ...options, apply: file });
    assert.match(warnings(broker), new RegExp(`schema of orders-value .* in the mode ${mode}`));
    assert.deepEqual(await (await broker.schemaRegistry.fetch("/subjects")).json(), []);
    assert.equal((await broker.schemaRegistry.fetch("/config/orders-value")).status, 404);
  }
});

test("a cluster in use starts despite refusals, missing brokers and lasting errors, and gets the rest", async (t) => {
  const { file } = project(t, `${TOPICS}  a.b: {}\n  fine: {}\n${ACLS}`);
  await using broker = await testBroker({ clock: "virtual", users });
  await broker.topic("a_b").create();
  const lines: string[] = [];
  const start = await startOf(broker, file, 1, lines);
  const { admin } = await as(broker, "admin");
  broker.faults.answer("CreateTopics", "NOT_CONTROLLER", { times: Infinity });
  await createMissing(start);
  assert.match(lines.join("\n"), /the node starts anyway/);
  assert.equal((await admin.describeAcls()).length, 1);
  broker.faults.heal();
  await createMissing({ ...start, brokers: 1 });
  assert.deepEqual((await admin.listTopics()).map(({ name }) => name).sort(), ["a_b", "fine"]);
  assert.match(
    lines.join("\n"),
    /the topic orders is not created[^]*the topic a\.b is not created/,
  );
});

test("without a bucket the tiering settings are skipped with a warning", async (t) => {
  const config = "{ remote.storage.enable: TRUE, local.retention.ms: 1000, retention.ms: 5000 }";
  const { file } = project(t, `topics:\n  orders: { config: ${config} }\n`);
  await using broker = await testBroker({ apply: file, clock: "virtual" });
  assert.match(warnings(broker), /kafka\.yaml:2: the tiering settings .* are skipped/);
  const { image } = runningNodeOf(broker)?.broker ?? assert.fail("the broker must run");
  const own = image.configsOf(ConfigResourceType.TOPIC, "orders");
  assert.deepEqual([...own], [["retention.ms", "5000"]]);
});

test("a start warns of a rule without effect and of an exceeded limit, and creates everything", async (t) => {
  const rule = "acls:\n  shop: [{ deny: write, resources: group:shop }]\n";
  const { file } = project(t, `x-note: ${"a".repeat(70_000)}\n${TOPICS}${rule}`);
  await using broker = await testBroker({ apply: file, clock: "virtual", users });
  assert.match(warnings(broker), /kafka\.yaml:1: a value has more than .* starts anyway/);
  assert.match(warnings(broker), /kafka\.yaml:\d+: a group has no operation write/);
  const { admin } = await as(broker, "admin");
  assert.equal(await shapeOf(admin, "orders"), "6x1");
  assert.ok((await admin.describeAcls()).some(({ permission }) => permission === "deny"));
});
