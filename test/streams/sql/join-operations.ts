/** The joins and lookups. */
import { areOrdered, mixPair, mixSql, valueAt } from "./expressions.ts";
import { keyId, makeKey } from "./keys.ts";
import {
  DISORDER_MS,
  GLOBAL_CHANGE,
  KEY_COUNT,
  TICK_MS,
  type Operation,
  type SqlContext,
} from "./scenario.ts";

const SQL_JOINS = { join: "JOIN", leftJoin: "LEFT JOIN", outerJoin: "FULL JOIN" } as const;
const ROW_EXISTS = {
  join: "l NOT NULL AND r NOT NULL",
  leftJoin: "l NOT NULL",
  outerJoin: "l NOT NULL OR r NOT NULL",
} as const;
const METHODS = ["join", "leftJoin", "outerJoin"] as const;

const beforeMs = (size: number): number => (size % 3) * 5 * TICK_MS;

function pairsSql(
  method: keyof typeof SQL_JOINS,
  { left, right, size, spanMs }: SqlContext,
): string {
  return `
      SELECT ifnull(a.k, b.k), max(ifnull(a.t, 0), ifnull(b.t, 0)), ${mixSql("a.v", "b.v")}
      FROM ${left} a ${SQL_JOINS[method]} ${right} b
      ON a.k = b.k AND b.t BETWEEN a.t - ${beforeMs(size)} AND a.t + ${spanMs}`;
}

export const streamJoins = METHODS.map((method): Operation => ({
  label: `stream.${method}`,
  inputs: ["stream", "stream"],
  output: "stream",
  waitsForTime: method !== "join",
  sql: (context) => pairsSql(method, context),
  span: {
    complete: (context, fromMs) => `${pairsSql(method, context)}
      WHERE ifnull(a.t, b.t - ${context.spanMs}) >= ${fromMs}
        AND ifnull(b.t, a.t - ${beforeMs(context.size)}) >= ${fromMs}`,
    lengthMs: ({ size, spanMs }) => Math.max(beforeMs(size), spanMs),
  },
  build({ stream, name, size, spanMs, graceMs }) {
    const window = { beforeMs: beforeMs(size), afterMs: spanMs, graceMs };
    const left = stream(0);
    const join: typeof left.outerJoin = left[method].bind(left);
    return join(name, stream(1), window).map(mixPair);
  },
}));

export const tableJoins = METHODS.map((method): Operation => ({
  label: `table.${method}`,
  inputs: ["table", "table"],
  output: "table",
  sql: ({ left, right }) => `
      SELECT k, t, iif(${ROW_EXISTS[method]}, ${mixSql("l", "r")}, NULL) FROM (
        SELECT k, t, ${valueAt(left, "a.k")} l, ${valueAt(right, "a.k")} r
        FROM (SELECT k, t FROM ${left} UNION SELECT k, t FROM ${right}) a)`,
  build({ table, name }) {
    const left = table(0);
    const join: typeof left.outerJoin = left[method].bind(left);
    return join(name, table(1)).map(mixPair);
  },
}));

export const foreignKeyJoins = (["join", "leftJoin"] as const).map((method): Operation => ({
  label: `table.${method} by foreign key`,
  inputs: ["table", "table"],
  output: "table",
  keys: "foreign",
  sql: ({ left, right }) => `
      WITH times AS (SELECT k, t FROM ${left} UNION SELECT a.k, b.t FROM ${left} a, ${right} b),
        lefts AS (SELECT k, t, ${valueAt(left, "a.k")} l FROM times a),
        pairs AS (
          SELECT *, iif(l % 11 = 0, NULL, ${valueAt(right, `l % ${KEY_COUNT}`)}) r FROM lefts a)
      SELECT k, t, iif(${ROW_EXISTS[method]}, ${mixSql("l", "r")}, NULL) FROM pairs`,
  build({ table, name, step }) {
    const by = (value: number) =>
      value % 11 === 0 ? null : makeKey(step.inputs[1]!.keyFormat, value % KEY_COUNT);
    return method === "join"
      ? table(0).join(name, table(1), { by }).map(mixPair)
      : table(0).leftJoin(name, table(1), { by }).map(mixPair);
  },
}));

export const lookup: Operation = {
  label: "lookup",
  inputs: ["stream", "table"],
  output: "stream",
  accepts: areOrdered,
  ties: ({ left, right }) => `SELECT k FROM ${left} JOIN ${right} USING (k, t)`,
  sql: ({ left, right }) => `SELECT k, t, ${mixSql("v", valueAt(right, "a.k"))} FROM ${left} a`,
  build: ({ stream, table }) => stream(0).lookup(table(1), { orFirstRow: false }).map(mixPair),
};

/** Its table must be a source, for which this is the default. */
export const lookupOrFirstRow: Operation = {
  ...lookup,
  label: "lookup with orFirstRow",
  sql: ({ left, right }) => `
      SELECT k, t, ${mixSql("v", "found")} FROM (
        SELECT *, iif(
          EXISTS (SELECT * FROM ${right} b WHERE b.k = a.k AND b.t <= a.t),
          ${valueAt(right, "a.k")},
          (SELECT v FROM ${right} b WHERE b.k = a.k AND v NOT NULL ORDER BY t LIMIT 1)) found
        FROM ${left} a)`,
  build: ({ stream, table }) => stream(0).lookup(table(1)).map(mixPair),
};

export const otherLookups: readonly Operation[] = [
  {
    ...lookup,
    label: "versioned lookup",
    inputs: ["stream", "versioned table"],
    accepts: (inputs) => areOrdered(inputs.slice(1)),
  },
  {
    ...lookup,
    label: "lookup with graceMs",
    inputs: ["stream", "versioned table"],
    waitsForTime: true,
    accepts: () => true,
    build: ({ stream, table, name }) =>
      stream(0)
        .lookup(table(1), {
          name,
          graceMs: DISORDER_MS + TICK_MS,
          keepRows: true,
          orFirstRow: false,
        })
        .map(mixPair),
  },
  {
    label: "global lookup",
    inputs: ["stream", "global table"],
    output: "stream",
    keys: "foreign",
    sql: ({ left, right }) => `
      SELECT a.k, a.t, ${mixSql("a.v", "b.v")} FROM ${left} a
      LEFT JOIN (SELECT k, max(t), v FROM ${right} GROUP BY k) b
      ON b.k = iif(a.t > ${GLOBAL_CHANGE.time} AND a.k < 3, ${GLOBAL_CHANGE.key}, a.v % ${KEY_COUNT})`,
    build: ({ stream, globalTable, step }) =>
      stream(0)
        .lookup(globalTable(1), {
          by: (value, { key, time }) =>
            makeKey(
              step.inputs[1]!.keyFormat,
              time > GLOBAL_CHANGE.time && keyId(key) < 3 ? GLOBAL_CHANGE.key : value % KEY_COUNT,
            ),
        })
        .map(mixPair),
  },
];
