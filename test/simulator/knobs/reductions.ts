import { FAILOVER_TIMEOUTS, nameOf, type ClusterPlan } from "./cluster-plan.ts";
import { NEEDED_DAMAGE_SETTINGS } from "./damage-plan.ts";
import type { SeedPlan } from "./seed-plan.ts";
import { NEEDED_TIERING_SETTINGS } from "./tiering-plan.ts";

/** Settings that a run needs, or on which its checkers rely. */
const neededSettings: ReadonlySet<string> = new Set([
  "log.dirs",
  "metadata.log.dir",
  "min.insync.replicas",
  "default.replication.factor",
  "log.flush.interval.messages",
  "auto.create.topics.enable",
  "offsets.retention.check.interval.ms",
  ...NEEDED_TIERING_SETTINGS,
]);

type Plan = SeedPlan & Partial<ClusterPlan>;

/** The parts that a plan can do without: faults, settings, and client programs, by name. */
export function reductionsOf(plan: Plan): string[] {
  if (plan.unclean !== undefined) return [...plan.unclean];
  const { clients } = plan;
  const settings = plan.brokerSettings
    .map(nameOf)
    .filter(
      (name) =>
        !neededSettings.has(name) && !(plan.hasDamage && NEEDED_DAMAGE_SETTINGS.includes(name)),
    );
  const programs = [
    ...(clients.admins > 0 ? ["admins"] : []),
    ...(clients.copiers > 0 ? ["transactions"] : []),
    ...(clients.movers > 0 ? ["moves"] : []),
    ...(clients.tableWriters > 0 ? ["compaction"] : []),
    ...(clients.bookkeepers > 0 ? ["compacted transactions"] : []),
    ...(clients.transactionVersions.includes(1) ? ["transaction version 1"] : []),
    ...(clients.mixesMembers && clients.groups.length > 0 ? ["mixed members"] : []),
    ...(clients.sharers > 0 ? ["share group"] : []),
    ...(clients.workers > 0 ? ["workers"] : []),
    ...(clients.streamers > 0 ? ["streams group"] : []),
    ...(clients.losesTasks ? ["lost responses with tasks"] : []),
    ...(clients.readers > 0 && clients.groups.length > 0 ? ["consumers without a group"] : []),
    ...clients.groups.map(({ name }) => name),
    ...(clients.producers > 1 ? ["other producers"] : []),
  ];
  const faults = [
    ...plan.faults.keys(),
    ...(plan.clusterFaults?.keys() ?? []),
    ...(plan.linkFaults ?? []),
    ...(plan.incidents ?? []),
    ...(plan.tiering?.faults ?? []),
    ...(plan.tiering?.parts ?? []),
    ...(plan.hasLongGaps === true ? ["long gaps"] : []),
    ...(plan.hasDamage ? ["damaged file"] : []),
  ];
  const layout = [
    ...(plan.controllerCount > 0 ? ["controllers apart"] : []),
    ...(plan.hasEligibleReplicas === false ? ["no eligible leader replicas"] : []),
    ...(plan.machineNames === "as voters" ? [] : ["machine names"]),
  ];
  return [...faults, ...layout, ...(plan.streamProgram?.faults ?? programs), ...settings];
}

/**
 * Whether a plan has all these parts, and one of those in `a or b`. Besides the parts that it can do without, it has its
 * settings; `requests`, `programs` or both; and perhaps `early failover`, `unsynced records`, `default flushes` and `only transaction version 2`.
 */
export function hasParts(plan: Plan, names: readonly string[]): boolean {
  const settings = plan.brokerSettings.map(nameOf);
  const parts = [
    ...reductionsOf(plan),
    ...settings,
    ...(FAILOVER_TIMEOUTS.some((name) => settings.includes(name)) ? [] : ["early failover"]),
    ...(plan.clients.transactionVersions.includes(1) ? [] : ["only transaction version 2"]),
    ...(plan.isStrict ? [] : ["unsynced records"]),
    ...(plan.hasDefaultFlushes === true ? ["default flushes"] : []),
    ...(plan.cast === "clients" ? [] : ["requests"]),
    ...(plan.cast === "requests" ? [] : ["programs"]),
  ];
  return names.every((name) => name.split(" or ").some((one) => parts.includes(one)));
}

/** The plan without these parts. */
export function reduced<P extends Plan>(plan: P, names: readonly string[]): P {
  if (names.length === 0) return plan;
  const has = (name: string): boolean => !names.includes(name);
  const {
    clients,
    clusterFaults,
    streamProgram,
    tiering,
    linkFaults = [],
    incidents = [],
    hasLongGaps = false,
  } = plan;
  return {
    ...plan,
    faults: new Map([...plan.faults].filter(([kind]) => has(kind))),
    ...(clusterFaults === undefined
      ? {}
      : {
          clusterFaults: new Map([...clusterFaults].filter(([kind]) => has(kind))),
          linkFaults: linkFaults.filter(has),
          incidents: incidents.filter(has),
          hasEligibleReplicas:
            plan.hasEligibleReplicas === true || !has("no eligible leader replicas"),
          hasLongGaps: hasLongGaps && has("long gaps"),
        }),
    ...(streamProgram && {
      streamProgram: { ...streamProgram, faults: streamProgram.faults.filter(has) },
    }),
    ...(tiering && {
      tiering: { ...tiering, faults: tiering.faults.filter(has), parts: tiering.parts.filter(has) },
    }),
    ...(plan.unclean && { unclean: plan.unclean.filter(has) }),
    hasDamage: plan.hasDamage && has("damaged file"),
    controllerCount: has("controllers apart") ? plan.controllerCount : 0,
    machineNames: has("machine names") ? plan.machineNames : "as voters",
    brokerSettings: plan.brokerSettings.filter((setting) => has(nameOf(setting))),
    clients: {
      ...clients,
      admins: has("admins") ? clients.admins : 0,
      copiers: has("transactions") ? clients.copiers : 0,
      movers: has("moves") ? clients.movers : 0,
      tableWriters: has("compaction") ? clients.tableWriters : 0,
      bookkeepers: has("compacted transactions") ? clients.bookkeepers : 0,
      transactionVersions: has("transaction version 1") ? clients.transactionVersions : [2],
      mixesMembers: has("mixed members") && clients.mixesMembers,
      sharers: has("share group") ? clients.sharers : 0,
      workers: has("workers") ? clients.workers : 0,
      streamers: has("streams group") ? clients.streamers : 0,
      losesTasks: clients.losesTasks && has("lost responses with tasks"),
      readers: has("consumers without a group") ? clients.readers : 0,
      groups: clients.groups.filter(({ name }) => has(name)),
      producers: has("other producers") ? clients.producers : 1,
    },
  };
}
