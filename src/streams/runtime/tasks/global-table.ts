import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import type { ConsumerRecord } from "../../../client/reading/consumer-record.ts";
import { createKeyForm } from "../../keys/key-form.ts";
import type { Changelog, TaskState } from "../../state/state.ts";
import type { Processor } from "../../task/contract.ts";
import type { StagePlan } from "../../topology/plan.ts";
import type { RuntimeContext } from "../context.ts";
import { SLICE_MS } from "../pace/pace.ts";
import { highWatermarks } from "../reading/log-bounds.ts";
import { isOutOfRange, fetchLag, Reader } from "../reading/reader.ts";
import { inBackground, pause, retry } from "../retries.ts";
import type { TaskView } from "../view.ts";
import { OldestFirst } from "./oldest-first.ts";
import type { Processors } from "./processors.ts";
import { CAUGHT_UP_EVERY_MS, TombstoneWatch } from "./tombstone-watch.ts";

const SLICE_RECORDS = 256;

export interface GlobalSource {
  readonly stage: StagePlan;
  readonly store: string;
  readonly topic: string;
  readonly partitions: number;
  readonly changelog: Changelog;
}

/** Loads all partitions of a topic into a store, and follows them. It writes nothing to the cluster. */
export class GlobalTable {
  readonly source: GlobalSource;
  readonly state: TaskState;
  /** Whether it has all records that existed when loading began. */
  isLoaded = false;
  readonly #context: RuntimeContext;
  readonly #processors: Processors;
  readonly #processor: Processor;
  readonly #reader: Reader;
  readonly #tombstones: TombstoneWatch;
  readonly #merge: OldestFirst | undefined;
  #partitions: AssignedPartition[] = [];
  #stop = new AbortController();
  /** The end offsets by partition, until they are reached. */
  #ends: readonly number[] | undefined;
  /** A record that waits for its codec. */
  #head: ConsumerRecord | undefined;
  #turn = 0;

  constructor(
    context: RuntimeContext,
    processors: Processors,
    source: GlobalSource,
    state: TaskState,
  ) {
    const { stage, topic, partitions } = source;
    this.source = source;
    this.state = state;
    this.#context = context;
    this.#processors = processors;
    this.#processor = processors.open({ stage, partition: 0 }, state, context.wake);
    this.#reader = new Reader(
      context,
      Array.from({ length: partitions }, (_, partition) => ({ topic, partition })),
    );
    this.#reader.onTopic = (_topic, count) => this.#read(count);
    this.#tombstones = new TombstoneWatch(context, [source]);
    const { hasSeveralEncodings } = createKeyForm(stage.stores[0]!.keyCodec);
    this.#merge = hasSeveralEncodings ? new OldestFirst(this.#reader) : undefined;
    this.#load(partitions);
  }

  view(): TaskView {
    const inputs = this.#partitions.map((fetched) => ({
      topic: fetched.topic,
      partition: fetched.partition,
      lag: fetchLag([fetched]),
    }));
    const common = { stage: this.source.stage.name, partition: 0, state: this.state };
    return this.isLoaded
      ? { ...common, role: "active", inputs, restoreLag: 0 }
      : { ...common, role: "restoring", inputs: [], restoreLag: fetchLag(this.#partitions) };
  }

  /** Applies a slice of records, and returns whether there may be more. */
  step(hasRoom: boolean): boolean {
    const processor = this.#processor;
    this.#reader.throwFailure();
    const { clock } = this.#context.cluster.platform;
    const untilMs = clock.monotonicMs() + SLICE_MS;
    processor.run();
    for (let count = 0; hasRoom && count < SLICE_RECORDS && processor.isReady; count++) {
      this.#head ??= this.#next();
      if (this.#head === undefined || processor.timeOf(this.#head) === undefined) break;
      processor.process(this.#head);
      this.#head = undefined;
      if (clock.monotonicMs() >= untilMs) break;
    }
    this.#turn++;
    if (!processor.isSettled) return processor.hasWork;
    const hasMoved = this.#commit();
    // The table is not loaded until the keys of its stored rows are indexed.
    if (processor.hasWork) return true;
    const ends = this.#ends;
    const isAtEnds =
      ends !== undefined &&
      this.#partitions.every(
        (fetched) => this.#positionOf(fetched) >= (ends[fetched.partition] ?? 0),
      );
    if (this.#partitions.some(isOutOfRange) || (isAtEnds && this.#tombstones.mustReadAgain())) {
      this.#reload();
    } else if (isAtEnds) {
      this.#ends = undefined;
      this.isLoaded = true;
      this.state.markCaughtUp();
    }
    return hasMoved;
  }

  #next(): ConsumerRecord | undefined {
    const partitions = this.#partitions;
    if (this.#merge !== undefined) {
      const ends = this.isLoaded ? [] : this.#ends;
      return ends && this.#merge.next(partitions, ends);
    }
    for (let left = partitions.length; left > 0; left--, this.#turn++) {
      const record = this.#reader.next(partitions[this.#turn % partitions.length]!);
      if (record !== undefined) return record;
    }
    return undefined;
  }

  #positionOf({ partition, position }: AssignedPartition): number {
    if (this.#head?.partition === partition) return this.#head.offset;
    return this.#merge?.waitingOffset(partition) ?? position;
  }

  #commit(): boolean {
    const { store } = this.source;
    const committed = this.state.committed(store);
    const moved = this.#partitions.filter(
      (fetched) => this.#positionOf(fetched) > (committed.offset(fetched.partition) ?? 0),
    );
    if (moved.length === 0 && !this.state.hasChanges) return false;
    // Every instance sees a bad record at every load, so the record is counted and logged, but gets no dead
    // letter.
    this.#processor.flush();
    this.state.takeChanges(() => undefined);
    this.state.commit(
      moved.map((fetched) => ({
        store,
        partition: fetched.partition,
        offset: this.#positionOf(fetched),
      })),
    );
    return true;
  }

  #read(count: number): void {
    const { topic, store } = this.source;
    for (let partition = this.#partitions.length; partition < count; partition++) {
      this.#partitions.push(
        this.#reader.open({ topic, partition }, this.state.committed(store).offset(partition)),
      );
    }
  }

  #load(count: number): void {
    this.#tombstones.begin();
    this.#read(count);
    inBackground(this.#context, this.#stop.signal, this.#listEnds(this.#stop.signal));
  }

  #reload(): void {
    const { topic, store } = this.source;
    const count = this.#partitions.length;
    this.#context.cluster.logger.warn(
      "a global table is loaded again, because it may have missed tombstones",
      { topic },
    );
    this.#stop.abort();
    this.#stop = new AbortController();
    this.#reader.remove(this.#partitions);
    this.#partitions = [];
    this.#merge?.clear();
    this.#head = undefined;
    this.#ends = undefined;
    this.isLoaded = false;
    this.state.clear(store);
    this.#load(count);
  }

  async #listEnds(signal: AbortSignal): Promise<never> {
    const { cluster, wake } = this.#context;
    for (;;) {
      const partitions = [...this.#partitions];
      const endOf = await retry(this.#context, "listing offsets", signal, () =>
        highWatermarks(cluster, partitions, signal),
      );
      this.#ends ??= partitions.map(endOf);
      wake();
      await pause(cluster, CAUGHT_UP_EVERY_MS, signal);
    }
  }

  async close(): Promise<void> {
    this.isLoaded = false;
    this.#stop.abort();
    this.#processors.close(this.#processor);
    await Promise.all([this.#reader.close(), this.state.close()]);
  }
}
