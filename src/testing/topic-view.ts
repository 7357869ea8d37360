import { readRanges } from "../libraries/client/consumer/read-ranges.ts";
import {
  READ_LARGE_BATCHES,
  WRITE_LARGE_RECORDS,
} from "../libraries/client/options/topic-limits.ts";
import type { RecordOf } from "../libraries/client/reading/topic-selection.ts";
import type { Kafka } from "../libraries/client/kafka.ts";
import type { Named, TypeOf } from "../libraries/client/options/kind.ts";
import { settings, whole } from "../libraries/client/options/kinds.ts";
import { declareOptions } from "../libraries/client/options/options.ts";
import type {
  RecordFor,
  RecordMetadata,
  TopicLike,
  UntypedRecord,
} from "../libraries/client/producer/records/producer-record.ts";
import { headersToWrite, type HeaderValue } from "../libraries/client/topics/headers.ts";
import { pushAll } from "../common/core/lists.ts";
import { newUuid } from "../common/platform/uuid-v4.ts";

const MARKERS_WAIT_MS = 100;
/** The headers that the relay of an outbox adds. */
const ID_HEADER = "id";
const TOPIC_HEADER = "moldau.outbox.topic";

/** Runs a function with a client that faults do not affect, while time passes. */
export type Observer = <T>(look: (kafka: Kafka) => Promise<T>) => Promise<T>;

export const createOptions = declareOptions({
  /** The number of partitions. Default: that of the declared topic, or else the broker's default. */
  partitions: whole({ min: 1 }),
  /** Settings by Kafka's names, such as `cleanup.policy`. */
  config: settings(),
});

/** Options of {@link TopicView.create}, which override those of the declared topic. */
export interface CreateOptions extends TypeOf<typeof createOptions>, Named {}

/** A topic for assertions: creates it, writes to it and reads it, whatever faults affect the clients. */
export class TopicView<T extends TopicLike> {
  readonly #topic: T;
  readonly #observe: Observer;

  constructor(topic: T, observe: Observer) {
    this.#topic = topic;
    this.#observe = observe;
  }

  /** Creates the topic as declared, with other options if given. */
  async create(options?: CreateOptions): Promise<this> {
    const given = createOptions.read(options);
    const topic: TopicLike = this.#topic;
    const declared = typeof topic === "string" ? { name: topic } : topic;
    const { name, partitions, config } = { config: {}, partitions: undefined, ...declared };
    await this.#observe(({ admin }) =>
      admin.createTopic({
        name,
        partitions: given.partitions ?? partitions,
        config: { ...config, ...given.config },
      }),
    );
    return this;
  }

  /** Writes records in order. Resolves when all are written. */
  produce(...records: readonly RecordFor<T>[]): Promise<RecordMetadata[]> {
    return this.#observe(async (kafka) => {
      const producer = kafka.producer(WRITE_LARGE_RECORDS);
      try {
        return await producer.sendAll(this.#topic, records);
      } finally {
        await producer.close();
      }
    });
  }

  /**
   * Like {@link produce}, but each record gets the headers of an outbox's event, which `outbox.isNew` needs. A record keeps its own
   * header `id`, so two records with the same one are a repeated event.
   */
  async produceEvents(...records: readonly RecordFor<T>[]): Promise<RecordMetadata[]> {
    const topic: TopicLike = this.#topic;
    const sentTo = typeof topic === "string" ? topic : topic.name;
    const random = await this.#observe(({ cluster }) => Promise.resolve(cluster.platform.random));
    const events = records.map((record) => {
      const given = headersToWrite((record as UntypedRecord).headers);
      const headers = given.map(({ key, value }): [string, HeaderValue] => [
        Buffer.from(key).toString(),
        value,
      ]);
      if (!given.some(({ key }) => key === ID_HEADER)) headers.push([ID_HEADER, newUuid(random)]);
      headers.push([TOPIC_HEADER, sentTo]);
      return { ...record, headers } as unknown as RecordFor<T>;
    });
    return await this.produce(...events);
  }

  /** The committed records before any open transaction, as a consumer gets them. They are ordered by partition and offset, and decoded if the topic has codecs. */
  records(): Promise<readonly RecordOf<T>[]> {
    return this.#observe(async (kafka) => {
      await awaitMarkers(kafka);
      const found: RecordOf<T>[] = [];
      for await (const records of readRanges(kafka.cluster, this.#topic, {}, READ_LARGE_BATCHES))
        pushAll<unknown>(found, records);
      return found.sort(byPlace);
    });
  }
}

/** A commit is answered before its markers are written, and a test expects its records at once. A fault must not hold the test up. */
async function awaitMarkers({ admin, cluster }: Kafka): Promise<void> {
  const deadline = cluster.deadline({ timeoutMs: MARKERS_WAIT_MS });
  const states = ["PrepareCommit", "PrepareAbort"] as const;
  while (deadline.remainingMs() > 0) {
    const ending = await admin
      .listTransactions({ states, timeoutMs: MARKERS_WAIT_MS })
      .catch(() => []);
    if (ending.length === 0) return;
    await deadline.wait(1);
  }
}

interface Placed {
  readonly partition: number;
  readonly offset: number;
}

function byPlace(one: Placed, other: Placed): number {
  return one.partition - other.partition || one.offset - other.offset;
}
