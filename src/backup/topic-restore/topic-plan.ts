import type { BrokerConfig } from "../../config/broker-config.ts";
import { invalidTopicName } from "../../controller/rules/topic-names.ts";
import { MoldauError } from "../../core/errors.ts";
import { largest } from "../../core/lists.ts";
import { countText } from "../../core/quantity-text.ts";
import type { Uuid } from "../../core/uuid.ts";
import type { MetadataImage, TopicImage } from "../../metadata/image.ts";
import {
  formatRestoreOrder,
  restoreOrderOf,
  TOPIC_EPOCH_GAP,
  type RestoreOrder,
} from "../../metadata/restore-order.ts";
import { listKeys, type ObjectStore } from "../../platform/object-store.ts";
import type { RestoreChoice, TopicRestorePlan } from "../../protocol/topic-restore.ts";
import { OBJECT_KINDS, objectKey } from "../../tiering/objects/object-keys.ts";
import { DATA_PREFIX } from "../format/keys.ts";
import type { PartitionBackup } from "../format/schemas.ts";
import { listHistory, type HistoryPoint } from "../history/history.ts";
import { isClusterTopic } from "./deleted-topics.ts";
import { planNewTopic } from "./new-topic.ts";
import { choosePoint, type ChosenPoint } from "./point-choice.ts";
import { skippingReplaced } from "./replaced-topic.ts";
import { readSavedOffsets } from "./saved-offsets.ts";
import { readImage, savedBytes, SavedPoint, type BucketReader } from "./saved-point.ts";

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
  const { point, warnings } = await skippingReplaced(current, choice, (skippedId) =>
    findPoint(context, choice, running, skippedId),
  );
  const saved = await SavedPoint.read(context, point);
  const topic = saved.image.topic(choice.topic)!;
  const partitions = saved.partitions(topic);
  const order = {
    pointKey: point.key,
    sourceId: topic.id,
    leaderEpoch:
      largest(
        topic.partitions.map(({ leaderEpoch }) => leaderEpoch),
        0,
      ) + TOPIC_EPOCH_GAP,
    sizeBytes: partitions.reduce((sum, partition) => sum + savedBytes(partition), 0),
    withGroups: choice.withGroups,
  };
  if (running !== undefined && formatRestoreOrder(running) !== formatRestoreOrder(order))
    throw refused(
      `topic ${choice.target} is being restored with other options`,
      "Wait for that restore, or cancel it by deleting the topic.",
    );
  await checkObjects(context.store, topic, partitions);
  const created = await planNewTopic(context, { current, saved, topic, choice, order });
  const plan = {
    ...created,
    point: point.name,
    timeMs: point.timeMs,
    partitions: partitions.length,
    offsets: partitions.reduce(
      (sum, { logStartOffset, endOffset }) => sum + endOffset - logStartOffset,
      0,
    ),
    sizeBytes: order.sizeBytes,
    groups: choice.withGroups
      ? [...(await readSavedOffsets(context, saved, topic)).keys()].sort()
      : [],
    warnings: [...warnings, ...created.warnings],
    differences: [...created.differences],
    isUnderWay: running !== undefined,
  };
  return { plan, order };
}

async function findPoint(
  context: PlanContext,
  choice: RestoreChoice,
  running: RestoreOrder | undefined,
  skippedId: Uuid | undefined,
): Promise<ChosenPoint<HistoryPoint>> {
  const history = await listHistory(context.store);
  // A repeated command refers to the running restore, even if there are newer points now.
  const isRepeat = running !== undefined && choice.point === "" && choice.timeMs < 0;
  const points = isRepeat ? history.filter(({ key }) => key === running.pointKey) : history;
  return choosePoint(points, choice, async (candidate) => {
    const id = (await readImage(context, candidate)).topic(choice.topic)?.id;
    return id === skippedId ? undefined : id;
  });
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
