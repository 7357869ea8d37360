import { deleteRecords } from "../../../client/calls/offsets.ts";
import { UnsupportedError } from "../../../client/errors/errors.ts";
import type { RuntimeContext } from "../context.ts";
import { isTransient } from "../retries.ts";
import type { TaskInput } from "../tasks/task-input.ts";

/** Deletes the processed records of repartition topics, which have no retention. */
export class Purger {
  readonly #context: RuntimeContext;
  readonly #purged = new WeakMap<TaskInput, number>();
  #hasWarned = false;

  constructor(context: RuntimeContext) {
    this.#context = context;
  }

  async purge(receivers: readonly TaskInput[], signal?: AbortSignal): Promise<void> {
    const { cluster, plan } = this.#context;
    const due = receivers.filter((input) => input.committedOffset > (this.#purged.get(input) ?? 0));
    if (due.length === 0) return;
    const records = due.map(({ topic, partition, committedOffset }) => ({
      topic,
      partition,
      before: committedOffset,
    }));
    const outcomes = await deleteRecords(cluster, records, { signal }).catch((error: unknown) => {
      // Some managed services do not serve DeleteRecords. That costs only storage.
      if (!(error instanceof UnsupportedError)) throw error;
      return records.map(({ topic }) => ({ topic, error }));
    });
    for (const [index, { error, topic }] of outcomes.entries()) {
      if (error === undefined) this.#purged.set(due[index]!, records[index]!.before);
      else if (!this.#hasWarned && !isTransient(error) && signal?.aborted !== true) {
        this.#hasWarned = true;
        cluster.logger.warn("processed records cannot be deleted, so a repartition topic grows", {
          program: plan.name,
          topic,
          error,
        });
      }
    }
  }
}
