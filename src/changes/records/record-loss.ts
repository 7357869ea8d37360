/** Says how many records a change removes, and how many of them each group has not processed. */
import type { Cluster } from "../../client/cluster/cluster.ts";
import { countText } from "../../core/quantity-text.ts";
import { type TopicRanges, countOffsets, knownCount } from "./offset-ranges.ts";
import { type Reader, type Readers, findReaders } from "./readers.ts";
import { nameList, sentenceAbout } from "../risks/name-list.ts";

/** If more topics than this have no waiting group, they share one sentence. */
const SINGLE_TOPICS_MAX = 10;
const GROUPS_PER_TOPIC_MAX = 10;

const AMOUNTS = {
  deletion: (records: string): string => `up to ${records}, counted by offsets`,
  size: (records: string): string => `about ${records}, estimated from their size`,
  compaction: (records: string): string => `the older values of each key among up to ${records}`,
};

export interface RecordLoss extends TopicRanges {
  /** Default: `deletion`. */
  readonly cause?: keyof typeof AMOUNTS;
}

/** One warning for each loss. The groups are read once for all topics, and only if a record is lost. */
export async function recordLossWarnings(
  cluster: Cluster,
  losses: Iterable<RecordLoss>,
): Promise<string[]> {
  const real = [...losses].filter((loss) => knownCount(loss) !== 0);
  return describeLosses(
    real,
    await findReaders(
      cluster,
      real.map(({ topic }) => topic),
    ),
  );
}

export function describeLosses(losses: readonly RecordLoss[], readers: Readers): string[] {
  const real = losses
    .filter((loss) => knownCount(loss) !== 0)
    .sort((a, b) => Number(a.topic > b.topic) - Number(a.topic < b.topic));
  if (real.length === 0) return [];
  const plain = real.filter(
    (loss) =>
      loss.isComplete &&
      loss.cause === undefined &&
      readers
        .of(loss.topic)
        .every((reader) => !reader.ownsDeadLetters && countUnprocessed(loss, reader) === 0),
  );
  const summed = new Set(plain.length > SINGLE_TOPICS_MAX ? plain : []);
  const sum = countText(countOffsets([...summed].flatMap(({ ranges }) => ranges)), "record");
  const warnings = [
    ...sentenceAbout(
      [...summed].map(({ topic }) => topic),
      (list) => `The topics ${list} lose ${AMOUNTS.deletion(sum)}.`,
    ),
    ...real
      .filter((loss) => !summed.has(loss))
      .map((loss) => describeLoss(loss, readers.of(loss.topic))),
  ];
  const unknown = "It is unknown whether all groups have processed these records, because";
  if (!readers.mayListAll)
    warnings.push(`${unknown} listing all groups needs the permission Describe on the cluster.`);
  else if (!readers.isComplete) warnings.push(`${unknown} some groups could not be read.`);
  return warnings;
}

function describeLoss(loss: RecordLoss, readers: readonly Reader[]): string {
  const { topic, ranges, isComplete, cause = "deletion" } = loss;
  const owners = readers.filter(({ ownsDeadLetters }) => ownsDeadLetters);
  const others = readers.filter(({ ownsDeadLetters }) => !ownsDeadLetters);
  const amount = isComplete
    ? AMOUNTS[cause](countText(countOffsets(ranges), "record"))
    : "an unknown number of records";
  const counts = others.map((reader) => ({
    group: reader.group,
    count: countUnprocessed(loss, reader),
  }));
  const behind = counts.filter(({ count }) => count > 0).sort((a, b) => b.count - a.count);
  const more = behind.splice(GROUPS_PER_TOPIC_MAX);
  const level = counts.filter(({ count }) => count === 0);
  const sentences = [
    `The topic ${topic} loses ${amount}.`,
    ...behind.map(
      ({ group, count }) =>
        `The group ${group} has not processed ${count}${isComplete ? "" : " or more"} of them.`,
    ),
  ];
  if (more[0] !== undefined)
    sentences.push(`The ${groupsHave(more)} not processed up to ${more[0].count} of them.`);
  if (level.length > 0)
    sentences.push(
      isComplete
        ? `The ${groupsHave(level)} processed all of them.`
        : `It is unknown whether the ${groupsHave(level)} processed them.`,
    );
  if (owners.length > 0)
    sentences.push(
      `The ${groupsHave(owners)} dead letters in this topic, and a lost letter cannot be run again.`,
    );
  return sentences.join(" ");
}

/** Without an offset in a partition, the group has processed nothing there. */
function countUnprocessed({ ranges }: RecordLoss, { offsets }: Reader): number {
  return countOffsets(
    ranges.map(({ partition, first, end }) => ({
      first: Math.max(first, offsets.get(partition) ?? 0),
      end,
    })),
  );
}

function groupsHave(groups: readonly { readonly group: string }[]): string {
  const list = nameList(groups.map(({ group }) => group));
  return groups.length === 1 ? `group ${list} has` : `groups ${list} have`;
}
