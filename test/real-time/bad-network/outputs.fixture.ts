/** Reads all topics with kcat, and compares the outputs with the inputs in SQL. */
import type { Deployment } from "./deployment.fixture.ts";
import { KCAT_CONSUMER, type Observer } from "./observer.fixture.ts";
import { GRACE_MS, WINDOW_MS } from "./shop.fixture.ts";

const TOPICS = ["orders", "payments", "invoices", "totals", "final-totals"];
const ROWS_SHOWN = 3;

/** `place` is the position of a row among those of its key, so equal rows also have an equal order. */
const VIEWS = `
  CREATE VIEW records AS
    SELECT line->>'topic' AS topic, line->>'key' AS key, (line->>'ts')::bigint AS time, (line->>'payload')::jsonb AS value,
      row_number() OVER (PARTITION BY line->>'topic', line->>'key' ORDER BY (line->>'offset')::bigint) AS place
    FROM seen WHERE kind = 'record';
  CREATE VIEW entries AS
    SELECT topic, key, place, (value->>'number')::int AS number, (value->>'amount')::int AS amount, time - time % ${WINDOW_MS} AS start, time
    FROM records;
  CREATE VIEW windows AS
    SELECT topic, key, place, (value->>'start')::bigint AS start, (value#>>'{value,sum}')::bigint AS sum, (value#>>'{value,last}')::int AS last
    FROM records;
  CREATE VIEW summed_payments AS
    SELECT * FROM entries WHERE topic = 'payments' AND number NOT IN (SELECT line::int FROM seen WHERE kind = 'dropped');
  CREATE VIEW running_sums AS
    SELECT key, row_number() OVER (PARTITION BY key ORDER BY place) AS place, start,
      sum(amount) OVER (PARTITION BY key, start ORDER BY place) AS sum, number AS last
    FROM summed_payments;
  CREATE VIEW window_sums AS
    SELECT key, row_number() OVER (PARTITION BY key ORDER BY start) AS place, start, sum(amount), max(number) AS last
    FROM summed_payments GROUP BY key, start;`;

const entriesOf = (topic: string): string =>
  `SELECT key, place, number, amount FROM entries WHERE topic = '${topic}'`;
const windowsOf = (topic: string): string =>
  `SELECT key, place, start, sum, last FROM windows WHERE topic = '${topic}'`;
const rowsOf = (table: string, order: string): string =>
  `SELECT customer AS key, row_number() OVER (PARTITION BY customer ORDER BY ${order}) AS place, number, amount FROM ${table}`;

/** An output must have the rows of `expected` and no others. If `due` is given, it needs only those rows. */
interface Comparison {
  readonly actual: string;
  readonly expected: string;
  readonly due?: string;
}

const COMPARISONS: Readonly<Record<string, Comparison>> = {
  "the topic payments": {
    actual: entriesOf("payments"),
    expected: `
      SELECT line->>'account' AS key, row_number() OVER (PARTITION BY line->>'account' ORDER BY (line->>'number')::int) AS place,
        (line->>'number')::int AS number, (line->>'amount')::int AS amount
      FROM seen WHERE kind = 'payment'`,
  },
  "the topic orders": { actual: entriesOf("orders"), expected: rowsOf("orders", "number") },
  "the table billed": {
    actual: rowsOf("billed", "position"),
    expected: rowsOf("orders", "number"),
  },
  "the topic invoices": { actual: entriesOf("invoices"), expected: entriesOf("payments") },
  "the topic totals": { actual: windowsOf("totals"), expected: "TABLE running_sums" },
  "the topic final-totals": {
    actual: windowsOf("final-totals"),
    expected: "TABLE window_sums",
    due: `SELECT * FROM window_sums WHERE start + ${WINDOW_MS + GRACE_MS} < (SELECT max(time) FROM summed_payments WHERE key = window_sums.key)`,
  },
  "the answers to queries": {
    actual: `
      SELECT DISTINCT line->>'account' AS key, (line#>>'{newest,start}')::bigint AS start,
        (line#>>'{newest,value,sum}')::bigint AS sum, (line#>>'{newest,value,last}')::int AS last
      FROM seen WHERE kind = 'query' AND line ? 'newest'`,
    expected: "SELECT key, start, sum, last FROM running_sums",
    due: "SELECT key, start, sum, last FROM running_sums WHERE false",
  },
};

/**
 * Returns one sentence for each difference.
 *
 * @param dropped The numbers of the payments that the stream program was allowed to drop.
 */
export async function compareOutputs(
  { network, database }: Deployment,
  { payments, timeline }: Observer,
  dropped: readonly number[],
): Promise<string[]> {
  const records: unknown[] = [];
  for (const topic of TOPICS) {
    const lines = await network.output("judge", [...KCAT_CONSUMER, "-e", "-t", topic]);
    for (const line of lines.split("\n")) if (line !== "") records.push(JSON.parse(line));
  }
  await database.query(`CREATE TABLE seen (kind text, line jsonb); ${VIEWS}`);
  const seen = { record: records, payment: payments, query: timeline.reportsOf("query"), dropped };
  for (const [kind, lines] of Object.entries(seen))
    await database.query("INSERT INTO seen SELECT $1, jsonb_array_elements($2)", [
      kind,
      JSON.stringify(lines),
    ]);

  const differences: string[] = [];
  for (const [output, { actual, expected, due = expected }] of Object.entries(COMPARISONS)) {
    const sides = {
      missing: `(${due}) EXCEPT ALL (${actual})`,
      wrong: `(${actual}) EXCEPT ALL (${expected})`,
    };
    for (const [problem, difference] of Object.entries(sides)) {
      const { rows } = await database.query(`${difference} ORDER BY 1, 2`);
      if (rows.length > 0)
        differences.push(
          `${output}: ${rows.length} rows are ${problem}, first ${JSON.stringify(rows.slice(0, ROWS_SHOWN))}`,
        );
    }
  }
  return differences;
}
