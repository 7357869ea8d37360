import { messageOf, MoldauError } from "../../../common/core/errors.ts";
import { utf8Text } from "../../../common/schemas/utf8.ts";
import type { ClientPlatform } from "../cluster/cluster-options.ts";
import { RecordError } from "../errors/errors.ts";
import { codecAt, decodeAtOf, type Codec } from "../topics/codec.ts";
import { asRegistryRequest, isRegistryRequest } from "../topics/registry-wait.ts";
import type { AnyTopic, HeaderShape } from "../topics/topic.ts";
import type { ConsumerRecord } from "./consumer-record.ts";

/** A record of any topic. */
export type AnyRecord = ConsumerRecord<unknown, unknown, unknown>;

/** A null value in a topic whose declaration does not allow one. */
class UndeclaredTombstone extends MoldauError {
  override readonly name = "UndeclaredTombstone";

  constructor() {
    super("it is null (a tombstone), which the declaration of the topic does not allow", {
      code: "MALFORMED",
      remedy:
        "Declare the topic with tombstones: true, and treat a null value as the deletion of its key.",
    });
  }
}

/** A record that the codecs of its topic cannot decode. `cause` is the codec's error. */
export class RecordDecodeError extends RecordError {
  readonly offset: number;
  /** The part that could not be decoded. */
  readonly part: "key" | "value" | "headers";
  /** The record. Its `key` and `value` are the received bytes. */
  readonly record: ConsumerRecord;

  constructor(
    record: ConsumerRecord,
    part: "key" | "value" | "headers",
    cause: unknown,
    remedy = 'Consume with onDecodeError "skip" or { deadLetter: "topic" } to continue after it.',
  ) {
    const { topic, partition, offset } = record;
    const where = `record ${offset} of ${topic}-${partition}`;
    super(`${where}: its ${part} cannot be decoded: ${messageOf(cause)}`, {
      code: "DECODE_FAILED",
      context: { topic, partition, offset },
      cause,
      // Skipping a tombstone would keep a deleted key for ever.
      remedy: cause instanceof UndeclaredTombstone ? cause.remedy : remedy,
    });
    this.offset = offset;
    this.part = part;
    this.record = record;
  }
}

/** Gets a warning with its facts, as `Logger.warn` does. */
export type Warn = (message: string, facts: Record<string, string | number>) => void;

/** Decodes the records of a partition. */
export type RecordDecoder = Pick<TopicDecoder, "decode">;

/** Decodes records with the codecs of their topic. */
export class TopicDecoder {
  readonly #key: (record: ConsumerRecord) => unknown;
  readonly #value: (record: ConsumerRecord) => unknown;
  readonly #headers: readonly (readonly [name: string, kind: HeaderShape[string]])[];
  readonly #allowsNull: boolean;

  constructor(topic: AnyTopic, platform?: ClientPlatform) {
    this.#key = keyDecoder(codecAt(topic.key, platform));
    this.#value = valueDecoder(codecAt(topic.value, platform));
    this.#headers = Object.entries(topic.headers);
    this.#allowsNull =
      topic.tombstones === true || topic.config["cleanup.policy"]?.includes("compact") === true;
  }

  /**
   * Decodes a record in place. Returns a promise only if a codec does. Throws or rejects with
   * {@link RecordDecodeError}.
   */
  decode(record: ConsumerRecord): Promise<void> | undefined {
    let part: RecordDecodeError["part"] = "key";
    let key: unknown = null;
    let value: unknown = null;
    try {
      key = this.#key(record);
      part = "value";
      value = record.isTombstone ? this.#nullValue() : this.#value(record);
      part = "headers";
      const header = this.#headers.length === 0 ? undefined : this.#declaredHeaders(record);
      if (key instanceof Promise || value instanceof Promise) {
        const decoding = decodedLater(record, key, value, header);
        const isRequest = isRegistryRequest(key) || isRegistryRequest(value);
        return isRequest ? asRegistryRequest(decoding) : decoding;
      }
      record.decoded(key, value, header);
      return undefined;
    } catch (thrown) {
      // The other part may reject later, without effect.
      if (key instanceof Promise) key.catch(() => undefined);
      if (value instanceof Promise) value.catch(() => undefined);
      throw undecodable(record, part, thrown);
    }
  }

  /** Returns the decoded key, or a promise of it, and leaves the record as it is. */
  decodeKey(record: ConsumerRecord): unknown {
    return this.#key(record);
  }

  #nullValue(): null {
    if (this.#allowsNull) return null;
    throw new UndeclaredTombstone();
  }

  #declaredHeaders({ headers }: ConsumerRecord): Record<string, string> {
    const declared: Record<string, string> = {};
    for (const [name, kind] of this.#headers) {
      const bytes = headers.get(name);
      const text = bytes && utf8Text(bytes);
      if (typeof text === "string") declared[name] = text;
      else if (bytes) throw refused(`the header "${name}" is not UTF-8`);
      else if (kind === "string") throw refused(`there is no header "${name}"`);
    }
    return declared;
  }
}

function keyDecoder(codec: Codec<never, unknown>): (record: ConsumerRecord) => unknown {
  const { schemaHeader } = codec;
  if (schemaHeader !== undefined) {
    return ({ keyBytes, headers }) =>
      keyBytes === null ? null : codec.decode(keyBytes, headers.get(schemaHeader));
  }
  const decode = decodeAtOf(codec);
  return (record) => record.keyThrough(decode);
}

function valueDecoder(codec: Codec<never, unknown>): (record: ConsumerRecord) => unknown {
  const { schemaHeader } = codec;
  if (schemaHeader !== undefined) {
    return ({ valueBytes, headers }) =>
      valueBytes === null ? null : codec.decode(valueBytes, headers.get(schemaHeader));
  }
  const decode = decodeAtOf(codec);
  return (record) => record.valueThrough(decode);
}

async function decodedLater(
  record: ConsumerRecord,
  key: unknown,
  value: unknown,
  header: Readonly<Record<string, string>> | undefined,
): Promise<void> {
  const [keyOutcome, valueOutcome] = await Promise.allSettled([key, value]);
  if (keyOutcome.status === "rejected") {
    throw undecodable(record, "key", keyOutcome.reason);
  }
  if (valueOutcome.status === "rejected") {
    throw undecodable(record, "value", valueOutcome.reason);
  }
  record.decoded(keyOutcome.value, valueOutcome.value, header);
}

/** The error for a record that keeps its bytes as key and value. */
function undecodable(
  record: ConsumerRecord,
  part: RecordDecodeError["part"],
  cause: unknown,
): RecordDecodeError {
  record.decoded(record.keyBytes, record.valueBytes, undefined);
  return new RecordDecodeError(record, part, cause);
}

function refused(why: string): MoldauError {
  return new MoldauError(why, { code: "MALFORMED" });
}
