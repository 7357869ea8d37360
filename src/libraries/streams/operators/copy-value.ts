import { shareDigits } from "../../../common/schemas/json-numbers.ts";
import { isRawNumber } from "../../../common/core/exact-json.ts";

/**
 * Makes a deep copy of plain data. Instances of classes are shared, because their private fields cannot be
 * copied. `copies` maps each visited object to its copy, or to itself if it is shared.
 */
export function copyValue(value: unknown, copies?: Map<object, object>): unknown {
  if (typeof value !== "object" || value === null) return value;
  return copies?.get(value) ?? copyObject(value, copies ?? new Map());
}

/** Copies a plain object that contains no other objects, which needs no record of the visited ones. */
export function copyIfFlat(value: object): object | undefined {
  if (Object.getPrototypeOf(value) !== Object.prototype) return undefined;
  const copy: Record<string, unknown> = { ...value };
  for (const name in copy)
    if (typeof copy[name] === "object" && copy[name] !== null) return undefined;
  return shareDigits(value, copy);
}

/** Finds an object that `copyValue` could not copy, and that is not frozen. */
export function findSharedInstance(copies: ReadonlyMap<object, object>): object | undefined {
  for (const [original, copy] of copies)
    if (copy === original && !Object.isFrozen(copy)) return copy;
  return undefined;
}

function copyObject(value: object, copies: Map<object, object>): object {
  const copy = shareDigits(value, shallowCopy(value));
  copies.set(value, copy);
  if (copy === value || copy instanceof Uint8Array) return copy;
  if (Array.isArray(copy)) {
    for (let at = 0; at < copy.length; at++) copy[at] = copyValue(copy[at], copies);
  } else if (value instanceof Map && copy instanceof Map) {
    for (const [key, item] of value) copy.set(copyValue(key, copies), copyValue(item, copies));
  } else if (value instanceof Set && copy instanceof Set) {
    for (const item of value) copy.add(copyValue(item, copies));
  } else {
    const fields = copy as Record<string, unknown>;
    for (const name of Object.keys(fields)) fields[name] = copyValue(fields[name], copies);
  }
  return copy;
}

/** Returns an empty `Map` or `Set` for these types, which the caller fills. */
function shallowCopy(value: object): object {
  const prototype: unknown = Object.getPrototypeOf(value);
  // jsonSchema() reads a large number as a frozen object without a prototype.
  if (prototype === null)
    return isRawNumber(value) ? value : Object.assign(Object.create(null), value);
  // This also holds for the plain objects of another realm, such as a test runner's sandbox.
  if (Object.getPrototypeOf(prototype) === null) return { ...value };
  if (Array.isArray(value)) return value.slice();
  if (prototype === Map.prototype) return new Map();
  if (prototype === Set.prototype) return new Set();
  if (prototype === Date.prototype) return new Date(Number(value));
  if (Buffer.isBuffer(value)) return Buffer.from(value);
  return value instanceof Uint8Array ? value.slice() : value;
}
