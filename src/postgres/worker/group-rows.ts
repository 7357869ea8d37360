/**
 * The permanent rows of `processed`, which are a stored format. Each says since when a group has ids of a topic. Its id is a NUL, `since`,
 * the topic and the milliseconds since 1970, with spaces between them. Its time is `infinity`, so no version's relay deletes it.
 */
import type { Database } from "../tables/database.ts";

const READ = `
  SELECT convert_from(substr(id, 8), 'UTF8') AS entry FROM moldau_outbox.processed WHERE processed_at = 'infinity' AND group_name = $1::text`;

/** A group that has used `isNew` is as old as its oldest id. Instances that start together may each add a row, and the oldest counts. */
const ADD = `
  WITH since AS (
    SELECT (1000 * date_part('epoch', least(now(), min(processed_at))))::bigint::text AS ms FROM moldau_outbox.processed WHERE group_name = $1::text
  ), added AS (
    INSERT INTO moldau_outbox.processed (group_name, id, processed_at)
    SELECT $1::text, decode('00', 'hex') || convert_to('since ' || $2::text || ' ' || ms, 'UTF8'), 'infinity' FROM since ON CONFLICT DO NOTHING
  )
  SELECT ms FROM since`;

const HAS_ROWS = `
  SELECT '' AS nothing FROM moldau_outbox.processed WHERE $1::text IS NULL OR group_name = $1::text LIMIT 1`;

/** The dates of a group's rows by topic. */
export async function readGroupRows(
  database: Database,
  group: string,
): Promise<Map<string, number>> {
  const dates = new Map<string, number>();
  for (const { entry } of await database.run<{ entry: string }>(READ, [group])) {
    const [topic = "", ms] = entry.split(" ");
    dates.set(topic, Math.min(Number(ms), dates.get(topic) ?? Infinity));
  }
  return dates;
}

/** Resolves with the date of the new row. */
export async function addGroupRow(
  database: Database,
  { group, topic }: { readonly group: string; readonly topic: string },
): Promise<number> {
  const [row] = await database.run<{ ms: string }>(ADD, [group, topic]);
  return Number(row?.ms);
}

/** Whether a group, or with `null` any group, has an id or a permanent row. */
export async function hasRows(database: Database, group: string | null): Promise<boolean> {
  return (await database.run(HAS_ROWS, [group])).length > 0;
}
