/** A topic that is restored from the backup has a new id. Its link to its source lets a program continue with it. */
import { valueOf } from "../../client/calls/outcome.ts";
import { callOptions } from "../../client/calls/requests/routes.ts";
import { describeRestored } from "../../client/calls/restored-topics.ts";
import { manifestTopicOf } from "../../client/admin/stream-programs/program-names.ts";
import type { PartitionOffset } from "../../client/calls/log-positions.ts";
import type { CallOptions, Cluster } from "../../client/cluster/cluster.ts";
import { readRanges } from "../../client/consumer/read-ranges.ts";
import { READ_LARGE_BATCHES } from "../../client/options/topic-limits.ts";
import { AuthorizationError } from "../../client/errors/errors.ts";
import type { TopicSource } from "../../../common/core/restored-topic.ts";
import { overtaken, readManifest, writeManifest } from "./manifest-topic.ts";
import type { InternalTopic, KnownTopic, Manifest } from "./manifest.ts";
import type { Preparation } from "./preparation.ts";
import { findTopics } from "./program-topics.ts";
import { refusal, resetRemedy } from "./refusal.ts";
import { sourceTopics } from "./decide-manifest.ts";

/** The sources of the restored ones among these topics. Without `DescribeConfigs`, a topic counts as re-created. */
export async function findSources(
  cluster: Cluster,
  topics: readonly string[],
  call: CallOptions,
): Promise<Map<string, readonly TopicSource[]>> {
  const found = new Map<string, readonly TopicSource[]>();
  for (const outcome of topics.length === 0 ? [] : await describeRestored(cluster, topics, call)) {
    if (outcome.error instanceof AuthorizationError) continue;
    const { sources } = valueOf(outcome);
    if (sources.length > 0) found.set(outcome.name, sources);
  }
  return found;
}

/** Whether a partition has a committed record at this offset or later. */
export async function hasRecordsFrom(
  cluster: Cluster,
  topic: string,
  starts: readonly Omit<PartitionOffset, "topic">[],
  call: CallOptions,
): Promise<boolean> {
  const ranges = starts.map((one) => ({ ...one, topic, next: one.offset, until: Infinity }));
  const deadline = cluster.deadline(call);
  for await (const records of readRanges(cluster, topic, { ranges, deadline }, READ_LARGE_BATCHES))
    if (records.length > 0) return true;
  return false;
}

/**
 * Records the new ids of restored topics in the manifest. Each task then checks that its offsets and its state
 * fit the restored records.
 */
export async function followRestores(
  preparation: Preparation,
  stored: Manifest,
): Promise<Manifest> {
  const { kafka, deadline, plan } = preparation;
  const known = [...stored.inputs, ...stored.topics, ...stored.suspended];
  const found = await findTopics(preparation, [
    ...sourceTopics(plan),
    ...[...stored.topics, ...stored.suspended].map(({ topic }) => topic),
  ]);
  const replaced = known.flatMap(({ topic, topicId, partitions }) => {
    const now = found.get(topic);
    return topicId !== undefined &&
      now !== undefined &&
      now.topicId !== topicId &&
      now.partitions >= partitions
      ? topic
      : [];
  });
  const sources = await findSources(kafka.cluster, replaced, callOptions(deadline));
  // The source may be an earlier topic than the manifest has, if the operator has tried another point before.
  const isRestored = ({ topic }: KnownTopic): boolean =>
    sources.get(topic)?.some(({ name }) => name === topic) === true;
  if (!known.some(isRestored)) return stored;
  const repartition = [...stored.topics, ...stored.suspended].find(
    (topic) => topic.role === "repartition" && isRestored(topic),
  );
  if (repartition !== undefined) await checkRepartition(preparation, stored, repartition);
  const follow = <T extends KnownTopic>(old: T): T =>
    isRestored(old) ? { ...old, topicId: found.get(old.topic)!.topicId } : old;
  const next = {
    ...stored,
    revision: stored.revision + 1,
    inputs: stored.inputs.map(follow),
    topics: stored.topics.map(follow),
    suspended: stored.suspended.map(follow),
  };
  await writeManifest(preparation, next);
  kafka.cluster.logger.info("a program continues with restored topics", {
    program: plan.name,
    topics: known
      .filter(isRestored)
      .map(({ topic }) => topic)
      .join(),
  });
  return next;
}

/** No commit notes how far a repartition topic was written, so it is known to fit only if the whole program was restored. */
async function checkRepartition(
  preparation: Preparation,
  stored: Manifest,
  repartition: InternalTopic,
): Promise<void> {
  const {
    kafka: { cluster },
    plan,
    deadline,
    acceptOffsets,
  } = preparation;
  if (acceptOffsets === true) return;
  const topic = manifestTopicOf(plan.name);
  const call = callOptions(deadline);
  const offset = (await findSources(cluster, [topic], call)).get(topic)?.[0]?.endOffsets[0];
  if (
    offset !== undefined &&
    !(await hasRecordsFrom(cluster, topic, [{ partition: 0, offset }], call))
  )
    return;
  if ((await readManifest(preparation))?.revision !== stored.revision) throw overtaken(plan.name);
  throw refusal(
    "STATE_LOST",
    `the topic "${repartition.topic}" was restored, and lacks any records that the step "${repartition.step}" wrote after its recovery point`,
    `If the program has not run since that point, start once with acceptOffsets: true. ${resetRemedy(plan.name)}`,
  );
}
