/** Measures the costs from which `docs/operate/sizing.md` computes how far a cluster goes. The tables are in `docs/reference/performance.md`. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { printConditions, printTable, saveTable, valueText } from "../report.ts";
import { measureConnections } from "./connections.ts";
import type { Figures } from "./figures.ts";
import { measurePartitions, measureSegments } from "./metadata.ts";

/** Figures by the title of their column. */
type Columns = Record<string, Figures>;

const PARTITIONS_PER_BROKER = 2000;
/** All nodes share one heap. It begins large, because no real node pays for collections of such a heap. */
const HEAP_FLAGS = [
  "--expose-gc",
  "--initial-old-space-size=8000",
  "--max-old-space-size=10000",
  // Otherwise the buffers of all nodes together would start one collection after the other.
  "--external-memory-accounted-in-global-limit",
  "--no-incremental-marking",
];

function runProgram(file: string, ...args: string[]): Figures {
  const program = join(import.meta.dirname, file);
  const output = execFileSync(process.execPath, [...HEAP_FLAGS, program, ...args], {
    encoding: "utf8",
    stdio: ["ignore", "pipe", "inherit"],
  });
  const figures: Figures = JSON.parse(output);
  return figures;
}

function simulate(brokers: number, ...options: string[]): Columns {
  const partitions = brokers * PARTITIONS_PER_BROKER;
  const figures = runProgram("cluster.ts", String(brokers), String(partitions), ...options);
  return { [`${brokers} brokers, ${valueText(partitions)} partitions`]: figures };
}

const PARTS: Readonly<Record<string, (isQuick: boolean) => Columns | Promise<Columns>>> = {
  metadata: () => ({ "a partition": measurePartitions(), "a tiered segment": measureSegments() }),
  connections: async (isQuick) => ({
    plaintext: await measureConnections(isQuick ? 2500 : 10_000, { usesTls: false }),
    TLS: await measureConnections(isQuick ? 1000 : 4000, { usesTls: true }),
  }),
  cluster: (isQuick) => ({ ...simulate(5), ...(isQuick ? {} : simulate(50)) }),
  backup: (isQuick) => ({ ...simulate(5, "bucket"), ...(isQuick ? {} : simulate(50, "bucket")) }),
  compaction: () => ({
    "values not kept": runProgram("compaction.ts"),
    "values kept": runProgram("compaction.ts", "kept"),
  }),
  history: () => ({
    "no history": runProgram("history.ts"),
    "a full history": runProgram("history.ts", "history"),
  }),
};

/** The parts whose tables are in the manual. */
const SAVED_PARTS = new Set(["metadata", "connections", "cluster"]);

/** Counts have no decimals. */
function figureText(value: number): string {
  return Number.isInteger(value) ? value.toLocaleString("en") : valueText(value);
}

export async function measureSizing(args: string[]): Promise<void> {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      quick: { type: "boolean", default: false },
      save: { type: "boolean", default: false },
    },
  });
  const names = Object.keys(PARTS);
  const unknown = positionals.find((name) => !names.includes(name));
  if (unknown !== undefined) throw new Error(`"${unknown}" is not one of ${names.join(", ")}`);
  if (values.save && values.quick) throw new Error("the figures of --quick cannot be saved");
  printConditions();
  for (const name of positionals.length > 0 ? positionals : names) {
    const measured = await PARTS[name]!(values.quick);
    const columns = Object.values(measured);
    const rows = Object.keys(columns[0]!).map((row) => [
      row,
      ...columns.map((one) => figureText(one[row]!)),
    ]);
    const table = [["measured", ...Object.keys(measured)], ...rows];
    printTable(table);
    if (values.save && SAVED_PARTS.has(name))
      saveTable(`sizing-${name}`, table, { addsNoRows: true });
  }
}
