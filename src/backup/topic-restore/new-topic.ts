import type { BrokerConfig } from "../../config/broker-config.ts";
import { largest } from "../../core/lists.ts";
import { countText } from "../../core/quantity-text.ts";
import {
  CLEANUP_NOTE,
  formatSuspended,
  resumeCleanupCommand,
  sourceNotes,
} from "../../core/restored-topic.ts";
import type { MetadataImage, TopicImage } from "../../metadata/image.ts";
import {
  formatRestoreOrder,
  RESTORE_SETTING,
  type RestoreOrder,
} from "../../metadata/restore-order.ts";
import { wantedSettings } from "../../metadata/topic-notes.ts";
import { differenceOf } from "../../protocol/restore-difference.ts";
import type { RestoreChoice, TopicRestorePlan } from "../../protocol/topic-restore.ts";
import type { PartitionBackup } from "../format/schemas.ts";
import { restoredSettings } from "./restored-settings.ts";
import type { BucketReader, SavedPoint } from "./saved-point.ts";
import { restoredSources } from "./topic-sources.ts";

export interface PlannedRestore {
  readonly current: MetadataImage;
  readonly saved: SavedPoint;
  /** The topic in the recovery point. */
  readonly topic: TopicImage;
  readonly choice: RestoreChoice;
  readonly order: RestoreOrder;
}

type NewTopic = Pick<
  TopicRestorePlan,
  "replicas" | "settings" | "suspended" | "warnings" | "differences"
>;

/** Describes the topic that a restore creates, and how it differs from its source apart from the records. */
export async function planNewTopic(
  context: BucketReader & { readonly config: BrokerConfig },
  { current, saved, topic, choice, order }: PlannedRestore,
): Promise<NewTopic> {
  const { target } = choice;
  const partitions = saved.partitions(topic);
  const { settings, suspended } = restoredSettings(
    context.config,
    wantedSettings(saved.image, topic),
    wasCompacted(partitions),
  );
  const sources = restoredSources(
    saved.image,
    topic,
    partitions.map(({ endOffset }) => endOffset),
  );
  const savedReplicas = largest(
    topic.partitions.map(
      ({ replicas, removingReplicas }) => replicas.length - removingReplicas.length,
    ),
    1,
  );
  const replicas = Math.min(savedReplicas, current.brokers.size);
  const fewerReplicas = `The topic had ${savedReplicas} replicas, but the cluster has only ${countText(replicas, "broker")}.`;
  const warnings = replicas < savedReplicas ? [fewerReplicas] : [];
  const requested = new Map([
    ...settings,
    ...sourceNotes(sources),
    [CLEANUP_NOTE, formatSuspended(suspended)],
    [RESTORE_SETTING, formatRestoreOrder(order)],
  ]);
  return {
    replicas,
    settings: Array.from(requested, ([name, value]) => ({ name, value })),
    suspended: suspended.flatMap(({ name, value, wanted }) =>
      value === wanted ? [] : { name, value: wanted },
    ),
    warnings,
    differences: [
      ...warnings.map((message) =>
        differenceOf("setting-changed", { subject: "replicas", message }),
      ),
      differenceOf("cleanup-suspended", {
        subject: target,
        message: `No record of ${target} expires or is compacted until you run "${resumeCleanupCommand(target)}".`,
      }),
    ],
  };
}

/** Returns `undefined` for points of older versions, which do not store the effective cleanup policy. */
function wasCompacted(partitions: readonly PartitionBackup[]): boolean | undefined {
  const known = partitions.find(({ cleanup }) => cleanup.expiryOffset >= 0);
  return known && known.cleanup.compactionLagMs >= 0;
}
