import type { BrokerConfig } from "../../config/broker-config.ts";
import { invalidTopicName } from "../../controller/rules/topic-names.ts";
import { MoldauError } from "../../core/errors.ts";
import { largest } from "../../core/lists.ts";
import { countText } from "../../core/quantity-text.ts";
import type { MetadataImage, TopicImage } from "../../metadata/image.ts";
import {
  formatRestoreOrder,
  restoreOrderOf,
  type RestoreOrder,
} from "../../metadata/restore-order.ts";
import { listKeys, type ObjectStore } from "../../platform/object-store.ts";
import type { RestoreChoice, TopicRestorePlan } from "../../protocol/topic-restore.ts";
import { OBJECT_KINDS, objectKey } from "../../tiering/objects/object-keys.ts";
import { DATA_PREFIX } from "../format/keys.ts";
import type { PartitionBackup } from "../format/schemas.ts";
import { isClusterTopic } from "./deleted-topics.ts";
import { planNewTopic } from "./new-topic.ts";
import { skippingReplaced } from "./replaced-topic.ts";
import { savedSize, type BucketReader } from "./saved-point.ts";
import { findSource } from "./topic-source.ts";
import { planGroups } from "./group-differences.ts";
import { TOPIC_EPOCH_GAP } from "../../core/restored-topic.ts";

export interface PlanContext extends BucketReader {
  readonly config: BrokerConfig;
}

/** Plans the restore of a topic into the cluster whose metadata are `current`, without writing anything. */
export async function planTopicRestore(
  context: PlanContext,
  current: MetadataImage,
  choice: RestoreChoice,
): Promise<{ readonly plan: TopicRestorePlan; readonly order: RestoreOrder }> {
  const running = restoreOrderOf(current, choice.target);
  checkNames(current, choice, running);
  const { point, sourceKey, saved, warnings, differences } = await skippingReplaced(
    current,
    choice,
    (skippedId) => findSource(context, choice, running, skippedId),
  );
  const topic = saved.image.topic(choice.topic)!;
  const partitions = saved.partitions(topic);
  const { offsets, sizeBytes } = savedSize(partitions);
  const order = {
    pointKey: sourceKey,
    sourceId: topic.id,
    leaderEpoch:
      largest(
        topic.partitions.map(({ leaderEpoch }) => leaderEpoch),
        0,
      ) + TOPIC_EPOCH_GAP,
    sizeBytes,
    withGroups: choice.withGroups,
  };
  if (running !== undefined && formatRestoreOrder(running) !== formatRestoreOrder(order))
    throw refused(
      `topic ${choice.target} is being restored with other options`,
      "Wait for that restore, or cancel it by deleting the topic.",
    );
  await checkObjects(context.store, topic, partitions);
  const created = await planNewTopic(context, { current, saved, topic, choice, order });
  const readers = await planGroups(context, saved, topic, choice);
  const plan = {
    ...created,
    point: point.name,
    timeMs: point.timeMs,
    partitions: partitions.length,
    offsets,
    sizeBytes: order.sizeBytes,
    groups: readers.groups,
    warnings: [...warnings, ...created.warnings],
    differences: [...differences, ...created.differences, ...readers.differences],
    isUnderWay: running !== undefined,
  };
  return { plan, order };
}

function checkNames(
  current: MetadataImage,
  { topic, target, replace }: RestoreChoice,
  running: RestoreOrder | undefined,
): void {
  const invalid = invalidTopicName(topic) ?? invalidTopicName(target);
  if (invalid !== undefined) throw refused(invalid, "Correct the name.");
  const internal = [topic, target].find(isClusterTopic);
  if (internal !== undefined)
    throw refused(
      `${internal} holds the state of the brokers, and cannot be restored by itself`,
      "For the offsets of groups, restore their topic with --groups.",
    );
  if (running === undefined && !replace && current.topic(target) !== undefined)
    throw refused(
      `topic ${target} exists`,
      `To restore beside it, add --as ${target}-old. To save the present topic and replace it, add --replace.`,
    );
}

/** Checks that all objects exist, so that a restore that can never finish does not start. */
async function checkObjects(
  store: ObjectStore,
  { name, id }: TopicImage,
  partitions: readonly PartitionBackup[],
): Promise<void> {
  const missing = new Set<string>();
  for (const { partition, tiered, copies } of partitions) {
    for (const { pack } of copies) missing.add(pack);
    for (const segment of tiered) {
      for (const kind of OBJECT_KINDS)
        missing.add(objectKey({ ...segment, topic: name, topicId: id, partition }, kind));
    }
  }
  for (const prefix of [DATA_PREFIX, `${name}-${id}/`]) {
    for await (const key of listKeys(store, prefix)) missing.delete(key);
  }
  const [first] = missing;
  if (first === undefined) return;
  throw new MoldauError(
    `${store.url} lacks ${countText(missing.size, "object")} of ${name}, such as ${first}`,
    {
      code: "BACKUP_DAMAGED",
      remedy: "Put the objects back, or choose another recovery point with --point.",
    },
  );
}

function refused(message: string, remedy: string): MoldauError {
  return new MoldauError(message, { code: "TOPIC_RESTORE_REFUSED", remedy });
}
