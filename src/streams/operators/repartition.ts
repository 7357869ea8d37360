import { codecOf } from "../../client/topics/codec.ts";
import { bytesOf, type ByteString } from "../state/byte-string.ts";
import { sync, type RowCallback } from "./callback.ts";
import { isMissing, type Item } from "./item.ts";
import { Operator, type Place } from "./operator.ts";
import { utf8Of } from "./plain-data.ts";
import type { AnyCodec, RowCodec } from "./row-codec.ts";
import { inheritedHeaders } from "./sink.ts";
import type { Callback } from "./stateless.ts";

/** A repartition topic of the plan, with the codecs of its keys and values. */
export interface Route {
  readonly topic: string;
  readonly key: AnyCodec;
  readonly codec: RowCodec;
}

/** An operator that writes a repartition topic. */
export abstract class Sender extends Operator {
  readonly topic: string;
  /** The largest time sent. */
  sent = -1;
  readonly #codec: RowCodec;
  #markedSent = -1;

  constructor(place: Place, { topic, codec }: Route) {
    super(place);
    this.topic = place.task.topicOf(topic);
    this.#codec = codec;
  }

  override mark(): void {
    this.#markedSent = this.sent;
  }

  override undo(): void {
    this.sent = this.#markedSent;
  }

  protected send(item: Item, key: ByteString | null, value: unknown, time = item.time): void {
    this.task.send({
      topic: this.topic,
      key: key === null ? null : bytesOf(key),
      value: value === null ? null : bytesOf(this.#codec.encode(value)),
      timestamp: time,
      headers: inheritedHeaders(item.headers),
    });
    this.sent = Math.max(this.sent, time);
  }
}

/** The callback of `repartition`. `KeyBy` recognizes it, and converts the bytes of the key. */
export const sameKey: Callback = (_value, { key }) => key;

export class KeyBy extends Sender {
  readonly #keyOf: Callback;
  readonly #route: Route;
  readonly #hasTextKeys: boolean;

  constructor(place: Place, route: Route, keyOf: Callback) {
    super(place, route);
    this.#keyOf = keyOf;
    this.#route = route;
    this.#hasTextKeys = route.key === codecOf("string");
  }

  override receive(item: Item): void {
    this.send(item, this.#newKey(item), item.value);
  }

  #newKey(item: Item): ByteString | null {
    if (this.#keyOf === sameKey && item.rawKey !== null)
      return this.task.keys.recodeFor(this.#route, item.rawKey);
    const key = this.#keyOf(item.value, item);
    if (this.#hasTextKeys) return textKey(key);
    if (isMissing(sync(key))) return null;
    return this.task.keys.encodeFor(this.#route, key);
  }
}

/** Sends the change of a row to its old and its new group, as pairs of the values to remove and to add. */
export class GroupChanges extends Sender {
  readonly #keyOf: RowCallback;

  constructor(place: Place, route: Route, keyOf: RowCallback) {
    super(place, route);
    this.#keyOf = keyOf;
  }

  override receive(item: Item): void {
    const old = item.old?.() ?? null;
    const from = old === null ? null : textKey(this.#keyOf(old, () => item.key));
    const to = item.value === null ? null : textKey(this.#keyOf(item.value, () => item.key));
    if (from !== null && from !== to) this.send(item, from, [old, undefined]);
    // Within a group both travel together, so that no result lacks the row (KIP-904).
    if (to !== null) this.send(item, to, [from === to ? old : undefined, item.value]);
    else if (item.value !== null) this.task.drop("skipped", this, item, "its new key is null");
  }
}

function textKey(key: unknown): ByteString | null {
  if (typeof key === "string") return utf8Of(key);
  if (isMissing(sync(key))) return null;
  throw new TypeError(`the new key must be a string or null, not of type ${typeof key}`);
}
