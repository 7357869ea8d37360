import type { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import {
  ARRAYS,
  arrives,
  byteForms,
  DATE,
  doubles,
  FIELD,
  inArrays,
  inObjects,
  LONE_SURROGATE,
  MAPS,
  native,
  nestings,
  refused,
  shape,
  strings,
  unchanged,
  WithGetter,
  type Case,
  type Sample,
  type Shape,
} from "./samples.ts";

const UUID = "123e4567-e89b-12d3-a456-426614174000";
const THREE_DAYS = Buffer.from("000000000300000000000000", "hex");
const DECIMAL = { type: "bytes", logicalType: "decimal", precision: 30, scale: 2 };

function record(name: string, type: unknown, more = {}): object {
  return { type: "record", name, fields: [{ name: FIELD, type, ...more }] };
}

function basicTypes(random: SimRandom): Shape<unknown>[] {
  const bytes = random.bytes(random.between(1, 200));
  const binary = byteForms(bytes).map((sent) => arrives(sent, bytes));
  return [
    shape("null", unchanged(null), refused(0)),
    shape("boolean", unchanged(true, false), refused(1, "true")),
    shape(
      "int",
      unchanged(2 ** 31 - 1, -(2 ** 31), random.below(1e9)),
      arrives(5n, 5),
      refused(2 ** 31, 0.5, NaN, "1"),
    ),
    shape(
      "long",
      unchanged(2 ** 53 - 1, 2n ** 63n - 1n, -(2n ** 63n), -random.uint32() * 2 ** 20),
      refused(2n ** 63n, Infinity, DATE),
    ),
    shape(
      "float",
      unchanged(0.5, NaN, -Infinity),
      arrives(0.1, Math.fround(0.1)),
      refused(1e60, 2n ** 24n + 1n),
    ),
    shape(
      "double",
      doubles(random),
      unchanged(NaN, Infinity),
      arrives(5n, 5),
      refused(2n ** 53n + 1n),
    ),
    shape(
      "string",
      strings(random),
      refused(LONE_SURROGATE, 1, bytes, () => ""),
    ),
    shape(
      "bytes",
      binary,
      unchanged(Buffer.of(2, 7), Buffer.of(0), Buffer.of()),
      refused("€", DATE, Float32Array.of(1)),
    ),
    shape({ type: "fixed", name: "Fixed", size: bytes.length }, binary, refused(Buffer.of())),
    shape(
      { type: "enum", name: "Color", symbols: ["RED", "BLUE"] },
      unchanged("BLUE"),
      refused("blue", 0),
    ),
    shape({ type: "array", items: "int" }, ARRAYS, refused([undefined], new Map())),
    shape(
      { type: "map", values: "int" },
      MAPS,
      refused(new Set([1]), Int32Array.of(1), { [LONE_SURROGATE]: 1 }),
    ),
    shape(
      record("Defaults", "int", { default: 7 }),
      arrives({}, { [FIELD]: 7 }),
      arrives(new WithGetter(1), { [FIELD]: 1 }),
      refused({ other: 1 }, Promise.resolve({}), new Set([1])),
    ),
  ];
}

function logicalTypes(): Shape<unknown>[] {
  const timeMs = DATE.getTime();
  const timeNs = BigInt(timeMs) * 1_000_000n;
  const instant = native("datetime", "2026-01-31T12:00:00.123+00:00");
  const local = native("datetime", "2026-01-31T12:00:00.123");
  const long = (logicalType: string): object => ({ type: "long", logicalType });
  const decimals = [
    ...["0.00", "-1.28", "1.28", "1234567890123456789012345678.90"].map((text) =>
      arrives(text, text, native("decimal", text)),
    ),
    arrives(12.5, "12.50", native("decimal", "12.50")),
    ...refused("0.001", 0.1 + 0.2, NaN),
  ];
  return [
    shape(DECIMAL, decimals),
    shape({ ...DECIMAL, type: "fixed", name: "Amount", size: 16 }, decimals),
    shape(
      { type: "string", logicalType: "uuid" },
      arrives(UUID, UUID, native("uuid", UUID)),
      refused("x"),
    ),
    shape(
      { type: "fixed", name: "Id", size: 16, logicalType: "uuid" },
      arrives(UUID, Buffer.from(UUID.replaceAll("-", ""), "hex"), native("uuid", UUID)),
    ),
    shape(
      { type: "fixed", name: "Span", size: 12, logicalType: "duration" },
      arrives(THREE_DAYS, THREE_DAYS, native("days", 3)),
    ),
    shape(
      { type: "int", logicalType: "date" },
      arrives(-1, -1, native("date", "1969-12-31")),
      refused(DATE),
    ),
    shape(
      { type: "int", logicalType: "time-millis" },
      arrives(1, 1, native("time", "00:00:00.001")),
      refused(-1),
    ),
    shape(long("time-micros"), arrives(1, 1, native("time", "00:00:00.000001"))),
    shape(long("timestamp-millis"), arrives(DATE, timeMs, instant), refused(new Date(NaN))),
    shape(long("timestamp-micros"), arrives(DATE, timeMs * 1000, instant)),
    shape(long("timestamp-nanos"), arrives(DATE, timeNs), refused(new Date("2300-01-01"))),
    shape(long("local-timestamp-millis"), arrives(timeMs, timeMs, local), refused(DATE)),
    shape(long("local-timestamp-micros"), arrives(timeMs * 1000, timeMs * 1000, local)),
    shape(long("local-timestamp-nanos"), unchanged(timeNs)),
  ];
}

/** A value of an ambiguous union, sent plain and with the name of its branch. */
function branch(name: string, value: unknown): Sample[] {
  return [value, { [name]: value }].map((sent) =>
    arrives(sent, { [name]: value }, native("branch", [name, value])),
  );
}

function unions(random: SimRandom): Shape<unknown>[] {
  return [
    shape(
      ["null", "float", "double"],
      branch("double", 1234567.89),
      branch("float", 0.5),
      unchanged(null),
    ),
    shape(
      ["boolean", "int", "long", "float", "double", "string"],
      branch("double", random.below(90) + 0.5200066),
      branch("long", 2 ** 31),
      branch("string", "NaN"),
      branch("boolean", false),
    ),
    shape(["float", "long"], branch("long", 2 ** 24 + 1), branch("long", 2n ** 60n)),
    shape(["null", "bytes", "string"], branch("string", "café"), branch("bytes", Buffer.of(1))),
    shape(
      [
        { type: "fixed", name: "Two", size: 2 },
        { type: "enum", name: "Land", symbols: ["CZ"] },
        "string",
      ],
      branch("Land", "CZ"),
      branch("string", "DE"),
    ),
    shape([DECIMAL, "string", "double"], branch("string", "007"), branch("double", 0.1)),
    shape(
      [record("Rough", "float"), record("Fine", "double")],
      branch("Fine", { [FIELD]: 0.1 }),
      branch("Rough", { [FIELD]: 0.5 }),
    ),
    shape(
      [
        { type: "map", values: "int" },
        { type: "array", items: "int" },
      ],
      arrives(new Set([1]), [1]),
      arrives(Int32Array.of(1), [1]),
      arrives(new Map([["array", 1]]), { array: 1 }),
    ),
  ];
}

export function avroCases(random: SimRandom): Case[] {
  let records = 0;
  const shapes = nestings<unknown>(
    random,
    [...basicTypes(random), ...logicalTypes(), ...unions(random)],
    [
      ({ type, samples }) =>
        shape(record(`Record${records++}`, type), inObjects(random, samples, "record")),
      ({ type, samples }) =>
        shape({ type: "map", values: type }, inObjects(random, samples, "map")),
      ({ type, samples }) => shape({ type: "array", items: type }, inArrays(random, samples)),
      (inner) =>
        Array.isArray(inner.type) || inner.type === "null"
          ? inner
          : shape(["null", inner.type], [...inner.samples], unchanged(null)),
    ],
  );
  return shapes.map(({ type, samples }) => ({
    codec: "avro",
    schema: JSON.stringify(type),
    samples,
  }));
}
