/** Runs the recipes of docs/develop/finding-records.md in a shell. The release check installs DuckDB. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { test } from "node:test";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { environment, jsonLines, scratchFolder } from "../../cli/moldau.fixture.ts";
import { bin, moldauOnMachine, outcomeOf, root, startBroker } from "./process.fixture.ts";
import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";

const ORDERS = [
  ["order-17", { region: "north", customer: "ada", total: 120.5 }],
  ["order-18", { region: "north", customer: "ada", total: 10.25 }],
  ["order-19", { region: "north", customer: "Urgent Ltd", total: 30.75 }],
  ["order-20", { region: "south", customer: "bob", total: 200.5 }],
] as const;
const SCHEMA = {
  type: "record",
  name: "Order",
  fields: [
    { name: "region", type: "string" },
    { name: "customer", type: "string" },
    { name: "total", type: "double" },
  ],
};

test("the recipes for finding records give the right answers, also in DuckDB with JSON and Avro", async (t) => {
  const scratch = scratchFolder();
  await using broker = await startBroker(
    ["dev", "--port", "0", "--console=off", "--schema-registry=0"],
    { folder: scratch.path },
  );
  t.after(() => scratch.remove());
  const { bootstrap, schemaRegistry = "" } = broker.ready;
  const env = {
    MOLDAU_BOOTSTRAP: bootstrap,
    MOLDAU_REGISTRY: schemaRegistry,
    XDG_CONFIG_HOME: scratch.path,
  };
  const moldau = async (args: string[], input = ""): Promise<void> => {
    const { code, stderr } = await moldauOnMachine(args, { env, input });
    assert.equal(code, 0, stderr);
  };
  const run = async (program: string, args: string[]): Promise<string> => {
    const PATH = [process.env["PATH"], join(root, ".cache/programs/bin")].join(delimiter);
    const { code, stdout, stderr } = await outcomeOf(
      spawn(program, args, { cwd: root, env: environment({ ...env, PATH }) }),
    );
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const recipe = (name: string): Promise<string> =>
    run("bash", [
      "-eo",
      "pipefail",
      "-c",
      `moldau() { "$0" '${bin}' "$@"; }\n${markedBlock(name)}`,
      process.execPath,
    ]);
  const fieldsOf = async (name: string, field: string) =>
    jsonLines(await recipe(name)).map((line) => line[field]);
  const lines = ORDERS.map(([key, value]) => `${JSON.stringify({ key, value })}\n`);

  await moldau(["topic", "create", "orders", "-p", "1"]);
  assert.doesNotMatch(await recipe("records-in-duckdb"), /north/);
  await moldau(["produce", "orders", "-f", "ndjson"], lines.slice(0, 2).join(""));
  const program = markedBlock("select-records")
    .replace("localhost:9092", bootstrap)
    .replace('"moldau"', '"./src/index.ts"');
  assert.equal(
    await run(process.execPath, ["--input-type=module", "-e", program]),
    "order-17 120.5\n",
  );

  const schema = join(scratch.path, "order.avsc");
  writeFileSync(schema, JSON.stringify(SCHEMA));
  const tombstone = '{"key":"order-1","value":null}\n';
  await moldau(
    ["produce", "orders", "-f", "ndjson", "--value-schema", schema],
    lines.slice(2).join("") + tombstone,
  );
  assert.deepEqual(await fieldsOf("find-records", "key"), ["order-17", "order-19", "order-17"]);
  assert.deepEqual(await fieldsOf("follow-record", "offset"), [0]);
  assert.deepEqual(await fieldsOf("count-records", "sum"), ["200.5", "161.5", "0"]);
  assert.deepEqual((await recipe("records-in-duckdb")).trim().split(/\r?\n/), [
    "region,customers,median_total",
    "north,2,30.75",
    "south,1,200.50",
  ]);
  env.MOLDAU_REGISTRY = "";
  await assert.rejects(recipe("records-in-duckdb"), /a value is not text/);
});
