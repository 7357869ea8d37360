import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { scratchFolder } from "../cli/moldau.fixture.ts";
import { Session } from "../cli/session.fixture.ts";
import { avroRecord, startTestRegistry, type TestRegistry } from "./registry.fixture.ts";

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

function file(name: string, text: string): string {
  const path = join(scratch.path, name);
  fs.writeFileSync(path, text);
  return path;
}

test("schemas are registered, checked, listed and deleted", async () => {
  const first = file("user.avsc", avroRecord("User", [["name", "string"]]));
  const broken = file("broken.avsc", avroRecord("User", [["age", "int"]]));
  const [planned] = await moldau.lines(["schema", "register", "users-value", first, "--dry-run"], {
    env,
  });
  assert.deepEqual([planned?.["result"], planned?.["action"]], ["planned", "create"]);
  assert.deepEqual(await moldau.lines(["schema", "list"], { env }), []);
  const [done] = await moldau.lines(["schema", "register", "users-value", first], { env });
  assert.deepEqual(done?.["differences"], [
    { field: "version", before: null, after: "1" },
    { field: "id", before: null, after: "1" },
  ]);
  const [again] = await moldau.lines(["schema", "register", "users-value", first], { env });
  assert.equal(again?.["result"], "unchanged");
  const outcome = await moldau.run(["schema", "check", "users-value", broken, "-o", "ndjson"], {
    env,
  });
  assert.equal(outcome.code, 1);
  assert.match(outcome.stdout, /READER_FIELD_MISSING_DEFAULT_VALUE/);
  assert.match(
    await moldau.fails(["schema", "register", "users-value", broken], 1, { env }),
    /incompatible with an earlier schema/,
  );
  assert.deepEqual(
    await moldau.lines(["schema", "compatibility", "users-value", "none"], { env }),
    [{ subject: "users-value", compatibility: "NONE" }],
  );
  await moldau.ok(["schema", "register", "users-value", broken], { env });
  assert.deepEqual(await moldau.lines(["schema", "list", "users.*"], { env }), [
    { subject: "users-value", version: 2, id: 2, type: "AVRO" },
  ]);
  const shown = await moldau.ok(
    ["schema", "show", "users-value", "--version", "1", "-o", "table"],
    { env },
  );
  assert.match(shown, /^\{\n {2}"type": "record"/);
  assert.match(await moldau.fails(["schema", "delete", "users-value"], 2, { env }), /--yes/);
  await moldau.ok(["schema", "delete", "users-value", "--yes"], { env });
  await moldau.ok(["schema", "delete", "users-value", "--permanent", "--yes"], { env });
  assert.match(
    await moldau.fails(["schema", "show", "users-value"], 3, { env }),
    /Subject 'users-value' not found/,
  );
  assert.match(await moldau.fails(["schema", "list"], 2), /no address of a schema registry/);
});

test("schema types prints what a program reads and writes", async () => {
  const order = {
    type: "record",
    name: "Order",
    namespace: "shop",
    doc: "An order.",
    fields: [
      { name: "id", type: "long" },
      { name: "total", type: { type: "bytes", logicalType: "decimal", precision: 9, scale: 2 } },
      { name: "state", type: { type: "enum", name: "State", symbols: ["OPEN", "PAID"] } },
      { name: "parts", type: { type: "array", items: ["null", "Order"] } },
    ],
  };
  await moldau.ok(
    ["schema", "register", "orders-value", file("order.avsc", JSON.stringify(order))],
    { env },
  );
  const avro = await moldau.ok(["schema", "types", "orders-value"], { env });
  assert.equal(
    avro.slice(avro.indexOf("\n\n") + 2),
    `export type State = "OPEN" | "PAID";

/** An order. */
export interface Order {
  id: number | bigint;
  total: string;
  state: State;
  parts: (null | Order)[];
}

/** An order. */
export interface OrderInput {
  id: number | bigint;
  total: string | number | bigint;
  state: State;
  parts: readonly (null | OrderInput)[];
}
`,
  );
  const proto =
    'syntax = "proto3"; message Click { string url = 1; int64 at = 2; map<string, Tag> tags = 3; oneof by { string user = 4; } message Tag { repeated double x = 1; } }';
  await moldau.ok(["schema", "register", "clicks-value", file("click.proto", proto)], { env });
  assert.match(
    await moldau.ok(["schema", "types", "clicks-value"], { env }),
    /interface Tag \{\n {2}x: number\[\];\n\}\n\nexport interface Click \{\n {2}url: string;\n {2}at: string;\n {2}tags: Record<string, Tag>;\n {2}user\?: string;\n\}/,
  );
  const log = {
    type: "object",
    required: ["line"],
    properties: {
      line: { type: "string" },
      level: { enum: ["info", "warn"] },
      source: { $ref: "#/definitions/source" },
    },
    definitions: { source: { type: "object", properties: { "file-name": { type: "string" } } } },
  };
  await moldau.ok(["schema", "register", "logs-value", file("log.json", JSON.stringify(log))], {
    env,
  });
  assert.match(
    await moldau.ok(["schema", "types", "logs-value"], { env }),
    /interface Source \{\n {2}"file-name"\?: string;\n\}\n\nexport interface Logs \{\n {2}line: string;\n {2}level\?: "info" \| "warn";\n {2}source\?: Source;\n\}/,
  );
});
