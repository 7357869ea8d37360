/**
 * Reads what clients push (KIP-714): `opentelemetry.proto.metrics.v1.MetricsData`, version 1. Field numbers are those of
 * the published .proto files. Histograms and summaries are skipped: no Kafka client sends any.
 */

import { readUnsignedVarint, type ByteCursor } from "../../core/varint.ts";

/** One value of a metric. */
export interface MetricPoint {
  readonly name: string;
  readonly kind: "gauge" | "counter";
  /** Whether a counter says only what was added since the last push. */
  readonly isDelta: boolean;
  readonly value: number;
  readonly labels: ReadonlyMap<string, string>;
}

const WIRE_VARINT = 0;
const WIRE_FIXED64 = 1;
const WIRE_BYTES = 2;
const WIRE_FIXED32 = 5;
const DELTA = 1;

/** The fields of a message by number; the last one wins where one is expected. */
interface Fields {
  all(field: number): readonly Buffer[];
  last(field: number): Buffer | undefined;
  number(field: number): number | undefined;
}

/** Reads up to `pointsMax` values. Throws if the bytes are damaged. */
export function readMetrics(bytes: Buffer, pointsMax: number): MetricPoint[] {
  const points: MetricPoint[] = [];
  for (const resourceMetrics of fieldsOf(bytes).all(1)) {
    const resource = fieldsOf(resourceMetrics);
    const common = labelsIn(fieldsOf(resource.last(1) ?? NOTHING).all(1));
    for (const scope of resource.all(2)) {
      for (const metric of fieldsOf(scope).all(2)) {
        for (const point of pointsOf(fieldsOf(metric), common)) {
          if (points.length >= pointsMax) return points;
          points.push(point);
        }
      }
    }
  }
  return points;
}

const NOTHING = Buffer.alloc(0);

function* pointsOf(metric: Fields, common: ReadonlyMap<string, string>): Generator<MetricPoint> {
  const name = metric.last(1)?.toString("utf8") ?? "";
  const [gauge, sum] = [metric.last(5), metric.last(7)];
  const data = fieldsOf(gauge ?? sum ?? NOTHING);
  const isCounter = gauge === undefined && data.number(3) === 1;
  for (const bytes of data.all(1)) {
    const point = fieldsOf(bytes);
    const double = point.last(4);
    const integer = point.last(6);
    const value =
      double !== undefined
        ? double.readDoubleLE()
        : integer === undefined
          ? undefined
          : Number(integer.readBigInt64LE());
    if (value === undefined) continue;
    yield {
      name,
      kind: isCounter ? "counter" : "gauge",
      isDelta: isCounter && data.number(2) === DELTA,
      value,
      labels: new Map([...common, ...labelsIn(point.all(7))]),
    };
  }
}

/** Labels with texts, numbers and booleans as values. */
function labelsIn(pairs: readonly Buffer[]): Map<string, string> {
  const labels = new Map<string, string>();
  for (const bytes of pairs) {
    const pair = fieldsOf(bytes);
    const value = fieldsOf(pair.last(2) ?? NOTHING);
    const text =
      value.last(1)?.toString("utf8") ?? value.number(3) ?? value.last(4)?.readDoubleLE() ?? "";
    labels.set(pair.last(1)?.toString("utf8") ?? "", String(text));
  }
  return labels;
}

function fieldsOf(bytes: Buffer): Fields {
  const buffers = new Map<number, Buffer[]>();
  const numbers = new Map<number, number>();
  const cursor: ByteCursor = { bytes, at: 0, end: bytes.length };
  const take = (size: number): Buffer => {
    const end = cursor.at + size;
    if (end > bytes.length) throw new RangeError("a field extends beyond its message");
    const taken = bytes.subarray(cursor.at, end);
    cursor.at = end;
    return taken;
  };
  while (cursor.at < bytes.length) {
    const tag = readUnsignedVarint(cursor);
    const [field, wireType] = [tag >>> 3, tag & 7];
    let taken: Buffer;
    if (wireType === WIRE_VARINT) {
      numbers.set(field, readVarint64(take));
      continue;
    } else if (wireType === WIRE_BYTES) taken = take(readUnsignedVarint(cursor));
    else if (wireType === WIRE_FIXED64) taken = take(8);
    else if (wireType === WIRE_FIXED32) taken = take(4);
    else throw new RangeError(`wire type ${wireType} does not exist`);
    const known = buffers.get(field);
    if (known === undefined) buffers.set(field, [taken]);
    else known.push(taken);
  }
  return {
    all: (field) => buffers.get(field) ?? [],
    last: (field) => buffers.get(field)?.at(-1),
    number: (field) => numbers.get(field),
  };
}

/** Up to ten bytes, as integers of 64 bits have. */
function readVarint64(take: (size: number) => Buffer): number {
  let value = 0n;
  for (let shift = 0n; shift < 70n; shift += 7n) {
    const byte = take(1)[0] ?? 0;
    value |= BigInt(byte & 0x7f) << shift;
    if (byte < 0x80) return Number(BigInt.asIntN(64, value));
  }
  throw new RangeError("an integer is longer than ten bytes");
}
