import { setTimeout as sleep } from "node:timers/promises";
import type pg from "pg";
import type { Kafka } from "../../src/libraries/client/index.ts";
import { compilerCpuSeconds, cpuSeconds, familyCpuSeconds } from "../processes.ts";
import { median } from "../report.ts";
import type { Contestant } from "./contestants.ts";
import { Orders } from "./orders.ts";

const STEADY_EVERY_MS = 20;
const CHANGES_PER_TRANSACTION = 100;

/** What all contestants share. */
export interface Servers {
  readonly kafka: Kafka;
  readonly brokerPid: number;
  readonly postgresPid: number;
  /** The application's connection, and the server's process for it. */
  readonly writer: pg.ClientBase;
  readonly writerPid: number;
}

/** CPU microseconds for a change. */
export interface Cost {
  readonly own: number;
  /** The contestant, the broker and the database, without the process that writes. */
  readonly all: number;
}

/** The loads of one contestant, which captures only during them. */
export class Loads {
  readonly #servers: Servers;
  readonly #contestant: Contestant;

  constructor(servers: Servers, contestant: Contestant) {
    this.#servers = servers;
    this.#contestant = contestant;
  }

  get pid(): number {
    return this.#contestant.pid;
  }

  /** Resolves with the rows per second. */
  async copy(rows: number): Promise<number> {
    await using cleanup = new AsyncDisposableStack();
    const orders = await this.#filledTable(cleanup, rows, rows);
    cleanup.use(await this.#contestant.capture(orders.table));
    cleanup.use(await this.#contestant.profile?.("copy"));
    const timesMs = await orders.receive(rows);
    // Records arrive in batches, so the rate is measured from the end of one to the end of another.
    const [from, to] = [0.1, 0.9].map((share) =>
      timesMs.lastIndexOf(timesMs[Math.floor(share * rows)]!),
    ) as [number, number];
    return (1000 * (to - from)) / (timesMs[to]! - timesMs[from]!);
  }

  /** Copies a table, and then updates all its rows in one transaction. */
  async copyAndUpdate(rows: number): Promise<void> {
    await using cleanup = new AsyncDisposableStack();
    const orders = await this.#filledTable(cleanup, rows, rows);
    cleanup.use(await this.#contestant.capture(orders.table));
    cleanup.use(await this.#contestant.profile?.("memory"));
    await orders.receive(rows);
    await this.#servers.writer.query(orders.updateSql(0, rows));
    await orders.receive(rows);
  }

  async backlog(changes: number): Promise<Cost> {
    await using cleanup = new AsyncDisposableStack();
    const size = CHANGES_PER_TRANSACTION;
    const rows = Math.ceil(changes / 2 / size) * size;
    const orders = await this.#streamedTable(cleanup, rows);
    cleanup.use(await this.#contestant.profile?.("backlog"));
    return await this.#costOf(2 * rows, async () => {
      process.kill(this.pid, "SIGSTOP");
      try {
        await this.#servers.writer.query(`DO $$ BEGIN FOR i IN 1..${rows} BY ${size} LOOP
          ${orders.insertSql("i", size)}; COMMIT; ${orders.updateSql("i", size)}; COMMIT; END LOOP; END $$`);
      } finally {
        process.kill(this.pid, "SIGCONT");
      }
      await orders.receive(2 * rows);
    });
  }

  async steady(changes: number): Promise<Cost & { readonly delayMs: number }> {
    await using cleanup = new AsyncDisposableStack();
    const orders = await this.#streamedTable(cleanup, changes);
    cleanup.use(await this.#contestant.profile?.("steady"));
    const committedMs: number[] = [];
    const write = async (): Promise<void> => {
      const beganMs = performance.now();
      for (let number = 0; number < changes; number++) {
        await sleep(Math.max(0, beganMs + number * STEADY_EVERY_MS - performance.now()));
        const id = 1 + (number >> 1);
        const sql = number % 2 === 0 ? orders.insertSql(id, 1) : orders.updateSql(id, 1);
        await this.#servers.writer.query(sql);
        committedMs.push(performance.now());
      }
    };
    let delayMs = Number.NaN;
    const cost = await this.#costOf(changes, async () => {
      const [arrivedMs] = await Promise.all([orders.receive(changes), write()]);
      delayMs = median(committedMs.map((timeMs, number) => arrivedMs[number]! - timeMs));
    });
    return { ...cost, delayMs };
  }

  async #filledTable(
    cleanup: AsyncDisposableStack,
    rows: number,
    rowsMax: number,
  ): Promise<Orders> {
    const { kafka, writer } = this.#servers;
    const orders = cleanup.use(new Orders(kafka, writer, rowsMax));
    await orders.create();
    await writer.query(orders.insertSql(0, rows));
    if (rows > 1) await writer.query(`VACUUM ANALYZE ${orders.table}`);
    return orders;
  }

  /** A table whose copy has ended, with room for the ids from 1 to `rows`. The update of row 0 shows that its changes arrive. */
  async #streamedTable(cleanup: AsyncDisposableStack, rows: number): Promise<Orders> {
    const orders = await this.#filledTable(cleanup, 1, 1 + rows);
    cleanup.use(await this.#contestant.capture(orders.table));
    await orders.receive(1);
    await this.#servers.writer.query(orders.updateSql(0, 1));
    await orders.receive(1);
    return orders;
  }

  async #costOf(changes: number, load: () => Promise<void>): Promise<Cost> {
    const { brokerPid, postgresPid, writerPid } = this.#servers;
    const read = (): Cost => {
      const own = cpuSeconds(this.pid) - compilerCpuSeconds(this.pid);
      const database = familyCpuSeconds(postgresPid) - cpuSeconds(writerPid);
      return { own, all: own + database + cpuSeconds(brokerPid) };
    };
    const before = read();
    await load();
    const { own, all } = read();
    return { own: (1e6 * (own - before.own)) / changes, all: (1e6 * (all - before.all)) / changes };
  }
}
