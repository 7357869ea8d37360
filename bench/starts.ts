/**
 * `npm run bench -- starts`: the time from the command to the first acknowledged record, with the CPU time and the memory
 * of all processes of the command. `npm run bench -- starts kit` measures the first test broker of a process.
 */
import { execFileSync, spawn } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../test/interop/cache.ts";
import { reservePort } from "../test/real-time/ports.fixture.ts";
import { cpuSeconds, residentMegabytes } from "./processes.ts";
import { printConditions, printTable, summary } from "./report.ts";
import { produceOnce, until } from "./broker/start-loads.ts";

const RUNS = 9;
const bin = join(root, "dist", "cli", "bin.js");

/** The ways to start a broker. */
const ways = {
  clone: { label: "`npm start` in the clone", program: "npm", args: ["start", "--"] },
  package: {
    label: "`moldau start` of the package",
    program: process.execPath,
    args: [bin, "start"],
  },
} as const;
type Way = keyof typeof ways;

interface Start {
  readonly ms: number;
  readonly cpuMs: number;
  readonly processes: number;
  readonly megabytes: number;
}

/** A process and its descendants. */
function treeOf(pid: number): number[] {
  const parents = readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => {
      try {
        const stat = readFileSync(`/proc/${name}/stat`, "utf8");
        const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
        return [{ pid: Number(name), parent: Number(fields[1]) }];
      } catch {
        return []; // It has ended meanwhile.
      }
    });
  const tree = [pid];
  for (const known of tree) {
    for (const { pid: child, parent } of parents) if (parent === known) tree.push(child);
  }
  return tree;
}

/** Ends all processes of the command; npm ends before the broker does. */
async function end(group: number): Promise<void> {
  const signal = (name: NodeJS.Signals | 0): boolean => {
    try {
      return process.kill(-group, name);
    } catch {
      return false; // None is left.
    }
  };
  signal("SIGTERM");
  while (signal(0)) await new Promise((resolve) => setTimeout(resolve, 10));
}

async function start(way: Way, folder: string): Promise<Start> {
  const { program, args } = ways[way];
  const port = await reservePort();
  const data = mkdtempSync(join(folder, "data-"));
  const own = ["--port", String(port), "--data", data, "--console", "0"];
  const beganMs = performance.now();
  const { pid } = spawn(program, [...args, ...own], { cwd: root, stdio: "ignore", detached: true });
  if (pid === undefined) throw new Error(`${program} cannot be run`);
  try {
    await until(port, (connection) => produceOnce(connection, "first", 1));
    const ms = performance.now() - beganMs;
    const tree = treeOf(pid);
    const sum = (of: (pid: number) => number): number =>
      tree.reduce((total, pid) => total + of(pid), 0);
    const cpuMs = sum(cpuSeconds) * 1000;
    return { ms, cpuMs, processes: tree.length, megabytes: sum(residentMegabytes) };
  } finally {
    await end(pid);
    rmSync(data, { recursive: true, force: true });
  }
}

const KIT_PROGRAM = `const before = process.cpuUsage();
const broker = await (await import("moldau/testing")).testBroker();
const { user, system } = process.cpuUsage(before);
await broker.close();
process.stdout.write(String((user + system) / 1000));`;

/** Prints the CPU time of the first `testBroker()` with its import. */
function measureTestKit(runs: number, folder: string): void {
  const rounds = Array.from({ length: runs }, () => {
    const env = { TMPDIR: mkdtempSync(join(folder, "kit-")) };
    const args = ["--input-type=module", "-e", KIT_PROGRAM];
    const cpuMs = (): number => Number(execFileSync(process.execPath, args, { cwd: root, env }));
    return { empty: cpuMs(), filled: cpuMs() };
  });
  printTable([
    ["first `testBroker()` with its import", "CPU, ms"],
    ["empty code cache", summary(rounds.map(({ empty }) => empty))],
    ["filled code cache", summary(rounds.map(({ filled }) => filled))],
  ]);
}

export async function measureStarts(argv: readonly string[]): Promise<void> {
  const { values, positionals } = parseArgs({
    args: [...argv],
    allowPositionals: true,
    options: {
      runs: { type: "string", default: String(RUNS) },
    },
  });
  const isWay = (name: string): name is Way => Object.hasOwn(ways, name);
  const unknown = positionals.find((name) => !isWay(name) && name !== "kit");
  const runs = Number(values.runs);
  if (unknown !== undefined || !Number.isInteger(runs) || runs < 1) {
    console.error(`usage: npm run bench -- starts [--runs N] [${Object.keys(ways).join("|")}|kit]`);
    process.exit(2);
  }
  const chosen = Object.keys(ways)
    .filter(isWay)
    .filter((name) => positionals.length === 0 || positionals.includes(name));
  if (!existsSync(bin))
    execFileSync(process.execPath, [join(root, "scripts", "build", "build.ts")]);
  printConditions();
  const base = join(root, ".cache", "bench");
  mkdirSync(base, { recursive: true });
  const folder = mkdtempSync(join(base, "starts-"));
  const all = new Map(chosen.map((way) => [way, [] as Start[]]));
  try {
    if (positionals.includes("kit")) measureTestKit(runs, folder);
    // The first start of each fills the caches of the machine and the compiler, and is not counted.
    for (let run = 0; run <= runs; run++) {
      for (const [way, starts] of all) {
        const one = await start(way, folder);
        if (run > 0) starts.push(one);
      }
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  const rows = [...all].map(([way, starts]) => [
    ways[way].label,
    summary(starts.map(({ ms }) => ms)),
    summary(starts.map(({ cpuMs }) => cpuMs)),
    String(starts[0]?.processes),
    summary(starts.map(({ megabytes }) => megabytes)),
  ]);
  const titles = ["command", "first record after, ms", "CPU, ms", "processes", "memory, MB"];
  if (rows.length > 0) printTable([titles, ...rows]);
}
