/** Applies `CopyRetention` to the copies of consumed records, which keep their timestamps. */
import type { NewField } from "../../../../common/records/build.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { CopyRetention } from "../copying/copy-retention.ts";
import type { EncodedField } from "../records/record-encoder.ts";

/** A copy is checked if it is older than this, with facts that are no older than this. */
export const RECENT_COPY_MS = 60_000;
const OTHER_REMEDY = "Send `{ ...record, timestamp: undefined }` to give the copy the current time";

interface Lookup {
  readonly atMs: number;
  readonly promise: Promise<CopyRetention>;
  found?: CopyRetention;
}

export class OldCopies {
  readonly #cluster: Cluster;
  readonly #lookups = new Map<string, Lookup>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Returns the key, or a promise of it that rejects if the copy would be deleted at once. */
  keyAfterCheck(target: string, from: unknown, key: EncodedField, timestamp: number): EncodedField {
    const name = `${target} ${String(from)}`;
    const atMs = this.#cluster.platform.clock.monotonicMs();
    let lookup = this.#lookups.get(name);
    if (lookup !== undefined && atMs - lookup.atMs > RECENT_COPY_MS) lookup = undefined;
    const known = key instanceof Promise ? null : key;
    if (lookup?.found?.wouldRefuse({ key: known, timestamp }) === false) return key;
    // A refusal needs new facts, because the retention may have been raised, or a recent record written.
    if (lookup === undefined || lookup.found !== undefined) {
      const sources = typeof from === "string" ? [from] : [];
      const promise = CopyRetention.of(this.#cluster, { target, sources, remedy: OTHER_REMEDY });
      const started: Lookup = { atMs, promise: promise.then((found) => (started.found = found)) };
      this.#lookups.set(name, (lookup = started));
    }
    const checked = Promise.all([key, lookup.promise]).then(([encoded, retention]): NewField => {
      retention.check({ key: encoded, timestamp });
      return encoded;
    });
    // Nothing waits for it if the buffer refuses the record.
    checked.catch(() => undefined);
    return checked;
  }
}
