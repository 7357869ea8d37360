import { listNames } from "../../common/core/quantity-text.ts";
import { isBinary, KeyPattern } from "./key-pattern.ts";
import type { RecordDecoder } from "./record-decoder.ts";
import type { KeyType, SelectableRecord } from "./selection.ts";
import { MASK_TEXT } from "./value-at.ts";

const OTHER_FORM =
  "No key matches, and some keys have another form: they are binary, or have other fields. Write the key as a list of the records shows it.";

/** Decides which records have a key, and remembers what could make the answer misleading. */
export class KeyCondition {
  readonly #pattern: KeyPattern;
  /** Such a key finds no hidden key, because a match would reveal that this is its true text. */
  readonly #hasMaskText: boolean;
  readonly #type: KeyType | undefined;
  readonly #decoder: RecordDecoder;
  readonly #undecoded = new Set<string>();
  /** The topics with keys of 8 bytes that begin like a schema id, as most `long`s from 2^24 on do. */
  readonly #perhapsUndecoded = new Set<string>();
  /** The topics with a key of 8 bytes that is certainly a number: it has matched, or is too small for a schema id. */
  readonly #withNumbers = new Set<string>();
  /** The topics with a key that is text, but also has the bytes of the wanted number. */
  readonly #ambiguous = new Set<string>();
  #hasMatched = false;
  #hasOtherForm = false;

  constructor(key: Buffer, type: KeyType | undefined, decoder: RecordDecoder) {
    this.#pattern = new KeyPattern(key);
    this.#hasMaskText = key.includes(MASK_TEXT);
    this.#type = type;
    this.#decoder = decoder;
  }

  passes(record: SelectableRecord): boolean {
    const { key } = record;
    if (this.#hasMaskText && this.#decoder.isMasked(record))
      if (this.#decoder.shown(record).key?.includes(MASK_TEXT) === true) return false;
    const isMatch = key !== null && this.#isMatch(record, key);
    this.#hasMatched ||= isMatch;
    return isMatch;
  }

  /** The topics with keys that might have matched if their schema were known. */
  undecodedTopics(): string[] {
    if (!this.#pattern.fitsThreeBytes) return [...this.#undecoded];
    const unclear = [...this.#perhapsUndecoded].filter((topic) => !this.#withNumbers.has(topic));
    return [...this.#undecoded, ...unclear];
  }

  *notes(): Generator<string> {
    if (this.#hasOtherForm && !this.#hasMatched) yield OTHER_FORM;
    if (this.#ambiguous.size > 0)
      yield `The answer leaves out keys in ${listNames([...this.#ambiguous])} that have the bytes of this key in binary form, but are text too. Search for that text, or name the type, as with --decode key=int32.`;
  }

  refutedNotes(): string[] {
    return this.#hasMatched ? [OTHER_FORM] : [];
  }

  #isMatch(record: SelectableRecord, key: Buffer): boolean {
    const [pattern, decoder] = [this.#pattern, this.#decoder];
    if (pattern.isText(key)) return this.#isShown(record, key);
    if (this.#type !== undefined) {
      if (this.#isOfType(key, this.#type)) return true;
    } else if (pattern.isBinaryForm(key) && this.#isShown(record, key)) {
      if (this.#isNotText(record, key)) return true;
    }
    const decoded = decoder.decoded(record, "key");
    if (decoded !== undefined) {
      if (pattern.isDecoded(decoded, decoder.isTyped(record, "key"))) return true;
      if (this.#isInDoubt) this.#hasOtherForm = !pattern.hasShapeOf(decoded);
      return false;
    }
    if (pattern.isJsonForm(key)) return this.#isShown(record, key);
    if (this.#type !== undefined) return false;
    if (decoder.lacksSchema(record, "key")) {
      (key.length === 8 ? this.#perhapsUndecoded : this.#undecoded).add(record.topic);
    } else if (key.length === 8 && key[0] === 0) this.#withNumbers.add(record.topic);
    if (this.#isInDoubt && looksBinary(key) && !decoder.isMasked(record))
      this.#hasOtherForm = !this.#undecoded.has(record.topic) && !pattern.hasShapeOfBinary(key);
    return false;
  }

  get #isInDoubt(): boolean {
    return !this.#hasMatched && !this.#hasOtherForm;
  }

  #isOfType(key: Buffer, type: KeyType): boolean {
    try {
      return this.#pattern.isOfType(key, type);
    } catch {
      this.#hasOtherForm = true;
      return false;
    }
  }

  /** The text "AB" has the bytes of the short 16706, and a copy of the wrong records cannot be undone. */
  #isNotText({ topic }: SelectableRecord, key: Buffer): boolean {
    if (!isBinary(key)) {
      this.#ambiguous.add(topic);
      return false;
    }
    if (key.length === 8) this.#withNumbers.add(topic);
    return true;
  }

  #isShown(record: SelectableRecord, key: Buffer): boolean {
    return this.#decoder.shown(record).key?.equals(key) === true;
  }
}

/** Nearly all binary keys have an unprintable byte at one end, and reading every key whole would slow a search down. */
function looksBinary(key: Buffer): boolean {
  return !(isPrintable(key[0]) && isPrintable(key[key.length - 1])) && isBinary(key);
}

function isPrintable(byte = 0): boolean {
  return byte >= 0x20 && byte < 0x7f;
}
