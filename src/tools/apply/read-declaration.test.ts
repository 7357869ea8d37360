import assert from "node:assert/strict";
import { test } from "node:test";
import type { UserFiles } from "../../common/platform/disk.ts";
import { principalOf } from "../changes/input/acl.ts";
import type { Declaration } from "./declaration.ts";
import { memoryFiles } from "./memory-files.ts";
import { readDeclaration, readDeclarationForStart } from "./read-declaration.ts";
import { aclName } from "../admin/names/acl-text.ts";

const SCHEMAS = { "schemas/long.avsc": '"long"', "int.avsc": '"int"', "broken.avsc": "{\n\n]" };

function read(yaml: string): Promise<Declaration> {
  return readDeclaration("k.yaml", memoryFiles(Object.entries({ ...SCHEMAS, "k.yaml": yaml })));
}

/** Each text has its mistake in its last line. */
async function assertRefused(
  cases: readonly (readonly [yaml: string, cause: RegExp])[],
): Promise<void> {
  for (const [yaml, cause] of cases) {
    const where = new RegExp(`^k\\.yaml:${yaml.split("\n").length}: `);
    await assert.rejects(read(yaml), { code: "INVALID_DECLARATION", message: where }, yaml);
    await assert.rejects(read(yaml), { message: cause }, yaml);
  }
}

const topic = (fields: string): string => `topics:\n  a:\n    ${fields}`;
const rule = (fields: string): string => `acls:\n  x:\n    - { ${fields} }`;

test("names and values stay as they are written, in every version of YAML", async () => {
  const names = ["1.10", "007", "1e3", "no", "null", "2026-01-01", "__proto__", "constructor"];
  const config =
    "{ flush.ms: 9223372036854775807, a: 0.10, b: off, c: ~, d: 'null', e: '', f: [x, y] }";
  for (const start of ["", "%YAML 1.1\n---\n"]) {
    const { topics } = await read(
      `${start}topics:\n${names.map((name) => `  ${name}: { config: ${config} }\n`).join("")}`,
    );
    assert.deepEqual(
      topics.map(({ name }) => name),
      names,
    );
    assert.deepEqual(
      [...(topics[0]?.config.values() ?? [])],
      ["9223372036854775807", "0.10", "off", null, "null", "", "x,y"],
    );
  }
});

test("line endings and encodings change neither the content nor the lines", async () => {
  const yaml = "# a comment\n\ntopics:\n  a:\n    partitions: 2\n---\n";
  const expected = await read(yaml);
  assert.equal(expected.topics[0]?.where, "k.yaml:4");
  for (const ending of ["\r\n", "\r"]) {
    for (const encoding of ["utf8", "utf16le"] as const) {
      const bytes = Buffer.from(`\ufeff${yaml.replaceAll("\n", ending)}`, encoding);
      assert.deepEqual(
        await readDeclaration("k.yaml", { ...memoryFiles([]), readFile: () => bytes }),
        expected,
      );
    }
  }
});

test("a merge key adds the fields that a map does not have, and the first source wins", async () => {
  const { topics } = await read(`x-small: &small { partitions: 1, replicas: 1 }
x-big: &big { partitions: 9, config: &kept { retention.ms: -1 } }
topics:
  a: { replicas: 3, <<: [*small, *big] }
  b: { config: { <<: *kept, preallocate: true } }
  c:`);
  assert.deepEqual(
    topics.map(({ partitions, replicas, config }) => [partitions, replicas, [...config.keys()]]),
    [
      [1, 3, ["retention.ms"]],
      [undefined, undefined, ["preallocate", "retention.ms"]],
      [undefined, undefined, []],
    ],
  );
});

test("a mistake in the structure is refused with its line", async () => {
  await assertRefused([
    ["# nothing", /neither topics nor acls/],
    ["topics: {}\ntopic: {}", /no field "topic"/],
    ["topics: {}\n---\nacls: {}", /second YAML document/],
    ["topics:\n  a: {}\n  'a': {}", /repeated; the first is at k\.yaml:2/],
    ["topics:\n  - name: a", /must be a map/],
    ["? - topics\n- a", /no colon/],
    ["topics:\n  a: null", /but is null/],
    ["topics:\n\ta: {}", /not valid YAML/],
    ["topics:\n  a: *other", /no anchor/],
    ["x-a: &a {}\ntopics: &a\n  a: *a", /no anchor/],
    [topic("partitions: !env COUNT"), /tag "!env"/],
    [topic("Partitions: 1"), /no field "Partitions"/],
    [topic("\u00a0partitions: 1"), /\\u00a0partitions/],
    ...["0", "-1", "1.5", "0x10", "1,000", "2147483648"].map(
      (count) => [topic(`partitions: ${count}`), /whole number/] as const,
    ),
    [topic("replicas:"), /is empty/],
  ]);
});

test("an error of syntax quotes its line, with the characters that cannot be seen", async () => {
  await assert.rejects(read(topic("partitions:\u00a06\n    replicas: 1")), {
    message: /^k\.yaml:3: " {4}partitions:\\u00a06" is not valid YAML/,
  });
  await assert.rejects(read("```yaml\ntopics:\n  a:\n```"), { remedy: /Markdown/ });
});

