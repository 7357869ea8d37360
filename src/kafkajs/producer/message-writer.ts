import { KafkaError } from "../../client/errors.ts";
import type { SetRecord } from "../../client/producer/batches/record-set.ts";
import type { ProducerEngine } from "../../client/producer/engine/engine.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { KafkaJSProtocolError } from "../errors/errors.ts";
import { protocolError } from "../errors/translate.ts";
import { CallResult, type FailedPartition } from "./call-result.ts";
import { PendingCalls } from "./pending-calls.ts";
import type { SendCall, TopicRecords } from "./send-call.ts";
import type { TopicPartitions } from "./topic-partitions.ts";
import type { PartitionerArgs, RecordMetadata } from "./types.ts";

export type Engine = Pick<ProducerEngine, "addSets">;

/** The calls that write to one topic. */
interface TopicCalls {
  /** Resolves when the last call that has to wait has given its records to an engine, or has failed. */
  turn: Promise<void> | undefined;
  /** The engine that has the records of `writing`. */
  engine: Engine | undefined;
  /** The number of partitions for which the last call of `writing` was partitioned. */
  partitionCount: number;
  readonly writing: PendingCalls;
  /** Resolves when the calls that `writing` has now are settled. */
  settled: Promise<void>;
}

/** The records of a call for one topic, by partition. */
interface Partitioned {
  readonly topic: string;
  readonly partitions: ReadonlyMap<number, SetRecord[]>;
}

/** A partitioner has chosen a partition that the cached metadata does not have. */
interface MissingPartition {
  readonly topic: string;
  readonly chosen: unknown;
  readonly count: number;
}

/**
 * Runs the partitioner, and gives the records of each call to an engine. An engine keeps the order of its records. This
 * class keeps the order of the calls to a topic before that: while one waits for metadata, and if calls use different
 * engines because their `acks` differ, or different partitions because the topic was re-created.
 */
export class MessageWriter {
  readonly #partitions: TopicPartitions;
  readonly #partitioner: (args: PartitionerArgs) => unknown;
  readonly #topics = new Map<string, TopicCalls>();

  constructor(partitions: TopicPartitions, partitioner: (args: PartitionerArgs) => number) {
    this.#partitions = partitions;
    this.#partitioner = partitioner;
  }

  /** Throws or rejects with errors of the partitioner, of kafkajs and of Moldau's client. */
  write(call: SendCall, engine: Engine): Promise<RecordMetadata[]> {
    if (call.topics.every(({ topic }) => this.#isReady(topic, engine))) {
      const partitioned = this.#partition(call);
      if (Array.isArray(partitioned)) return this.#hand(call, partitioned, engine);
    }
    return this.#writeInTurn(call, engine);
  }

  #isReady(topic: string, engine: Engine): boolean {
    const isKnown = this.#partitions.known(topic) !== undefined;
    return isKnown && this.#callsOf(topic).turn === undefined && this.#isFree(topic, engine);
  }

