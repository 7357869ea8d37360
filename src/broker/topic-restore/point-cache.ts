import { unlessLost } from "../../backup/format/framing.ts";
import { listPointKeys, readPoint } from "../../backup/format/points.ts";
import { SavedPoint, type BucketReader } from "../../backup/topic-restore/saved-point.ts";

/** Lets all partitions that are filled at the same time share one download of their point. */
export class PointCache {
  readonly #reader: BucketReader;
  readonly #points = new Map<string, Promise<SavedPoint>>();
  #listing: Promise<string[]> | undefined;

  constructor(reader: BucketReader) {
    this.#reader = reader;
  }

  read(key: string): Promise<SavedPoint> {
    const known = this.#points.get(key);
    if (known !== undefined) return known;
    const reading = readPoint(this.#reader.store, key).then((point) =>
      SavedPoint.read(this.#reader, point),
    );
    this.#points.set(key, reading);
    reading.catch(() => this.#points.delete(key));
    return reading;
  }

  /** Reads the newest point that is not damaged. */
  async newest(): Promise<SavedPoint | undefined> {
    this.#listing ??= listPointKeys(this.#reader.store).finally(() => (this.#listing = undefined));
    for (const key of await this.#listing) {
      const saved = await unlessLost(this.read(key));
      if (saved !== undefined) return saved;
    }
    return undefined;
  }

  clear(): void {
    this.#points.clear();
  }
}
