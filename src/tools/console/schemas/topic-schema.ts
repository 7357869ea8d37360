/** Writing JSON into topics that have a schema. The command line uses it too. */
import { inBytesForm } from "../../../common/schemas/avro/top-level-bytes.ts";
import { parseExactJson, parseJsonAsWritten } from "../../../common/core/exact-json.ts";
import {
  RegistryRefusal,
  type RegistryClient,
  type SubjectVersion,
} from "../../../common/schemas/registry-client.ts";
import { SchemaProblem } from "../../../common/schemas/schema-problem.ts";
import type { WritingSchema } from "../../../common/schemas/schema-serde.ts";
import { subjectName } from "../../../common/schemas/subject-names.ts";
import { writeFrame } from "../../../common/schemas/wire-format.ts";
import type { SchemaChoice } from "../shared/schema-api.ts";

/** The registry's codes for a missing subject, and for a subject without versions. */
const NO_SUBJECT: ReadonlySet<number> = new Set([40401, 40402]);

/**
 * The newest schema of a topic's keys or values; `undefined` if they have none.
 *
 * Only the registry can say "no schema": any other failure is thrown, also the 404 of a proxy or of another server. Plain
 * text in a topic with a schema would stop all its consumers.
 */
export async function newestSchemaOf(
  client: RegistryClient,
  topic: string,
  part: "key" | "value",
): Promise<SubjectVersion | undefined> {
  try {
    return await client.version(subjectName("topic", { topic, part }), "latest");
  } catch (thrown) {
    if (thrown instanceof RegistryRefusal && NO_SUBJECT.has(thrown.errorCode)) return undefined;
    throw thrown;
  }
}

/**
 * Encodes JSON. Plain text is accepted too where the schema is for text, such as a key.
 *
 * @throws SchemaProblem with the place that does not fit
 */
export function encodeJson(
  { id, schema: given }: WritingSchema,
  text: string,
  { message, messageIndexes }: Omit<SchemaChoice, "id"> = {},
): Buffer {
  const schema = inBytesForm(given);
  const indexes = schema.indexesOf && (messageIndexes ?? schema.indexesOf(message));
  const encode = (value: unknown): Buffer => writeFrame(id, schema.encode(value, indexes), indexes);
  let problem: unknown;
  try {
    return encode(schema.schemaType === "JSON" ? parseJsonAsWritten(text) : parseExactJson(text));
  } catch (thrown) {
    problem = thrown;
  }
  try {
    return encode(text);
  } catch {
    throw problem instanceof SyntaxError
      ? new SchemaProblem("SCHEMA_MISMATCH", `this is not JSON: ${problem.message}`)
      : problem;
  }
}
