import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { onKafka } from "../client/target.fixture.ts";
import { jsonLines } from "./moldau.fixture.ts";
import { Session } from "./session.fixture.ts";

let moldau: Session;
before(async () => {
  moldau = await Session.open();
});
after(() => moldau.close());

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

test("the output of commands matches --schema, and CSV has a column for each field", async () => {
  const topic = await moldau.topic(2, ["a", "b"]);
  const group = await moldau.group(topic);
  await moldau.ok(["produce", topic, "in one", "--transactional-id", "shapes"]);
  await moldau.ok(["user", "set", "ada", "--new-password-file", "-"], { input: "secret\n" });
  await moldau.ok(["quota", "set", "user=ada", "producer_byte_rate=1MiB"]);
  const commands: readonly (readonly [
    words: string,
    args: readonly string[],
    exitCode?: number,
  ])[] = [
    ["topic list", []],
    ["topic describe", [topic]],
    ["topic create", [`${topic}-x`, "--dry-run"]],
    ["topic alter", [topic, "-c", "retention.ms=5"]],
    ["topic alter", [topic, "-p", "1"], 1],
    ["topic delete", [topic, "--dry-run"]],
    ["group list", []],
    ["group describe", [group]],
    ["group reset", [group, "--to", "earliest", "--dry-run"]],
    ["lag", [group, "--by", "partition"]],
    ["lag", [group, "--by", "group"]],
    ["produce", [topic, "c"]],
    ["consume", [topic, "-e"]],
    ["consume", [topic, "-e", "-d", "int64"]],
    ["config describe", ["topic", topic]],
    ["config describe", ["broker", "1"]],
    ["config set", ["topic", topic, "retention.ms=9", "--dry-run"]],
    ["cluster", []],
    ["cluster describe", []],
    ["cluster health", []],
    ["cluster scrub", [], onKafka ? 1 : 0],
    ["cluster features", []],
    ["cluster api-versions", []],
    ["broker list", []],
    ["broker describe", ["1"]],
    ["quorum describe", []],
    ["quorum replication", []],
    ["log-dirs", []],
    ["log-dirs", ["--by", "topic"]],
    ["log-dirs", ["--by", "replica"]],
    ["doctor", []],
    ["txn list", []],
    ["txn producers", [topic]],
    ["user list", []],
    ["quota list", []],
  ];
  for (const [words, args, exitCode = 0] of commands) {
    const command = `moldau ${words} ${args.join(" ")}`;
    const print = async (format: string): Promise<string> => {
      const { code, stdout } = await moldau.run([...words.split(" "), ...args, "-o", format]);
      assert.equal(code, exitCode, command);
      return stdout;
    };
    const schema = JSON.parse(
      await moldau.ok([...words.split(" "), "--schema", "-o", "json"]),
    ) as Schema;
    const items = jsonLines(await print("ndjson"));
    assert.ok(items.length > 0, `${command} prints something`);
    assert.deepEqual(
      items.flatMap((item) => mistakes(schema, item, words)),
      [],
      command,
    );
    const columns = /.*/.exec(await print("csv"))?.[0].split(",") ?? [];
    // In CSV, key and value have one column each, also for binary ones.
    const missing = scalarsIn(items).filter(
      (name) => !columns.includes(name.replace(/(?:Base64|Error)$/, "")),
    );
    assert.deepEqual(missing, [], `columns of ${command} -o csv`);
  }
});
