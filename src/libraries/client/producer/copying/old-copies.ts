/** Applies `CopyRetention` to records with a timestamp of their own, such as the copies of consumed records. */
import type { Cluster } from "../../cluster/cluster.ts";
import { rerunHeaders } from "../../reading/consumer-record.ts";
import { chosenPartition, type TopicLike, type UntypedRecord } from "../records/producer-record.ts";
import { encodeKey, type EncodedField } from "../records/record-encoder.ts";
import { CopyRetention, type Placed } from "./copy-retention.ts";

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
  /** A key does not tell the partition that the program's own partitioner will choose. */
  readonly #hasPartitioner: boolean;
  /** By target and source. */
  readonly #lookups = new Map<string, Map<unknown, Lookup>>();

  constructor(cluster: Cluster, hasPartitioner: boolean) {
    this.#cluster = cluster;
    this.#hasPartitioner = hasPartitioner;
  }

  /** Returns a promise if the records of a call must wait. It rejects if one of them would be deleted at once. */
  verdictOn(
    topic: TopicLike,
    records: readonly UntypedRecord[],
    atMs: number,
  ): Promise<void> | undefined {
    const old = records.find((record) => (record?.timestamp ?? atMs) < atMs - RECENT_MS);
    if (old === undefined) return undefined;
    // A dead letter has outlived its record in the source.
    const isCopy = old.offset !== undefined && !rerunHeaders.has(old.headers ?? old);
    const source = isCopy && typeof old.topic === "string" ? old.topic : undefined;
    const target = typeof topic === "string" ? topic : topic.name;
    const lookups = this.#lookups.get(target) ?? new Map<unknown, Lookup>();
    this.#lookups.set(target, lookups);
    let lookup = lookups.get(source);
    if (lookup !== undefined && Math.abs(atMs - lookup.atMs) > RECENT_MS) lookup = undefined;
    const found = lookup?.found;
    if (found !== undefined && !this.#mayRefuse(found, topic, records)) return undefined;
    // A refusal needs new facts, because the retention may have been raised, or a recent record written.
    if (lookup === undefined || found !== undefined) {
      const promise = CopyRetention.of(this.#cluster, { target, source, remedy: OTHER_REMEDY });
      const started: Lookup = { atMs, promise: promise.then((facts) => (started.found = facts)) };
      lookups.set(source, (lookup = started));
    }
    const verdict = lookup.promise.then((retention) => this.#check(retention, topic, records));
    // The facts count the recent records among the refused ones as written.
    verdict.catch(() => lookups.delete(source));
    return verdict;
  }

  #mayRefuse(found: CopyRetention, topic: TopicLike, records: readonly UntypedRecord[]): boolean {
    return records.some((record) => {
      if (!found.wouldRefuse({ timestamp: record?.timestamp })) return false;
      const key = this.#keyOf(topic, record);
      return key instanceof Promise || found.wouldRefuse(placed(record, key));
    });
  }

  async #check(found: CopyRetention, topic: TopicLike, records: readonly UntypedRecord[]) {
    if (!this.#mayRefuse(found, topic, records)) return;
    for (const record of records) found.check(placed(record, await this.#keyOf(topic, record)));
  }

  /** A key that cannot be encoded fails its own record, and counts as unknown here. */
  #keyOf(topic: TopicLike, record: UntypedRecord): EncodedField {
    try {
      if (this.#hasPartitioner) return null;
      const key = encodeKey(topic, record.key, this.#cluster.platform);
      return key instanceof Promise ? key.catch(() => null) : key;
    } catch {
      return null;
    }
  }
}

function placed(record: UntypedRecord, key: Placed["key"]): Placed {
  return { key, timestamp: record.timestamp, partition: chosenPartition(record) };
}

/** A record waits for a verdict as it does for an asynchronous codec. */
export function keyAfter(verdict: Promise<void>, key: EncodedField): EncodedField {
  const checked = Promise.all([key, verdict]).then(([encoded]) => encoded);
  // Nothing waits for it if the buffer refuses the record.
  checked.catch(() => undefined);
  return checked;
}
