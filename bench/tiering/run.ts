/** Sends 10 GB through a broker that keeps 500 MB, and replays them from its bucket. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../../test/interop/cache.ts";
import { printConditions, printTable, valueText } from "../report.ts";
import { measure, type Figures } from "./measure.ts";
import { STORES } from "./stores.ts";

const ROUNDS = 10;
const QUICK_ROUNDS = 3;

/** Runs work in a folder that is removed afterwards, also after Ctrl-C. The store's temporary files go there too. */
async function inFolder<T>(work: (folder: string) => Promise<T>): Promise<T> {
  const base = join(root, ".cache", "bench");
  mkdirSync(base, { recursive: true });
  const folder = mkdtempSync(join(base, "tiering-"));
  const remove = (): void => rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  process.on("exit", remove);
  process.env.TMPDIR = folder;
  return work(folder).finally(remove);
}

export async function measureTiering(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      quick: { type: "boolean", default: false },
      store: { type: "string" },
      profile: { type: "string" },
    },
  });
  const stores = [...STORES].filter(
    ([name]) => name.toLowerCase() === (values.store ?? name).toLowerCase(),
  );
  if (stores.length === 0) throw new Error("--store is seaweedfs or folder");
  const rounds = values.quick ? QUICK_ROUNDS : ROUNDS;
  printConditions(`, ${rounds} GB`);
  const columns: Figures[] = [];
  for (const [name, start] of stores) {
    console.log(`# ${name}`);
    const figures = await inFolder(async (folder) => {
      await using store = await start(folder);
      return await measure({ folder, store, rounds, profiles: values.profile });
    });
    columns.push(figures);
  }
  const rows = Object.keys(columns[0]!).map((row) => [
    row,
    ...columns.map((figures) => valueText(figures[row]!)),
  ]);
  const table = [["figure", ...stores.map(([name]) => name)], ...rows];
  printTable(table);
}
