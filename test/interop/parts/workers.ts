/** Workers with PostgreSQL go through bad records, an outage, a rate limit, hanging calls, deployments and kills. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Kafka, WorkerStatus } from "../../../src/libraries/client/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import { reservePort } from "../../real-time/ports.fixture.ts";
import { BillingBooks, TABLES } from "../billing-books.ts";
import type { Product } from "../broker.ts";
import { here, installedCopy } from "../cache.ts";
import type { MixedNodes } from "../mixed-nodes.ts";
import {
  invoices,
  openPool,
  orders,
  refunds,
  SESSION_MS,
  type Database,
  type ServiceSettings,
} from "../moldau-client/billing-shared.ts";
import type { PartWithOwnBrokers } from "../part.ts";
import { PaymentGateway } from "../payment-gateway.ts";
import { startPostgres, type Postgres } from "../postgres.ts";
import { start, type Running } from "../processes.ts";
import { withThreeNodes } from "../three-nodes.ts";

const name = "workers";
const PROGRAM = join(here, "moldau-client", "billing-service.ts");
const GROUPS = ["billing", "invoicing"] as const;
const PARTITIONS = { billing: 6, invoicing: 4 };
/** The default of `retry.giveUpMax`. */
const GIVE_UP_MAX = 3;
/** Kubernetes kills a process this long after SIGTERM. */
const GRACE_MS = 30_000;
/** The time for a rebalance and a small backlog on a busy machine. It is far below the timeout of a transaction. */
const TAKEOVER_MS = 15_000;

type Group = ServiceSettings["group"];

interface Instance {
  readonly group: Group;
  readonly probePort: number;
  readonly running: Running;
}

interface Surroundings {
  readonly product: Product;
  readonly folder: string;
  readonly kafka: Kafka;
  readonly nodes: MixedNodes;
  readonly postgres: Postgres;
  readonly database: Database;
  readonly gateway: PaymentGateway;
}

/** `undefined` while the process does not listen. */
async function statusOf({ probePort }: Instance): Promise<WorkerStatus | undefined> {
  const response = await fetch(`http://127.0.0.1:${probePort}`).catch(() => undefined);
  return (await response?.json()) as WorkerStatus | undefined;
}

async function timeMs(work: () => Promise<void>): Promise<number> {
  const beganMs = performance.now();
  await work();
  return Math.round(performance.now() - beganMs);
}

/** Each public method is a stage, which returns its figures. */
class Company implements AsyncDisposable {
  readonly #around: Surroundings;
  readonly #books: BillingBooks;
  readonly #instances = new Set<Instance>();
  #release = 1;
  #starts = 0;

  constructor(around: Surroundings) {
    this.#around = around;
    this.#books = new BillingBooks(around.kafka, around.postgres);
  }

