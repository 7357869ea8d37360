/** Applies `CopyRetention` to records with a timestamp of their own, such as the copies of consumed records. */
import type { NewField } from "../../../../common/records/build.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { rerunHeaders } from "../../reading/consumer-record.ts";
import type { UntypedRecord } from "../records/producer-record.ts";
import type { EncodedField } from "../records/record-encoder.ts";
import { CopyRetention } from "./copy-retention.ts";

/** A record is checked if it is older than this, with facts that are no older than this. */
export const RECENT_MS = 60_000;
const OTHER_REMEDY = "Leave `timestamp` undefined to give it the current time";

interface Lookup {
  readonly atMs: number;
  readonly promise: Promise<CopyRetention>;
  found?: CopyRetention;
}

export class OldCopies {
  readonly #cluster: Cluster;
  /** By target and source. */
  readonly #lookups = new Map<string, Map<unknown, Lookup>>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Returns the key, or a promise of it that rejects if the record would be deleted at once. */
  checkedKey(target: string, record: UntypedRecord, key: EncodedField, atMs: number): EncodedField {
    const { timestamp = atMs } = record;
    if (timestamp >= atMs - RECENT_MS) return key;
    // A dead letter has outlived its record in the source.
    const isCopy = record.offset !== undefined && !rerunHeaders.has(record.headers ?? record);
    const source = isCopy ? record.topic : undefined;
    let lookups = this.#lookups.get(target);
    if (lookups === undefined) this.#lookups.set(target, (lookups = new Map()));
    let lookup = lookups.get(source);
    if (lookup !== undefined && Math.abs(atMs - lookup.atMs) > RECENT_MS) lookup = undefined;
    const known = key instanceof Promise ? null : key;
    if (lookup?.found?.wouldRefuse({ key: known, timestamp }) === false) return key;
    // A refusal needs new facts, because the retention may have been raised, or a recent record written.
    if (lookup === undefined || lookup.found !== undefined) {
      const sources = typeof source === "string" ? [source] : [];
      const promise = CopyRetention.of(this.#cluster, { target, sources, remedy: OTHER_REMEDY });
      const started: Lookup = { atMs, promise: promise.then((found) => (started.found = found)) };
      lookups.set(source, (lookup = started));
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
