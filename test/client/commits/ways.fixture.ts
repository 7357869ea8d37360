// The ways in which a program can consume and commit. Each commits only what it has processed.
import type { ClientPlatform } from "../../../src/libraries/client/cluster/cluster-options.ts";
import type { Consumer } from "../../../src/libraries/client/consumer/consumer.ts";
import { KafkaError } from "../../../src/libraries/client/errors/errors.ts";
import { Kafka } from "../../../src/libraries/client/kafka.ts";
import * as dropIn from "../../../src/libraries/kafkajs/index.ts";
import type { Timer } from "../../../src/common/platform/clock.ts";
import { GROUP, TOPIC } from "./coordinated-model.fixture.ts";

export const SESSION_MS = 6_000;
const HEARTBEAT_MS = 1_500;
const REBALANCE_MS = 5_000;
const METADATA_MS = 5_000;
const FETCH_WAIT_MS = 5_000;

/** One process of the program. */
export interface Instance {
  readonly name: string;
  readonly platform: ClientPlatform;
  readonly bootstrap: string[];
  readonly from: "earliest" | "latest";
  readonly groupProtocol: "classic" | "consumer";
  /** Processes records. It may take long, and may reject with {@link WorkFailure} if `mayFail` is not false. */
  readonly work: (records: readonly { value: unknown }[], mayFail?: boolean) => Promise<void>;
}

export class WorkFailure extends Error {}

/** Starts an instance, and resolves with the function that stops it. */
type Way = (instance: Instance) => Promise<() => Promise<void>>;

interface Native extends Instance {
  readonly kafka: Kafka;
  readonly consumer: Consumer<typeof TOPIC>;
  readonly later: Later;
}

/** Runs jobs in order, outside of the consumer's loop. */
type Later = (job: () => Promise<void>) => void;

function jobQueue(): Later {
  let tail = Promise.resolve();
  return (job) => void (tail = tail.then(job).catch(ignoreExpected));
}

function ignoreExpected(thrown: unknown): void {
  const kinds = [WorkFailure, KafkaError, dropIn.KafkaJSError];
  if (!kinds.some((kind) => thrown instanceof kind)) throw thrown;
}

function native(commit: "processed" | "manual", loop: (parts: Native) => Promise<void>): Way {
  return async (instance) => {
    const { platform, bootstrap, from, groupProtocol } = instance;
    const kafka = await Kafka.connect({
      platform,
      bootstrap,
      logger: "silent",
      pushMetrics: false,
    });
    const consumer = kafka.consume(TOPIC, {
      group: GROUP,
      from,
      commit,
      groupProtocol,
      fetchWaitMs: FETCH_WAIT_MS,
      rebalanceTimeoutMs: REBALANCE_MS,
      metadataMaxAgeMs: METADATA_MS,
      ...(groupProtocol === "classic" && {
        sessionTimeoutMs: SESSION_MS,
        heartbeatIntervalMs: HEARTBEAT_MS,
      }),
    });
    const parts = { ...instance, kafka, consumer, later: jobQueue() };
    void (async () => {
      while (!consumer.isClosed) await loop(parts).catch(ignoreExpected);
    })();
    return () => consumer.close().catch(ignoreExpected);
  };
}

interface DropIn extends Instance {
  readonly consumer: dropIn.Consumer;
  readonly producer: dropIn.Producer;
  readonly later: Later;
}

function throughDropIn(configOf: (parts: DropIn) => dropIn.ConsumerRunConfig): Way {
  return async (instance) => {
    const { platform, bootstrap: brokers, from, name } = instance;
    const kafka = new dropIn.Kafka({ brokers, logLevel: dropIn.logLevel.NOTHING }, platform);
    const producer = kafka.producer({ transactionalId: name, transactionTimeout: SESSION_MS });
    const consumer = kafka.consumer({
      groupId: GROUP,
      sessionTimeout: SESSION_MS,
      heartbeatInterval: HEARTBEAT_MS,
      rebalanceTimeout: REBALANCE_MS,
      metadataMaxAge: METADATA_MS,
    });
    await consumer.subscribe({ topic: TOPIC, fromBeginning: from === "earliest" });
    void consumer.run(configOf({ ...instance, consumer, producer, later: jobQueue() }));
    return () => consumer.disconnect();
  };
}

