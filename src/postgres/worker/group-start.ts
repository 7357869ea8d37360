import { listOffsets, OffsetSpec } from "../../client/consumer/positions/list-offsets.ts";
import type { Kafka } from "../../client/kafka.ts";
import type { TopicSelection } from "../../client/reading/topic-selection.ts";
import type { Database } from "../tables/database.ts";
import { addGroupRow, hasRows, readGroupRows } from "./group-rows.ts";
import type { OutboxWorkerOptions } from "./worker-options.ts";

/** Keeps a new or renamed group from repeating old records unless the program has chosen so, and knows the dates of its rows. */
export class GroupStart {
  /** The group under which the ids and the permanent rows are stored. So a second rename cannot name a group that has no ids. */
  readonly idGroup: string;
  readonly #kafka: Kafka;
  readonly #database: Database;
  readonly #selection: TopicSelection;
  readonly #options: OutboxWorkerOptions;
  #dates = new Map<string, number>();

  constructor(
    kafka: Kafka,
    database: Database,
    selection: TopicSelection,
    options: OutboxWorkerOptions,
  ) {
    this.idGroup = options.idsOf ?? options.group;
    this.#kafka = kafka;
    this.#database = database;
    this.#selection = selection;
    this.#options = options;
  }

  /** Asks the database. `hasIds` tells whether `idsOf` names a known group. */
  async read(): Promise<{ readonly hasIds: boolean }> {
    this.#dates = await readGroupRows(this.#database, this.idGroup);
    const isAsked = this.#dates.size === 0 && this.#options.idsOf !== undefined;
    return { hasIds: isAsked ? await hasRows(this.#database, this.idGroup) : this.#dates.size > 0 };
  }

  /** Asks the brokers for the topics whose records the group may repeat. Call {@link read} first. */
  async undecidedTopics(hasIds: boolean, signal: AbortSignal): Promise<string[]> {
    const { cluster, admin } = this.#kafka;
    const { group, idsOf, from } = this.#options;
    // A former group that has used `isNew` has ids, but no permanent row.
    if (from !== undefined || (idsOf !== undefined && hasIds && this.#dates.size === 0)) return [];
    const names = this.#selection.names?.filter((name) => !this.#dates.has(name));
    if (names?.length === 0) return [];
    // Offsets do not make up for a mistyped `idsOf`.
    const offsets =
      idsOf === undefined || hasIds ? await admin.groupOffsets(group, { signal }) : [];
    const partitions = (await cluster.metadataOf(names ?? null, { signal })).flatMap(
      ({ name: topic, isInternal, partitions: all }) =>
        topic === null ||
        !this.#selection.includes(topic, isInternal) ||
        this.#dates.has(topic) ||
        offsets.some((offset) => offset.topic === topic)
          ? []
          : all.map(({ partitionIndex: partition }) => ({ topic, partition })),
    );
    const starts = await listOffsets(cluster, partitions, OffsetSpec.earliest, { signal });
    const ends = await listOffsets(cluster, partitions, OffsetSpec.latest, { signal });
    const filled = ends.filter(({ offset }, index) => offset > (starts[index]?.offset ?? 0));
    return [...new Set(filled.map(({ topic }) => topic))];
  }

  /** The date of the group's row for a topic, which is added if it is missing. A pattern meets its topics one by one. */
  async sinceMs(topic: string): Promise<number> {
    while (!this.#dates.has(topic)) {
      await addGroupRow(this.#database, { group: this.idGroup, topic });
      this.#dates = new Map([
        ...this.#dates,
        ...(await readGroupRows(this.#database, this.idGroup)),
      ]);
    }
    return this.#dates.get(topic)!;
  }
}
