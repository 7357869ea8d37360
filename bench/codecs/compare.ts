/** `npm run bench -- codecs`: the CPU time of encoding and decoding a value, beside avsc, protobufjs and Ajv. */
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { Ajv } from "ajv";
import avsc from "avsc";
import { parseSchema } from "../../src/common/schemas/parse-schema.ts";
import { installedCopy } from "../../test/interop/cache.ts";
import { median, printConditions, printTable, saveTable, valueText } from "../report.ts";
import { FORMAT_TITLES, FORMATS, orderShape, tableShape, type Format } from "./shapes.ts";

const TURN_US = 5000;
const WARM_UP_PAIRS = 20;

interface Codec {
  readonly encode: (value: object) => Uint8Array;
  readonly decode: (bytes: Buffer) => unknown;
}

/** The part of protobufjs that is used here. It is installed apart from the project, so its own types are missing. */
interface ProtobufjsType {
  verify(value: object): string | null;
  fromObject(value: object): object;
  toObject(message: object, options: object): object;
  encode(message: object): { finish(): Uint8Array };
  decode(bytes: Uint8Array): object;
}

const PEERS: Readonly<Record<Format, (text: string) => Codec | Promise<Codec>>> = {
  AVRO(text) {
    const type = avsc.Type.forSchema(JSON.parse(text));
    return { encode: (value) => type.toBuffer(value), decode: (bytes) => type.fromBuffer(bytes) };
  },
  async PROTOBUF(text) {
    const folder = await installedCopy("bench-codecs", import.meta.dirname);
    const protobufjs = createRequire(join(folder, "package.json"))("protobufjs");
    const type: ProtobufjsType = protobufjs.parse(text).root.lookupType("Row");
    const options = { defaults: true, longs: String, enums: String };
    return {
      encode(value) {
        assert.equal(type.verify(value), null);
        return type.encode(type.fromObject(value)).finish();
      },
      decode: (bytes) => type.toObject(type.decode(bytes), options),
    };
  },
  JSON(text) {
    const validate = new Ajv().compile(JSON.parse(text));
    return {
      encode(value) {
        assert.ok(validate(value));
        return Buffer.from(JSON.stringify(value));
      },
      decode: (bytes) => JSON.parse(bytes.toString()),
    };
  },
};

/** As in a program that gives its codec a schema, the writer's schema and the reader's are two objects. */
async function ownCodec(format: Format, text: string): Promise<Codec> {
  const writer = await parseSchema(format, text);
  const reading = { plainNumbers: true, reader: await parseSchema(format, text) };
  return {
    encode: (value) => writer.encode(value),
    decode: (bytes) => writer.decode(bytes, undefined, reading),
  };
}

/** The CPU time of one call in microseconds. */
function measureTurn<T>(call: (input: T) => unknown, inputs: readonly T[]): number {
  const start = process.threadCpuUsage();
  for (let count = inputs.length; ; count += inputs.length) {
    for (const input of inputs) call(input);
    const { user, system } = process.threadCpuUsage(start);
    if (user + system >= TURN_US) return (user + system) / count;
  }
}

/** The cells for the times of Moldau and its peer, and for their ratio. */
function measure<T>(
  calls: readonly ((input: T) => unknown)[],
  inputs: readonly T[],
  pairs: number,
): string[] {
  const times: [number[], number[]] = [[], []];
  for (let pair = -WARM_UP_PAIRS; pair < pairs; pair++) {
    for (const side of pair % 2 === 0 ? [0, 1] : [1, 0]) {
      const timeUs = measureTurn(calls[side]!, inputs);
      if (pair >= 0) times[side]!.push(timeUs);
    }
  }
  const ratio = median(times[0].map((timeUs, pair) => timeUs / times[1][pair]!));
  return [times.map(median).map(valueText).join(" / "), `${ratio.toFixed(2)}×`];
}

export async function measureCodecs(args: string[]): Promise<void> {
  const { values: options, positionals: names } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      pairs: { type: "string", default: "60" },
      save: { type: "boolean", default: false },
    },
  });
  const pairs = Number(options.pairs);
  printConditions();
  const table = [
    ["value", "encoding, µs: Moldau / peer", "ratio", "decoding, µs: Moldau / peer", "ratio"],
  ];
  for (const format of FORMATS) {
    if (names.length > 0 && !names.includes(format.toLowerCase())) continue;
    for (const { title, schemas, values } of [orderShape(0), orderShape(30), tableShape()]) {
      const codecs = [
        await ownCodec(format, schemas[format]),
        await PEERS[format](schemas[format]),
      ] as const;
      const messages = values.map((value) => Buffer.from(codecs[0].encode(value)));
      const asJson = (codec: Codec, bytes: Uint8Array): unknown =>
        JSON.parse(JSON.stringify(codec.decode(Buffer.from(bytes))));
      for (const [at, value] of values.entries()) {
        assert.deepEqual(
          asJson(codecs[0], codecs[1].encode(value)),
          asJson(codecs[1], messages[at]!),
        );
      }
      table.push([
        `${FORMAT_TITLES[format]}, ${title}`,
        ...measure(
          codecs.map(({ encode }) => encode),
          values,
          pairs,
        ),
        ...measure(
          codecs.map(({ decode }) => decode),
          messages,
          pairs,
        ),
      ]);
    }
  }
  printTable(table);
  if (options.save)
    saveTable("codecs", table, { method: `Medians of ${pairs} alternating pairs.` });
}
