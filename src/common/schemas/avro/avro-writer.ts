import { isDate, isMap } from "node:util/types";
import { messageOf } from "../../core/errors.ts";
import { nearestName } from "../../core/nearest-name.ts";
import { writtenBytes, type ByteOutput } from "../byte-output.ts";
import { isObject } from "../json-text.ts";
import {
  asArray,
  asBytes,
  asObject,
  exactFloating,
  isErrorWithProperties,
  isPlainObject,
  timeOf,
  UnfitValue,
  unwrapped,
} from "../plain-value.ts";
import { mismatch, pathText, SchemaProblem, shortText } from "../schema-problem.ts";
import { isInt, isLong, plainNumber } from "./avro-json.ts";
import { decimalBytes, decimalText, inUnits, isUuid, logicalOf } from "./avro-logical.ts";
import { branchName, type AvroNode, type AvroRecord, type AvroUnion } from "./avro-node.ts";
import { holdsBytes, lacksField, namedBranch, nextBranch, NOT_FINITE } from "./union-branches.ts";
import type { WritePlan } from "./write-plan.ts";

/** Values of one message that may be written for branches of unions that then do not fit. */
const WASTED_MAX = 1_000_000;
/** Also ends a value that contains itself. */
const DEPTH_MAX = 1000;
const DAY_MS = 86_400_000;

/**
 * Encodes a value of a program or from JSON. For unions it accepts the plain value and `{ "name.of.Branch": value }`, as
 * Avro's own JSON has it. Missing fields get their defaults.
 */
export function writeAvro(plan: WritePlan, value: unknown): Buffer {
  return writtenBytes((output) => {
    const writer = new AvroWriter(output);
    try {
      writer.write(plan, value);
    } catch (thrown) {
      throw writer.located(thrown);
    }
  });
}

/** A value of a union, encoded as a branch that changes it. */
interface Inexact {
  readonly bytes: Buffer;
  readonly changes: number;
}

class AvroWriter {
  readonly #output: ByteOutput;
  /** Names of fields, positions in arrays, and keys of maps in brackets. */
  readonly #path: (string | number)[] = [];
  #written = 0;
  #wasted = 0;
  /** Counts the values that will be read in another form, such as a rounded float. A union takes the branch with the fewest. */
  #changes = 0;
  /** The enclosing unions that have a choice of branches. */
  #choices = 0;
  /** Without these results, the attempts for a rounded float would double with each enclosing union. */
  #inexact: Map<AvroUnion, Map<unknown, Inexact>> | undefined;

  constructor(output: ByteOutput) {
    this.#output = output;
  }

