/** `npm run bench -- capture`: change capture of `moldau/postgres` beside Debezium. */
import assert from "node:assert/strict";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import pg from "pg";
import { connect } from "../../src/libraries/client/index.ts";
import { startMoldau } from "../../test/interop/moldau.ts";
import { startPostgres } from "../../test/interop/postgres.ts";
import { untilCompiled } from "../broker/warm-up.ts";
import { compilerCpuSeconds, costOf, peakMegabytes, v8WorkerCpuSeconds } from "../processes.ts";
import { printConditions, printTable, saveTable, summary, valueText } from "../report.ts";
import { openDebezium, openMoldau } from "./contestants.ts";
import { Loads, type Servers } from "./loads.ts";

const NAMES = ["moldau", "debezium"] as const;
const LOADS = ["copy", "backlog", "steady", "memory"] as const;
const ROWS = 50_000;
const STEADY_CHANGES = 500;
const WARM_UP_MS_MAX = { moldau: 10_000, debezium: 75_000 } as const;

type Name = (typeof NAMES)[number];
type Options = ReturnType<typeof readOptions>;
/** The values of each round, by row. */
type Figures = Map<string, Record<Name, number[]>>;

function readOptions(args: string[]) {
  const flag = { type: "boolean", default: false } as const;
  const text = { type: "string" } as const;
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      quick: flag,
      save: flag,
      profile: flag,
      target: text,
      rows: text,
      rounds: text,
      set: { ...text, multiple: true },
    },
  });
  const { quick, save, profile, target, set = [] } = values;
  const names = NAMES.filter((name) => target === undefined || name === target);
  const loads = LOADS.filter((load) => positionals.length === 0 || positionals.includes(load));
  const rows = Number(values.rows ?? (quick ? ROWS / 4 : ROWS));
  const rounds = Number(values.rounds ?? (quick ? 1 : 3));
  assert(names.length > 0, `--target must be ${NAMES.join(" or ")}`);
  assert(loads.length >= new Set(positionals).size, `the loads are ${LOADS.join(", ")}`);
  assert(
    [rows, rounds].every((n) => Number.isInteger(n) && n > 0),
    "--rows and --rounds must be counts",
  );
  const isUsual = !quick && !profile && target === undefined && set.length === 0 && rows === ROWS;
  assert(!save || isUsual, "--save must have both products, with the usual sizes and settings");
  return { quick, save, profile, set, names, loads, rows, rounds };
}

export async function compareCapture(args: string[]): Promise<void> {
  const options = readOptions(args);
  printConditions();
  await using cleanup = new AsyncDisposableStack();
  const all = await startAll(cleanup, options);
  let caveat = "";
  for (const [name, loads] of options.quick ? [] : all) {
    const isWarm = await warmUp(name, loads, options);
    if (!isWarm && name === "debezium") caveat = ", at whose end Debezium was still compiling";
  }
  const table = [
    ["figure", "Moldau", "Debezium", "ratio"],
    ...Array.from(await measure(all, options), ([row, { moldau, debezium }]) => [
      row,
      summary(moldau),
      summary(debezium),
      summary(moldau.slice(0, debezium.length).map((value, round) => value / debezium[round]!)),
    ]),
  ];
  printTable(table);
  const method = `Medians of ${options.rounds} rounds in alternating order, after a warm-up${caveat}.`;
  if (!options.quick) console.log(`# ${method}`);
  if (options.save) saveTable("capture", table, { method });
}

async function startAll(
  cleanup: AsyncDisposableStack,
  { names, profile, set }: Options,
): Promise<ReadonlyMap<Name, Loads>> {
  const folder = cleanup.use(mkdtempDisposableSync(join(tmpdir(), "moldau-bench-capture-"))).path;
  // Vacuuming and checkpoints would count for the contestant that happens to run.
  const settings = { max_slot_wal_keep_size: "10GB", max_wal_size: "10GB", autovacuum: "off" };
  const postgres = cleanup.use(await startPostgres(join(folder, "postgres.log"), { settings }));
  const broker = await startMoldau({
    dataDir: join(folder, "data"),
    logPath: join(folder, "broker.log"),
    args: ["--schema-registry", "off"],
  });
  cleanup.defer(() => broker.stop());
  const writer = cleanup.adopt(new pg.Client(postgres.url), (client) => client.end());
  await writer.connect();
  const servers: Servers = {
    kafka: cleanup.use(await connect(broker.bootstrap)),
    brokerPid: broker.process.pid,
    postgresPid: postgres.pid,
    writer,
    writerPid: (await writer.query<{ pid: number }>("SELECT pg_backend_pid() AS pid")).rows[0]!.pid,
  };
  const setup = { bootstrap: broker.bootstrap, postgres, folder };
  const all = new Map<Name, Loads>();
  for (const name of names) {
    const opening =
      name === "moldau" ? openMoldau(cleanup, setup, profile) : openDebezium(cleanup, setup, set);
    all.set(name, new Loads(servers, await opening));
  }
  return all;
}

async function warmUp(
  name: Name,
  loads: Loads,
  { rows, loads: chosen }: Options,
): Promise<boolean> {
  const { pid } = loads;
  const compiling = (): number =>
    (name === "moldau" ? v8WorkerCpuSeconds : compilerCpuSeconds)(pid);
  const isWarm = await untilCompiled(async () => {
    const before = compiling();
    const { seconds, cpu } = await costOf(pid, async () => {
      await loads.copy(rows);
      await loads.backlog(rows);
    });
    const compilerShare = (compiling() - before) / cpu;
    console.log(`# ${name} warms up: compilers ${Math.round(100 * compilerShare)} %`);
    return { tookMs: 1000 * seconds, compilerShare };
  }, WARM_UP_MS_MAX[name]);
  if (chosen.includes("steady")) await loads.steady(STEADY_CHANGES);
  return isWarm;
}

async function measure(all: ReadonlyMap<Name, Loads>, options: Options): Promise<Figures> {
  const { loads: chosen, rows, rounds, quick } = options;
  const figures: Figures = new Map();
  const note = (name: Name, row: string, value: number): void => {
    console.log(`# ${name}, ${row}: ${valueText(value)}`);
    figures.getOrInsert(row, { moldau: [], debezium: [] })[name].push(value);
  };
  const runs = {
    async copy(name: Name, loads: Loads): Promise<void> {
      note(name, `first copy of ${valueText(rows)} rows: rows a second`, await loads.copy(rows));
    },
    async backlog(name: Name, loads: Loads): Promise<void> {
      const { own, all: total } = await loads.backlog(rows);
      note(name, `backlog of ${valueText(rows)}: CPU µs per change`, own);
      note(name, "backlog: the same with database and broker", total);
    },
    async steady(name: Name, loads: Loads): Promise<void> {
      const { own, all: total, delayMs } = await loads.steady(STEADY_CHANGES / (quick ? 4 : 1));
      note(name, "50 changes a second: CPU µs per change", own);
      note(name, "50 changes a second: the same with database and broker", total);
      note(name, "from the commit to the consumer: median ms", delayMs);
    },
  };
  for (let round = 0; round < rounds; round++) {
    for (const load of chosen.filter((one) => one !== "memory"))
      for (const [name, loads] of round % 2 === 0 ? all : [...all].reverse())
        await runs[load](name, loads);
  }
  for (const [name, loads] of chosen.includes("memory") ? all : []) {
    for (const count of [rows, 10 * rows]) {
      await loads.copyAndUpdate(count);
      note(name, `peak MB with ${valueText(count)} rows`, peakMegabytes(loads.pid));
    }
  }
  return figures;
}
