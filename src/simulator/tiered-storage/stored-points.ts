import {
  listPointKeys,
  readCopy,
  readMetadata,
  readPartitions,
} from "../../backup/format/points.ts";
import type { PartitionBackup } from "../../backup/format/schemas.ts";
import {
  dataKeysOf,
  findNewestPoint,
  keptKeys,
  readStoredPoint,
  type StoredPoint,
} from "../../backup/points/kept-points.ts";
import { planRestore } from "../../backup/restore/restore-plan.ts";
import type { Clock } from "../../platform/clock.ts";
import { missingError, type ObjectStore } from "../../platform/object-store.ts";
import { batchesIn } from "../../records/record-batch.ts";
import { BUCKET } from "../knobs/tiering-plan.ts";
import type { SimObjectStore } from "../sim-object-store.ts";
import { OBJECT_KINDS, objectKey } from "../../tiering/objects/object-keys.ts";
import { PointCommits } from "./point-commits.ts";

export interface PointWithObjects extends StoredPoint {
  /** All objects that a cluster which is restored from it would read. */
  readonly urls: readonly string[];
}

/** Reads the recovery points without faults. No virtual time passes, so the bucket does not change meanwhile. */
export class StoredPoints {
  readonly commits = new PointCommits();
  readonly #store: ObjectStore;
  readonly #clock: Clock;
  readonly #signal = new AbortController().signal;
  #kept: readonly PointWithObjects[] = [];

  constructor(bucket: SimObjectStore, clock: Clock) {
    this.#clock = clock;
    this.#store = viewOf(bucket);
  }

  /** The newest point, and then those that it keeps. Rejects if one of them cannot be read. */
  async read(): Promise<readonly PointWithObjects[]> {
    const context = { store: this.#store, clock: this.#clock };
    const { newest, lastKey } = await findNewestPoint(context, this.#kept[0], this.#signal);
    if (newest?.key !== lastKey) throw new Error(`${lastKey} cannot be read`);
    const listed = new Set(await listPointKeys(this.#store));
    const points: PointWithObjects[] = [];
    for (const key of newest === undefined ? [] : keptKeys(newest)) {
      const known = this.#kept.find((point) => point.key === key);
      const stored = known ?? (await readStoredPoint(context, key));
      if (stored === undefined || !listed.has(key))
        throw new Error(`${lastKey} keeps ${key}, which cannot be read`);
      points.push(known ?? (await this.#withObjects(stored)));
    }
    this.#kept = points;
    return points;
  }

  /** The name of the point that a restore proposes. */
  async proposed(): Promise<string> {
    return (await planRestore(this.#store)).point.name;
  }

  async #withObjects(stored: StoredPoint): Promise<PointWithObjects> {
    const names = new Map<string, string>();
    for (const record of await readMetadata(this.#store, stored.point)) {
      if (record.kind === "TopicRecord") names.set(record.value.topicId, record.value.name);
    }
    const keys = [stored.key, ...dataKeysOf(stored)];
    const ends = new Map<string, number>();
    for await (const saved of readPartitions(this.#store, stored.point)) {
      const { topicId, partition, tiered, copies } = saved;
      const topic = names.get(topicId) ?? "unknown";
      ends.set(`${topic}-${partition}`, saved.endOffset);
      await this.#readNewBatches(topic, saved);
      keys.push(...copies.map(({ pack }) => pack));
      for (const { id, startOffset } of tiered) {
        const segment = { topic, topicId, partition, id, startOffset };
        keys.push(...OBJECT_KINDS.map((kind) => objectKey(segment, kind)));
      }
    }
    if (stored.point.areTransactionsWhole) this.commits.addPoint(stored.key, ends);
    return { ...stored, urls: keys.map((key) => `${BUCKET}/${key}`) };
  }

  async #readNewBatches(topic: string, saved: PartitionBackup): Promise<void> {
    const name = `${topic}-${saved.partition}`;
    const readTo = this.commits.readTo(name);
    const pieces = await Promise.all([
      ...saved.tiered
        .filter(({ endOffset }) => endOffset >= readTo)
        .map((segment) => this.#store.get(objectKey({ ...saved, ...segment, topic }, "log"))),
      ...saved.copies
        .filter(({ nextOffset }) => nextOffset > readTo)
        .map((copy) => readCopy(this.#store, copy)),
    ]);
    for (const piece of pieces)
      for (const batch of batchesIn(piece)) this.commits.addBatch(name, batch);
  }
}

function refuseChange(): Promise<void> {
  return Promise.reject(new Error("a checker does not change the bucket"));
}

/** Gets objects, and lists folders. */
function viewOf(bucket: SimObjectStore): ObjectStore {
  return {
    url: BUCKET,
    get: (key, { range: { position, length } = { position: 0, length: Infinity } } = {}) => {
      const object = bucket.objects.get(`${BUCKET}/${key}`);
      return object === undefined
        ? Promise.reject(missingError(`read ${key}`))
        : Promise.resolve(object.bytes.subarray(position, position + length));
    },
    list: (prefix) => {
      const names = bucket.keys(`${BUCKET}/${prefix.slice(0, -1)}`);
      const objects = names.map((name) => ({ key: prefix + name, sizeBytes: 0, modifiedMs: 0 }));
      return Promise.resolve({ objects, folders: [], next: undefined });
    },
    put: refuseChange,
    delete: refuseChange,
    close: () => undefined,
  };
}
