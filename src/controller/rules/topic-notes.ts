/** Keeps the notes of a restored topic in step with the topic. */
import type { Uuid } from "../../core/uuid.ts";
import type { ClusterRecord } from "../../metadata/cluster-record.ts";
import { ConfigResourceType, type MetadataImage } from "../../metadata/image.ts";
import {
  noteRecord,
  storedNotes,
  suspendedOf,
  suspensionRecord,
} from "../../metadata/topic-notes.ts";
import type { ConfigResource } from "./config-rules.ts";

/** The records that delete a topic with its notes. */
export function removalRecords(image: MetadataImage, topicId: Uuid): ClusterRecord[] {
  return [
    { kind: "RemoveTopicRecord", version: 0, value: { topicId } },
    ...Array.from(storedNotes(image, topicId).keys(), (name) => noteRecord(topicId, name, null)),
  ];
}

/**
 * A setting that a request names is no longer suspended, even if it keeps its value. The mark ends
 * when all other settings have their wanted values.
 */
export function resumedRecords(
  image: MetadataImage,
  resource: ConfigResource,
  isNamed: (setting: string) => boolean,
): ClusterRecord[] {
  const topic = resource.type === ConfigResourceType.TOPIC ? image.topic(resource.name) : undefined;
  if (topic === undefined) return [];
  const suspended = suspendedOf(image, topic);
  const rest = suspended.filter(({ name }) => !isNamed(name));
  if (rest.length === suspended.length) return [];
  const isOver = rest.every(({ value, wanted }) => value === wanted);
  return [suspensionRecord(topic.id, isOver ? [] : rest)];
}