  /** Scattered bad records stop no partition. */
  async backlog(): Promise<string> {
    await this.#around.postgres.query(TABLES);
    await this.#around.kafka.admin.ensure([orders, refunds, invoices]);
    await this.#books.send(4_000);
    await Promise.all([...GROUPS, ...GROUPS].map((group) => this.#start(group)));
    await this.#untilCommitted();
    const letters = await this.#books.lettered("billing");
    assert.deepEqual(
      letters,
      this.#books.sent.filter(({ flaw }) => flaw !== undefined),
    );
    return `${letters.length} letters for ${this.#books.sent.length} payments`;
  }

  async rateLimit(): Promise<string> {
    const { gateway } = this.#around;
    gateway.callsPerSecondMax = 25;
    await this.#books.send(300);
    await this.#untilCommitted();
    gateway.callsPerSecondMax = Infinity;
    assert.ok(gateway.counts.limited > 0, "the workers must reach the limit");
    assert.equal(await this.#goodLetters(), 0);
    return `${gateway.counts.limited} calls were refused, and no good payment became a letter`;
  }

  /** The call of the gateway obeys its signal, and the query that waits for a lock does not. */
  async hangingCalls(): Promise<string> {
    const { gateway, kafka } = this.#around;
    gateway.hangsFor = this.#books.sent.length;
    await this.#books.send(99);
    await this.#untilCommitted();
    assert.equal(gateway.counts.aborted, 1);
    const id = this.#books.sent.length;
    const reportMs = await this.#whileLocked("LOCK TABLE accounts", () =>
      timeMs(async () => {
        await this.#books.send(1);
        await this.#until("the status, the log and the group report the call", async () => {
          const { failing } = await kafka.admin.deadLetters({ group: "billing" });
          return (
            failing.some((failure) => failure.name === "StuckCall") &&
            (await this.#statuses()).some(({ stuck }) => stuck) &&
            [...this.#instances].some(({ running }) =>
              running.output().includes("has not returned"),
            )
          );
        });
      }),
    );
    await this.#untilCommitted();
    const runs = await this.#around.postgres.query(`SELECT runs FROM bookings WHERE id = ${id}`);
    assert.deepEqual(runs, ["2"], "a call that returns after its timeout must be repeated once");
    return `one was aborted, and one was reported after ${reportMs} ms`;
  }

  /** The workers are also replaced while all their records fail. */
  async outage(): Promise<string> {
    const { gateway, kafka } = this.#around;
    gateway.isDown = true;
    await this.#books.send(300);
    await this.#until("each partition reports its failure", async () => {
      const { failing } = await kafka.admin.deadLetters({ group: "billing" });
      return failing.filter(({ heldBy }) => heldBy === "giveUpMax").length === PARTITIONS.billing;
    });
    const statuses = await this.#statuses();
    assert.ok(
      statuses.every(({ alive }) => alive) && statuses.some(({ oldestFailure }) => oldestFailure),
      JSON.stringify(statuses),
    );
    const stopMs = await this.#deploy(["billing"]);
    const during = await this.#goodLetters();
    assert.ok(during <= GIVE_UP_MAX * PARTITIONS.billing, `the outage has made ${during} letters`);
    gateway.isDown = false;
    await this.#untilCommitted();
    return `${await this.#goodLetters()} of 300 payments became letters, and the longest stop took ${stopMs} ms`;
  }

  /** The first deployment corrects the program, so no record waits for a retry during the second. */
  async deployments(): Promise<string> {
    const figures: string[] = [];
    for (const release of [2, 3]) {
      this.#release = release;
      const before = await this.#books.repeats();
      const stopMs = await this.#underLoad(() => this.#deploy(GROUPS));
      const repeats = (await this.#books.repeats()) - before;
      if (release === 3) assert.equal(repeats, 0, "a healthy deployment must repeat nothing");
      figures.push(`${repeats} repeats and stops of up to ${stopMs} ms`);
    }
    return figures.join(", then ");
  }

  /** The lock keeps the functions between their `send` and their commit. */
  async killInTransaction(): Promise<string> {
    await this.#whileLocked("LOCK TABLE tax_rates", async () => {
      await this.#books.send(100);
      await this.#until("the calls of all partitions wait", async () => {
        const waiting = await this.#around.postgres.query(
          "SELECT pid FROM pg_locks WHERE NOT granted AND relation = 'tax_rates'::regclass",
        );
        return waiting.length === PARTITIONS.invoicing;
      });
      await this.#kill("invoicing");
    });
    const tookMs = await timeMs(() =>
      this.#until("all invoices can be read", () => this.#books.hasAllInvoices()),
    );
    assert.ok(tookMs < SESSION_MS + TAKEOVER_MS, `the invoices took ${tookMs} ms`);
    await this.#start("invoicing");
    return `all invoices could be read after ${tookMs} ms, with a session of ${SESSION_MS} ms`;
  }

  async kills(): Promise<string> {
    const { nodes, product, postgres, gateway } = this.#around;
    const before = await this.#books.repeats();
    await this.#underLoad(async () => {
      const charged = gateway.charges.size;
      await this.#books.send(1_000);
      await this.#until("the workers are busy", () => gateway.charges.size > charged + 100);
      await Promise.all([nodes.stop(3, "SIGKILL"), ...GROUPS.map((group) => this.#kill(group))]);
      await postgres.query(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()",
      );
      await Promise.all(GROUPS.map((group) => this.#start(group)));
      assert.ok(
        (await this.#statuses()).every(({ alive }) => alive),
        "the workers must stay alive without a broker",
      );
      await nodes.start(3, product);
    });
    return `${(await this.#books.repeats()) - before} repeats after the loss of a broker, two workers and all connections to the database`;
  }

  async books(): Promise<string> {
    const { admin } = this.#around.kafka;
    for (const group of GROUPS) {
      const [before] = await admin.topicOffsets(`${group}-dead`);
      await admin.rerunDeadLetters(group, { all: true });
      // Apache Kafka confirms a transaction before readers can see it, so the list may still lack the requests.
      await this.#until(`${group} has reached its requests`, async () =>
        (await admin.groupOffsets(group)).some(
          ({ topic, offset }) => topic === before!.topic && offset > before!.latest!,
        ),
      );
      await this.#until(`${group} has run its letters`, async () =>
        (await admin.deadLetters({ group })).causes.every(({ queued }) => queued === 0),
      );
    }
    await this.#until("all workers are idle", async () =>
      (await this.#statuses()).every(
        ({ ready, lag, oldestFailure }) => ready && lag === 0 && !oldestFailure,
      ),
    );
    await Promise.all([...this.#instances].map((instance) => this.#stop(instance)));
    return this.#books.check(this.#around.gateway.charges);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#instances].map(({ running }) => running.stop("SIGKILL")));
  }

  async #start(group: Group): Promise<void> {
    const { nodes, gateway, database, folder } = this.#around;
    const probePort = await reservePort();
    const settings: ServiceSettings = {
      group,
      release: this.#release,
      bootstrap: nodes.bootstrap,
      gateway: gateway.url,
      database,
      probePort,
    };
    const logPath = join(folder, `${group}-${++this.#starts}.log`);
    const env = { NODE_COMPILE_CACHE: join(folder, "compiled") };
    const running = start(process.execPath, [PROGRAM, JSON.stringify(settings)], logPath, { env });
    const instance = { group, probePort, running };
    this.#instances.add(instance);
    await this.#until(
      `a new worker of ${group} is ready`,
      async () => (await statusOf(instance))?.ready === true,
    );
  }

  async #stop(instance: Instance): Promise<void> {
    this.#instances.delete(instance);
    const { running } = instance;
    assert.equal(await running.stop("SIGTERM", GRACE_MS), 0, running.output().slice(-2000));
  }

  async #kill(group: Group): Promise<void> {
    const instance = [...this.#instances].find((one) => one.group === group)!;
    this.#instances.delete(instance);
    await instance.running.stop("SIGKILL");
  }

  /** Replaces one instance after the other, and returns the time of the longest stop. */
  async #deploy(groups: readonly Group[]): Promise<number> {
    let longestMs = 0;
    for (const old of [...this.#instances].filter(({ group }) => groups.includes(group))) {
      await this.#start(old.group);
      longestMs = Math.max(longestMs, await timeMs(() => this.#stop(old)));
    }
    return longestMs;
  }

  /** Sends up to 100 payments a second during `work`, and then waits for them. */
  async #underLoad<T>(work: () => Promise<T>): Promise<T> {
    const ended = new AbortController();
    const send = async (): Promise<void> => {
      while (!ended.signal.aborted)
        await Promise.all([this.#books.send(20), sleep(nodeClock, 200)]);
    };
    const [result] = await Promise.all([work().finally(() => ended.abort()), send()]);
    await this.#untilCommitted();
    return result;
  }

  async #whileLocked<T>(lock: string, work: () => Promise<T>): Promise<T> {
    const pool = openPool(this.#around.database);
    const connection = await pool.connect();
    try {
      await connection.query(`BEGIN; ${lock}`);
      return await work();
    } finally {
      connection.release(true);
      await pool.end();
    }
  }

  async #goodLetters(): Promise<number> {
    return (await this.#books.lettered("billing")).filter(({ flaw }) => flaw === undefined).length;
  }

  #statuses(): Promise<WorkerStatus[]> {
    return Promise.all(
      [...this.#instances].map(
        async (one) => (await statusOf(one)) ?? assert.fail("a probe got no answer"),
      ),
    );
  }

  async #untilCommitted(): Promise<void> {
    for (const group of GROUPS) {
      await this.#until(`${group} has committed all payments`, async () => {
        const commits = await this.#around.kafka.admin.groupOffsets(group);
        const committed = commits
          .filter(({ topic }) => topic !== `${group}-dead`)
          .reduce((sum, { offset }) => sum + (offset ?? 0), 0);
        return (
          committed ===
          this.#books.sent.filter(({ topic }) => group === "billing" || topic === "orders").length
        );
      });
    }
  }

  async #until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const ask = (): boolean | Promise<boolean> => {
      for (const { running } of this.#instances)
        if (!running.alive)
          throw new Error(`a worker has exited:\n${running.output().slice(-2000)}`);
      return holds();
    };
    await eventually(nodeClock, what, ask, { everyMs: 250, withinMs: 180_000 });
  }
}

