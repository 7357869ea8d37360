import { fetchOffsets } from "../../../src/libraries/client/group/group-offsets.ts";
import {
  Kafka,
  logLevel,
  type Consumer,
  type ConsumerConfig,
  type ConsumerRunConfig,
} from "../../../src/libraries/kafkajs/index.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import { testBroker } from "../../../src/testing/index.ts";

export const TOPIC = "orders";
export const GROUP = "billing";

/** A test broker on virtual time with the topic {@link TOPIC}, and consumers of the drop-in for it. */
export async function startScene(partitions = 1) {
  const broker = await testBroker({ clock: "virtual", seed: 1 });
  const client = await broker.connect({ clientId: "observer" });
  const { clock } = client.cluster.platform;
  await broker.topic(TOPIC).create({ partitions });
  const consumers: Consumer[] = [];
  const warnings: string[] = [];

  const kafka = (clientId: string): Kafka =>
    new Kafka(
      {
        brokers: broker.bootstrap.split(","),
        clientId,
        // The defaults of `retry` depend on NODE_ENV.
        retry: { retries: 5, initialRetryTime: 300, multiplier: 2, maxRetryTime: 30_000 },
        logLevel: logLevel.WARN,
        logCreator: () => (entry) => void warnings.push(entry.log.message),
      },
      broker.platform(clientId),
    );

  /** A consumer whose client id is `c0`, `c1` and so on. */
  const consumer = (config: Partial<ConsumerConfig> = {}): Consumer => {
    const created = kafka(`c${consumers.length}`).consumer({ groupId: GROUP, ...config });
    consumers.push(created);
    return created;
  };

  return {
    broker,
    client,
    clock,
    warnings,
    kafka,
    consumer,
    /** Subscribes the consumer to the topic from its beginning, and runs it. */
    async run(running: Consumer, config: ConsumerRunConfig): Promise<void> {
      await running.subscribe({ topic: TOPIC, fromBeginning: true });
      await running.run(config);
    },
    /** Writes records to a partition. */
    async produce(count: number, partition = 0, topic = TOPIC): Promise<void> {
      const records = Array.from({ length: count }, () => ({ partition, value: "v" }));
      await broker.topic(topic).produce(...records);
    },
    /** The committed offset of each partition, -1 without one. */
    async committed(): Promise<number[]> {
      const { cluster } = client;
      const found = await fetchOffsets(
        cluster,
        { group: GROUP, partitions: null },
        cluster.deadline(),
      );
      return Array.from(
        { length: partitions },
        (_, partition) =>
          found.find((one) => one.topic === TOPIC && one.partition === partition)?.offset ?? -1,
      );
    },
    until: <T>(what: string, ask: () => T | Promise<T>) =>
      eventually(clock, what, ask, { withinMs: 900_000, everyMs: 200 }),
    /** Lets virtual time pass. */
    pass: (durationMs: number): Promise<void> => sleep(clock, durationMs),
    async [Symbol.asyncDispose](): Promise<void> {
      await Promise.all(consumers.map((one) => one.disconnect()));
      await broker.close();
    },
  };
}

/** Collects the names of these events of a consumer, in their order. */
export function watchEvents(consumer: Consumer, ...names: (keyof Consumer["events"])[]): string[] {
  const seen: string[] = [];
  for (const name of names) consumer.on(consumer.events[name], () => void seen.push(name));
  return seen;
}

/** Makes a handler of a function that may be synchronous. */
export function handler<Payload>(
  work: (payload: Payload) => unknown,
): (payload: Payload) => Promise<void> {
  return async (payload) => {
    await work(payload);
  };
}
