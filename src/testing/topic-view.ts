import { readRanges } from "../client/consumer/read-ranges.ts";
import { READ_LARGE_BATCHES, WRITE_LARGE_RECORDS } from "../client/options/topic-limits.ts";
import type { RecordOf } from "../client/reading/topic-selection.ts";
import type { Kafka } from "../client/kafka.ts";
import type { Named, TypeOf } from "../client/options/kind.ts";
import { settings, whole } from "../client/options/kinds.ts";
import { declareOptions } from "../client/options/options.ts";
import type {
  RecordFor,
  RecordMetadata,
  TopicLike,
} from "../client/producer/records/producer-record.ts";
import { configWithAlias } from "../client/topics/config-alias.ts";
import { pushAll } from "../core/lists.ts";

const MARKERS_WAIT_MS = 100;

/** Runs a function with a client that faults do not affect, while time passes. */
export type Observer = <T>(look: (kafka: Kafka) => Promise<T>) => Promise<T>;

export const createOptions = declareOptions({
  /** The number of partitions. Default: that of the declared topic, or else the broker's default. */
  partitions: whole({ min: 1 }),
  /** Settings by Kafka's names, such as `cleanup.policy`. */
  config: settings(),
  /** @deprecated Use `config`. This name has the same effect. */
  configs: settings(),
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
        config: { ...config, ...configWithAlias(given) },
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
