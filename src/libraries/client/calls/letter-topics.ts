/** Finds a group's commits, and the offsets to read in its dead letter topics. */
import { topicPartitionName, type TopicPartition } from "../../../common/core/topic-partition.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { clientError } from "../errors/errors.ts";
import { describeTopics } from "./describe-topics.ts";
import { listGroupOffsets, type GroupOffset } from "./group-offsets.ts";
import { logBounds, type LogBounds } from "./log-positions.ts";
import { only, valuesOf } from "./outcome.ts";

/** Longer than the default timeout of a transaction, with the time until its coordinator notices. */
const TRANSACTION_WAIT_MS = 75_000;
const LOOK_AGAIN_MS = 100;

export type PartitionBounds = TopicPartition & LogBounds;

/** The commits of a group. A share group, a connector and a group that has expired have none. */
export async function commitsOf(
  cluster: Cluster,
  group: string,
  call: CallOptions,
): Promise<readonly GroupOffset[]> {
  const found = await listGroupOffsets(cluster, [group], call);
  return found[0]?.error?.code === "GROUP_ID_NOT_FOUND" ? [] : only(found);
}

/** The offsets of the topics' partitions, up to their first open transactions. */
export async function committedBounds(
  cluster: Cluster,
  topics: readonly string[],
  call: CallOptions,
): Promise<PartitionBounds[]> {
  const partitions = await partitionsOf(cluster, topics, call);
  return await logBounds(cluster, partitions, { ...call, readCommitted: true });
}

/** The same offsets for an answer to a user, with a warning for each partition in which an open transaction hides letters. */
export async function visibleBounds(
  cluster: Cluster,
  topics: readonly string[],
  call: CallOptions,
): Promise<{ readonly bounds: PartitionBounds[]; readonly warnings?: readonly string[] }> {
  const partitions = await partitionsOf(cluster, topics, call);
  // This lookup comes first, so that a letter that arrives meanwhile does not look hidden.
  const whole = await logBounds(cluster, partitions, call);
  const bounds = await logBounds(cluster, partitions, { ...call, readCommitted: true });
  const warnings = blockedIn(bounds, whole).map(
    ({ topic, partition, end }) =>
      `An open transaction hides the dead letters in ${topicPartitionName(topic, partition)} from offset ${end} on.`,
  );
  return { bounds, ...(warnings.length > 0 && { warnings }) };
}

function blockedIn(
  stable: readonly PartitionBounds[],
  whole: readonly PartitionBounds[],
): PartitionBounds[] {
  return stable.filter(({ end }, index) => end < (whole[index]?.end ?? 0));
}

/**
 * The offsets up to the high watermarks, once no transaction is open below them. **A run sees the requests of all earlier
 * runs.** An open transaction of another producer would hide some, and their letters would be queued twice.
 */
export async function wholeBounds(
  cluster: Cluster,
  topics: readonly string[],
  call: CallOptions,
): Promise<PartitionBounds[]> {
  const partitions = await partitionsOf(cluster, topics, call);
  const whole = await logBounds(cluster, partitions, call);
  const waiting = cluster.deadline({ ...call, timeoutMs: call.timeoutMs ?? TRANSACTION_WAIT_MS });
  for (;;) {
    const stable = await logBounds(cluster, partitions, { ...call, readCommitted: true });
    const [blocked] = blockedIn(stable, whole);
    if (blocked === undefined) return whole;
    if (waiting.remainingMs() === 0) {
      const { topic, partition, end } = blocked;
      const message = `an open transaction hides the dead letters in ${topicPartitionName(topic, partition)} from offset ${end} on`;
      throw clientError("TIMED_OUT", message, {
        context: { topic, partition },
        remedy: `Try again when it has ended. \`moldau txn producers ${topic}\` shows its producer.`,
      });
    }
    await waiting.wait(LOOK_AGAIN_MS);
  }
}

async function partitionsOf(
  cluster: Cluster,
  topics: readonly string[],
  call: CallOptions,
): Promise<TopicPartition[]> {
  if (topics.length === 0) return [];
  return valuesOf(await describeTopics(cluster, topics, call)).flatMap(({ name, partitions }) =>
    partitions.map(({ partition }) => ({ topic: name, partition })),
  );
}
