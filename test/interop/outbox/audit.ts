/** Compares what kcat reads with what psql reads. No code of Moldau takes part. */
import assert from "node:assert/strict";
import { need } from "../cache.ts";
import type { Postgres } from "../postgres.ts";
import { run } from "../processes.ts";

type Transfer = Readonly<Record<"tid" | "id" | "bid" | "aid" | "delta", number>>;

export const CREATE_SLOT = "SELECT pg_create_logical_replication_slot('audit', 'test_decoding')";

/** The ids of the history in the order of their commits, from the write-ahead log. */
export async function readCommitOrder(postgres: Postgres): Promise<number[]> {
  const changes = await postgres.query(
    "SELECT data FROM pg_logical_slot_peek_changes('audit', NULL, NULL) WHERE data LIKE 'table public.pgbench_history: INSERT%'",
  );
  return changes.map((change) => Number(/ id\[integer\]:(\d+)/.exec(change)![1]));
}

export async function readTopic(
  bootstrap: string,
  topic: string,
  isolation = "read_committed",
): Promise<string[]> {
  const args = [
    "-Ceq",
    "-b",
    bootstrap,
    "-t",
    topic,
    "-X",
    `isolation.level=${isolation}`,
    "-f",
    "%k|%s\n",
  ];
  const { code, stdout, stderr } = await run(need("kcat"), args);
  assert.equal(code, 0, stderr);
  return stdout.split("\n").filter((line) => line !== "");
}

export function assertSame(what: string, { read, rows }: { read: string[]; rows: string[] }): void {
  const [distinct, expected] = [new Set(read), new Set(rows)];
  const faults = {
    repeated: read.length - distinct.size,
    missing: rows.filter((row) => !distinct.has(row)).length,
    unknown: read.filter((line) => !expected.has(line)).length,
  };
  assert.ok(
    Object.values(faults).every((count) => count === 0),
    `kcat's output differs from the ${rows.length} ${what}: ${JSON.stringify(faults)}`,
  );
}

async function checkBalances(postgres: Postgres, transfers: readonly Transfer[]): Promise<void> {
  for (const [table, key, balance] of [
    ["accounts", "aid", "abalance"],
    ["tellers", "tid", "tbalance"],
    ["branches", "bid", "bbalance"],
  ] as const) {
    const read = [...Map.groupBy(transfers, (transfer) => transfer[key])]
      .map(([id, own]) => `${id}|${own.reduce((sum, { delta }) => sum + delta, 0)}`)
      .filter((line) => !line.endsWith("|0"));
    const rows = await postgres.query(
      `SELECT ${key}, ${balance} FROM pgbench_${table} WHERE ${balance} <> 0`,
    );
    assertSame(`balances of ${table}`, { read, rows });
  }
}

/** The log ends before the promotion, and the running balances cover all events. Returns how many events were overtaken. */
async function checkOrder(
  postgres: Postgres,
  transfers: readonly Transfer[],
  commitOrder: readonly number[],
): Promise<number> {
  const balances = new Set(await postgres.query("SELECT id, balance FROM pgbench_history"));
  const misplaced = { byLog: 0, byBalance: 0 };
  let overtaken = 0;
  for (const own of Map.groupBy(transfers, ({ tid }) => tid).values()) {
    const ids = new Set(own.map(({ id }) => id));
    const logged = commitOrder.filter((id) => ids.has(id));
    let balance = 0;
    for (const [index, { id, delta }] of own.entries()) {
      balance += delta;
      if (!balances.has(`${id}|${balance}`)) misplaced.byBalance++;
      if (id !== (logged[index] ?? id)) misplaced.byLog++;
      if (id < (own[index - 1]?.id ?? 0)) overtaken++;
    }
  }
  assert.deepEqual(
    misplaced,
    { byLog: 0, byBalance: 0 },
    `events are out of order: ${JSON.stringify(misplaced)}`,
  );
  return overtaken;
}

/** Returns the figures of the run. None may be 0, because the run would then have missed a case. */
export async function audit(
  postgres: Postgres,
  bootstrap: string,
  commitOrder: readonly number[],
): Promise<string> {
  const read = await readTopic(bootstrap, "history");
  assertSame("rows of pgbench_history", {
    read,
    rows: await postgres.query("SELECT tid, id, bid, aid, delta, mtime FROM pgbench_history"),
  });
  const transfers = read.map((line): Transfer => {
    const [tid = NaN, id = NaN, bid = NaN, aid = NaN, delta = NaN] = line.split("|").map(Number);
    return { tid, id, bid, aid, delta };
  });
  await checkBalances(postgres, transfers);
  const reminders = (condition: string): Promise<string[]> =>
    postgres.query(`SELECT name, 'due' FROM reminders WHERE ${condition}`);
  const due = await reminders("cancelled IS NOT true");
  assertSame("due reminders", { read: await readTopic(bootstrap, "reminders"), rows: due });
  const figures = Object.entries({
    events: read.length,
    "also in the order of the log": commitOrder.length,
    "overtaken before their commit": await checkOrder(postgres, transfers, commitOrder),
    "aborted copies":
      (await readTopic(bootstrap, "history", "read_uncommitted")).length - read.length,
    "due reminders": due.length,
    cancelled: (await reminders("cancelled")).length,
    "cancelled too late": (await reminders("NOT cancelled")).length,
  });
  const text = figures.map(([what, count]) => `${count} ${what}`).join(", ");
  assert.ok(
    figures.every(([, count]) => count > 0),
    `the run has missed a case: ${text}`,
  );
  return text;
}
