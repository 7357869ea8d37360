/** Compares what kcat has read with what SQL has read. No code of Moldau takes part. */
import { isDeepStrictEqual } from "node:util";
import type { TopicRecord } from "./broker.fixture.ts";
import type { Change, Excuse, Row } from "./ledger.fixture.ts";

const NEIGHBOURS_SHOWN = 4;
const CHARACTERS_SHOWN = 24;

/** The records of a table's topic, and all that is known about the table. */
export interface Evidence {
  readonly capture: string;
  readonly records: readonly TopicRecord[];
  readonly changes: ReadonlyMap<string, readonly Change[]>;
  readonly excuses: readonly Pick<Excuse, "kind" | "from" | "to">[];
  /** Each list of columns with which the capture has run, the newest last. */
  readonly lists: readonly (readonly string[])[];
  /** The rows of the table, if the writes have stopped. */
  readonly rows?: ReadonlyMap<string, Row>;
}

interface Published extends TopicRecord {
  readonly op: string | undefined;
  readonly row: Row | null;
}

const BEFORE_ALL: Change = { op: "silent", row: null, keepsLarge: false, batch: 0 };

function headerOf({ headers = [] }: TopicRecord, name: string): string | undefined {
  return headers.find((_, at) => at % 2 === 1 && headers[at - 1] === name);
}

/** A missing column counts as null. */
function shows(value: Row | null, row: Row | null, list: readonly string[]): boolean {
  if (value === null || row === null) return value === row;
  return (
    Object.keys(value).every((column) => list.includes(column)) &&
    list.every((column) => isDeepStrictEqual(value[column] ?? null, row[column] ?? null))
  );
}

function isDue({ op, batch, keepsLarge }: Change, { excuses }: Evidence): boolean {
  const isExcused = excuses.some(
    ({ kind, from, to }) => from <= batch && batch <= to && (kind === "gap" || keepsLarge),
  );
  return op !== "silent" && !isExcused;
}

/** A problem, with the record and the change at which it shows. */
type Problem = readonly [what: string, record: number, change: number];

/**
 * Follows the records of a key through its changes. A streamed record is a later change than the record before it, a copied
 * one may be the same, and no due change may lie between them. Rows can be equal, so a record can have several places.
 */
function follow(
  records: readonly Published[],
  changes: readonly Change[],
  evidence: Evidence,
): Problem | undefined {
  const due = changes.map((change) => isDue(change, evidence));
  let places = [0];
  for (const [index, { op, row }] of records.entries()) {
    const isShown = (change: Change): boolean =>
      evidence.lists.some((list) => shows(row, change.row, list));
    const next = new Set<number>();
    for (const place of places) {
      for (let at = op === "copy" ? place : place + 1; at < changes.length; at++) {
        const isNewAndDue = at > place && due[at]!;
        if ((op === "copy" ? !isNewAndDue : op === changes[at]!.op) && isShown(changes[at]!))
          next.add(at);
        if (isNewAndDue) break;
      }
    }
    const last = Math.max(...places);
    if (next.size === 0) {
      const [earlier, later] = [changes.slice(0, last + 1), changes.slice(last + 1)];
      if (later.some(isShown)) return ["a change is missing, or has the wrong op", index, last];
      if (earlier.some(isShown)) return ["a change is repeated, or a row goes back", index, last];
      return ["a record is a row that never existed", index, last];
    }
    places = [...next];
  }
  const last = Math.max(...places);
  return due.includes(true, last + 1)
    ? ["the last changes are missing", records.length, last]
    : undefined;
}

function judgeKey(
  key: string,
  records: readonly Published[],
  changes: readonly Change[],
  evidence: Evidence,
): Problem | undefined {
  const { capture, lists, rows } = evidence;
  const list = lists.at(-1)!;
  for (const [index, record] of records.entries()) {
    const problem = (what: string): Problem => [what, index, changes.length];
    if (headerOf(record, "capture") !== capture)
      return problem("a record lacks the capture's name");
    if (record.partition !== records[0]!.partition) return problem("a key is in two partitions");
    if (Object.keys(record.row ?? {}).some((column) => !list.includes(column)))
      return problem("a record has an unlisted column");
    if (record.op === "copy" && record.payload === (records[index - 1]?.payload ?? null))
      return problem("a comparison has written what the topic had already");
  }
  if (rows !== undefined && !shows(records.at(-1)?.row ?? null, rows.get(key) ?? null, list))
    return ["the topic differs from the table at the end", records.length, changes.length];
  return follow(records, changes, evidence);
}

function around<T>(items: readonly T[], at: number, describe: (item: T) => string): string[] {
  const first = Math.max(0, at - NEIGHBOURS_SHOWN);
  return items
    .slice(first, at + NEIGHBOURS_SHOWN)
    .map((item, index) => `  ${first + index === at ? ">" : " "} ${describe(item)}`);
}

function shorten(row: Row | null): string {
  return JSON.stringify(row, (_, value: unknown) =>
    typeof value === "string" && value.length > CHARACTERS_SHOWN
      ? `${value.slice(0, 8)}…(${value.length})`
      : value,
  );
}

/** Returns one text for each kind of problem, with the first key that has it. */
export function judge(evidence: Evidence): string[] {
  const published = evidence.records.map((record): Published => ({
    ...record,
    op: headerOf(record, "op"),
    row: record.payload === null ? null : (JSON.parse(record.payload) as Row),
  }));
  const byKey = Map.groupBy(published, ({ key }) => key);
  const keys = new Set([
    ...byKey.keys(),
    ...evidence.changes.keys(),
    ...(evidence.rows?.keys() ?? []),
  ]);
  const found = [...keys].flatMap((key) => {
    const [records, changes] = [
      byKey.get(key) ?? [],
      [BEFORE_ALL, ...(evidence.changes.get(key) ?? [])],
    ];
    const problem = judgeKey(key, records, changes, evidence);
    return problem === undefined ? [] : [{ key, records, changes, problem }];
  });
  return Array.from(
    Map.groupBy(found, ({ problem }) => problem[0]),
    ([what, all]) => {
      const { key, records, changes, problem } = all[0]!;
      return [
        `${what} (${all.length} keys). The records of the key ${key}:`,
        ...around(
          records,
          problem[1],
          ({ partition, offset, op, row }) => `${partition}:${offset} ${op} ${shorten(row)}`,
        ),
        "  Its changes:",
        ...around(
          changes,
          problem[2],
          (change) =>
            `batch ${change.batch} ${change.op}${isDue(change, evidence) ? " (due)" : ""} ${shorten(change.row)}`,
        ),
      ].join("\n");
    },
  );
}
