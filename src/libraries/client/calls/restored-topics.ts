/** Reads the sources and the suspended cleanup of restored topics. */
import {
  ALL_NOTES,
  isCleanupSetting,
  REPLACED_NOTE,
  sourcesIn,
  suspendedIn,
  type SuspendedSetting,
  type TopicSource,
} from "../../../common/core/restored-topic.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import type { ConfigEntry } from "./config-values.ts";
import { describeConfigs } from "./configs.ts";
import { only, type Outcome } from "./outcome.ts";

/** Both lists are empty for a topic that was not restored, and if Apache Kafka responds. */
export interface RestoredTopic {
  /** The direct source comes first. */
  readonly sources: readonly TopicSource[];
  readonly suspended: readonly SuspendedSetting[];
  /** The recovery point that has the topic which this one has replaced, or an empty string. */
  readonly replacedPoint: string;
}

/** Has one outcome for each topic, in their order. It needs `DescribeConfigs` on the topics. */
export async function describeRestored(
  cluster: Cluster,
  topics: readonly string[],
  options: CallOptions = {},
): Promise<Outcome<RestoredTopic>[]> {
  const outcomes = await describeConfigs(
    cluster,
    topics.map((name) => ({ type: "topic", name })),
    { ...options, names: [ALL_NOTES] },
  );
  return outcomes.map((outcome, index) => {
    const name = topics[index]!;
    if (outcome.error !== undefined) return { ...outcome, name };
    const notes = new Map(outcome.value.map((entry) => [entry.name, entry.value ?? ""]));
    return {
      ...outcome,
      name,
      value: {
        sources: sourcesIn(notes),
        suspended: suspendedIn(notes),
        replacedPoint: notes.get(REPLACED_NOTE) ?? "",
      },
    };
  });
}

/**
 * The suspended settings of those topics that have any. Only topics whose own settings stop
 * retention or compaction cost a further request.
 * @param settings all settings of each topic
 */
export async function findSuspended(
  cluster: Cluster,
  settings: Iterable<readonly [topic: string, entries: readonly ConfigEntry[]]>,
  options: CallOptions = {},
): Promise<Map<string, readonly SuspendedSetting[]>> {
  const stopsCleanup = ({ name, source, value }: ConfigEntry): boolean =>
    source === "topic" &&
    isCleanupSetting(name) &&
    (value === "-1" || Number(value) >= Number.MAX_SAFE_INTEGER);
  const topics = [...settings].flatMap(([topic, entries]) =>
    entries.some(stopsCleanup) ? topic : [],
  );
  const found = new Map<string, readonly SuspendedSetting[]>();
  for (const outcome of topics.length === 0
    ? []
    : await describeRestored(cluster, topics, options)) {
    // A broker that does not know a new topic yet cannot tell whether it was restored.
    const { suspended } =
      outcome.value ?? (await describeWhenKnown(cluster, outcome.name, options));
    if (suspended.length > 0) found.set(outcome.name, suspended);
  }
  return found;
}

function describeWhenKnown(
  cluster: Cluster,
  topic: string,
  options: CallOptions,
): Promise<RestoredTopic> {
  return cluster
    .deadline(options)
    .retry(async () => only(await describeRestored(cluster, [topic], options)));
}

/** A topic's own settings as they are once its cleanup has resumed. */
export function wantedEntries(
  entries: readonly ConfigEntry[],
  suspended: readonly SuspendedSetting[] = [],
): ConfigEntry[] {
  return entries.flatMap((entry) => {
    const wanted = suspended.find(({ name }) => name === entry.name)?.wanted;
    return entry.source !== "topic" || wanted === null
      ? []
      : { ...entry, value: wanted ?? entry.value };
  });
}
