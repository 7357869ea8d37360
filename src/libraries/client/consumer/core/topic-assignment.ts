import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { TopicMetadata } from "../../cluster/cluster.ts";
import { brokerError, throwOnError } from "../../errors/errors.ts";
import { TOPIC_APPEARS_MS, warnOfMissingTopics } from "../../reading/missing-topics.ts";
import type { ConsumerCore } from "./consumer-core.ts";
import { CONSUMER_NEEDS } from "../../errors/missing-permission.ts";

const TOPIC_APPEARS_PAUSE_MS = 100;
/** How long a member with `until: "end"` waits for a first topic that matches its pattern. */
const FIRST_MATCH_MS = 10_000;

/**
 * Reads partitions without a group: the chosen ones, or all of the topics, including new ones. Throws
 * `UNKNOWN_TOPIC_OR_PARTITION` if a topic or partition does not exist.
 */
export async function assignTopics(
  core: ConsumerCore,
  partitions: readonly number[] | undefined,
  followEveryMs: number,
): Promise<void> {
  const { names } = core.selection;
  const topics = await readableTopics(core, names);
  core.add(topics.flatMap((topic) => partitionsOf(topic, partitions)));
  const isFixed = partitions !== undefined || core.options.untilEnd;
  if (isFixed) return;
  core.onTopic = (topic, count, isInternal) => {
    if (!core.selection.includes(topic, isInternal)) return;
    // A partition that was added later is read from its first record.
    core.add(
      Array.from({ length: count }, (_, partition) => ({ topic, partition })),
      "earliest",
    );
  };
  core.tracker.follow(names ?? null, followEveryMs);
}

/**
 * Checks that the topics of a member exist. With `until: "end"` throws `UNKNOWN_TOPIC_OR_PARTITION`, because a missing
 * topic has no end. Otherwise logs that the member waits for the topic.
 */
export async function checkGroupTopics(core: ConsumerCore): Promise<void> {
  if (!core.options.untilEnd) {
    warnOfMissingTopics(core.cluster, core.selection, core.closing);
    return;
  }
  core.groupEnd.begin(await topicsToFinish(core));
}

/** The topics of a member with `until: "end"`. It waits for those that may have been created a moment ago. */
async function topicsToFinish(core: ConsumerCore): Promise<readonly TopicMetadata[]> {
  const { cluster, deadLetter, selection, closing: signal } = core;
  const call = { timeoutMs: Infinity, signal };
  const matching = cluster.deadline({ timeoutMs: FIRST_MATCH_MS, signal });
  for (;;) {
    const topics = await readableTopics(core, selection.names);
    // A new topic has no partitions until it has leaders.
    const isComplete =
      selection.names === undefined
        ? topics.length > 0 || matching.remainingMs() === 0
        : topics.length === selection.names.length;
    if (isComplete)
      return deadLetter === undefined
        ? topics
        : [...topics, ...(await cluster.metadataOf([deadLetter], call))];
    await cluster.deadline(call).wait(TOPIC_APPEARS_PAUSE_MS);
  }
}

/** The metadata of the selected topics. */
async function readableTopics(
  core: ConsumerCore,
  names: readonly string[] | undefined,
): Promise<readonly TopicMetadata[]> {
  // Retries until the cluster answers, as later requests do.
  const call = { timeoutMs: Infinity, signal: core.closing };
  const deadline = core.cluster.deadline(call);
  const appearing = core.cluster.deadline({ timeoutMs: TOPIC_APPEARS_MS, signal: core.closing });
  for (;;) {
    const topics = await core.cluster.metadataOf(names ?? null, call);
    const isMissing = topics.some(
      ({ errorCode }) => errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    );
    if (names !== undefined && isMissing && appearing.remainingMs() > 0) {
      await appearing.wait(TOPIC_APPEARS_PAUSE_MS);
      deadline.check();
      continue;
    }
    if (names !== undefined) checkReadable(core, topics);
    return topics.filter(
      ({ name, isInternal, errorCode }) =>
        errorCode === ErrorCode.NONE && name !== null && core.selection.includes(name, isInternal),
    );
  }
}

function checkReadable({ selection }: ConsumerCore, topics: readonly TopicMetadata[]): void {
  for (const { name, errorCode } of topics) {
    const topic = name ?? "";
    if (errorCode === ErrorCode.LEADER_NOT_AVAILABLE) continue;
    if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
      throw brokerError(errorCode, { topic }, `there is no topic ${topic}`, {
        retriable: false,
        remedy: selection.remedyForMissing(topic),
      });
    }
    throwOnError(errorCode, { api: "Metadata", topic, needs: CONSUMER_NEEDS });
  }
}

function partitionsOf(
  { name, partitions }: TopicMetadata,
  wanted: readonly number[] | undefined,
): TopicPartition[] {
  const topic = name ?? "";
  const there = partitions.map(({ partitionIndex }) => partitionIndex).sort((a, b) => a - b);
  const missing = wanted?.find((partition) => !there.includes(partition));
  if (missing !== undefined) {
    const last = there.length - 1;
    const message = `topic ${topic} has no partition ${missing}; it has 0 to ${last}`;
    throw brokerError(
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      { topic, partition: missing },
      message,
      { retriable: false },
    );
  }
  return (wanted ?? there).map((partition) => ({ topic, partition }));
}
