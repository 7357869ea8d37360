/** Which branches of a union may take a value. */
import { isDate } from "node:util/types";
import { isObject, type JsonObject } from "../json-text.ts";
import { asArray, asBytes, unwrapped } from "../plain-value.ts";
import { logicalOf } from "./avro-logical.ts";
import { branchName, looksOf, type AvroNode, type AvroUnion } from "./avro-node.ts";

/** JSON has these numbers as text. */
export const NOT_FINITE: ReadonlySet<unknown> = new Set(["NaN", "Infinity", "-Infinity"]);

/** The branch of `{ "name.of.Branch": value }`, by its full name or by the last part of it. */
export function namedBranch(
  { branches, isAmbiguous }: AvroUnion,
  value: JsonObject,
): { readonly index: number; readonly value: unknown } | undefined {
  const keys = Object.keys(value);
  const name = keys[0];
  if (name === undefined || keys.length > 1) return undefined;
  // A record may have a field with the name of a branch.
  if (!isAmbiguous && branches.some((branch) => hasField(branch, name))) return undefined;
  let index = branches.findIndex((branch) => branchName(branch) === name);
  if (index < 0) index = branches.findIndex((branch) => branchName(branch).endsWith(`.${name}`));
  return index < 0 ? undefined : { index, value: value[name] };
}

function hasField(type: AvroNode, name: string): boolean {
  return type.kind === "record"
    ? type.fields.some((field) => field.name === name)
    : type.kind === "map";
}

/** Whether a plain object has a property that a record lacks. This check is much cheaper than an attempt that fails. */
export function lacksField(branch: AvroNode, value: unknown): boolean {
  if (branch.kind !== "record" || !isObject(value) || value.constructor !== Object) return false;
  let known = 0;
  for (const { name } of branch.fields) if (Object.hasOwn(value, name)) known++;
  return Object.values(value).filter((field) => field !== undefined).length > known;
}

/** The first branch from `start` on that may take a value, or -1. */
export function nextBranch(union: AvroUnion, value: unknown, start: number): number {
  for (let index = start; index < union.branches.length; index++) {
    if (mayFit(union, union.branches[index]!, value)) return index;
  }
  return -1;
}

function mayFit(union: AvroUnion, branch: AvroNode, value: unknown): boolean {
  if (branch.kind === "null") return false;
  if (typeof value !== "object") return mayFitScalar(union, branch, value);
  if (Array.isArray(value)) return branch.kind === "array";
  const takesObject = branch.kind === "record" || branch.kind === "map";
  if (value?.constructor === Object) return takesObject;
  if (value instanceof Date || isDate(value)) {
    return branch.kind === "string" || logicalOf(branch)?.name === "timestamp";
  }
  if (asBytes(value) !== undefined) return holdsBytes(branch) || branch.kind === "array";
  if (branch.kind === "array") return asArray(value) !== undefined;
  return takesObject ? isObject(value) : mayFitScalar(union, branch, unwrapped(value));
}

function mayFitScalar(union: AvroUnion, branch: AvroNode, value: unknown): boolean {
  const looks = looksOf(branch);
  if (looks === typeof value) return true;
  if (typeof value === "number" || typeof value === "bigint" || JSON.isRawJSON(value)) {
    return looks === "number" || logicalOf(branch)?.name === "decimal";
  }
  if (looks === "number" && NOT_FINITE.has(value)) {
    return union.branches.every((other) => looksOf(other) !== "string");
  }
  return false;
}

export function holdsBytes({ kind }: AvroNode): boolean {
  return kind === "bytes" || kind === "fixed";
}
