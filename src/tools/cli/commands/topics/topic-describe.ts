import {
  ConfigResourceType,
  type ConfigEntry,
} from "../../../../libraries/client/calls/config-values.ts";
import { describeConfigs } from "../../../../libraries/client/calls/configs.ts";
import {
  describeTopics,
  type TopicDescription,
} from "../../../../libraries/client/calls/describe-topics.ts";
import { describeTopicDamage, type TopicDamage } from "../../../admin/health/topic-damage.ts";
import { replicaSizes } from "../../../../libraries/client/calls/log-dirs.ts";
import { listLogBounds } from "../../../../libraries/client/calls/log-positions.ts";
import { isInternalTopic } from "../../../admin/names/internal-topics.ts";
import { valueOf } from "../../../../libraries/client/calls/outcome.ts";
import { withTargets } from "../../../../libraries/client/calls/target-replicas.ts";
import { topicOwners } from "../../../admin/stream-programs/topic-owners.ts";
import { describeTiering, type PartitionTiering } from "../../../admin/tiered-offsets.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { bytesText, countText } from "../../../../common/core/quantity-text.ts";
import { printItems, sizeColumn } from "../../output/listing.ts";
import { nestedListing } from "../../output/nested-listing.ts";
import { field, nullable, optional, shape, type ItemOf } from "../../output/shape.ts";
import { columnName, columnValue, renderTable, type Column } from "../../output/table.ts";
import { isCsvFormat } from "../../parsing/choices.ts";
import { sourceText } from "../../resources/configs.ts";
import { missingTopic, topicNames } from "../../resources/topics.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { optionalResponse } from "../../terminal/problem.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";
import { queryCommand } from "../query-command.ts";
import { internal, regex, topicsArgument } from "./topic-options.ts";

const partitionFields = {
  partition: field.integer("number of the partition"),
  leader: nullable(field.integer("broker id of the leader; null without one")),
  leaderEpoch: nullable(field.integer("epoch of the leader")),
  replicas: field.list(field.integer(""), "broker ids, preferred leader first"),
  isr: field.list(field.integer(""), "broker ids of in-sync replicas"),
  offlineReplicas: field.list(field.integer(""), "broker ids of offline replicas"),
  eligibleLeaderReplicas: nullable(
    field.list(field.integer(""), "eligible leader replicas (KIP-966)"),
  ),
  lastKnownElr: nullable(field.list(field.integer(""), "last known eligible leader replicas")),
  firstOffset: nullable(field.integer("offset of the first record")),
  endOffset: nullable(field.integer("offset of the next record")),
  sizeBytes: nullable(field.integer("size of the leader's log")),
  damagedReplicas: nullable(
    field.list(field.integer(""), "broker ids of damaged replicas; null if unknown"),
  ),
  localStartOffset: optional(
    nullable(field.integer("if tiered: first offset on the leader's disk")),
  ),
  lastTieredOffset: optional(nullable(field.integer("if tiered: last offset in the bucket"))),
  localRecords: optional(nullable(field.integer("if tiered: offsets on the leader's disk"))),
  tieredRecords: optional(nullable(field.integer("if tiered: offsets in the bucket"))),
  pendingRecords: optional(nullable(field.integer("if tiered: offsets that are not uploaded yet"))),
};

const topicDescriptionShape = shape("TopicDescription", "one topic in detail", {
  topic: field.text("name of the topic"),
  topicId: nullable(field.text("22 characters")),
  internal: field.boolean("whether it is an internal topic"),
  partitions: field.rows("partitions in order", partitionFields),
  configs: field.map(
    field.object({
      value: nullable(field.text("null if it is secret")),
      source: field.text("where it is set: topic, broker, …"),
    }),
    "changed settings; empty with configsError",
  ),
  configsError: nullable(field.text("why the settings are unknown")),
});

type TopicDescriptionItem = ItemOf<typeof topicDescriptionShape>;
type PartitionRow = TopicDescriptionItem["partitions"][number];

export const topicDescribe = queryCommand({
  name: "topic describe",
  about: "Show partitions, replicas, offsets, sizes and settings of topics",
  args: [topicsArgument],
  options: { regex, internal },
  examples: [
    ["moldau topic describe orders", "partitions and changed settings"],
    ["moldau topic describe -r 'orders.*' -o csv", "one row per partition"],
  ],
  shape: topicDescriptionShape,
  async run({ terminal, args, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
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
  },
});

/** One row per partition. */
function csvListing(items: readonly TopicDescriptionItem[]) {
  const listing = nestedListing({
    items,
    rowsOf: ({ partitions }) => partitions,
    name: { title: "topic", of: ({ topic }) => topic },
    columns: partitionColumns,
    facts: [{ field: "topicId" }, { field: "internal" }, { field: "configsError" }],
  });
  if (!items.some(isTiered)) return listing;
  // These come last, so that the other columns have the same places for all topics.
  const more = tieringColumns.map((column) => ({
    title: columnName(column),
    of: ({ row }: { readonly row: PartitionRow }) => columnValue(column, row),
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

const numberColumn: Column<PartitionRow> = { field: "partition", right: true };

const partitionColumns: readonly Column<PartitionRow>[] = [
  numberColumn,
  {
    field: "leader",
    text: ({ leader }) => leader ?? "none",
    color: ({ leader }) => (leader === null ? "red" : undefined),
    right: true,
  },
  { field: "leaderEpoch", title: "epoch", right: true, wide: true },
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
  { field: "firstOffset", title: "first", right: true },
  { field: "endOffset", title: "end", right: true },
  sizeColumn,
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
        { field: "setting" },
        { field: "value" },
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
