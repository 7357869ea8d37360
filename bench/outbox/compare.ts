/** `npm run bench -- outbox`: the relay of `moldau/postgres` beside pg-boss. */
import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { sourcePath } from "../../scripts/lib.ts";
import pg from "pg";
import { connect, type Consumer } from "../../src/libraries/client/index.ts";
import { startMoldau } from "../../test/interop/moldau.ts";
import { startPostgres } from "../../test/interop/postgres.ts";
import { median, printConditions, printTable, saveTable, summary, valueText } from "../report.ts";
import { isOutbox, NAMES, openContestant, schemaOf, TOPIC, type Name } from "./contestants.ts";
import { Loads, type Cost, type Servers } from "./loads.ts";

export async function compareOutbox(args: string[]): Promise<void> {
  const flag = { type: "boolean", default: false } as const;
  const options = {
    quick: flag,
    save: flag,
    "without-pg-boss": flag,
    "same-process": flag,
    baseline: { type: "string" },
  } as const;
  const given = parseArgs({ args, options }).values;
  const { quick, save } = given;
  const baseline = given.baseline === undefined ? undefined : resolve(given.baseline);
  assert(
    baseline === undefined || existsSync(sourcePath("postgres", baseline)),
    "--baseline must be a checkout with an outbox",
  );
  assert(!save || !given["without-pg-boss"], "the manual's table must have pg-boss");
  const names = NAMES.filter((name) =>
    name === "baseline" ? baseline !== undefined : isOutbox(name) || !given["without-pg-boss"],
  );
  printConditions();
  await using cleanup = new AsyncDisposableStack();
  const all = await startAll(cleanup, names, baseline);
  const figures = await (given["same-process"] ? measureSameProcess : measure)(all, quick);
  const tableOf = (columns: readonly Name[]): string[][] => [
    ["figure", ...columns],
    ...[...figures].map(([row, values]) => [
      row,
      ...columns.map((name) => summary(values[name] ?? [])),
    ]),
  ];
  printTable(tableOf(names));
  if (save && !quick)
    saveTable(
      given["same-process"] ? "outbox-same-process" : "outbox",
      tableOf(names.filter((name) => name !== "baseline")),
      {
        method: given["same-process"]
          ? "One round after a warm-up."
          : "Medians of three rounds after a warm-up; the larger sizes ran once.",
      },
    );
}

async function startAll(
  cleanup: AsyncDisposableStack,
  names: readonly Name[],
  baseline: string | undefined,
): Promise<ReadonlyMap<Name, Loads>> {
  const { path } = cleanup.use(mkdtempDisposableSync(join(tmpdir(), "moldau-bench-outbox-")));
  const settings = { fsync: "on", wal_level: "replica" };
  const postgres = cleanup.use(await startPostgres(join(path, "postgres.log"), { settings }));
  const args = ["--console", "off", "--schema-registry", "off"];
  const broker = await startMoldau({
    dataDir: join(path, "data"),
    logPath: join(path, "broker.log"),
    args,
  });
  cleanup.defer(() => broker.stop());
  const bootstrap = `127.0.0.1:${broker.port}`;
  const kafka = cleanup.use(await connect(bootstrap));
  await kafka.admin.createTopic({ name: TOPIC, partitions: 3 });
  const consumer = kafka.consume(TOPIC, { from: "earliest" });
  const pool = cleanup.adopt(new pg.Pool({ connectionString: postgres.url }), (open) => open.end());
  const writer = cleanup.adopt(await pool.connect(), (open) => open.release());
  await writer.query("CREATE TABLE orders (number integer)");
  const servers: Servers = {
    brokerPid: broker.process.pid,
    postgresPid: postgres.pid,
    writer,
    writerPid: (await writer.query<{ pid: number }>("SELECT pg_backend_pid() AS pid")).rows[0]!.pid,
    receive: (count) => receive(consumer, count),
  };
  const all = new Map<Name, Loads>();
  for (const name of names) {
    const contestant = await openContestant(name, { bootstrap, baseline }, pool);
    cleanup.defer(() => contestant.close());
    const relay = fork(join(import.meta.dirname, "relay-process.ts"), [
      name,
      bootstrap,
      postgres.url,
      ...(baseline === undefined ? [] : [baseline]),
    ]);
    cleanup.defer(() => void relay.kill());
    await once(relay, "message");
    all.set(name, new Loads(servers, contestant, relay, isOutbox(name)));
  }
  return all;
}

