import { isRawNumber } from "../../common/core/exact-json.ts";
import { parseDate, parseTimestamp } from "../../common/schemas/iso-times.ts";
import { isObject } from "../../common/schemas/json-text.ts";
import type { FieldType } from "../../common/schemas/value-outline.ts";
import { holds, numberIn, type Comparison, type Constant } from "./comparison.ts";
import { compareDecimals, decimalOf, nearestFloat, type Decimal } from "./decimal.ts";
import { countedText, FieldReader, recordsText } from "./field-reader.ts";
import { isBinary, KeyPattern } from "./key-pattern.ts";
import { isLikeNull, whyNotPlain } from "./plain-constant.ts";
import { UNREADABLE, type RecordDecoder } from "./record-decoder.ts";
import { isSameJson, jsonIn } from "./same-json.ts";
import type { Doubt, SelectableRecord } from "./selection.ts";
import { isOrderedAsText, shapeOf, timeFormOf } from "./time-text.ts";

/** A number with separators, such as 1,000, 1_000 or 1.000,50. */
const FORMATTED_NUMBER = /^[+-]?\d[\d.]*[,_][\d.,_]*\d$/;
/** The ways in which other languages write a boolean or null. */
const KEYWORD = /^(?:true|false|null|none|nil)$/i;
const NANO_DIGITS = 9;
const UNIT_DIGITS: Readonly<Record<string, number>> = { millis: 3, micros: 6, nanos: 9 };
const TIME_FORMS: Readonly<Record<string, string>> = {
  date: "a date, which is written like 2026-01-31",
  time: "a time of day, which is written like 12:00:00",
  timestamp: "a timestamp, which is written like 2026-01-31T12:00:00Z",
  "local-timestamp": "a local timestamp, which is written like 2026-01-31T12:00:00",
};

/** The sign of a value minus the constant. It is `undefined` if the two are different and have no order. */
type Order = number | undefined;

/** Decides which records meet a comparison, and counts those whose field does not fit its constant. */
export class FieldCondition {
  readonly #comparison: Comparison;
  readonly #decoder: RecordDecoder;
  readonly #reader: FieldReader;
  readonly #isEquality: boolean;
  readonly #asksReadable: boolean;
  /** The constant as each type that it can have. */
  readonly #number: Decimal | undefined;
  readonly #float: number | undefined;
  readonly #instant: Decimal | undefined;
  readonly #json: unknown;
  readonly #keyword: string | undefined;
  /** A key also equals the constants that find it as an exact key, such as 1.5 for a `float`, or 17 for `{"id":17}`. */
  readonly #key: KeyPattern | undefined;
  readonly #times = new Map<string, Record<"time" | "start", Decimal | undefined>>();
  /** The records in which the field cannot be compared with the constant, by what the field is there. */
  readonly #misfits = new Map<string, number>();
  /** A field of strings may hold numbers and words side by side, so these matter only if no value fits the constant. */
  #hasUnlikeString = false;
  #hasFitted = false;
  #isOrderInDoubt = false;
  #hasSeenText = false;
  /** The form of the times that were ordered as text, although the constant has another form. */
  #otherTimeForm: string | undefined;
  /** Why the last record has not passed, if the comparison could not decide about it. */
  doubt: Doubt | undefined;

  constructor(comparison: Comparison, decoder: RecordDecoder) {
    const { field, operator, constant } = comparison;
    const { text = "", isQuoted = true } = constant ?? {};
    this.#comparison = comparison;
    this.#decoder = decoder;
    this.#reader = new FieldReader(field, decoder, { name: "where", value: comparison.text });
    this.#isEquality = operator === "=" || operator === "!=";
    this.#asksReadable = operator === "is" && !isQuoted;
    this.#number = numberIn(constant);
    this.#float = this.#number && nearestFloat(Number(text));
    this.#instant = timeOf(text, "timestamp-nanos");
    this.#json = /^\s*[[{]/.test(text) ? jsonIn(text) : undefined;
    this.#keyword = !isQuoted && KEYWORD.test(text) ? text.toLowerCase() : undefined;
    const isKey = field.text === "key" && this.#isEquality;
    this.#key = isKey ? new KeyPattern(Buffer.from(text)) : undefined;
  }

