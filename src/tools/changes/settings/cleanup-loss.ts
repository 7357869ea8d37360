/** Counts the records that retention and compaction can remove once a topic has new settings. */
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { describeTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { listOffsets, type OffsetPlace } from "../../../libraries/client/calls/offsets.ts";
import { describeLogDirs } from "../../../libraries/client/calls/log-dirs.ts";
import { topicPartitionName } from "../../../common/core/topic-partition.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY, readSettings } from "../risks/optional-reads.ts";
import { readTopicDefaults } from "../risks/broker-defaults.ts";
import { valuesOfTopic, valueRisk, type ValueOf } from "../risks/setting-risks.ts";
import { listTopicRanges, knownCount, type TopicRanges } from "../records/offset-ranges.ts";
import { countLosses, type LossCounts, type RecordLoss } from "../records/record-loss.ts";
import { sentenceAbout } from "../risks/name-list.ts";

const POLICY = "cleanup.policy";
const TIERING = "remote.storage.enable";
const RETENTION = ["retention.ms", "retention.bytes"];
const COMPACTION = ["delete.retention.ms", "min.compaction.lag.ms", "max.compaction.lag.ms"];

/** The settings whose change can delete records for good. */
export const CLEANUP_SETTINGS: readonly string[] = [POLICY, TIERING, ...RETENTION, ...COMPACTION];

/** The new values by setting. `null` removes the topic's own value. */
export type NewValues = ReadonlyMap<string, string | null>;

/** The cleanup that a change starts. A limit is negative if it removes nothing new, and NaN if it is unknown. */
interface Cleanup {
  readonly retentionMs: number;
  readonly retentionBytes: number;
  readonly compacts: boolean;
  readonly isTiered: boolean;
  readonly endsTiering: boolean;
}

type CleanedLog = TopicRanges & Cleanup;

/** Also adds the topics without records to `empty`. */
export async function assessCleanup(
  cluster: Cluster,
  valuesByTopic: ReadonlyMap<string, NewValues>,
  empty?: Set<string>,
): Promise<Pick<LossCounts, "warnings" | "losingTopics">> {
  const changed = [...valuesByTopic].filter(([, values]) =>
    CLEANUP_SETTINGS.some((name) => values.has(name)),
  );
  const names = changed.map(([topic]) => topic);
  const uncounted = (list: string): string =>
    `The number of records that are deleted from ${list} is unknown, because a controller cannot count them.`;
  if (names.length === 0 || cluster.isOfControllers)
    return { warnings: sentenceAbout(names, uncounted), losingTopics: names };
  const needsDefaults = changed.some(([, values]) => [...values.values()].includes(null));
  const resources = names.map((name) => ({ type: "topic", name }) as const);
  const [described, settings, defaults] = await Promise.all([
    orUnknown(describeTopics(cluster, names, BRIEFLY)),
    readSettings(cluster, resources, CLEANUP_SETTINGS),
    needsDefaults ? readTopicDefaults(cluster) : undefined,
  ]);
  const ranges = await listTopicRanges(
    cluster,
    described?.flatMap(({ value }) => value ?? []) ?? [],
  );
  const logs = changed.flatMap(([topic, values], index): CleanedLog[] => {
    const log = ranges.get(topic) ?? { topic, ranges: [], isComplete: false };
    if (knownCount(log) === 0) empty?.add(topic);
    if (knownCount(log) === 0 || described?.[index]?.error?.code === "UNKNOWN_TOPIC_OR_PARTITION")
      return [];
    const { before, after } = valuesOfTopic(settings[index] ?? new Map(), values);
    const resolved: ValueOf = (name) =>
      after(name) ?? (values.get(name) === null ? defaults?.(name) : undefined);
    return [{ ...log, ...cleanupOf(values, { before, after: resolved }) }];
  });
  const deleted = await findDeleted(
    cluster,
    logs.filter((log) => log.endsTiering || !(log.retentionMs < 0 && log.retentionBytes < 0)),
  );
  const compacted = logs
    .filter(({ compacts }) => compacts)
    .map((log): RecordLoss => ({ ...log, cause: "compaction" }));
  const spared = sentenceAbout(
    deleted.flatMap((loss) => (knownCount(loss) === 0 ? loss.topic : [])),
    (list) => `No record of ${list} is beyond the new limits yet.`,
  );
  const { warnings, losingTopics } = await countLosses(cluster, [...deleted, ...compacted]);
  return { warnings: [...spared, ...warnings], losingTopics };
}

function cleanupOf(
  values: NewValues,
  { before, after }: Record<"before" | "after", ValueOf>,
): Cleanup {
  const isRisky = (name: string): boolean =>
    values.has(name) && valueRisk(name, before, after) !== undefined;
  // An unknown policy counts as both.
  const starts = (policy: string, settings: readonly string[]): boolean =>
    after(POLICY)?.includes(policy) !== false &&
    (settings.some(isRisky) || (values.has(POLICY) && before(POLICY)?.includes(policy) !== true));
  const limit = (name: string): number => (starts("delete", [name]) ? Number(after(name)) : -1);
  return {
    retentionMs: limit("retention.ms"),
    retentionBytes: limit("retention.bytes"),
    compacts: starts("compact", COMPACTION),
    isTiered: before(TIERING) === "true",
    endsTiering: isRisky(TIERING),
  };
}

/** Brokers delete whole segments, so some of these records can stay for a while. */
async function findDeleted(cluster: Cluster, logs: readonly CleanedLog[]): Promise<RecordLoss[]> {
  const nowMs = cluster.platform.clock.nowMs();
  const [newer, local, sizes] = await Promise.all([
    lookUp(
      cluster,
      logs.filter(({ retentionMs }) => retentionMs >= 0),
      ({ retentionMs }) => ({ timestamp: Math.max(0, Math.floor(nowMs - retentionMs)) }),
    ),
    lookUp(
      cluster,
      logs.filter((log) => log.endsTiering || (log.isTiered && log.retentionBytes >= 0)),
      () => "earliestLocal",
    ),
    readSizes(
      cluster,
      logs.filter(({ retentionBytes }) => retentionBytes >= 0),
    ),
  ]);
  return logs.map((log): RecordLoss => {
    const { topic, retentionMs, retentionBytes } = log;
    const ranges = log.ranges.map(({ partition, first, end }) => {
      const name = topicPartitionName(topic, partition);
      const localStart = log.isTiered || log.endsTiering ? (local.get(name) ?? NaN) : first;
      const byAge = retentionMs < 0 ? first : (newer.get(name) ?? NaN);
      const exact = Math.max(first, byAge, log.endsTiering ? localStart : first);
      // Only the local records have a known size.
      const recordsPerByte = (end - localStart) / (sizes.get(name) ?? NaN);
      const bySize =
        retentionBytes < 0 || first === end
          ? first
          : end - Math.floor(retentionBytes * recordsPerByte);
      return {
        topic,
        partition,
        first,
        end: Math.min(end, Math.max(exact, bySize)),
        isEstimate: bySize > exact,
      };
    });
    const known = ranges.filter(({ end }) => !Number.isNaN(end));
    return {
      topic,
      ranges: known,
      isComplete: log.isComplete && known.length === ranges.length,
      ...(known.some(({ isEstimate }) => isEstimate) && { cause: "size" }),
    };
  });
}

/** Offsets by the name of their partition. If no record matches, the offset is infinite. */
async function lookUp(
  cluster: Cluster,
  logs: readonly CleanedLog[],
  placeOf: (log: CleanedLog) => OffsetPlace,
): Promise<Map<string, number>> {
  const queries = logs.flatMap((log) =>
    log.ranges.map(({ topic, partition }) => ({ topic, partition, at: placeOf(log) })),
  );
  const found = (await orUnknown(listOffsets(cluster, queries, BRIEFLY))) ?? [];
  return new Map(
    found.flatMap(({ name, value }) =>
      value === undefined ? [] : [[name, value.offset ?? Infinity]],
    ),
  );
}

/** The bytes of the largest replica, by the name of its partition. */
async function readSizes(
  cluster: Cluster,
  logs: readonly CleanedLog[],
): Promise<Map<string, number>> {
  const sizes = new Map<string, number>();
  const partitions = logs.flatMap(({ ranges }) => ranges);
  if (partitions.length === 0) return sizes;
  const brokers =
    (await orUnknown(describeLogDirs(cluster, null, { ...BRIEFLY, partitions }))) ?? [];
  for (const { replicas } of brokers.flatMap(({ value }) => value?.logDirs ?? [])) {
    for (const { topic, partition, sizeBytes } of replicas) {
      const name = topicPartitionName(topic, partition);
      sizes.set(name, Math.max(sizes.get(name) ?? 0, sizeBytes));
    }
  }
  return sizes;
}
