/** Moldau keeps an import of expired records only while `retention.ms` is not set, so even a longer retention can delete it. */
import { largest } from "../../../common/core/lists.ts";
import { durationText } from "../../../common/core/quantity-text.ts";
import { listOffsets } from "../../../libraries/client/calls/offsets.ts";
import { orUnknown, readRetentions } from "../../../libraries/client/calls/topic-retention.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { listTopicRanges } from "../records/offset-ranges.ts";
import { nameList } from "./name-list.ts";
import { BRIEFLY, readTopics } from "./optional-reads.ts";
import type { SettingRisk } from "./setting-risks.ts";

/** The risk of giving these topics this `retention.ms`. A shorter retention has a risk of its own. */
export async function keptImportRisks(
  cluster: Cluster,
  names: readonly string[],
  value: string | null | undefined,
): Promise<SettingRisk[]> {
  const limitMs = Number(value ?? -1);
  if (!(limitMs >= 0) || cluster.isOfControllers) return [];
  const keeping = [...(await readRetentions(cluster, names, BRIEFLY))].filter(
    ([, { ms, ageMsMax }]) => ms <= limitMs && ms < ageMsMax,
  );
  if (keeping.length === 0) return [];
  // A segment with a recent record keeps its older ones for the time that it spans, also after the change.
  const ageMs = largest(
    keeping.map(([, { ms, segmentMs }]) => ms + segmentMs),
    limitMs,
  );
  const at = { timestamp: Math.max(0, Math.floor(cluster.platform.clock.nowMs() - ageMs)) };
  const topicNames = keeping.map(([name]) => name);
  const logs = await listTopicRanges(cluster, await readTopics(cluster, topicNames));
  const ranges = [...logs.values()].flatMap((log) => log.ranges);
  const queries = ranges.map(({ topic, partition }) => ({ topic, partition, at }));
  const newer = await orUnknown(listOffsets(cluster, queries, BRIEFLY));
  const old = ranges.filter(
    ({ first, end }, index) => first < (newer?.[index]?.value?.offset ?? end),
  );
  const topics = [...new Set(old.map(({ topic }) => topic))];
  if (topics.length === 0) return [];
  const message = `A retention.ms of ${durationText(limitMs)} can delete the older records of ${nameList(topics)} at once. They stay only because it is not set.`;
  return [{ setting: "retention.ms", topics, message }];
}
