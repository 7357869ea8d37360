import type { PartitionOffset } from "../../libraries/client/calls/log-positions.ts";
import { listNames } from "../../common/core/quantity-text.ts";
import { listGroups } from "../../libraries/client/calls/groups.ts";
import { groupLagOf } from "../../libraries/client/calls/lag.ts";
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import { MoldauError } from "../../common/core/errors.ts";

const CALL_MAX_MS = 10_000;

/** The committed offsets of one group in a topic that it reads. */
interface TopicReader {
  readonly group: string;
  readonly committed: ReadonlyMap<number, number | null>;
}

/** Knows which groups read a topic, and whether their committed offsets have passed a record. */
export class WaitingGroups {
  readonly notes: string[] = [];
  readonly #readers = new Map<string, TopicReader[]>();
  readonly #empty = new Set<string>();

  /** Reads the groups that the user may describe. */
  async load(cluster: Cluster): Promise<void> {
    const call = { timeoutMs: CALL_MAX_MS };
    try {
      const listed = await listGroups(cluster, call);
      const lags = await groupLagOf(cluster, listed, call);
      for (const { name: group, value } of lags) {
        if (value?.description?.members.length === 0) this.#empty.add(group);
        // A group skips most of its dead letter topic.
        const read =
          value?.partitions.filter((one) => !one.isDeadLetterTopic && !one.hasReruns) ?? [];
        for (const [topic, partitions] of Map.groupBy(read, (one) => one.topic)) {
          const committed = new Map(partitions.map((one) => [one.partition, one.committed]));
          this.#readers.getOrInsert(topic, []).push({ group, committed });
        }
      }
      const unknown = lags.filter(({ error }) => error !== undefined).map(({ name }) => name);
      if (unknown.length > 0)
        this.notes.push(`The offsets of these groups cannot be read: ${listNames(unknown)}.`);
    } catch (thrown) {
      if (!(thrown instanceof MoldauError)) throw thrown;
      this.notes.push(`It is unknown which groups have reached the records: ${thrown.message}.`);
    }
  }

  /** The groups that read the record's topic, and have not committed an offset beyond it. */
  before({ topic, partition, offset }: PartitionOffset): string[] {
    const readers = this.#readers.get(topic) ?? [];
    const waiting = readers.filter(({ committed }) => (committed.get(partition) ?? 0) <= offset);
    return waiting.map(({ group }) => group).sort();
  }

  /** Whether the group is known to have no members, so that it reads nothing until one joins. */
  isEmpty(group: string): boolean {
    return this.#empty.has(group);
  }
}
