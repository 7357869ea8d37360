import { shortKey } from "../../../client/admin/stream-programs/rebuild-offsets.ts";
import { leaderEpochOf } from "../../../client/reading/leaders.ts";
import type { RuntimeContext } from "../context.ts";
import type { TaskSpec } from "../layout.ts";
import { exactEnds } from "../offsets/changelog-ends.ts";
import { notReadableYet } from "../offsets/committed-record.ts";
import { decodeBatches, type LastBatch } from "../offsets/last-batches.ts";
import { findLostBatches } from "../offsets/lost-batches.ts";
import type { InputStart } from "../offsets/start-offsets.ts";
import { formatPartitionName } from "../reading/partition-map.ts";
import { retry } from "../retries.ts";

/** The last batches of an active task in its changelogs and in the repartition topics that it writes. */
export class TaskBatches {
  readonly #context: RuntimeContext;
  readonly #spec: TaskSpec;
  readonly #repartitions: readonly string[];
  /** By the name of the partition, the oldest first. */
  readonly #batches = new Map<string, LastBatch>();

  constructor(
    context: RuntimeContext,
    spec: TaskSpec,
    repartitions: readonly string[],
    starts: readonly InputStart[],
  ) {
    this.#context = context;
    this.#spec = spec;
    this.#repartitions = repartitions;
    for (const { metadata } of starts)
      for (const batch of decodeBatches(metadata, repartitions)) this.#set(batch);
    // The restore has just verified these ends.
    const ends = exactEnds(starts);
    for (const { changelog } of spec.stores) {
      const place = { topic: changelog.topic, partition: spec.partition };
      const topicKey = shortKey(changelog.topicId);
      const end = ends.get(topicKey);
      if (end !== undefined)
        this.#set({ ...place, topicKey, end, leaderEpoch: leaderEpochOf(context.cluster, place) });
    }
  }

  get ofRepartitions(): LastBatch[] {
    return [...this.#batches.values()].filter(({ topic }) => this.#repartitions.includes(topic));
  }

  writesTo({ topic, partition }: LastBatch): boolean {
    const spec = this.#spec;
    return (
      this.#repartitions.includes(topic) ||
      (partition === spec.partition && spec.stores.some((store) => store.changelog.topic === topic))
    );
  }

  /** Takes the batches of the running transaction, and returns those of their predecessors that are lost. */
  async replace(written: readonly LastBatch[]): Promise<LastBatch[]> {
    const context = this.#context;
    const doubtful = written.flatMap((batch) => {
      const last = this.#batches.get(formatPartitionName(batch));
      this.#set(batch);
      if (last?.topicKey !== batch.topicKey) return [];
      return follows(batch, last) ? [] : [last];
    });
    return await retry(context, "checking for lost records", context.stopped, async () => {
      const { lost, undecided } = await findLostBatches(context, doubtful, context.stopped);
      if (lost.length === 0 && undecided[0] !== undefined) throw notReadableYet(undecided[0]);
      return lost;
    });
  }

  /** Forgets the batches after which another task has committed one under the same leader. */
  dropBefore(committed: ReadonlyMap<string, LastBatch>): void {
    for (const [name, own] of this.#batches) {
      const other = committed.get(name);
      if (other !== undefined && follows(other, own)) this.#batches.delete(name);
    }
  }

  #set(batch: LastBatch): void {
    const name = formatPartitionName(batch);
    this.#batches.delete(name);
    this.#batches.set(name, batch);
  }
}

function follows(later: LastBatch, earlier: LastBatch): boolean {
  return later.leaderEpoch === earlier.leaderEpoch && later.end > earlier.end;
}
