import type { MessageSchema } from "../../schemas/schema-format.ts";
import { isRegistryOutage } from "../../schemas/registry-client.ts";
import { SchemaProblem } from "../../schemas/schema-problem.ts";
import { schemaHeaderOf, schemaNameOf } from "../../schemas/wire-format.ts";
import type { Clock } from "../../platform/clock.ts";
import type { DecodedTexts } from "../schemas/decoded-texts.ts";
import type { Masks } from "./masks.ts";
import type { RecordContent } from "./record-copies.ts";
import type { RawRecord } from "./message-row.ts";
import { TextPattern } from "./text-pattern.ts";
import { Turns } from "../../platform/turns.ts";

/**
 * Schemas that a search looks up in vain. After that it asks the registry for no others: bytes of another format may
 * look like a new schema id in each record.
 */
const MISSING_MAX = 20;

export interface MessageSearch {
  /** Text that the key, the value or a header contains, ignoring case. Empty matches all records. */
  readonly search: string;
  /** The exact key; with a schema, the key as pages show it. */
  readonly key?: Buffer | undefined;
}

interface PartWithSchema {
  readonly record: RawRecord;
  readonly part: "key" | "value";
  readonly bytes: Buffer;
  readonly schema: MessageSchema | "not loaded";
}

/**
 * Finds records by their text: that of keys and values with a schema as pages show it, otherwise the bytes. It does not
 * find what `masks` hide.
 */
export class RecordSearch {
  readonly #key: Buffer | undefined;
  readonly #pattern: TextPattern | undefined;
  readonly #masks: Masks | undefined;
  readonly #texts: DecodedTexts | undefined;
  /** The ids and GUIDs, as JSON. */
  readonly #missing = new Set<string>();

  constructor(
    { search, key }: MessageSearch,
    masks: Masks | undefined,
    texts: DecodedTexts | undefined,
  ) {
    this.#key = key;
    this.#pattern = search === "" ? undefined : new TextPattern(search);
    this.#masks = masks;
    this.#texts = texts;
  }

  /**
   * Returns a promise only while a schema is loaded.
   *
   * @throws SchemaProblem if the registry does not answer
   */
  matches(record: RawRecord): boolean | Promise<boolean> {
    const hasKey = this.#key === undefined || this.#hasKey(record, this.#key);
    if (typeof hasKey === "boolean") return hasKey && this.#hasText(record);
    return hasKey.then((has) => has && this.#hasText(record));
  }

  #hasText(record: RawRecord): boolean | Promise<boolean> {
    const pattern = this.#pattern;
    if (pattern === undefined || this.#isInHeaders(record, pattern)) return true;
    const inKey = this.#isInPart(record, "key", pattern);
    if (inKey === true) return true;
    const inValue = this.#isInPart(record, "value", pattern);
    if (typeof inKey === "boolean" || inValue === true) return inValue;
    return Promise.all([inKey, inValue]).then((both) => both.includes(true));
  }

  /** The records that match. */
  async filter(records: readonly RawRecord[], clock: Clock): Promise<readonly RawRecord[]> {
    const turns = new Turns(clock);
    const found: RawRecord[] = [];
    for (const record of records) {
      const match = this.matches(record);
      if (typeof match === "boolean" ? match : await match) found.push(record);
      if (turns.isOverAfter(record.sizeBytes)) await turns.next();
    }
    return found;
  }

  #hasKey(record: RawRecord, key: Buffer): boolean | Promise<boolean> {
    const bytes = record.key;
    if (bytes === null) return false;
    if (!bytes.equals(key)) {
      const schema = this.#texts?.schemaOf(record, "key", bytes);
      if (schema === undefined || this.#isGivenUp(schema)) return false;
      const wanted = key.toString("utf8");
      const isKey = (json: string): boolean => json === wanted || json === JSON.stringify(wanted);
      return this.#testDecoded({ record, part: "key", bytes, schema }, isKey, () => false);
    }
    const mask = this.#masks?.of(record);
    return mask === undefined || mask.contentOf(record).key?.equals(key) === true;
  }

  #isInHeaders(record: RawRecord, pattern: TextPattern): boolean {
    if (record.headers.size === 0) return false;
    if (!hasHeader(record, pattern)) return false;
    const mask = this.#masks?.of(record);
    return mask === undefined || hasHeader(mask.contentOf(record), pattern);
  }

  #isInPart(
    record: RawRecord,
    part: "key" | "value",
    pattern: TextPattern,
  ): boolean | Promise<boolean> {
    const bytes = record[part];
    if (bytes === null) return false;
    const texts = this.#texts;
    const schema = texts?.schemaOf(record, part, bytes);
    if (texts === undefined || schema === undefined || this.#isGivenUp(schema)) {
      return this.#isInBytes(record, part, bytes, pattern);
    }
    if (schema !== "not loaded" && !mayBeIn(schema, bytes, pattern)) return false;
    return this.#testDecoded(
      { record, part, bytes, schema },
      (json) => pattern.isInJson(json),
      () => this.#isInBytes(record, part, bytes, pattern),
    );
  }

  /** Tests the JSON of a key or value; `otherwise` decides if its bytes do not fit a schema. */
  #testDecoded(
    { record, part, bytes, schema }: PartWithSchema,
    test: (json: string) => boolean,
    otherwise: () => boolean,
  ): boolean | Promise<boolean> {
    const fallback = (thrown: unknown): boolean => {
      if (!(thrown instanceof SchemaProblem) || isRegistryOutage(thrown)) throw thrown;
      if (schema === "not loaded") {
        const header = record.headers.get(schemaHeaderOf(part));
        this.#missing.add(JSON.stringify(schemaNameOf(bytes, header)));
      }
      return otherwise();
    };
    try {
      const text = this.#texts?.textOf(record, part, bytes) ?? "";
      return typeof text === "string" ? test(text) : text.then(test, fallback);
    } catch (thrown) {
      return fallback(thrown);
    }
  }

  #isGivenUp(schema: MessageSchema | "not loaded"): boolean {
    return schema === "not loaded" && this.#missing.size >= MISSING_MAX;
  }

  #isInBytes(
    record: RawRecord,
    part: "key" | "value",
    bytes: Buffer,
    pattern: TextPattern,
  ): boolean {
    if (!pattern.isIn(bytes.toString("utf8"))) return false;
    const mask = this.#masks?.of(record);
    if (mask === undefined) return true;
    const shown = mask.contentOf(record)[part];
    return shown !== null && pattern.isIn(shown.toString("utf8"));
  }
}

/** Whether a message may have the text. Decoding takes far longer than looking at the bytes. */
function mayBeIn(schema: MessageSchema, bytes: Buffer, pattern: TextPattern): boolean {
  if (schema.schemaType === "JSON") return pattern.isIn(bytes.toString("utf8"));
  const { word } = pattern;
  if (word === undefined || schema.addsWord(word)) return true;
  return bytes.toString("utf8").toLowerCase().includes(word);
}

function hasHeader({ headers }: Pick<RecordContent, "headers">, pattern: TextPattern): boolean {
  for (const { key, value } of headers) {
    if (pattern.isIn(key) || (value !== null && pattern.isIn(value.toString("utf8")))) return true;
  }
  return false;
}
