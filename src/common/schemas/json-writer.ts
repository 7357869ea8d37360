import { hasOriginalDigits, holdsRoundedNumber, originalDigits } from "./json-numbers.ts";
import { define, type JsonObject } from "./json-text.ts";
import {
  asArray,
  asObject,
  hasToJson,
  isErrorWithProperties,
  UnfitValue,
  unwrapped,
} from "./plain-value.ts";

/** Only deeper objects are checked for containing themselves, so that ordinary values do not pay for the check. */
const UNCHECKED_DEPTH_MAX = 16;

/** Returns what is written for a `bigint`, or throws. */
type BigintForm = (value: bigint) => unknown;

export const bigintAsNumber: BigintForm = (value) => JSON.rawJSON(String(value));

/**
 * As `JSON.stringify`, but without its silent losses: an unchanged number keeps the digits that were read, and objects follow
 * the rule of `plain-value.ts`.
 *
 * @throws UnfitValue for a value that JSON cannot hold, such as `NaN`
 */
export function stringifyJson(value: unknown, bigintForm = bigintAsNumber): string | undefined {
  const isPlain = !hasOriginalDigits() && isPlainData(value, 0);
  return JSON.stringify(isPlain ? value : new JsonConverter(bigintForm).convert(value, "", 0));
}

/**
 * The second form of a value whose JSON is `text`, for a schema that rejects the first: an `Error` that has own properties gets
 * no `message`. Returns `undefined` if the value has no such error.
 */
export function withoutErrorMessages(value: unknown, text: string): string | undefined {
  if (!text.includes('"message":') || isPlainData(value, 0)) return undefined;
  const other = JSON.stringify(new JsonConverter(bigintAsNumber, false).convert(value, "", 0));
  return other === text ? undefined : other;
}

/**
 * What `JSON.parse` would return for the text of a usual value, without writing that text. It is a copy, so a getter cannot
 * change it later. Returns `undefined` for other values.
 */
export function asParsed(value: unknown, depth = 0): unknown {
  if (typeof value !== "object" || value === null)
    return isJsonPrimitive(value) ? value : undefined;
  if (depth > UNCHECKED_DEPTH_MAX || hasOriginalDigits()) return undefined;
  if (!Array.isArray(value)) return objectAsParsed(value as JsonObject, depth + 1);
  if ("toJSON" in value || Object.getPrototypeOf(value) !== Array.prototype) return undefined;
  const copy: unknown[] = value.slice();
  for (let index = 0; index < copy.length; index++) {
    const parsed = asParsed(copy[index], depth + 1);
    if (parsed === undefined) return undefined;
    copy[index] = parsed;
  }
  return copy;
}

function objectAsParsed(object: JsonObject, depth: number): unknown {
  if (typeof object["toJSON"] === "function") {
    return object["toJSON"] === Date.prototype.toJSON
      ? (Date.prototype.toJSON.call(object) ?? undefined)
      : undefined;
  }
  if (Reflect.getPrototypeOf(object) !== Object.prototype) return undefined;
  const copy: Record<string, unknown> = { ...object };
  for (const name in copy) {
    if (!Object.prototype.hasOwnProperty.call(copy, name)) return undefined;
    const field = copy[name];
    if (typeof field === "string" || isJsonPrimitive(field)) continue;
    const parsed = asParsed(field, depth);
    if (field === undefined) Reflect.deleteProperty(copy, name);
    else if (parsed === undefined) return undefined;
    else copy[name] = parsed;
  }
  return copy;
}

/** A quick check for the usual values, which need no conversion. */
function isPlainData(value: unknown, depth: number): boolean {
  if (typeof value !== "object" || value === null)
    return value === undefined || isJsonPrimitive(value);
  if (depth > UNCHECKED_DEPTH_MAX) return false;
  const { constructor } = value;
  if (constructor === Object) return hasPlainFields(value, depth + 1);
  if (!Array.isArray(value)) return value instanceof Date && !Number.isNaN(value.getTime());
  for (let index = 0; index < value.length; index++) {
    const item: unknown = value[index];
    // V8 inlines this call, but not the recursive one.
    if (typeof item === "object" && item?.constructor === Object) {
      if (!hasPlainFields(item, depth + 1)) return false;
    } else if (!isJsonPrimitive(item) && !isPlainData(item, depth + 1)) return false;
  }
  return true;
}

