/**
 * While a topic is restored from the backup, one of its settings names the source. Clients cannot
 * use the topic until that setting is removed. Apache Kafka ignores settings that it does not know.
 */
import type { Uuid } from "../core/uuid.ts";
import { MetadataDelta } from "./delta.ts";
import { ConfigResourceType, type MetadataImage } from "./image.ts";

export const RESTORE_SETTING = "moldau.restore";

const ORDER =
  /^(moldau\/points\/[\w-]{1,64}\.point) ([\w-]{22}) (\d{1,9}) (\d{1,15}) (true|false)$/;

export interface RestoreOrder {
  readonly pointKey: string;
  /** The id of the topic in the recovery point. The restored topic gets a new id. */
  readonly sourceId: Uuid;
  /** The first leader epoch of the new partitions, which is above those of the saved records. */
  readonly leaderEpoch: number;
  readonly sizeBytes: number;
  readonly withGroups: boolean;
}

export function formatRestoreOrder(order: RestoreOrder): string {
  const { pointKey, sourceId, leaderEpoch, sizeBytes, withGroups } = order;
  return [pointKey, sourceId, leaderEpoch, sizeBytes, withGroups].join(" ");
}

export function parseRestoreOrder(text: string | undefined): RestoreOrder | undefined {
  const [, pointKey, sourceId, leaderEpoch, sizeBytes, withGroups] = ORDER.exec(text ?? "") ?? [];
  if (pointKey === undefined || sourceId === undefined) return undefined;
  return {
    pointKey,
    sourceId,
    leaderEpoch: Number(leaderEpoch),
    sizeBytes: Number(sizeBytes),
    withGroups: withGroups === "true",
  };
}

/** Returns `undefined` unless the topic is being restored. */
export function restoreOrderOf(image: MetadataImage, topic: string): RestoreOrder | undefined {
  return parseRestoreOrder(image.configsOf(ConfigResourceType.TOPIC, topic).get(RESTORE_SETTING));
}

/** A recovery point must not have a half-restored topic, which would look like a whole one there. */
export function withoutRestoringTopics(image: MetadataImage): MetadataImage {
  const restoring = [...image.topicsByName.values()].filter(
    ({ name }) => restoreOrderOf(image, name) !== undefined,
  );
  if (restoring.length === 0) return image;
  const delta = new MetadataDelta(image);
  for (const { id: topicId } of restoring)
    delta.applyRecord({ kind: "RemoveTopicRecord", version: 0, value: { topicId } });
  return delta.apply(image.provenance);
}