test("invalid, internal and colliding names of topics are refused", async () => {
  await assertRefused([
    ...["a b", "..", "ä", "a*", "x".repeat(250)].map(
      (name) => [`topics:\n  ${name}:`, /not a valid name/] as const,
    ),
    ...["__consumer_offsets", "__cluster_metadata", "_schemas"].map(
      (name) => [`topics:\n  ${name}:`, /internal/] as const,
    ),
    ["topics:\n  a.b_c:\n  a_b.c:", /collide/],
  ]);
});

test("a setting without a value, or with a unit, is refused", async () => {
  await assertRefused([
    [topic("config:\n      retention.ms:"), /has no value/],
    [topic("config: { cleanup.policy: compact,delete }"), /delete has no value/],
    [topic("config: { retention.ms: 604,800,000 }"), /800 has no value/],
    [topic("config: { retention: { ms: 1 } }"), /single value/],
    ...["7d", "''", "1e9", "1_000", "604.800", "0x10"].map(
      (value) => [topic(`config: { retention.ms: ${value} }`), /milliseconds/] as const,
    ),
    [topic("config: { retention.bytes: 10GB }"), /number of bytes/],
  ]);
  await assert.rejects(read(topic("config: { retention.ms: 7d }")), { remedy: "write 604800000" });
});

test("an ACL that would match other clients or resources than it seems to is refused", async () => {
  await assertRefused([
    ...["user:x", "'User: x'", "'User:'", "svc-*", "“x”", "x\u200b", "${USER}"].map(
      (name) => [`acls:\n  ${name}: []`, /principal/] as const,
    ),
    ["acls:\n  x: []\n  User:x: []", /repeated/],
    ["acls:\n  x:", /list of rules/],
    [rule("allow: read, deny: write, resources: cluster"), /either allow or deny/],
    [rule("deny: [], resources: cluster"), /operations and resources/],
    [rule("deny: read"), /operations and resources/],
    [rule("deny: raed, resources: cluster"), /no operation "raed"/],
    [rule("deny: read, resources: [topic: a]"), /single value/],
    [rule("deny: read, resources: ['topic:a b']"), /no topic can match/],
    [rule("deny: read, resources: 'group:a, topic:b'"), /several resources/],
    ...["topic:*-prod", "group:a*b*", "topic:**"].map(
      (name) => [rule(`deny: read, resources: [${name}]`), /not at the end/] as const,
    ),
    [rule("allow: read, resources: cluster, host: "), /is empty/],
    [rule("allow: read, resources: cluster, hosts: 10.0.0.1"), /no field "hosts"/],
    ...["localhost", "10.0.0.*", "10.0.0.0/33", "a/0", "''"].map(
      (host) => [rule(`deny: read, resources: cluster, host: ${host}`), /not an IP/] as const,
    ),
  ]);
});

test("an operation that its resource does not have causes a warning where it leaves a rule without effect", async () => {
  for (const fields of [
    "deny: [read, write], resources: cluster",
    "deny: [alter, write], resources: cluster",
    "deny: write, resources: [topic:a, group:a]",
    "deny: read, resources: txn:a",
    "deny: delete, resources: token:a",
    "deny: describe, resources: user:a",
    "allow: cluster-action, resources: topic:a",
  ]) {
    const [principal] = (await read(rule(fields))).principals;
    assert.match(principal?.warning ?? "", /^k\.yaml:3: .* has no operation .* no request matches/);
    assert.notDeepEqual(principal?.acls, []);
  }
  for (const fields of [
    "deny: write, resources: exact:group:a",
    "deny: delete, resources: cluster",
    "allow: read, resources: cluster",
    "allow: create, resources: [topic:a, group:a]",
  ])
    assert.equal((await read(rule(fields))).principals[0]?.warning, undefined);
});

test("a name that looks like a mistake is refused, unless it is marked as exact", async () => {
  const principals = [
    "billing, shop",
    "billing shop",
    "a,b",
    "Usr:billing",
    "Group:admins",
    "User:User:a",
    "User:$APP_USER",
    "$(whoami)",
    "%USER%",
    "<name>",
    "CN=a, O=b",
    "User:CN=a,User:b",
    "CN=$APP",
  ];
  const resources = [
    "group:payroll topic:cards",
    "txn:a - topic:b",
    "group:a,b",
    "group:a;b",
    "group:$APP",
    'group:"a',
    "group:[a]",
  ];
  const ofPrincipal = (name: string): string => `acls:\n  ${JSON.stringify(name)}: []`;
  const ofResource = (name: string): string => rule(`deny: read, resources: '${name}'`);
  await assertRefused([
    ...principals.map((name) => [ofPrincipal(name), /principal/] as const),
    ...[...resources, "cluster:a topic:b"].map((name) => [ofResource(name), /several/] as const),
  ]);
  const usual = ["CN=a b,O=c\\, d", "o'brien@example.com", "host$", "User:arn:aws:iam::1:role/a"];
  for (const name of [...usual, ...principals.map((one) => `exact:${one}`)]) {
    const [found] = (await read(ofPrincipal(name))).principals;
    assert.equal(found?.name, principalOf(name.replace("exact:", "")));
  }
  for (const name of resources) {
    const [found] = (await read(ofResource(`exact:${name}`))).principals;
    assert.deepEqual(
      found?.acls.map((acl) => acl.resourceName),
      [name.replace(/^\w+:/, "")],
    );
  }
});

