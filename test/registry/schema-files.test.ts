import assert from "node:assert/strict";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { after, before, test } from "node:test";
import { scratchFolder } from "../cli/moldau.fixture.ts";
import { Session } from "../cli/session.fixture.ts";
import { startTestRegistry, type TestRegistry } from "./registry.fixture.ts";

const scratch = scratchFolder();
let moldau: Session;
let registry: TestRegistry;
let env: Record<string, string>;
before(async () => {
  moldau = await Session.open();
  registry = await startTestRegistry(moldau.target.bootstrap, moldau.platform());
  env = { MOLDAU_REGISTRY: registry.url };
});
after(async () => {
  await registry.close();
  await moldau.close();
  scratch.remove();
});

function file(name: string, content: string | object): string {
  const path = join(scratch.path, name);
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.writeFileSync(
    path,
    Buffer.isBuffer(content) || typeof content === "string" ? content : JSON.stringify(content),
  );
  return path;
}

async function register(subject: string, ...args: readonly string[]): Promise<string[]> {
  const rows = await moldau.lines(["schema", "register", subject, ...args], { env });
  return rows.map((row) => `${String(row["name"])} ${String(row["result"])}`);
}

const namesIn = (types: string): string[] =>
  [...types.matchAll(/^export \w+ (\w+)/gm)]
    .map((match) => match[1] ?? "")
    .filter((name) => !name.endsWith("Input"));

test("a .proto file is checked and registered with the files that it imports", async () => {
  const money = (fields: string): string =>
    file(
      "proto/common/money.proto",
      `syntax = "proto3"; package common; import "google/type/date.proto"; message Money { ${fields} }`,
    );
  money("int64 cents = 1;");
  file(
    "proto/shop/v1/line.proto",
    'syntax = "proto3"; import "common/money.proto"; message Line { common.Money price = 1; }',
  );
  const order = file(
    "proto/shop/v1/order.proto",
    'syntax = "proto3"; package shop.v1; import "common/money.proto"; import "line.proto"; message Order { Line line = 1; }',
  );
  const all = (result: string): string[] =>
    ["common/money.proto", "line.proto", "orders-value"].map((name) => `${name} ${result}`);
  assert.deepEqual(await register("orders-value", order, "--dry-run"), all("planned"));
  await moldau.ok(["schema", "check", "orders-value", order], { env });
  assert.deepEqual(await moldau.lines(["schema", "list"], { env }), []);
  assert.deepEqual(await register("orders-value", order), all("done"));
  assert.deepEqual(await register("orders-value", order), all("unchanged"));
  assert.deepEqual(namesIn(await moldau.ok(["schema", "types", "orders-value"], { env })), [
    "Money",
    "Line",
    "Order",
  ]);

  money("string cents = 1;");
  const { code, stdout } = await moldau.run(
    ["schema", "check", "orders-value", order, "-o", "ndjson"],
    { env },
  );
  assert.equal(code, 1);
  assert.match(
    stdout,
    /"subject":"orders-value","problem":"FIELD_TYPE_DIFFERS at \/common.Money\/cents/,
  );
  assert.equal((await moldau.run(["schema", "register", "orders-value", order], { env })).code, 1);
  money("int64 cents = 1; string currency = 2;");
  await moldau.ok(["schema", "check", "orders-value", order], { env });
  assert.deepEqual(await register("orders-value", order), all("done"));
  assert.deepEqual(await register("old-value", order, "--reference", "line.proto=line.proto:1"), [
    "old-value done",
  ]);
});

test("Avro and JSON Schema files find the files beside them, and types need no registry", async () => {
  const record = (name: string, type: unknown): object => ({
    type: "record",
    name,
    namespace: "a",
    fields: [{ name: "f", type }],
  });
  file("avro/broken.avsc", "{");
  const address = file("avro/where.avsc", record("Address", "string"));
  const user = file("avro/user.avsc", record("User", ["null", "Address"]));
  file("json/parts/tag.json", { type: "object", properties: { name: { type: "string" } } });
  const note = file("json/note.schema.json", {
    $id: "note.schema.json",
    items: { $ref: "parts/tag.json" },
    not: { items: { $ref: "note.schema.json" } },
  });
  const types = await moldau.ok(["schema", "types", user, address, note]);
  assert.deepEqual(namesIn(types), ["Address", "User", "Tag", "Note"]);
  assert.deepEqual(await register("users-value", user), ["a.Address done", "users-value done"]);
  assert.deepEqual(await register("notes-value", note), [
    "parts/tag.json done",
    "notes-value done",
  ]);
  const far = file("elsewhere/far.avsc", record("Far", "a.User"));
  assert.match(
    await moldau.fails(["schema", "types", far], 1),
    /far\.avsc: not a valid Avro schema: there is no type "a.User"/,
  );
  assert.deepEqual(
    namesIn(await moldau.ok(["schema", "types", far, "--import-path", dirname(user)])),
    ["Address", "User", "Far"],
  );
});

test("a comment, a byte order mark and UTF-16 do not change the format of a file", async () => {
  for (const [type, schema] of [
    ["JSON", '{"type":"object"}'],
    ["AVRO", '{"type":"record","name":"R","fields":[]}'],
  ] as const) {
    const subject = `commented-${type}`;
    assert.deepEqual(await register(subject, file("plain.json", schema)), [`${subject} done`]);
    for (const content of [
      `// "type": "enum"\r\n${schema}`,
      Buffer.from(`\ufeff/* Licence */\n\n${schema}`, "utf16le"),
    ]) {
      assert.deepEqual(await register(subject, file("commented.json", content)), [
        `${subject} unchanged`,
      ]);
    }
  }
});

test("a file that is missing, empty or imports itself is named", async () => {
  assert.match(
    await moldau.fails(["schema", "types", file("empty.proto", "")], 2),
    /empty\.proto is empty/,
  );
  const missing = await moldau.run(["schema", "types", join(scratch.path, "gone.avsc")]);
  assert.match(missing.stderr, /gone\.avsc.*it does not exist/);
  file("cycle/b.proto", 'import "a.proto";');
  const cycle = file("cycle/a.proto", 'import "b.proto";');
  assert.match(
    await moldau.fails(["schema", "types", cycle], 2),
    /a\.proto uses itself through other files/,
  );
});
