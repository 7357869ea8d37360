import type { Clock } from "../../../common/platform/clock.ts";
import { orMissing, type RegistryClient } from "../../../common/schemas/registry-client.ts";
import { subjectName } from "../../../common/schemas/subject-names.ts";
import {
  readFrame,
  readMessageIndexes,
  type FramedMessage,
  type SchemaName,
} from "../../../common/schemas/wire-format.ts";
import type { SchemaLabel } from "../shared/schema-api.ts";

/** The versions of a schema are requested again after this time, because subjects can be deleted or added. */
const KEPT_MS = 60_000;
const KEPT_MAX = 1000;

/** A key or a value that was decoded. */
export interface DecodedPart {
  readonly topic: string;
  readonly part: "key" | "value";
  readonly bytes: Buffer;
  /** The value of the header that names its schema. */
  readonly header: Uint8Array | null | undefined;
  readonly format: string;
}

interface Uses {
  readonly id?: number;
  readonly versions: readonly { readonly subject: string; readonly version: number }[];
}

interface KeptUses {
  readonly atMs: number;
  uses: Uses | Promise<Uses>;
}

/** Finds subject and version of the schemas that messages name. The command line uses it too. */
export class SchemaLabels {
  readonly #client: RegistryClient;
  readonly #clock: Clock;
  readonly #kept = new Map<string, KeptUses>();

  constructor(client: RegistryClient, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  /** Returns a promise only while it asks the registry. If that does not name a version, the label has only the id. */
  of(decoded: DecodedPart): SchemaLabel | Promise<SchemaLabel> {
    const frame = readFrame(decoded.bytes, decoded.header);
    const own = subjectName("topic", decoded);
    const uses = this.#usesOf(frame.schema, own);
    if (uses instanceof Promise) return uses.then((found) => labelOf(decoded, frame, own, found));
    return labelOf(decoded, frame, own, uses);
  }

  #usesOf(name: SchemaName, subject: string): Uses | Promise<Uses> {
    // In another context the same id is another schema.
    const key = `${"id" in name ? name.id : name.guid} ${subject}`;
    const atMs = this.#clock.monotonicMs();
    const kept = this.#kept.get(key);
    if (kept !== undefined && atMs - kept.atMs < KEPT_MS) return kept.uses;
    if (this.#kept.size >= KEPT_MAX) this.#kept.clear();
    const uses = this.#ask(name, subject).catch(() => kept?.uses ?? { versions: [] });
    const entry: KeptUses = { atMs, uses };
    this.#kept.set(key, entry);
    return uses.then((found) => (entry.uses = found));
  }

  async #ask(name: SchemaName, own: string): Promise<Uses> {
    const id =
      "id" in name ? name.id : (await this.#list(`schemas/guids/${name.guid}/ids`))[0]?.get("id");
    if (typeof id !== "number") return { versions: [] };
    const versions = (
      await this.#list(`schemas/ids/${id}/versions?subject=${encodeURIComponent(own)}`)
    ).flatMap((fields) => {
      const [subject, version] = [fields.get("subject"), fields.get("version")];
      return typeof subject === "string" && typeof version === "number"
        ? [{ subject, version }]
        : [];
    });
    return { id, versions };
  }

  async #list(path: string): Promise<readonly ReadonlyMap<string, unknown>[]> {
    const answer = await orMissing(() => this.#client.call({ method: "GET", path }));
    const items: readonly unknown[] = Array.isArray(answer) ? answer : [];
    return items.map((item) => new Map<string, unknown>(Object.entries(item ?? {})));
  }
}

function labelOf(
  { topic, format }: DecodedPart,
  frame: FramedMessage,
  own: string,
  { id, versions }: Uses,
): SchemaLabel {
  const version =
    versions.findLast(({ subject }) => subject === own) ??
    versions.findLast(({ subject }) => subject.startsWith(`${topic}-`)) ??
    versions[0];
  const path = frame.indexes === "header" ? frame.headerRest : frame.payload;
  const indexes = format === "PROTOBUF" ? readMessageIndexes(path).indexes : [0];
  return {
    format,
    ...frame.schema,
    ...(id === undefined ? {} : { id }),
    ...version,
    ...(indexes.length === 1 && indexes[0] === 0 ? {} : { messageIndexes: indexes }),
  };
}
