import { listTopics, type TopicDescription } from "../../../client/admin/describe-topics.ts";
import { replicaSizes } from "../../../client/admin/log-dirs.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { topicList } from "../../specs/topic.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import {
  isForPeople,
  outputFormat,
  printItems,
  type Listing,
  type OutputFormat,
} from "../../output/listing.ts";
import { isCsvFormat } from "../../parsing/choices.ts";
import { bytesText, countText } from "../../../core/quantity-text.ts";
import { matching, noMatch, wholeName } from "../../parsing/name-patterns.ts";
import { optionalResponse } from "../../terminal/problem.ts";
import type { TopicRow } from "../../shapes/topic.ts";
import { write, type Terminal } from "../../terminal/terminal.ts";
import { isInternalTopic } from "../../../client/admin/names/internal-topics.ts";
import {
  findTopicOwners,
  type TopicOwners,
} from "../../../client/admin/stream-programs/topic-owners.ts";
import {
  withTargets,
  type TargetedTopic,
} from "../../../client/admin/placement/target-replicas.ts";
import {
  describeTopicDamage,
  type TopicDamage,
} from "../../../client/admin/health/topic-damage.ts";

/** `moldau topic list`. */
export function run(
  terminal: Terminal,
  patterns: readonly string[],
  options: Options<typeof topicList>,
): Promise<ExitCode> {
  const sort = options.sort ?? "name";
  return withCluster(terminal, options, async (cluster) => {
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
    await printItems(terminal, options, topicListing(rows, patterns));
    for (const line of listDamageNotes(rows, outputFormat(terminal, options)))
      await write(terminal.stderr, `${line}\n`);
    return ExitCode.ok;
  });
}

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

function topicListing(items: readonly TopicRow[], patterns: readonly string[]): Listing<TopicRow> {
  return {
    items,
    id: ({ topic }) => topic,
    patterns,
    empty:
      patterns.length > 0
        ? noMatch("topic", patterns)
        : "There are no topics yet. Create one with: moldau topic create orders",
    columns: [
      { title: "topic", of: ({ topic }) => topic, shrinks: true },
      { title: "partitions", of: ({ partitions }) => partitions, right: true },
      { title: "replicas", of: ({ replicas }) => replicas, right: true },
      {
        title: "size",
        field: "sizeBytes",
        of: ({ sizeBytes }) => sizeBytes,
        text: ({ sizeBytes }) => (sizeBytes === null ? "unknown" : bytesText(sizeBytes)),
        right: true,
      },
      {
        title: "health",
        of: () => null,
        text: healthText,
        color: (row) =>
          row.leaderless > 0 || isDamaged(row)
            ? "red"
            : row.underReplicated > 0
              ? "yellow"
              : "green",
        peopleOnly: true,
      },
      { title: "internal", of: ({ internal }) => internal, wide: true },
      { title: "id", field: "topicId", of: ({ topicId }) => topicId, wide: true },
      {
        title: "underReplicated",
        of: ({ underReplicated }) => underReplicated,
        programsOnly: true,
      },
      { title: "leaderless", of: ({ leaderless }) => leaderless, programsOnly: true },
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
