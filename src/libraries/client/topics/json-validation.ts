/**
 * JSON has no `Date`, `Set` or `Map`, and does not tell a `bigint` from a `number`. A schema that refuses one form of a value gets
 * the other, if both are written as the same JSON.
 */
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { messageOf } from "../../../common/core/errors.ts";
import { shareDigitsDeeply } from "../../../common/schemas/json-numbers.ts";
import { define, isObject } from "../../../common/schemas/json-text.ts";

type Validate = StandardSchemaV1["~standard"]["validate"];
/** `thrown` is set if the schema has thrown, as a transformation does that divides a `bigint` by a `number`. */
type Result = StandardSchemaV1.Result<unknown> & { readonly thrown?: unknown };
type Written = Result & { readonly input?: unknown };
type Holder = Record<string, unknown>;
/** Yields each value to validate, and gets its result. */
type Attempts = Generator<unknown, Result, Result>;

/** The standard lacks these fields, but zod, valibot and arktype have some of them. */
interface Issue extends StandardSchemaV1.Issue {
  readonly expected?: unknown;
  readonly errors?: unknown;
  readonly issues?: unknown;
}

/** A value in a copy that may be changed. The first step of its path is the name in the root. */
interface Place {
  readonly holder: Holder | Map<unknown, unknown>;
  readonly path: readonly string[];
  readonly value: unknown;
}

interface Change extends Place {
  readonly other: unknown;
}

/** A conversion can reveal further issues, as in the items of a `Set`. */
const ROUNDS_MAX = 4;
/** The parts of a schema that are searched for a fallback. Getters can make new ones without end. */
const SCHEMA_PARTS_MAX = 100_000;

/** Returns the function that validates parsed JSON, which it may change. */
export function readValidator(schema: StandardSchemaV1): Validate {
  const { validate } = schema["~standard"];
  let hasFallback: boolean | undefined;
  const finish = (parsed: unknown, first: Result): Result | Promise<Result> => {
    hasFallback ??= mayHaveFallback(schema);
    if (first.issues !== undefined || hasFallback)
      return run(validate, read({ parsed }, first, hasFallback));
    shareDigitsDeeply(parsed, first.value);
    return first;
  };
  return (parsed) => {
    const first = attempt(validate, parsed);
    return first instanceof Promise
      ? first.then((late) => finish(parsed, late))
      : finish(parsed, first);
  };
}

/**
 * Validates a value to send. It may have been read without a schema, so a `bigint` may stand for a `number`. In that case `input`
 * is the copy that the schema has accepted.
 */
export function validateToWrite(validate: Validate, value: unknown): Written | Promise<Written> {
  return afterward(attempt(validate, value), (first) => {
    if (first.issues === undefined) return first;
    const root = { parsed: copyOf(value, new Set()) };
    const repaired = run(validate, repair(root, first, false));
    return afterward(
      repaired,
      (result) => ({ ...result, issues: result.issues, input: root.parsed }) as Written,
    );
  });
}

/** Waits only if the result is a promise, as that of an asynchronous schema. */
export function afterward<T, U>(
  result: T | Promise<T>,
  use: (value: T) => U | Promise<U>,
): U | Promise<U> {
  return result instanceof Promise ? result.then(use) : use(result);
}

function attempt(validate: Validate, value: unknown): Result | Promise<Result> {
  try {
    const result = validate(value);
    return result instanceof Promise ? result.catch(failure) : result;
  } catch (thrown) {
    return failure(thrown);
  }
}

function failure(thrown: unknown): Result {
  return { issues: [{ message: messageOf(thrown) }], thrown };
}

function run(validate: Validate, attempts: Attempts, last?: Result): Result | Promise<Result> {
  const step = attempts.next(last!);
  if (!step.done)
    return afterward(attempt(validate, step.value), (result) => run(validate, attempts, result));
  if ("thrown" in step.value) throw step.value.thrown;
  return step.value;
}

function* read(root: Holder, first: Result, hasFallback: boolean): Attempts {
  let result = yield* repair(root, first, true);
  if (hasFallback && !result.issues) result = yield* undoFallbacks(root, result);
  if (!result.issues) shareDigitsDeeply(root["parsed"], result.value);
  return result;
}

