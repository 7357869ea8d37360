import { residentMegabytes } from "../processes.ts";
import { CATCH_UP_SETTINGS, catchUpLoads } from "./catch-up-loads.ts";
import { createPartitions, failover, manyPartitions } from "./cluster-loads.ts";
import { coreLoads } from "./core-loads.ts";
import { everydayLoads } from "./everyday-loads.ts";
import { besideKafka, type Goal, type Load } from "./load.ts";
import { producerPerformance } from "./producer-performance.ts";
import {
  consumeLoad,
  latency,
  produceAndConsume,
  produceLoad,
  transactionLoad,
} from "./record-loads.ts";
import { slowConsumerLoads } from "./slow-consumer-loads.ts";
import { idleCpu, idleMemory, restart, start } from "./start-loads.ts";
import { sustainedLoads } from "./sustained-load.ts";
import { syncLoads } from "./sync-loads.ts";
import { create, smallRequest, wireLatency } from "./wire-loads.ts";

/** The loads of one table. */
export interface Suite {
  /** The name of its table in the manual. */
  readonly section: string;
  /** The manual has no table that `--save` could write. */
  readonly isUnsaved?: boolean;
  readonly nodeCount: number;
  /** Settings of the nodes of all contestants. */
  readonly settings?: Readonly<Record<string, string>>;
  /** Each contestant is stopped before the next one starts. Otherwise they take turns. */
  readonly needsWholeMachine?: boolean;
  /** Runs before the first load that is not cold. */
  readonly warmUp?: Load;
  /** In the order in which they run. Cold loads come first, because they may restart nodes. */
  readonly loads: readonly Load[];
}

const PRODUCING = { cpu: besideKafka("at most", 0.7) };
const COMPRESSING = { cpu: besideKafka("at most", 0.85) };
const REPLICATING = { throughput: besideKafka("at least", 2), cpu: besideKafka("at most", 0.4) };
const AS_FAST = besideKafka("at least", 1);

function withThreads(ratio: number): Goal {
  return { of: "threads", beside: "moldau", is: "at most", ratio };
}

/** A JVM compiles code after a number of calls, and small batches make many calls in a short time. */
const warmUp = produceLoad({
  names: [],
  label: "warm-up",
  consumers: 1,
  roundMs: 4000,
  producer: { "batch.size": 4096, "buffer.memory": 1024 * 1024 },
});

const resident: Load = {
  names: ["resident"],
  metrics: [{ name: "memory after these loads", unit: "MB" }],
  isCold: true,
  prepare: (nodes) => ({ round: () => Promise.resolve([nodes.sum(residentMegabytes)]) }),
};

const produceSingle = produceLoad({
  names: ["produce-single"],
  label: "produce 200 B, one record per batch",
  recordBytes: 200,
  producer: { "batch.size": 0, "linger.ms": 0, "buffer.memory": 1024 * 1024 },
});

/** The kind of connection that a network thread makes slower. */
const smallWithTls = produceLoad({
  names: ["tls-small"],
  label: "produce 500 B with TLS, one request at a time",
  usesTls: true,
  recordBytes: 500,
  producer: {
    "batch.size": 0,
    "linger.ms": 0,
    "buffer.memory": 65_536,
    "max.in.flight.requests.per.connection": 1,
  },
});

/** `produce-1k` in rounds of this size: with the load generator, and then with Kafka's own tool. */
function longRounds(megabytes: number, goals: Readonly<Record<string, Goal>>): Load[] {
  const records = megabytes * 1000;
  const label = `produce 1 KB, rounds of ${megabytes / 1000} GB`;
  return [
    produceLoad({ names: ["produce-long", "perf-test"], label, records, goals }),
    producerPerformance(records),
  ];
}

const oneNode: Suite = {
  section: "broker",
  nodeCount: 1,
  warmUp,
  loads: [
    start,
    idleMemory,
    idleCpu,
    restart,
    produceLoad({
      names: ["produce-1k"],
      label: "produce 1 KB",
      goals: PRODUCING,
      savesMainThread: true,
    }),
    ...longRounds(1500, PRODUCING),
    produceLoad({
      names: ["produce-100b"],
      label: "produce 100 B",
      goals: PRODUCING,
      recordBytes: 100,
      producer: { "batch.size": 16_384 },
    }),
    { ...produceSingle, isOptional: true },
    { ...smallWithTls, isOptional: true },
    produceLoad({
      names: ["lz4"],
      label: "produce with lz4",
      goals: COMPRESSING,
      producer: { "compression.type": "lz4" },
    }),
    produceLoad({
      names: ["zstd"],
      label: "produce with zstd",
      goals: COMPRESSING,
      producer: { "compression.type": "zstd" },
    }),
    produceLoad({
      names: ["tls"],
      label: "produce with TLS",
      goals: { ...PRODUCING, mainThread: withThreads(0.55) },
      savesMainThread: true,
      usesTls: true,
    }),
    consumeLoad({
      names: ["consume"],
      label: "consume from memory",
      goals: {
        throughput: AS_FAST,
        cpu: besideKafka("at most", 1),
        mainThread: withThreads(0.3),
      },
      savesMainThread: true,
      from: "memory",
    }),
    consumeLoad({
      names: ["consume"],
      label: "consume from disk",
      goals: { throughput: AS_FAST, cpu: besideKafka("at most", 1) },
      from: "disk",
    }),
    consumeLoad({
      names: ["tls"],
      label: "consume with TLS",
      goals: { mainThread: withThreads(0.2) },
      savesMainThread: true,
      from: "memory",
      usesTls: true,
    }),
    produceLoad({
      names: ["groups"],
      label: "one producer and three groups",
      goals: { cpu: besideKafka("at most", 0.7) },
      consumers: 3,
      usesGroups: true,
    }),
    produceAndConsume,
    latency,
    ...coreLoads,
    smallRequest,
    ...syncLoads,
    transactionLoad(1),
    transactionLoad(10),
    create,
    wireLatency,
    resident,
  ],
};

const cluster: Suite = {
  section: "cluster",
  nodeCount: 3,
  warmUp,
  loads: [
    failover,
    produceLoad({ names: ["produce-1k"], label: "produce 1 KB", goals: REPLICATING }),
    ...longRounds(600, REPLICATING),
    produceAndConsume,
    latency,
    createPartitions,
  ],
};

/** Chooses a suite by the first argument of the command, and returns it with the other arguments. */
export function chooseSuite(args: readonly string[]): readonly [Suite, readonly string[]] {
  const named: readonly Suite[] = [
    cluster,
    {
      ...cluster,
      section: "partitions",
      isUnsaved: true,
      needsWholeMachine: true,
      loads: [manyPartitions],
    },
    { section: "everyday", nodeCount: 3, loads: everydayLoads },
    {
      section: "catch-up",
      nodeCount: 2,
      settings: CATCH_UP_SETTINGS,
      loads: catchUpLoads,
    },
    { section: "slow-consumers", nodeCount: 1, loads: slowConsumerLoads },
    { section: "slow-consumers-cluster", isUnsaved: true, nodeCount: 3, loads: slowConsumerLoads },
    {
      section: "sustained",
      nodeCount: 1,
      needsWholeMachine: true,
      warmUp,
      loads: sustainedLoads,
    },
    {
      section: "sustained-cluster",
      isUnsaved: true,
      nodeCount: 3,
      needsWholeMachine: true,
      warmUp,
      loads: sustainedLoads,
    },
  ];
  const suite = named.find(({ section }) => section === args[0]);
  return suite === undefined ? [oneNode, args] : [suite, args.slice(1)];
}
