import { hash } from "node:crypto";
import type { PartitionRange } from "../../client/calls/offsets.ts";
import { valueOf, valuesOf } from "../../client/calls/outcome.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { TableChanged, type Attempt } from "./attempt.ts";
import { describeTables, type TableFacts } from "./database/catalog.ts";
import type { Connection } from "./database/connection.ts";
import type { AnyTable } from "./table.ts";

export interface DescribedTable {
  readonly declared: AnyTable;
  readonly facts: TableFacts;
  readonly partitions: number;
  /** The sum of the topic's end offsets. */
  readonly offsets: number;
  /** Changes with everything that can make the table and its topic differ without a change in the log. It is a stored format. */
  readonly fingerprint: string;
  /** The same, except for the publication. */
  readonly shape: string;
}

/** Rejects with `TableChanged` if a table or a topic has vanished. */
export async function withFingerprints(
  { kafka, settings, signal }: Attempt,
  database: Connection,
  tables: readonly AnyTable[],
): Promise<DescribedTable[]> {
  const names = tables.map(({ name }) => name);
  const found = await describeTables(database, settings, tables);
  const topics = await kafka.admin.describeTopics(names, { signal });
  const gone = names.find(
    (name, at) =>
      !found.has(name) || topics[at]?.error?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  );
  if (gone !== undefined) throw new TableChanged(gone);
  const ranges = valuesOf(await kafka.admin.topicOffsetsOf(names, { signal }));
  const offline = ranges
    .flat()
    .find(({ earliest, latest }) => earliest === null || latest === null);
  if (offline !== undefined)
    throw new Error(`the partition ${offline.partition} of ${offline.topic} has no leader`);
  return tables.map((table, at) =>
    fingerprinted(table, found.get(table.name)!, valueOf(topics[at]!).topicId, ranges[at]!),
  );
}

export function fingerprinted(
  declared: AnyTable,
  facts: TableFacts,
  topicId: string | null,
  partitions: readonly PartitionRange[],
): DescribedTable {
  const shape = JSON.stringify([
    topicId,
    partitions.map(({ earliest }) => earliest),
    facts.id,
    facts.parts.map(({ file, attachment, logsKey }) => [file, attachment, logsKey]),
    facts.key,
    facts.columns.map(({ name, number, type }) => [name, number, type]),
  ]);
  const fingerprint = hash("sha256", shape + facts.membership, "base64url").slice(0, 10);
  const offsets = partitions.reduce((sum, { latest }) => sum + latest!, 0);
  return { declared, facts, partitions: partitions.length, offsets, fingerprint, shape };
}

/** Resolves with the present facts. Rejects with `TableChanged` if one of the fingerprints is no longer right. */
export async function checkFingerprints(
  attempt: Attempt,
  database: Connection,
  known: readonly DescribedTable[],
): Promise<DescribedTable[]> {
  const declared = known.map((table) => table.declared);
  const present = await withFingerprints(attempt, database, declared);
  const changed = present.find(({ fingerprint }, at) => fingerprint !== known[at]!.fingerprint);
  if (changed !== undefined) throw new TableChanged(changed.declared.name);
  return present;
}
