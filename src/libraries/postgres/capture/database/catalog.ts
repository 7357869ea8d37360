/** Asks PostgreSQL's catalog about the tables of a capture. It takes no lock on them. */
import type { CaptureSettings } from "../capture-options.ts";
import type { AnyTable } from "../table.ts";
import type { Connection } from "./connection.ts";
import { baseTypeSql } from "./value-forms.ts";

export interface ColumnFacts {
  readonly name: string;
  readonly sqlName: string;
  readonly number: number;
  readonly type: unknown;
  readonly isGenerated: boolean;
  readonly isReadable: boolean;
}

/** A table itself, or one of its partitions. */
export interface PartFacts {
  readonly id: string;
  readonly sqlName: string;
  readonly file: string;
  /** The transaction that has attached a partition. */
  readonly attachment: string | null;
  readonly isLogged: boolean;
  /** Whether the log has the primary key of changed rows. */
  readonly logsKey: boolean;
  readonly estimatedRows: number;
}

export interface TableFacts {
  readonly id: string;
  readonly sqlName: string;
  readonly sqlSchema: string;
  /** Changes when the table joins the publication, and when that gets other options. */
  readonly membership: string | null;
  /** Whether it is an ordinary or partitioned table that is outside any other hierarchy. */
  readonly isPlain: boolean;
  readonly isFiltered: boolean;
  readonly isOwn: boolean;
  readonly hasSchemaUsage: boolean;
  readonly hidesRows: boolean;
  readonly key: readonly string[] | null;
  readonly parts: readonly PartFacts[];
  /** The listed columns that exist, in the table's order. */
  readonly columns: readonly ColumnFacts[];
}

const TABLES = `
  SELECT wanted.topic, c.oid AS id, format('%I.%I', nspname, relname) AS "sqlName", quote_ident(nspname) AS "sqlSchema", member.oid || '/' || publication.xmin AS membership,
    NOT relispartition AND (relkind = 'p' OR relkind = 'r' AND NOT EXISTS (SELECT FROM pg_inherits WHERE inhparent = c.oid)) AS "isPlain",
    coalesce(to_jsonb(member) ->> 'prqual', to_jsonb(member) ->> 'prattrs') IS NOT NULL AS "isFiltered",
    pg_has_role(relowner, 'USAGE') AS "isOwn", has_schema_privilege(n.oid, 'USAGE') AS "hasSchemaUsage", row_security_active(c.oid) AS "hidesRows",
    (SELECT json_agg(attname ORDER BY place) FROM pg_index, unnest(indkey) WITH ORDINALITY AS part (number, place), pg_attribute
      WHERE indrelid = c.oid AND indisprimary AND indimmediate AND place <= indnkeyatts AND attrelid = c.oid AND attnum = number) AS key,
    (WITH RECURSIVE tree (id, attachment) AS (SELECT c.oid, NULL UNION ALL SELECT inhrelid, pg_inherits.xmin::text FROM tree JOIN pg_inherits ON inhparent = id)
      SELECT json_agg(json_build_object('id', id, 'sqlName', format('%s.%I', p.relnamespace::regnamespace, p.relname), 'file', p.relfilenode, 'attachment', attachment,
        'isLogged', p.relpersistence = 'p', 'logsKey', p.relreplident IN ('d', 'f'),
        'estimatedRows', CASE p.relkind WHEN 'r' THEN greatest(p.reltuples::bigint, pg_stat_get_live_tuples(id)) ELSE 0 END) ORDER BY id)
      FROM tree JOIN pg_class p ON p.oid = id) AS parts,
    (SELECT coalesce(json_agg(json_build_object('name', attname, 'sqlName', quote_ident(attname), 'number', attnum, 'type', ${baseTypeSql("atttypid")},
        'isGenerated', attgenerated <> '', 'isReadable', has_column_privilege(c.oid, attnum, 'SELECT')) ORDER BY attnum), '[]')
      FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attname = ANY (wanted.columns)) AS columns
  FROM json_to_recordset($1) AS wanted (topic text, schema text, name text, columns text[])
    JOIN pg_class c ON relname = wanted.name
    JOIN pg_namespace n ON n.oid = relnamespace AND coalesce(nspname = wanted.schema, pg_table_is_visible(c.oid))
    LEFT JOIN pg_publication publication ON pubname = $2
    LEFT JOIN pg_publication_rel member ON prrelid = c.oid AND prpubid = publication.oid`;

/** The facts by topic. A table that does not exist has none. */
export async function describeTables(
  database: Connection,
  { slot }: CaptureSettings,
  tables: readonly AnyTable[],
): Promise<ReadonlyMap<string, TableFacts>> {
  const wanted = JSON.stringify(tables.map(({ name, table }) => ({ topic: name, ...table })));
  const rows = await database.select<TableFacts & { topic: string }>(TABLES, [wanted, slot]);
  return new Map(rows.map((row) => [row.topic, row]));
}

export interface PublicationFacts {
  readonly id: string | null;
  /** Whether it lists its tables, and has all their changes under the name of the partitioned table. */
  readonly isUsable: boolean;
  /** Whether the role may create it, or add tables to it. */
  readonly mayChange: boolean;
  readonly role: string;
}

export function describePublication(
  database: Connection,
  { slot }: CaptureSettings,
): Promise<PublicationFacts> {
  return database.one(
    `SELECT p.oid AS id, quote_ident(current_user) AS role,
      coalesce(pubinsert AND pubupdate AND pubdelete AND pubtruncate AND pubviaroot AND NOT puballtables, true) AS "isUsable",
      coalesce(pg_has_role(pubowner, 'USAGE'), has_database_privilege(current_database(), 'CREATE')) AS "mayChange"
    FROM (SELECT) AS always LEFT JOIN pg_publication p ON pubname = $1`,
    [slot],
  );
}

/** The statement that adds tables to the publication. It never gets a list of columns, which could make updates fail. */
export function publishingSql(
  { slot }: CaptureSettings,
  tables: readonly TableFacts[],
  isNew: boolean,
): string {
  const names = tables.map(({ sqlName }) => sqlName).join(", ");
  return isNew
    ? `CREATE PUBLICATION ${slot} FOR TABLE ${names} WITH (publish_via_partition_root)`
    : `ALTER PUBLICATION ${slot} ADD TABLE ${names}`;
}
