/**
 * A record has the value that was sent, not the result of its schema. So a field that the schema ignores, such as the password
 * hash of a row, would reach the topic unchecked, and typed consumers would hide it.
 */
import type { StandardSchemaV1 } from "@standard-schema/spec";
import type { JsonObject } from "../../../common/schemas/json-text.ts";
import { hasToJson, unwrapped } from "../../../common/schemas/plain-value.ts";
import { pathText, SchemaProblem } from "../../../common/schemas/schema-problem.ts";
import { isObject } from "../options/kinds.ts";
import { afterward } from "./json-validation.ts";

type Validate = StandardSchemaV1.Props["validate"];
type Path = readonly (string | number)[];

/** What a schema did with a value that it was given as proxies. */
interface Use {
  /** The names that it has read, by object. */
  readonly reads: Map<unknown, Set<unknown>>;
  /** The objects that it takes with any fields, such as those that its result contains as they are. */
  readonly passed: Set<unknown>;
  readonly originals: Map<unknown, unknown>;
}

interface ArkType {
  readonly in: { onDeepUndeclaredKey(rule: "reject"): StandardSchemaV1 };
}

/** Ends the search in a circular value, which the writer then refuses. */
const DEPTH_MAX = 500;
const UNION_ORDER =
  "A union takes the first branch that fits, so if a later branch has this field, put that branch first.";

/** Returns a function that throws or rejects if the schema, whose result is `output`, ignores a field of `value`. */
export function fieldGuard(
  schema: StandardSchemaV1,
): (value: unknown, output: unknown) => void | Promise<void> {
  const { validate, vendor } = schema["~standard"];
  let strict: StandardSchemaV1 | undefined;
  return (value, output) => {
    if (vendor === "arktype" && "in" in schema) {
      strict ??= (schema as unknown as ArkType).in.onDeepUndeclaredKey("reject");
      return refuseUndeclared(strict, value);
    }
    if (!losesField(value, output)) return;
    // A transformation may have renamed or dropped the field. In that case the schema reads it.
    return afterward(
      useOf(validate, value),
      (use) => use && refuseUnread(validate, value, output, use),
    );
  };
}

/** The result is `undefined` for a schema that cannot work with the proxies. */
function useOf(
  validate: Validate,
  value: unknown,
  disguised?: Path,
): Use | undefined | Promise<Use | undefined> {
  const use: Use = { reads: new Map(), passed: new Set(), originals: new Map() };
  const validating = unlessThrown(() => validate(watched(value, use, disguised)));
  return afterward(validating, (result) => {
    if (result === undefined || result.issues !== undefined) return undefined;
    for (const object of objectsIn(result.value, use.originals))
      use.passed.add(use.originals.get(object) ?? object);
    return use;
  });
}

/**
 * A transformation may pick fields from a part that the schema leaves open, as `z.any()` does. Unlike a schema of an object, such
 * a part also accepts a function with these fields.
 */
function refuseUnread(
  validate: Validate,
  value: unknown,
  output: unknown,
  use: Use,
): void | Promise<void> {
  const path = lostField(value, output, 0, use);
  if (path === undefined) return;
  return afterward(useOf(validate, value, path.slice(0, -1)), (second) => {
    const before = use.passed.size;
    for (const [proxy, object] of second?.originals ?? [])
      if (typeof proxy === "function" && hasReadField(object, second)) use.passed.add(object);
    if (use.passed.size === before) throw ignored(path, `z.looseObject. ${UNION_ORDER}`);
    return refuseUnread(validate, value, output, use);
  });
}

function hasReadField(object: unknown, use: Use | undefined): boolean {
  return Object.keys(Object(object)).some((name) => use?.reads.get(object)?.has(name));
}

/** Whether the result of a schema lacks a field that is written for `value`. */
export function losesField(value: unknown, output: unknown): boolean {
  return !isCopied(value, output, 0) && lostField(value, output, 0, undefined) !== undefined;
}

/** A quick check for the usual case: plain data, of which the schema has returned each field. */
function isCopied(value: unknown, output: unknown, depth: number): boolean {
  if (value === output || !isObject(value)) return true;
  if (!isObject(output) || depth > DEPTH_MAX) return false;
  if (Array.isArray(value)) {
    if (!Array.isArray(output) || output.length !== value.length) return false;
    for (let at = 0; at < value.length; at++)
      if (!isCopied(value[at], output[at], depth + 1)) return false;
    return true;
  }
  if (value.constructor !== Object) return false;
  for (const name in value) {
    const field = (value as JsonObject)[name];
    const copy = (output as JsonObject)[name];
    if (field !== copy && !(isObject(field) && isCopied(field, copy, depth + 1))) return false;
  }
  return true;
}

/** The path of a written field that `output` lacks, and that the schema has not used. */
function lostField(value: unknown, output: unknown, depth: number, use?: Use): Path | undefined {
  if (value === output || !isObject(value) || depth > DEPTH_MAX || use?.passed.has(value))
    return undefined;
  const written = writtenFields(value);
  const kept = isObject(output) ? contentOf(output) : {};
  const isArray = Array.isArray(written);
  for (const name of isArray ? written.keys() : Object.keys(written)) {
    const field = (written as JsonObject)[name];
    if (field === undefined || typeof field === "function") continue;
    const isKept = Object.hasOwn(kept, name);
    if (!isKept && (use === undefined || isUnread(value, output, name, use))) return [name];
    if (typeof field !== "object") continue;
    const path = lostField(field, isKept ? (kept as JsonObject)[name] : undefined, depth + 1, use);
    if (path !== undefined) return [name, ...path];
  }
  if (written === value && !isArray) refuseUnwritten(value, kept);
  return undefined;
}

