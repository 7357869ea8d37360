import { messageOf } from "../../core/errors.ts";
import { nearestName } from "../../core/nearest-name.ts";
import { isObject, type JsonObject } from "../json-text.ts";
import { mismatch, SchemaProblem, shortText } from "../schema-problem.ts";
import { isInt, isLong, plainNumber } from "./avro-json.ts";
import { decimalBytes, inUnits, isUuid, logicalOf } from "./avro-logical.ts";
import {
  branchName,
  looksOf,
  type AvroNode,
  type AvroRecord,
  type AvroUnion,
} from "./avro-node.ts";
import { AvroOutput } from "./avro-output.ts";
import { defaultBytes } from "./default-bytes.ts";

/** Values of one message that may be written for branches of unions that then do not fit. */
const WASTED_MAX = 1_000_000;
/** Also ends a value that contains itself. */
const DEPTH_MAX = 1000;
const DAY_MS = 86_400_000;
/** JSON has these numbers as text. */
const NOT_FINITE: ReadonlySet<unknown> = new Set(["NaN", "Infinity", "-Infinity"]);

/**
 * Encodes a value of a program or from JSON. For unions it accepts the plain value and `{ "name.of.Branch": value }`, as
 * Avro's own JSON has it. Missing fields get their defaults.
 */
export function writeAvro(type: AvroNode, value: unknown): Buffer {
  const writer = new AvroWriter();
  writer.write(type, value);
  return writer.output.bytes;
}

class AvroWriter {
  readonly output = new AvroOutput();
  /** Names of fields, positions in arrays, and keys of maps in brackets. */
  readonly #path: (string | number)[] = [];
  #written = 0;
  #wasted = 0;

  write(type: AvroNode, value: unknown): void {
    this.#written++;
    const { output } = this;
    switch (type.kind) {
      case "null":
        return value === null ? undefined : this.#wrong("null", value);
      case "boolean":
        if (typeof value !== "boolean") this.#wrong("true or false", value);
        return output.byte(value ? 1 : 0);
      case "int":
      case "long":
        return output.long(this.#whole(type, value));
      case "float":
      case "double": {
        const number = NOT_FINITE.has(value) ? Number(value) : plainNumber(value);
        if (typeof number !== "number") this.#wrong("a number", value);
        const stored = type.kind === "float" ? Math.fround(number) : number;
        if (Number.isFinite(number) && !Number.isFinite(stored)) {
          this.#wrong("a number within the range of a float", value);
        }
        return output.floating(type.kind, number);
      }
      case "string":
        if (typeof value !== "string") this.#wrong("text", value);
        if (logicalOf(type)?.name === "uuid" && !isUuid(value)) this.#wrong("a UUID", value);
        return output.text(value);
      case "bytes":
      case "fixed":
        return this.#bytes(type, type.kind === "fixed" ? type.size : undefined, value);
      case "enum": {
        const index = typeof value === "string" ? type.indexes.get(value) : undefined;
        return output.long(index ?? this.#wrong(`one of ${type.symbols.join(", ")}`, value));
      }
      case "record":
        return this.#record(type, value);
      case "array":
        return this.#array(type.items, value);
      case "map":
        return this.#map(type.values, value);
      case "union":
        return this.#union(type, value);
    }
  }

  #whole(type: AvroNode, value: unknown): number | bigint {
    const logical = logicalOf(type);
    let number = plainNumber(value);
    if (value instanceof Date && logical?.name === "timestamp") {
      if (Number.isNaN(value.getTime())) this.#fail("the Date is invalid");
      number = inUnits(value.getTime(), 1, logical.perMs);
    }
    if (!isLong(number) || (type.kind === "int" && !isInt(number))) {
      this.#wrong(`a whole number of ${type.kind === "int" ? 32 : 64} bits`, value);
    }
    if (logical?.name === "time" && (number < 0 || number >= DAY_MS * logical.perMs)) {
      this.#wrong(`a time of day from 0 to ${DAY_MS * logical.perMs - 1}`, value);
    }
    return number;
  }

  #bytes(type: AvroNode, size: number | undefined, value: unknown): void {
    const logical = logicalOf(type);
    let bytes: Uint8Array | undefined;
    if (logical?.name === "decimal") {
      try {
        bytes = decimalBytes(value, logical, size);
      } catch (thrown) {
        this.#fail(messageOf(thrown));
      }
    } else if (logical?.name === "uuid" && isUuid(value)) {
      bytes = Buffer.from(value.replaceAll("-", ""), "hex");
    } else bytes = bytesOf(value);
    if (bytes === undefined || bytes.length !== (size ?? bytes.length)) {
      this.#wrong(size === undefined ? "bytes" : `${size} bytes`, value);
    }
    if (size === undefined) this.output.long(bytes.length);
    this.output.raw(bytes);
  }