function hasPlainFields(object: object, depth: number): boolean {
  for (const name in object) {
    // V8 removes this form of the check for an ordinary object.
    if (!Object.prototype.hasOwnProperty.call(object, name)) return false;
    const field = (object as JsonObject)[name];
    if (typeof field === "number") {
      if (!Number.isFinite(field)) return false;
    } else if (typeof field !== "string" && field !== null && typeof field !== "boolean") {
      if (!isPlainData(field, depth)) return false;
    }
  }
  return true;
}

/** Copies only the parts of a value that change. A replacer would double the time of `JSON.stringify`. */
class JsonConverter {
  readonly #bigintForm: BigintForm;
  readonly #addsMessages: boolean;
  #ancestors: Set<object> | undefined;

  constructor(bigintForm: BigintForm, addsMessages = true) {
    this.#addsMessages = addsMessages;
    this.#bigintForm = bigintForm;
  }

  convert(value: unknown, key: string | number, depth: number): unknown {
    if (typeof value !== "object" || value === null) return this.#primitive(value);
    if (depth <= UNCHECKED_DEPTH_MAX) return this.#compound(value, key, depth + 1);
    const ancestors = (this.#ancestors ??= new Set());
    if (ancestors.has(value)) throw new UnfitValue("the value is circular");
    ancestors.add(value);
    const converted = this.#compound(value, key, depth + 1);
    ancestors.delete(value);
    return converted;
  }

  #primitive(value: unknown): unknown {
    // Some programs define BigInt.prototype.toJSON.
    if (typeof value === "bigint") return hasToJson(value) ? value : this.#bigintForm(value);
    if (typeof value === "symbol" || (typeof value === "number" && !Number.isFinite(value))) {
      throw new UnfitValue(`JSON cannot hold ${String(value)}`);
    }
    return value;
  }

  #compound(value: object, key: string | number, depth: number): unknown {
    if (!hasToJson(value)) return this.#content(value, depth);
    const json = unwrapped(value, key);
    if (typeof json !== "object" || json === null) return this.#primitive(json);
    const content = this.#content(json, depth);
    // `JSON.stringify` must not call a second `toJSON`.
    return hasToJson(json) ? { toJSON: () => content } : content;
  }

  #content(value: object, depth: number): unknown {
    if (Array.isArray(value)) return this.#array(value, depth);
    const object = !this.#addsMessages && isErrorWithProperties(value) ? value : asObject(value);
    if (object !== undefined) return this.#object(object, depth);
    const items = asArray(value);
    return items === undefined ? this.#primitive(unwrapped(value)) : this.#array(items, depth);
  }

  #array(items: readonly unknown[], depth: number): unknown {
    const hasDigits = holdsRoundedNumber(items);
    let copy: unknown[] | undefined;
    for (let index = 0; index < items.length; index++) {
      const item = items[index];
      if (!hasDigits && isJsonPrimitive(item)) continue;
      if (typeof item === "function") {
        throw UnfitValue.within(index, new UnfitValue("JSON cannot hold a function"));
      }
      const converted = this.#member(items, index, item, depth);
      if (converted !== item) (copy ??= [...items])[index] = converted;
    }
    return copy ?? items;
  }

  #object(object: JsonObject, depth: number): unknown {
    const hasDigits = holdsRoundedNumber(object);
    let copy: Record<string, unknown> | undefined;
    for (const name of Object.keys(object)) {
      const field = object[name];
      if (!hasDigits && isJsonPrimitive(field)) continue;
      const converted = this.#member(object, name, field, depth);
      if (converted !== field) define((copy ??= { ...object }), name, converted);
    }
    return copy ?? object;
  }

  #member(holder: object, key: string | number, value: unknown, depth: number): unknown {
    if (typeof value === "number" || typeof value === "bigint") {
      const digits = originalDigits(holder, String(key), Number(value));
      const isUnchanged = typeof value === "number" || String(value) === digits;
      if (digits !== undefined && isUnchanged) return JSON.rawJSON(digits);
    }
    try {
      return this.convert(value, key, depth);
    } catch (thrown) {
      throw UnfitValue.within(key, thrown);
    }
  }
}

function isJsonPrimitive(value: unknown): boolean {
  if (typeof value === "number") return Number.isFinite(value);
  return typeof value === "string" || typeof value === "boolean" || value === null;
}
