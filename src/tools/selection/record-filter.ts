import { listNames } from "../../common/core/quantity-text.ts";
import type { MessageSchema } from "../../common/schemas/schema-format.ts";
import { FieldCondition } from "./field-condition.ts";
import { unknownSchema } from "./field-reader.ts";
import { valueText } from "./field.ts";
import { KeyCondition } from "./key-condition.ts";
import { partsOf, type Part, type RecordDecoder } from "./record-decoder.ts";
import {
  searchesContent,
  type Conditions,
  type Doubt,
  type RecordContent,
  type SelectableRecord,
} from "./selection.ts";
import { TextPattern } from "./text-pattern.ts";

type IsIn = (text: string, isAscii?: boolean) => boolean;

/** The records that were left out for one kind of reason. */
export interface LeftOutRecords {
  readonly kind: Doubt["kind"];
  count: number;
  readonly reasons: Set<string>;
}

/** Decides which records meet the conditions of a selection. It never finds what a mask hides. */
export class RecordFilter {
  readonly #decoder: RecordDecoder;
  readonly #keys: readonly KeyCondition[];
  /** A test for each text, and for the regular expression. */
  readonly #searches: readonly ((record: SelectableRecord) => boolean)[];
  readonly #leftOut: Map<Doubt["kind"], LeftOutRecords> | undefined;
  readonly #wantedKinds: readonly string[];
  readonly #fields: readonly FieldCondition[];
  /** The parts whose schemas the conditions need. */
  readonly #parts: readonly Part[];
  /** The topics with records that might have matched if their schema were known. */
  readonly #undecoded = new Set<string>();
  /** A comparison refuses a hidden field, but a search passes over it. */
  readonly #isSearch: boolean;
  /** The topics in which a search has met records with a mask, whatever it hides in them. */
  readonly #masked = new Set<string>();

