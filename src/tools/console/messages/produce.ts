import { WRITE_LARGE_RECORDS } from "../../../libraries/client/options/topic-limits.ts";
import { isRegistryOutage } from "../../../common/schemas/registry-client.ts";
import { messageOf, MoldauError } from "../../../common/core/errors.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import type {
  RawRecord,
  RecordMetadata,
} from "../../../libraries/client/producer/records/producer-record.ts";
import { TopicWriter } from "../../changes/copies/topic-writer.ts";
import { newUuid } from "../../../common/platform/uuid-v4.ts";
import { BadRequest, list, numberIn, object, optional, text, wholeIn } from "../shared/checks.ts";
import { schemaHeaderOf } from "../../../common/schemas/wire-format.ts";
import type { ConsoleSchemas } from "../schemas/console-schemas.ts";
import { encodeJson } from "../schemas/topic-schema.ts";
import type { Produced, ProduceProgress, ProduceRequest } from "../shared/message-api.ts";
import { schemaChoice, type SchemaChoice } from "../shared/schema-api.ts";
import { Turns } from "../../../common/platform/turns.ts";
import { afterChanges } from "../audit/change-outcome.ts";

const CALL_MAX_MS = 15_000;
const REPEAT_MAX = 1_000_000;
const RATE_MAX = 100_000;
const PROGRESS_EVERY_MS = 250;
const INT32_MAX = 2 ** 31 - 1;
const PLACEHOLDERS = /\{\{(i|uuid|now)\}\}/g;

/** Makes the keys or the values. */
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

/**
 * Writes one message, or many from a template. If the signal is aborted, it stops and resolves with the messages written
 * so far. `onProgress` is called a few times per second.
 */
export async function produce(
  target: Target,
  topic: string,
  request: ProduceRequest,
  signal: AbortSignal,
  onProgress?: (progress: ProduceProgress) => Promise<void>,
): Promise<Produced> {
  const { kafka } = target;
  const { clock } = kafka.cluster.platform;
  const makeRecord = await recordMaker(target, topic, request);
  const { count, perSecond } = repetitionOf(request);
  const producer = kafka.producer(WRITE_LARGE_RECORDS);
  const writer = new TopicWriter({ producer, topic, clock, perSecond, signal });
  let last: RecordMetadata | undefined;
  try {
    let progressMs = clock.monotonicMs();
    for (let index = 0; index < count && writer.error === undefined; index++) {
      if (!(await writer.write(await makeRecord(index)))) break;
      const nowMs = clock.monotonicMs();
      if (onProgress === undefined || nowMs - progressMs < PROGRESS_EVERY_MS) continue;
      progressMs = nowMs;
      await onProgress({ count: writer.sent, total: count });
    }
  } catch (thrown) {
    throw afterChanges(writer.sent, thrown);
  } finally {
    last = await writer.close();
  }
  if (writer.error !== undefined) throw afterChanges(writer.written, writer.error);
  return { partition: last?.partition ?? 0, offset: last?.offset ?? -1, count: writer.sent };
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
  return { count: repetitionOf(request).count };
}

/** Validates the request, and returns a function that makes the record with a given index. */
async function recordMaker(
  target: Target,
  topic: string,
  request: ProduceRequest,
): Promise<(index: number) => Promise<RawRecord>> {
  const keys = await makerOf(target, topic, "key", request);
  const values = await makerOf(target, topic, "value", request);
  const headers = headersOf(request.headers).filter(
    ([name]) => name !== keys.outdatedHeader && name !== values.outdatedHeader,
  );
  const partition =
    request.partition === undefined
      ? {}
      : { partition: wholeIn(request.partition, 0, INT32_MAX, "The partition") };
  return async (index) => ({
    key: await keys.make(index),
    value: await values.make(index),
    headers,
    ...partition,
  });
}

/** Number of messages and the limit per second. Throws {@link BadRequest} if one is out of range. */
function repetitionOf({ repeat }: ProduceRequest): { count: number; perSecond: number } {
  const asked = repeat === undefined ? {} : object(repeat, '"repeat"');
  return {
    count: wholeIn(asked["count"] ?? 1, 1, REPEAT_MAX, "The number of records"),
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
  const bytes = bytesOf(content, `The ${part}`);
  if (typeof content !== "string") return { make: () => bytes };
  const given = request[`${part}Schema`];
  const choice = given === null ? null : optional(schemaChoice)(given, "The schema");
  const encode = await encoderOf(schemas, topic, part, choice);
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
  const write = encode ?? ((written: string) => Buffer.from(written));
  const isFixed = request.placeholders === false || pieces.length === 1;
  const fixed = isFixed ? write(content) : undefined;
  return {
    make: (index) => fixed ?? filled(index).then(write),
    ...(encode === undefined ? {} : { outdatedHeader: schemaHeaderOf(part) }),
  };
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

/** Bytes of a string, of {"base64": …} or null. */
function bytesOf(content: unknown, what: string): Buffer | null {
  if (content === null) return null;
  if (typeof content === "string") return Buffer.from(content);
  const { base64 } = object(content, what);
  if (typeof base64 !== "string" || !/^[A-Za-z0-9+/]*={0,2}$/.test(base64)) {
    throw new BadRequest(`${what} must be a string, {"base64": …} or null.`);
  }
  return Buffer.from(base64, "base64");
}

function headersOf(headers: unknown): (readonly [name: string, value: Buffer | null])[] {
  if (headers === undefined) return [];
  return list(headers, '"headers"').map((item) => {
    const { key, value = null } = object(item, "A header");
    const name = text(key, "The name of a header");
    return [name, bytesOf(value, `The header ${name}`)];
  });
}
