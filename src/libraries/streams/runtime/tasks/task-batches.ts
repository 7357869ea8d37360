import { waitBestEffort } from "../conditions.ts";
import { nameOfPartition } from "../../../../common/core/topic-partition.ts";
import type { RuntimeContext } from "../context.ts";
import type { TaskSpec } from "../layout.ts";
import { changelogBatches } from "../offsets/changelog-ends.ts";
import { notReadableYet } from "../offsets/committed-record.ts";
import { decodeBatches, type LastBatch } from "../offsets/last-batches.ts";
import { findLostBatches, type Findings } from "../offsets/lost-batches.ts";
import type { InputStart } from "../offsets/start-offsets.ts";
import { byPartition } from "../reading/partition-map.ts";
import { retry } from "../retries.ts";

/** The last batches of an active task in its changelogs and in the repartition topics that it writes. */
export class TaskBatches {
  readonly #context: RuntimeContext;
  readonly #spec: TaskSpec;
  readonly #repartitions: readonly string[];
  /** The oldest first. A partition has several while the earlier ones are undecided. */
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
      // The start of the task has just looked these up.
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
    const successorOf = byPartition(written);
    const doubtful = this.#batches.filter((batch) => {
      const successor = successorOf(batch);
      return successor?.topicKey === batch.topicKey && !follows(successor, batch);
    });
    const isSent = ({ topic }: LastBatch): boolean => this.#repartitions.includes(topic);
    const lostChanges = await this.#checkChangelogs(doubtful.filter((batch) => !isSent(batch)));
    const { lost, undecided } = await this.#checkRepartitions(doubtful.filter(isSent));
    const others = this.#batches.filter((batch) => successorOf(batch) === undefined);
    this.#batches = [...others, ...undecided, ...written];
    return [...lostChanges, ...lost];
  }

  /** The offsets have only one end of a changelog, so its check cannot be left to a later commit. */
  #checkChangelogs(batches: readonly LastBatch[]): Promise<LastBatch[]> {
    const context = this.#context;
    return retry(context, "checking for lost records", context.stopped, async () => {
      const { lost, undecided } = await findLostBatches(context, batches, context.stopped);
      if (lost.length === 0 && undecided[0] !== undefined) throw notReadableYet(undecided[0]);
      return lost;
    });
  }

  /** A slow check must not use up the timeout of the transaction, so it leaves the batches undecided. */
  async #checkRepartitions(batches: LastBatch[]): Promise<Findings> {
    let findings: Findings = { lost: [], undecided: batches };
    if (batches.length === 0) return findings;
    const { cluster, settings } = this.#context;
    const gaveUp = new AbortController();
    const checked = findLostBatches(this.#context, batches, gaveUp.signal);
    await waitBestEffort(
      cluster,
      settings.transactionTimeoutMs / 4,
      checked.then((found) => (findings = found)),
    );
    gaveUp.abort();
    return findings;
  }

  /** Forgets the batches after which another task has committed one under the same leader. */
  dropBefore(committed: ReadonlyMap<string, LastBatch>): void {
    this.#batches = this.#batches.filter((own) => {
      const other = committed.get(nameOfPartition(own));
      return other === undefined || !follows(other, own);
    });
  }
}

function follows(later: LastBatch, earlier: LastBatch): boolean {
  return later.leaderEpoch === earlier.leaderEpoch && later.end > earlier.end;
}
