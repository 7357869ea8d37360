import { logBounds } from "../../client/admin/log-positions.ts";
import { isKafkaError } from "../../client/errors.ts";
import { loggable } from "../../client/failures/record-retries.ts";
import type { TopicSelection } from "../../client/reading/topic-selection.ts";
import { sleep } from "../../platform/waiting.ts";
import { OutboxError } from "../outbox-error.ts";
import { reportable } from "../tables/database.ts";
import { addGroupRow, hasRows, readGroupRows } from "./group-rows.ts";
import type { WorkerContext } from "./worker-context.ts";
import type { OutboxWorkerOptions } from "./worker-options.ts";

const RETRY_MS = 2_000;
/** A worker that cannot start repeats the reason after this many tries. */
const LOG_EVERY = 30;
const RENAMED =
  'If the group was renamed, set idsOf: "FORMER_GROUP", which skips what that group has processed.';
const CHOICES = `${RENAMED} Otherwise set from: "earliest" to process all records, or from: "latest" to process only later ones.`;

/** Keeps a new or renamed group from repeating old records unless the program has chosen so, and knows the dates of its rows. */
export class GroupStart {
  /** The group under which the ids and the permanent rows are stored. So a second rename cannot name a group that has no ids. */
  readonly idGroup: string;
  readonly #context: WorkerContext;
  readonly #selection: TopicSelection;
  readonly #options: OutboxWorkerOptions;
  #dates = new Map<string, number>();

  constructor(context: WorkerContext, selection: TopicSelection, options: OutboxWorkerOptions) {
    this.idGroup = options.idsOf ?? options.group;
    this.#context = context;
    this.#selection = selection;
    this.#options = options;
  }

  /** Resolves when the worker may join its group. It keeps looking, because another instance may add the row or the offsets. */
  async wait(signal: AbortSignal): Promise<void> {
    const { logger, platform } = this.#context.kafka.cluster;
    const { group, idsOf, from } = this.#options;
    for (let waits = 0, failures = 0; !signal.aborted;) {
      try {
        const topics = (await this.#newTopics(signal)).join();
        const fields = { group, topics, ...(idsOf !== undefined && { idsOf }) };
        if (topics === "" || from !== undefined) {
          await this.#begin(signal);
          // The option may be left from the start of a former group.
          if (topics !== "" && from !== "latest")
            logger.warn("a new group processes old records", { ...fields, remedy: RENAMED });
          return;
        }
        if (waits++ % LOG_EVERY === 0) {
          const reason =
            idsOf === undefined
              ? "it could repeat the work of another group"
              : "the group in idsOf has no ids of its topics";
          logger.error(`a new group waits, because ${reason}`, { ...fields, remedy: CHOICES });
        }
      } catch (thrown) {
        if (thrown instanceof OutboxError || isKafkaError(thrown)) throw thrown;
        const error = loggable(reportable(thrown));
        if (!signal.aborted && failures++ % LOG_EVERY === 0)
          logger.warn("a worker waits for its database", { group, error });
      }
      await sleep(platform.clock, RETRY_MS, signal);
    }
  }

  /** The date of the group's row for a topic, which is added if it is missing. A pattern meets its topics one by one. */
  async sinceMs(topic: string): Promise<number> {
    const sinceMs =
      this.#dates.get(topic) ??
      (await addGroupRow(this.#context.database, { group: this.idGroup, topic }));
    this.#dates.set(topic, sinceMs);
    return sinceMs;
  }

  /** The topics with records that the group may repeat, because it has neither a row nor offsets for them. */
  async #newTopics(signal: AbortSignal): Promise<string[]> {
    const { connections, database, hadRows, kafka } = this.#context;
    const { group, idsOf } = this.#options;
    const selection = this.#selection;
    const isSettled = await connections.hold(signal, async () => {
      const isFirstDeployment = !(await hadRows());
      this.#dates = await readGroupRows(database, this.idGroup);
      // A former group that has used `isNew` has ids, but no permanent row.
      const mayBeOfIsNew = idsOf !== undefined && this.#dates.size === 0;
      return isFirstDeployment || (mayBeOfIsNew && (await hasRows(database, idsOf)));
    });
    const known = new Set(this.#dates.keys());
    if (isSettled || selection.names?.every((name) => known.has(name)) === true) return [];
    // Offsets do not make up for a mistyped `idsOf`.
    if (idsOf === undefined || known.size > 0)
      for (const { topic } of await kafka.admin.groupOffsets(group, { signal })) known.add(topic);
    // A running worker takes each new topic that matches its pattern, so a restarted one does too.
    if (selection.names === undefined && [...known].some((name) => selection.includes(name, false)))
      return [];
    const topics = await kafka.cluster.metadataOf(selection.names ?? null, { signal });
    const partitions = topics.flatMap(({ name: topic, isInternal, partitions: all }) =>
      topic === null || known.has(topic) || !selection.includes(topic, isInternal)
        ? []
        : all.map(({ partitionIndex: partition }) => ({ topic, partition })),
    );
    const bounds = await logBounds(kafka.cluster, partitions, { signal });
    return [...new Set(bounds.filter(({ first, end }) => first < end).map(({ topic }) => topic))];
  }

  #begin(signal: AbortSignal): Promise<void> {
    const { connections, transact } = this.#context;
    return connections.hold(signal, async () => {
      // Outside a real transaction, a claim would commit without the record's rows.
      await transact(async (open) => void (await open.complete(() => open.id())));
      for (const topic of this.#selection.names ?? []) await this.sinceMs(topic);
    });
  }
}
