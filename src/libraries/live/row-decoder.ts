import type { Cluster } from "../client/cluster/cluster.ts";
import type { ConsumerRecord } from "../client/reading/consumer-record.ts";
import { RecordDecodeError, TopicDecoder } from "../client/reading/topic-decoder.ts";
import { codecAt } from "../client/topics/codec.ts";
import { outageIn, RegistryWait } from "../client/topics/registry-wait.ts";
import type { AnyTopic, Topic } from "../client/topics/topic.ts";
import { MERGED_SESSION, WINDOW_HEADER } from "../client/topics/window-header.ts";
import { messageOf } from "../../common/core/errors.ts";
import { stringifyJson } from "../../common/schemas/json-writer.ts";
import { UnusableSchema } from "../../common/schemas/schema-problem.ts";
import { exactCodec, exactJson, unrounded } from "./exact-numbers.ts";
import { utf8Of } from "./frames.ts";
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
  channel: {
    message: "a route selects a channel of a live view in which no row has one",
    remedy:
      "Check the option channel, as in ({ value }) => value.city. Return null for no channel.",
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
  /** Whether keys and channels have been strings or numbers. */
  readonly #types = new Set<string>();
  /** The numbers in the key and the value of the current record. */
  readonly #keyNumbers: string[] = [];
  readonly #valueNumbers: string[] = [];
  readonly #warnedMs = new Map<string, number>();

  constructor(cluster: Cluster, topic: AnyTopic, callbacks: Callbacks) {
    this.#cluster = cluster;
    this.#topic = topic;
    this.#callbacks = callbacks;
    const key = exactCodec(codecAt(topic.key, cluster.platform), this.#keyNumbers);
    const value = exactCodec(codecAt(topic.value, cluster.platform), this.#valueNumbers);
    this.#decoder = new TopicDecoder({ ...topic, key, value });
  }

  /** The result is `undefined` for a record without a usable key. It waits while the schema registry is unavailable. */
  rowOf(record: ConsumerRecord, signal: AbortSignal): Row | undefined | Promise<Row | undefined> {
    this.#keyNumbers.length = this.#valueNumbers.length = 0;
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
    const has = (what: string): boolean =>
      this.#types.has(`${what} string`) || this.#types.has(`${what} number`);
    if (has(kind) && !this.#types.has(typeOfId(id))) this.warn("type");
    if (!has(kind) && has("key") && !this.#types.has("no channel")) this.warn("channel");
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

  #keyed(record: ConsumerRecord, key: unknown): Row | undefined {
    try {
      if (key === null) throw new TypeError("the record has no key");
      const choose = this.#callbacks.key;
      const recordKey = choose && stringifyJson(key);
      const chosen = choose === undefined ? key : settled(choose({ key }));
      const row = new Row(keyId(unrounded(chosen, this.#keyNumbers)), record);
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
      const { value } = record;
      const numbers = this.#keyNumbers.concat(this.#valueNumbers);
      const window = record.headers.text(WINDOW_HEADER);
      if (window === MERGED_SESSION) return row;
      if (typeof window === "string") row.windowStart = Number(window);
      // The channel comes first, because `show` may remove its field from the value.
      const name = unrounded(settled(channel?.(record)), numbers);
      if (name === null) this.#types.add("no channel");
      const inChannel = name === undefined || name === null ? undefined : channelId(name);
      const shown = show === undefined ? value : settled(show(record));
      if (shown === undefined || (show !== undefined && hides(shown, value))) return row;
      let json = exactJson(shown, numbers);
      if (!codec.name.startsWith("json")) json = json.replace(BUFFER_JSON, base64Of);
      row.json = utf8Of(`[${row.id},${json}]`);
      row.channel = inChannel;
      this.#types.add(typeOfId(row.id));
      if (inChannel !== undefined) this.#types.add(typeOfId(inChannel));
    } catch (thrown) {
      this.warn("value", row, thrown);
    }
    return row;
  }
}

/** `value.isPublic && { … }` gives the flag itself, so a page would get the key of a row whose flag is 0 or "". */
function hides(shown: unknown, value: unknown): boolean {
  if (shown === null || shown === false) return shown !== value;
  if (shown) return false;
  throw new TypeError(
    'show has returned 0, "" or NaN; return undefined to hide the row, or an object such as { count }',
  );
}

function base64Of(_json: string, bytes: string): string {
  return `"${Buffer.from(JSON.parse(bytes) as number[]).toString("base64")}"`;
}

function settled(result: unknown): unknown {
  if (!(result instanceof Promise)) return result;
  result.catch(() => undefined);
  throw new TypeError("the callbacks of a live view must not be asynchronous");
}
