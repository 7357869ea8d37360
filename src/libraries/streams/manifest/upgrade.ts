import { callOptions } from "../../client/calls/requests/routes.ts";
import { findProgram } from "../../client/admin/stream-programs/find-programs.ts";
import { brokerError } from "../../client/errors/errors.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { InternalTopic, Manifest, ManifestChange } from "./manifest.ts";
import type { Preparation } from "./preparation.ts";
import { hasRecordsFrom } from "./restored-topics.ts";
import { findTopics } from "./program-topics.ts";
import { refusal, resetRemedy, startFromLine, startOverRemedy } from "./refusal.ts";
import { findMovedStores } from "./moved-state.ts";
import { readGroup, readMembers, type GroupState, type ProgramOffset } from "./program-group.ts";
import { findOutdatedStores, repartitionsToDrain } from "./rollback.ts";
import { verifyRemovedSorters } from "./sorter-stores.ts";
import { recomputeRemedy, superseded } from "./superseded.ts";
import { keptTopics } from "./decide-manifest.ts";
import { isRewound } from "../starts/decide-new-state.ts";
import { reachable, recordInputsOf, type Step } from "../topology/graph.ts";
import type { Plan } from "../topology/plan.ts";

/** After this time, every instance that used a dropped topic has rejoined the group and stopped. */
const RETIRED_MS_MIN = 3_600_000;

/**
 * Refuses a new table if the group has offsets from earlier consumers with its name. After a reset the
 * offsets are the operator's choice.
 */
export async function verifyFirstStart(preparation: Preparation, next: Manifest): Promise<void> {
  const { kafka, plan, deadline } = preparation;
  for (const topic of newTablesOf(next, [])) {
    if (!(await hasPassedRecords(preparation, topic))) continue;
    if ((await findProgram(kafka.cluster, plan.name, callOptions(deadline))) !== undefined) return;
    throw refusal(
      "TOPOLOGY_CHANGED",
      `the table "${topic}" would lack the records that the group "${plan.name}" has already read from that topic`,
      `Give the program another name, or run \`moldau group reset ${plan.name} --topic ${topic} --to earliest\`.`,
    );
  }
}

/** The sources of `app.table` whose changelogs are not in `before`. */
function newTablesOf({ topics, inputs }: Manifest, before: readonly InternalTopic[]): string[] {
  return topics
    .filter(
      ({ topic, format }) =>
        format["step"] === "table" && !before.some((old) => old.topic === topic),
    )
    .map(({ step }) => step)
    .filter((step) => inputs.some(({ topic }) => topic === step));
}

/** Whether the group's offsets have passed records that the topic still has. */
async function hasPassedRecords(preparation: Preparation, topic: string): Promise<boolean> {
  const committed = await offsetsIn(preparation, topic);
  if (committed.length === 0) return false;
  const ranges = await preparation.kafka.admin.topicOffsets(
    topic,
    callOptions(preparation.deadline),
  );
  return committed.some(
    ({ partition, offset }) =>
      offset > (ranges.find((position) => position.partition === partition)?.earliest ?? 0),
  );
}

/** Runs the guards of a change that depend on the group. Returns warnings about the change. */
export async function verifyUpgrade(
  preparation: Preparation,
  change: ManifestChange,
): Promise<string[]> {
  const { previous, next } = change;
  const group = await readGroup(preparation);
  if (previous.layout === next.layout) return verifyPlacement(preparation, change, group);
  // A supervisor restarts the instances that an upgrade has stopped. They must not then stop the new
  // instances.
  if (group.isRunning && previous.formerLayouts.includes(next.layout))
    throw superseded(preparation.plan, previous);
  await verifyNewTables(preparation, change, group);
  await verifyDrained(preparation, change, group);
  const suspended = previous.topics.filter((old) =>
    next.suspended.some(({ topic }) => topic === old.topic),
  );
  return [
    ...(await verifyPlacement(preparation, change, group)),
    ...verifyRemovedSorters(change, group, preparation.acceptOffsets === true),
    ...verifyResumed(preparation, change, group),
    ...suspended.map(
      ({ step }) =>
        `the step "${step}" of a newer version is suspended; its topics keep its state and the records that wait in it`,
    ),
  ];
}

async function verifyPlacement(
  { kafka, plan, deadline }: Preparation,
  change: ManifestChange,
  { isRunning, offsets }: GroupState,
): Promise<string[]> {
  const moved = findMovedStores(change, offsets);
  for (const { changelog, danger, isAutomatic } of moved) {
    if (danger === undefined || changelog.topicId === undefined) continue;
    const ranges = await kafka.admin.topicOffsets(changelog.topic, callOptions(deadline));
    if ((isAutomatic || !isRunning) && ranges.every(({ latest }) => latest === 0)) continue;
    throw refusal(
      "TOPOLOGY_CHANGED",
      `the keys of "${changelog.step}" may no longer reach their state: ${danger}`,
      `Undo the change, or ${startOverRemedy(plan, changelog.step)}`,
    );
  }
  return moved
    .filter(({ isAutomatic }) => !isAutomatic)
    .map(
      ({ changelog: { step } }) =>
        `the step "${step}" keeps its state but reads another topic; if its keys have changed, reset the program`,
    );
}

function verifyResumed(
  { plan, acceptOffsets }: Preparation,
  change: ManifestChange,
  group: GroupState,
): string[] {
  const outdated = findOutdatedStores(plan, change, group);
  const changelogs = outdated.map(({ changelog }) => changelog);
  return outdated.map(({ changelog: { step }, input }) => {
    const message = `the state of "${step}" lacks the records of "${input}" that an older version has read since the rollback`;
    if (acceptOffsets === true) return message;
    throw refusal(
      "TOPOLOGY_CHANGED",
      message,
      `Keep the older version from restarting. ${recomputeRemedy(plan, changelogs)}To continue without these records, start once with acceptOffsets: true. ${resetRemedy(plan.name)}`,
    );
  });
}

