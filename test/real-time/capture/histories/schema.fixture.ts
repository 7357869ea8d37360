/** The tables of a history, and the triggers that copy each change into `audit` within the writer's transaction. */

export interface Table {
  readonly name: string;
  readonly key: readonly string[];
  /** The values of the key's columns, as SQL, for the SQL of a row's number. */
  readonly keyOf: (number: string) => string;
  /** The rows at the start. They have every other number, so that inserts fall between them. */
  readonly rows: number;
  readonly largePercent: number;
}

/** More rows than two chunks hold. */
export const ACCOUNTS: Table = {
  name: "accounts",
  key: ["id"],
  keyOf: (number) => number,
  rows: 11_000,
  largePercent: 0,
};

/** More bytes than a chunk holds. Its keys have quotes and letters outside ASCII. */
export const DOCUMENTS: Table = {
  name: "documents",
  key: ["id"],
  keyOf: (number) => `(ARRAY['a', 'B', 'ä "', 'Z''\\'])[(${number}) / 2 % 4 + 1] || (${number})`,
  rows: 500,
  largePercent: 70,
};

/** It has a partition for each region. */
export const LINES: Table = {
  name: "lines",
  key: ["region", "id"],
  keyOf: (number) => `'r' || (${number}) % 3, (${number}) / 3`,
  rows: 900,
  largePercent: 15,
};

export const TABLES = [ACCOUNTS, DOCUMENTS, LINES] as const;

/** The columns of each table that are published from the start, besides the key. `note` may join them, and `secret` never does. */
export const LISTED = ["amount", "body", "extra"] as const;

/** The SQL of a value for each column, for the SQL of a number from which the values follow. */
export function valuesOf({ largePercent }: Table, salt: string) {
  return {
    amount: `(${salt}) % 1000000`,
    body: `filler('body' || ${salt}, ${largePercent})`,
    extra: `jsonb_build_object('text', filler('extra' || ${salt}, ${largePercent >> 1}))`,
    note: `'note ' || ${salt}`,
    secret: `'secret ' || ${salt}`,
  };
}

/** Inserts a row for each `n` of `numbers`. */
export function insertInto(table: Table, numbers: string, salt: number): string {
  const values = valuesOf(table, `(${salt} + n)`);
  return `INSERT INTO ${table.name} (${[...table.key, ...Object.keys(values)].join()})
    SELECT ${table.keyOf("n")}, ${Object.values(values).join()} FROM ${numbers} n`;
}

/** Tells the audit about rows that change or vanish without an entry in the log. The caller must have locked the table. */
export function auditSilently(
  table: Table,
  state: "present" | "absent",
  from = table.name,
): string {
  return `INSERT INTO audit (name, op, is_present, image)
    SELECT '${table.name}', 'silent', ${state === "present"}, to_jsonb(t) FROM ${from} t`;
}

const COLUMNS = "amount integer, body text, extra jsonb, note text, secret text";

/** A large text cannot be compressed, so PostgreSQL stores it outside its row. */
const FILLER = `
  CREATE FUNCTION filler(salt text, large_percent integer) RETURNS text LANGUAGE plpgsql AS $$
  DECLARE dice integer := abs(hashtext(salt) % 1000);
  BEGIN
    IF dice < 10 * large_percent THEN
      RETURN (SELECT string_agg(md5(salt || i), '') FROM generate_series(1, 80 + dice % 80) i);
    END IF;
    RETURN CASE WHEN dice % 10 > 0 THEN salt END;
  END $$`;

/** A writer has the lock of a key when the trigger runs, so the numbers of one key are in the order of the commits. */
const AUDIT = `
  CREATE TABLE audit (number bigserial, name text, op text, is_present boolean, image jsonb, keeps_large boolean DEFAULT false);
  CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$
  DECLARE
    was jsonb := to_jsonb(OLD);
    now jsonb := to_jsonb(NEW);
  BEGIN
    IF TG_OP = 'DELETE' OR TG_OP = 'UPDATE' AND (was->'id', was->'region') IS DISTINCT FROM (now->'id', now->'region') THEN
      INSERT INTO audit (name, op, is_present, image) VALUES (TG_ARGV[0], 'delete', false, was - 'body' - 'extra');
    END IF;
    IF TG_OP <> 'DELETE' THEN
      INSERT INTO audit (name, op, is_present, image, keeps_large) VALUES (TG_ARGV[0], lower(TG_OP), true, now,
        EXISTS (SELECT FROM unnest('{body,extra}'::text[]) c WHERE was->c = now->c AND length(now->>c) > 2000));
    END IF;
    RETURN NULL;
  END $$`;

/** The columns of one partition have another order than those of its table. */
export const SCHEMA = [
  "CREATE ROLE capture LOGIN SUPERUSER",
  FILLER,
  AUDIT,
  "CREATE TABLE unlisted (id integer)",
  `CREATE TABLE accounts (id integer PRIMARY KEY, ${COLUMNS})`,
  `CREATE TABLE documents (${COLUMNS}, id text PRIMARY KEY)`,
  `CREATE TABLE lines (id integer, region text, ${COLUMNS}, PRIMARY KEY (region, id)) PARTITION BY LIST (region)`,
  "CREATE TABLE lines_r0 PARTITION OF lines FOR VALUES IN ('r0')",
  "CREATE TABLE lines_r1 PARTITION OF lines FOR VALUES IN ('r1')",
  `CREATE TABLE lines_r2 (${COLUMNS}, region text NOT NULL, id integer NOT NULL)`,
  "ALTER TABLE lines ATTACH PARTITION lines_r2 FOR VALUES IN ('r2')",
  ...TABLES.flatMap((table) => [
    insertInto(table, `generate_series(2, ${2 * table.rows}, 2)`, 0),
    `CREATE TRIGGER audit AFTER INSERT OR UPDATE OR DELETE ON ${table.name} FOR EACH ROW EXECUTE FUNCTION audit('${table.name}')`,
    `ANALYZE ${table.name}`,
  ]),
].join(";\n");
