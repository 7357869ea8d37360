import type { GroupOffset } from "../../client/admin/group-offsets.ts";
import { only } from "../../client/admin/outcome.ts";
import { callOptions } from "../../client/admin/requests/routes.ts";
import { groupOfProgram } from "../../client/admin/stream-programs/describe-program.ts";
import { findProgram } from "../../client/admin/stream-programs/find-programs.ts";
import { brokerError } from "../../client/errors.ts";
import { READ_LARGE_BATCHES } from "../../client/options/topic-limits.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import type { InternalTopic, Manifest } from "./manifest.ts";
import type { Preparation } from "./preparation.ts";
import { findTopics } from "./program-topics.ts";
import { refusal, resetRemedy } from "./refusal.ts";

/** By then each instance that used a dropped topic has joined the group again, and has stopped. */
const RETIRED_MS_MIN = 3_600_000;

/** The group may have offsets of consumers that had its name. After a reset, an operator has chosen them. */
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

/** The sources of `app.table` whose changelogs are not among these topics. */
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
      offset > (ranges.find((one) => one.partition === partition)?.earliest ?? 0),
  );
}

/** The guards of a new layout that depend on the group. */
export async function verifyUpgrade(
  preparation: Preparation,
  { previous, next }: Record<"previous" | "next", Manifest>,
): Promise<void> {
  if (previous.layout === next.layout) return;
  const { name } = preparation.plan;
  const isRunning = await hasMembers(preparation);
  // A supervisor restarts the instances that an upgrade has stopped. They must not stop the new ones in turn.
  if (isRunning && previous.formerLayouts.includes(next.layout)) throw superseded(name);
  for (const topic of new Set([
    ...next.tableSources.filter((table) => !previous.tableSources.includes(table)),
    ...newTablesOf(next, previous.topics),
  ])) {
    const isBeingRead = isRunning && previous.inputs.some((input) => input.topic === topic);
    if (!isBeingRead && !(await hasPassedRecords(preparation, topic))) continue;
    throw refusal(
      "TOPOLOGY_CHANGED",
      `the new table "${topic}" would lack the records that the program has already read from that topic`,
      `Read the topic with \`globalTable\`. ${resetRemedy(name)}`,
    );
  }
  for (const old of previous.topics) {
    if (old.role !== "repartition" || next.topics.some(({ topic }) => topic === old.topic))
      continue;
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
      "Run the former version until it has no lag. To give up these records, delete the topic.",
    );
  }
}

export function superseded(program: string): Error {
  return refusal(
    "TOPOLOGY_SUPERSEDED",
    `a version of "${program}" with other sources or stateful steps has taken over`,
    "Replace this instance with that version. To go back to this version, stop all instances first.",
  );
}

/** Deletes the topics of dropped steps once no instance can use them. If that fails, the next start tries again. */
export async function deleteRetired(
  preparation: Preparation,
  { retired }: Manifest,
): Promise<void> {
  const { kafka, plan, deadline } = preparation;
  if (retired.length === 0) return;
  const latestMs = (await hasMembers(preparation))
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

export async function hasMembers({ kafka, plan, deadline }: Preparation): Promise<boolean> {
  return (
    ((await groupOfProgram(kafka.cluster, plan.name, callOptions(deadline)))?.members.length ?? 0) >
    0
  );
}

async function offsetsIn(
  { kafka, plan, deadline }: Preparation,
  topic: string,
): Promise<GroupOffset[]> {
  const found = await kafka.admin.groupOffsetsOf([plan.name], {
    ...callOptions(deadline),
    requireStable: true,
  });
  return found[0]?.error?.code === "GROUP_ID_NOT_FOUND"
    ? []
    : only(found).filter((offset) => offset.topic === topic);
}

/** Offsets cannot tell: markers and aborted records may follow the last record. */
async function isDrained(preparation: Preparation, { topic }: InternalTopic): Promise<boolean> {
  const { kafka, deadline } = preparation;
  if (!(await findTopics(preparation, [topic])).has(topic)) return true;
  const committed = await offsetsIn(preparation, topic);
  const ranges = await kafka.admin.topicOffsets(topic, callOptions(deadline));
  const stable = await kafka.admin.topicOffsets(topic, {
    ...callOptions(deadline),
    readCommitted: true,
  });
  // An open transaction hides the committed records behind it.
  if (ranges.some(({ latest }, at) => latest === null || latest !== stable[at]?.latest)) {
    throw brokerError(ErrorCode.UNSTABLE_OFFSET_COMMIT, { topic });
  }
  const offsets = ranges.map(({ partition, earliest }) => {
    const offset = committed.find((one) => one.partition === partition)?.offset ?? 0;
    return { topic, partition, offset: Math.max(offset, earliest ?? 0) };
  });
  const consumer = kafka.consume(topic, { ...READ_LARGE_BATCHES, from: { offsets }, until: "end" });
  try {
    const first = await deadline.within(consumer[Symbol.asyncIterator]().next());
    return first.done === true;
  } finally {
    await consumer.close();
  }
}