const after = (offset: string): string => String(Number(offset) + 1);

export const ways: Readonly<Record<string, Way>> = {
  "automatic commits of records": native("processed", ({ consumer, work }) =>
    consumer.forEach((record) => work([record])),
  ),
  "automatic commits of batches": native("processed", async ({ consumer, work }) => {
    for await (const batch of consumer.batches({ max: 20, withinMs: 2_000 })) await work(batch);
  }),
  "commits of records": native("manual", async ({ consumer, work }) => {
    for await (const record of consumer) {
      await work([record]);
      await consumer.commit(record);
    }
  }),
  "commits of a timer": native("manual", async ({ consumer, work, platform }) => {
    let timer: Timer | undefined;
    for await (const batch of consumer.batches({ max: 20, withinMs: 2_000 })) {
      timer?.cancel();
      await work(batch);
      // It fires while the next batch is being collected.
      timer = platform.clock.setTimer(500, () => void consumer.commit().catch(ignoreExpected));
    }
  }),
  "late commits of positions": native("manual", ({ consumer, work, later }) =>
    consumer.forEach((record) =>
      later(async () => {
        await work([record], false);
        const { topic, partition, offset } = record;
        await consumer.commit([{ topic, partition, offset: offset + 1 }]);
      }),
    ),
  ),
  transactions: native("manual", ({ kafka, consumer, work, name }) =>
    kafka.transaction(name, async (transaction) => {
      const records = [...(await consumer.poll(2_000)), ...(await consumer.poll(1_000))];
      if (records.length === 0) return;
      await work(records);
      await transaction.commitOffsets(consumer);
    }),
  ),
  "transactions in forEach": native("manual", ({ kafka, consumer, work, name }) =>
    consumer.forEach(async (record) => {
      await work([record]);
      await kafka.transaction(`${name}-${record.partition}`, (one) => one.commitOffsets(consumer));
    }),
  ),
  "eachMessage of the drop-in": throughDropIn(({ work }) => ({
    partitionsConsumedConcurrently: 2,
    eachMessage: ({ message }) => work([message]),
  })),
  "eachBatch of the drop-in": throughDropIn(({ work }) => ({
    eachBatch: ({ batch }) => work(batch.messages),
  })),
  "late commitOffsets of the drop-in": throughDropIn(({ consumer, work, later }) => ({
    autoCommit: false,
    eachMessage: async ({ topic, partition, message }) =>
      later(async () => {
        await work([message], false);
        await consumer.commitOffsets([{ topic, partition, offset: after(message.offset) }]);
      }),
  })),
  "sendOffsets of the drop-in": throughDropIn(({ producer, work }) => ({
    autoCommit: false,
    async eachBatch({ batch }) {
      await work(batch.messages);
      const partitions = [{ partition: batch.partition, offset: after(batch.lastOffset()) }];
      try {
        const transaction = await producer.transaction();
        await transaction.sendOffsets({
          consumerGroupId: GROUP,
          topics: [{ topic: TOPIC, partitions }],
        });
        await transaction.commit();
      } catch {
        await producer.disconnect();
        throw new WorkFailure();
      }
    },
  })),
  "resolveOffset of the drop-in": throughDropIn(({ work }) => ({
    autoCommitThreshold: 2,
    eachBatchAutoResolve: false,
    async eachBatch(payload) {
      // The rest of a batch must be delivered again.
      for (const message of payload.batch.messages.slice(0, 4)) {
        if (!payload.isRunning() || payload.isStale()) return;
        await work([message]);
        payload.resolveOffset(message.offset);
        await payload.commitOffsetsIfNecessary();
      }
    },
  })),
};
