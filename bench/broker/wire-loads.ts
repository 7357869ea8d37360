/** Loads over raw sockets, whose requests are built once, so that the broker is the limit and not the client. */
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Broker } from "../../test/interop/broker.ts";
import { run } from "../../test/interop/processes.ts";
import { median } from "../report.ts";
import {
  createTopicRequest,
  produceErrors,
  produceRequest,
  recordBatch,
  WireConnection,
} from "../wire.ts";
import { NO_WORSE, type Load } from "./load.ts";
import { produceOnce, until } from "./start-loads.ts";

const program = fileURLToPath(new URL("../wire-load.ts", import.meta.url));
const CREATIONS = 10;
const SMALL_REQUESTS_MS = 1000;

type Arguments = Readonly<Record<string, string | number>>;

/** Runs a mode of `wire-load.ts`, and returns what it has measured. */
export async function load(
  broker: Broker,
  mode: string,
  args: Arguments,
): Promise<Record<string, number>> {
  const flags = Object.entries({ port: broker.port, ...args });
  const all = [program, mode, ...flags.map(([name, value]) => `--${name}=${value}`)];
  const outcome = await run(process.execPath, all, { timeoutMs: 600_000 });
  if (outcome.code !== 0) throw new Error(`${mode}: ${outcome.stderr}`);
  const parsed: unknown = JSON.parse(outcome.stdout);
  if (typeof parsed !== "object" || parsed === null) throw new Error(outcome.stdout);
  return Object.fromEntries(Object.entries(parsed).map(([name, value]) => [name, Number(value)]));
}

export const wireLatency: Load = {
  names: ["wire-latency"],
  metrics: [
    { name: "wire latency at 1,000 records/s: p50", unit: "ms" },
    { name: "wire latency at 1,000 records/s: p99", unit: "ms" },
  ],
  isOptional: true,
  prepare: (nodes, { factor }) => ({
    round: () =>
      nodes.withTopic(async (topic) => {
        const args = { topic, count: 12_000 * factor, "record-bytes": 200 };
        const { p50, p99 } = await load(nodes.brokers[0]!, "latency", args);
        return [p50!, p99!];
      }),
  }),
};

/** Produce requests with one record of 200 bytes, one at a time. */
export const smallRequest: Load = {
  names: ["small"],
  metrics: [
    { name: "one small request: round trip", unit: "µs", goal: NO_WORSE },
    { name: "one small request: CPU", unit: "µs", goal: NO_WORSE, isDetail: true },
  ],
  async prepare(nodes, { factor }) {
    const topic = await nodes.createTopic(1);
    const { port } = nodes.brokers[0]!;
    await until(port, (connection) => produceOnce(connection, topic, 1));
    const frame = produceRequest(topic, 1, [[0, recordBatch([Buffer.alloc(200, "x")])]]);
    const connection = await WireConnection.open(port);
    return {
      async round() {
        const timesMs: number[] = [];
        const cpuBefore = nodes.cpuSeconds;
        const endMs = performance.now() + SMALL_REQUESTS_MS * factor;
        for (let sentMs; (sentMs = performance.now()) < endMs;) {
          const { errors } = produceErrors(await connection.send(frame));
          timesMs.push(performance.now() - sentMs);
          if (errors[0] !== 0) throw new Error(`producing to ${topic}: error ${errors[0]}`);
        }
        return [median(timesMs) * 1000, ((nodes.cpuSeconds - cpuBefore) / timesMs.length) * 1e6];
      },
      finish: () => Promise.resolve(connection.close()),
    };
  },
};

export const create: Load = {
  names: ["create"],
  metrics: [{ name: "create a topic and write its first record", unit: "ms" }],
  isOptional: true,
  prepare: (nodes) => ({
    async round() {
      const timesMs: number[] = [];
      const connection = await WireConnection.open(nodes.brokers[0]!.port);
      const batch = recordBatch([Buffer.alloc(200, "x")]);
      while (timesMs.length < CREATIONS) {
        const topic = nodes.newTopicName();
        const frame = produceRequest(topic, 1, [[0, batch]]);
        const before = performance.now();
        await connection.send(createTopicRequest(topic, 1));
        while (produceErrors(await connection.send(frame)).errors[0] !== 0) await sleep(0);
        timesMs.push(performance.now() - before);
      }
      connection.close();
      return [median(timesMs)];
    },
  }),
};
