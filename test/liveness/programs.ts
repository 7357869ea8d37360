/** The programs of a service. Each has its own client in each instance, and default options. */
import type { Platform } from "../../src/common/platform/platform.ts";
import type { ConsumeOptions } from "../../src/libraries/client/consumer/consumer-options.ts";
import { Kafka } from "../../src/libraries/client/kafka.ts";
import type { LogMethods } from "../../src/libraries/client/diagnostics/logger.ts";
import { topic } from "../../src/libraries/client/topics/topic.ts";
import { Kafka as DropIn, Partitioners } from "../../src/libraries/kafkajs/index.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { streams } from "../../src/libraries/streams/index.ts";
import { MemoryFolder } from "../../src/libraries/streams/state/memory-folder.ts";
import { BOOTSTRAP, BROKERS, type Site } from "./site.ts";

export const ROUND_MS = 2_000;
export const textTopic = (name: string) => topic(name, { key: "string", value: "string" });
/** Each round writes its number to each partition. */
export const input = textTopic("input");

/** What a program gets from its instance. */
export interface Surroundings {
  readonly site: Site;
  /** The name of the program as a group, and as the topic of its results. */
  readonly name: string;
  readonly instance: string;
  readonly platform: Platform;
  readonly logger: LogMethods;
  /** A producer has begun to send a record. */
  readonly began: (partition: number, round: number) => void;
  readonly finished: (partition: number, round: number) => void;
  readonly ended: (thrown: unknown) => void;
}

export interface Probe {
  /** The lag in the program's status, if it has one. */
  readonly lag?: () => number | undefined;
  /** The partitions of a program that commits all of them together. */
  readonly tasks?: () => number[];
}

export interface Program {
  /** A `group` finishes each record in any instance. Each instance of a `reader` or a `writer` has its own work. */
  readonly kind: "group" | "reader" | "writer";
  /** A record is finished when the observer has read its committed result. */
  readonly isTransactional?: true;
  readonly commitsOffsets?: true;
  start(around: Surroundings): Promise<Probe>;
  /** The brokers that the work on a partition needs besides its leader. */
  needs?(site: Site, name: string, partition: number): Promise<Needs>;
}

export interface Needs {
  /** The instance must reach these brokers. */
  readonly fromClient: readonly number[];
  /** These brokers must reach each other and the leader. */
  readonly together: readonly number[];
}

function connect({ platform, logger }: Surroundings, rack?: string): Promise<Kafka> {
  return Kafka.connect({ platform, bootstrap: BOOTSTRAP, logger, rack });
}

function dropIn({ platform, logger }: Surroundings): DropIn {
  const logCreator = () => (entry: { level: number; log: { message: string } }) => {
    if (entry.level <= 2) logger.warn(entry.log.message, entry.log);
  };
  return new DropIn({ brokers: BOOTSTRAP, logCreator }, platform);
}

async function consume(
  around: Surroundings,
  options: ConsumeOptions,
  rack?: string,
): Promise<Probe> {
  const consumer = (await connect(around, rack)).consume(input, options);
  consumer
    .forEach(({ partition, value }) => around.finished(partition, Number(value)))
    .then(around.ended, around.ended);
  return { lag: () => consumer.lag().current };
}

const member = (groupProtocol: "classic" | "consumer"): Program => ({
  kind: "group",
  commitsOffsets: true,
  start: (around) => consume(around, { group: around.name, groupProtocol }),
});

/** A program that gets an error logs it and sends the record again. */
function write(around: Surroundings, send: (partition: number) => Promise<unknown>): Probe {
  const { site, platform, logger } = around;
  const deliver = async (partition: number, round: number): Promise<void> => {
    around.began(partition, round);
    for (;;) {
      try {
        await send(partition);
        return around.finished(partition, round);
      } catch (thrown) {
        logger.warn("send has failed", { error: thrown });
        await sleep(platform.clock, ROUND_MS);
      }
    }
  };
  void (async () => {
    for (let round = 0; ; round++) {
      for (const partition of site.partitions) void deliver(partition, round);
      await sleep(platform.clock, ROUND_MS);
    }
  })();
  return {};
}

