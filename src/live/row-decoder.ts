import type { Cluster } from "../client/cluster/cluster.ts";
import type { ConsumerRecord } from "../client/reading/consumer-record.ts";
import { RecordDecodeError, TopicDecoder } from "../client/reading/topic-decoder.ts";
import { outageIn, RegistryWait } from "../client/topics/registry-wait.ts";
import type { AnyTopic, Topic } from "../client/topics/topic.ts";
import { messageOf } from "../core/errors.ts";
import { bigintAsNumber, stringifyJson } from "../schemas/json-writer.ts";
import { UnusableSchema } from "../schemas/schema-problem.ts";
import { isObject, withExactNumbers } from "./exact-numbers.ts";
import { Row } from "./rows.ts";
import { channelId, keyId, typeOfId } from "./selection.ts";

/** A warning is repeated after this time at the earliest. */
const WARN_EVERY_MS = 60_000;

const BUFFER_JSON = /\{"type":"Buffer","data":(\[[\d,]*\])\}/g;

const WARNINGS = {
  key: {
    message: "a live view skips a record whose key it cannot use",
    remedy:
      "Give each record a key, and declare the codec of the keys. If they are objects, turn them into strings with the option key.",
  },
  value: {
    message: "a live view hides a row",
    remedy:
      "Check the options channel and show, and the codec of the values, which is JSON for a topic that is given by its name.",
  },
  type: {
    message: 'a route selects no row of a live view, because 1 and "1" are different',
    remedy: "Convert the key or channel of the route, with Number() or String().",
  },
  merged: {
    message: "records with different keys replace each other in a live view",
    remedy: "Let the option key use all fields of the record's key.",
  },
  boolean: {
    message: "a live view hides the rows for which show returns false",
    remedy: "To send a boolean, return it in an object.",
  },
  window: {
    message: "an earlier window has replaced a later one in a live view, because both have one key",
    remedy:
      "Write each window with a key of its own: to(topic, { key: ({ start }, { key }) => [key, start] }).",
  },
};

/** The record that the options `channel` and `show` get. It is never a tombstone. */
export type LiveRecord<T> =
  T extends Topic<infer _KIn, infer K, infer _VIn, infer V, infer H, infer N>
    ? ConsumerRecord<K extends Uint8Array ? string : NonNullable<K>, NonNullable<V>, H, N>
    : ConsumerRecord<string, unknown>;

export interface Callbacks {
  readonly key?: ((record: { readonly key: unknown }) => unknown) | undefined;
  readonly channel?: ((record: ConsumerRecord) => unknown) | undefined;
  readonly show?: ((record: ConsumerRecord) => unknown) | undefined;
}

/**
 * Turns records into rows. It decodes them itself, because a consumer that skips a bad value would leave the former row of
 * its key on the pages.
 */
export class RowDecoder {
  /** How many records were skipped or hidden because of an error. */
  badRecords = 0;
  readonly #cluster: Cluster;
  readonly #topic: AnyTopic;
  readonly #callbacks: Callbacks;
  readonly #decoder: TopicDecoder;
  /** Whether keys and channels have been strings or numbers, and which booleans `show` has returned. */
  readonly #types = new Set<string>();
  readonly #warnedMs = new Map<string, number>();

