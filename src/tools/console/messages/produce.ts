import { WRITE_LARGE_RECORDS } from "../../../libraries/client/options/topic-limits.ts";
import { isRegistryOutage } from "../../../common/schemas/registry-client.ts";
import { messageOf, MoldauError } from "../../../common/core/errors.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import type { RawRecord } from "../../../libraries/client/producer/records/producer-record.ts";
import { parseBase64 } from "../../changes/input/base64.ts";
import { TopicWriter } from "../../changes/copies/topic-writer.ts";
import { countOffsets, cutSpans, parseSpans } from "../../selection/offset-spans.ts";
import { newUuid } from "../../../common/platform/uuid-v4.ts";
import {
  BadRequest,
  list,
  numberIn,
  object,
  optional,
  text,
  wholeIn,
} from "../../changes/input/checks.ts";
import { schemaHeaderOf } from "../../../common/schemas/wire-format.ts";
import type { ConsoleSchemas } from "../schemas/console-schemas.ts";
import { encodeJson } from "../schemas/topic-schema.ts";
import type { Produced, ProduceRequest } from "../shared/message-api.ts";
import { schemaChoice, type SchemaChoice } from "../shared/schema-api.ts";
import { Turns } from "../../../common/platform/turns.ts";
import type { Write } from "./writes.ts";

const CALL_MAX_MS = 15_000;
const REPEAT_MAX = 1_000_000;
const RATE_MAX = 100_000;
const INT32_MAX = 2 ** 31 - 1;
const PLACEHOLDERS = /\{\{(i|uuid|now)\}\}/g;

/** Makes the keys, the values or a header. */
interface Maker {
  /** The bytes for the message with this index. */
  readonly make: (index: number) => Buffer | null | Promise<Buffer>;
  /** The header that would name another schema than the one in these bytes. */
  readonly outdatedHeader?: string;
}

/** Where messages go. */
interface Target {
  readonly kafka: Kafka;
  readonly schemas: ConsoleSchemas | undefined;
}

/** Writes one message, or many from a template. */
export function produce(target: Target, topic: string, request: ProduceRequest): Write {
  return async (signal, report) => {
    const { kafka } = target;
    const makeRecord = await recordMaker(target, topic, request);
    const { indexes, perSecond } = repetitionOf(request);
    const planned = { total: countOffsets(indexes) };
    const writer = new TopicWriter(
      kafka.producer(WRITE_LARGE_RECORDS),
      topic,
      kafka.cluster.platform.clock,
      { perSecond, signal, onWritten: (copied) => report({ copied, ...planned, done: false }) },
    );
    writer.planned = indexes;
    const written = await writer.run(async () => {
      for (const { partition, from, until } of indexes.get(0) ?? [])
        for (let offset = from; offset < until; offset++)
          if (!(await writer.write(await makeRecord(offset), { partition, offset }))) return;
    });
    return { ...written, planned, nameOf: ({ offset }) => String(offset + 1), tellsPlace: true };
  };
}

/** The dry run of {@link produce}: checks the topic and encodes the first message. */
export async function planProduce(
  target: Target,
  topic: string,
  request: ProduceRequest,
): Promise<Pick<Produced, "count">> {
  const makeRecord = await recordMaker(target, topic, request);
  const { partition = 0 } = await makeRecord(0);
  const { partitions } = await target.kafka.admin.describeTopic(topic, { timeoutMs: CALL_MAX_MS });
  if (partition >= partitions.length)
    throw new BadRequest(`${topic} has no partition ${partition}.`);
  return { count: countOffsets(repetitionOf(request).indexes) };
}

/** Validates the request, and returns a function that makes the record with a given index. */
async function recordMaker(
  target: Target,
  topic: string,
  request: ProduceRequest,
): Promise<(index: number) => Promise<RawRecord>> {
  const keys = await makerOf(target, topic, "key", request);
  const values = await makerOf(target, topic, "value", request);
  const headers = headersOf(target, request).filter(
    ({ name }) => name !== keys.outdatedHeader && name !== values.outdatedHeader,
  );
  const partition =
    request.partition === undefined
      ? {}
      : { partition: wholeIn(request.partition, 0, INT32_MAX, "The partition") };
  return async (index) => {
    const filled: [name: string, value: Buffer | null][] = [];
    for (const { name, make } of headers) filled.push([name, await make(index)]);
    const [key, value] = [await keys.make(index), await values.make(index)];
    return { key, value, headers: filled, ...partition };
  };
}

