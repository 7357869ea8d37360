import { hash } from "node:crypto";
import { valuesOf } from "../../client/admin/outcome.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { TableChanged, type Attempt } from "./attempt.ts";
import { describeTables, type TableFacts } from "./database/catalog.ts";
import type { Connection } from "./database/connection.ts";
import type { AnyTable } from "./table.ts";

export interface DescribedTable {
  readonly declared: AnyTable;
  readonly facts: TableFacts;
  readonly partitions: number;
  /** Changes with everything that can make the table and its topic differ without a change in the log. It is a stored format. */
  readonly fingerprint: string;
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
  const described = valuesOf(topics);
  const starts = valuesOf(await kafka.admin.topicOffsetsOf(names, { signal }));
  const offline = starts.flat().find(({ earliest }) => earliest === null);
  if (offline !== undefined)
    throw new Error(`the partition ${offline.partition} of ${offline.topic} has no leader`);
  return tables.map((declared, at) => {
    const facts = found.get(declared.name)!;
    const { topicId, partitions } = described[at]!;
    const covered = [
      topicId,
      starts[at]!.map(({ earliest }) => earliest),
      facts.id,
      facts.membership,
      facts.parts.map(({ file }) => file),
      facts.key,
      facts.columns.map(({ name, number, type }) => [name, number, type]),
    ];
    const fingerprint = hash("sha256", JSON.stringify(covered), "base64url").slice(0, 10);
    return { declared, facts, partitions: partitions.length, fingerprint };
  });
}

/** Rejects with `TableChanged` if one of the fingerprints is no longer right. */
export async function checkFingerprints(
  attempt: Attempt,
  database: Connection,
  known: readonly DescribedTable[],
): Promise<void> {
  const declared = known.map((table) => table.declared);
  const present = await withFingerprints(attempt, database, declared);
  const changed = present.find(({ fingerprint }, at) => fingerprint !== known[at]!.fingerprint);
  if (changed !== undefined) throw new TableChanged(changed.declared.name);
}
