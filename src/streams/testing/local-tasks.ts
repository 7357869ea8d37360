import { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import { assert } from "../../core/assert.ts";
import { MoldauError } from "../../core/errors.ts";
import { smallest } from "../../core/lists.ts";
import type { Clock } from "../../platform/clock.ts";
import { BatchBuilder } from "../../records/build.ts";
import { RecordBatchView } from "../../records/record-batch.ts";
import { memoryTaskState } from "../state/memory-task-state.ts";
import type { ChangelogRecord, TaskState } from "../state/state.ts";
import type { DroppedRecord, Output, ProcessorHost, TimeBounds } from "../task/contract.ts";
import { TaskProcessor } from "../task/processor.ts";
import type { Plan, StagePlan } from "../topology/plan.ts";

/** A program that writes to its own source may never come to rest. */
const COMMITS_MAX = 100_000;

interface LocalTask {
  readonly stage: StagePlan;
  readonly state: TaskState;
  readonly processor: TaskProcessor;
  /** Its compacted changelogs. */
  readonly changes: Map<string, readonly [store: string, record: ChangelogRecord]>;
}

/** An output as a consumer would get it from partition 0. */
export function recordOf(output: Output, offset: number): ConsumerRecord {
  const batch = new BatchBuilder({ initialBytes: 256 });
  batch.appendAt(0, output.timestamp, output.key, output.value, output.headers);
  const cursor = new RecordBatchView(batch.finish()).cursor();
  cursor.next();
  const { topic, timestamp: baseTimestamp } = output;
  return new ConsumerRecord(
    {
      topic,
      partition: 0,
      bytes: cursor.bytes,
      baseOffset: offset,
      baseTimestamp,
      timestampType: "CreateTime",
      leaderEpoch: 0,
    },
    cursor,
  );
}

/** One task for each stage of a plan, connected in memory. */
export class LocalTasks {
  readonly dropped: DroppedRecord[] = [];
  /** What the program has written to its sinks and dead letter topics. */
  readonly written: ReadonlyMap<string, ConsumerRecord[]>;
  readonly #plan: Plan;
  readonly #host: ProcessorHost;
  readonly #offsets = new Map<string, number>();
  readonly #bounds = new Map<string, TimeBounds>();
  #tasks: readonly LocalTask[];
  #waiting: PromiseWithResolvers<void> | undefined;

  constructor(plan: Plan, clock: Clock) {
    this.#plan = plan;
    this.#host = {
      clock,
      wake: () => this.#waiting?.resolve(),
      registryOutage: (error) => this.#waiting?.reject(error),
      dropped: ({ source: at, ...rest }) => {
        this.dropped.push({
          ...rest,
          source: at && { topic: at.topic, partition: at.partition, offset: at.offset },
        });
      },
    };
    this.written = new Map(
      [...plan.sinks.map(({ name }) => name), ...plan.deadLetterTopics].map((name) => [name, []]),
    );
    this.#tasks = [...plan.globals, ...plan.stages].map((stage) => this.#open(stage, new Map()));
  }

  get nextWallMs(): number {
    return smallest(this.#tasks.map(({ processor }) => processor.nextWallMs));
  }

  stateOf(stage: string): TaskState {
    const task = this.#tasks.find((one) => one.stage.name === stage);
    assert(task !== undefined, "each stage has a task");
    return task.state;
  }

  /** Gives the output the next offset of its topic. */
  append(output: Output): ConsumerRecord {
    const offset = this.#offsets.get(output.topic) ?? 0;
    this.#offsets.set(output.topic, offset + 1);
    return recordOf(output, offset);
  }

  async timeOf(record: ConsumerRecord): Promise<number> {
    const processor = this.#readersOf(record.topic).at(-1);
    assert(processor !== undefined, "a source has a task");
    for (;;) {
      const time = processor.timeOf(record);
      if (time !== undefined) return time;
      await this.#woken();
    }
  }

  async deliver(record: ConsumerRecord): Promise<void> {
    for (const processor of this.#readersOf(record.topic)) {
      processor.process(record);
      await this.#finish(processor);
    }
  }

  setTime(topic: string, bounds: TimeBounds): void {
    this.#bounds.set(topic, bounds);
    for (const processor of this.#readersOf(topic)) processor.setTime(topic, bounds);
  }

  /** Commits until no task has anything more to tell another. */
  async settle(): Promise<void> {
    for (let commits = 0; commits < COMMITS_MAX; commits++) {
      let hasNews = false;
      for (const task of this.#tasks) if (await this.#commit(task)) hasNews = true;
      if (!hasNews) return;
    }
    throw new MoldauError(`the program still feeds itself after ${COMMITS_MAX} commits`, {
      code: "INVALID_TOPOLOGY",
      remedy: "Check the steps that write to a topic which the program also reads.",
    });
  }

  /** Builds all tasks again from their changelogs. */
  restart(): void {
    for (const { processor } of this.#tasks) processor.close();
    this.#tasks = this.#tasks.map(({ stage, changes }) => this.#open(stage, changes));
    for (const [topic, bounds] of this.#bounds) this.setTime(topic, bounds);
  }

  #open(stage: StagePlan, changes: LocalTask["changes"]): LocalTask {
    const state = memoryTaskState(stage.stores.map(({ name, slotBytes }) => ({ name, slotBytes })));
    for (const [store, record] of changes.values()) state.restore(store, record);
    const globalState = (name: string) => this.stateOf(name);
    const processor = new TaskProcessor({
      plan: this.#plan,
      stage,
      partition: 0,
      state,
      globalState,
      host: this.#host,
    });
    return { stage, state, processor, changes };
  }

  async #commit({ stage, state, processor, changes }: LocalTask): Promise<boolean> {
    processor.run();
    await this.#finish(processor);
    const outputs = [...processor.flush()];
    state.takeChanges((store, record) => {
      const row = `${store} ${record.key.toString("latin1")}`;
      if (record.value === null) changes.delete(row);
      else changes.set(row, [store, record]);
    });
    state.commit([]);
    const times = stage.repartitions.map((topic) => [topic, processor.sentTime(topic)] as const);
    let hasNews = outputs.some(({ topic }) => this.#readersOf(topic).length > 0);
    for (const [topic, next] of times) {
      const { limit, reached } = this.#bounds.get(topic) ?? { limit: Infinity, reached: -1 };
      hasNews ||= limit !== next.limit || reached !== next.reached;
      this.setTime(topic, { limit: Math.min(limit, next.limit), reached, drained: -1 });
    }
    for (const output of outputs) {
      const record = this.append(output);
      this.written.get(output.topic)?.push(record);
      await this.deliver(record);
    }
    for (const [topic, next] of times) this.setTime(topic, next);
    return hasNews;
  }

  async #finish(processor: TaskProcessor): Promise<void> {
    while (processor.hasWork || !processor.isSettled) {
      if (!processor.hasWork) await this.#woken();
      processor.run();
    }
  }

  #woken(): Promise<void> {
    this.#waiting = Promise.withResolvers();
    return this.#waiting.promise;
  }

  #readersOf(topic: string): TaskProcessor[] {
    return this.#tasks
      .filter(({ stage }) => stage.inputs.some((input) => input.topic === topic))
      .map(({ processor }) => processor);
  }
}
