import assert from "node:assert/strict";
import * as fs from "node:fs";
import { test } from "node:test";
import { ORDER, ORDER_2 } from "../../console/pairs/features.fixture.ts";
import { assertExit, Project, resultsIn } from "./project.fixture.ts";

test("the file of the manual is planned, applied, and then unchanged", async () => {
  await using project = await Project.start({ schemas: true, logins: true, brokers: 3 });
  await project.moldau.ok("topic delete orders -y");
  const page = fs.readFileSync(new URL("../../../docs/operate/apply.md", import.meta.url), "utf8");
  const [, yaml = ""] = /```yaml\r?\n([^]*?)```/.exec(page) ?? [];
  project.write({ "order.avsc": ORDER });
  const changes = [
    "topic orders",
    "compatibility orders-value",
    "schema orders-value",
    "acl allow User:billing read topic:orders",
    "acl allow User:billing describe topic:orders",
    "acl allow User:billing describe-configs topic:orders",
    "acl allow User:billing read group:billing",
    "acl allow User:billing alter-configs group:billing",
  ];
  for (const [flags, code, result] of [
    ["--dry-run", 0, "planned"],
    ["--check", 1, "planned"],
    ["", 0, "done"],
    ["--check", 0, "unchanged"],
    ["--prune-acls", 0, "unchanged"],
  ] as const) {
    const outcome = await project.apply(yaml, flags);
    assertExit(outcome, code);
    assert.deepEqual(
      resultsIn(outcome),
      changes.map((change) => `${result} ${change}`),
    );
  }
  assert.deepEqual(await project.topics(), ["orders 6 retention.ms=604800000"]);
  assert.equal(await project.features.registry.ownCompatibility("orders-value"), "BACKWARD");
});

test("one refused line prevents all changes, also in a dry run", async () => {
  await using project = await Project.start({ schemas: true, logins: true, partitions: 2 });
  await project.features.register("orders-value", ORDER);
  await project.moldau.ok("topic create a.b");
  project.write({
    "string.avsc": '"string"',
    "default.avsc": { ...ORDER, fields: [{ name: "id", type: "long", default: "x" }] },
  });
  const before = await project.topics();
  for (const [line, code, message] of [
    ["orders: { partitions: 1 }", 1, /has 2 partitions, and cannot be reduced/],
    ["orders: { replicas: 2 }", 1, /moldau topic alter orders --replicas 2/],
    ["orders: { config: { retension.ms: 5 } }", 1, /retension\.ms/],
    ["orders: { config: { retension.ms: null } }", 1, /did you mean: retention\.ms/],
    ["new: { config: { retension.ms: null } }", 1, /did you mean: retention\.ms/],
    ["new: { config: { cleanup.policy: keep } }", 1, /cleanup\.policy/],
    ["new: { replicas: 2 }", 1, /cannot create the topic new/],
    ["a_b: {}", 1, /collides/],
    [
      "orders: { schemas: { value: string.avsc } }",
      1,
      /not compatible with the subject orders-value/,
    ],
    ["orders: { schemas: { value: string.avsc, compatibility: FULL } }", 1, /not compatible/],
    ["new: { schemas: { value: default.avsc } }", 2, /default\.avsc/],
    ["new: { schemas: { value: missing.avsc } }", 2, /missing\.avsc: it does not exist/],
  ] as const) {
    for (const flags of ["--yes", "--dry-run"]) {
      const yaml = `topics:\n  first: {}\n  ${line}\nacls:\n  x: [{ allow: read, resources: topic:a }]`;
      const outcome = await project.apply(yaml, flags);
      assertExit(outcome, code, message);
      assert.match(outcome.stderr, /kafka\.yaml:3: /);
    }
  }
  assert.deepEqual(await project.topics(), before);
  assert.deepEqual(await project.acls(), []);
});

test("something that the user may not see or change is an error before the first change", async () => {
  await using project = await Project.start({ schemas: true, logins: true });
  await project.moldau.ok("acl create eve create,describe,describe-configs topic:new");
  project.write({ "order.avsc": ORDER });
  const eve = project.as("eve");
  for (const rest of [
    ", hidden: {} }",
    ", orders: { config: { retention.ms: null } } }",
    ", orders: { partitions: 2 } }",
    ", orders: { schemas: { value: order.avsc } } }",
    " }\nacls: { x: [{ allow: read, resources: topic:a }] }",
  ]) {
    assertExit(await project.apply(`topics: { new: {}${rest}`, "--yes", eve), 4);
  }
  assert.deepEqual(await project.topics(), ["orders 1"]);
  assertExit(await project.apply("topics: { orders: { partitions: 2 } }", "--check", eve), 1);
  assertExit(await eve.run(`apply ${project.path("out.yaml")} --export`), 4);
});

