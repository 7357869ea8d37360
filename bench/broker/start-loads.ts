import { spawn, type ChildProcess } from "node:child_process";
import { closeSync, mkdirSync, mkdtempSync, openSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { prepareKafka } from "../../test/interop/kafka.ts";
import { prepareMoldau } from "../../test/interop/moldau.ts";
import { reservePort } from "../../test/real-time/ports.fixture.ts";
import type { Contestant } from "./contestant.ts";
import { NO_WORSE, type Load } from "./load.ts";
import type { Nodes } from "./nodes.ts";
import { costOf, familyMegabytes, residentMegabytes } from "../processes.ts";
import {
  createTopicError,
  createTopicRequest,
  leadersIn,
  metadataRequest,
  produceErrors,
  produceRequest,
  recordBatch,
  WireConnection,
} from "../wire.ts";

const startTimeoutMs = 120_000;

/** Connects as soon as the port is open. */
async function connectSoon(port: number, deadline: number): Promise<WireConnection> {
  for (;;) {
    try {
      return await WireConnection.open(port);
    } catch (error) {
      if (performance.now() > deadline) throw error;
      await new Promise((resolve) => setTimeout(resolve, 1));
    }
  }
}

/** Repeats `ask`, with new connections if needed, until it returns a value. */
export async function until<T>(
  port: number,
  ask: (connection: WireConnection) => Promise<T | undefined>,
): Promise<T> {
  const deadline = performance.now() + startTimeoutMs;
  let connection = await connectSoon(port, deadline);
  for (;;) {
    try {
      const answer = await ask(connection);
      if (answer !== undefined) {
        connection.close();
        return answer;
      }
    } catch {
      connection.close();
      connection = await connectSoon(port, deadline);
    }
    if (performance.now() > deadline) throw new Error("no acknowledged record in time");
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
}

const value = Buffer.alloc(200, "x");

/** Whether each partition acknowledged a record. Creates the topic if it is missing. */
export async function produceOnce(
  connection: WireConnection,
  topic: string,
  partitions: number,
): Promise<true | undefined> {
  const leaders = leadersIn(await connection.send(metadataRequest(topic)));
  if (leaders < partitions) return undefined;
  const batches = Array.from({ length: partitions }, (_, i) => [i, recordBatch([value])] as const);
  const { errors } = produceErrors(await connection.send(produceRequest(topic, 1, batches)));
  return errors.every((error) => error === 0) ? true : undefined;
}

interface Command {
  readonly program: string;
  readonly args: readonly string[];
  readonly port: number;
}

/** Prepares a start, before time counts; formats the directory for Apache Kafka. */
async function prepare(
  { product, bin, settings = {} }: Contestant,
  folder: string,
): Promise<Command> {
  const options = {
    dataDir: join(folder, "data"),
    port: await reservePort(),
    controllerPort: await reservePort(),
    logPath: join(folder, "log"),
    settings,
    ...(bin === undefined ? {} : { bin }),
  };
  if (product === "kafka") return await prepareKafka(options);
  return await prepareMoldau({ ...options, args: ["--console", String(await reservePort())] });
}

function launch(command: Command, folder: string): ChildProcess {
  const log = openSync(join(folder, "log"), "a");
  const child = spawn(command.program, command.args, { stdio: ["ignore", log, log] });
  closeSync(log);
  return child;
}

function ended(child: ChildProcess): Promise<void> {
  return new Promise((resolve) => {
    if (child.exitCode !== null || child.signalCode !== null) resolve();
    else child.once("exit", () => resolve());
  });
}

async function kill(child: ChildProcess): Promise<void> {
  child.kill("SIGKILL");
  await ended(child);
}

/** Starts a node on an empty directory, and gives `use` the time until it acknowledged its first record. */
async function withNewNode(
  { contestant, folder }: Nodes,
  use: (startMs: number, pid: number) => Promise<number[]>,
): Promise<number[]> {
  const own = mkdtempSync(join(folder, "start-"));
  const command = await prepare(contestant, own);
  const before = performance.now();
  const child = launch(command, own);
  try {
    await until(command.port, (connection) => produceOnce(connection, "first", 1));
    return await use(performance.now() - before, child.pid!);
  } finally {
    await kill(child);
    rmSync(own, { recursive: true, force: true });
  }
}

export const start: Load = {
  names: ["start"],
  metrics: [
    { name: "start until the first record is acknowledged", unit: "ms", goal: NO_WORSE },
    { name: "memory after the start", unit: "MB", goal: NO_WORSE, isDetail: true },
  ],
  isCold: true,
  singleRoundFor: ["kafka"],
  prepare: (nodes) => ({
    round: () =>
      withNewNode(nodes, (startMs, pid) => Promise.resolve([startMs, residentMegabytes(pid)])),
  }),
};

/** V8 returns the memory of the start after about ten idle seconds. */
const SETTLED_MS = 15_000;

/** A node with a topic and with all its processes. The first topic starts Moldau's console. */
export const idleMemory: Load = {
  names: ["start"],
  metrics: [{ name: "memory of an idle node with a topic", unit: "MB", goal: NO_WORSE }],
  isCold: true,
  singleRoundFor: ["kafka", "moldau", "baseline", "threads"],
  prepare: (nodes, { factor }) => ({
    round: () =>
      withNewNode(nodes, async (_startMs, pid) => {
        await sleep(SETTLED_MS * factor);
        return [familyMegabytes(pid)];
      }),
  }),
};

export const idleCpu: Load = {
  names: ["idle"],
  metrics: [{ name: "CPU of an idle node", unit: "% of a core" }],
  isCold: true,
  isOptional: true,
  prepare: (nodes, { factor }) => ({
    round: () =>
      withNewNode(nodes, async (_startMs, pid) => {
        await sleep(SETTLED_MS * factor);
        const { cpu, seconds } = await costOf(pid, () => sleep(30_000 * factor));
        return [(cpu / seconds) * 100];
      }),
  }),
};

const restartPartitions = 50;
const restartBytes = 2_000_000_000;

async function fill(port: number, topic: string, bytes: number): Promise<void> {
  const connection = await connectSoon(port, performance.now() + startTimeoutMs);
  const error = createTopicError(
    await connection.send(createTopicRequest(topic, restartPartitions)),
  );
  if (error !== 0) throw new Error(`creating ${topic}: error ${error}`);
  connection.close();
  await until(port, (fresh) => produceOnce(fresh, topic, restartPartitions));
  const writer = await connectSoon(port, performance.now() + startTimeoutMs);
  const batch = recordBatch(Array.from({ length: 100 }, () => Buffer.alloc(10_000, "y")));
  const inFlightMax = 4;
  const inFlight: Promise<Buffer>[] = [];
  for (let sent = 0, i = 0; sent < bytes; sent += batch.length, i += 1) {
    inFlight.push(writer.send(produceRequest(topic, 1, [[i % restartPartitions, batch]])));
    if (inFlight.length < inFlightMax) continue;
    const { errors } = produceErrors((await inFlight.shift()) ?? Buffer.alloc(0));
    if (errors[0] !== 0) throw new Error(`filling ${topic}: error ${errors[0]}`);
  }
  await Promise.all(inFlight);
  writer.close();
}

/** Start after `kill -9` with 2 GB in 50 partitions, until every partition takes a record again. */
export const restart: Load = {
  names: ["restart"],
  metrics: [
    { name: "restart after kill -9, 2 GB", unit: "ms" },
    { name: "restart after kill -9: first ack", unit: "ms" },
  ],
  isCold: true,
  isOptional: true,
  prepare: ({ contestant, folder }, { factor }) => ({
    async round() {
      const own = join(folder, "restart");
      mkdirSync(own, { recursive: true });
      const command = await prepare(contestant, own);
      let child = launch(command, own);
      try {
        await until(command.port, (connection) => produceOnce(connection, "first", 1));
        await fill(command.port, "full", restartBytes * factor);
        await kill(child);
        const before = performance.now();
        child = launch(command, own);
        await until(command.port, (connection) => produceOnce(connection, "first", 1));
        const first = performance.now() - before;
        await until(command.port, (connection) =>
          produceOnce(connection, "full", restartPartitions),
        );
        const all = performance.now() - before;
        return [all, first];
      } finally {
        await kill(child);
        rmSync(join(own, "data"), { recursive: true, force: true });
      }
    },
  }),
};
