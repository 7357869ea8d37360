/** The operations that make or change one table. */
import { areOrdered, dependsOnOrder, mix, mixSql } from "./expressions.ts";
import { keyId } from "./keys.ts";
import { KEY_COUNT, type Operation } from "./scenario.ts";

const fromStream = { inputs: ["stream"], output: "table" } as const;
const onTable = { inputs: ["table"], output: "table" } as const;

/** Late records and those with a wrong clock keep their own keys. */
const GROUP_SQL = `iif(k < ${KEY_COUNT}, v % ${KEY_COUNT}, k)`;
const groupOf = (value: number, { key }: { readonly key: unknown }): string =>
  `${keyId(key) < KEY_COUNT ? value % KEY_COUNT : keyId(key)}`;

export const aggregations: readonly Operation[] = [
  {
    ...fromStream,
    ...dependsOnOrder,
    label: "toTable",

    sql: ({ left }) => `SELECT k, t, iif(v % 7 = 0, NULL, v) FROM ${left}`,
    build: ({ stream, name }) =>
      stream(0)
        .map((value) => (value % 7 === 0 ? null : value))
        .toTable(name),
  },
  {
    ...fromStream,
    label: "count",
    sql: ({ left }) => `SELECT k, t, count(*) OVER (PARTITION BY k ORDER BY t) FROM ${left}`,
    build: ({ stream, name }) => stream(0).count(name),
  },
  {
    ...fromStream,
    ...dependsOnOrder,
    label: "aggregate",

    sql: ({ left }) => `
      WITH RECURSIVE
        numbered AS (SELECT *, row_number() OVER (PARTITION BY k ORDER BY t) n FROM ${left}),
        folded(k, t, v, n) AS (
          SELECT DISTINCT k, 0, 0, 0 FROM ${left}
          UNION ALL SELECT b.k, b.t, ${mixSql("a.v", "b.v")}, b.n
          FROM folded a JOIN numbered b ON b.k = a.k AND b.n = a.n + 1)
      SELECT k, t, v FROM folded WHERE n > 0`,
    build: ({ stream, name, slowly }) =>
      stream(0).aggregate(name, { start: () => 0, add: (all, value) => slowly(mix(all, value)) }),
  },
];

export const tableOperations: readonly Operation[] = [
  {
    ...fromStream,
    ...dependsOnOrder,
    label: "number of updates with holdMs",
    waitsForTime: true,
    skipsChanges: true,
    sql: ({ left, spanMs }) => `
      WITH RECURSIVE waits(k, t) AS (
        SELECT k, min(t) FROM ${left} GROUP BY k
        UNION ALL SELECT k, (SELECT min(t) FROM ${left} b WHERE b.k = a.k AND b.t >= a.t + ${spanMs})
        FROM waits a WHERE t NOT NULL)
      SELECT k, max(t), count(t) FROM waits GROUP BY k`,
    build: ({ stream, name, spanMs }) =>
      stream(0)
        .count(`${name}-all`)
        .updates({ name: `${name}-held`, holdMs: spanMs })
        .count(name),
  },
  {
    ...onTable,
    label: "table.filter",
    sql: ({ left, size }) => `SELECT k, t, iif(v % ${size + 1} > 0, v, NULL) FROM ${left}`,
    build: ({ table, size }) => table(0).filter((value) => value % (size + 1) > 0),
  },
  {
    ...onTable,
    label: "table.map",
    sql: ({ left, size }) => `SELECT k, t, v + ${size} FROM ${left}`,
    build: ({ table, size }) => table(0).map((value) => value + size),
  },
  {
    ...onTable,
    label: "regroup",
    keys: "string",
    sql: ({ left }) => `
      SELECT k, t, (
        SELECT sum(v + 1) FROM (SELECT DISTINCT * FROM ${left}) b
        WHERE ${GROUP_SQL} = a.k
          AND t = (SELECT max(t) FROM ${left} c WHERE c.k = b.k AND c.t <= a.t))
      FROM (SELECT DISTINCT ${GROUP_SQL} k, times.t
            FROM ${left}, (SELECT t FROM ${left}) times WHERE v NOT NULL) a`,
    build: ({ table, name, slowly }) =>
      table(0).regroup<number | null>(name, groupOf, {
        start: () => 0,
        add: (sum, value) => slowly(sum! + value + 1),
        remove: (sum, value) => sum! - value - 1 || null,
      }),
  },
  {
    ...onTable,
    label: "updates.toTable",
    accepts: areOrdered,
    sql: ({ left }) => `SELECT * FROM ${left}`,
    build: ({ table, name }) => table(0).updates().toTable(name),
  },
  {
    ...onTable,
    label: "updates with holdMs",
    waitsForTime: true,
    skipsChanges: true,
    accepts: areOrdered,
    sql: ({ left }) => `SELECT * FROM ${left}`,
    build: ({ table, name, spanMs }) =>
      table(0)
        .updates({ name: `${name}-held`, holdMs: spanMs })
        .toTable(name),
  },
  {
    ...dependsOnOrder,
    label: "updates",
    inputs: ["table"],
    output: "stream",
    // A join may pass through intermediate rows, which SQL does not define.
    accepts: (inputs) =>
      areOrdered(inputs) &&
      inputs.every(({ operation }) => operation === undefined || aggregations.includes(operation)),
    sql: ({ left }) => `SELECT * FROM ${left} WHERE v NOT NULL`,
    build: ({ table }) =>
      table(0)
        .updates()
        .filter((value) => value !== null),
  },
];