  /**
   * `!=` is the opposite of `=`, also for a missing field.
   *
   * @throws MoldauError if a mask hides the field
   */
  passes(record: SelectableRecord): boolean {
    const { operator, constant } = this.#comparison;
    const value = this.#reader.read(record) ?? null;
    this.doubt = undefined;
    if (this.#asksReadable) return (value === UNREADABLE) === /^un/i.test(constant?.text ?? "");
    if (value === UNREADABLE) {
      this.doubt = this.#reader.doubtAbout(record);
      return false;
    }
    if (operator === "is") return value !== null && countedText(value) === constant?.text;
    if (constant === null) return holds(operator, value === null ? 0 : undefined);
    if (this.#key !== undefined && this.#isFormOfKey(record, this.#key))
      return holds(operator, this.#fit(0));
    return holds(operator, this.#orderOf(value, constant, record));
  }

  *notes(options: {
    readonly isCounted: boolean;
    readonly withLeftOut: boolean;
  }): Generator<string> {
    const { field, constant } = this.#comparison;
    if (!this.#asksReadable) yield* this.#reader.notes(options);
    if (constant === null) return;
    if (field.root === "timestamp" && /^\d{10}(?:\.\d+)?$/.test(constant.text))
      yield `A timestamp counts milliseconds, so ${constant.text} is in 1970. If these are seconds, write ${Math.round(Number(constant.text) * 1000)}.`;
    for (const [what, count] of this.#misfits) {
      const records = recordsText(count, options.isCounted);
      if (this.#isEquality)
        yield `The constant ${constant.text} never equals ${field.text} in ${records} in which that field is ${what}.`;
      else if (options.withLeftOut)
        yield `The answer leaves out ${records} in which ${field.text} is ${what}.`;
    }
    const literalNote = this.#literalNote;
    if (literalNote !== undefined && !this.#isMeantAsText) yield literalNote;
    else if (this.#hasUnlikeString && !this.#hasFitted) yield this.#unlikeNote;
    if (this.#otherTimeForm !== undefined)
      yield `The constant ${constant.text} does not fit the times in ${field.text}, so they were ordered as text. Write it like ${this.#otherTimeForm}.`;
    if (this.#isOrderInDoubt)
      yield `${field.text} holds numbers, but "${constant.text}" is in quotes, so they were ordered as text. Remove the quotes to order them as numbers.`;
  }

  *refutedNotes(): Generator<string> {
    yield* this.#reader.refutedNotes();
    if (this.#hasFitted) yield this.#unlikeNote;
    const literalNote = this.#literalNote;
    if (literalNote !== undefined && this.#isMeantAsText) yield literalNote;
  }

  /** A word such as `none` may be a value of the field. */
  get #isMeantAsText(): boolean {
    return this.#hasSeenText && isLikeNull(this.#comparison.constant?.text ?? "");
  }

  /** A shell removes quotes, so a constant that is not plain is compared all the same. */
  get #literalNote(): string | undefined {
    const { constant } = this.#comparison;
    if (constant === null || constant.isQuoted) return undefined;
    const { text } = constant;
    if (FORMATTED_NUMBER.test(text))
      return `${text} is not a number. Write a number like 1000.5, and put a string in quotes.`;
    const why = whyNotPlain(text);
    return (
      why &&
      `The constant ${text} was taken literally. ${why} If you mean this text, put it in quotes.`
    );
  }

  get #unlikeNote(): string {
    const { field, constant } = this.#comparison;
    return `The constant ${constant?.text} fits none of the values of ${field.text} that were checked. Look at a record for their form.`;
  }

  #isFormOfKey(record: SelectableRecord, pattern: KeyPattern): boolean {
    const decoded = this.#decoder.decoded(record, "key");
    if (isObject(decoded) && pattern.isDecoded(decoded, this.#decoder.isTyped(record, "key")))
      return true;
    const { key } = this.#decoder.shown(record);
    if (key !== null && pattern.isJsonForm(key)) return true;
    if (key === null || !pattern.isBinaryForm(key)) return false;
    return isBinary(key) && !this.#decoder.lacksSchema(record, "key");
  }

  #orderOf(value: unknown, constant: Constant, record: SelectableRecord): Order {
    if (typeof value === "string") return this.#orderOfString(value, constant, record);
    if (typeof value === "number" || isRawNumber(value))
      return this.#orderOfNumber(value, constant.text, record);
    if (value === null)
      return this.#keyword?.startsWith("n")
        ? this.#misfit("null, which is written null")
        : undefined;
    if (typeof value === "boolean") {
      const word = this.#keyword ?? constant.text;
      if (!this.#isEquality || (word !== "true" && word !== "false"))
        return this.#misfit("true or false");
      return this.#fit(word === String(value) ? 0 : undefined);
    }
    if (this.#key?.hasShapeOf(value) === true) return this.#fit(undefined);
    if (!this.#isEquality || this.#json === undefined) return this.#misfit("an object or a list");
    return this.#fit(isSameJson(value, this.#json, false) ? 0 : undefined);
  }

  #orderOfNumber(value: unknown, text: string, record: SelectableRecord): Order {
    const number = decimalOf(value);
    if (number === undefined) return this.#misfit("a number with too many digits");
    if (this.#number === undefined) {
      // In a string, +5 and 007 may be a phone number and a code.
      const plain = decimalOf(text.replace(/^(?:\+|(-))?0*(?=\d)/, "$1"));
      if (plain !== undefined) return this.#fit(compareDecimals(number, plain));
      const { name = "" } = this.#typeIn(record) ?? {};
      const { time, start } = this.#times.getOrInsertComputed(name, () => ({
        time: timeOf(text, name),
        start: this.#isEquality ? undefined : startOf(text, name),
      }));
      if (time !== undefined) return this.#fit(compareDecimals(number, time));
      // As in a string, the beginning of a time is smaller than the whole time.
      if (start !== undefined) return this.#fit(compareDecimals(number, start) || 1);
      return this.#misfit(TIME_FORMS[name.replace(/-[a-z]+s$/, "")] ?? "a number");
    }
    if (value === this.#float) {
      const name = this.#typeIn(record)?.name;
      if (name === "float" || name === "protobuf") return this.#fit(0);
      if (name === undefined && this.#isEquality)
        return this.#misfit(`${this.#float}, the nearest 32-bit float`);
    }
    return this.#fit(compareDecimals(number, this.#number));
  }

  #orderOfString(value: string, { text, isQuoted }: Constant, record: SelectableRecord): Order {
    const asText = value === text ? 0 : value < text ? -1 : 1;
    this.#hasSeenText ||= asText === 0;
    const timeForm = this.#isEquality ? undefined : timeFormOf(value);
    if (timeForm !== undefined && (isQuoted || this.#number === undefined)) {
      const order = this.#orderOfInstant(value);
      if (order === undefined && !isOrderedAsText(value, text)) this.#otherTimeForm = timeForm;
      return this.#fit(order ?? asText);
    }
    if (this.#number !== undefined) {
      const number = decimalOf(value);
      if (number === undefined) {
        if (isQuoted || asText === 0) return this.#fit(asText);
        return this.#isEquality ? this.#unlike(undefined) : this.#misfit("not a number");
      }
      const order = compareDecimals(number, this.#number);
      if (!isQuoted || order === asText || this.#typeIn(record)?.name === "decimal")
        return this.#fit(order);
      this.#isOrderInDoubt ||= !this.#isEquality;
      return this.#fit(asText);
    }
    if (this.#instant !== undefined && this.#typeIn(record)?.name === "protobuf") {
      const order = this.#orderOfInstant(value);
      if (order !== undefined) return this.#fit(order);
    }
    if (asText === 0) return this.#fit(0);
    if (this.#keyword !== undefined && value.toLowerCase() === this.#keyword)
      return this.#misfit(`the string "${value}"`);
    if (
      this.#isEquality &&
      this.#json !== undefined &&
      isSameJson(jsonIn(value), this.#json, false)
    )
      return this.#fit(0);
    if (!this.#isEquality && !isQuoted && isMistypedNumber(text, value))
      return this.#misfit("a number");
    if (this.#hasFitted) return asText;
    return this.#isUnlike(value, text, record) ? this.#unlike(asText) : this.#fit(asText);
  }

  /** Only two times with a zone have such an order. */
  #orderOfInstant(value: string): Order {
    if (this.#instant === undefined) return undefined;
    const instant = timeOf(value, "timestamp-nanos");
    return instant && compareDecimals(instant, this.#instant);
  }

  /** Whether a string is of another kind than a constant that is not a number. */
  #isUnlike(value: string, text: string, record: SelectableRecord): boolean {
    if (decimalOf(value) !== undefined) return !isCode(text, value);
    if (this.#typeIn(record)?.symbols?.includes(text) === false) return true;
    if (timeFormOf(value) !== undefined) return shapeOf(value) !== shapeOf(text);
    // A day never equals a time.
    return this.#isEquality && parseDate(text) !== undefined && /^[\d-]{10}[T ]\d/.test(value);
  }

  #typeIn(record: SelectableRecord): FieldType | undefined {
    return this.#decoder.typeOf(record, this.#comparison.field);
  }

  #fit(order: Order): Order {
    this.#hasFitted = true;
    return order;
  }

  #unlike(order: Order): Order {
    this.#hasUnlikeString = true;
    return order;
  }

  #misfit(what: string): undefined {
    this.#misfits.set(what, (this.#misfits.get(what) ?? 0) + 1);
    if (!this.#isEquality)
      this.doubt = { kind: "type", reason: `${this.#comparison.field.text} is ${what}` };
    return undefined;
  }
}

/** As text, "1,000", "+5" and "$100" would be before or after the wrong numbers. */
function isMistypedNumber(word: string, value: string): boolean {
  return /^\P{L}/u.test(word) && decimalOf(value) !== undefined && !isCode(word, value);
}

/** Codes of one length, such as 01234 and 12345, have the same order as text and as numbers. */
function isCode(word: string, value: string): boolean {
  return word.length === value.length && /^\d+$/.test(word + value);
}

/** A date or a time as the number that a logical type of Avro stores for it. */
function timeOf(text: string, type: string): Decimal | undefined {
  if (type === "date") return decimalOf(parseDate(text));
  const [, kind, unit = ""] = /^(time|timestamp|local-timestamp)-(\w+)$/.exec(type) ?? [];
  const withZone = kind === "timestamp" ? text : `${kind === "time" ? "1970-01-01T" : ""}${text}Z`;
  const [nanos, digits] = [parseTimestamp(withZone, NANO_DIGITS), UNIT_DIGITS[unit]];
  if (nanos === undefined || digits === undefined) return undefined;
  return { units: BigInt(nanos), scale: NANO_DIGITS - digits };
}

/** The first moment of the beginning of a time, such as 2026-01-31, as a timestamp of Avro. It counts as UTC. */
function startOf(beginning: string, type: string): Decimal | undefined {
  const whole = beginning + "0000-01-01T00:00:00".slice(beginning.length);
  return timeOf(type.startsWith("timestamp") ? `${whole}Z` : whole, type);
}
