import type { BrokerConfig } from "../../config/broker-config.ts";
import { authorizerSettingsOf } from "../../config/security/authorizer-settings.ts";
import { aclSettings } from "../../controller/decisions/restore-topic.ts";
import { decideReaders } from "../../controller/rules/restored-readers.ts";
import { largest } from "../../../common/core/lists.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { SCHEMAS_TOPIC } from "../../../common/core/registered-schemas.ts";
import {
  CLEANUP_NOTE,
  formatSuspended,
  resumeCleanupCommand,
  sourceNotes,
  type TopicSource,
} from "../../../common/core/restored-topic.ts";
import { ZERO_UUID } from "../../../common/core/uuid.ts";
import type { MetadataImage, TopicImage } from "../../metadata/image.ts";
import {
  formatRestoreOrder,
  RESTORE_SETTING,
  type RestoreOrder,
} from "../../metadata/restore-order.ts";
import { sourcesOf, wantedSettings } from "../../metadata/topic-notes.ts";
import { differenceOf } from "../../../common/protocol/restore-difference.ts";
import type { RestoreChoice, TopicRestorePlan } from "../../../common/protocol/topic-restore.ts";
import { unlessLost } from "../format/framing.ts";
import type { PartitionBackup } from "../format/schemas.ts";
import { replacedTopic, replacementDifferences, undoPointOf } from "./replaced-topic.ts";
import { restoredSettings } from "./restored-settings.ts";
import type { BucketReader, SavedPoint } from "./saved-point.ts";
import { readSavedSchemas } from "./saved-schemas.ts";
import { settingDifferences } from "./setting-differences.ts";

/** More distant sources keep only their names and ids, which erasures and ACLs need. */
const SOURCES_WITH_OFFSETS_MAX = 16;

const UNKNOWN_SCHEMAS = differenceOf("schema-missing", {
  subject: SCHEMAS_TOPIC,
  message: `Schemas may be missing. They cannot be compared, because ${SCHEMAS_TOPIC} is damaged in the recovery point.`,
});

interface PlannedRestore {
  readonly current: MetadataImage;
  readonly saved: SavedPoint;
  /** The topic in the recovery point. */
  readonly topic: TopicImage;
  readonly choice: RestoreChoice;
  readonly order: RestoreOrder;
}

type NewTopic = Pick<
  TopicRestorePlan,
  "replicas" | "settings" | "suspended" | "differences" | "replacedId" | "undoPoint" | "schemas"
>;

/** Describes the topic that a restore creates, and how it differs from its source apart from the records. */
export async function planNewTopic(
  context: BucketReader & { readonly config: BrokerConfig },
  restore: PlannedRestore,
): Promise<NewTopic> {
  const { config } = context;
  const { current, saved, topic, choice, order } = restore;
  const { target } = choice;
  const partitions = saved.partitions(topic);
  const own = wantedSettings(saved.image, topic);
  const { settings, suspended } = restoredSettings(config, own, wasCompacted(partitions));
  const endOffsets = partitions.map(({ endOffset }) => endOffset);
  const sources = restoredSources(saved.image, topic, endOffsets);
  const names = [topic.name, ...sources.slice(1).map(({ name }) => name)] as const;
  const readers = decideReaders({
    saved: saved.image,
    current,
    sources: names,
    target,
    hasAuthorizer: config.get("authorizer.class.name") !== "",
    isOpenByDefault: authorizerSettingsOf(config)?.allowEveryoneIfNoAclFound === true,
  });
  const { replicas, differences } = planReplicas(restore);
  const replaced = replacedTopic(current, choice);
  const schemas = await unlessLost(readSavedSchemas(context, saved, names));
  const requested = new Map([
    ...settings,
    ...sourceNotes(sources),
    ...aclSettings(readers.added),
    [CLEANUP_NOTE, formatSuspended(suspended)],
    [RESTORE_SETTING, formatRestoreOrder(order)],
  ]);
  return {
    replicas,
    settings: Array.from(requested, ([name, value]) => ({ name, value })),
    suspended: suspended.flatMap(({ name, value, wanted }) =>
      value === wanted ? [] : { name, value: wanted },
    ),
    replacedId: replaced?.id ?? ZERO_UUID,
    undoPoint: undoPointOf(current, target),
    schemas: schemas ?? [],
    differences: [
      ...(replaced === undefined
        ? []
        : replacementDifferences(current, replaced, partitions.length)),
      ...differences,
      ...readers.differences,
      ...(schemas === undefined ? [UNKNOWN_SCHEMAS] : []),
      ...settingDifferences({
        broker: config,
        saved: own,
        savedDefaults: saved.point.logDefaults,
        replaced: replaced && wantedSettings(current, replaced),
      }),
      differenceOf("cleanup-suspended", {
        subject: target,
        message: `No record of ${target} expires or is compacted until you run "${resumeCleanupCommand(target)}".`,
      }),
    ],
  };
}

function planReplicas({
  current,
  topic,
}: PlannedRestore): Pick<NewTopic, "replicas" | "differences"> {
  const saved = largest(
    topic.partitions.map(
      ({ replicas, removingReplicas }) => replicas.length - removingReplicas.length,
    ),
    1,
  );
  const { size } = current.brokers;
  if (saved <= size) return { replicas: saved, differences: [] };
  const message = `The topic had ${saved} replicas, but the cluster has only ${countText(size, "broker")}.`;
  return {
    replicas: size,
    differences: [differenceOf("setting-changed", { subject: "replicas", message })],
  };
}

/** Returns `undefined` for points of older versions, which do not store the effective cleanup policy. */
function wasCompacted(partitions: readonly PartitionBackup[]): boolean | undefined {
  const known = partitions.find(({ cleanup }) => cleanup.expiryOffset >= 0);
  return known && known.cleanup.compactionLagMs >= 0;
}

/** The sources of a topic that is restored from `topic` in the metadata `saved`, up to these offsets. */
function restoredSources(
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