test("a rule stands for each operation on each resource, with a host as Kafka compares it", async () => {
  const { principals } = await read(
    rule("deny: ['Read, write', read], resources: [topic:a*, group:*], host: '::1'"),
  );
  assert.deepEqual(
    principals[0]?.acls.map(aclName),
    ["read topic:a*", "write topic:a*", "read group:*", "write group:*"].map(
      (words) => `deny User:x ${words} from 0:0:0:0:0:0:0:1`,
    ),
  );
});

test("schemas are read beside the file, and their mistakes have the line that names them", async () => {
  const files = memoryFiles([
    ["in/k.yaml", topic("schemas: { key: schemas\\long.avsc }")],
    ["in/schemas/long.avsc", '"long"'],
  ]);
  const { subjects } = await readDeclaration("in/k.yaml", files);
  assert.deepEqual(
    subjects.map(({ name, schema }) => [name, schema]),
    [["a-key", '"long"']],
  );
  await assertRefused([
    [topic("schemas: { value: broken.avsc }"), /broken\.avsc/],
    [topic("schemas: { value: none.avsc }"), /none\.avsc/],
    [topic("schemas: { compatibility: FULL }"), /key or value/],
    [topic("schemas: { value: int.avsc, compatibility: }"), /is empty/],
    [topic("schemas: { value: int.avsc, compatibility: BACKWARDS }"), /cannot be "BACKWARDS"/],
    [topic("schemas: { value: { file: int.avsc, references: { A: b } } }"), /does not import "A"/],
  ]);
});

test("two different files for one subject are refused", async () => {
  const record = (name: string, type: string): string =>
    JSON.stringify({ type: "record", name, fields: [{ name: "a", type }] });
  const files = memoryFiles([
    [
      "k.yaml",
      "topics:\n  a: { schemas: { value: a/cart.avsc } }\n  b: { schemas: { value: b/cart.avsc } }",
    ],
    ["a/cart.avsc", record("Cart", "Item")],
    ["b/cart.avsc", record("Cart", "Item")],
    ["a/item.avsc", record("Item", "int")],
    ["b/item.avsc", record("Item", "long")],
  ]);
  await assert.rejects(readDeclaration("k.yaml", files), {
    message: /^k\.yaml:3: the subject Item would get both/,
  });
});

test("input beyond the limits is refused", async () => {
  const unread = (kind: "file" | "other", sizeBytes: number): UserFiles => ({
    status: () => ({ kind, sizeBytes, modifiedMs: 0 }),
    readFile: () => assert.fail("the file must not be read"),
    list: () => [],
  });
  await assert.rejects(
    readDeclaration("k.yaml", unread("file", 4 * 1024 * 1024 + 1)),
    /at most 4 MiB/,
  );
  await assert.rejects(readDeclaration("k.yaml", unread("other", 0)), /not a regular file/);
  const doubling = Array.from(
    { length: 40 },
    (_, at) => `x-${at + 1}: &a${at + 1} [*a${at}, *a${at}]`,
  );
  await assert.rejects(read(`x-0: &a0 a\n${doubling.join("\n")}`), /aliases written out/);
  await assert.rejects(read(`topics: ${"[".repeat(30)}${"]".repeat(30)}`), /nested deeper/);
  await assert.rejects(read(`topics: ${"[".repeat(100_000)}`), /nested deeper/);
  await assert.rejects(read(`x-a: ${"a".repeat(70_000)}`), /a value has more than/);
});

test("a start reads its file to the end, although it exceeds a limit of moldau apply", async () => {
  const fields = (count: number): string =>
    Array.from({ length: count }, (_, i) => `s${i}: 1`).join(", ");
  const topics = Array.from({ length: 200 }, (_, i) => `  t${i}: { config: *c }\n`).join("");
  for (const [start, cause] of [
    [`x-a: ${"a".repeat(70_000)}\ntopics:\n`, /a value has more than/],
    [`${"#\n".repeat(60_000)}topics:\n`, /comments, empty lines/],
    [`x-c: &c { ${fields(1001)} }\ntopics:\n${topics}`, /settings of topics/],
    [
      `x-c: &c { ${fields(1001)} }\nx-d: { <<: [${"*c, ".repeat(500)}] }\ntopics:\n`,
      /merged fields/,
    ],
  ] as const) {
    const files = memoryFiles([["k.yaml", `${start}  last: {}`]]);
    const declaration = await readDeclarationForStart("k.yaml", files);
    assert.match(declaration.tolerated?.message ?? "", cause);
    assert.equal(declaration.topics.at(-1)?.name, "last");
  }
});
