/** The rule that all codecs follow for objects that are not plain data: their content is written, or they are refused. */
import { isDeepStrictEqual } from "node:util";
import {
  isAnyArrayBuffer,
  isBoxedPrimitive,
  isDataView,
  isDate,
  isMap,
  isNativeError,
  isPromise,
  isSet,
  isTypedArray,
  isUint8Array,
} from "node:util/types";
import { MoldauError } from "../core/errors.ts";
import { define, isObject, type JsonObject } from "./json-text.ts";
import { pathText } from "./schema-problem.ts";

const KEY_TYPES = new Set(["string", "number", "bigint", "boolean"]);
/** The steps of a path that a message shows. */
const STEPS_SHOWN_MAX = 20;
const FAILED = Symbol("the getter has thrown");

type Fields = readonly { readonly name: string; readonly jsonName?: string }[];

/** A value that a consumer would not get back. */
export class UnfitValue extends MoldauError {
  override readonly name = "UnfitValue";
  readonly #reason: string;
  #path: readonly (string | number)[] = [];

  constructor(reason: string) {
    super(reason, { code: "MALFORMED" });
    this.#reason = reason;
  }

  /** Adds the enclosing field to an error on its way up, so that values which fit need no path. */
  static within(step: string | number, thrown: unknown): unknown {
    if (!(thrown instanceof UnfitValue)) return thrown;
    thrown.#path = [step, ...thrown.#path].slice(0, STEPS_SHOWN_MAX);
    thrown.message = `${pathText(thrown.#path)}: ${thrown.#reason}`;
    return thrown;
  }
}

/** The result of `toJSON`, or the primitive in a wrapper object. Other values stay as they are. */
export function unwrapped(value: unknown, key: string | number = ""): unknown {
  if (typeof value !== "object" || value === null) return value;
  const json = hasToJson(value) ? value.toJSON(String(key)) : value;
  if (json === null && isDate(value)) timeOf(value);
  return typeof json === "object" && isBoxedPrimitive(json) ? json?.valueOf() : json;
}

export function hasToJson(value: object | bigint): value is { toJSON(key: string): unknown } {
  return typeof (value as { toJSON?: unknown }).toJSON === "function";
}

export function timeOf(date: Date): number {
  const timeMs = date.getTime();
  if (Number.isNaN(timeMs)) throw new UnfitValue("the Date is invalid");
  return timeMs;
}

/** UTF-8 would have U+FFFD in place of a lone surrogate. */
export function wellFormed(text: string): string {
  if (text.isWellFormed()) return text;
  throw new UnfitValue("the string has half of a surrogate pair; toWellFormed() replaces it");
}

/** A `bigint` for a floating-point type, which must hold it exactly, or print its digits as JSON had them. */
export function exactFloating(value: bigint, type: "float" | "double"): number {
  const number = type === "float" ? Math.fround(Number(value)) : Number(value);
  if (Number.isFinite(number) && (BigInt(number) === value || `${number}` === `${value}`))
    return number;
  throw new UnfitValue(`a ${type} cannot hold ${value} exactly`);
}

export function asBytes(value: unknown): Uint8Array | undefined {
  if (typeof value !== "object") return undefined;
  if (isUint8Array(value)) return value;
  if (isDataView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  return isAnyArrayBuffer(value) ? new Uint8Array(value) : undefined;
}

/** The items of an array, a `Set`, a typed array or a buffer. */
export function asArray(value: unknown): readonly unknown[] | undefined {
  if (Array.isArray(value)) return value;
  if (typeof value !== "object" || value === null || isOrdinary(value)) return undefined;
  const items = isSet(value) || isTypedArray(value) ? value : asBytes(value);
  return items && [...items];
}

/**
 * The entries of an object or a `Map`; `undefined` for other kinds of values. An instance of a class has its own properties,
 * and the `fields` that its getters or `toJSON` show. Throws for an object whose content is not in its properties.
 */
export function asObject(value: unknown, fields?: Fields): JsonObject | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  if (value.constructor === Object) return withoutInheritedData(value as JsonObject);
  if (!isObject(value)) return undefined;
  if (!isOrdinary(value)) {
    if (isMap(value)) return mapEntries(value);
    if (isDate(value) || isBoxedPrimitive(value) || asArray(value) !== undefined) return undefined;
  }
  const object = fields === undefined ? value : withGetters(value, fields);
  if (!hidesContent(object))
    return fields && hasToJson(value) ? withJsonFields(object, value, fields) : object;
  const json = unwrapped(value);
  if (json !== value) return asObject(json, fields);
  if (classOf(value).isError) {
    if (fields === undefined) return { ...value, message: value["message"] };
    // The schema has chosen other fields than the message.
    if (fields.some(({ name, jsonName = name }) => name in object || jsonName in object))
      return object;
  }
  throw new UnfitValue(
    `the content of this ${classNameOf(value)} is not in its own properties; convert it to plain data`,
  );
}

export function isPlainObject(value: unknown): value is JsonObject {
  return typeof value === "object" && value?.constructor === Object;
}

