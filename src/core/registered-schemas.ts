/** The topic with all schemas, as Confluent's registry names and writes it. */
export const SCHEMAS_TOPIC = "_schemas";

export interface RegisteredSchema {
  readonly subject: string;
  readonly id: number;
}

/** The schema in a record value of {@link SCHEMAS_TOPIC}. A soft-deleted schema counts, because its id still resolves. */
export function registeredSchema(value: Buffer | null): RegisteredSchema | undefined {
  try {
    const { subject, id }: Record<string, unknown> = JSON.parse(String(value));
    const isSchema = typeof subject === "string" && typeof id === "number" && (id | 0) === id;
    return isSchema ? { subject, id } : undefined;
  } catch {
    return undefined;
  }
}
