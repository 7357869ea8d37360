import { topicPartitionName } from "../../../../common/core/topic-partition.ts";
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { readRanges, type OffsetRange } from "../../consumer/read-ranges.ts";
import { isKafkaError } from "../../errors/errors.ts";
import { settingsOf } from "../../calls/topic-retention.ts";
import type { OpenEntry } from "./letter-scan.ts";

/** The keys of the letters of a source partition, each with its newest offset there. */
interface Keys extends OffsetRange {
  readonly newest: Map<string, number>;
}

/**
 * **A rerun does not put an old state over a newer one.** In a compacted topic, the newest record of a key is its state. A topic whose
 * settings the user may not read counts as not compacted, which is Kafka's default.
 */
export class SupersededLetters {
  readonly #cluster: Cluster;
  readonly #call: CallOptions;
  readonly #scan: () => AsyncIterable<readonly OpenEntry[]>;
  /** By source topic, and then by the name of the partition. */
  readonly #topics = new Map<string, ReadonlyMap<string, Keys>>();

  /** `scan` reads all letters. It is called once for each compacted source, so that only the keys of letters are kept in memory. */
  constructor(
    cluster: Cluster,
    call: CallOptions,
    scan: () => AsyncIterable<readonly OpenEntry[]>,
  ) {
    this.#cluster = cluster;
    this.#call = call;
    this.#scan = scan;
  }

  /** The entries without those whose key has a newer record. */
  async without(entries: readonly OpenEntry[]): Promise<OpenEntry[]> {
    for (const topic of new Set(entries.flatMap(({ letter }) => letter?.topic ?? [])))
      if (!this.#topics.has(topic)) this.#topics.set(topic, await this.#keysOf(topic));
    return entries.filter(({ record, letter }) => {
      const { topic = "", partition = -1, offset = Infinity } = letter ?? {};
      const keys = this.#topics.get(topic)?.get(topicPartitionName(topic, partition));
      return keys === undefined || (keys.newest.get(textOf(record.keyBytes)) ?? -1) <= offset;
    });
  }

  async #keysOf(topic: string): Promise<Map<string, Keys>> {
    const all = new Map<string, Keys>();
    const settings = await settingsOf(this.#cluster, topic, this.#call).catch((thrown: unknown) => {
      // A letter can outlast its source topic.
      if (!isKafkaError(thrown) || thrown.code !== "UNKNOWN_TOPIC_OR_PARTITION") throw thrown;
    });
    if (settings?.get("cleanup.policy")?.includes("compact") !== true) return all;
    for await (const entries of this.#scan()) {
      for (const { record, letter } of entries) {
        if (
          letter?.topic !== topic ||
          letter.partition === undefined ||
          letter.offset === undefined
        )
          continue;
        const { partition, offset } = letter;
        const name = topicPartitionName(topic, partition);
        const keys = all.get(name) ?? {
          topic,
          partition,
          next: offset,
          until: Infinity,
          newest: new Map(),
        };
        keys.next = Math.min(keys.next, offset);
        keys.newest.set(textOf(record.keyBytes), -1);
        all.set(name, keys);
      }
    }
    const options = { ...this.#call, ranges: [...all.values()] };
    for await (const records of readRanges(this.#cluster, topic, options, {
      onOutOfRange: "earliest",
    })) {
      for (const { partition, offset, keyBytes } of records) {
        const { newest } = all.get(topicPartitionName(topic, partition))!;
        const key = textOf(keyBytes);
        if (newest.has(key)) newest.set(key, offset);
      }
    }
    return all;
  }
}

function textOf(key: Buffer | null): string {
  return key?.toString("latin1") ?? "";
}