  constructor(cluster: Cluster, topic: AnyTopic, callbacks: Callbacks) {
    this.#cluster = cluster;
    this.#topic = topic;
    this.#callbacks = callbacks;
    // A schema may have converted a rounded number, and then its digits are lost.
    this.#decoder = new TopicDecoder(topic, cluster.platform, (message, facts) => {
      if (callbacks.show ?? callbacks.channel ?? callbacks.key) cluster.logger.warn(message, facts);
    });
  }

  /** The result is `undefined` for a record without a usable key. It waits while the schema registry is unavailable. */
  rowOf(record: ConsumerRecord, signal: AbortSignal): Row | undefined | Promise<Row | undefined> {
    try {
      const decoding = record.isTombstone ? null : this.#decoder.decode(record);
      if (decoding === undefined) return this.#shown(record);
      if (decoding !== null) {
        return decoding.then(
          () => this.#shown(record),
          () => this.#decodeWithCare(record, signal),
        );
      }
    } catch {
      // The second attempt finds out whether the key is usable, and reports the error.
    }
    return this.#decodeWithCare(record, signal);
  }

  /** A parameter of a URL is always a string, and would silently select nothing if the keys are numbers. */
  checkType(kind: "key" | "channel", id: string): void {
    const hasRows = this.#types.has(`${kind} string`) || this.#types.has(`${kind} number`);
    if (hasRows && !this.#types.has(typeOfId(id))) this.warn("type");
  }

  warn(
    kind: keyof typeof WARNINGS,
    at?: Pick<Row, "partition" | "offset">,
    thrown?: unknown,
  ): void {
    if (kind === "key" || kind === "value" || kind === "merged") this.badRecords++;
    const nowMs = this.#cluster.platform.clock.monotonicMs();
    if (nowMs - (this.#warnedMs.get(kind) ?? -Infinity) < WARN_EVERY_MS) return;
    this.#warnedMs.set(kind, nowMs);
    const cause = thrown instanceof RecordDecodeError ? thrown.cause : thrown;
    const { message, remedy } = WARNINGS[kind];
    this.#cluster.logger.warn(message, {
      topic: this.#topic.name,
      ...(at !== undefined && { partition: at.partition, offset: at.offset }),
      ...(thrown !== undefined && { reason: messageOf(cause) }),
      remedy,
    });
  }

  async #decodeWithCare(record: ConsumerRecord, signal: AbortSignal): Promise<Row | undefined> {
    let row: Row | undefined;
    const attempt = async (): Promise<Row | undefined> => {
      row ??= this.#keyed(record, await this.#decoder.decodeKey(record));
      if (row === undefined || record.isTombstone) return row;
      await this.#decoder.decode(record);
      return this.#shown(record);
    };
    for (;;) {
      try {
        return await attempt();
      } catch (thrown) {
        const cause = thrown instanceof RecordDecodeError ? thrown.cause : thrown;
        // A schema that this process cannot fetch or use does not make the record invalid.
        if (cause instanceof UnusableSchema) throw cause;
        let outage = outageIn(thrown);
        if (outage === undefined) {
          this.warn(row === undefined ? "key" : "value", record, thrown);
          return row;
        }
        const wait = new RegistryWait(this.#cluster, this.#topic.name, signal);
        while (outage !== undefined) outage = await wait.retry(outage, attempt);
        signal.throwIfAborted();
      }
    }
  }

  #keyed(record: ConsumerRecord, decoded: unknown): Row | undefined {
    try {
      if (decoded === null) throw new TypeError("the record has no key");
      const key = withExactNumbers(decoded, bareJson(this.#topic.key, decoded, record, "keyBytes"));
      const choose = this.#callbacks.key;
      const recordKey = choose && stringifyJson(key, bigintAsNumber);
      const row = new Row(keyId(choose === undefined ? key : settled(choose({ key }))), record);
      row.recordKey = recordKey;
      Object.assign(record, { key });
      return row;
    } catch (thrown) {
      this.warn("key", record, thrown);
      return undefined;
    }
  }

  #shown(record: ConsumerRecord): Row | undefined {
    const row = this.#keyed(record, record.key);
    if (row === undefined) return undefined;
    const { channel, show } = this.#callbacks;
    const codec = this.#topic.value;
    try {
      const bare = bareJson(codec, record.value, record, "valueBytes");
      const value = withExactNumbers(record.value, bare);
      Object.assign(record, { value });
      if (isWindow(value)) {
        // A stream program writes this for a session that has become part of another one.
        if (value.value === null && Object.keys(value).length === 3) return row;
        row.windowStart = value.start;
      }
      // The channel comes first, because `show` may remove its field from the value.
      const name = settled(channel?.(record)) ?? undefined;
      const inChannel = name === undefined ? undefined : channelId(name);
      const shown = show === undefined ? value : settled(show(record));
      if (shown === undefined || (shown !== value && this.#hides(shown, row))) return row;
      let json = stringifyJson(shown, bigintAsNumber);
      if (json === undefined) throw new TypeError(`JSON cannot hold a ${typeof shown}`);
      if (!codec.name.startsWith("json")) json = json.replace(BUFFER_JSON, base64Of);
      // Unlike a template, `join` makes one flat string, which takes less memory.
      row.json = ["[", row.id, ",", json, "]"].join("");
      row.channel = inChannel;
      this.#types.add(typeOfId(row.id));
      if (inChannel !== undefined) this.#types.add(typeOfId(inChannel));
    } catch (thrown) {
      this.warn("value", row, thrown);
    }
    return row;
  }

  /** `isPublic && { … }` must not reveal a key. A `show` that also returns `true` means `false` as a value, so it gets a warning. */
  #hides(shown: unknown, row: Row): boolean {
    if (typeof shown !== "boolean") return shown === null;
    this.#types.add(String(shown));
    if (this.#types.has(String(!shown))) this.warn("boolean", row);
    return !shown;
  }
}

function bareJson(
  codec: { readonly name: string },
  decoded: unknown,
  record: ConsumerRecord,
  part: "keyBytes" | "valueBytes",
): string | undefined {
  const isBare = typeof decoded === "number" && codec.name === "json";
  return isBare ? String(record[part]).trim() : undefined;
}

function base64Of(_json: string, bytes: string): string {
  return `"${Buffer.from(JSON.parse(bytes) as number[]).toString("base64")}"`;
}

function settled(result: unknown): unknown {
  if (!(result instanceof Promise)) return result;
  result.catch(() => undefined);
  throw new TypeError("the callbacks of a live view must not be asynchronous");
}

function isWindow(value: unknown): value is { readonly start: number; readonly value: unknown } {
  return (
    isObject(value) && typeof value["start"] === "number" && "end" in value && "value" in value
  );
}
