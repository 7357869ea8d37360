/** Reads how far a program has come in each partition of its sources, and which records remain there. */
import { logBounds, type PartitionOffset } from "../../client/calls/log-positions.ts";
import { callOptions } from "../../client/calls/requests/routes.ts";
import { dataIn, latestValues } from "../../client/admin/stream-programs/latest-values.ts";
import { manifestTopicOf } from "../../client/admin/stream-programs/program-names.ts";
import { shortKey } from "../../client/admin/stream-programs/rebuild-offsets.ts";
import { offsetCopy, offsetCopyKey } from "../../client/admin/stream-programs/stored-manifest.ts";
import { readRetentions, type TopicRetention } from "../../client/calls/topic-retention.ts";
import { hasState, sourceTopics } from "../manifest/decide-manifest.ts";
import type { KnownTopic } from "../manifest/manifest.ts";
import type { Preparation } from "../manifest/preparation.ts";
import type { StoredGroup } from "../manifest/program-group.ts";
import { decideStart, type StartDecision } from "../runtime/offsets/decide-start.ts";
import { decodeMetadata } from "../runtime/offsets/offset-metadata.ts";
import { byPartition } from "../runtime/reading/partition-map.ts";

/** A fact that only a warning needs must not delay the start for longer. */
const OPTIONAL_MS_MAX = 5_000;

/** A partition of a source. `offset` is the next one that the program would read. */
export interface SourcePlace extends PartitionOffset, StartDecision {
  /** The bounds of the log. If its leader is unavailable and no start time depends on them, they are 0 and `Infinity`. */
  readonly first: number;
  readonly end: number;
  /** Whether the program has an offset here, in its group or as a copy. */
  readonly hasOffset: boolean;
  /** The clock of the partition at `offset`, or -1. */
  readonly time: number;
}

export async function readPlaces(
  { kafka: { cluster }, plan, deadline }: Preparation,
  topics: ReadonlyMap<string, KnownTopic>,
  { group, needsBounds }: { readonly group: StoredGroup; readonly needsBounds: boolean },
): Promise<SourcePlace[]> {
  const call = callOptions(deadline);
  const partitions = sourceTopics(plan).flatMap((topic) =>
    Array.from({ length: topics.get(topic)!.partitions }, (_, partition) => ({ topic, partition })),
  );
  const query = { ...call, readCommitted: false };
  const bounds = needsBounds
    ? await logBounds(cluster, partitions, query)
    : await logBounds(cluster, partitions, { ...query, timeoutMs: OPTIONAL_MS_MAX }).catch(
        () => [],
      );
  const values = await latestValues(cluster, manifestTopicOf(plan.name), Infinity, call);
  const committedOf = byPartition(group.stored);
  return partitions.map((place, index) => {
    const { first, end } = bounds[index] ?? { first: 0, end: Infinity };
    const topicId = topics.get(place.topic)!.topicId!;
    const committed = committedOf(place);
    const copy = dataIn(values.get(offsetCopyKey(place)), offsetCopy);
    const metadata = decodeMetadata(committed?.metadata);
    // The task checks the offset of a restored source, which still names the id of the original.
    const isOtherTopic = metadata !== undefined && metadata.topic !== shortKey(topicId);
    const decision = decideStart({
      kind: "source",
      topicId,
      logStart: first,
      logEnd: end,
      committed,
      copy,
      hasState: hasState(plan),
    });
    const offset = isOtherTopic
      ? Math.min(Math.max(first, committed!.offset), end)
      : decision.offset;
    return {
      ...place,
      ...decision,
      offset,
      first,
      end,
      hasOffset: committed !== undefined || copy !== undefined,
      time: committed?.offset === offset ? (metadata?.time ?? -1) : -1,
    };
  });
}

/** The retention of the sources that have had records, as far as the program may read their settings. */
export function findRetentions(
  { kafka, deadline }: Preparation,
  places: readonly SourcePlace[],
): Promise<Map<string, TopicRetention>> {
  const names = places.flatMap(({ topic, end }) => (end > 0 ? topic : []));
  const call = { ...callOptions(deadline), timeoutMs: OPTIONAL_MS_MAX };
  return readRetentions(kafka.cluster, names, call);
}
