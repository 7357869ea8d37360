import {
  listTopics,
  type TopicDescription,
} from "../../../../libraries/client/calls/describe-topics.ts";
import { describeTopicDamage, type TopicDamage } from "../../../admin/health/topic-damage.ts";
import { replicaSizes } from "../../../../libraries/client/calls/log-dirs.ts";
import { isInternalTopic } from "../../../admin/names/internal-topics.ts";
import {
  withTargets,
  type TargetedTopic,
} from "../../../../libraries/client/calls/target-replicas.ts";
import { findTopicOwners, type TopicOwners } from "../../../admin/stream-programs/topic-owners.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { bytesText, countText } from "../../../../common/core/quantity-text.ts";
import { choice, flag } from "../../command-line/option.ts";
import {
  isForPeople,
  outputFormat,
  printItems,
  type Listing,
  type OutputFormat,
} from "../../output/listing.ts";
import { field, nullable, shape, type ItemOf } from "../../output/shape.ts";
import { isCsvFormat } from "../../parsing/choices.ts";
import { matching, noMatch, wholeName } from "../../parsing/name-patterns.ts";
import { noneVisibleText } from "../../resources/acls.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { optionalResponse } from "../../terminal/problem.ts";
import { write } from "../../terminal/terminal.ts";
import { queryCommand } from "../query-command.ts";
import { patternsArgument } from "../../command-line/command.ts";

const topicShape = shape("Topic", "one topic of moldau topic list", {
  topic: field.text("name of the topic"),
  topicId: nullable(field.text("22 characters; null from old brokers")),
  partitions: field.integer("number of partitions"),
  replicas: field.integer("replicas per partition"),
  internal: field.boolean("whether it is an internal topic"),
  sizeBytes: nullable(field.integer("size of all replicas; null if unknown")),
  underReplicated: field.integer("partitions with replicas out of sync"),
  leaderless: field.integer("partitions without a leader"),
  damagedPartitions: nullable(
    field.list(field.integer(""), "partitions with a damaged replica; null if unknown"),
  ),
});

type TopicRow = ItemOf<typeof topicShape>;

export const topicList = queryCommand({
  name: "topic list",
  about: "List the topics, with partitions, replicas and size",
  args: [patternsArgument("[pattern...]", "topics")],
  options: {
    internal: flag({ about: "include internal topics" }),
    unhealthy: flag({ about: "only topics with damaged, leaderless or out-of-sync partitions" }),
    sort: choice({
      takes: "column",
      of: ["name", "size", "partitions"],
      about: "name (default), size or partitions",
    }),
  },
  examples: [
    ["moldau topic list", "all topics except internal ones"],
    ["moldau topic list 'orders.*' -o wide", "topics by prefix, with ids"],
    ["moldau topic list --sort size -o json", "the largest first, for programs"],
  ],
  shape: topicShape,
  async run({ terminal, args: patterns, options, connect }): Promise<ExitCode> {
    const sort = options.sort ?? "name";
    const cluster = await connect();
    // The names of most internal topics begin with an underscore, so such a pattern asks for them.
    const asked = patterns.filter((pattern) => pattern.startsWith("_")).map(wholeName);
    const needsSizes = outputFormat(terminal, options) !== "id" || sort === "size";
    const [topics, sizes] = await Promise.all([
      listTopics(cluster, { includeInternal: true }).then((listed) => withTargets(cluster, listed)),
      needsSizes ? topicSizes(cluster) : undefined,
    ]);
    const owners = await findTopicOwners(cluster, { all: topics.map(({ name }) => name) });
    const isShown = (topic: TopicDescription): boolean =>
      options.internal ||
      !isInternalTopic(topic, owners.get(topic.name)) ||
      patterns.includes(topic.name) ||
      asked.some((pattern) => pattern.test(topic.name));
    const shown = matching(topics.filter(isShown), patterns, ({ name }) => name);
    const needsDamage = outputFormat(terminal, options) !== "id" || options.unhealthy;
    const damage = await describeTopicDamage(cluster, needsDamage ? shown : []);
    const rows = shown
      .map((topic) => rowOf(topic, sizes, owners, damage))
      .filter(
        (row) => !options.unhealthy || row.underReplicated + row.leaderless > 0 || isDamaged(row),
      )
      .sort(orders[sort]);
    let empty = noMatch("topic", patterns);
    if (options.unhealthy && shown.length > 0) empty = "No topic is unhealthy.";
    else if (patterns.length === 0 && rows.length === 0)
      empty = `${await noneVisibleText(cluster, "topic")} Create one with: moldau topic create orders`;
    await printItems(terminal, options, topicListing(rows, patterns, empty));
    for (const line of listDamageNotes(rows, outputFormat(terminal, options)))
      await write(terminal.stderr, `${line}\n`);
    return ExitCode.ok;
  },
});

