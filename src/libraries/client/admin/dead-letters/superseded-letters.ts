import { topicPartitionName } from "../../../../common/core/topic-partition.ts";
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { readRanges, type OffsetRange } from "../../consumer/read-ranges.ts";
import { AuthorizationError, kafkaError } from "../../errors/errors.ts";
import { describeConfigs } from "../../calls/configs.ts";
import type { OpenEntry } from "./letter-scan.ts";

/** A letter can outlast its source topic. */
const NO_SUCH_TOPIC = ["UNKNOWN_TOPIC_OR_PARTITION", "INVALID_TOPIC_EXCEPTION"];

/** The keys of the letters of a source partition, each with its newest offset there. */
interface Keys extends OffsetRange {
  readonly newest: Map<string, number>;
}

/**
 * **A rerun does not put an old state over a newer one.** In a compacted topic, the newest record of a key is its state. The rerun
 * is refused if the settings of a source topic cannot be read.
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
    if (!(await isCompacted(this.#cluster, topic, this.#call))) return all;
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

async function isCompacted(cluster: Cluster, topic: string, call: CallOptions): Promise<boolean> {
  const [found] = await describeConfigs(cluster, [{ type: "topic", name: topic }], call);
  const { value = [], error } = found!;
  if (error instanceof AuthorizationError) {
    const { code, errorCode, context, remedy } = error;
    const message = `a rerun could overwrite newer records if ${topic} is compacted, and this user may not read its settings`;
    const otherwise =
      "Otherwise name each dead letter with --record, which runs it without this check.";
    throw kafkaError(message, { code, errorCode, context, remedy: `${remedy}\n${otherwise}` });
  }
  if (error !== undefined && !NO_SUCH_TOPIC.includes(error.code)) throw error;
  return value.some((one) => one.name === "cleanup.policy" && one.value?.includes("compact"));
}

function textOf(key: Buffer | null): string {
  return key?.toString("latin1") ?? "";
}