/** A schema that has not looked into an object at all takes it as a whole, unless it has no fields itself. */
function isUnread(value: object, output: unknown, name: string | number, use: Use): boolean {
  const reads = use.reads.get(value);
  if (Array.isArray(value) && !Array.isArray(output)) return false;
  if (reads !== undefined) return !reads.has(String(name));
  return isObject(output) && output.constructor === Object && Object.keys(output).length === 0;
}

/** The opposite mistake: the schema has checked a getter, which JSON leaves out. */
function refuseUnwritten(value: object, kept: object): void {
  if (value.constructor === Object || value instanceof Error) return;
  for (const name of Object.keys(kept)) {
    const field: unknown = Object.hasOwn(value, name) ? undefined : Reflect.get(value, name);
    if (field === undefined || typeof field === "function") continue;
    throw new SchemaProblem(
      "SCHEMA_MISMATCH",
      `${name}: the schema has this field, but it is no own property and would not be written`,
      { remedy: "Send plain data, or give the class a method toJSON." },
    );
  }
}

/** arktype returns undeclared fields too, but it has a strict form of each schema. */
function refuseUndeclared(strict: StandardSchemaV1, value: unknown): void | Promise<void> {
  const { validate } = strict["~standard"];
  return afterward(validate(value), (first) => {
    if (first.issues === undefined) return;
    return afterward(validate(withoutUnwritten(value, 0)), ({ issues = [] }) => {
      const all = [...issues].flatMap((issue) => Reflect.get(issue, "errors") ?? issue);
      const path = all.find(({ expected }) => expected === "removed")?.path;
      if (path !== undefined) throw ignored([...path], '"[string]": "unknown".');
    });
  });
}

function withoutUnwritten(value: unknown, depth: number): unknown {
  if (!isObject(value) || depth > DEPTH_MAX) return value;
  if (Array.isArray(value)) return value.map((item) => withoutUnwritten(item, depth + 1));
  if (!isOrdinary(value)) return value;
  const fields = Object.entries(writtenFields(value))
    .filter(([, field]) => field !== undefined && typeof field !== "function")
    .map(([name, field]) => [name, withoutUnwritten(field, depth + 1)]);
  return Object.setPrototypeOf(Object.fromEntries(fields), Reflect.getPrototypeOf(value));
}

function ignored(path: Path, loose: string): SchemaProblem {
  return new SchemaProblem(
    "SCHEMA_MISMATCH",
    `${pathText(path)}: the schema ignores this field, so it would be written unchecked`,
    {
      remedy: `Send only the fields of the schema, add this one to it, or allow any field, as with ${loose}`,
    },
  );
}

/** Wraps a value so that `use` learns what is read of it. Objects at the path `disguised`, with any indexes, become functions. */
function watched(value: unknown, use: Use, disguised: Path | undefined): unknown {
  if (!isObject(value)) return value;
  const [step, ...rest] = disguised ?? [];
  const inner = (item: unknown, name: unknown): unknown =>
    watched(item, use, step === name || typeof step === "number" ? rest : undefined);
  let copy: object = value;
  if (value instanceof Map)
    copy = new Map([...value].map(([key, item]) => [key, inner(item, key)]));
  else if (value instanceof Set) copy = new Set([...value].map(inner));
  else if (Array.isArray(value) || isOrdinary(value)) {
    // The proxy of a frozen object could not return proxies.
    let target: object = Array.isArray(value) ? [...value] : { ...value };
    if (disguised?.length === 0)
      target = Object.defineProperties(() => {}, Object.getOwnPropertyDescriptors(target));
    copy = new Proxy(Object.setPrototypeOf(target, Reflect.getPrototypeOf(value)), {
      get(_target, name) {
        use.reads.set(value, (use.reads.get(value) ?? new Set()).add(name));
        return inner(Reflect.get(value, name), name);
      },
    });
  }
  use.originals.set(copy, value);
  return copy;
}

export function unlessThrown<T>(
  call: () => T | Promise<T>,
): T | undefined | Promise<T | undefined> {
  try {
    const result = call();
    return result instanceof Promise ? result.catch(() => undefined) : result;
  } catch {
    return undefined;
  }
}

function objectsIn(root: unknown, originals: Map<unknown, unknown>): Set<unknown> {
  const found = new Set([root]);
  for (const one of found) {
    if (!isObject(one) || originals.has(one)) continue;
    for (const inner of Object.values(contentOf(one))) if (isObject(inner)) found.add(inner);
  }
  return found;
}

function writtenFields(value: object): object {
  const json = hasToJson(value) ? unwrapped(value) : value;
  return isObject(json) ? contentOf(json) : {};
}

function contentOf(value: object): object {
  if (value.constructor === Object || Array.isArray(value)) return value;
  if (ArrayBuffer.isView(value) || JSON.isRawJSON(value)) return {};
  if (value instanceof Map) return Object.fromEntries(value);
  return value instanceof Set ? [...value] : value;
}

function isOrdinary(value: object): boolean {
  if (JSON.isRawJSON(value)) return false;
  return value instanceof Error || Object.prototype.toString.call(value) === "[object Object]";
}
