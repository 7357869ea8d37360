import assert from "node:assert/strict";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { nodeClock } from "../../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../../src/common/platform/simulated/eventually.fixture.ts";
import type { SimRandom } from "../../../../src/common/platform/simulated/random.ts";
import type { Product } from "../../../interop/broker.ts";
import { StallingProxy } from "../../postgres/stalling-proxy.fixture.ts";
import { PARTITIONS, RestartingBroker } from "./broker.fixture.ts";
import { Database } from "./database.fixture.ts";
import { Instances } from "./instances.fixture.ts";
import { judge, type Evidence } from "./judge.fixture.ts";
import { Ledger } from "./ledger.fixture.ts";
import { LISTED, TABLES, type Table } from "./schema.fixture.ts";
import { watch } from "./watcher.fixture.ts";
import { Writers } from "./writers.fixture.ts";

export const CAPTURE = "shop";
export const SLOT = `moldau_${CAPTURE}`;
const TOPICS = TABLES.map(({ name }) => name);
const LOOK_MS = 10;
const MOMENT_COMMITS_MAX = 120;

export interface Servers {
  readonly broker: Product;
  /** The major version of PostgreSQL. Default: the server of this machine. */
  readonly version?: number;
}

/** A database with writers, a broker, and the capture between them. */
export class Site implements AsyncDisposable {
  readonly #cleanup = new AsyncDisposableStack();
  readonly #failed = new AbortController();
  readonly #fail = (error: unknown): void => this.#failed.abort(error);
  readonly #logPath: string;
  /** The topics are judged at the end, when all changes are known. */
  readonly #readings: (Evidence & { readonly title: string })[] = [];
  readonly lists = new Map<Table, string[][]>(
    TABLES.map((table) => [table, [[...table.key, ...LISTED]]]),
  );
  readonly database: Database;
  readonly broker: RestartingBroker;
  readonly ledger: Ledger;
  readonly writers: Writers;
  readonly instances: Instances;
  databaseProxy!: StallingProxy;

  constructor(folder: string, { broker, version }: Servers, random: SimRandom) {
    this.#logPath = join(folder, "history.log");
    this.database = this.#cleanup.use(new Database(folder, version));
    this.broker = this.#cleanup.use(new RestartingBroker(folder, broker));
    this.ledger = new Ledger(this.database);
    this.writers = this.#cleanup.use(new Writers(this.database, random, this.#fail));
    this.instances = new Instances({
      log: (line) => this.log(line),
      // The writers are quick again, so that their changes meet the chunks of each table.
      onState: () => this.writers.order(0),
      fail: this.#fail,
      service: () => ({
        name: CAPTURE,
        bootstrap: `127.0.0.1:${this.broker.proxy.port}`,
        database: `postgresql://capture@127.0.0.1:${this.databaseProxy.port}/postgres`,
        partitions: PARTITIONS,
        columns: Object.fromEntries(
          Array.from(this.lists, ([{ name }, lists]) => [name, lists.at(-1)!]),
        ),
      }),
    });
  }

  /** Resolves when the first copy has begun. From then on, every change is due. */
  async open(): Promise<void> {
    for (const outcome of await Promise.allSettled([this.database.open(), this.broker.open()]))
      if (outcome.status === "rejected") throw outcome.reason;
    this.databaseProxy = this.#cleanup.use(await StallingProxy.open(this.database.server.port));
    this.#cleanup.use(watch(this.database, this.#fail));
    await this.ledger.adoptTables();
    this.writers.start();
    const first = this.#cleanup.use(this.instances).start();
    await this.until("the first copy has begun", () => /copying|streaming/.test(first.state));
    this.ledger.excuse("gap");
    await this.ledger.endExcuses();
    this.ledger.excuse("comparison");
  }

  log(line: string): void {
    appendFileSync(this.#logPath, `${new Date().toISOString().slice(11, 23)} ${line}\n`);
  }

  /** Also ends when the history has failed. */
  async until(what: string, ask: () => unknown, everyMs = LOOK_MS): Promise<void> {
    await eventually(nodeClock, what, () => (this.#failed.signal.throwIfAborted(), ask()), {
      everyMs,
    });
  }

  afterCommits(count: number): Promise<void> {
    return this.until("the writers commit", this.writers.order(count));
  }

  /** Resolves in the middle of the capture's work: when it has read so many bytes, and then sent so many requests. */
  async atMoment(random: SimRandom): Promise<void> {
    let bytes = 2 ** (15 + 7 * random.fraction());
    let requests = random.below(6);
    const { promise, resolve } = Promise.withResolvers<void>();
    this.databaseProxy.onData = (from, size) => {
      if (from === "server" && (bytes -= size) <= 0 && requests === 0) resolve();
    };
    this.broker.proxy.onData = (from) => {
      if (from === "client" && bytes <= 0 && --requests <= 0) resolve();
    };
    // The capture may have less work than that, or none.
    void this.afterCommits(MOMENT_COMMITS_MAX)
      .then(() => ((bytes = 0), this.afterCommits(MOMENT_COMMITS_MAX / 4)))
      .then(resolve, resolve);
    await promise;
  }

  /** Waits until the capture says that it has published all commits before this call. */
  untilPublished(): Promise<void> {
    return this.until("the capture has caught up", this.instances.askToCatchUp());
  }

  /** Takes the capture at its word: no later fault excuses the commits before this call, and no earlier one those after it. */
  async catchUp(): Promise<void> {
    const batch = await this.ledger.collect();
    await this.untilPublished();
    this.ledger.firstOpenBatch = batch + 1;
    await this.ledger.endExcuses();
    await this.broker.untilStable(TOPICS);
    this.log(`caught up with batch ${batch}`);
  }

  /** Keeps a topic for the judge, because its records are about to be lost. */
  async readBeforeLoss(table: Table): Promise<void> {
    const unfinished = { kind: "gap", from: this.ledger.firstOpenBatch, to: Infinity } as const;
    const evidence = await this.#read(table);
    const title = `${table.name} before its deletion`;
    this.#readings.push({ ...evidence, title, excuses: [...evidence.excuses, unfinished] });
  }

  /** Stops the writers. The capture is killed once it has caught up, so that it cannot make up for a false promise. */
  async finish(): Promise<string[]> {
    await this.writers.stop();
    await this.catchUp();
    await this.instances.end("SIGKILL");
    assert.equal(await this.ledger.adoptTables(), 0, "the audit must have every change");
    for (const table of TABLES) {
      const rows = await this.ledger.readTable(table);
      this.#readings.push({ ...(await this.#read(table)), title: table.name, rows });
    }
    this.#failed.signal.throwIfAborted();
    return this.#readings.flatMap((reading) =>
      judge(reading).map((problem) => `${reading.title}: ${problem}`),
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#fail(new Error("the history has ended"));
    return this.#cleanup.disposeAsync();
  }

  async #read(table: Table): Promise<Evidence> {
    return {
      capture: CAPTURE,
      records: await this.broker.read(table.name),
      changes: this.ledger.changesOf(table),
      excuses: this.ledger.excuses.filter((excuse) => excuse.table === table),
      lists: this.lists.get(table)!,
    };
  }
}