test("pruning removes only ACLs of named principals, and never those of the user", async () => {
  await using project = await Project.start({ logins: true });
  for (const acl of [
    "x read topic:a topic:a* topic:*",
    "x read topic:a --deny",
    "y read topic:a",
    "ada read topic:a",
  ]) {
    await project.moldau.ok(`acl create ${acl}`);
  }
  const before = await project.acls();
  const yaml = "acls: { x: [{ allow: read, resources: [topic:a*] }] }";
  assertExit(await project.apply(yaml), 0);
  assertExit(
    await project.apply(yaml, "--prune-acls"),
    2,
    /deny User:x read topic:a.*can gain access/,
  );
  assertExit(
    await project.apply("acls: { x: [], ada: [] }", "--prune-acls -y"),
    1,
    /logged in as User:ada/,
  );
  assert.deepEqual(await project.acls(), before);
  assertExit(await project.apply(yaml, "--prune-acls -y"), 0);
  assert.deepEqual(await project.acls(), [
    "User:ada allow read topic literal a *",
    "User:x allow read topic prefixed a *",
    "User:y allow read topic literal a *",
  ]);
});

test("a change is done only when every broker shows it", async () => {
  await using project = await Project.start({ brokers: 3 });
  const { faults } = project.features.cluster.broker;
  for (const broker of [1, 3]) {
    faults.answer("DescribeConfigs", "UNKNOWN_TOPIC_OR_PARTITION", { broker, times: Infinity });
    const yaml = `topics: { new-${broker}: { config: { retention.ms: -1 } } }`;
    assertExit(
      await project.apply(yaml, "--timeout 2s"),
      124,
      /was accepted, but broker \d (?:reports|does not respond)/,
    );
    faults.heal();
  }
});

test("a run that the registry interrupts grants nothing, and the next run finishes the work", async () => {
  await using project = await Project.start({ schemas: true, logins: true });
  await project.moldau.ok("acl create bob all topic:new cluster");
  project.write({ "order.avsc": ORDER });
  const yaml =
    "topics: { new: { schemas: { value: order.avsc } } }\nacls: { x: [{ allow: read, resources: topic:new }] }";
  const [topic, schema, acl] = ["topic new", "schema new-value", "acl allow User:x read topic:new"];
  // bob may read schemas, but not register them.
  const partial = await project.apply(yaml, "", project.as("bob"));
  assertExit(partial, 5, /MLD3019/);
  assert.deepEqual(resultsIn(partial), [`done ${topic}`, `failed ${schema}`, `failed ${acl}`]);
  assert.deepEqual(await project.acls(), []);
  assert.deepEqual(resultsIn(await project.apply(yaml)), [
    `unchanged ${topic}`,
    `done ${schema}`,
    `done ${acl}`,
  ]);
});

const ITEM = { type: "record", name: "Item", fields: [{ name: "id", type: "long" }] };
const WITH_IMPORTS = {
  "item.avsc": ITEM,
  "cart.avsc": { type: "record", name: "Cart", fields: [{ name: "item", type: "Item" }] },
  "shop/money.proto": 'syntax = "proto3"; package shop; message Money { int64 cents = 1; }',
  "shop/bill.proto":
    'syntax = "proto3"; package shop; import "shop/money.proto"; message Bill { Money sum = 1; }',
  "id.json": { type: "string" },
  "user.json": { type: "object", properties: { id: { $ref: "id.json" } } },
};
const TOPICS_WITH_IMPORTS = `topics:
  carts: { schemas: { value: { file: cart.avsc, references: { Item: items-value } } } }
  items: { schemas: { value: item.avsc, compatibility: FULL } }
  bills: { schemas: { key: { file: user.json, compatibility: NONE }, value: shop/bill.proto } }
`;

