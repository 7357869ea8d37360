import type { ClientPlatform } from "../../client/cluster/cluster-options.ts";
import type { Warn } from "../../client/reading/topic-decoder.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import type { KeyContext } from "../keys/key-context.ts";
import type { ByteString } from "../state/byte-string.ts";
import type { Row, RowAddress, Store } from "../state/state.ts";
import {
  type LateOutcome,
  type Output,
  type StepCounters,
  type TableTimes,
  type UpdatedRow,
} from "../task/contract.ts";
import type { StepOrder } from "../topology/step-order.ts";
import { copyIfFlat, copyValue, findSharedInstance } from "./copy-value.ts";
import { isMissing, type Item, type KeyedItem, type Origin } from "./item.ts";
import type { AnyCodec } from "./row-codec.ts";
import { isTriggered } from "./sort-time.ts";
import { UNKNOWN_BOUNDS, type OutputBounds } from "./stream-time.ts";

/** The context that the operators of a task share. */
export interface TaskContext {
  readonly clock: Clock;
  readonly platform: ClientPlatform | undefined;
  readonly futureMsMax: number;
  readonly idleMs: number;
  /** The task has read all records that its sources had at this time of the wall clock. */
  readUpToWallMs: number;
  /** Whether a failed step writes a dead letter, which has the bytes of the input record. */
  readonly writesDeadLetters: boolean;
  /** The sequence number of the input record that caused the current work. */
  readonly sequence: number;
  /** The size of the outputs since the last commit. */
  readonly outputBytes: number;
  /** The running operator, for which an error is counted. */
  current: Operator | undefined;
  readonly keys: KeyContext;
  readonly warn: Warn | undefined;
  store(name: string): Store;
  globalStore(name: string): Store;
  globalTimes(name: string): TableTimes | undefined;
  /** The name in the cluster of a repartition topic of the plan. */
  topicOf(planned: string): string;
  /** The part of a record's id that distinguishes a repartition topic from earlier topics with its name. */
  idSuffixOf(topic: string): string;
  /** The same by offset for a source, unless it is the first topic of its name that the program has read. */
  idSuffixesOf(source: string): ((offset: number) => string) | undefined;
  /** Distinguishes a store from those of other programs, and from its own state before a reset. */
  stateIdOf(store: string): string | undefined;
  /** Whether the program had read this source record before a reset of single steps. */
  precedesReset(record: Omit<Origin, "headers">): boolean;
  /** The codec as the program's client uses it. */
  codecAt(codec: AnyCodec): AnyCodec;
  /**
   * If the codec has to wait, `encodeKey` and `decodeKey` throw, and the current job is undone and retried
   * afterwards.
   */
  encodeKey(codec: AnyCodec, key: unknown): ByteString;
  decodeKey(codec: AnyCodec, bytes: ByteString): unknown;
  /** The result of another call of a codec, which waits in the same way. */
  settle<T>(name: string, argument: unknown, call: () => T | Promise<T>): T;
  /** Sends an output. It replaces an earlier output of the same commit that has the same `row`. */
  send(output: Output, row?: UpdatedRow): void;
  /**
   * Sends an output that is still being encoded. The task waits for it, and retries with `again` while a
   * schema registry is unavailable.
   */
  sendLater(output: Promise<Output>, again: () => Output | Promise<Output>, row?: UpdatedRow): void;
  /** Counts and logs a record. A late record that was applied causes no warning. */
  drop(
    kind: "late" | "skipped",
    operator: Operator,
    item: Item,
    reason: string,
    outcome?: LateOutcome,
  ): void;
  /** Writes a dead letter for a record that a step cannot use. The record still counts in other steps. */
  setAside(operator: Operator, item: Item, reason: string): void;
  wake(): void;
}

/** The position of an operator in its task. */
export interface Place {
  readonly task: TaskContext;
  /** The id of the step. If the step has a store, this is also the store's name. */
  readonly id: string;
  readonly inputs: readonly Operator[];
  readonly keyCodec: AnyCodec;
  /** Whether a downstream step depends on stream time, in this stage or another. */
  readonly feedsTime: boolean;
  readonly order: StepOrder;
  /** The topic of the step. The copy of a repartition has its own. */
  readonly topic?: string | undefined;
  /** The step may lack records before this time, so it withholds the results that they could change. */
  readonly completeFrom?: number | undefined;
  /** Whether a lookup runs with `orFirstRow`. */
  readonly hasFirstRows?: boolean;
}

/** Work that succeeds or is undone as a whole. */
export interface Job {
  readonly operator: Operator;
  readonly item: Item;
  run(item: Item): void;
  /** Decodes the item again for a second attempt, since callbacks may have changed its value. */
  again?(): Item | Promise<Item>;
}

/** An operator that keeps pending work in the rows of a store, so that commits can interrupt it. */
export interface DueWork extends Operator {
  firstDue(): Row | undefined;
  take(row: Row): Job | undefined;
}

export interface Edge {
  readonly operator: Operator;
  /** Which of the operator's inputs this is. */
  readonly side: number;
  /** Whether the operator has processed the item before the program was rewound to rebuild other steps. */
  readonly skips?: ((item: Item, side: number) => boolean) | undefined;
}

/** A step in one task. The base class passes records and time on unchanged. */
export class Operator {
  readonly place: Place;
  readonly counters: StepCounters = { records: 0, late: 0, skipped: 0, failed: 0 };
  readonly bounds: OutputBounds = { ...UNKNOWN_BOUNDS };
  /** The settled clock of the task's sources, which also counts dropped records. It is -1 without `idleMs`. */
  sourceClock = -1;
  /** Whether the current job is being retried without this step, which has failed. */
  isBypassed = false;
  protected readonly task: TaskContext;
  protected readonly edges: Edge[] = [];
  #hasWarnedOfSharing = false;

