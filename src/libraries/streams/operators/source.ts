import type { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import { TopicDecoder } from "../../client/reading/topic-decoder.ts";
import { codecOf } from "../../client/topics/codec.ts";
import type { AnyTopic } from "../../client/topics/topic.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { byteStringAt, type ByteString } from "../state/byte-string.ts";
import { toMilliseconds, type TimeCallback } from "../topology/event-time.ts";
import { TIME_MS_MAX } from "../topology/windows.ts";
import { FirstRows } from "./first-rows.ts";
import { isMissing, Item, STEP_MS_MAX } from "./item.ts";
import { Operator, type Edge, type Place } from "./operator.ts";
import type { RowCodec } from "./row-codec.ts";
import { SORT_TIME_HEADER, timeInHeader, WRITTEN_TIME_HEADER } from "./sort-time.ts";
import { withoutLimit } from "./stream-time.ts";
import { StoredTable } from "./table.ts";
import { VersionedTable } from "./versioned-table.ts";

/** All records of a topic can be ahead, so their warning is not built for each of them. */
const LIMIT_WARNING_EVERY_MS = 1_000;

const rangeLength = (_bytes: Buffer, start: number, end: number) => end - start;
const rawKeyOf = (record: ConsumerRecord) => record.keyThrough(byteStringAt) as ByteString | null;

/** A record that cannot be decoded, for its error and its dead letter. */
export function undecodedItem(record: ConsumerRecord): Item {
  return new Item(rawKeyOf(record), null, null, 0, record);
}

/** The first operator downstream of a topic. The processor sets its time. */
export abstract class Input extends Operator {
  override readonly bounds = withoutLimit();

  override updateTime(): void {}

  /** The time of a record, if it is known without decoding. */
  abstract timestampOf(record: ConsumerRecord): number | undefined;

  abstract decode(record: ConsumerRecord): Item | Promise<Item>;
}

/** Reads a repartition topic. */
export class Receiver extends Input {
  readonly #codec: RowCodec;
  readonly #keys = this.task.keys.form(this.place.keyCodec);
  #idSuffix: string | undefined;

  constructor(place: Place, codec: RowCodec) {
    super(place);
    this.#codec = codec;
  }

  timestampOf(record: ConsumerRecord): number {
    // The result of a timer follows the rows before its time, even if its clock is behind.
    if (timeInHeader(record, WRITTEN_TIME_HEADER) === 0) return record.timestamp;
    return Math.min(record.timestamp, timeInHeader(record, SORT_TIME_HEADER) ?? Infinity);
  }

  decode(record: ConsumerRecord): Item | Promise<Item> {
    const bytes = record.valueThrough(byteStringAt) as ByteString | null;
    const value = bytes === null ? null : this.#codec.decode(bytes);
    const rawKey = rawKeyOf(record);
    const key = rawKey === null ? null : this.#keys.decode(rawKey);
    if (key instanceof Promise)
      return key.then((late) => this.#newItem(record, rawKey, late, value));
    return this.#newItem(record, rawKey, key, value);
  }

  #newItem(record: ConsumerRecord, rawKey: ByteString | null, key: unknown, value: unknown): Item {
    const item = new Item(rawKey, key, value, record.timestamp, record);
    // The suffix keeps ids unique, because a reset re-creates the topic and its offsets start at 0 again.
    item.path = this.#idSuffix ??= this.task.idSuffixOf(record.topic);
    return item.at(timeInHeader(record, SORT_TIME_HEADER) ?? item.time);
  }
}

/** The step after a source if the stream was declared with `tombstones: true`. */
export class WithTombstones extends Operator {}

export interface SourceSettings {
  readonly topic: AnyTopic;
  readonly time: TimeCallback | undefined;
}

/** Reads a topic of the program. */
export class Source extends Input {
  readonly #settings: SourceSettings;
  readonly #decoder: TopicDecoder;
  readonly #hasStringKeys: boolean;
  readonly #idSuffixAt: ((offset: number) => string) | undefined;
  readonly #tombstoneEdges: Edge[] = [];
  /** Times up to this are valid, so that the clock need not be read for each record. */
  #validUpTo = 0;
  #nextLimitWarningMs = -Infinity;

  constructor(place: Place, settings: SourceSettings) {
    super(place);
    this.#settings = settings;
    this.#idSuffixAt = place.task.idSuffixesOf(settings.topic.name);
    this.#hasStringKeys = settings.topic.key === codecOf("string");
    this.#decoder = new TopicDecoder({ ...settings.topic, tombstones: true }, place.task.platform);
  }

  override connect(edge: Edge): void {
    super.connect(edge);
    const { operator } = edge;
    const isTable = operator.constructor === StoredTable || operator instanceof VersionedTable;
    if (isTable || operator instanceof FirstRows || operator instanceof WithTombstones)
      this.#tombstoneEdges.push(edge);
  }

  timestampOf({ timestamp }: ConsumerRecord): number | undefined {
    return this.#settings.time === undefined && this.#isValid(timestamp) ? timestamp : undefined;
  }

  decode(record: ConsumerRecord): Item | Promise<Item> {
    const decoding = this.#decoder.decode(record);
    return decoding === undefined
      ? this.#createItem(record)
      : decoding.then(this.#createItem.bind(this, record));
  }

  override receive(item: Item): void {
    const takesAll = this.#tombstoneEdges.length === this.edges.length;
    this.forward(item, takesAll || this.requireValue(item) ? this.edges : this.#tombstoneEdges);
  }

  /** Warns of a record that is ahead of its clock. Returns an error if it was invalid when it was written. */
  checkAhead(
    item: Item,
    timestamp: number,
    jumpsFrom: number | undefined,
  ): MoldauError | undefined {
    if (jumpsFrom === undefined) return this.#warnOfLimit(item, timestamp);
    const { id, time, value } = item;
    const { futureMsMax, warn } = this.task;
    const hasUsableTimestamp = timestamp > Math.max(0, jumpsFrom - STEP_MS_MAX);
    if (this.place.feedsTime && hasUsableTimestamp && time > timestamp + futureMsMax) {
      const why = `more than futureMsMax (${futureMsMax} ms) ahead of its timestamp`;
      return new MoldauError(`its time ${time} is ${why}`, { code: "INVALID_TIMESTAMP" });
    }
    if (isMissing(value)) return undefined;
    warn?.("a record is far ahead of its partition, and does not advance stream time", {
      topic: this.#settings.topic.name,
      reason: `the record ${id} has the time ${time}, which the next records do not confirm`,
      remedy: "Check the clock of its producer.",
    });
    return undefined;
  }

  #warnOfLimit(item: Item, timestamp: number): undefined {
    const nowMs = this.task.clock.monotonicMs();
    if (nowMs < this.#nextLimitWarningMs) return;
    this.#nextLimitWarningMs = nowMs + LIMIT_WARNING_EVERY_MS;
    this.task.warn?.("a record is ahead of its timestamp, so stream time follows the timestamp", {
      topic: this.#settings.topic.name,
      reason: `the time of the record ${item.id} is ${item.time - timestamp} ms after its timestamp`,
      remedy:
        "Check the clock of its producer. If such times are right and must close windows, as in generated data, set futureMsMax to more than an hour.",
    });
  }

  /** An ASCII string equals its `ByteString`, which saves a second string for each record. */
  #rawKeyOf(record: ConsumerRecord): ByteString | null {
    const key: unknown = record.key;
    const isAscii =
      this.#hasStringKeys &&
      typeof key === "string" &&
      key.length === record.keyThrough(rangeLength);
    if (isAscii) return key;
    const rawKey = rawKeyOf(record);
    const { schemaHeader } = this.place.keyCodec;
    const header = schemaHeader === undefined ? undefined : record.headers.get(schemaHeader);
    if (rawKey !== null && !isMissing(header))
      this.task.keys.noteSchemaHeader(this.place.keyCodec, rawKey, header);
    return rawKey;
  }

  #createItem(record: ConsumerRecord): Item {
    const time = this.#eventTime(record);
    if (this.#isValid(time)) {
      const item = new Item(
        this.#rawKeyOf(record),
        record.key,
        record.value,
        Math.floor(time),
        record,
      );
      if (this.#idSuffixAt !== undefined) item.path = this.#idSuffixAt(record.offset);
      return item;
    }
    const why =
      typeof time === "number" && time > 0
        ? `more than futureMsMax (${this.task.futureMsMax} ms) ahead of the clock`
        : "not a number of milliseconds since 1970";
    throw new MoldauError(`its time ${String(time)} is ${why}`, { code: "INVALID_TIMESTAMP" });
  }

  #eventTime({ value, timestamp }: ConsumerRecord): number {
    const { time } = this.#settings;
    if (time === undefined)
      return this.place.feedsTime ? timestamp : Math.min(Math.max(0, timestamp), TIME_MS_MAX);
    if (!isMissing(value)) return toMilliseconds(time(value));
    // The timestamp may be far from the times in the values, so a tombstone that is skipped must not advance time.
    return this.#tombstoneEdges.length === 0 ? 0 : timestamp;
  }

  #isValid(time: number): boolean {
    if (typeof time !== "number") return false;
    if (time > this.#validUpTo) {
      const aheadMs = this.place.feedsTime ? this.task.futureMsMax : Infinity;
      this.#validUpTo = Math.min(TIME_MS_MAX, this.task.clock.nowMs() + aheadMs);
    }
    return time >= 0 && time <= this.#validUpTo;
  }
}
