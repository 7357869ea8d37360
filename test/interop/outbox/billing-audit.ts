/** Compares the orders that kcat reads with the payments that psql reads. No code of Moldau takes part. */
import assert from "node:assert/strict";
import { need } from "../cache.ts";
import type { Postgres } from "../postgres.ts";
import { run } from "../processes.ts";
import { assertSame, readTopic } from "./audit.ts";

/** A line of `kcat -J`. The headers are a list of names and values in turn. */
interface Read {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly key: string;
  readonly payload: string;
  readonly headers?: readonly string[];
}

async function readRecords(bootstrap: string, topics: readonly string[]): Promise<Read[]> {
  const lines = await Promise.all(
    topics.map(async (topic) => {
      const args = ["-CeqJ", "-b", bootstrap, "-t", topic, "-X", "isolation.level=read_committed"];
      const { code, stdout, stderr } = await run(need("kcat"), args);
      assert.equal(code, 0, stderr);
      return stdout.split("\n").filter((line) => line !== "");
    }),
  );
  return lines.flat().map((line) => JSON.parse(line) as Read);
}

function headerOf({ headers = [] }: Read, name: string): string | undefined {
  const at = headers.findLastIndex((text, index) => index % 2 === 0 && text === name);
  return at < 0 ? undefined : headers[at + 1];
}

const outboxIdOf = (record: Read): string | undefined =>
  headerOf(record, "moldau.outbox.topic") === undefined ? undefined : headerOf(record, "id");
const positionOf = ({ topic, partition, offset }: Read): string =>
  `${topic}|${partition}|${offset}`;
/** Only a valid order has an amount here. */
const centsOf = ({ payload }: Read): number =>
  Number(/^\{"cents":(\d+)\}$/.exec(payload)?.[1] ?? 0);
const totalOf = (records: readonly Read[]): number =>
  records.reduce((sum, record) => sum + centsOf(record), 0);

/** Returns the number of letters. An invalid order may get a second letter after a crash. */
async function checkLetters(bootstrap: string, topics: string[], invalid: Read[]): Promise<number> {
  const letters = await readRecords(bootstrap, topics);
  const causes = new Map(
    letters.map((letter) => {
      const header = (name: string): string | undefined =>
        headerOf(letter, `moldau.deadletter.${name}`);
      return [["topic", "partition", "offset"].map(header).join("|"), header("error")];
    }),
  );
  const rows = invalid.map(positionOf);
  const ofValid = [...causes].filter(([position]) => !rows.includes(position));
  assert.deepEqual(ofValid, [], `valid orders have dead letters: ${ofValid.join("; ")}`);
  assertSame("invalid orders", { read: [...causes.keys()], rows });
  return letters.length;
}

/** Returns the figures of the run. None may be 0, because the run would then have missed a case. */
export async function auditBilling(
  postgres: Postgres,
  bootstrap: string,
  sources: readonly string[],
): Promise<string> {
  const records = await readRecords(bootstrap, sources);
  const copies = Map.groupBy(records, (record) => outboxIdOf(record) ?? positionOf(record));
  const orders = [...copies.values()].map(([first]) => first!);
  const valid = orders.filter((order) => centsOf(order) > 0);
  const invalid = orders.filter((order) => centsOf(order) === 0);
  const expected = valid.map((order) => `${order.key}|${positionOf(order)}|${centsOf(order)}`);

  const totals = {
    kcat: `${valid.length}|${totalOf(valid)}`,
    sql: (await postgres.query("SELECT count(*), sum(cents) FROM payments")).join(),
  };
  const letterTopics = sources.map((source) => `${source}-dead`);
  const letters = await checkLetters(bootstrap, letterTopics, invalid);
  assert.equal(totals.sql, totals.kcat, `count|cents differ: ${JSON.stringify(totals)}`);
  const rows = await postgres.query(
    "SELECT customer, source, partition, position, cents FROM payments",
  );
  assertSame("payments", { read: expected, rows });
  const events = await readTopic(bootstrap, "paid");
  assertSame("payments that need an event", { read: events, rows });
  assertSame("balances", {
    read: [...Map.groupBy(valid, ({ topic, key }) => `${topic}|${key}`)].map(
      ([account, own]) => `${account}|${totalOf(own)}`,
    ),
    rows: await postgres.query("SELECT source, customer, cents FROM balances"),
  });
  assertSame("orders of the outbox", {
    read: orders.flatMap((order) => outboxIdOf(order) ?? []),
    rows: await postgres.query("SELECT id FROM placed"),
  });

  const figures = Object.entries({
    "valid orders": valid.length,
    payments: rows.length,
    "follow-up events": events.length,
    "cents in both": totalOf(valid),
    "with an outbox id": valid.filter((order) => outboxIdOf(order) !== undefined).length,
    "without one": valid.filter((order) => outboxIdOf(order) === undefined).length,
    "copies skipped": records.length - orders.length,
    "invalid orders": invalid.length,
    "dead letters": letters,
  });
  const text = figures.map(([what, count]) => `${count} ${what}`).join(", ");
  assert.ok(
    figures.every(([, count]) => count > 0),
    `the run has missed a case: ${text}`,
  );
  return text;
}
