import assert from "node:assert/strict";
import type pg from "pg";
import { nodeClock } from "../../src/common/platform/node/clock.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import type { Consumer, Kafka } from "../../src/libraries/client/index.ts";
import { PARTITIONS, topicOf } from "./contestants.ts";

const SILENT_MS_MAX = 60_000;
/** The status of a row after its insert and after its update. */
const STATUSES = ["placed", "delivered"] as const;
const STATUS_FIELDS = STATUSES.map((status) => Buffer.from(`"status":"${status}"`));

let tables = 0;

/** A new table, and a consumer that checks its topic. Each row is inserted, and may then be updated once. */
export class Orders implements AsyncDisposable {
  readonly table = `orders${++tables}`;
  readonly #kafka: Kafka;
  readonly #writer: pg.ClientBase;
  /** How many changes of each row have arrived. */
  readonly #arrived: Uint8Array;
  #consumer: Consumer<string> | undefined;

  /** The ids are below `rows`. */
  constructor(kafka: Kafka, writer: pg.ClientBase, rows: number) {
    this.#kafka = kafka;
    this.#writer = writer;
    this.#arrived = new Uint8Array(rows);
  }

  async create(): Promise<void> {
    await this.#writer.query(`
      CREATE TABLE ${this.table} (
        id bigint PRIMARY KEY, customer_id bigint NOT NULL, restaurant_id integer NOT NULL, status text NOT NULL,
        total numeric(8, 2) NOT NULL, is_gift boolean NOT NULL, address text NOT NULL, remark text, created_at timestamptz NOT NULL)`);
    const name = topicOf(this.table);
    // Compaction could remove an insert before the consumer has read it.
    const config = { "cleanup.policy": "compact", "min.compaction.lag.ms": "3600000" };
    await this.#kafka.admin.createTopic({ name, partitions: PARTITIONS, config });
    this.#consumer = this.#kafka.consume(name, { from: "earliest" });
  }

  /** The statement that inserts `count` rows. `first` is an expression of SQL. */
  insertSql(first: number | string, count: number): string {
    return `INSERT INTO ${this.table}
      SELECT n, hashint4(n) & 1048575, n % 500, '${STATUSES[0]}', (hashint4(n) & 8191) / 100.0, n % 9 = 0,
        'Street ' || left(md5(n::text), 12) || ', Praha', CASE WHEN n % 3 = 0 THEN 'Please ring twice' END, clock_timestamp()
      FROM generate_series(${first}, ${first} + ${count - 1}) n`;
  }

  updateSql(first: number | string, count: number): string {
    return `UPDATE ${this.table} SET status = '${STATUSES[1]}' WHERE id >= ${first} AND id < ${first} + ${count}`;
  }

  /** Reads the next `count` changes, and rejects if one is repeated or out of order. Resolves with the time at which each arrived. */
  async receive(count: number): Promise<Float64Array> {
    const timesMs = new Float64Array(count);
    for (let received = 0; received < count;) {
      const records = await this.#consumer!.poll(SILENT_MS_MAX);
      assert(records.length > 0, `all changes must arrive, but ${count - received} are missing`);
      timesMs.fill(performance.now(), received, (received += records.length));
      assert(received <= count, "no more records than changes must arrive");
      for (const { key, value } of records) {
        const id = Number(/\d+/.exec(String(key))?.[0]);
        const field = STATUS_FIELDS[this.#arrived[id]!++];
        if (field === undefined || value?.includes(field) !== true)
          assert.fail(`each change must arrive once and in order, unlike ${String(value)}`);
      }
    }
    return timesMs;
  }

  /** Call it after the capture has stopped. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#consumer?.close();
    const writer = this.#writer;
    await eventually(nodeClock, "the slot is inactive", async () => {
      const { rowCount } = await writer.query("SELECT FROM pg_replication_slots WHERE active");
      return rowCount === 0;
    });
    await writer.query("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots");
    await writer.query(`DROP TABLE ${this.table}`);
    await this.#kafka.admin.deleteTopic(topicOf(this.table));
  }
}
