import { define } from "../json-text.ts";
import { objectMaker } from "../object-fields.ts";
import { SchemaProblem } from "../schema-problem.ts";
import { AvroInput, unfit } from "./avro-input.ts";
import { decimalText, inUnits, logicalOf } from "./avro-logical.ts";
import {
  branchName,
  describeType,
  type AvroField,
  type AvroNode,
  type AvroRecord,
} from "./avro-node.ts";
import { branchFor, isPromoted, matchFields, namesMatch, symbolFor } from "./avro-resolution.ts";
import { defaultBytes } from "./default-bytes.ts";

/** Types and fields whose functions are kept. Messages choose among branches, so they could bring ever new pairs of types. */
const STEPS_KEPT_MAX = 200_000;

type Read = (input: AvroInput) => unknown;

/**
 * Reads messages that were written with one schema as values of another, which may be the same. Each pair of types is resolved
 * to a function when a message first has it. So a type that the reader cannot read fails only the messages that have it.
 */
export class AvroReader {
  readonly #writer: AvroNode;
  readonly #reader: AvroNode;
  #root: Read | undefined;
  /** By the writer's record, and then by the reader's. */
  readonly #records = new Map<AvroRecord, Map<AvroRecord, Read>>();
  #steps = 0;

  constructor(schemas: { readonly writer: AvroNode; readonly reader: AvroNode }) {
    this.#writer = schemas.writer;
    this.#reader = schemas.reader;
  }

  /** With `dates`, timestamps are read as `Date`. */
  read(bytes: Buffer, dates: boolean): unknown {
    const input = new AvroInput(bytes, dates);
    const value = (this.#root ??= this.#message())(input);
    const rest = bytes.length - input.at;
    if (rest > 0) throw unfit(`${rest} bytes are left after its last field`);
    return value;
  }

  /** A topic may have several types of records. One that the reader does not know is read as it was written. */
  #message(): Read {
    const [writer, reader] = [this.#writer, this.#reader];
    return byBranch(writer, (type) =>
      this.#branch(type, isOtherRecord(reader, type) ? writer : reader),
    );
  }

  #value(written: AvroNode, wanted: AvroNode): Read {
    return byBranch(written, (type) => this.#branch(type, wanted));
  }

  #branch(writer: AvroNode, wanted: AvroNode): Read {
    const reader = wanted.kind === "union" ? branchFor(wanted, writer) : wanted;
    if (reader === undefined) throw unread(`its union has no type for ${describeType(writer)}`);
    if (writer !== reader) checkMatch(reader, writer);
    if (++this.#steps > STEPS_KEPT_MAX) {
      this.#steps = 0;
      this.#root = undefined;
      this.#records.clear();
    }
    const read = this.#compound(writer, reader) ?? scalarReader(writer, reader);
    if (wanted.kind !== "union" || !wanted.isAmbiguous || reader.kind === "null") return read;
    const wrap = objectMaker([branchName(reader)]);
    return (input) => wrap([read(input)]);
  }

  #compound(writer: AvroNode, reader: AvroNode): Read | undefined {
    if (writer.kind === "array" && reader.kind === "array")
      return this.#array(writer.items, reader.items);
    if (writer.kind === "map" && reader.kind === "map")
      return this.#map(writer.values, reader.values);
    if (writer.kind !== "record" || reader.kind !== "record") return undefined;
    const byReader = this.#records.get(writer) ?? new Map<AvroRecord, Read>();
    const read = byReader.get(reader) ?? this.#record(writer, reader);
    this.#records.set(writer, byReader.set(reader, read));
    return read;
  }

  #array(written: AvroNode, wanted: AvroNode): Read {
    let readItem: Read | undefined;
    return (input) => {
      input.enter();
      const items: unknown[] = [];
      for (let count = input.blockCount(); count > 0; count = count - 1 || input.blockCount()) {
        const start = input.at;
        items.push((readItem ??= this.#value(written, wanted))(input));
        input.countIfEmpty(start);
      }
      input.leave();
      return items;
    };
  }

  #map(written: AvroNode, wanted: AvroNode): Read {
    let readValue: Read | undefined;
    return (input) => {
      input.enter();
      const map: Record<string, unknown> = {};
      for (let count = input.blockCount(); count > 0; count = count - 1 || input.blockCount()) {
        define(map, input.text(), (readValue ??= this.#value(written, wanted))(input));
      }
      input.leave();
      return map;
    };
  }

  /** Each level of a message takes only a few small frames, so that the stack has room for the deepest message. */
  #record(writer: AvroRecord, reader: AvroRecord): Read {
    const { targets, sources } = matchFields(reader, writer);
    const { length } = reader.fields;
    // First come the writer's fields, of which those that the reader lacks go to a spare position, and then the defaults.
    const positions = targets.map((target) => target ?? length);
    for (const [at, source] of sources.entries()) if (source === undefined) positions.push(at);
    const resolve = (step: number): Read => {
      const [written, wanted] = [writer.fields[step], reader.fields[positions[step]!]];
      if (written === undefined) return this.#default(wanted!);
      return wanted === undefined
        ? this.#skipped(written.type)
        : this.#value(written.type, wanted.type);
    };
    const reads = positions.map((): Read | undefined => undefined);
    const make = objectMaker(reader.fields.map(({ name }) => name));
    this.#steps += positions.length;
    return (input) => {
      input.enter();
      const start = input.at;
      const values = new Array<unknown>(length + 1);
      for (let step = 0; step < positions.length; step++) {
        values[positions[step]!] = (reads[step] ??= resolve(step))(input);
      }
      // Records of empty records can double on each level.
      input.countIfEmpty(start);
      input.leave();
      return make(values);
    };
  }

  /** A timestamp that the reader does not want need not fit a Date. */
  #skipped(type: AvroNode): Read {
    const read = this.#value(type, type);
    return (input) => {
      const { dates } = input;
      input.dates = false;
      read(input);
      input.dates = dates;
    };
  }

  /** Each record gets an object of its own, which the program may change. */
  #default(field: AvroField): Read {
    const bytes = defaultBytes(field);
    if (bytes === undefined) {
      throw unread(`its field "${field.name}" has no default, and the message does not have it`);
    }
    const read = this.#value(field.type, field.type);
    // A number may be a timestamp, whose form depends on `dates`.
    const primitives: unknown[] = [];
    return ({ dates }) => {
      const known = primitives[dates ? 1 : 0];
      if (known !== undefined) return known;
      const value = read(new AvroInput(Buffer.from(bytes), dates));
      if (typeof value !== "object" || value === null) primitives[dates ? 1 : 0] = value;
      return value;
    };
  }
}