  constructor(place: Place) {
    this.place = place;
    this.task = place.task;
  }

  connect(edge: Edge): void {
    this.edges.push(edge);
  }

  receive(item: Item, _side: number): void {
    this.forward(item);
  }

  /** Derives the bounds of the output from those of the inputs. */
  updateTime(): void {
    let limit = Infinity;
    let reached = -1;
    let drained = Infinity;
    for (const { bounds, sourceClock } of this.place.inputs) {
      if (sourceClock > this.sourceClock) this.sourceClock = sourceClock;
      limit = Math.min(limit, bounds.limit);
      reached = Math.max(reached, bounds.reached);
      drained = Math.min(drained, bounds.drained);
    }
    this.bounds.limit = limit;
    this.bounds.reached = reached;
    this.bounds.drained = drained;
  }

  /**
   * An operator with state in memory saves it in `mark` before each job, and restores it in `undo` if the job
   * fails.
   */
  mark?(): void;
  undo?(): void;

  /** A callback may change its value in place, so each branch but the last gets a copy. */
  protected forward(item: Item, edges: readonly Edge[] = this.edges): void {
    const { task } = this;
    for (let at = 0; at < edges.length; at++) {
      const { operator, side, skips } = edges[at]!;
      if (operator.isBypassed || skips?.(item, side) === true) continue;
      operator.counters.records++;
      task.current = operator;
      operator.receive(at === edges.length - 1 ? item : this.#copyItem(item), side);
    }
    task.current = this;
  }

  #copyItem(item: Item): Item {
    return item.withKey(item.rawKey, this.copy(item.key), this.copy(item.value));
  }

  /**
   * Copies a value for a branch or a window. It warns of any instance of a class, because a change
   * of a private field, or one in an asynchronous call, cannot be detected.
   */
  protected copy(value: unknown): unknown {
    if (typeof value !== "object" || value === null) return value;
    const flat = copyIfFlat(value);
    if (flat !== undefined || this.#hasWarnedOfSharing) return flat ?? copyValue(value);
    const copies = new Map<object, object>();
    const copy = copyValue(value, copies);
    const shared = findSharedInstance(copies);
    if (shared === undefined) return copy;
    this.#hasWarnedOfSharing = true;
    this.task.warn?.("several branches or windows share an instance of a class", {
      step: this.place.id,
      reason: `an instance of ${shared.constructor?.name} cannot be copied, so a callback that changes it also changes the other results`,
      remedy:
        "Pass plain data, and create the instance in each branch. If no callback changes the instance, this is harmless, and Object.freeze on it ends the warning.",
    });
    return copy;
  }

  /** Uses the stored encoding of the key for all changes of a row, which sinks and subscriptions rely on. */
  protected withStoredKey(item: Item, row: RowAddress | undefined): Item {
    if (row === undefined || row.key === item.rawKey) return item;
    return item.withKey(row.key, this.task.decodeKey(this.place.keyCodec, row.key));
  }

  /** Counts the item as late if no sorter could put it before a change with this time. */
  protected checkOrder(item: Item, changeTime: number, effect: string, time = item.time): void {
    if (this.#isBehind(time, changeTime))
      this.task.drop("late", this, item, `it is ${changeTime - time} ms older than ${effect}`);
  }

  /** Like `checkOrder`, for a step that applies the item in full, so that only a callback can depend on its place. */
  protected checkAppliedOrder(item: Item, changeTime: number, effect: string): void {
    if (!this.#isBehind(item.time, changeTime)) return;
    const reason = `it is ${changeTime - item.time} ms older than ${effect}`;
    this.task.drop("late", this, item, reason, "applied");
  }

  #isBehind(time: number, changeTime: number): boolean {
    const { goesByTime, followsMerge } = this.place.order;
    return changeTime > time && (goesByTime || followsMerge);
  }

  /** Counts an unconfirmed record as late, because another run may confirm it and process it later. */
  protected checkConfirmed(item: Item): void {
    if (item.clock < item.time && !isTriggered(item))
      this.task.drop(
        "late",
        this,
        item,
        "its time is not confirmed, so it is processed before that time",
      );
  }

  /** Counts a late record that is missing from the results of this step. It becomes a dead letter unless it is `isKept`. */
  protected countDropped(item: Item, reason: string, isKept = false): void {
    if (!isKept) this.task.setAside(this, item, reason);
    this.counters.dropped = (this.counters.dropped ?? 0) + 1;
    this.task.drop("late", this, item, reason, "dropped");
  }

  /** Counts a late record that changes the result only if the callback depends on order. */
  protected countReordered(
    item: Item,
    reason = "it is applied after newer records, which is harmless if the order does not matter, as in a sum",
  ): void {
    this.counters.reordered = (this.counters.reordered ?? 0) + 1;
    this.task.drop("late", this, item, reason, "applied");
  }

  /** Counts the change of a table that is joined with a newer row. */
  protected checkJoinedRow(item: Item, rowTime: number): void {
    if (rowTime > item.time && this.place.order.goesByTime)
      this.countReordered(
        item,
        "it is joined with a newer row. The final row is right, but earlier updates may differ on a backlog",
      );
  }

  /** Counts the item as skipped and writes a dead letter if it has no key. */
  protected requireKey(item: Item): item is KeyedItem {
    if (item.rawKey !== null) return true;
    this.task.drop("skipped", this, item, "its key is null");
    this.task.setAside(this, item, "its key is null");
    return false;
  }

  /** Counts the item as skipped if it has no value. */
  protected requireValue(item: Item): boolean {
    if (!isMissing(item.value)) return true;
    this.task.drop("skipped", this, item, "its value is null");
    return false;
  }
}
