import { describeConfigs } from "../../../client/admin/configs.ts";
import { ConfigResourceType, type ConfigEntry } from "../../../client/admin/config-values.ts";
import { describeTopics, type TopicDescription } from "../../../client/admin/describe-topics.ts";
import { replicaSizes } from "../../../client/admin/log-dirs.ts";
import { listLogBounds } from "../../../client/admin/log-positions.ts";
import { valueOf } from "../../../client/admin/outcome.ts";
import { describeTiering, type PartitionTiering } from "../../../client/admin/tiered-offsets.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { topicDescribe } from "../../specs/topic.ts";
import { sourceText } from "../../resources/configs.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { printItems } from "../../output/listing.ts";
import { bytesText, countText } from "../../../core/quantity-text.ts";
import { optionalResponse } from "../../terminal/problem.ts";
import type { PartitionRow, TopicDescriptionItem } from "../../shapes/topic.ts";
import { nestedListing } from "../../output/nested-listing.ts";
import { type Column, renderTable } from "../../output/table.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";
import { missingTopic, topicNames } from "../../resources/topics.ts";
import { isInternalTopic } from "../../../client/admin/names/internal-topics.ts";
import { topicOwners } from "../../../client/admin/stream-programs/topic-owners.ts";
import { isCsvFormat } from "../../parsing/choices.ts";
import { withTargets } from "../../../client/admin/placement/target-replicas.ts";
import {
  describeTopicDamage,
  type TopicDamage,
} from "../../../client/admin/health/topic-damage.ts";

/** `moldau topic describe`. */
export function run(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof topicDescribe>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const names = await topicNames(cluster, args, options);
    const items: TopicDescriptionItem[] = [];
    const topics = await describeTopics(cluster, names);
    const owners = await topicOwners(cluster, names);
    const damage = await describeTopicDamage(
      cluster,
      topics.flatMap(({ value }) => value ?? []),
    );
    for (const outcome of topics) {
      if (outcome.error?.code === "UNKNOWN_TOPIC_OR_PARTITION") {
        throw await missingTopic(cluster, outcome.name);
      }
      items.push(await itemOf(cluster, valueOf(outcome), owners.get(outcome.name), damage));
    }
    for (const { topic } of items.filter(isDamaged)) await warnOfDamage(terminal, topic, damage);
    if (isCsvFormat(options.output)) {
      await printItems(terminal, options, csvListing(items));
      return ExitCode.ok;
    }
    const targeted = await withTargets(
      cluster,
      topics.map((outcome) => valueOf(outcome)),
    );
    const listing = {
      items,
      id: ({ topic }: TopicDescriptionItem) => topic,
      empty: "",
      columns: [],
    };
    await printItems(terminal, options, listing, (wide) =>
      items
        .map((item, index) =>
          inWords(terminal, item, targeted[index]?.replicationFactor ?? 0, wide),
        )
        .join("\n"),
    );
    return ExitCode.ok;
  });
}

/** One row per partition. */
function csvListing(items: readonly TopicDescriptionItem[]) {
  const listing = nestedListing({
    items,
    rowsOf: ({ partitions }) => partitions,
    name: { title: "topic", of: ({ topic }) => topic },
    columns: partitionColumns,
    facts: [
      { title: "topicId", of: ({ topicId }) => topicId },
      { title: "internal", of: ({ internal }) => internal },
      { title: "configsError", of: ({ configsError }) => configsError },
    ],
  });
  if (!items.some(isTiered)) return listing;
  // These come last, so that the other columns have the same places for all topics.
  const more = tieringColumns.map(({ title, field = title, of }) => ({
    title: field,
    of: ({ row }: { readonly row: PartitionRow }) => of(row),
  }));
  return { ...listing, columns: [...listing.columns, ...more] };
}

function isDamaged({ partitions }: TopicDescriptionItem): boolean {
  return partitions.some(
    ({ damagedReplicas }) => damagedReplicas !== null && damagedReplicas.length > 0,
  );
}

async function warnOfDamage(terminal: Terminal, topic: string, damage: TopicDamage): Promise<void> {
  const lines = damage
    .problemsOf(topic)
    .map(({ title, why, remedy }) => `${title}. ${why} ${remedy}`);
  if (lines.length === 0) lines.push(`Topic ${topic} is damaged. Run \`moldau cluster health\`.`);
  for (const line of lines) await write(terminal.stderr, `warning: ${line}\n`);
}

function isTiered({ partitions }: TopicDescriptionItem): boolean {
  return partitions.some(({ localStartOffset }) => localStartOffset !== undefined);
}

