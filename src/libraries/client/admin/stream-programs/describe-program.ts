import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { KafkaError, kafkaError } from "../../errors/errors.ts";
import { describeGroups, type AnyGroupDescription } from "../../calls/describe-groups.ts";
import { only } from "../../calls/outcome.ts";
import { latestValues } from "./latest-values.ts";
import { findProgram, type FoundProgram } from "./find-programs.ts";
import { statusTopicOf } from "./program-names.ts";
import { figuresOfAll, STATUS_EVERY_MS, statusIn, sumDrops } from "./program-status.ts";
import type {
  InstanceStatus,
  StreamFigures,
  StreamHealth,
  StreamProgram,
} from "./program-types.ts";
import { decideHealth, unknownHealth, withOutsideLoads } from "./program-health.ts";

/** A member whose last status is older counts as not reporting. This leaves room for clocks that differ. */
const STATUS_AGE_MS_MAX = 7 * STATUS_EVERY_MS;
/** All instances report equally often, so the last few records for each member contain the newest of all. */
const RECORDS_PER_MEMBER = 8;

export async function describeStreamProgram(
  cluster: Cluster,
  name: string,
  call: CallOptions = {},
): Promise<StreamProgram> {
  const found = await findProgram(cluster, name, call);
  if (found !== undefined) return describeFound(cluster, found, call);
  throw kafkaError(`there is no stream program "${name}"`, {
    code: "GROUP_ID_NOT_FOUND",
    remedy: "moldau streams list shows the programs that have been started.",
  });
}

export async function describeFound(
  cluster: Cluster,
  { name, isResetting, resettingSteps }: FoundProgram,
  call: CallOptions = {},
): Promise<StreamProgram> {
  const group = await groupOfProgram(cluster, name, call);
  const members = group?.members ?? [];
  const last = RECORDS_PER_MEMBER * (members.length + 1);
  const values = await latestValues(cluster, statusTopicOf(name), last, call);
  const all = [...values.values()].flatMap((value) => statusIn(value) ?? []);
  const oldestMs = cluster.platform.clock.nowMs() - STATUS_AGE_MS_MAX;
  const statuses = members.map(({ memberId }) =>
    all.findLast((status) => status.memberId === memberId && status.atMs >= oldestMs),
  );
  const state = isResetting ? "resetting" : stateOf(group, statuses);
  // While tasks move, some are in no status or in two, and a sum would be wrong.
  const counted = state === "running" || state === "restoring" ? statuses : [];
  // An instance loads its global tables, and with `loadFirst` its state, before it joins the group.
  const outside = all.filter(
    ({ memberId, phase, atMs }) => memberId === "" && phase === "restoring" && atMs >= oldestMs,
  );
  const newest =
    statuses.find((status) => status !== undefined) ??
    all.findLast((status) => !outside.includes(status)) ??
    all.at(-1);
  const steps = (newest?.steps ?? []).map((step) => {
    const ofInstance = (status: InstanceStatus | undefined): StreamFigures =>
      status?.steps.find(({ id, kind }) => id === step.id && kind === step.kind)?.figures ?? {};
    return { ...step, figures: figuresOfAll(counted.map(ofInstance), step.isGlobal) };
  });
  const instances = members.map(({ memberId, clientId, host }, index) => {
    const { phase = "unknown", readiness, endpoint, tasks, figures = {} } = statuses[index] ?? {};
    return {
      memberId,
      clientId,
      host,
      phase,
      ...(readiness && { readiness }),
      endpoint,
      tasks,
      figures,
    };
  });
  const failure = state === "stopped" ? newest?.failure : undefined;
  const program: Omit<StreamProgram, "health"> = {
    name,
    state,
    ...(failure && { failure }),
    instances,
    steps,
    figures: figuresOfAll(counted.map((status) => status?.figures ?? {})),
  };
  const splitTopics = [...new Set(statuses.flatMap((status) => status?.splitTopics ?? []))];
  const tombstoneGaps = [...new Set(statuses.flatMap((status) => status?.tombstoneGaps ?? []))];
  const reported = statuses.flatMap((status) => status?.drops ?? []);
  // A partial sum would look like the reset of a counter.
  const drops =
    state === "running" && reported.length === statuses.length ? sumDrops(reported) : undefined;
  const evidence = { last: newest, resettingSteps, splitTopics, tombstoneGaps, drops };
  const counts = drops && { drops, earlyLookups: program.figures.early };
  const health = withOutsideLoads(decideHealth(program, evidence), outside);
  return { ...program, health: { ...health, ...counts } };
}

/** For lists, which one unreadable program must not break. Returns `undefined` if there is no such program. */
export async function readHealth(
  cluster: Cluster,
  name: string,
  call: CallOptions = {},
): Promise<StreamHealth | undefined> {
  try {
    const found = await findProgram(cluster, name, call);
    return found && (await describeFound(cluster, found, call)).health;
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return unknownHealth(error.code);
  }
}

/** `undefined` if the group has expired or was deleted. */
export async function groupOfProgram(
  cluster: Cluster,
  name: string,
  call: CallOptions = {},
): Promise<AnyGroupDescription | undefined> {
  const described = await describeGroups(cluster, [name], call);
  return described[0]?.error?.code === "GROUP_ID_NOT_FOUND" ? undefined : only(described);
}

function stateOf(
  group: AnyGroupDescription | undefined,
  statuses: readonly (InstanceStatus | undefined)[],
): StreamProgram["state"] {
  if (statuses.length === 0) return "stopped";
  if (group?.state !== "Stable") return "rebalancing";
  if (statuses.includes(undefined)) return "unknown";
  const owned = statuses
    .flatMap((status) => status?.tasks ?? [])
    .filter(({ role }) => role !== "standby");
  const distinct = new Set(owned.map(({ stage, partition }) => `${partition} ${stage}`)).size;
  if (distinct !== owned.length || distinct !== statuses[0]?.programTasks) return "rebalancing";
  return owned.some(({ role }) => role === "restoring") ? "restoring" : "running";
}