function* repair(root: Holder, first: Result, revives: boolean): Attempts {
  let result = first;
  for (let round = 0; round < ROUNDS_MAX && result.issues; round++) {
    const issues: Issue[] = [...result.issues];
    let changes = issues.flatMap((issue) => changesFor(root, issue, revives));
    // A refinement, an exception or a union may not say which integer it refuses.
    if (changes.length === 0) changes = issues.flatMap((issue) => asNumbers(placeOf(root, issue)));
    if (changes.length === 0) break;
    for (const change of changes) put(change, change.other);
    result = yield root["parsed"];
  }
  if (!result.issues) return result;
  return { ...result, issues: [...result.issues].map((issue) => explained(root, issue)) };
}

function explained(root: Holder, issue: Issue): Issue {
  const { value } = placeOf(root, issue);
  if (typeof value !== "bigint" || asNumber(value) !== undefined) return issue;
  const isAboutType = /number/.test(String(issue.expected));
  const message = `a number would change ${value}, so let the schema accept a bigint`;
  return isAboutType ? { ...issue, path: issue.path, message } : issue;
}

/** The changes that remove an issue. For a union, they come from a branch that they repair whole; only zod tells the branches apart. */
function changesFor(root: Holder, issue: Issue, revives: boolean): Change[] {
  const inner = issue.errors ?? issue.issues;
  if (Array.isArray(inner)) {
    // The `errors` of arktype have complete paths.
    const above = issue.errors && issue.expected ? [] : (issue.path ?? []);
    const branches = ((Array.isArray(inner[0]) ? inner : [inner]) as Issue[][]).map((branch) =>
      [...branch].map((one) => {
        const { message, expected, errors, issues, path = [] } = one;
        return changesFor(
          root,
          { message, expected, errors, issues, path: [...above, ...path] },
          revives,
        );
      }),
    );
    const whole = branches.find((branch) => branch.every(({ length }) => length > 0));
    const changes = (whole ?? branches.flat()).flat();
    if (changes.length > 0) return changes;
  }
  const place = placeOf(root, issue);
  if (place.path.length <= (issue.path?.length ?? 0)) return [];
  let other: unknown = asNumber(place.value);
  for (const type of revives ? typesIn(issue.expected) : []) other ??= converted(place.value, type);
  return other === undefined ? [] : [{ ...place, other }];
}

/** arktype describes `Date | null` as "an object or null". */
function typesIn(expected: unknown): string[] {
  const types = typeof expected === "string" ? expected.toLowerCase().split(/, | or /) : [];
  return types.map((type) =>
    type === "an object" && types.length > 1 ? "date" : type.replace(/^a /, ""),
  );
}

/** The value of this type that is written as `json`, if there is one. */
function converted(json: unknown, type: string): unknown {
  if (type === "date" && typeof json === "string") {
    const date = new Date(json);
    return date.toJSON() === json ? date : undefined;
  }
  if (type === "set" && Array.isArray(json)) {
    const set = new Set(json);
    return set.size === json.length ? set : undefined;
  }
  if (type === "bigint" && Number.isSafeInteger(json)) return BigInt(json as number);
  return type === "map" && isPlain(json) ? new Map(Object.entries(json)) : undefined;
}

/** The `number` that prints the same digits as an integer beyond 2^53, such as `Date.now() * 1e6`. */
function asNumber(value: unknown): number | undefined {
  if (typeof value !== "bigint") return undefined;
  const number = Number(value);
  return !Number.isSafeInteger(number) && String(number) === String(value) ? number : undefined;
}

function asNumbers(place: Place): Change[] {
  const { value } = place;
  const other =
    value instanceof Set && [...value].some(asNumber)
      ? new Set([...value].map((item) => asNumber(item) ?? item))
      : asNumber(value);
  return other === undefined ? placesIn(place).flatMap(asNumbers) : [{ ...place, other }];
}

/** A fallback, as of `z.date().catch(…)`, hides its issue. So this converts lost values, and keeps those that the schema then returns. */
function* undoFallbacks(root: Holder, first: Result): Attempts {
  let changes = lostValues(placeOf(root, {}), first);
  while (changes.length > 0) {
    for (const change of changes) put(change, change.other);
    const result = yield root["parsed"];
    const refused = new Set(result.issues?.map((issue) => placeOf(root, issue).value));
    const kept = changes.filter(({ path, other }) =>
      result.issues ? !refused.has(other) : isSame(outputAt(result, path), other),
    );
    if (kept.length === changes.length && !result.issues) return result;
    for (const change of changes) put(change, change.value);
    changes = kept.length < changes.length ? kept : [];
  }
  return first;
}