async function itemOf(
  cluster: Cluster,
  topic: TopicDescription,
  program: string | undefined,
  damage: TopicDamage,
): Promise<TopicDescriptionItem> {
  const { name, topicId } = topic;
  const led = topic.partitions
    .filter(({ leader }) => leader !== null)
    .map(({ partition }) => ({ topic: name, partition }));
  const [bounds, sizes, configs] = await Promise.all([
    listLogBounds(cluster, led),
    optionalResponse(replicaSizes(cluster, { partitions: led })),
    describeConfigs(cluster, [{ type: ConfigResourceType.topic, name }]),
  ]);
  const entries = configs.flatMap(({ value }): readonly ConfigEntry[] => value ?? []);
  const isEnabled = entries.some(
    (entry) => entry.name === "remote.storage.enable" && entry.value === "true",
  );
  const tiering = await describeTiering(cluster, topic, {
    isTiered: entries.length === 0 ? undefined : isEnabled,
  });
  const boundsOf = new Map(bounds.map(({ partition, value }) => [partition, value]));
  const partitions = topic.partitions.map((partition): PartitionRow => {
    const ofLeader = sizes?.find(
      (size) => size.partition === partition.partition && size.brokerId === partition.leader,
    );
    return {
      ...partition,
      firstOffset: boundsOf.get(partition.partition)?.first ?? null,
      endOffset: boundsOf.get(partition.partition)?.end ?? null,
      sizeBytes: ofLeader?.sizeBytes ?? null,
      damagedReplicas: damage.replicasOf(name, partition),
      ...tiering.get(partition.partition),
    };
  });
  const set = entries
    .filter(({ isDefault }) => !isDefault)
    .map(
      (entry) => [entry.name, { value: entry.value, source: sourceText(entry.source) }] as const,
    );
  return {
    topic: name,
    topicId,
    internal: isInternalTopic(topic, program),
    partitions,
    configs: Object.fromEntries(set),
    configsError: configs[0]?.error?.message ?? null,
  };
}

const numberColumn: Column<PartitionRow> = {
  title: "partition",
  of: ({ partition }) => partition,
  right: true,
};

const partitionColumns: readonly Column<PartitionRow>[] = [
  numberColumn,
  {
    title: "leader",
    of: ({ leader }) => leader,
    text: ({ leader }) => leader ?? "none",
    color: ({ leader }) => (leader === null ? "red" : undefined),
    right: true,
  },
  {
    title: "epoch",
    field: "leaderEpoch",
    of: ({ leaderEpoch }) => leaderEpoch,
    right: true,
    wide: true,
  },
  { title: "replicas", of: ({ replicas }) => replicas.join(",") },
  {
    title: "in sync",
    field: "isr",
    of: ({ isr }) => isr.join(","),
    color: ({ isr, replicas }) => (isr.length < replicas.length ? "yellow" : undefined),
  },
  {
    title: "offline",
    field: "offlineReplicas",
    of: ({ offlineReplicas }) => offlineReplicas.join(","),
    wide: true,
  },
  {
    title: "elr",
    field: "eligibleLeaderReplicas",
    of: (row) => row.eligibleLeaderReplicas?.join(","),
    wide: true,
  },
  { title: "first", field: "firstOffset", of: ({ firstOffset }) => firstOffset, right: true },
  { title: "end", field: "endOffset", of: ({ endOffset }) => endOffset, right: true },
  {
    title: "size",
    field: "sizeBytes",
    of: ({ sizeBytes }) => sizeBytes,
    text: ({ sizeBytes }) => (sizeBytes === null ? null : bytesText(sizeBytes)),
    right: true,
  },
];

const damageColumn: Column<PartitionRow> = {
  title: "damaged on",
  of: ({ damagedReplicas }) => damagedReplicas?.join(",") ?? "unknown",
  color: () => "red",
};

function tieringColumn(title: string, field: keyof PartitionTiering): Column<PartitionRow> {
  return {
    title,
    field,
    of: (row) => row[field],
    text: (row) => row[field] ?? "unknown",
    right: true,
  };
}

const tieringColumns: readonly Column<PartitionRow>[] = [
  tieringColumn("local start", "localStartOffset"),
  { ...tieringColumn("last tiered", "lastTieredOffset"), programsOnly: true },
  tieringColumn("local", "localRecords"),
  tieringColumn("in bucket", "tieredRecords"),
  tieringColumn("to upload", "pendingRecords"),
];

function inWords(
  terminal: Terminal,
  item: TopicDescriptionItem,
  replicas: number,
  wide: boolean,
): string {
  const { topic, topicId, partitions, configs, configsError } = item;
  const { bold, dim } = paintFor(terminal, terminal.stdout);
  const records = partitions.reduce(
    (sum, { firstOffset, endOffset }) => sum + (endOffset ?? 0) - (firstOffset ?? 0),
    0,
  );
  const bytes = partitions.reduce((sum, { sizeBytes }) => sum + (sizeBytes ?? 0), 0);
  const size = `${bytesText(bytes)}${isTiered(item) ? " on disk" : ""}`;
  const shape = [
    countText(partitions.length, "partition"),
    countText(replicas, "replica"),
    // Offsets are not an exact count: compaction and aborted transactions leave gaps.
    partitions.some(({ endOffset }) => endOffset === null)
      ? "records unknown"
      : `offsets for ${countText(records, "record")}`,
    partitions.some(({ sizeBytes }) => sizeBytes === null) ? "size unknown" : size,
  ].join(", ");
  const settings = Object.entries(configs).map(([setting, { value, source }]) => ({
    setting,
    value,
    source,
  }));
  const table = renderTable(
    terminal,
    {
      items: settings,
      columns: [
        { title: "setting", of: ({ setting }) => setting },
        { title: "value", of: ({ value }) => value },
        { title: "set by", of: ({ source }) => source },
      ],
    },
    wide,
  );
  const columns = isDamaged(item) ? [...partitionColumns, damageColumn] : partitionColumns;
  const withoutSettings =
    configsError === null
      ? "All settings have their defaults."
      : `Its settings are unknown: ${configsError}`;
  return [
    `${bold(topic)}  ${shape}  ${dim(topicId ?? "")}\n\n`,
    renderTable(terminal, { items: partitions, columns }, wide),
    "\n",
    isTiered(item)
      ? `${renderTable(terminal, { items: partitions, columns: [numberColumn, ...tieringColumns] }, wide)}\n`
      : "",
    settings.length === 0 ? dim(`${withoutSettings}\n`) : table,
  ].join("");
}
