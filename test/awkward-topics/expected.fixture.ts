/** The right answers: kcat's output in SQLite. Nothing here comes from the product. */
import assert from "node:assert/strict";
import { DatabaseSync, type SQLInputValue } from "node:sqlite";
import { timeOf, type FrontEnd, type Position, type Question } from "./question.fixture.ts";
import { readRecording } from "./recording.fixture.ts";

const FRACTION_DIGITS = 30;
const WHOLE_DIGITS = 30;

/** A decimal number as a whole number, because SQLite's own numbers have 16 digits. */
function scaled(text: unknown): bigint {
  const [, whole, fraction = ""] =
    /^"?(-?\d+)(?:\.(\d+))?"?$/.exec(String(text)) ?? assert.fail(`${String(text)} is no decimal`);
  return BigInt(whole + fraction.padEnd(FRACTION_DIGITS, "0"));
}

/** A text that sorts and compares as the number does. */
export function exact(text: unknown): string {
  return sortable(scaled(text));
}

function sortable(number: bigint): string {
  return String(number + 2n * 10n ** BigInt(WHOLE_DIGITS + FRACTION_DIGITS));
}

function load(): DatabaseSync {
  const database = new DatabaseSync(":memory:");
  database.function("exact", exact);
  database.aggregate("exact_sum", {
    start: "0",
    step: (sum, text) => String(BigInt(String(sum)) + scaled(text)),
    result: (sum) => sortable(BigInt(String(sum))),
  });
  database.exec(`
    CREATE TABLE logs (topic, partition INTEGER, first INTEGER, stable INTEGER, "end" INTEGER);
    CREATE TABLE records (topic, partition INTEGER, offset INTEGER, timestamp INTEGER,
                          key TEXT, value TEXT, headers TEXT, state TEXT)`);
  const addLog = database.prepare("INSERT INTO logs VALUES (?, ?, ?, ?, ?)");
  const add = database.prepare("INSERT INTO records VALUES (?, ?, ?, ?, ?, ?, ?, ?)");
  for (const { topic, partition, first, stable, end, records } of readRecording().partitions) {
    addLog.run(topic, partition, first, stable, end);
    for (const { offset, timestamp, keyText, valueText, headers, isCommitted } of records) {
      const state = isCommitted ? "committed" : offset < stable ? "aborted" : "held";
      add.run(topic, partition, offset, timestamp, keyText, valueText, headers, state);
    }
  }
  return database;
}

const database = load();

export function query<T>(sql: string, ...values: SQLInputValue[]): T[] {
  return database.prepare(sql).all(...values) as T[];
}

export interface Log {
  readonly topic: string;
  readonly partition: number;
  readonly first: number;
  readonly stable: number;
  readonly end: number;
}

export interface Stored {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  /** `held` is in or behind an open transaction. */
  readonly state: "committed" | "aborted" | "held";
}

export function logsOf({ topic, partition }: Question): Log[] {
  const all = query<Log>("SELECT * FROM logs WHERE topic = ?", topic);
  return all.filter((log) => (partition ?? log.partition) === log.partition);
}

/** Whether a start is no offset outside the log. */
export function isInLog(question: Question): boolean {
  const { from } = question;
  if (from === undefined || !("offset" in from)) return true;
  return logsOf(question).every(({ first, end }) => first <= from.offset && from.offset <= end);
}

export function recordsIn({ topic, partition }: Log, condition: string, ending = ""): Stored[] {
  const sql = `SELECT * FROM records WHERE topic = ? AND partition = ? AND (${condition}) ${ending}`;
  return query<Stored>(sql, topic, partition);
}

/** The offset of a position, as a consumer or a group gets it. */
export function offsetIn(log: Log, position: Position, uncommitted = false): number {
  if ("offset" in position) return Math.min(log.end, Math.max(log.first, position.offset));
  if ("minute" in position)
    return recordsIn(log, `timestamp >= ${timeOf(position)}`)[0]?.offset ?? log.end;
  const visible = uncommitted ? "true" : "state = 'committed'";
  const last = recordsIn(log, visible, `ORDER BY offset DESC LIMIT ${position.last}`);
  return last.at(-1)?.offset ?? log.end;
}

/** The records that meet a question, whatever their transactions. */
export function recordsOf(question: Question, meaning: FrontEnd["meaning"]): Stored[] {
  const { from, until, uncommitted, sql = "true" } = question;
  return logsOf(question).flatMap((log) => {
    const bound = (position: Position | undefined, operator: string): string => {
      if (position === undefined) return "true";
      return "minute" in position && (meaning === "selects" || meaning === "newest")
        ? `timestamp ${operator} ${timeOf(position)}`
        : `offset ${operator} ${offsetIn(log, position, uncommitted)}`;
    };
    return recordsIn(log, `(${sql}) AND ${bound(from, ">=")} AND ${bound(until, "<")}`);
  });
}
