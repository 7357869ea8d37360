import { codecOf } from "../../client/topics/codec.ts";
import { keyText } from "../keys/key-text.ts";
import type { ByteString } from "../state/byte-string.ts";
import type { Output, SenderTime } from "../task/contract.ts";
import { sync, type RowCallback } from "./callback.ts";
import { isMissing, type Item } from "./item.ts";
import { Operator, type Place } from "./operator.ts";
import { encodeUtf8, fieldOf } from "./plain-data.ts";
import type { AnyCodec, RowCodec } from "./row-codec.ts";
import { inheritedHeaders } from "./sink.ts";
import {
  isTriggered,
  SENDER_TIME_HEADER,
  SORT_TIME_HEADER,
  sortTimeOf,
  timeInHeader,
  WRITTEN_TIME_HEADER,
  writtenTimeOf,
} from "./sort-time.ts";
import type { Callback } from "./stateless.ts";
import { StreamTime } from "./stream-time.ts";

/** A repartition topic of the plan, with the codecs of its keys and values. */
export interface Route {
  readonly topic: string;
  readonly key: AnyCodec;
  readonly codec: RowCodec;
}

/** An operator that writes a repartition topic. */
export abstract class Sender extends Operator {
  readonly topic: string;
  readonly #codec: RowCodec;
  /** The largest sort time sent. */
  #newest = -1;
  #markedNewest = -1;
  readonly #time = new StreamTime(0, undefined);

  constructor(place: Place, { topic, codec }: Route) {
    super(place);
    this.topic = place.task.topicOf(topic);
    this.#codec = codec;
  }

  override mark(): void {
    this.#markedNewest = this.#newest;
    this.#time.mark();
  }

  override undo(): void {
    this.#newest = this.#markedNewest;
    this.#time.undo();
  }

  override updateTime(): void {
    super.updateTime();
    const { bounds } = this;
    bounds.reached = this.#time.reached(bounds.reached, this.sourceClock, this.task.idleMs);
  }

  resume({ reached, newest, lagMs = -1 }: Omit<SenderTime, "limit" | "drained">): void {
    this.#time.newestRecord = Math.max(this.#time.newestRecord, Math.min(reached, newest));
    this.#time.lagMs = lagMs;
    this.#newest = Math.max(this.#newest, newest);
  }

  sentTime(): SenderTime {
    const { newestRecord, lagMs } = this.#time;
    const reached = Math.max(newestRecord, this.bounds.reached);
    return { ...this.bounds, reached, newest: this.#newest, ...(lagMs >= 0 && { lagMs }) };
  }

  protected send(item: Item, key: ByteString | null, value: unknown): void {
    this.observe(item);
    this.task.send({
      topic: this.topic,
      key: key === null ? null : fieldOf(key),
      value: value === null ? null : fieldOf(this.#codec.encode(value)),
      timestamp: item.time,
      headers: this.headersOf(item),
    });
  }

  protected observe(item: Item): void {
    this.#time.observe(item.clock);
    // The response of a foreign-key join must not be sorted before the change that asked for it.
    this.#newest = Math.max(this.#newest, sortTimeOf(item));
  }

  protected headersOf(item: Item): Output["headers"] {
    let headers = inheritedHeaders(item.headers);
    const { feedsSorter, getsChanges, isUnordered, followsRepartition, lateAfterMs } =
      this.place.order;
    let sortTime = item.clock;
    // A task that mixes the changes of several senders passes on the order that they have set.
    if (feedsSorter && getsChanges) sortTime = isUnordered ? sortTimeOf(item) : this.#newest;
    if (sortTime !== item.time) headers = withTime(headers, SORT_TIME_HEADER, sortTime);
    const isTimerAhead = item.clock < item.time && isTriggered(item);
    const writtenMs =
      this.place.order.needsWrittenTime || isTimerAhead ? writtenTimeOf(item) : item.time;
    if (writtenMs !== item.time) headers = withTime(headers, WRITTEN_TIME_HEADER, writtenMs);
    if (lateAfterMs === Infinity) return headers;
    const senderTime = followsRepartition
      ? (timeInHeader(item, SENDER_TIME_HEADER) ?? -1)
      : this.#time.newestRecord;
    return senderTime - item.time > lateAfterMs
      ? withTime(headers, SENDER_TIME_HEADER, senderTime)
      : headers;
  }
}

function withTime(headers: Output["headers"], key: string, time: number): Output["headers"] {
  return [...headers, { key, value: Buffer.from(`${time}`) }];
}

/**
 * The key selector of `repartition`. `KeyBy` recognizes it, and converts the bytes of the key without
 * decoding them.
 */
export const sameKey: Callback = (_value, { key }) => key;

export class KeyBy extends Sender {
  readonly #selectKey: Callback;
  readonly #route: Route;
  readonly #hasStringKeys: boolean;

  constructor(place: Place, route: Route, selectKey: Callback) {
    super(place, route);
    this.#selectKey = selectKey;
    this.#route = route;
    this.#hasStringKeys = route.key === codecOf("string");
  }

  override receive(item: Item): void {
    this.send(item, this.#newKey(item), item.value);
  }

  #newKey(item: Item): ByteString | null {
    if (this.#selectKey === sameKey && item.rawKey !== null)
      return this.task.keys.recodeFor(this.#route, item.rawKey);
    const key = this.#selectKey(item.value, item);
    if (this.#hasStringKeys) return encodeStringKey(key);
    if (isMissing(sync(key))) return null;
    return this.task.keys.encodeFor(this.#route, key);
  }
}

/** Sends the change of a row to its old and its new group, as pairs of the values to remove and to add. */
export class GroupChanges extends Sender {
  readonly #selectKey: RowCallback;
  readonly #route: Route;
  readonly #hasStringKeys: boolean;

  constructor(place: Place, route: Route, selectKey: RowCallback) {
    super(place, route);
    this.#route = route;
    this.#hasStringKeys = route.key === codecOf("string");
    this.#selectKey = selectKey;
  }

  override receive(item: Item): void {
    const old = item.old?.() ?? null;
    const from = this.#groupOf(old, item);
    const to = this.#groupOf(item.value, item);
    if (from !== null && from !== to) this.send(item, from, [old, undefined]);
    // If the group stays the same, send both values in one record, so that no result lacks the row (KIP-904).
    if (to !== null) this.send(item, to, [from === to ? old : undefined, item.value]);
    else if (item.value !== null) this.task.drop("skipped", this, item, "its new key is null");
  }

  #groupOf(value: unknown, item: Item): ByteString | null {
    const key = value === null ? null : this.#selectKey(value, () => item.key);
    if (this.#hasStringKeys) return encodeStringKey(key);
    return isMissing(key) ? null : this.task.keys.encodeFor(this.#route, key);
  }
}

function encodeStringKey(key: unknown): ByteString | null {
  if (typeof key !== "string" && isMissing(sync(key))) return null;
  return encodeUtf8(keyText(key));
}
