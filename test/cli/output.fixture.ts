/** Compares the output of a command with its fields in the list of output fields. */
import assert from "node:assert/strict";
import { itemKindsOf } from "../../scripts/output-fields/command-output.ts";
import { allCommands } from "../../src/tools/cli/command-line/catalog.ts";
import { jsonSchemaOf } from "../../src/tools/cli/output/shape-text.ts";
import type { CommandSpec } from "../../src/tools/cli/command-line/command.ts";
import { jsonLines } from "./moldau.fixture.ts";

export async function commandOf(line: string): Promise<CommandSpec> {
  const [longest] = (await allCommands())
    .filter(({ name }) => `${line} `.startsWith(`${name} `))
    .sort((a, b) => b.name.length - a.name.length);
  return longest ?? assert.fail(`"${line}" must begin with a command`);
}

/** Checks the ndjson of a command line, which must not be empty. The text of other commands passes. */
export async function checkItems(line: string, stdout: string): Promise<void> {
  const kinds = itemKindsOf(await commandOf(line));
  if (kinds.length === 0) return;
  assert.match(stdout, /^\{/, `"${line}" must print an item`);
  const schemas = kinds.map((fields) => jsonSchemaOf({ name: "", about: "", fields }));
  for (const item of jsonLines(stdout)) {
    const [fewest] = schemas
      .map((schema) => mistakes(schema, item, "item"))
      .sort((a, b) => a.length - b.length);
    assert.deepEqual(fewest, [], `"${line}" must match its shape: ${fewest?.join("; ")}`);
  }
}

/** Runs a command line that can be repeated, and checks its items and the columns of its CSV. */
export async function checkListing(
  line: string,
  run: (line: string) => Promise<string>,
): Promise<void> {
  const stdout = await run(`${line} -o ndjson`);
  await checkItems(line, stdout);
  if ((await commandOf(line)).shape === undefined) return;
  const [header = "", ...rows] = (await run(`${line} -o csv`)).split(/\r?\n/);
  assert.ok(!rows.includes(header), `"${line} -o csv" must print its header once`);
  const columns = header.split(",");
  // In CSV, key and value have one column each, also for binary ones.
  const missing = scalarsIn(jsonLines(stdout)).filter(
    (name) => !columns.includes(name.replace(/(?:Base64|Error|Checksum)$/, "")),
  );
  assert.deepEqual(missing, [], `"${line} -o csv" must have the columns ${missing.join()}`);
}

interface Schema {
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: boolean | Schema;
  readonly items?: Schema;
}

/** Compares a value with a schema; supports the part of JSON Schema that `--schema` uses. */
function mistakes(schema: Schema, value: unknown, path: string): string[] {
  const types = schema.type === undefined ? [] : [schema.type].flat();
  if (
    types.length > 0 &&
    !types.includes(typeOf(value)) &&
    !(types.includes("number") && typeOf(value) === "integer")
  ) {
    return [`${path} is ${typeOf(value)}, not ${types.join(" or ")}`];
  }
  if (schema.enum !== undefined && !schema.enum.includes(value))
    return [`${path} is ${String(value)}`];
  if (Array.isArray(value)) {
    const { items } = schema;
    return items === undefined
      ? []
      : value.flatMap((item, index) => mistakes(items, item, `${path}[${index}]`));
  }
  if (typeof value !== "object" || value === null) return [];
  const fields = new Map<string, unknown>(Object.entries(value));
  const missing = (schema.required ?? [])
    .filter((name) => !fields.has(name))
    .map((name) => `${path}.${name} is missing`);
  const inner = [...fields].flatMap(([name, field]) => {
    const known = schema.properties?.[name];
    if (known !== undefined) return mistakes(known, field, `${path}.${name}`);
    const rest = schema.additionalProperties;
    if (typeof rest === "object") return mistakes(rest, field, `${path}.${name}`);
    return rest === false ? [`${path}.${name} is not in the schema`] : [];
  });
  return [...missing, ...inner];
}

/** Fields of the items that have a value of their own, and not a list or an object. */
function scalarsIn(items: readonly Readonly<Record<string, unknown>>[]): string[] {
  const names = items.flatMap((item) =>
    Object.entries(item).flatMap(([name, value]) =>
      value === null || typeof value === "object" ? [] : name,
    ),
  );
  return [...new Set(names)];
}

function typeOf(value: unknown): string {
  if (value === null) return "null";
  if (Array.isArray(value)) return "array";
  return typeof value === "number" && Number.isInteger(value) ? "integer" : typeof value;
}
