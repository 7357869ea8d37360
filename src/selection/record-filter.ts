import type { MessageSchema } from "../schemas/schema-format.ts";
import { FieldCondition } from "./field-condition.ts";
import { valueText } from "./field.ts";
import { KeyCondition } from "./key-condition.ts";
import { listNames } from "./partition-ranges.ts";
import { partsOf, type Part, type RecordDecoder } from "./record-decoder.ts";
import {
  hasConditions,
  type Conditions,
  type RecordContent,
  type SelectableRecord,
} from "./selection.ts";
import { TextPattern } from "./text-pattern.ts";

type IsIn = (text: string, isAscii?: boolean) => boolean;

/** Decides which records meet the conditions of a selection. It never finds what a mask hides. */
export class RecordFilter {
  readonly #decoder: RecordDecoder;
  readonly #key: KeyCondition | undefined;
  readonly #text: TextPattern | undefined;
  readonly #isText: IsIn;
  readonly #isPattern: IsIn | undefined;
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
    const { key, keyType, text = "", pattern, where = [], isSearchedLater = false } = conditions;
    this.#isSearch = isSearchedLater || hasConditions({ key, text, pattern });
    this.#decoder = decoder;
    this.#key = key && new KeyCondition(key, keyType, decoder);
    this.#text = text === "" ? undefined : new TextPattern(text);
    this.#isText = (content, isAscii) => this.#text?.isIn(content, isAscii) === true;
    this.#isPattern = pattern && ((content) => pattern.test(content));
    this.#fields = where.map((comparison) => new FieldCondition(comparison, decoder));
    const parts = partsOf(where.map(({ field }) => field));
    if (key !== undefined) parts.push("key");
    this.#parts = text === "" && pattern === undefined ? parts : ["key", "value"];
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
    const notes = this.#fields.flatMap((condition) => [...condition.notes(isCounted)]);
    for (const note of this.#key?.notes() ?? []) notes.push(note);
    const undecoded = new Set([...this.#undecoded, ...(this.#key?.undecodedTopics() ?? [])]);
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
    return [this.#key, ...this.#fields].flatMap((condition) => [
      ...(condition?.refutedNotes() ?? []),
    ]);
  }

  #matches(record: SelectableRecord): boolean {
    if (this.#isSearch && !this.#masked.has(record.topic) && this.#decoder.isMasked(record))
      this.#masked.add(record.topic);
    if (this.#key?.passes(record) === false) return false;
    if (
      (this.#text !== undefined && !this.#hasText(record, this.#text)) ||
      (this.#isPattern !== undefined && !this.#hasPattern(record, this.#isPattern))
    ) {
      if (this.#decoder.lacksSchema(record, "value") || this.#decoder.lacksSchema(record, "key"))
        this.#undecoded.add(record.topic);
      return false;
    }
    for (const condition of this.#fields) if (!condition.passes(record)) return false;
    return true;
  }

  #hasText(record: SelectableRecord, text: TextPattern): boolean {
    return (
      this.#hasTextIn(record, "value", text) ||
      this.#hasTextIn(record, "key", text) ||
      this.#isInHeaders(record, this.#isText)
    );
  }

  #hasTextIn(record: SelectableRecord, part: Part, text: TextPattern): boolean {
    const bytes = record[part];
    if (bytes === null) return false;
    const schema = this.#decoder.schemaOf(record, part);
    if (schema !== undefined && !mayBeIn(schema, bytes, text)) return false;
    const decoded = schema && this.#decoder.decoded(record, part);
    if (decoded === undefined) return this.#isInBytes(record, part, this.#isText);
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
  #isInBytes(record: SelectableRecord, part: Part, isIn: IsIn): boolean {
    const bytes = record[part];
    if (bytes === null) return false;
    const text = bytes.toString("utf8");
    if (!isIn(text, text.length === bytes.length)) return false;
    const shown = this.#decoder.shown(record)[part];
    return shown === bytes || (shown !== null && isIn(shown.toString("utf8")));
  }

  #isInHeaders(record: SelectableRecord, isIn: IsIn): boolean {
    return hasHeader(record, isIn) && hasHeader(this.#decoder.shown(record), isIn);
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