/** The indexes of the messages, as the offsets of a partition 0, and the limit per second. Throws if one is out of range. */
function repetitionOf({ repeat }: ProduceRequest) {
  const asked = repeat === undefined ? {} : object(repeat, '"repeat"');
  const until = wholeIn(asked["count"] ?? 1, 1, REPEAT_MAX, "The number of records");
  const rest = parseSpans(text(asked["rest"] ?? "0:0-", '"rest"'));
  return {
    indexes: cutSpans(rest, [{ partition: 0, from: 0, until }]),
    perSecond: numberIn(asked["perSecond"] ?? RATE_MAX, 0.1, RATE_MAX, "The rate"),
  };
}

async function makerOf(
  { kafka, schemas }: Target,
  topic: string,
  part: "key" | "value",
  request: ProduceRequest,
): Promise<Maker> {
  const content = request[part];
  if (typeof content !== "string") return fixedMaker(content, `The ${part}`);
  const given = request[`${part}Schema`];
  const choice = given === null ? null : optional(schemaChoice)(given, "The schema");
  const encode = await encoderOf(schemas, topic, part, choice);
  const maker = textMaker(kafka, request, content, encode);
  return encode === undefined ? maker : { ...maker, outdatedHeader: schemaHeaderOf(part) };
}

function textMaker(
  kafka: Kafka,
  request: ProduceRequest,
  content: string,
  write = (written: string): Buffer => Buffer.from(written),
): Maker {
  const { clock, random } = kafka.cluster.platform;
  const valueOf = (name: string, index: number): string => {
    if (name === "i") return String(index);
    return name === "uuid" ? newUuid(random) : new Date(clock.nowMs()).toISOString();
  };
  // Text and names of placeholders alternate.
  const pieces = content.split(PLACEHOLDERS);
  const turns = new Turns(clock);
  const filled = async (index: number): Promise<string> => {
    let written = "";
    for (const [at, piece] of pieces.entries()) {
      written += at % 2 === 0 ? piece : valueOf(piece, index);
      if (turns.isOverAfter(piece.length)) await turns.next();
    }
    return written;
  };
  const isFixed = request.placeholders === false || pieces.length === 1;
  const fixed = isFixed ? write(content) : undefined;
  return { make: (index) => fixed ?? filled(index).then(write) };
}

/** Encodes JSON with the chosen schema, by default the topic's; `undefined` if the text is written as it is. */
async function encoderOf(
  schemas: ConsoleSchemas | undefined,
  topic: string,
  part: "key" | "value",
  choice: SchemaChoice | null | undefined,
): Promise<((json: string) => Buffer) | undefined> {
  if (choice === null) return undefined;
  if (schemas === undefined) {
    if (choice === undefined) return undefined;
    throw new BadRequest("The console has no schema registry.");
  }
  const schema = await schemas.forWriting(topic, part, choice?.id).catch((thrown: unknown) => {
    if (!isRegistryOutage(thrown)) throw thrown;
    throw new MoldauError(`Nothing was written, because ${thrown.message}.`, {
      code: "REGISTRY_UNAVAILABLE",
      remedy: `The ${part}s of ${topic} may have a schema. If they have none, choose Text ("${part}Schema": null).`,
      cause: thrown,
    });
  });
  if (schema === undefined) return undefined;
  return (json) => {
    try {
      return encodeJson(schema, json, choice);
    } catch (thrown) {
      const message = `The ${part} does not fit its schema: ${messageOf(thrown)}`;
      throw new MoldauError(message, { code: "SCHEMA_MISMATCH", cause: thrown });
    }
  };
}

/** Takes {"base64": …} or null. */
function fixedMaker(content: unknown, what: string): Maker {
  if (content === null) return { make: () => null };
  const bytes = parseBase64(text(object(content, what)["base64"], `${what}'s "base64"`));
  if (bytes === undefined) throw new BadRequest(`${what} is not valid Base64.`);
  return { make: () => bytes };
}

function headersOf({ kafka }: Target, request: ProduceRequest): (Maker & { name: string })[] {
  return list(request.headers ?? [], '"headers"').map((item) => {
    const { key, value = null } = object(item, "A header");
    const name = text(key, "The name of a header");
    const isText = typeof value === "string";
    return {
      name,
      ...(isText ? textMaker(kafka, request, value) : fixedMaker(value, `The header ${name}`)),
    };
  });
}
