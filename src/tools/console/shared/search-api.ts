/**
 * Types of the console's API for the search bar.
 *
 * A selection is any number of the query parameters of {@link Condition}, and a range: `from` and `to`, each `offset:N` or
 * `time:MS`. The routes `messages`, `messages.ndjson`, `messages.csv`, `search`, `tail` and `/api/live?tail=` take it, and `replay`
 * takes it in its body. If a condition is refused, the `condition` of the `Problem` is that condition.
 */
import type { RecordCount } from "../../selection/record-count.ts";
import type { Condition } from "./conditions.ts";

/**
 * `GET /api/topics/:name/histogram`: the offsets of a topic over time, without a scan. It takes `partition` any number of times,
 * and `from` and `to` as `time:MS` for the times to show. By default these are the times of the first and the newest record.
 */
export interface Histogram {
  /** The start of the first bar, and the length of each. Bars begin at whole times of UTC. */
  readonly fromMs: number;
  readonly stepMs: number;
  /**
   * At most 100 bars, and none if no record with a timestamp is on the brokers' disks. Markers, aborted records and
   * the gaps of compaction take offsets too. A record that was written after one with a later timestamp is in the bar of that one.
   */
  readonly offsets: readonly number[];
  /** The offsets that are only in the bucket, and in no bar. The bars before `untilMs` may lack offsets. */
  readonly inBucket?: { readonly offsets: number; readonly untilMs: number };
  /** Says what else the bars lack, in whole sentences. */
  readonly notes: readonly string[];
}

/** What a search has found so far. */
export interface SearchProgress {
  /** The records that match, and the records of the range that were checked. */
  readonly count: number;
  readonly searched: number;
  /** The share of the offsets that were read, from 0 to 1. */
  readonly share: number;
  readonly tookMs: number;
  /** The same two figures for each bar, by the timestamps of the records. They are empty without the parameter `bars`. */
  readonly bars: { readonly matches: readonly number[]; readonly searched: readonly number[] };
  /** The matches from before the first bar or after the last one. These two bars include them. */
  readonly matchesOutside: number;
  readonly leftOut: readonly LeftOut[];
  /** Says what else the answer lacks, such as hidden fields, open transactions and unavailable partitions. */
  readonly notes: readonly string[];
}

/** Records that might belong to the answer, but could not be checked. */
export interface LeftOut {
  readonly count: number;
  /** A whole sentence with the count, such as "Left out 3 records that are not JSON." */
  readonly text: string;
  /** With these conditions added, the selection has exactly these records. */
  readonly conditions: readonly Condition[];
}

/**
 * `GET /api/topics/:name/search`: reads a whole selection, and counts it. It also takes `by` and `sum` as `count` does, and
 * `bars=FROM_MS,STEP_MS,NUMBER` with the bars of a {@link Histogram}.
 *
 * With `accept: text/event-stream` it sends the events `progress` with {@link SearchProgress}, and then `done` with this answer or
 * `problem`. Closing the connection stops it. `GET /api/topics/:name/count` answers with a {@link RecordCount} of the committed
 * records, and its progress is a share from 0 to 1.
 */
export interface SearchAnswer extends SearchProgress, Omit<RecordCount, "rows"> {
  readonly rows: readonly (RecordCount["rows"][number] & {
    /** With these conditions added, the selection has exactly the records of the row. Missing if no comparison can say that. */
    readonly conditions?: readonly Condition[];
  })[];
}