test("imports of all formats are registered first, and an incompatible import prevents all changes", async () => {
  await using project = await Project.start({ schemas: true });
  const { registry } = project.features;
  project.write(WITH_IMPORTS);
  assertExit(await project.apply(TOPICS_WITH_IMPORTS), 0);
  assertExit(await project.apply(TOPICS_WITH_IMPORTS, "--check"), 0);
  project.write({ "item.avsc": { ...ORDER_2, name: "Item" } });
  assertExit(await project.apply(TOPICS_WITH_IMPORTS), 0);
  assert.deepEqual((await registry.version("carts-value", "latest")).references, [
    { name: "Item", subject: "items-value", version: 2 },
  ]);
  project.write({ "item.avsc": { ...ITEM, fields: [{ name: "id", type: "string" }] } });
  assertExit(
    await project.apply(`${TOPICS_WITH_IMPORTS}  new: {}`),
    1,
    /items-value[^]*carts-value/,
  );
  assert.deepEqual(await project.topics(), ["bills 1", "carts 1", "items 1", "orders 1"]);
});

test("an export changes nothing in its own cluster, gives an empty one the same state, and names its omissions", async () => {
  await using source = await Project.start({ schemas: true, logins: true });
  source.write(WITH_IMPORTS);
  const rest = `  __proto__: { partitions: 3, config: { flush.ms: 9223372036854775806, cleanup.policy: [compact, delete] } }
  "null": { config: { min.cleanable.dirty.ratio: 0.0001, preallocate: true } }
  "1.10": {}
acls:
  "*": [{ allow: describe, resources: [topic:*] }]
  User:CN=a b,O=c: [{ deny: all, resources: [cluster, "exact:group:a: #b*", 'group:"literal*"'], host: "::1" }]`;
  assertExit(await source.apply(TOPICS_WITH_IMPORTS + rest, "--yes"), 0);
  const acls = await source.acls();
  await source.features.register("other", ORDER);
  await source.features.kafka.admin.createAcls([
    { resourceType: "topic", resourceName: "literal*", principal: "User:x", operation: "read" },
  ]);
  const file = source.path("out/kafka.yaml");
  assertExit(
    await source.moldau.run(`apply ${file} --export`),
    0,
    /subject "other"[^]*topic:.*literal\*/,
  );
  const text = fs.readFileSync(file, "utf8");
  assert.match(text, /^# .*subject "other"/m);
  await source.moldau.ok(`apply ${file} --check`);

  await using copy = await Project.start({ schemas: true, logins: true });
  await copy.moldau.ok(`apply ${file} --yes`);
  assert.deepEqual(await copy.topics(), await source.topics());
  assert.deepEqual(await copy.acls(), acls);
  for (const subject of ["carts-value", "items-value", "bills-key", "bills-value", "id.json"]) {
    const [found, wanted] = await Promise.all(
      [copy, source].map(async ({ features: { registry } }) => ({
        ...(await registry.version(subject, "latest")),
        id: await registry.ownCompatibility(subject),
      })),
    );
    assert.deepEqual(found, wanted);
  }

  assertExit(await copy.moldau.run(`apply ${file} --export`), 2, /kafka\.yaml already exists/);
  assert.equal(fs.readFileSync(file, "utf8"), text);
  await copy.moldau.ok(`apply ${file} --export --yes`);
  assert.doesNotMatch(fs.readFileSync(file, "utf8"), /subject "other"/);
});

test("an export leaves out a schema whose import would be written outside its folder, or has two versions", async () => {
  await using project = await Project.start({ schemas: true });
  const { registry } = project.features;
  await project.moldau.ok("topic create carts items");
  await project.features.register("id", { type: "string" }, "JSON");
  await project.features.register("items-value", ITEM);
  await project.features.register("items-value", { ...ORDER_2, name: "Item" });
  await registry.register("orders-value", {
    schemaType: "JSON",
    schema: '{"$ref":"../../id.json"}',
    references: [{ name: "../../id.json", subject: "id", version: 1 }],
  });
  await registry.register("carts-value", {
    schemaType: "AVRO",
    schema: JSON.stringify(WITH_IMPORTS["cart.avsc"]),
    references: [{ name: "Item", subject: "items-value", version: 1 }],
  });
  const outcome = await project.moldau.run(`apply ${project.file} --export`);
  assertExit(outcome, 0, /carts-value is left out[^]*orders-value is left out/);
  assert.deepEqual(resultsIn(outcome), [
    `done file ${project.path("kafka-schemas/items-value/items-value.avsc")}`,
    `done file ${project.file}`,
  ]);
});
