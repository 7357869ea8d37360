/**
 * A join by foreign key (KIP-213). The task of a left row subscribes to the right row, whose task responds at once and
 * after each change.
 */
import type { ByteString } from "../state/byte-string.ts";
import type { RowCallback } from "./callback.ts";
import { isMissing, type Item } from "./item.ts";
import type { Place, TaskContext } from "./operator.ts";
import { Sender, type Route } from "./repartition.ts";
import type { AnyCodec, Pair, RowCodec } from "./row-codec.ts";
import { JoinedTable, type JoinType } from "./table-join.ts";
import { tableAt } from "./table.ts";

/** A request is one of these and the left key. */
const SUBSCRIBE = "+";
const CANCEL = "-";

export interface ForeignKey {
  readonly by: RowCallback;
  readonly codec: AnyCodec;
}

function foreignKeyOf(
  task: TaskContext,
  { by, codec }: ForeignKey,
  item: Item,
  value: unknown,
): ByteString | null {
  const key = isMissing(value) ? null : by(value, () => item.key);
  return isMissing(key) ? null : task.encodeKey(codec, key);
}

export class Subscriber extends Sender {
  readonly #foreignKey: ForeignKey;

  constructor(place: Place, route: Route, foreignKey: ForeignKey) {
    super(place, route);
    this.#foreignKey = foreignKey;
  }

  override receive(item: Item): void {
    const from = foreignKeyOf(this.task, this.#foreignKey, item, item.old?.());
    const to = foreignKeyOf(this.task, this.#foreignKey, item, item.value);
    if (from !== null && from !== to) this.send(item, from, CANCEL + item.rawKey);
    if (to !== null) this.send(item, to, SUBSCRIBE + item.rawKey);
  }
}

/** Its inputs are the right table and the requests. A response is the pair of the right key and the right value. */
export class Subscriptions extends Sender {
  readonly #right = tableAt(this.place, 0);
  readonly #store = this.task.store(this.place.id);

  override receive(item: Item, side: number): void {
    if (!this.requireKey(item)) return;
    const key = item.rawKey;
    if (side === 0) {
      const response = [key, this.#right.read(key)?.value];
      for (const { slot } of this.#store.scan(key)) this.send(item, slot, response);
      return;
    }
    const request = String(item.value);
    const leftKey = request.slice(1);
    if (request.startsWith(CANCEL)) return this.#store.delete(key, leftKey);
    if (this.#store.get(key, leftKey) === undefined) this.#store.put(key, leftKey, "", item.time);
    const right = this.#right.read(key);
    this.send(item, leftKey, [key, right?.value], Math.max(item.time, right?.time ?? 0));
  }
}

/** Its inputs are the left table and the responses. */
export class ForeignKeyJoin extends JoinedTable {
  readonly #foreignKey: ForeignKey;

  constructor(place: Place, codec: RowCodec, type: JoinType, foreignKey: ForeignKey) {
    super(place, codec, type);
    this.#foreignKey = foreignKey;
  }

  override receive(item: Item, side: number): void {
    if (!this.requireKey(item)) return;
    const left = this.left.read(item.rawKey)?.value;
    // A left row without a foreign key gets no response, so its own change stands for one.
    const [rightKey, right] = side === 0 ? [null, undefined] : (item.value as Pair);
    // The response for a former foreign key may arrive last, and would then replace the right result for good.
    if (rightKey !== foreignKeyOf(this.task, this.#foreignKey, item, left)) return;
    this.writePair(item, left, right, item.time);
  }
}
