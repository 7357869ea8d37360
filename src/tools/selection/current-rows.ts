/** Finds the current rows of a topic: the newest committed record of each key in each partition, unless that is a tombstone. */
import { hash } from "node:crypto";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { describeConfigs } from "../../libraries/client/calls/configs.ts";
import { valueOf } from "../../libraries/client/calls/outcome.ts";
import { AuthorizationError, kafkaError } from "../../libraries/client/errors/errors.ts";
import type { CallOptions, Cluster } from "../../libraries/client/cluster/cluster.ts";
import type { OffsetRange } from "../../libraries/client/consumer/read-ranges.ts";
import type { ConsumerRecord } from "../../libraries/client/reading/consumer-record.ts";
import { messageOf, MoldauError } from "../../common/core/errors.ts";
import { loadModule } from "../../common/platform/waiting.ts";
import type { PartitionRange, RangeRequest } from "./partition-ranges.ts";
import { selectionRefusal } from "./refusal.ts";

/** SQLite keeps this much in memory, and the rest in a temporary file that no other process can open. */
const CACHE_KIB = 32 * 1024;
/** A longer key is stored as 132 bits of its digest, much as in the log cleaner. That is text, and so equals no shorter key. */
const DIGEST_LENGTH = 22;

/** **No sum is made without the policy**, because that of a compacted topic could include replaced records. */
export async function compactedAmong(
  cluster: Cluster,
  topics: readonly string[],
  call: CallOptions,
): Promise<string[]> {
  const resources = [...new Set(topics)].map((name) => ({ type: "topic", name }) as const);
  const found = await describeConfigs(cluster, resources, { ...call, names: ["cleanup.policy"] });
  const error = found.find((one) => one.error !== undefined)?.error;
  if (error instanceof AuthorizationError) {
    const message = `a sum depends on whether the topic is compacted, and ${error.message}`;
    const remedy = `Pass --current or --all-records, or type "current rows" or "with replaced records" into the console's search bar. ${error.remedy}`;
    throw kafkaError(message, { code: error.code, context: error.context, remedy });
  }
  return resources.flatMap(({ name }, at) =>
    valueOf(found[at]!).some(({ value }) => value?.includes("compact")) ? name : [],
  );
}

/** The newest offset of each key. It gets the records in two passes: first {@link add}, and then {@link take}. */
export class CurrentRows {
  /** The offsets of the first pass. */
  readonly passes: (OffsetRange & { readonly from: number })[] = [];
  readonly #database: DatabaseSync;
  readonly #add: StatementSync;
  readonly #take: StatementSync;
  /** For each partition, the offsets that the first pass has covered. They reach to its end. */
  readonly #covered: Map<number, { from: number; until: number }>;

  /** Keys are compared byte by byte and within one partition, as the log cleaner compares them. */
  private constructor(database: DatabaseSync, ranges: readonly PartitionRange[]) {
    database.exec(`PRAGMA journal_mode = OFF; PRAGMA cache_size = -${CACHE_KIB}; BEGIN;
      CREATE TABLE newest (part INT, key BLOB, at INT, is_taken INT, PRIMARY KEY (part, key)) WITHOUT ROWID`);
    this.#database = database;
    this.#add = database.prepare(`INSERT INTO newest VALUES (?, ?, ?, false)
      ON CONFLICT DO UPDATE SET at = excluded.at WHERE at < excluded.at AND NOT is_taken`);
    this.#take = database.prepare(
      "UPDATE newest SET is_taken = true WHERE part = ? AND key = ? AND at = ?",
    );
    this.#covered = new Map(
      ranges.map(({ partition, readableEnd: end }) => [partition, { from: end, until: end }]),
    );
  }

  /** @throws MoldauError if the records of the request depend on what the log cleaner has removed */
  static async open(
    cluster: Cluster,
    { from, until, offsets, withUncommitted }: RangeRequest,
    ranges: readonly PartitionRange[],
  ): Promise<CurrentRows> {
    if (withUncommitted === true)
      throw selectionRefusal("current rows are always committed", "Leave out one of the two.");
    if (offsets !== undefined)
      throw selectionRefusal("current rows cannot be chosen by a list of offsets", "Use a range.");
    if (from.kind === "last" || until.kind === "last") {
      const remedy = "Choose the rows by a time or an offset.";
      throw selectionRefusal("a range of current rows cannot be counted from the end", remedy);
    }
    const sqlite = await loadModule(cluster.platform.clock, import("node:sqlite"));
    return new CurrentRows(new sqlite.DatabaseSync(""), ranges);
  }

  /** The offsets whose records must be added before those of the ranges can be taken. Each offset is returned once. */
  firstPassFor(ranges: readonly OffsetRange[]): OffsetRange[] {
    return ranges.flatMap(({ topic, partition, next, until }) => {
      if (next >= until) return [];
      const covered = this.#covered.get(partition)!;
      const [from, end] = next < covered.from ? [next, covered.from] : [covered.until, until];
      covered.from = Math.min(covered.from, next);
      covered.until = Math.max(covered.until, until);
      const pass = { topic, partition, from, next: from, until: end };
      this.passes.push(pass);
      return pass;
    });
  }

  add(record: ConsumerRecord): void {
    this.#run(this.#add, record);
  }

  /** Whether the record is a current row. Once the newest record of a key was taken, no later one replaces it. */
  take(record: ConsumerRecord): boolean {
    return this.#run(this.#take, record) && record.value !== null;
  }

  close(): void {
    this.#database.close();
  }

  #run(statement: StatementSync, { key, partition, offset }: ConsumerRecord): boolean {
    if (key === null) return false;
    const stored =
      key.length <= DIGEST_LENGTH ? key : hash("sha256", key, "base64").slice(0, DIGEST_LENGTH);
    try {
      return statement.run(partition, stored, offset).changes > 0;
    } catch (cause) {
      throw new MoldauError(`the keys cannot be kept in a temporary file: ${messageOf(cause)}`, {
        code: "STATE_UNAVAILABLE",
        cause,
        remedy: "Set TMPDIR to a folder with 40 bytes of room for each key.",
      });
    }
  }
}
