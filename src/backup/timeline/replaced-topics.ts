import type { Uuid } from "../../core/uuid.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { sourcesOf } from "../../metadata/topic-notes.ts";
import { endAt, lastSafeInstant } from "./cut-instant.ts";
import type { KnownInterval, PartitionGrowth } from "./known-interval.ts";

/**
 * Leaves out the topics that were replaced within the interval and before `timeMs`. The timeline has no times of
 * deletions, but a topic was gone once its successor had records, and had all of them if it was restored.
 */
export function withoutReplacedTopics(
  interval: KnownInterval,
  later: MetadataImage,
  timeMs: number,
): KnownInterval {
  const cutMs = lastSafeInstant(interval, timeMs);
  const isInUse = ([id, partitions]: [Uuid, PartitionGrowth[]]): boolean => {
    const restoredEnds = sourcesOf(later, id)[0]?.endOffsets ?? [];
    return (
      partitions.some((each) => endAt(interval, each, cutMs) > 0) &&
      partitions.every(
        (each) => endAt(interval, each, cutMs) >= (restoredEnds[each.partition] ?? 0),
      )
    );
  };
  const created = interval.partitions.filter(({ before }) => before === undefined);
  const successors = [...Map.groupBy(created, ({ topicId }) => topicId)].filter(isInUse);
  const names = new Set(successors.map(([, partitions]) => partitions[0]!.topic));
  const partitions = interval.partitions.filter(
    ({ topic, after }) => after !== undefined || !names.has(topic),
  );
  return { ...interval, partitions };
}