function lostValues(place: Place, result: Result): Change[] {
  const output = outputAt(result, place.path);
  if (output === place.value) return [];
  const type = Object.prototype.toString.call(output).slice(8, -1).toLowerCase();
  const other =
    asNumber(place.value) ?? converted(place.value, "date") ?? converted(place.value, type);
  if (other === undefined) return placesIn(place).flatMap((inner) => lostValues(inner, result));
  return isSame(output, other) && !(other instanceof Set || other instanceof Map)
    ? []
    : [{ ...place, other }];
}

/** Schemas copy a `Set` or a `Map`, and may transform its items. */
function isSame(output: unknown, value: unknown): boolean {
  if (value instanceof Date) return output instanceof Date && +output === +value;
  if (value instanceof Set) return output instanceof Set && output.size === value.size;
  if (value instanceof Map) return output instanceof Map && output.size === value.size;
  return output === value;
}

function outputAt(result: Result, path: readonly string[]): unknown {
  const root = { parsed: result.issues ? undefined : result.value };
  return path.reduce((value: unknown, name) => Reflect.get(Object(value), name), root);
}

/** Only saves time. zod has `catchValue` and valibot has `fallback`; a lazy schema hides its parts in a function. */
function mayHaveFallback(schema: object): boolean {
  const parts = new Set([schema]);
  for (const part of parts) {
    if (parts.size > SCHEMA_PARTS_MAX) return true;
    for (const name of typeof part === "object" ? Object.keys(part) : []) {
      if (name === "catchValue" || name === "fallback") return true;
      // Reading a default would call the program's function.
      const inner: unknown = name === "defaultValue" ? undefined : Reflect.get(part, name);
      if (typeof inner === "function" && (name === "getter" || name === "shape")) return true;
      if (typeof inner === "object" && inner !== null) parts.add(inner);
    }
  }
  return false;
}

/** The place of an issue, or the nearest one above it. */
function placeOf(root: Holder, { path = [] }: Pick<Issue, "path">): Place {
  let place: Place = { holder: root, path: ["parsed"], value: root["parsed"] };
  for (const step of path) {
    const name = String(typeof step === "object" ? step.key : step);
    const holder = place.value;
    if (!isHolder(holder) || !(holder instanceof Map ? holder.has(name) : name in holder)) break;
    const value = holder instanceof Map ? holder.get(name) : holder[name];
    place = { holder, path: [...place.path, name], value };
  }
  return place;
}

function placesIn({ path, value: holder }: Place): Place[] {
  if (!isHolder(holder)) return [];
  const entries = holder instanceof Map ? [...holder] : Object.entries(holder);
  return entries.flatMap(([name, value]) =>
    typeof name === "string" ? { holder, path: [...path, name], value } : [],
  );
}

function put({ holder, path }: Place, value: unknown): void {
  if (holder instanceof Map) holder.set(path.at(-1), value);
  else define(holder, path.at(-1)!, value);
}

/** Copies all that `put` can change. A circular value, which cannot be written, loses its cycle. */
function copyOf(value: unknown, ancestors: Set<unknown>): unknown {
  if (!isHolder(value)) return value;
  if (ancestors.has(value)) return undefined;
  ancestors.add(value);
  const entries = (value instanceof Map ? [...value] : Object.entries(value)).map(
    ([name, field]) => [name, copyOf(field, ancestors)] as const,
  );
  ancestors.delete(value);
  if (value instanceof Map) return new Map(entries);
  const copy = Object.fromEntries(entries as [string, unknown][]);
  return Array.isArray(value) ? Object.assign([], copy) : copy;
}

function isHolder(value: unknown): value is Place["holder"] {
  return Array.isArray(value) || value instanceof Map || isPlain(value);
}

/** Under Jest a program has another `Object` than Node's modules. */
function isPlain(value: unknown): value is Holder {
  return (
    isObject(value) &&
    Reflect.getPrototypeOf(Reflect.getPrototypeOf(value) ?? Object.prototype) === null
  );
}
