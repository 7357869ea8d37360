import type { Inventory } from "../../../backup/verification/inventory.ts";
import type { Uuid } from "../../../core/uuid.ts";
import { OBJECT_KINDS, parseObjectKey } from "../../../tiering/objects/object-keys.ts";

const ALL_KINDS = (1 << OBJECT_KINDS.length) - 1;

/** Looks in the listing of a routine round for the segments of the points that the round does not read. */
export class ExpectedSegments {
  /** Bit n is set if the listing has the segment's object of kind n. */
  readonly #listed = new Map<Uuid, number>();

  constructor(ids: Iterable<Uuid>) {
    for (const id of ids) this.#listed.set(id, 0);
  }

  noteKey(key: string): void {
    const object = parseObjectKey(key);
    const kinds = object && this.#listed.get(object.segment.id);
    if (object === undefined || kinds === undefined) return;
    this.#listed.set(object.segment.id, kinds | (1 << OBJECT_KINDS.indexOf(object.kind)));
  }

  /** The round has checked the segments of its own inventory. */
  lacksAny({ items }: Inventory): boolean {
    return this.#listed.entries().some(([id, kinds]) => kinds !== ALL_KINDS && !items.has(id));
  }
}
