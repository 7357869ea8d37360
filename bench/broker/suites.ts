import { residentMegabytes } from "../processes.ts";
import { createPartitions, failover, manyPartitions } from "./cluster-loads.ts";
import type { Load } from "./load.ts";
import {
  consumeLoad,
  latency,
  produceAndConsume,
  produceLoad,
  transactionLoad,
  type Goals,
} from "./record-loads.ts";
import { idle, restart, start } from "./start-loads.ts";
import { create, wire, wireLatency } from "./wire-loads.ts";

/** The loads of one table. */
export interface Suite {
  /** Its section in `docs/reference/performance.md`. */
  readonly section: string;
  readonly nodeCount: number;
  /** These loads need no warm nodes, and may restart them. */
  readonly beforeWarmUp: readonly Load[];
  /** In the order in which they run. The first one also warms the nodes. */
  readonly loads: readonly [Load, ...Load[]];
}

const PLAIN: Goals = { throughputAtLeast: 1.2, cpuAtMost: 0.6 };
const ENCODED: Goals = { throughputAtLeast: 1.2, cpuAtMost: 0.8 };
const REPLICATED: Goals = { throughputAtLeast: 1.5, cpuAtMost: 0.5 };
const eventLoop = { atMost: 1.5 };

const resident: Load = {
  names: ["resident"],
  metrics: [{ name: "memory after these loads", unit: "MB", goal: { ratioAtMost: 0.3 } }],
  warmUpRounds: 0,
  prepare: (nodes) => ({ round: () => Promise.resolve([nodes.sum(residentMegabytes)]) }),
};

const produceSingle = produceLoad({
  names: ["produce-single"],
  label: "produce 200 B, one record per batch",
  goals: { throughputAtLeast: 1.2, cpuAtMost: 0.5 },
  recordBytes: 200,
  producer: { "batch.size": 0, "linger.ms": 0, "buffer.memory": 1024 * 1024 },
});

export const oneNode: Suite = {
  section: "broker",
  nodeCount: 1,
  beforeWarmUp: [start, restart, idle],
  loads: [
    produceLoad({ names: ["produce-1k"], label: "produce 1 KB", goals: PLAIN, eventLoop }),
    produceLoad({
      names: ["produce-100b"],
      label: "produce 100 B",
      goals: PLAIN,
      recordBytes: 100,
      producer: { "batch.size": 16_384 },
    }),
    { ...produceSingle, isOptional: true },
    ...["lz4", "zstd"].map((codec) =>
      produceLoad({
        names: [codec],
        label: `produce with ${codec}`,
        goals: ENCODED,
        eventLoop,
        producer: { "compression.type": codec },
      }),
    ),
    produceLoad({ names: ["tls"], label: "produce with TLS", goals: ENCODED, usesTls: true }),
    consumeLoad({ names: ["consume"], label: "consume from memory", goals: PLAIN, from: "memory" }),
    consumeLoad({ names: ["consume"], label: "consume from disk", goals: PLAIN, from: "disk" }),
    consumeLoad({
      names: ["tls"],
      label: "consume with TLS",
      goals: ENCODED,
      from: "memory",
      usesTls: true,
    }),
    produceAndConsume,
    latency,
    { ...transactionLoad(1), isOptional: true },
    transactionLoad(10),
    create,
    wire,
    wireLatency,
    resident,
  ],
};

export const threeNodes: Suite = {
  section: "cluster",
  nodeCount: 3,
  beforeWarmUp: [failover],
  loads: [
    produceLoad({ names: ["produce-1k"], label: "produce 1 KB", goals: REPLICATED }),
    produceAndConsume,
    latency,
    createPartitions,
    manyPartitions,
  ],
};
