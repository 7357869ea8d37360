import {
  orMissing,
  RegistryRefusal,
  type RegistryClient,
} from "../../../common/schemas/registry-client.ts";
import type { SchemaText } from "../../../common/schemas/schema-format.ts";
import type { SchemaResult } from "../shared/schema-api.ts";

/** Checks a schema and registers it, unless the registry has reasons against it. */
export async function registerSchema(
  client: RegistryClient,
  subject: string,
  schema: SchemaText,
  dryRun: boolean,
): Promise<SchemaResult> {
  const problems = await problemsOf(client, subject, schema);
  if (problems.length > 0) return { problems, wasKnown: false };
  const known = await orMissing(() => client.lookup(subject, schema));
  if (known !== undefined)
    return { problems, wasKnown: true, version: known.version, id: known.id };
  if (dryRun) return { problems, wasKnown: false };
  try {
    const id = await client.register(subject, schema);
    const { version } = await client.lookup(subject, schema);
    return { problems, version, id, wasKnown: false };
  } catch (thrown) {
    return { problems: [reasonAgainst(thrown)], wasKnown: false };
  }
}

async function problemsOf(
  client: RegistryClient,
  subject: string,
  schema: SchemaText,
): Promise<readonly string[]> {
  try {
    // Older registries do not know a new subject; it has nothing to be compatible with.
    return (await orMissing(() => client.incompatibilities(subject, schema))) ?? [];
  } catch (thrown) {
    return [reasonAgainst(thrown)];
  }
}

/** The reason of a registry that refuses the schema: not valid (422), or not compatible (409). */
function reasonAgainst(thrown: unknown): string {
  if (thrown instanceof RegistryRefusal && [409, 422].includes(thrown.status)) return thrown.reason;
  throw thrown;
}
