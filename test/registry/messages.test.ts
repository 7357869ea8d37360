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
before(async () => {
  moldau = await Session.open();
  registry = await startTestRegistry(moldau.target.bootstrap, moldau.platform());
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

const order = {
  type: "record",
  name: "Order",
  fields: [
    { name: "id", type: "long" },
    { name: "total", type: { type: "bytes", logicalType: "decimal", precision: 9, scale: 2 } },
  ],
};

test("--grep looks at the JSON of messages with a schema", async () => {
  const name = await moldau.topic();
  const env = { MOLDAU_REGISTRY: registry.url };
  const schema = file("grep.avsc", JSON.stringify(order));
  const values = ['{"id":1234567,"total":"1.5"}', '{"id":7654321,"total":"2.5"}'];
  await moldau.ok(["produce", name, ...values, "--value-schema", schema], { env });
  const found = (pattern: string): Promise<string> =>
    moldau.ok(["consume", name, "-e", "--grep", pattern, "-o", "raw"], { env });
  assert.equal(await found("1234567"), '{"id":1234567,"total":"1.50"}\n');
  assert.equal(await found('^\\{"id":7.*2\\.50'), '{"id":7654321,"total":"2.50"}\n');
  assert.equal(await found("nothing"), "");
  const copy = await moldau.topic();
  await moldau.ok(["replay", name, copy, "--grep", "7654321"], { env });
  assert.match(await moldau.ok(["consume", copy, "-e", "-o", "raw"], { env }), /^.*7654321.*\n$/);
});

test("produce writes values with a schema, and consume shows them as JSON", async () => {
  const name = await moldau.topic();
  const env = { MOLDAU_REGISTRY: registry.url };
  const schema = file("order.avsc", JSON.stringify(order));
  await moldau.ok(
    [
      "produce",
      name,
      "-k",
      "ada",
      '{"id":9007199254740993,"total":"1.5"}',
      "--value-schema",
      schema,
    ],
    { env },
  );
  // The subject's newest schema.
  await moldau.ok(["produce", name, '{"id":2,"total":3}'], { env });
  const text = await moldau.ok(["consume", name, "-e", "-o", "ndjson", "--registry", registry.url]);
  assert.match(text, /"key":"ada","value":\{"id":9007199254740993,"total":"1.50"\}/);
  assert.match(text, /"value":\{"id":2,"total":"3.00"\}/);
  const copy = await moldau.topic();
  await moldau.ok(["produce", copy, "-f", "ndjson", "--value-schema", schema], {
    env,
    input: text,
  });
  const copied = await moldau.lines(["consume", copy, "-e"], { env });
  assert.deepEqual(
    copied.map(({ value }) => (value as { total: string }).total),
    ["1.50", "3.00"],
  );
  const refused = await moldau.fails(["produce", name, '{"id":"x"}'], 2, { env });
  assert.match(refused, /id: expected a whole number of 64 bits, not "x"/);
});

test("a schema that a header names by its GUID is used", async () => {
  const name = await moldau.topic();
  await register("by-header", avroRecord("H", [["a", "string"]]));
  const [, version] = await registry.call("GET", "/subjects/by-header/versions/1");
  const { guid } = version as { guid: string };
  const header = Buffer.from(`01${guid.replaceAll("-", "")}`, "hex").toString("base64");
  const headers = [{ key: "__value_schema_id", valueBase64: header }];
  const line = JSON.stringify({ valueBase64: Buffer.from("\u0002x").toString("base64"), headers });
  await moldau.ok(["produce", name, "-f", "ndjson"], { input: line });
  const [read] = await moldau.lines(["consume", name, "-e", "--registry", registry.url]);
  assert.deepEqual(read?.["value"], { a: "x" });
});

test("records that cannot be decoded are shown as bytes with the reason", async () => {
  const name = await moldau.topic();
  const env = { MOLDAU_REGISTRY: registry.url };
  const { body } = await register("broken", avroRecord("A", [["a", "string"]]));
  const short = Buffer.alloc(6);
  short.writeInt32BE(body.id, 1);
  short[5] = 20;
  for (const hex of ["00000f423f01", short.toString("hex"), "ff00"]) {
    await moldau.ok(["produce", name, hex, "--encode", "value=hex"]);
  }
  await moldau.ok(["produce", name, "plain"]);
  const [unknown, unfit, unnamed, plain] = await moldau.lines(["consume", name, "-e"], { env });
  assert.match(String(unknown?.["valueError"]), /Schema 999999 not found/);
  assert.equal(unknown?.["valueBase64"], "AAAPQj8B");
  assert.match(String(unfit?.["valueError"]), /it does not fit the schema: it ends too early/);
  assert.match(String(unnamed?.["valueError"]), /does not begin with a schema id/);
  assert.equal(plain?.["value"], "plain");
  const table = await moldau.ok(["consume", name, "-e", "-o", "table"], { env });
  assert.match(table, /0x00000f423f01 \(.*Schema 999999 not found/);
  const silent = await moldau.lines(["consume", name, "-e", "--registry", "http://127.0.0.1:9"]);
  assert.match(String(silent[0]?.["valueError"]), /the schema registry does not respond/);
});

async function register(
  subject: string,
  schema: string,
): Promise<{ readonly body: { readonly id: number } }> {
  const [, body] = await registry.call("POST", `/subjects/${subject}/versions`, { schema });
  return { body: body as { id: number } };
}