  /** Gives an error the path of the value that was being written. */
  located(thrown: unknown): unknown {
    return thrown instanceof UnfitValue ? mismatch(pathText(this.#path), thrown.message) : thrown;
  }

  write(plan: WritePlan, value: unknown): void {
    const { shortcut } = plan;
    // Shortcuts count neither changes nor levels.
    if (shortcut !== undefined && this.#choices === 0 && this.#path.length < DEPTH_MAX) {
      const { length } = this.#output;
      if ((plan.kind !== "record" || isPlainObject(value)) && shortcut(this.#output, value)) return;
      this.#output.length = length;
    }
    this.#written++;
    switch (plan.kind) {
      case "union":
        return this.#union(plan as WritePlan<AvroUnion>, value);
      case "record":
        return this.#record(plan as WritePlan<AvroRecord>, value);
      case "array":
        return this.#array(plan.parts[0]!, value);
      case "map":
        return this.#map(plan.parts[0]!, value);
      default:
        return this.#scalar(plan, typeof value === "object" ? this.#unwrapped(plan, value) : value);
    }
  }

  #unwrapped({ type, logical }: WritePlan, value: object | null): unknown {
    if (logical?.name === "timestamp" && (value instanceof Date || isDate(value))) {
      return inUnits(timeOf(value), 1, logical.perMs);
    }
    const bytes = asBytes(value);
    if (bytes !== undefined) return bytes;
    if (holdsBytes(type) && logical === undefined) return value;
    const plain = unwrapped(value);
    if (plain !== value) this.#changes++;
    return plain;
  }

  #scalar(plan: WritePlan, value: unknown): void {
    const output = this.#output;
    const { kind, type } = plan;
    switch (kind) {
      case "string":
        if (typeof value !== "string") this.#wrong("text", value);
        if (plan.logical !== undefined && !isUuid(value)) this.#wrong("a UUID", value);
        return output.text(value);
      case "int":
      case "long":
        return output.zigzag(this.#whole(plan, value));
      case "double":
      case "float":
        return output.floating(kind, this.#floating(kind, value));
      case "boolean":
        if (typeof value !== "boolean") this.#wrong("true or false", value);
        return output.byte(value ? 1 : 0);
      case "null":
        return value === null ? undefined : this.#wrong("null", value);
      default: {
        if (type.kind !== "enum") return this.#bytes(plan, value);
        const index = typeof value === "string" ? type.indexes.get(value) : undefined;
        return output.zigzag(index ?? this.#wrong(`one of ${type.symbols.join(", ")}`, value));
      }
    }
  }

  #floating(kind: "float" | "double", value: unknown): number {
    const isText = typeof value === "string" && NOT_FINITE.has(value);
    const number = isText ? Number(value) : plainNumber(value);
    if (typeof number === "bigint") {
      this.#changes++;
      return exactFloating(number, kind);
    }
    if (typeof number !== "number") this.#wrong("a number", value);
    const stored = kind === "float" ? Math.fround(number) : number;
    if (Number.isFinite(number) && !Number.isFinite(stored)) {
      this.#wrong("a number within the range of a float", value);
    }
    if (isText || !Object.is(stored, number)) this.#changes++;
    return number;
  }

  #whole({ kind, logical }: WritePlan, value: unknown): number | bigint {
    const plain = plainNumber(value);
    const number = kind === "int" && typeof plain === "bigint" ? Number(plain) : plain;
    if (typeof number !== typeof plain) this.#changes++;
    if (!isLong(number) || (kind === "int" && !isInt(number))) {
      this.#wrong(`a whole number of ${kind === "int" ? 32 : 64} bits`, value);
    }
    if (logical?.name === "time" && (number < 0 || number >= DAY_MS * logical.perMs)) {
      this.#wrong(`a time of day from 0 to ${DAY_MS * logical.perMs - 1}`, value);
    }
    return number;
  }

  #bytes({ type, logical }: WritePlan, value: unknown): void {
    const size = type.kind === "fixed" ? type.size : undefined;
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
    if (this.#choices > 0) {
      const read =
        logical?.name === "decimal"
          ? decimalText(Buffer.from(bytes), logical.scale, logical.scale)
          : bytes;
      if (read !== value) this.#changes++;
    }
    if (size === undefined) this.#output.zigzag(bytes.length);
    this.#output.raw(bytes);
  }

  #record(plan: WritePlan<AvroRecord>, object: unknown): void {
    const { fields, name: typeName } = plan.type;
    const value = isPlainObject(object)
      ? object
      : (asObject(object, fields) ?? this.#wrong(`an object for ${typeName}`, object));
    if (this.#choices > 0 && value !== object && isMap(object)) this.#changes++;
    const { parts } = plan;
    const values = plan.positions.valuesOf(value);
    const depth = this.#enter(parts.length);
    for (let at = 0; at < parts.length; at++) {
      const { name } = fields[at]!;
      this.#path[depth] = name;
      let inner = values[at];
      // The property may not be enumerable.
      if (inner === undefined && Object.hasOwn(value, name)) inner = value[name];
      if (inner !== undefined) this.write(parts[at]!, inner);
      else this.#output.raw(plan.defaultAt(at) ?? this.#fail("the field is missing"));
    }
    this.#path.pop();
    const unknown = values[parts.length];
    if (typeof unknown !== "string") return;
    const near = nearestName(unknown, new Set(fields.map(({ name }) => name)));
    const hint = near === undefined ? "" : `; did you mean "${near}"?`;
    this.#fail(`the schema has no field "${unknown}"${hint}`);
  }

  #array(items: WritePlan, given: unknown): void {
    const value = asArray(given) ?? this.#wrong("an array", given);
    if (value !== given && asBytes(given) !== undefined) this.#changes++;
    if (value.length > 0) this.#output.zigzag(value.length);
    const depth = this.#enter(value.length);
    for (let index = 0; index < value.length; index++) {
      this.#path[depth] = index;
      this.write(items, value[index]);
    }
    this.#path.pop();
    this.#output.byte(0);
  }

  #map(values: WritePlan, given: unknown): void {
    const lacksMessage = isErrorWithProperties(given) && !takesText(values.type);
    if (lacksMessage) this.#changes++;
    const value = lacksMessage ? given : (asObject(given) ?? this.#wrong("an object", given));
    const all = Object.keys(value);
    const keys = all.filter((key) => value[key] !== undefined);
    this.#changes += all.length - keys.length;
    if (keys.length > 0) this.#output.zigzag(keys.length);
    for (const key of keys) {
      this.#output.text(key);
      this.#path[this.#enter(1)] = `["${key}"]`;
      this.write(values, value[key]);
      this.#path.pop();
    }
    this.#output.byte(0);
  }

  #union(plan: WritePlan<AvroUnion>, value: unknown): void {
    if (value === null || value === undefined) {
      return this.#output.zigzag32(
        plan.nullBranch >= 0 ? plan.nullBranch : this.#fail("it must not be null"),
      );
    }
    const { type } = plan;
    const named =
      isObject(value) && !ArrayBuffer.isView(value) ? namedBranch(type, value) : undefined;
    if (named !== undefined) return this.#branch(plan, named.index, named.value);
    const first = nextBranch(type, value, 0);
    if (first < 0) this.#wrong(`one of ${type.branches.map(branchName).join(", ")}`, value);
    if (nextBranch(type, value, first + 1) >= 0) this.#bestBranch(plan, value, first);
    else this.#branch(plan, first, value);
  }

