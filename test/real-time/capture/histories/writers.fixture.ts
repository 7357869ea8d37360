/** Generates the transactions of an application, and runs them on several connections. */
import { setTimeout as pause } from "node:timers/promises";
import pg from "pg";
import type { SimRandom } from "../../../../src/common/platform/simulated/random.ts";
import type { Database } from "./database.fixture.ts";
import { insertInto, TABLES, valuesOf, type Table } from "./schema.fixture.ts";

const KINDS = ["short", "short", "short", "long", "invisible"] as const;
type Kind = (typeof KINDS)[number];

const SALT_MAX = 1_000_000_000;
const PAUSE_MS_MAX = 20;
/** The writers slow down after so many commits that nobody has waited for, so that a long outage costs little. */
const QUICK_COMMITS = 150;
const SLOW_PAUSE_MS = 300;
const LONG_MS_MAX = 800;
/** A duplicate key, a deadlock, a row that has moved to another partition, and a server that stops or starts. */
const EXPECTED_ERRORS = /^(23505|40P01|40001|57P0[123])$/;

/** Half of the changes go to a few rows all over the table, so that they meet each other and the chunks. */
function pickNumber({ rows }: Table, random: SimRandom): number {
  if (random.chance(0.5)) return random.below(2 * rows);
  return random.below(12) * Math.floor(rows / 6) + random.below(3);
}

function statement(table: Table, random: SimRandom): string {
  const { name, keyOf } = table;
  const key = `(${table.key.join()})`;
  const [first, salt] = [pickNumber(table, random), random.below(SALT_MAX)];
  const numbers = `generate_series(${first}, ${first + random.pick([0, 0, 1, 1, 5])})`;
  const where = `WHERE ${key} IN (SELECT ${keyOf("n")} FROM ${numbers} n)`;
  const { amount, body, extra, note, secret } = valuesOf(table, `${salt}`);
  const move = `${key} = ROW(${keyOf(`${pickNumber(table, random)}`)})`;
  const whereFirst = `WHERE ${key} = (${keyOf(`${first}`)})`;
  return random.pick([
    `${insertInto(table, numbers, salt)} ON CONFLICT DO NOTHING`,
    `${insertInto(table, numbers, salt)} ON CONFLICT ${key} DO UPDATE SET amount = excluded.amount`,
    `UPDATE ${name} SET amount = ${amount} ${where}`,
    `UPDATE ${name} SET amount = amount::integer + 1, note = ${note} ${where}`,
    `UPDATE ${name} SET amount = ${amount}, body = ${body} ${where}`,
    `UPDATE ${name} SET extra = ${extra} ${where}`,
    `UPDATE ${name} SET secret = ${secret} ${where}`,
    `UPDATE ${name} SET ${move} ${whereFirst}`,
    `UPDATE ${name} SET ${move}, amount = ${amount} ${whereFirst}`,
    `DELETE FROM ${name} ${where}`,
  ]);
}

function statements(random: SimRandom): string {
  const table = random.pick(TABLES);
  return Array.from({ length: random.between(1, 4) }, () => {
    const text = statement(random.chance(0.7) ? table : random.pick(TABLES), random);
    if (random.chance(0.8)) return text;
    return `SAVEPOINT part; ${text}; ${random.pick(["ROLLBACK TO", "RELEASE"])} part`;
  }).join(";\n");
}

const succeeds = (work: Promise<unknown>): Promise<boolean> =>
  work.then(
    () => true,
    () => false,
  );

export class Writers implements AsyncDisposable {
  readonly #database: Database;
  readonly #random: SimRandom;
  readonly #fail: (error: unknown) => void;
  #stop = new AbortController();
  #loops: Promise<void>[] = [];
  #quickUntil = QUICK_COMMITS;
  commits = 0;

  constructor(database: Database, random: SimRandom, fail: (error: unknown) => void) {
    this.#database = database;
    this.#random = random;
    this.#fail = fail;
  }

  start(): void {
    this.#stop = new AbortController();
    this.#loops = KINDS.map((kind) => this.#write(kind, this.#random.fork(kind)));
  }

  /** Returns a function that tells whether the writers have made so many more commits. */
  order(commits: number): () => boolean {
    const goal = this.commits + commits;
    this.#quickUntil = goal + QUICK_COMMITS;
    return () => this.commits >= goal;
  }

  /** Lets the open transactions end. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await Promise.all(this.#loops);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #pause(ms: number): Promise<void> {
    return pause(ms, undefined, { signal: this.#stop.signal }).catch(() => undefined);
  }

  async #write(kind: Kind, random: SimRandom): Promise<void> {
    let client: pg.Client | undefined;
    while (!this.#stop.signal.aborted) {
      // Each transaction has its own numbers, so that an error does not change the later ones.
      const own = random.fork("transaction");
      const pauseMs = own.below(kind === "short" ? PAUSE_MS_MAX : LONG_MS_MAX);
      await this.#pause(pauseMs + (this.commits < this.#quickUntil ? 0 : SLOW_PAUSE_MS));
      try {
        client ??= await this.#database.connect(`writer ${kind}`);
        await this.#transact(client, kind, own);
        this.commits++;
      } catch (thrown) {
        const isConnected = client !== undefined && (await succeeds(client.query("ROLLBACK")));
        if (thrown instanceof pg.DatabaseError ? !EXPECTED_ERRORS.test(thrown.code!) : isConnected)
          this.#fail(new Error("a writer has failed", { cause: thrown }));
        if (isConnected) continue;
        await client?.end();
        client = undefined;
      }
    }
    await client?.end();
  }

  async #transact(client: pg.Client, kind: Kind, random: SimRandom): Promise<void> {
    await client.query(`BEGIN; ${statements(random)}`);
    if (kind === "long") {
      await this.#pause(random.below(LONG_MS_MAX));
      await client.query(statements(random));
    }
    if (kind === "invisible") await this.#commitInvisibly(client, random.below(LONG_MS_MAX));
    else await client.query(random.chance(0.1) ? "ROLLBACK" : "COMMIT");
  }

  /** The commit is in the log, but others do not see it while it waits for a standby. */
  async #commitInvisibly(client: pg.Client, waitMs: number): Promise<void> {
    const committing = client.query("SET LOCAL synchronous_commit = on; COMMIT");
    const ended = succeeds(committing).then(() => true);
    while (!(await Promise.race([ended, pause(waitMs, false)]))) {
      await this.#database
        .rows(
          `SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND application_name = 'writer invisible'`,
        )
        .catch(() => undefined);
      waitMs = PAUSE_MS_MAX;
    }
    await committing;
  }
}
