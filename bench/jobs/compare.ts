/** `npm run bench -- jobs`: a worker with `order: "none"` beside BullMQ on Valkey. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { nodeClock } from "../../src/common/platform/node/clock.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { need } from "../../test/interop/cache.ts";
import { startMoldau } from "../../test/interop/moldau.ts";
import { start } from "../../test/interop/processes.ts";
import { reservePort } from "../../test/real-time/ports.fixture.ts";
import { cpuSeconds, familyCpuSeconds } from "../processes.ts";
import { printConditions, printTable, summary, valueText } from "../report.ts";
import type { Task } from "./service.ts";

const NAMES = ["moldau", "bullmq"] as const;
const JOBS = 20_000;
const ROUNDS = 5;

type Name = (typeof NAMES)[number];
/** CPU microseconds for running one job. Adding it does not count, but the start and the stop of the worker do. */
type Cost = Readonly<Record<"service" | "server", number>>;
type Contestant = (count: number) => Promise<Cost>;

export async function compareJobs(args: string[]): Promise<void> {
  const { quick } = parseArgs({ args, options: { quick: { type: "boolean" } } }).values;
  printConditions();
  await using cleanup = new AsyncDisposableStack();
  const contestants = await startAll(cleanup);
  const costs: Record<Name, Cost[]> = { moldau: [], bullmq: [] };
  for (let round = 0; round <= (quick ? 1 : ROUNDS); round++) {
    for (const name of round % 2 === 0 ? NAMES : NAMES.toReversed()) {
      const cost = await contestants[name](quick ? JOBS / 4 : JOBS);
      console.log(`# round ${round}, ${name}: ${Object.values(cost).map(valueText).join(", ")}`);
      if (round > 0) costs[name].push(cost);
    }
  }
  const sum = ({ service, server }: Cost): number => service + server;
  const row = (title: string, figure: (cost: Cost) => number): string[] => [
    title,
    ...NAMES.map((name) => summary(costs[name].map(figure))),
    summary(costs.moldau.map((cost, round) => figure(cost) / figure(costs.bullmq[round]!))),
  ];
  printTable([
    ["CPU µs for a job of 1 ms, 50 at a time", "Moldau", "BullMQ on Valkey", "ratio"],
    row("service", ({ service }) => service),
    row("server", ({ server }) => server),
    row("both", sum),
  ]);
}

async function startAll(cleanup: AsyncDisposableStack): Promise<Record<Name, Contestant>> {
  const program = need("valkey-server");
  const { path } = cleanup.use(mkdtempDisposableSync(join(tmpdir(), "moldau-bench-jobs-")));
  const port = await reservePort();
  // Both servers write a log, and neither syncs it before an answer.
  const settings = [
    "--bind",
    "127.0.0.1",
    "--port",
    `${port}`,
    "--appendonly",
    "yes",
    "--save",
    "",
  ];
  const valkey = start(program, settings, join(path, "valkey.log"), { cwd: path });
  cleanup.defer(async () => {
    await valkey.stop();
  });
  await eventually(nodeClock, "Valkey listens", () => valkey.output().includes("Ready to accept"));
  const broker = await startMoldau({
    dataDir: join(path, "data"),
    logPath: join(path, "broker.log"),
    args: ["--console", "off", "--schema-registry", "off"],
  });
  cleanup.defer(() => broker.stop());
  return {
    moldau: await startService(cleanup, "moldau", { port: broker.port, pid: broker.process.pid }),
    bullmq: await startService(cleanup, "bullmq", { port, pid: valkey.pid }),
  };
}

async function startService(
  cleanup: AsyncDisposableStack,
  name: Name,
  server: { readonly port: number; readonly pid: number },
): Promise<Contestant> {
  const service = fork(join(import.meta.dirname, "service.ts"), [name, `${server.port}`]);
  const exited = new AbortController();
  service.on("exit", () => exited.abort());
  cleanup.defer(async () => {
    if (service.kill()) await once(service, "exit");
  });
  const ask = (task?: Task): Promise<unknown> => {
    if (task !== undefined) service.send(task);
    return once(service, "message", { signal: exited.signal });
  };
  await ask();
  const read = (): number[] => [cpuSeconds(service.pid!), familyCpuSeconds(server.pid)];
  return async (count) => {
    await ask({ step: "add", count });
    const before = read();
    await ask({ step: "work", count });
    const micros = read().map((seconds, at) => (1e6 * (seconds - before[at]!)) / count);
    return { service: micros[0]!, server: micros[1]! };
  };
}