async function receive(consumer: Consumer<typeof TOPIC>, count: number): Promise<number[]> {
  const timesMs = Array.from({ length: count }, () => 0);
  for (let left = count; left > 0;) {
    const records = await consumer.poll(60_000);
    assert(records.length > 0, "the relay must deliver all events");
    for (const { key } of records) timesMs[Number(String(key))] = performance.now();
    left -= records.length;
  }
  assert(!timesMs.includes(0), "each event must arrive once");
  return timesMs;
}

type Figures = Map<string, Partial<Record<Name, number[]>>>;

function noteIn(figures: Figures, name: Name, row: string, value: number): void {
  const values = figures.get(row) ?? {};
  figures.set(row, { ...values, [name]: [...(values[name] ?? []), value] });
}

async function measureSameProcess(
  all: ReadonlyMap<Name, Loads>,
  isQuick: boolean,
): Promise<Figures> {
  const figures: Figures = new Map();
  const seconds = isQuick ? 5 : 15;
  for (const loads of all.values()) await loads.sameProcess(isQuick ? 100 : 300, 50);
  for (const perSecond of [5, 50]) {
    for (const [name, loads] of all) {
      console.log(`# ${name}, ${perSecond} events a second`);
      const { micros, delaysMs } = await loads.sameProcess(seconds * perSecond, perSecond);
      const load = `${perSecond} events a second`;
      noteIn(
        figures,
        name,
        `${load}: from the commit to the consumer, median ms`,
        median(delaysMs),
      );
      const p90Ms = delaysMs.toSorted((a, b) => a - b)[Math.floor(0.9 * delaysMs.length)]!;
      noteIn(figures, name, `${load}: p90 ms`, p90Ms);
      noteIn(figures, name, `${load}: CPU µs per event`, micros);
    }
  }
  return figures;
}

async function measure(all: ReadonlyMap<Name, Loads>, isQuick: boolean): Promise<Figures> {
  const figures: Figures = new Map();
  const note = noteIn.bind(undefined, figures);
  const noteCost = (name: Name, load: string, { micros, megabytes }: Cost): void => {
    note(name, `${load}: CPU µs per event`, micros);
    note(name, `${load}: relay's peak MB`, megabytes);
  };
  const backlog = isQuick ? 5_000 : 20_000;
  for (let round = 0; round <= (isQuick ? 1 : 3); round++) {
    // The order alternates, because the broker keeps warming up.
    for (const [name, loads] of round % 2 === 0 ? all : [...all].reverse()) {
      console.log(`# ${name}, round ${round}`);
      const steady = await loads.steady(300);
      const cost = await loads.backlog(backlog);
      if (round === 0) continue;
      noteCost(name, `backlog of ${valueText(backlog)}`, cost);
      const delaysMs = steady.delaysMs.toSorted((a, b) => a - b);
      note(name, "50 events a second: CPU µs per event", steady.micros);
      note(name, "from the commit to the consumer: median ms", median(delaysMs));
      note(
        name,
        "from the commit to the consumer: p99 ms",
        delaysMs[Math.floor(0.99 * delaysMs.length)]!,
      );
    }
  }
  for (const [name, loads] of all) {
    const [withoutMs, withMs] = await loads.transactions();
    note(name, "transaction with one row: ms", median(withoutMs));
    note(name, "the same with one event: ms", median(withMs));
  }
  for (const [name, loads] of all) {
    if (name !== "outbox" && name !== "baseline") continue;
    noteCost(name, `backlog of ${valueText(10 * backlog)}`, await loads.backlog(10 * backlog));
    for (const count of [backlog, 50 * backlog])
      noteCost(
        name,
        `${valueText(backlog)} of ${valueText(count)} scheduled events are due`,
        await loads.scheduled(schemaOf(name), { count, due: backlog }),
      );
  }
  return figures;
}