/** Reads the branch that a message has chosen, if the writer's type is a union. */
function byBranch(written: AvroNode, resolve: (type: AvroNode) => Read): Read {
  if (written.kind !== "union") return resolve(written);
  const { branches } = written;
  const reads: Read[] = [];
  return (input) => {
    const index = input.choice(branches.length);
    return (reads[index] ??= resolve(branches[index]!))(input);
  };
}

function scalarReader(writer: AvroNode, reader: AvroNode): Read {
  switch (writer.kind) {
    case "boolean":
      return (input) => input.byte() !== 0;
    case "int":
    case "long":
      return wholeNumberReader(writer, reader);
    case "float":
      return (input) => input.bytes.readFloatLE(input.skip(4));
    case "double":
      return (input) => input.bytes.readDoubleLE(input.skip(8));
    case "string":
    case "bytes":
      if (reader.kind === "string") return (input) => input.text();
      return (input) => bytesValue(input.raw(input.length()), writer, reader);
    case "fixed":
      return (input) => bytesValue(input.raw(writer.size), writer, reader);
    case "enum":
      return (input) => {
        const written = writer.symbols[input.choice(writer.symbols.length)]!;
        const symbol = reader.kind === "enum" ? symbolFor(reader, written) : undefined;
        if (symbol === undefined) throw unread(`${describeType(reader)} lacks ${written}`);
        return symbol;
      };
    default:
      return () => null;
  }
}

function wholeNumberReader(writer: AvroNode, reader: AvroNode): Read {
  if (reader.kind === "float") return (input) => Math.fround(Number(input.long()));
  if (reader.kind === "double") return (input) => Number(input.long());
  const wanted = logicalOf(reader);
  if (wanted === undefined || !("perMs" in wanted)) return (input) => input.long();
  const written = logicalOf(writer);
  // The time stays the same if the reader has another unit.
  const perMs = written?.name === wanted.name ? written.perMs : wanted.perMs;
  return (input) => {
    const number = input.long();
    if (!input.dates || wanted.name !== "timestamp") return inUnits(number, perMs, wanted.perMs);
    const date = new Date(Number(inUnits(number, perMs, 1)));
    if (Number.isNaN(date.getTime())) throw unfit(`no Date can hold the timestamp ${number}`);
    return date;
  };
}

function unread(reason: string): SchemaProblem {
  return new SchemaProblem("SCHEMA_MISMATCH", `the reader's schema cannot read it: ${reason}`);
}

function isOtherRecord(reader: AvroNode, writer: AvroNode): boolean {
  if (writer.kind !== "record") return false;
  if (reader.kind === "union") return branchFor(reader, writer) === undefined;
  return reader.kind === "record" && !namesMatch(reader, writer);
}

function checkMatch(reader: AvroNode, writer: AvroNode): void {
  const matches =
    reader.kind === writer.kind
      ? !("name" in reader && "name" in writer) || namesMatch(reader, writer)
      : isPromoted(reader, writer);
  if (!matches) throw unread(`${describeType(writer)} cannot be read as ${describeType(reader)}`);
  if (reader.kind === "fixed" && writer.kind === "fixed" && reader.size !== writer.size) {
    throw unread(`${describeType(reader)} has ${reader.size} bytes, not ${writer.size}`);
  }
}

/** A decimal keeps its amount if the reader has another scale. */
function bytesValue(bytes: Buffer, writer: AvroNode, reader: AvroNode): Buffer | string {
  const wanted = logicalOf(reader);
  if (wanted?.name !== "decimal") return bytes;
  const written = logicalOf(writer);
  return decimalText(bytes, (written?.name === "decimal" ? written : wanted).scale, wanted.scale);
}
