import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { RecentRow } from "./recent-rows.ts";

type ClientRow = RecentRow & { readonly clientId: string; readonly host: string };

/**
 * An item found at this place of its list or later moves forward: the next request most likely
 * needs it again.
 */
const NEAR = 4;

/**
 * Items of clients, by a key, the client id and the host. Finding one makes no string of the three,
 * which would cost an allocation for every request.
 */
export class ClientTable<K, T extends ClientRow> {
  readonly #lists = new Map<K, T[]>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  find(key: K, clientId: string, host: string): T | undefined {
    const list = this.#lists.get(key);
    if (list === undefined) return undefined;
    for (let at = 0; at < list.length; at++) {
      const item = list[at]!;
      if (item.clientId !== clientId || item.host !== host) continue;
      if (at >= NEAR) {
        const nearer = at >> 1;
        list[at] = list[nearer]!;
        list[nearer] = item;
      }
      return item;
    }
    return undefined;
  }

  /** Adds the item of a client that has none under this key. */
  add(key: K, item: T): void {
    this.#lists.getOrInsert(key, []).push(item);
    this.#size++;
  }

  removeWhere(isOver: (item: T) => boolean): void {
    for (const [key, list] of this.#lists) {
      for (const item of list) if (isOver(item)) item.isGone = true;
      // The list is replaced, because a reader may have paused in it.
      const kept = list.filter(({ isGone }) => isGone !== true);
      this.#size -= list.length - kept.length;
      if (kept.length === 0) this.#lists.delete(key);
      else this.#lists.set(key, kept);
    }
  }

  *values(): Generator<T, void, undefined> {
    for (const list of this.#lists.values()) yield* list;
  }
}

/** Items of clients, by topic and partition. */
export class PartitionTable<T extends ClientRow & TopicPartition> {
  readonly #topics = new Map<string, ClientTable<number, T>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  find(topic: string, partition: number, clientId: string, host: string): T | undefined {
    return this.#topics.get(topic)?.find(partition, clientId, host);
  }

  add(item: T): void {
    const table = this.#topics.get(item.topic) ?? new ClientTable();
    this.#topics.set(item.topic, table);
    table.add(item.partition, item);
    this.#size++;
  }

  removeWhere(isOver: (item: T) => boolean): void {
    this.#size = 0;
    for (const [topic, table] of this.#topics) {
      table.removeWhere(isOver);
      this.#size += table.size;
      if (table.size === 0) this.#topics.delete(topic);
    }
  }

  *values(): Generator<T, void, undefined> {
    for (const table of this.#topics.values()) yield* table.values();
  }
}
