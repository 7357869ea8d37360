import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type pg from "pg";
import { cpuSeconds, familyCpuSeconds, residentMegabytes } from "../processes.ts";
import type { Contestant, Event } from "./contestants.ts";

const STEADY_EVERY_MS = 20;
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;
const TRANSACTIONS = 1_000;

/** The processes that all contestants share. */
export interface Servers {
  readonly brokerPid: number;
  readonly postgresPid: number;
  /** The application's connection, and the server's process for it. */
  readonly writer: pg.ClientBase;
  readonly writerPid: number;
  /** Resolves with the times at which the consumer got the next events, by their keys. */
  receive(count: number): Promise<number[]>;
}

export interface Cost {
  /** CPU microseconds for an event. */
  readonly micros: number;
  readonly megabytes: number;
}

function eventOf(number: number): Event {
  return { key: `${number}`, value: `${number}`.padEnd(200, "abcdefghij") };
}

/** The loads of one contestant, whose relay runs only during them. */
export class Loads {
  readonly #servers: Servers;
  readonly #contestant: Contestant;
  readonly #relay: ChildProcess;
  readonly #hasTrigger: boolean;
  #triggerSeconds = 0;

  constructor(servers: Servers, contestant: Contestant, relay: ChildProcess, hasTrigger: boolean) {
    this.#servers = servers;
    this.#contestant = contestant;
    this.#relay = relay;
    this.#hasTrigger = hasTrigger;
  }

  async backlog(count: number): Promise<Cost> {
    const events = Array.from({ length: count }, (_, number) => eventOf(number));
    await this.#commit((tx) => this.#contestant.sendMany(tx, events));
    await this.#tidy();
    return await this.#relayed(count, () => this.#servers.receive(count));
  }

  async steady(count: number): Promise<Cost & { readonly delaysMs: number[] }> {
    let delaysMs: number[] = [];
    await this.#tidy();
    const cost = await this.#relayed(count, async () => {
      delaysMs = await this.#flow(count, (number) => number * STEADY_EVERY_MS, this.#commitEvent);
    });
    return { ...cost, delaysMs };
  }

  /** The relay runs in the process that commits. The CPU time is that of all processes, with the transactions and the consumer. */
  async sameProcess(
    count: number,
    perSecond: number,
  ): Promise<{ readonly micros: number; readonly delaysMs: number[] }> {
    const { brokerPid, postgresPid } = this.#servers;
    const seconds = (): number =>
      cpuSeconds(process.pid) + familyCpuSeconds(postgresPid) + cpuSeconds(brokerPid);
    const { commit = this.#commitEvent } = this.#contestant;
    const stop = new AbortController();
    const relaying = this.#contestant.relay(stop.signal);
    await this.#flow(1, () => 0, commit);
    const before = seconds();
    // Each event has its own place within its period, so that the events do not keep step with the polls.
    const dueMs = (number: number): number =>
      (1_000 / perSecond) * (number + ((number * number * GOLDEN_RATIO) % 1));
    const delaysMs = await this.#flow(count, dueMs, commit);
    const micros = (1e6 * (seconds() - before)) / count;
    stop.abort();
    await relaying;
    this.#triggerSeconds = 0;
    return { micros, delaysMs };
  }

  /** Resolves with the time of each event from its commit to the consumer. */
  async #flow(
    count: number,
    dueMs: (number: number) => number,
    commit: (event: Event) => Promise<unknown>,
  ): Promise<number[]> {
    const receiving = this.#servers.receive(count);
    const committedMs: number[] = [];
    const beganMs = performance.now();
    for (let number = 0; number < count; number++) {
      await sleep(Math.max(0, beganMs + dueMs(number) - performance.now()));
      await commit(eventOf(number));
      committedMs.push(performance.now());
    }
    return (await receiving).map((receivedMs, number) => receivedMs - committedMs[number]!);
  }

  readonly #commitEvent = (event: Event): Promise<void> =>
    this.#commit((tx) => this.#contestant.send(tx, event));

  /** Schedules events, of which the first `due` are due. */
  async scheduled(schema: string, { count, due }: Record<"count" | "due", number>): Promise<Cost> {
    const { writer } = this.#servers;
    await writer.query(
      `INSERT INTO ${schema}.scheduled (name, due_at, topic, key, value)
       SELECT n, now() + (n >= $2)::int * interval '1 day', 'events', n::text::bytea, $3::text::bytea FROM generate_series(0, $1 - 1) n`,
      [count, due, eventOf(0).value],
    );
    await this.#tidy();
    await writer.query("CHECKPOINT");
    return await this.#relayed(due, () => this.#servers.receive(due));
  }

  /** The durations of transactions that insert a row, without and with an event. */
  async transactions(): Promise<readonly [withoutMs: number[], withMs: number[]]> {
    const { writer } = this.#servers;
    const durations: [number[], number[]] = [[], []];
    for (let number = 0; number < 2 * TRANSACTIONS; number++) {
      const beganMs = performance.now();
      await writer.query("BEGIN");
      await writer.query("INSERT INTO orders VALUES ($1)", [number]);
      if (number % 2 === 1) await this.#contestant.send(writer, eventOf(number >> 1));
      await writer.query("COMMIT");
      durations[number % 2]!.push(performance.now() - beganMs);
    }
    await this.#relayed(TRANSACTIONS, () => this.#servers.receive(TRANSACTIONS));
    return durations;
  }

  /** Otherwise autovacuum would charge the rows of one contestant to the next. */
  async #tidy(): Promise<void> {
    await this.#servers.writer.query("VACUUM ANALYZE");
  }

  async #commit(write: (tx: pg.ClientBase) => Promise<unknown>): Promise<void> {
    const { writer, writerPid } = this.#servers;
    const exactSeconds = (): number =>
      parseInt(readFileSync(`/proc/${writerPid}/schedstat`, "utf8"), 10) / 1e9;
    await writer.query("BEGIN");
    await write(writer);
    if (this.#hasTrigger) {
      const before = exactSeconds();
      await writer.query("SET CONSTRAINTS ALL IMMEDIATE");
      this.#triggerSeconds += exactSeconds() - before;
    }
    await writer.query("COMMIT");
  }

  async #relayed(count: number, load: () => Promise<unknown>): Promise<Cost> {
    const { brokerPid, postgresPid, writerPid } = this.#servers;
    const { pid } = this.#relay;
    assert(pid !== undefined);
    const read = (): number[] => [
      cpuSeconds(pid),
      familyCpuSeconds(postgresPid) - cpuSeconds(writerPid),
      cpuSeconds(brokerPid),
    ];
    const before = read();
    let megabytes = residentMegabytes(pid);
    const sampling = setInterval(
      () => (megabytes = Math.max(megabytes, residentMegabytes(pid))),
      100,
    );
    this.#relay.send("start");
    await load();
    this.#relay.send("stop");
    await once(this.#relay, "message");
    clearInterval(sampling);
    const parts = [...read().map((seconds, at) => seconds - before[at]!), this.#triggerSeconds].map(
      (seconds) => (1e6 * seconds) / count,
    );
    this.#triggerSeconds = 0;
    console.log(
      `#   ${count} events; µs of relay, database, broker and trigger: ${parts.map(Math.round).join(", ")}`,
    );
    return { micros: parts.reduce((a, b) => a + b), megabytes };
  }
}
