import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { markedBlock } from "../../scripts/docs/marked-blocks.ts";
import { untilStarted } from "../../test/interop/broker.ts";
import { root } from "../../test/interop/cache.ts";
import { startDebezium } from "../../test/interop/debezium.ts";
import type { Postgres } from "../../test/interop/postgres.ts";
import { topOf } from "../client/profile.ts";

export const PARTITIONS = 3;
/** The options of `connect-standalone.sh` that affect speed and memory. */
const CONNECT_JVM = [
  "-Xms256M",
  "-Xmx2G",
  "-XX:+UseG1GC",
  "-XX:MaxGCPauseMillis=20",
  "-XX:InitiatingHeapOccupancyPercent=35",
  "-XX:MaxInlineLevel=15",
];

export interface Setup {
  readonly bootstrap: string;
  readonly postgres: Postgres;
  readonly folder: string;
}

/** A process that captures one table at a time. */
export interface Contestant {
  readonly pid: number;
  /** Captures the table into the topic {@link topicOf}, until the result is disposed. */
  capture(table: string): Promise<AsyncDisposable>;
  /** Records a CPU profile until the result is disposed. */
  profile?(load: string): Promise<AsyncDisposable>;
}

/** Debezium chooses this name. */
export function topicOf(table: string): string {
  return `${table}.public.${table}`;
}

export async function openMoldau(
  cleanup: AsyncDisposableStack,
  { bootstrap, postgres }: Setup,
  isProfiled: boolean,
): Promise<Contestant> {
  const program = join(import.meta.dirname, "program.mjs");
  const service = fork(program, [bootstrap, postgres.url], { execArgv: [] });
  const exited = new AbortController();
  service.on("exit", () => exited.abort());
  cleanup.defer(() => void service.kill("SIGKILL"));
  const ask = async (message?: object): Promise<void> => {
    if (message !== undefined) service.send(message);
    await once(service, "message", { signal: exited.signal });
  };
  await ask();
  const profile = async (load: string): Promise<AsyncDisposable> => {
    const folder = join(root, ".cache", "bench", "profiles");
    mkdirSync(folder, { recursive: true });
    const path = join(folder, `capture-${load}.cpuprofile`);
    await ask({ step: "startProfile" });
    return {
      async [Symbol.asyncDispose]() {
        await ask({ step: "stopProfile", path });
        for (const line of [path, ...topOf(path)]) console.log(`#   ${line}`);
      },
    };
  };
  return {
    pid: service.pid!,
    async capture(name) {
      await ask({ step: "start", name, topic: topicOf(name), partitions: PARTITIONS });
      return { [Symbol.asyncDispose]: () => ask({ step: "stop" }) };
    },
    ...(isProfiled && { profile }),
  };
}

/** `settings` are lines such as `poll.interval.ms=50`. */
export async function openDebezium(
  cleanup: AsyncDisposableStack,
  { bootstrap, postgres, folder }: Setup,
  settings: readonly string[],
): Promise<Contestant> {
  const options = { bootstrap, folder, connectors: [], jvmOptions: CONNECT_JVM };
  const { process, url } = await startDebezium(options);
  cleanup.defer(async () => {
    await process.stop("SIGKILL");
  });
  await untilStarted(process, async () => (await fetch(`${url}/health`).catch(() => null))?.ok);
  const call = async (method: string, name: string, config?: object): Promise<void> => {
    const response = await fetch(`${url}/connectors/${name}`, {
      method,
      headers: { "content-type": "application/json" },
      body: config === undefined ? null : JSON.stringify(config),
    });
    assert(response.ok, await response.text());
  };
  return {
    pid: process.pid,
    async capture(name) {
      await call("PUT", `${name}/config`, {
        ...parseSettings(markedBlock("debezium-connector").split("\n")),
        name,
        "database.port": postgres.port,
        "database.user": "postgres",
        "slot.name": name,
        "publication.name": name,
        "publication.autocreate.mode": "filtered",
        "table.include.list": `public.${name}`,
        "topic.prefix": name,
        // Only an idle table needs the heartbeat.
        "heartbeat.interval.ms": 0,
        "producer.override.batch.size": 256 * 1024,
        ...parseSettings(settings),
      });
      return { [Symbol.asyncDispose]: () => call("DELETE", name) };
    },
  };
}

function parseSettings(lines: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    lines.map((line) => [line.slice(0, line.indexOf("=")), line.slice(line.indexOf("=") + 1)]),
  );
}
