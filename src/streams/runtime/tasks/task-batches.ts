import type { RuntimeContext } from "../context.ts";
import type { TaskSpec } from "../layout.ts";
import { changelogBatches } from "../offsets/changelog-ends.ts";
import { notReadableYet } from "../offsets/committed-record.ts";
import { decodeBatches, type LastBatch } from "../offsets/last-batches.ts";
import { findLostBatches } from "../offsets/lost-batches.ts";
import type { InputStart } from "../offsets/start-offsets.ts";
import { byPartition, formatPartitionName } from "../reading/partition-map.ts";
import { retry } from "../retries.ts";

/** The last batches of an active task in its changelogs and in the repartition topics that it writes. */
export class TaskBatches {
  readonly #context: RuntimeContext;
  readonly #spec: TaskSpec;
  readonly #repartitions: readonly string[];
  /** The oldest first. A partition has several while an open transaction prevents the check of the earlier ones. */
  #batches: LastBatch[];

  constructor(
    context: RuntimeContext,
    spec: TaskSpec,
    repartitions: readonly string[],
    starts: readonly InputStart[],
  ) {
    this.#context = context;
    this.#spec = spec;
    this.#repartitions = repartitions;
    this.#batches = [
      ...starts.flatMap(({ metadata }) => decodeBatches(metadata, repartitions)),
      // The restore has just verified these.
      ...changelogBatches(context.cluster, spec, starts),
    ];
  }

  get ofRepartitions(): LastBatch[] {
    return this.#batches.filter(({ topic }) => this.#repartitions.includes(topic));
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
    const successorOf = byPartition(written);
    const doubtful = this.#batches.filter((batch) => {
      const successor = successorOf(batch);
      return successor?.topicKey === batch.topicKey && !follows(successor, batch);
    });
    return await retry(context, "checking for lost records", context.stopped, async () => {
      const { lost, undecided } = await findLostBatches(context, doubtful, context.stopped);
      // The offsets have only one end of a changelog, so its check cannot be left to a later commit.
      const awaited = undecided.find(({ topic }) => !this.#repartitions.includes(topic));
      if (lost.length === 0 && awaited !== undefined) throw notReadableYet(awaited);
      const others = this.#batches.filter((batch) => successorOf(batch) === undefined);
      this.#batches = [...others, ...undecided, ...written];
      return lost;
    });
  }

  /** Forgets the batches after which another task has committed one under the same leader. */
  dropBefore(committed: ReadonlyMap<string, LastBatch>): void {
    this.#batches = this.#batches.filter((own) => {
      const other = committed.get(formatPartitionName(own));
      return other === undefined || !follows(other, own);
    });
  }
}

function follows(later: LastBatch, earlier: LastBatch): boolean {
  return later.leaderEpoch === earlier.leaderEpoch && later.end > earlier.end;
}