  constructor(conditions: Conditions, decoder: RecordDecoder) {
    const {
      key,
      keys = [],
      keyType,
      text = "",
      texts = [],
      pattern,
      where = [],
      leftOut = [],
    } = conditions;
    this.#isSearch = conditions.isSearchedLater === true || searchesContent(conditions);
    this.#decoder = decoder;
    this.#keys = (key ? [key, ...keys] : keys).map(
      (one) => new KeyCondition(one, keyType, decoder),
    );
    const searches = [text, ...texts].filter(Boolean).map((one) => this.#searchFor(one));
    const isPattern: IsIn | undefined = pattern && ((content) => pattern.test(content));
    if (isPattern) searches.push((record) => this.#hasPattern(record, isPattern));
    this.#searches = searches;
    this.#wantedKinds = leftOut;
    this.#leftOut = conditions.countsLeftOut === true || leftOut.length > 0 ? new Map() : undefined;
    this.#fields = where.map((comparison) => new FieldCondition(comparison, decoder));
    const parts = partsOf(where.map(({ field }) => field));
    if (this.#keys.length > 0) parts.push("key");
    this.#parts = searches.length === 0 ? parts : ["key", "value"];
  }

  /**
   * Returns a promise only while a schema is loaded.
   *
   * @throws SchemaProblem if the registry does not answer
   * @throws MoldauError if a compared field is hidden
   */
  matches(record: SelectableRecord): boolean | Promise<boolean> {
    const loading = this.#decoder.load(record, this.#parts);
    return loading === undefined
      ? this.#matches(record)
      : loading.then(() => this.#matches(record));
  }

  /**
   * Says what the conditions could not decide so far, in whole sentences. Every front end shows these with its answer. If an
   * answer comes from several filters, their notes without counts can be merged.
   */
  notes({ isCounted = true, withMasks = true } = {}): string[] {
    const options = { isCounted, withLeftOut: this.#leftOut === undefined };
    const refuted = this.refutedNotes();
    const notes = [
      ...this.#fields.flatMap((condition) => [...condition.notes(options)]),
      ...this.#keys.flatMap((key) => [...key.notes()]).filter((note) => !refuted.includes(note)),
    ];
    const undecoded = new Set([
      ...this.#undecoded,
      ...this.#keys.flatMap((key) => key.undecodedTopics()),
    ]);
    if (undecoded.size > 0) {
      notes.push(
        `The answer may lack records in ${listNames([...undecoded])} that seem to have a schema, and could not be decoded. Name their schema registry, as with --registry.`,
      );
    }
    if (withMasks && this.#masked.size > 0) {
      notes.push(
        `The answer may lack records, because the hidden fields in ${listNames([...this.#masked])} were not searched.`,
      );
    }
    return [...new Set(notes)];
  }

  /** The notes that such a merge must drop, because this filter has seen records that contradict them. */
  refutedNotes(): string[] {
    return [...this.#keys, ...this.#fields].flatMap((condition) => [...condition.refutedNotes()]);
  }

  /** It is empty without `countsLeftOut`. */
  leftOut(): LeftOutRecords[] {
    return [...(this.#leftOut?.values() ?? [])];
  }

  /** Only a filter that counts what it leaves out asks the further conditions about a record that one could not decide. */
  #matches(record: SelectableRecord): boolean {
    const [decoder, leftOut] = [this.#decoder, this.#leftOut];
    if (this.#isSearch && !this.#masked.has(record.topic) && decoder.isMasked(record))
      this.#masked.add(record.topic);
    let doubt: Doubt | undefined;
    if (!this.#hasKey(record)) {
      // A key of 8 bytes is more likely a number.
      if (!leftOut || record.key?.length === 8 || !decoder.lacksSchema(record, "key")) return false;
      doubt = unknownSchema("key");
    }
    for (const isFoundIn of this.#searches) {
      if (isFoundIn(record)) continue;
      const part = decoder.lacksSchema(record, "value") ? "value" : "key";
      if (!decoder.lacksSchema(record, part)) return false;
      this.#undecoded.add(record.topic);
      if (!leftOut) return false;
      doubt ??= unknownSchema(part);
    }
    for (const condition of this.#fields) {
      if (condition.passes(record)) continue;
      if (!leftOut || condition.doubt === undefined) return false;
      doubt ??= condition.doubt;
    }
    if (doubt === undefined) return this.#wantedKinds.length === 0;
    const { kind, reason } = doubt;
    if (this.#wantedKinds.length > 0) return this.#wantedKinds.includes(kind);
    const records = leftOut?.get(kind) ?? { kind, count: 0, reasons: new Set<string>() };
    records.count++;
    records.reasons.add(reason);
    leftOut?.set(kind, records);
    return false;
  }

  #hasKey(record: SelectableRecord): boolean {
    for (const key of this.#keys) if (key.passes(record)) return true;
    return this.#keys.length === 0;
  }

  #searchFor(written: string): (record: SelectableRecord) => boolean {
    const text = new TextPattern(written);
    const isIn: IsIn = (content, isAscii) => text.isIn(content, isAscii);
    // A mask writes these characters, so the bytes before it must not decide whether they are found.
    const masksFirst = /[*"]/.test(written);
    return (raw) => {
      const isMasked = masksFirst && this.#decoder.isMasked(raw);
      const content = isMasked ? this.#decoder.shown(raw) : raw;
      return (
        this.#hasTextIn(raw, "value", text, isIn, content) ||
        this.#hasTextIn(raw, "key", text, isIn, content) ||
        this.#isInHeaders(raw, isIn, content)
      );
    };
  }

  #hasTextIn(
    record: SelectableRecord,
    part: Part,
    text: TextPattern,
    isIn: IsIn,
    content: RecordContent,
  ): boolean {
    const bytes = record[part];
    if (bytes === null) return false;
    const schema = this.#decoder.schemaOf(record, part);
    if (schema !== undefined && content === record && !mayBeIn(schema, bytes, text)) return false;
    const decoded = schema && this.#decoder.decoded(record, part);
    if (decoded === undefined) return this.#isInBytes(record, part, isIn, content);
    return text.isIn(JSON.stringify(decoded));
  }

  #hasPattern(record: SelectableRecord, isIn: IsIn): boolean {
    return (
      this.#hasPatternIn(record, "value", isIn) ||
      this.#hasPatternIn(record, "key", isIn) ||
      this.#isInHeaders(record, isIn)
    );
  }

  #hasPatternIn(record: SelectableRecord, part: Part, isIn: IsIn): boolean {
    const decoded = this.#decoder.decoded(record, part);
    if (decoded === undefined) return this.#isInBytes(record, part, isIn);
    const text = valueText(decoded);
    // JSON has escapes that the pattern need not have.
    return isIn(text) || (text.includes("\\") && this.#isInBytes(record, part, isIn));
  }

  /** Masking is slow, so only a record that has the text is masked and searched again. */
  #isInBytes(
    record: SelectableRecord,
    part: Part,
    isIn: IsIn,
    content: RecordContent = record,
  ): boolean {
    const bytes = content[part];
    if (bytes === null) return false;
    const text = bytes.toString("utf8");
    if (!isIn(text, text.length === bytes.length)) return false;
    const shown = this.#decoder.shown(record)[part];
    return shown === bytes || (shown !== null && isIn(shown.toString("utf8")));
  }

  #isInHeaders(record: SelectableRecord, isIn: IsIn, content: RecordContent = record): boolean {
    return hasHeader(content, isIn) && hasHeader(this.#decoder.shown(record), isIn);
  }
}

/** Whether a message may have the text. Decoding takes far longer than looking at the bytes. */
function mayBeIn(schema: MessageSchema, bytes: Buffer, pattern: TextPattern): boolean {
  if (schema.schemaType === "JSON") return pattern.isIn(bytes.toString("utf8"));
  const { word } = pattern;
  if (word === undefined || schema.addsWord(word)) return true;
  return pattern.fold(bytes.toString("utf8")).includes(word);
}

function hasHeader({ headers }: RecordContent, isIn: IsIn): boolean {
  for (const { key, value } of headers) {
    if (isIn(key) || isIn(value?.toString("utf8") ?? "")) return true;
  }
  return false;
}