async function verifyNewTables(
  preparation: Preparation,
  { previous, next }: ManifestChange,
  { isRunning }: GroupState,
): Promise<void> {
  const { plan } = preparation;
  const resumed = previous.suspended.filter((old) =>
    next.topics.some(({ topic }) => topic === old.topic),
  );
  const known = [
    ...previous.tableSources,
    ...resumed.flatMap(({ inputs = [], step }) => [...inputs, step]),
  ];
  for (const topic of new Set([
    ...next.tableSources.filter((table) => !known.includes(table)),
    ...newTablesOf(next, [...previous.topics, ...resumed]),
  ])) {
    const isBeingRead = isRunning && previous.inputs.some((input) => input.topic === topic);
    const tables = newStoresOf(plan, previous, topic);
    // A reset or the choice "history" has set the offsets of a table that it builds. A new lookup in a kept total builds none.
    const own = tables.filter(({ name }) => name === topic);
    if ((own.length > 0 ? own : tables).every((table) => isRewound(table, previous))) continue;
    const isSkipped = next.rebuilds?.generations.some(({ from }) =>
      from.some((place) => place.topic === topic),
    );
    if (!isBeingRead && isSkipped !== true && !(await hasPassedRecords(preparation, topic)))
      continue;
    const names = tables.map(({ name }) => name!);
    throw refusal(
      "TOPOLOGY_CHANGED",
      `the new table "${topic}" would lack the records that the program has already read from that topic`,
      `Read the topic with \`globalTable\`, or pass \`${startFromLine(plan, names, "history")}\` to \`streams\`. ${resetRemedy(plan.name)}`,
    );
  }
}

/** The new tables and totals that the records of a source reach. */
function newStoresOf(plan: Plan, previous: Manifest, source: string): Step[] {
  const kept = [...keptTopics(plan, previous).keys()].map(({ name }) => name);
  return plan.steps.filter(
    (step) =>
      (step.kind === "table" || step.kind === "aggregate") &&
      !kept.includes(step.id) &&
      [...reachable([step], recordInputsOf)].some(({ topic }) => topic === source),
  );
}

async function verifyDrained(
  preparation: Preparation,
  change: ManifestChange,
  { isRunning }: GroupState,
): Promise<void> {
  for (const old of repartitionsToDrain(preparation.plan, change)) {
    if (isRunning) {
      throw refusal(
        "TOPOLOGY_CHANGED",
        `the step "${old.step}" cannot be dropped while instances write to its topic "${old.topic}"`,
        "Stop all instances before you start this version.",
      );
    }
    if (await isDrained(preparation, old)) continue;
    throw refusal(
      "TOPOLOGY_CHANGED",
      `the step "${old.step}" cannot be dropped, because its topic "${old.topic}" has records that were not processed`,
      "Run the version that has this step until it has no lag. To give up these records, delete the topic.",
    );
  }
}

/** Deletes the topics of dropped steps once no instance can use them. If that fails, the next start tries again. */
export async function deleteRetired(
  preparation: Preparation,
  { retired }: Manifest,
): Promise<void> {
  const { kafka, plan, deadline } = preparation;
  if (retired.length === 0) return;
  const latestMs = (await readMembers(preparation)).isRunning
    ? deadline.clock.nowMs() - RETIRED_MS_MIN
    : Infinity;
  const found = await findTopics(
    preparation,
    retired.map(({ topic }) => topic),
  );
  for (const { topic, topicId, role, retiredMs } of retired) {
    const isOwn =
      topic.startsWith(`${plan.name}-`) &&
      topic.endsWith(`-${role}`) &&
      found.get(topic)?.topicId === topicId;
    if (!isOwn || topicId === undefined || retiredMs > latestMs) continue;
    const [outcome] = await kafka.admin.deleteTopics([{ topicId }], callOptions(deadline));
    if (outcome?.error === undefined)
      kafka.cluster.logger.info("deleted the topic of a dropped step", { topic });
    else
      kafka.cluster.logger.warn("the topic of a dropped step could not be deleted", {
        topic,
        error: outcome.error,
      });
  }
}

async function offsetsIn(preparation: Preparation, topic: string): Promise<ProgramOffset[]> {
  return (await readGroup(preparation)).offsets.filter((offset) => offset.topic === topic);
}

/** Reads the topic, because offsets cannot tell: markers and aborted records may follow the last record. */
async function isDrained(preparation: Preparation, { topic }: InternalTopic): Promise<boolean> {
  const { kafka, deadline } = preparation;
  if (!(await findTopics(preparation, [topic])).has(topic)) return true;
  const committed = await offsetsIn(preparation, topic);
  const ranges = await kafka.admin.topicOffsets(topic, callOptions(deadline));
  const stable = await kafka.admin.topicOffsets(topic, {
    ...callOptions(deadline),
    readCommitted: true,
  });
  // An open transaction hides the committed records after it.
  if (ranges.some(({ latest }, at) => latest === null || latest !== stable[at]?.latest)) {
    throw brokerError(ErrorCode.UNSTABLE_OFFSET_COMMIT, { topic });
  }
  const offsets = ranges.map(({ partition, earliest }) => {
    const offset = committed.find((position) => position.partition === partition)?.offset ?? 0;
    return { topic, partition, offset: Math.max(offset, earliest ?? 0) };
  });
  return !(await hasRecordsFrom(kafka.cluster, topic, offsets, callOptions(deadline)));
}
