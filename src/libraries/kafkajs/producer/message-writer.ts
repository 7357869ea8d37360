import { KafkaError } from "../../client/errors/errors.ts";
import type { SetRecord } from "../../client/producer/batches/record-set.ts";
import type { ProducerEngine } from "../../client/producer/engine/engine.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { KafkaJSProtocolError } from "../errors/errors.ts";
import { protocolError } from "../errors/translate.ts";
import { CallResult, type FailedPartition } from "./call-result.ts";
import { PendingCalls } from "./pending-calls.ts";
import type { QueueSizes } from "./queue-sizes.ts";
import type { Partitioned, SendCall, TopicRecords } from "./send-call.ts";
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

/**
 * Runs the partitioner, and gives the records of each call to an engine. An engine keeps the order of its records. This
 * class keeps the order of the calls to a topic before that: while one waits for metadata, and if calls use different
 * engines because their `acks` differ, or different partitions because the topic was re-created.
 */
export class MessageWriter {
  readonly #partitions: TopicPartitions;
  readonly #partitioner: (args: PartitionerArgs) => unknown;
  readonly #topics = new Map<string, TopicCalls>();
  readonly #queues: QueueSizes;

  constructor(
    partitions: TopicPartitions,
    partitioner: (args: PartitionerArgs) => number,
    queues: QueueSizes,
  ) {
    this.#queues = queues;
    this.#partitions = partitions;
    this.#partitioner = partitioner;
  }

  /** Throws or rejects with errors of the partitioner, of kafkajs and of Moldau's client. */
  write(call: SendCall, engine: Engine): Promise<RecordMetadata[]> {
    if (call.topics.every(({ topic }) => this.#isReady(topic, engine))) {
      const partitioned = this.#partition(call);
      if (partitioned.every(isComplete)) return this.#hand(call, partitioned, engine);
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
        const outdated = partitioned.find((one) => !isComplete(one) && !refreshed.has(one.topic));
        if (outdated === undefined) {
          this.#refuseMissing(partitioned);
          // Without `await`, because the turn ends when the engine has the records.
          return this.#hand(call, partitioned, engine);
        }
        refreshed.add(outdated.topic);
        await this.#partitions.refresh(outdated.topic);
      }
    } finally {
      // A call that fails early must not let later calls overtake the earlier ones.
      void earlier.then(() => {
        for (const calls of topics) if (calls.turn === turn) calls.turn = undefined;
        passOn();
      });
    }
  }

  #partition(call: SendCall): Partitioned[] {
    return call.topics.map((records) => this.#partitionTopic(records));
  }

  /** kafkajs drops a message for a missing partition and resolves the call, so the program never learns of the loss. */
  #refuseMissing(topics: readonly Partitioned[]): void {
    const { topic, missing } = topics.find((one) => !isComplete(one)) ?? {};
    if (topic === undefined) return;
    const last = this.#partitions.known(topic)!.length - 1;
    const message = `Topic "${topic}" has no partition ${missing}; its last partition is ${last}`;
    const error = protocolError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, message);
    throw new KafkaJSProtocolError(error, { retriable: false });
  }

  #partitionTopic({ topic, messages, records }: TopicRecords): Partitioned {
    const partitionMetadata = this.#partitions.known(topic)!;
    const count = partitionMetadata.length;
    const partitioner = this.#partitioner;
    const partitions = new Map<number, SetRecord[]>();
    let missing: string | undefined;
    for (let index = 0; index < messages.length; index++) {
      const chosen = partitioner({ topic, partitionMetadata, message: messages[index]! });
      // kafkajs also takes "3" for partition 3.
      const isWhole = typeof chosen === "number" && Number.isInteger(chosen);
      const partition = isWhole ? chosen : Number.parseInt(String(chosen), 10);
      if (!(partition >= 0 && partition < count)) {
        missing ??= String(chosen);
        continue;
      }
      const list = partitions.get(partition);
      if (list === undefined) partitions.set(partition, [records[index]!]);
      else list.push(records[index]!);
    }
    return { topic, partitions, missing };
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
      this.#refuseMissing(partitioned);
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
    this.#queues.add(topics, settled);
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

function isComplete({ missing }: Partitioned): boolean {
  return missing === undefined;
}
