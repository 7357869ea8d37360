import type { CompressionCodec } from "../../../src/common/records/compression.ts";
import { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import { planDirectories, planSettings, type DirectoryPlan } from "./broker-settings.ts";
import { planClients, type ClientsPlan } from "./client-plan.ts";
import { planFaults, type FaultKind } from "./fault-plan.ts";
import { turnKnobs } from "./knobs.ts";
import { shareSettings } from "./share-settings.ts";

/** The workload: actors that send single requests, programs that use the client, or both. */
export type Cast = "requests" | "clients" | "both";

/**
 * What machines call themselves: as the voters and advertised listeners name them, or by other names. Of those, others
 * can resolve only `public` ones; with `all the same` the name leads to the machine itself everywhere.
 */
export type MachineNames = "as voters" | "public" | "private" | "all the same";

export const uncleanParts = [
  "automatic elections",
  "lost records of coordinators",
  "power loss",
  "lost disk",
  "cut off leader",
  "deleted records",
  "compaction",
  "transactions",
  "transaction version 1",
  "share group",
  "lost share state",
  "offsets in transactions",
  "lost offsets",
] as const;
export type UncleanPart = (typeof uncleanParts)[number];

/** Everything that a seed decides about its run. */
export interface SeedPlan {
  readonly seed: number;
  /** Nodes of the cluster that are brokers. */
  readonly nodeCount: number;
  /** Further nodes that are only controllers. With none, every broker is a controller. */
  readonly controllerCount: number;
  readonly machineNames: MachineNames;
  /** Every record is synced before it is read, or acknowledged with `acks=all`. */
  readonly isStrict: boolean;
  /** A strict plan has no `log.flush.interval.messages=1`, so `acks=1` is answered before the sync. */
  readonly hasDefaultFlushes?: boolean;
  readonly directories: DirectoryPlan;
  /** Groups without members and offsets are not deleted during the run. */
  readonly keepsGroups: boolean;
  /** Settings of every node, `name=value`. */
  readonly brokerSettings: readonly string[];
  readonly cast: Cast;
  readonly clients: ClientsPlan;
  readonly topicCount: number;
  /** Names of deleted topics are used again; then producers name topics by id. */
  readonly reusesNames: boolean;
  readonly idempotentProducers: number;
  readonly plainProducers: number;
  readonly consumers: number;
  readonly groups: number;
  readonly membersPerGroup: number;
  readonly committers: number;
  /** Longest pause between two actions of an actor. */
  readonly thinkMsMax: number;
  readonly codecs: readonly CompressionCodec[];
  readonly valueBytesMax: number;
  readonly faults: ReadonlyMap<FaultKind, number>;
  /** Synced files of one node are damaged. */
  readonly hasDamage: boolean;
  /** The parts of a run with unclean elections, which has its own programs and faults. */
  readonly unclean?: readonly UncleanPart[];
  /** Mean time between two faults. */
  readonly faultIntervalMs: number;
  readonly networkDelayMsMax: number;
  readonly resetProbability: number;
  /** Reads of this size are sent as regions of files, as with `sendfile`; `undefined` if all are copied. */
  readonly regionBytesMin: number | undefined;
}

/** The plan of a seed. */
export function planOf(seed: number): SeedPlan {
  const random = new SimRandom(seed, "plan");
  const isStrict = random.chance(0.4);
  const keepsGroups = random.chance(0.7);
  const directories = planDirectories(random);
  const clientsRandom = new SimRandom(seed, "clients plan");
  const cast = clientsRandom.pick(["requests", "clients", "clients", "both"] as const);
  return {
    seed,
    // Workloads and excuses do not expect changes of leaders yet.
    nodeCount: 1,
    controllerCount: 0,
    machineNames: "as voters",
    cast,
    clients: planClients(clientsRandom),
    isStrict,
    directories,
    keepsGroups,
    brokerSettings: [
      ...planSettings(random, { isStrict, keepsGroups, directories }),
      ...turnKnobs(new SimRandom(seed, "knobs")),
      ...shareSettings(1),
    ],
    topicCount: random.between(1, 4),
    reusesNames: random.chance(0.5),
    idempotentProducers: random.between(1, 3),
    plainProducers: random.between(0, 2),
    consumers: random.between(1, 3),
    groups: random.between(0, 2),
    membersPerGroup: random.between(1, 3),
    committers: random.between(0, 2),
    thinkMsMax: random.pick([5, 20, 100, 400]),
    codecs: random.chance(0.8) ? ["none"] : ["none", "gzip", "snappy", "lz4", "zstd"],
    valueBytesMax: random.pick([20, 100, 100, 1000, 5000]),
    faults: planFaults(random, new SimRandom(seed, "faults of shortage")),
    hasDamage: false,
    faultIntervalMs: random.pick([200, 1000, 4000, 15_000]),
    networkDelayMsMax: random.pick([0.5, 2, 10, 50]),
    resetProbability: random.chance(0.2) ? 0.002 : 0,
    regionBytesMin: new SimRandom(seed, "regions").pick([undefined, undefined, 1, 1, 1000]),
  };
}