const STAGES = [
  "backlog",
  "rateLimit",
  "hangingCalls",
  "outage",
  "deployments",
  "killInTransaction",
  "kills",
  "books",
] as const;

async function runOn(product: Product, folder: string): Promise<void> {
  const driver = await installedCopy("pg", join(here, "pg"));
  await withThreeNodes({ product, folder, sessionMs: SESSION_MS }, async (kafka, nodes) => {
    await using postgres = await startPostgres(join(folder, "postgres.log"));
    using gateway = new PaymentGateway();
    await gateway.listen();
    const database = { driver, port: postgres.port };
    await using company = new Company({
      product,
      folder,
      kafka,
      nodes,
      postgres,
      database,
      gateway,
    });
    for (const stage of STAGES)
      console.log(`# ${name} on ${product}, ${stage}: ${await company[stage]()}`);
  });
}

export const workersPart: PartWithOwnBrokers = {
  name,
  about: "workers with PostgreSQL go through bad records, outages, deployments and kills",
  ownBrokers: true,
  runsAlone: true,
  async run({ report, scratch }) {
    for (const product of ["moldau", "kafka"] as const) {
      const title = `the books are right to the cent on three nodes of ${product}`;
      await report.test(name, title, () => runOn(product, join(scratch, product)));
    }
  },
};
