import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { nodeClock } from "../../../src/platform/node/clock.ts";
import { eventually } from "../../../src/platform/simulated/eventually.fixture.ts";
import { untilStarted } from "../broker.ts";
import { start, type Running } from "../processes.ts";
import type { Moment, RelaySettings } from "./relay-program.ts";

const PROGRAM = join(import.meta.dirname, "relay-program.ts");

function isPaused({ pid }: Running): boolean {
  return /^State:\s+T/m.test(readFileSync(`/proc/${pid}/status`, "utf8"));
}

/** The processes that compete for the lease. */
export class Relays implements AsyncDisposable {
  readonly #settings: Omit<RelaySettings, "url">;
  /** The living processes, each with the URL of its database. */
  readonly #urls = new Map<Running, string>();
  readonly #started: Running[] = [];

  constructor(settings: Omit<RelaySettings, "url">) {
    this.#settings = settings;
  }

  /** The output of all relays that have ever run. */
  get output(): string {
    return this.#started.map((relay) => relay.output()).join("");
  }

  async start(url: string): Promise<void> {
    const { folder } = this.#settings;
    const logPath = join(folder, `relay-${this.#started.length + 1}.log`);
    const env = { NODE_COMPILE_CACHE: join(folder, "compiled") };
    const relay = start(
      process.execPath,
      [PROGRAM, JSON.stringify({ ...this.#settings, url })],
      logPath,
      { env },
    );
    this.#urls.set(relay, url);
    this.#started.push(relay);
    await untilStarted(relay, () => relay.output().includes("started"));
  }

  /** Pauses the working relay at a moment of its next batch, until `work` is done. */
  async whilePaused(moment: Moment, work: (relay: Running) => Promise<void>): Promise<void> {
    writeFileSync(join(this.#settings.folder, moment), "");
    const relay = await this.until(`a batch is ${moment}`, () =>
      [...this.#urls.keys()].find(isPaused),
    );
    await work(relay);
    if (relay.alive) process.kill(relay.pid, "SIGCONT");
  }

  async killAndReplace(relay: Running): Promise<void> {
    const url = this.#urls.get(relay)!;
    this.#urls.delete(relay);
    await relay.stop("SIGKILL");
    await this.start(url);
  }

  /** Fails at once if a relay exits by itself. */
  until<T>(what: string, ask: () => T | Promise<T>): Promise<NonNullable<T>> {
    const askIfAlive = (): T | Promise<T> => {
      for (const relay of this.#urls.keys())
        if (!relay.alive) throw new Error(`a relay has exited:\n${relay.output().slice(-2000)}`);
      return ask();
    };
    return eventually(nodeClock, what, askIfAlive, { everyMs: 250, withinMs: 180_000 });
  }

  async stop(): Promise<void> {
    for (const relay of this.#urls.keys())
      assert.equal(await relay.stop(), 0, relay.output().slice(-2000));
    this.#urls.clear();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#started.map((relay) => relay.stop("SIGKILL")));
  }
}
