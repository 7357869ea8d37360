import type { StandardSchemaV1 } from "@standard-schema/spec";
import { kind, type Named, type TypeOf } from "../../client/options/kind.ts";
import { isObject, mapOf, settings, text, whole, wrongType } from "../../client/options/kinds.ts";
import { checkArgument, declareOptions } from "../../client/options/options.ts";
import { invalidOption } from "../../client/producer/records/producer-error.ts";
import { json } from "../../client/topics/codec.ts";
import { afterward } from "../../client/topics/json-validation.ts";
import { topic, type AnyTopic, type Topic } from "../../client/topics/topic.ts";

/** A part of a name is taken as it is, or is in double quotes as in SQL. */
const NAME_PART = String.raw`"(?:[^"\0]|"")+"|[^".\0][^.\0]*`;
const TABLE_NAME = new RegExp(String.raw`^(?:(${NAME_PART})\.)?(${NAME_PART})$`);

/** A Standard Schema for each column that is published, by the column's name. */
export type TableColumns = Readonly<Record<string, StandardSchemaV1>>;

const columnSchemas = mapOf(
  kind<StandardSchemaV1>("a Standard Schema", (value, path) =>
    "~standard" in Object(value)
      ? undefined
      : wrongType(path, value, "a schema such as z.string()"),
  ),
);

export const tableOptions = declareOptions({
  /** The name of the topic. Default: the name of the table. */
  topic: text(),
  /** The number of partitions. Default: the broker's `num.partitions`. */
  partitions: whole({ min: 1 }),
  /** The number of replicas. Default: the broker's `default.replication.factor`. */
  replicationFactor: whole({ min: 1 }),
  /** The topic's settings, by Kafka's names. `cleanup.policy` is always `compact`. */
  config: settings(),
});

/** The options of {@link table}. */
export interface TableOptions extends TypeOf<typeof tableOptions>, Named {}

/** The table and the columns that a topic stands for. */
export interface TableSource {
  /** Without a schema, the role's search path decides. */
  readonly schema: string | undefined;
  readonly name: string;
  readonly columns: readonly string[];
}

/** A compacted topic that has the rows of a table, by the text of their primary key. */
export type TableTopic<C extends TableColumns = TableColumns, N extends string = string> = Topic<
  string,
  string,
  { [K in keyof C]: StandardSchemaV1.InferInput<C[K]> } | null,
  { [K in keyof C]: StandardSchemaV1.InferOutput<C[K]> } | null,
  Readonly<Record<never, never>>,
  N
> & { readonly table: TableSource };

export type AnyTable = AnyTopic & { readonly table: TableSource };

/**
 * Declares the topic of a table: `table("public.orders", { id: z.string(), total: z.string() })`. Only these columns are published, and
 * readers validate them. Names are case-sensitive, and need double quotes only if they contain a dot.
 *
 * @throws KafkaError `INVALID_ARGUMENT` for invalid arguments
 */
export function table<const N extends string, C extends TableColumns, const T extends string = N>(
  name: N,
  columns: C,
  options?: TableOptions & { readonly topic?: T | undefined },
): TableTopic<C, T>;
export function table(name: string, columns: TableColumns, options?: TableOptions): AnyTable {
  checkArgument(text().required(), name, "name");
  if ("~standard" in Object(columns))
    throw invalidOption(
      "columns is one schema for the whole row",
      "Give a schema for each column. With zod, pass Row.shape.",
    );
  checkArgument(columnSchemas.required(), columns, "columns");
  const { topic: topicName = name, config, partitions, ...rest } = tableOptions.read(options);
  const [, schema, own] = TABLE_NAME.exec(name) ?? [];
  if (own === undefined)
    throw invalidOption(`${name} is not the name of a table`, "Write TABLE or SCHEMA.TABLE.");
  if (options?.topic === undefined && /[^\w.-]/.test(name))
    throw invalidOption(`a topic cannot be named like the table ${name}`, "Set the option topic.");
  if ((config?.["cleanup.policy"] ?? "compact") !== "compact")
    throw invalidOption(
      `the topic ${topicName} would lose rows that do not change`,
      "Remove cleanup.policy from its config.",
    );
  const declared = topic(topicName, {
    ...(partitions !== undefined && { partitions }),
    ...(rest.replicationFactor !== undefined && { replicationFactor: rest.replicationFactor }),
    key: "string",
    value: json(rowSchema(columns)),
    config: { ...config, "cleanup.policy": "compact" },
  });
  const source = { schema: schema && unquoted(schema), name: unquoted(own) };
  return { ...declared, table: { ...source, columns: Object.keys(columns) } };
}

function unquoted(part: string): string {
  return part.startsWith('"') ? part.slice(1, -1).replaceAll('""', '"') : part;
}

type Result = StandardSchemaV1.Result<unknown>;

/** A schema that refuses an integer gets its digits, because older records keep the number after a column has become a `bigint`. */
function validateCell(schema: StandardSchemaV1, cell: unknown): Result | Promise<Result> {
  const { validate } = schema["~standard"];
  return afterward(validate(cell), (first) => {
    if (first.issues === undefined || !Number.isSafeInteger(cell)) return first;
    return afterward(validate(String(cell)), (second) => (second.issues ? first : second));
  });
}

/** A record lacks the columns that joined the list after it was written. They are read as null. */
function rowSchema(columns: TableColumns): StandardSchemaV1 & { readonly columns: TableColumns } {
  const names = Object.keys(columns);
  const schemas = Object.values(columns);
  const combine = (results: readonly Result[]): Result => {
    const issues = results.flatMap((result, at) =>
      (result.issues ?? []).map((issue) =>
        // An issue may have getters, which a copy would lose.
        Object.create(issue, { path: { value: [names[at], ...(issue.path ?? [])] } }),
      ),
    );
    if (issues.length > 0) return { issues };
    const values = results.map((result, at) => [names[at], !result.issues && result.value]);
    return { value: Object.fromEntries(values) };
  };
  const validate = (row: unknown): Result | Promise<Result> => {
    if (!isObject(row)) return { issues: [{ message: "expected a row" }] };
    const results = names.map((name, at) =>
      validateCell(schemas[at]!, Object.hasOwn(row, name) ? row[name] : null),
    );
    return results.some((result) => result instanceof Promise)
      ? Promise.all(results.map(async (result) => await result)).then(combine)
      : combine(results as Result[]);
  };
  // The codec searches the members of a schema for fallbacks.
  return { columns, "~standard": { version: 1, vendor: "moldau", validate } };
}