export const PROGRAMS = {
  producer: {
    kind: "writer",
    async start(around) {
      const producer = (await connect(around)).producer();
      return write(around, (partition) => producer.send(around.name, { value: "", partition }));
    },
  },
  consumer: { kind: "reader", start: (around) => consume(around, {}) },
  "consumer in a rack": {
    kind: "reader",
    start: (around) => consume(around, {}, `rack-${around.site.world.random.pick(BROKERS)}`),
  },
  "classic group": member("classic"),
  "consumer group": member("consumer"),
  "share group": {
    kind: "group",
    async start(around) {
      (await connect(around))
        .share(input, { group: around.name, from: "earliest" })
        .forEach(({ partition, value }) => around.finished(partition, Number(value)))
        .then(around.ended, around.ended);
      return {};
    },
    async needs(site, name, partition) {
      const { topicId } = await site.observer.cluster.topic(input.name);
      const key = `${name}:${topicId}:${partition}`;
      return { fromClient: [], together: [await site.coordinatorOf(key, "share")] };
    },
  },
  worker: {
    kind: "group",
    commitsOffsets: true,
    async start(around) {
      const worker = (await connect(around)).worker(input, { group: around.name }, (record) =>
        around.finished(record.partition, Number(record.value)),
      );
      worker.done.then(around.ended, around.ended);
      return { lag: () => worker.status().lag };
    },
  },
  "transactional worker": {
    kind: "group",
    isTransactional: true,
    async start(around) {
      const results = textTopic(around.name);
      const worker = (await connect(around)).worker(
        input,
        { group: around.name, transactional: true },
        ({ key, value, partition }, { send }) => send(results, { key, value, partition }),
      );
      worker.done.then(around.ended, around.ended);
      return { lag: () => worker.status().lag };
    },
    async needs(site, name, partition) {
      const own = await site.coordinatorOf(`${name}:${input.name}-${partition}`, "transaction");
      return { fromClient: [own], together: [own, await site.coordinatorOf(name, "group")] };
    },
  },
  "stream program": {
    kind: "group",
    isTransactional: true,
    async start(around) {
      const app = streams(around.name);
      const records = app.stream(input);
      records.count("counts");
      records.to(textTopic(around.name));
      const folder = new MemoryFolder(around.instance).open();
      const running = await app.start(await connect(around), { folder });
      running.ended.then(around.ended, around.ended);
      return {
        lag: () => running.status().figures.lag,
        tasks: () => running.status().tasks.map(({ partition }) => partition),
      };
    },
    // One transaction has the results and changelogs of all tasks of an instance.
    needs: () => Promise.resolve({ fromClient: BROKERS, together: BROKERS }),
  },
  "kafkajs producer": {
    kind: "writer",
    async start(around) {
      const producer = dropIn(around).producer({
        createPartitioner: Partitioners.DefaultPartitioner,
      });
      await producer.connect();
      return write(around, (partition) =>
        producer.send({ topic: around.name, messages: [{ value: "", partition }] }),
      );
    },
  },
  "kafkajs consumer": {
    kind: "group",
    commitsOffsets: true,
    async start(around) {
      const consumer = dropIn(around).consumer({ groupId: around.name });
      consumer.on(consumer.events.CRASH, ({ payload }) => {
        if (!payload.restart) around.ended(payload.error);
      });
      await consumer.connect();
      await consumer.subscribe({ topic: input.name, fromBeginning: true });
      await consumer.run({
        eachMessage: async ({ partition, message }) =>
          around.finished(partition, Number(String(message.value))),
      });
      return {};
    },
  },
} satisfies Record<string, Program>;

export type ProgramName = keyof typeof PROGRAMS;
export const ALL_PROGRAMS = Object.keys(PROGRAMS) as ProgramName[];
