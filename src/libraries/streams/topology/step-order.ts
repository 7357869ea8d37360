import type { RowCodec } from "../operators/row-codec.ts";

export interface SortedSide {
  /**
   * - `unordered`: records from several tasks, which are sorted by time.
   * - `ordered`: records that wait for the other side, and keep their order.
   * - `table`: the table changes at once, but the step sees the former row until the change is due.
   * - `versioned`: a table that has its own history, so only the other side waits.
   */
  readonly kind: "unordered" | "ordered" | "table" | "versioned";
  readonly codec: RowCodec;
  /** Whether all records wait for the open windows and timers upstream of this side. */
  readonly isAwaited: boolean;
}

/** The rules of order that a program keeps with its state. */
export interface OrderChoice {
  readonly inOrder: boolean;
  /**
   * Whether the intermediate rows that `updates` and `holdMs` emit are the same in each run. That costs a few commits
   * of latency downstream of a repartition, so the state of versions without this rule continues without it.
   */
  readonly exactUpdates: boolean;
  /** Whether the sorters that only the other value of `inOrder` needs stay, because records may wait in them. */
  readonly keepsSorters: boolean;
  /** The tables in which a lookup has `orFirstRow` only if it passes the option, because their state began without it. */
  readonly withoutFirstRows?: readonly string[] | undefined;
}

export interface SorterPlan {
  readonly store: string;
  readonly isStrict: boolean;
  /** Whether it only releases the records that it has stored before, and lets no other record wait. */
  readonly isDraining?: boolean;
  readonly sides: readonly SortedSide[];
  /** The name under which `renamed` and `dropped` find the store. */
  readonly owner: string;
}

/** The role of a step in keeping records in order. */
export interface StepOrder {
  readonly sorter: SorterPlan | undefined;
  /** Whether its records reach a sorter, in this stage or another. */
  readonly feedsSorter: boolean;
  /** Whether downstream steps wait for its timers. */
  readonly feedsStrictSorter: boolean;
  /** Whether its records reach a `process` with `onTimer`, or a lookup in a global table. */
  readonly needsWrittenTime: boolean;
  readonly followsRepartition: boolean;
  /** See `OrderChoice`. */
  readonly exactUpdates: boolean;
  /** Whether it gets several streams, so that a delayed record of one can follow newer ones of another. */
  readonly followsMerge: boolean;
  /** A record that is further behind its source partition is late in a window, here or downstream. */
  readonly lateAfterMs: number;
  /** Whether it gets the records of several tasks in no particular order. */
  readonly isUnordered: boolean;
  /** Whether it gets changes of state, whose order matters more than their times. */
  readonly getsChanges: boolean;
  /** Whether it is a lookup that does not wait for the windows and timers upstream of its table. */
  readonly hasDelayedTable: boolean;
  /** Whether the step expects records in time order, although an upstream step or task may delay a record. */
  readonly goesByTime: boolean;
}