/** These lines go to stderr, because scripts rely on the columns of CSV and on the word `ok` in the table. */
function listDamageNotes(rows: readonly TopicRow[], format: OutputFormat): string[] {
  if (isCsvFormat(format))
    return rows
      .filter(isDamaged)
      .map(({ topic }) => `warning: Topic ${topic} is damaged. Run \`moldau cluster health\`.`);
  const unknown = rows.filter(({ damagedPartitions }) => damagedPartitions === null).length;
  return unknown > 0 && isForPeople(format)
    ? [
        `Damage to files is unknown for ${countText(unknown, "topic")}, because a broker does not report it to this client.`,
      ]
    : [];
}

const orders: Readonly<Record<string, (a: TopicRow, b: TopicRow) => number>> = {
  name: (a, b) => (a.topic < b.topic ? -1 : 1),
  size: (a, b) => (b.sizeBytes ?? 0) - (a.sizeBytes ?? 0),
  partitions: (a, b) => b.partitions - a.partitions,
};

function rowOf(
  topic: TargetedTopic,
  sizes: ReadonlyMap<string, number> | undefined,
  owners: TopicOwners,
  damage: TopicDamage,
): TopicRow {
  const { name, topicId, partitions, replicationFactor } = topic;
  return {
    topic: name,
    topicId,
    partitions: partitions.length,
    replicas: replicationFactor,
    internal: isInternalTopic(topic, owners.get(name)),
    sizeBytes: sizes?.get(name) ?? null,
    underReplicated: partitions.filter(({ isUnderReplicated }) => isUnderReplicated).length,
    leaderless: partitions.filter(({ leader }) => leader === null).length,
    damagedPartitions: damage.partitionsIn(topic),
  };
}

/** Sizes by topic; undefined if the broker does not report them. */
export async function topicSizes(cluster: Cluster): Promise<Map<string, number> | undefined> {
  const replicas = await optionalResponse(replicaSizes(cluster));
  if (replicas === undefined) return undefined;
  const sizes = new Map<string, number>();
  for (const { topic, sizeBytes } of replicas) {
    sizes.set(topic, (sizes.get(topic) ?? 0) + sizeBytes);
  }
  return sizes;
}

function topicListing(
  items: readonly TopicRow[],
  patterns: readonly string[],
  empty: string,
): Listing<TopicRow> {
  return {
    items,
    id: ({ topic }) => topic,
    patterns,
    empty,
    columns: [
      { field: "topic", shrinks: true },
      { field: "partitions", right: true },
      { field: "replicas", right: true },
      {
        field: "sizeBytes",
        title: "size",
        text: ({ sizeBytes }) => (sizeBytes === null ? "unknown" : bytesText(sizeBytes)),
        right: true,
      },
      {
        title: "health",
        of: healthText,
        color: (row) =>
          row.leaderless > 0 || isDamaged(row)
            ? "red"
            : row.underReplicated > 0
              ? "yellow"
              : "green",
        peopleOnly: true,
      },
      { field: "internal", wide: true },
      { field: "topicId", title: "id", wide: true },
      { field: "underReplicated", programsOnly: true },
      { field: "leaderless", programsOnly: true },
    ],
  };
}

function isDamaged({ damagedPartitions }: TopicRow): boolean {
  return damagedPartitions !== null && damagedPartitions.length > 0;
}

function healthText(row: TopicRow): string {
  const { leaderless, underReplicated } = row;
  const damaged = row.damagedPartitions?.length ?? 0;
  const faults = damaged > 0 ? [`${damaged} damaged`] : [];
  if (leaderless > 0) faults.push(`${leaderless} without a leader`);
  else if (underReplicated > 0) faults.push(`${underReplicated} out of sync`);
  return faults.join(", ") || "ok";
}
