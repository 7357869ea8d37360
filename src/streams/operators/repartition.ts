import { codecOf } from "../../client/topics/codec.ts";
import { keyText } from "../keys/key-text.ts";
import { bytesOf, type ByteString } from "../state/byte-string.ts";
import type { Output, SenderTime } from "../task/contract.ts";
import { sync, type RowCallback } from "./callback.ts";
import { isMissing, type Item, type Origin } from "./item.ts";
import { Operator, type Place } from "./operator.ts";
import { encodeUtf8 } from "./plain-data.ts";
import type { AnyCodec, RowCodec } from "./row-codec.ts";
import { inheritedHeaders } from "./sink.ts";
import { SORT_TIME_HEADER, sortTimeOf } from "./sort-time.ts";
import type { Callback } from "./stateless.ts";
import { TrustedTime } from "./trusted-time.ts";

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
  /** The largest time sent. */
  #newest = -1;
  #trusted = new TrustedTime();
  /** The origin of the last item. Several results of one record must not confirm each other's time. */
  #lastOrigin: Origin | undefined;
  /** Times up to this are known not to be too far ahead, so that the clock need not be read for each record. */
  #plausibleUpTo = 0;
  #markedNewest = -1;
  readonly #markedTrusted = new TrustedTime();

  constructor(place: Place, { topic, codec }: Route) {
    super(place);
    this.topic = place.task.topicOf(topic);
    this.#codec = codec;
  }

  override mark(): void {
    this.#markedNewest = this.#newest;
    this.#markedTrusted.copyFrom(this.#trusted);
  }

  override undo(): void {
    this.#newest = this.#markedNewest;
    this.#trusted.copyFrom(this.#markedTrusted);
    this.#lastOrigin = undefined;
  }

  resume({ reached, newest }: Pick<SenderTime, "reached" | "newest">): void {
    this.#trusted = new TrustedTime(reached);
    this.#newest = newest;
  }

  sentTime(hasLag: boolean): SenderTime {
    if (!hasLag) this.#trusted.confirmAt(this.task.clock.nowMs());
    const reached = Math.max(this.#trusted.time, this.bounds.reached);
    return { ...this.bounds, reached, newest: this.#newest };
  }

  protected send(item: Item, key: ByteString | null, value: unknown, time = item.time): void {
    this.observe(item, time);
    this.task.send({
      topic: this.topic,
      key: key === null ? null : bytesOf(key),
      value: value === null ? null : bytesOf(this.#codec.encode(value)),
      timestamp: time,
      headers: this.#headersOf(item, time),
    });
  }

  protected observe(item: Item, time: number): void {
    const { origin } = item;
    if (origin === undefined || origin !== this.#lastOrigin) this.#trusted.observe(time);
    this.#lastOrigin = origin;
    // The response of a foreign-key join must not be sorted before the change that asked for it.
    const sortTime = Math.max(time, sortTimeOf(item));
    // The sources of a program without windows or timers accept any time.
    if (sortTime > this.#plausibleUpTo)
      this.#plausibleUpTo = Math.floor(this.task.clock.nowMs()) + this.task.futureMsMax;
    this.#newest = Math.max(this.#newest, Math.min(sortTime, this.#plausibleUpTo));
  }

  #headersOf(item: Item, time: number): Output["headers"] {
    const headers = inheritedHeaders(item.headers);
    const { feedsSorter, getsChanges, isUnordered } = this.place.order;
    if (!feedsSorter || !getsChanges) return headers;
    // A task that mixes the changes of several senders passes on the order that they have set.
    const sortTime = isUnordered ? sortTimeOf(item) : this.#newest;
    if (sortTime === time) return headers;
    return [...headers, { key: SORT_TIME_HEADER, value: Buffer.from(`${sortTime}`) }];
  }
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
  if (typeof key === "string") return encodeUtf8(key);
  if (isMissing(sync(key))) return null;
  return encodeUtf8(keyText(key));
}