  /** Whether a call to a known topic cannot overtake the calls that are being written. */
  #isFree(topic: string, engine: Engine): boolean {
    const calls = this.#callsOf(topic);
    const hasShrunk = this.#partitions.known(topic)!.length < calls.partitionCount;
    return calls.writing.isIdle || (calls.engine === engine && !hasShrunk);
  }

  #callsOf(topic: string): TopicCalls {
    let calls = this.#topics.get(topic);
    if (calls === undefined) {
      calls = {
        turn: undefined,
        engine: undefined,
        partitionCount: 0,
        writing: new PendingCalls(),
        settled: Promise.resolve(),
      };
      this.#topics.set(topic, calls);
    }
    return calls;
  }

  async #writeInTurn(call: SendCall, engine: Engine): Promise<RecordMetadata[]> {
    const names = call.topics.map(({ topic }) => topic);
    const topics = names.map((topic) => this.#callsOf(topic));
    const earlier = Promise.all(topics.flatMap(({ turn }) => turn ?? []));
    const { promise: turn, resolve: passOn } = Promise.withResolvers<void>();
    for (const calls of topics) calls.turn = turn;
    try {
      // Loading starts before the turn, so that calls to a missing topic use up their retries at the same time.
      await Promise.all(names.map((topic) => this.#partitions.load(topic)));
      await earlier;
      const refreshed = new Set<string>();
      for (;;) {
        // Any wait may have removed a topic from the cache.
        const unknown = names.find((topic) => this.#partitions.known(topic) === undefined);
        if (unknown !== undefined) {
          await this.#partitions.load(unknown);
          continue;
        }
        const busy = names.find((topic) => !this.#isFree(topic, engine));
        if (busy !== undefined) {
          await this.#callsOf(busy).writing.idle();
          continue;
        }
        const partitioned = this.#partition(call);
        // Without `await`, because the turn ends when the engine has the records.
        if (Array.isArray(partitioned)) return this.#hand(call, partitioned, engine);
        if (refreshed.has(partitioned.topic)) throw noSuchPartition(partitioned);
        refreshed.add(partitioned.topic);
        await this.#partitions.refresh(partitioned.topic);
      }
    } finally {
      // A call that fails early must not let later calls overtake the earlier ones.
      void earlier.then(() => {
        for (const calls of topics) if (calls.turn === turn) calls.turn = undefined;
        passOn();
      });
    }
  }

  #partition(call: SendCall): Partitioned[] | MissingPartition {
    const all: Partitioned[] = [];
    for (const records of call.topics) {
      const partitioned = this.#partitionTopic(records);
      if ("chosen" in partitioned) return partitioned;
      all.push(partitioned);
    }
    return all;
  }

  #partitionTopic({ topic, messages, records }: TopicRecords): Partitioned | MissingPartition {
    const partitionMetadata = this.#partitions.known(topic)!;
    const count = partitionMetadata.length;
    const partitioner = this.#partitioner;
    const partitions = new Map<number, SetRecord[]>();
    for (let index = 0; index < messages.length; index++) {
      const chosen = partitioner({ topic, partitionMetadata, message: messages[index]! });
      // kafkajs also takes "3" for partition 3.
      const partition = typeof chosen === "string" && chosen !== "" ? Number(chosen) : chosen;
      const exists = typeof partition === "number" && Number.isInteger(partition);
      if (!exists || partition < 0 || partition >= count) return { topic, chosen, count };
      const list = partitions.get(partition);
      if (list === undefined) partitions.set(partition, [records[index]!]);
      else list.push(records[index]!);
    }
    return { topic, partitions };
  }

  #hand(call: SendCall, topics: readonly Partitioned[], engine: Engine): Promise<RecordMetadata[]> {
    const result = addSets(call, topics, engine);
    const earlier = topics.map(({ topic }) => this.#callsOf(topic).settled);
    const written = result.promise.catch(async (thrown: unknown) => {
      if (!result.failures.every((failure) => this.#isGone(failure))) throw thrown;
      await Promise.all(earlier);
      const rest = failedPartOf(call, topics, result.failures);
      if (rest.topics.some(({ topic }) => this.#partitions.known(topic) === undefined))
        throw thrown;
      const partitioned = this.#partition(rest);
      if (!Array.isArray(partitioned)) throw noSuchPartition(partitioned);
      return firstOfEachPartition([
        ...result.written,
        ...(await addSets(rest, partitioned, engine).promise),
      ]);
    });
    const settled = written.then(ignore, ignore);
    for (const { topic } of topics) {
      const calls = this.#callsOf(topic);
      calls.engine = engine;
      calls.partitionCount = this.#partitions.known(topic)!.length;
      calls.writing.add(written);
      calls.settled = calls.settled.then(() => settled);
    }
    return written;
  }

  /** Whether the topic was re-created without this partition. Its messages are then partitioned again, as in kafkajs. */
  #isGone({ topic, partition, error }: FailedPartition): boolean {
    const isUnknown = error instanceof KafkaError && error.code === "UNKNOWN_TOPIC_OR_PARTITION";
    return isUnknown && partition >= (this.#partitions.known(topic)?.length ?? Infinity);
  }
}

function ignore(): void {
  // The caller of `write` gets the result.
}

function addSets(
  { settings }: SendCall,
  topics: readonly Partitioned[],
  engine: Engine,
): CallResult {
  const result = new CallResult(topics.reduce((sum, { partitions }) => sum + partitions.size, 0));
  for (const { topic, partitions } of topics) {
    const sets = [...partitions]
      .sort(([one], [other]) => one - other)
      .map(([partition, records]) => {
        return { partition, records, settings, delivery: result.deliveryFor(topic, partition) };
      });
    engine.addSets(topic, sets);
  }
  return result;
}

/** The call with only the messages of the partitions that have failed. */
function failedPartOf(
  call: SendCall,
  partitioned: readonly Partitioned[],
  failures: readonly FailedPartition[],
): SendCall {
  const byTopic = new Map(partitioned.map(({ topic, partitions }) => [topic, partitions]));
  const failed = new Set(
    failures.flatMap(({ topic, partition }) => byTopic.get(topic)?.get(partition) ?? []),
  );
  const topics = call.topics.map(({ topic, messages, records }) => ({
    topic,
    messages: messages.filter((_, index) => failed.has(records[index]!)),
    records: records.filter((record) => failed.has(record)),
  }));
  return { ...call, topics: topics.filter(({ records }) => records.length > 0) };
}

function firstOfEachPartition(results: readonly RecordMetadata[]): RecordMetadata[] {
  const groups = Map.groupBy(results, ({ topicName, partition }) => `${topicName}-${partition}`);
  return [...groups.values()].map((group) => group[0]!);
}

function noSuchPartition({ topic, chosen, count }: MissingPartition): Error {
  const message = `Topic "${topic}" has no partition ${String(chosen)}; its last partition is ${count - 1}`;
  const error = protocolError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, message);
  return new KafkaJSProtocolError(error, { retriable: false });
}