  #record(type: AvroRecord, value: unknown): void {
    if (!isRecord(value)) this.#wrong(`an object for ${type.name}`, value);
    let given = 0;
    for (const field of type.fields) {
      const inner = Object.hasOwn(value, field.name) ? value[field.name] : undefined;
      this.#enter(field.name);
      if (inner !== undefined) {
        given++;
        this.write(field.type, inner);
      } else this.output.raw(defaultBytes(field) ?? this.#fail("the field is missing"));
      this.#path.pop();
    }
    const keys = Object.keys(value);
    if (keys.length === given) return;
    const names = new Set(type.fields.map(({ name }) => name));
    const unknown = keys.find((key) => !names.has(key) && value[key] !== undefined);
    if (unknown === undefined) return;
    const near = nearestName(unknown, names);
    const hint = near === undefined ? "" : `; did you mean "${near}"?`;
    this.#fail(`the schema has no field "${unknown}"${hint}`);
  }

  #array(items: AvroNode, value: unknown): void {
    if (!Array.isArray(value)) this.#wrong("an array", value);
    if (value.length > 0) this.output.long(value.length);
    for (let index = 0; index < value.length; index++) {
      this.#enter(index);
      this.write(items, value[index]);
      this.#path.pop();
    }
    this.output.long(0);
  }

  #map(values: AvroNode, value: unknown): void {
    if (!isRecord(value)) this.#wrong("an object", value);
    const keys = Object.keys(value);
    if (keys.length > 0) this.output.long(keys.length);
    for (const key of keys) {
      this.output.text(key);
      this.#enter(`["${key}"]`);
      this.write(values, value[key]);
      this.#path.pop();
    }
    this.output.long(0);
  }

  #union(type: AvroUnion, value: unknown): void {
    const { branches } = type;
    if (value === null || value === undefined) {
      const index = branches.findIndex(({ kind }) => kind === "null");
      return this.output.long(index >= 0 ? index : this.#fail("it must not be null"));
    }
    const named = isRecord(value) ? namedBranch(type, value) : undefined;
    if (named !== undefined) {
      this.output.long(named.index);
      return this.write(branches[named.index]!, named.value);
    }
    let first: unknown;
    for (let index = 0; index < branches.length; index++) {
      if (!mayFit(type, branches[index]!, value)) continue;
      const problem = this.#attempt(index, branches[index]!, value);
      if (problem === undefined) return;
      first ??= problem;
    }
    if (first !== undefined) throw first;
    this.#wrong(`one of ${branches.map(branchName).join(", ")}`, value);
  }

  /** Writes a value as a branch. If it does not fit, takes back what was written and returns the reason. */
  #attempt(index: number, branch: AvroNode, value: unknown): SchemaProblem | undefined {
    const { length } = this.output;
    const depth = this.#path.length;
    const written = this.#written;
    try {
      this.output.long(index);
      this.write(branch, value);
      return undefined;
    } catch (thrown) {
      if (!(thrown instanceof SchemaProblem)) throw thrown;
      this.#wasted += this.#written - written;
      if (this.#wasted > WASTED_MAX) throw mismatch("", "the value is too complex for its unions");
      this.#written = written;
      this.output.length = length;
      this.#path.length = depth;
      return thrown;
    }
  }

  #enter(step: string | number): void {
    if (this.#path.push(step) > DEPTH_MAX) throw mismatch("", "the value is nested too deeply");
  }

  #wrong(expected: string, value: unknown): never {
    this.#fail(`expected ${expected}, not ${shortText(value)}`);
  }

  #fail(reason: string): never {
    const steps = this.#path.map((step) =>
      typeof step === "number" ? `[${step}]` : step.startsWith("[") ? step : `.${step}`,
    );
    throw mismatch(steps.join("").replace(/^\./, ""), reason);
  }
}

/** The branch of `{ "name.of.Branch": value }`, by its full name or by the last part of it. */
function namedBranch(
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

function mayFit(union: AvroUnion, branch: AvroNode, value: unknown): boolean {
  const looks = looksOf(branch);
  if (value instanceof Uint8Array) return branch.kind === "bytes" || branch.kind === "fixed";
  if (value instanceof Date) return logicalOf(branch)?.name === "timestamp";
  if (Array.isArray(value)) return looks === "array";
  if (typeof value === "number" || typeof value === "bigint" || JSON.isRawJSON(value)) {
    return looks === "number" || logicalOf(branch)?.name === "decimal";
  }
  if (looks === "number" && NOT_FINITE.has(value)) {
    return union.branches.every((other) => looksOf(other) !== "string");
  }
  return looks === typeof value;
}

function isRecord(value: unknown): value is JsonObject {
  return isObject(value) && !(value instanceof Uint8Array) && !(value instanceof Date);
}

/** Bytes, also from the text that Avro's JSON has for them: a character for each byte. */
function bytesOf(value: unknown): Uint8Array | undefined {
  if (value instanceof Uint8Array) return value;
  const isLatin1 = typeof value === "string" && !/[\u0100-\uffff]/.test(value);
  return isLatin1 ? Buffer.from(value, "latin1") : undefined;
}
