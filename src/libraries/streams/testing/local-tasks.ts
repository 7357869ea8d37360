import { partitionOfKey } from "../../client/producer/batches/partitioner.ts";
import { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { smallest } from "../../../common/core/lists.ts";
import { murmur2OfText } from "../../../common/core/murmur2.ts";
import { nameOfPartition, type TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { BatchBuilder } from "../../../common/records/build.ts";
import { RecordBatchView } from "../../../common/records/record-batch.ts";
import { inputsOfTask } from "../runtime/layout.ts";
import { byPartition } from "../runtime/reading/partition-map.ts";
import { ProgramTimes } from "../runtime/time/program-times.ts";
import type { TaskState } from "../state/state.ts";
import type { DroppedRecord, Output, ProcessorHost } from "../task/contract.ts";
import type { Plan, StagePlan } from "../topology/plan.ts";
import { LocalInput, LocalTask } from "./local-task.ts";

/** A program that writes to its own source may never finish. */
const COMMITS_MAX = 100_000;

interface LocalCluster {
  readonly clock: Clock;
  readonly partitionsOf: (topic: string) => number;
  /** Decides how unevenly the tasks work through a backlog. */
  readonly seed: number;
  readonly limitsClock?: ProcessorHost["limitsClock"];
}

/** An output as a consumer would get it. */
export function toConsumerRecord(output: Output, offset: number, partition = 0): ConsumerRecord {
  const batch = new BatchBuilder({ initialBytes: 256 });
  batch.appendAt(0, output.timestamp, output.key, output.value, output.headers);
  const cursor = new RecordBatchView(batch.finish()).cursor();
  cursor.next();
  const { topic, timestamp: baseTimestamp } = output;
  return new ConsumerRecord(
    {
      topic,
      partition,
      bytes: cursor.bytes,
      baseOffset: offset,
      baseTimestamp,
      timestampType: "CreateTime",
      leaderEpoch: 0,
    },
    cursor,
  );
}

/** All tasks of a plan, connected in memory. */
export class LocalTasks {
  readonly dropped: DroppedRecord[] = [];
  /** The records that the program has written to its sinks and dead letter topics. */
  readonly written: ReadonlyMap<string, ConsumerRecord[]>;
  readonly #plan: Plan;
  readonly #cluster: LocalCluster;
  readonly #host: ProcessorHost;
  readonly #ends = new Map<string, number>();
  /** The inputs that read each partition. A global table and a stage may read the same topic. */
  readonly #readers = new Map<string, LocalInput[]>();
  readonly #times: ProgramTimes;
  #globals: readonly LocalTask[];
  #tasks: readonly LocalTask[];
  #reached = -1;
  #draws = 0;
  #earlyBeforeRestart = 0;
  #waiting: PromiseWithResolvers<void> | undefined;

  constructor(plan: Plan, cluster: LocalCluster) {
    this.#plan = plan;
    this.#cluster = cluster;
    this.#host = {
      clock: cluster.clock,
      limitsClock: cluster.limitsClock,
      partitionsOf: cluster.partitionsOf,
      keyPlacements: new Map(),
      globalTimes: (name) =>
        this.#globals.find(({ parts }) => parts.stage.name === name)?.processor.tableTimes,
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
    this.#globals = plan.globals.map((stage) =>
      this.#open(stage, 0, this.#inputsByTask(stage).flat()),
    );
    this.#tasks = plan.stages.flatMap((stage) =>
      this.#inputsByTask(stage).map((inputs, partition) => this.#open(stage, partition, inputs)),
    );
    const tasks = this.#tasks.map(({ parts: { stage, inputs } }) => ({
      stage,
      inputs: inputs.map(({ spec }) => spec),
    }));
    this.#times = new ProgramTimes({ tasks, repartitions: plan.repartitions });
  }

  get nextWallMs(): number {
    return smallest(this.#tasks.map(({ processor }) => processor.nextWallMs));
  }

  get earlyLookups(): number {
    return this.#tasks
      .flatMap(({ processor }) => [...processor.counters.values()])
      .reduce((sum, { early = 0 }) => sum + early, this.#earlyBeforeRestart);
  }

  /** The state of each task of a stage. */
  statesOf(stage: string): TaskState[] {
    const tasks = [...this.#globals, ...this.#tasks].filter(
      ({ parts }) => parts.stage.name === stage,
    );
    return tasks.map(({ state }) => state);
  }

  append(output: Output, partition = this.#choosePartition(output)): ConsumerRecord {
    const record = toConsumerRecord(
      output,
      this.#endOffset({ topic: output.topic, partition }),
      partition,
    );
    this.#ends.set(nameOfPartition(record), record.offset + 1);
    for (const { unread } of this.#readers.get(nameOfPartition(record)) ?? [])
      unread.set(record.offset, record);
    return record;
  }

  /** The event time of a record for a source. */
  timeOf(output: Output): Promise<number> {
    const record = toConsumerRecord(output, 0);
    const input = this.#readers.get(nameOfPartition(record))!.at(-1)!;
    return [...this.#globals, ...this.#tasks]
      .find(({ parts }) => parts.inputs.includes(input))!
      .timeOf(record);
  }

  /** Advances the time of all sources, once their task has no unread records. */
  reach(time: number): void {
    this.#reached = time;
    for (const task of this.#tasks) task.idleTime = time;
  }

  /** Commits until no task has any work. With `"uneven"`, some tasks are far ahead of others. */
  async settle(pace?: "uneven"): Promise<void> {
    const inputs = this.#tasks.flatMap(({ parts }) => parts.inputs);
    const inputAt = byPartition(inputs);
    for (let commits = 0; commits < COMMITS_MAX; commits++) {
      for (const task of this.#globals) await task.turn(Infinity);
      let hasWorked = false;
      for (const task of this.#tasks) {
        const outputs = await task.turn(
          pace === "uneven" ? this.#recordsForTurn(task.lag) : Infinity,
        );
        hasWorked ||= outputs !== undefined;
        for (const output of outputs ?? []) {
          const record = this.append(output);
          this.written.get(output.topic)?.push(record);
        }
      }
      if (!hasWorked) return;
      const ends = new Map(this.#ends);
      this.#times.inform(
        inputs,
        (where) => inputAt(where)?.committed,
        (where) => ends.get(nameOfPartition(where)) ?? 0,
      );
    }
    throw new MoldauError(`the program still feeds itself after ${COMMITS_MAX} commits`, {
      code: "INVALID_TOPOLOGY",
      remedy: "Check the steps that write to a topic which the program also reads.",
    });
  }

  /** Rebuilds all tasks from their changelogs. */
  restart(): void {
    this.#earlyBeforeRestart = this.earlyLookups;
    const reopen = ({ processor, parts }: LocalTask): LocalTask => {
      processor.close();
      return new LocalTask(parts);
    };
    this.#globals = this.#globals.map(reopen);
    this.#tasks = this.#tasks.map(reopen);
    this.reach(this.#reached);
  }

  #inputsByTask(stage: StagePlan): LocalInput[][] {
    const program = { topicOf: String, partitionsOf: this.#cluster.partitionsOf };
    const tasks: LocalInput[][] = [];
    for (;;) {
      const specs = inputsOfTask(stage, tasks.length, program);
      if (specs.length === 0) return tasks;
      tasks.push(specs.map((spec) => new LocalInput(spec)));
    }
  }

  #open(stage: StagePlan, partition: number, inputs: readonly LocalInput[]): LocalTask {
    for (const input of inputs)
      this.#readers.set(nameOfPartition(input), [
        ...(this.#readers.get(nameOfPartition(input)) ?? []),
        input,
      ]);
    return new LocalTask({
      plan: this.#plan,
      stage,
      partition,
      inputs,
      changes: new Map(),
      host: this.#host,
      globalState: (name) => this.statesOf(name)[0]!,
      woken: () => (this.#waiting = Promise.withResolvers()).promise,
    });
  }

  #endOffset(partition: TopicPartition): number {
    return this.#ends.get(nameOfPartition(partition)) ?? 0;
  }

  #choosePartition({ topic, key }: Output): number {
    const count = this.#cluster.partitionsOf(topic);
    return key === null ? this.#randomBelow(count) : partitionOfKey(Buffer.from(key), count);
  }

  /** The number of records that a task processes in one turn. In half of its turns it is 0. */
  #recordsForTurn(lag: number): number {
    return this.#randomBelow(2) * (1 + this.#randomBelow(lag + 1));
  }

  #randomBelow(bound: number): number {
    return (murmur2OfText(`${this.#cluster.seed} ${this.#draws++}`) >>> 0) % bound;
  }
}
