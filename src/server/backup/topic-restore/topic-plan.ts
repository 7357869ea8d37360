import type { BrokerConfig } from "../../config/broker-config.ts";
import { invalidTopicName } from "../../controller/rules/topic-names.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { largest } from "../../../common/core/lists.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import type { MetadataImage, TopicImage } from "../../metadata/image.ts";
import {
  formatGaps,
  formatRestoreOrder,
  restoreOrderOf,
  type RestoreOrder,
} from "../../metadata/restore-order.ts";
import { listKeys, type ObjectStore } from "../../../common/platform/object-store.ts";
import type { RestoreChoice, TopicRestorePlan } from "../../../common/protocol/topic-restore.ts";
import { OBJECT_KINDS, objectKey } from "../../tiering/objects/object-keys.ts";
import { DATA_PREFIX } from "../format/keys.ts";
import type { PartitionBackup } from "../format/schemas.ts";
import { isClusterTopic } from "./deleted-topics.ts";
import { planNewTopic } from "./new-topic.ts";
import { skippingReplaced } from "./replaced-topic.ts";
import { savedSize, type BucketReader } from "./saved-point.ts";
import { findSource } from "./topic-source.ts";
import { planGroups } from "./group-differences.ts";
import { TOPIC_EPOCH_GAP } from "../../../common/core/restored-topic.ts";
import { sourcesOf } from "../../metadata/topic-notes.ts";
import { gapDifferences, planGaps } from "./gaps.ts";
import { describeSaved, describeSource } from "./saved-topic.ts";
import { NO_SAVED_TOPIC } from "../../../common/protocol/saved-topic.ts";

/** The order is the value of a setting, which has at most 32,767 bytes. */
const GAPS_LENGTH_MAX = 32_000;
const LATE_GROUPS =
  ' If it has left out the groups, run "moldau group restore GROUP" for each, with the --point or --at of that restore.';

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
  const named = partitions.map((partition) => ({ ...partition, topic: topic.name }));
  const planned = choice.skipDamaged && running === undefined ? await planGaps(context, named) : [];
  const gaps = (choice.skipDamaged ? running?.gaps : undefined) ?? planned;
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
    ...(gaps.length > 0 && { gaps }),
  };
  checkOrder(choice, order, running);
  if (!choice.skipDamaged) await checkObjects(context.store, topic, partitions);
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
    warnings,
    differences: [
      ...differences,
      ...planned.flatMap(gapDifferences),
      ...created.differences,
      ...readers.differences,
    ],
    gaps: formatGaps(order),
    source:
      choice.replace || readers.latest
        ? await describeSource(context, saved, topic)
        : describeSaved(saved, topic),
    latest: readers.latest ?? NO_SAVED_TOPIC,
    isUnderWay: running !== undefined,
  };
  return { plan, order };
}

function checkOrder(
  { topic, target }: RestoreChoice,
  order: RestoreOrder,
  running: RestoreOrder | undefined,
): void {
  if (running !== undefined && formatRestoreOrder(running) !== formatRestoreOrder(order))
    throw refused(
      `topic ${target} is being restored with other options`,
      "Wait for that restore, or cancel it by deleting the topic.",
    );
  if (formatGaps(order).length > GAPS_LENGTH_MAX)
    throw refused(
      `${topic} has ${order.gaps?.length} gaps, which is too many for the restore of a topic`,
      'Make a copy of the cluster with "moldau restore BUCKET --read-only --skip-damaged".',
    );
}

function checkNames(
  current: MetadataImage,
  { topic, target, replace, withGroups }: RestoreChoice,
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
  const present = current.topic(target);
  if (running !== undefined || replace || present === undefined) return;
  if (sourcesOf(current, present.id)[0]?.name === topic)
    throw refused(
      `topic ${target} exists, and has been restored from ${topic} already`,
      `That restore has finished.${withGroups && topic === target ? LATE_GROUPS : ""} To restore once more, choose another name with --as, or add --replace.`,
    );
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
      remedy:
        'Put the objects back with "moldau backup copy COPY BUCKET --repair", or choose another recovery point with --point. To restore only the intact records, add --skip-damaged.',
    },
  );
}

function refused(message: string, remedy: string): MoldauError {
  return new MoldauError(message, { code: "TOPIC_RESTORE_REFUSED", remedy });
}