/** Only own properties are written, so an object from `Object.create(defaults)` would lose fields. */
export function withoutInheritedData(object: JsonObject): JsonObject {
  if (Reflect.getPrototypeOf(object) === Object.prototype) return object;
  for (const name in object) {
    if (Object.hasOwn(object, name) || name in Object.prototype) continue;
    if (object[name] === undefined || typeof object[name] === "function") continue;
    throw new UnfitValue(`the field "${name}" is inherited; make it an own property`);
  }
  return object;
}

/** Whether a value is an `Error` with own properties. They are written without the message if a schema has no place for it. */
export function isErrorWithProperties(value: unknown): value is JsonObject {
  if (!isObject(value) || value.constructor === Object || !classOf(value).isError) return false;
  return Object.values(value).some((field) => field !== undefined && typeof field !== "function");
}

function mapEntries(map: ReadonlyMap<unknown, unknown>): JsonObject {
  const object: Record<string, unknown> = {};
  for (const [key, value] of map) {
    if (!KEY_TYPES.has(typeof key) || Object.hasOwn(object, String(key))) {
      throw new UnfitValue(
        "a Map has keys that cannot be the names of an object; convert it to an array of pairs with [...map]",
      );
    }
    define(object, String(key), value);
  }
  return object;
}

function withGetters(value: JsonObject, fields: Fields): JsonObject {
  const { getters, isError } = classOf(value);
  if (getters.size === 0 && !isError) return value;
  let copy: Record<string, unknown> | undefined;
  for (const { name, jsonName = name } of fields) {
    const isHidden = getters.has(name) || (isError && ["name", "message", "stack"].includes(name));
    if (isHidden) define((copy ??= { ...value }), name, value[name]);
    else if (getters.has(jsonName) && value[name] === undefined)
      define((copy ??= { ...value }), jsonName, value[jsonName]);
  }
  return copy ?? value;
}

/** Adds the fields that an instance keeps private and shows only in `toJSON`. They would get their defaults. */
function withJsonFields(object: JsonObject, instance: object, fields: Fields): JsonObject {
  const missing = fields.filter(
    ({ name, jsonName = name }) => !(name in instance || jsonName in instance),
  );
  const json = missing.length === 0 ? undefined : unwrapped(instance);
  if (!isObject(json)) return object;
  const copy = { ...object };
  for (const { name, jsonName = name } of missing) {
    const field = json[name] === undefined ? json[jsonName] : json[name];
    if (field !== undefined) define(copy, name, field);
  }
  return copy;
}

function hidesContent(value: JsonObject): boolean {
  const { getters, isError, isTagged } = classOf(value);
  if (isError) return value["message"] !== "" && !Object.keys(value).includes("message");
  const isOpaque = isTagged || hasToJson(value);
  if (!isOpaque && getters.size === 0) return false;
  if (Object.values(value).some((field) => typeof field !== "function")) return false;
  return isOpaque || [...getters].some((name) => showsPrivateState(value, name));
}

/** Whether a getter has a value that it would not have in a copy of the own properties, which is all that is written. */
function showsPrivateState(instance: JsonObject, getter: string): boolean {
  const shown = valueOrFailure(instance, getter);
  if (shown === undefined || shown === FAILED) return false;
  // The promise of the copy could reject, which would end the process.
  if (isPromise(shown)) return true;
  const written = Object.fromEntries(Object.entries(instance));
  const copy: JsonObject = Object.setPrototypeOf(written, Reflect.getPrototypeOf(instance));
  const derived = valueOrFailure(copy, getter);
  if (derived === FAILED) return true;
  // A getter that depends on the clock differs from itself too.
  return (
    !isDeepStrictEqual(shown, derived) && isDeepStrictEqual(shown, valueOrFailure(instance, getter))
  );
}

function valueOrFailure(object: JsonObject, getter: string): unknown {
  try {
    return object[getter];
  } catch {
    return FAILED;
  }
}

function isOrdinary(value: object): boolean {
  return value.constructor === Object || !classOf(value).isTagged;
}

function classNameOf(value: object): string {
  return value.constructor?.name || Object.prototype.toString.call(value).slice(8, -1);
}

interface ClassFacts {
  /** Whether it has a tag other than `Object`, as all built-in classes with internal state do. */
  readonly isTagged: boolean;
  readonly isError: boolean;
  readonly getters: ReadonlySet<string>;
}

const NO_CLASS: ClassFacts = { isTagged: false, isError: false, getters: new Set() };
const factsByPrototype = new WeakMap<object, ClassFacts>();

/** It does not use `instanceof`, because under Jest a program has other built-in classes than Node's modules. */
function classOf(value: object): ClassFacts {
  const prototype = Reflect.getPrototypeOf(value);
  if (prototype === null) return NO_CLASS;
  let facts = factsByPrototype.get(prototype);
  if (facts === undefined) {
    const getters = new Set<string>();
    for (let at: object | null = prototype; at !== null; at = Reflect.getPrototypeOf(at)) {
      for (const [name, property] of Object.entries(Object.getOwnPropertyDescriptors(at))) {
        if (property.get !== undefined && name !== "__proto__") getters.add(name);
      }
    }
    const tag = Object.prototype.toString.call(value);
    // Outside of Node a `DOMException`, such as the reason of a signal, may be no native error.
    const isError = isNativeError(value) || tag === "[object DOMException]";
    facts = { isTagged: tag !== "[object Object]", isError, getters };
    factsByPrototype.set(prototype, facts);
  }
  return facts;
}
