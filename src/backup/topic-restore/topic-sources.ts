import type { TopicSource } from "../../core/restored-topic.ts";
import type { MetadataImage, TopicImage } from "../../metadata/image.ts";
import { sourcesOf } from "../../metadata/topic-notes.ts";

/** More distant sources keep only their names and ids, which erasures and ACLs need. */
const SOURCES_WITH_OFFSETS_MAX = 16;

/** The sources of a topic that is restored from `topic` in the metadata `saved`, up to these offsets. */
export function restoredSources(
  saved: MetadataImage,
  { id: topicId, name }: TopicImage,
  endOffsets: readonly number[],
): TopicSource[] {
  const earlier = sourcesOf(saved, topicId).map((source) => ({
    ...source,
    endOffsets: source.endOffsets.map((end, index) => Math.min(end, endOffsets[index] ?? 0)),
  }));
  const names = new Set<string>();
  return [{ topicId, name, endOffsets }, ...earlier].flatMap((source, index) => {
    const isRepeated = names.has(source.name);
    names.add(source.name);
    if (index < SOURCES_WITH_OFFSETS_MAX) return source;
    return isRepeated ? [] : { ...source, endOffsets: [] };
  });
}