  #branch({ parts }: WritePlan, index: number, value: unknown): void {
    this.#output.zigzag32(index);
    this.write(parts[index]!, value);
  }

  /** Writes the first branch that keeps the value as it is, or else the one that changes the fewest parts of it. */
  #bestBranch(plan: WritePlan<AvroUnion>, value: unknown, first: number): void {
    const { type } = plan;
    const best = this.#inexact?.get(type)?.get(value) ?? this.#tryBranches(plan, value, first);
    if (best === undefined) return;
    this.#output.raw(best.bytes);
    this.#changes += best.changes;
    if (this.#choices === 0 || typeof value !== "object") return;
    this.#inexact ??= new Map();
    this.#inexact.set(
      type,
      (this.#inexact.get(type) ?? new Map<unknown, Inexact>()).set(value, best),
    );
  }

  /** Returns the best branch, unless it has already written it. */
  #tryBranches(plan: WritePlan<AvroUnion>, value: unknown, first: number): Inexact | undefined {
    const { type } = plan;
    const { length } = this.#output;
    const changesBefore = this.#changes;
    let best: Inexact | undefined;
    let firstProblem: SchemaProblem | undefined;
    for (let index = first; index >= 0;) {
      const written = this.#written;
      const problem = this.#attempt(plan, index, value);
      const changes = problem === undefined ? this.#changes - changesBefore : Infinity;
      if (changes === 0) return undefined;
      do index = nextBranch(type, value, index + 1);
      while (index >= 0 && lacksField(type.branches[index]!, value));
      if (changes < (best?.changes ?? Infinity)) {
        if (index < 0 && this.#choices === 0) return undefined;
        best = { bytes: this.#output.copyFrom(length), changes };
      } else {
        if (best === undefined) this.#wasted += this.#written - written;
        this.#written = written;
      }
      if (this.#wasted > WASTED_MAX) throw mismatch("", "the value is too complex for its unions");
      firstProblem ??= problem;
      this.#output.length = length;
      this.#changes = changesBefore;
    }
    if (best === undefined) throw firstProblem!;
    return best;
  }

  /** Writes a value as a branch, or returns the reason why it does not fit. */
  #attempt(plan: WritePlan, index: number, value: unknown): SchemaProblem | undefined {
    const depth = this.#path.length;
    this.#choices++;
    try {
      this.#branch(plan, index, value);
      return undefined;
    } catch (thrown) {
      const problem = this.located(thrown);
      if (!(problem instanceof SchemaProblem)) throw problem;
      this.#path.length = depth;
      return problem;
    } finally {
      this.#choices--;
    }
  }

  /** Adds a step to the path for this number of inner values, and returns its position. */
  #enter(count: number): number {
    const depth = this.#path.push("") - 1;
    if (depth >= DEPTH_MAX && count > 0) throw mismatch("", "the value is nested too deeply");
    return depth;
  }

  #wrong(expected: string, value: unknown): never {
    this.#fail(`expected ${expected}, not ${shortText(value)}`);
  }

  #fail(reason: string): never {
    throw mismatch(pathText(this.#path), reason);
  }
}

function takesText(type: AvroNode): boolean {
  if (type.kind === "union") return type.branches.some(takesText);
  return (type.kind === "string" || type.kind === "bytes") && logicalOf(type) === undefined;
}

/** Bytes, also from the text that Avro's JSON has for them: a character for each byte. */
function bytesOf(value: unknown): Uint8Array | undefined {
  const isLatin1 = typeof value === "string" && !/[\u0100-\uffff]/.test(value);
  return isLatin1 ? Buffer.from(value, "latin1") : asBytes(value);
}
