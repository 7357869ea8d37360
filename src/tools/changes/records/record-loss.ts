/** Says how many records a change removes, and how many of them each group has not processed. */
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { commandFor } from "../../../common/core/shell-word.ts";
import { type TopicRanges, knownCount } from "./offset-ranges.ts";
import { type Reader, type Readers, findReaders } from "./readers.ts";
import { programNames } from "../groups/offset-warnings.ts";
import { nameList } from "../risks/name-list.ts";
import { readLogs, recordsBetween, type LogLookup } from "../groups/record-tally.ts";
import { UNCOUNTED, type Count } from "../../../common/core/counts/record-counts.ts";

/** If more topics than this have no waiting group, they share one sentence. */
const SINGLE_TOPICS_MAX = 10;
const GROUPS_PER_TOPIC_MAX = 10;

/** Even a complete count is an upper bound, because an accepted loss leaves offsets without records. */
const AMOUNTS = {
  deletion: (records: string): string => `up to ${records}`,
  damage: (records: string): string => `up to ${records}`,
  size: (records: string): string => `about ${records}, estimated from their size`,
  compaction: (records: string): string => `the older values of each key among up to ${records}`,
};

export interface RecordLoss extends TopicRanges {
  /** Default: `deletion`. */
  readonly cause?: keyof typeof AMOUNTS;
}

export interface LossCounts {
  readonly warnings: string[];
  readonly losingTopics: string[];
  /** Names the groups that stop at the new starts of the logs, if the topics remain. */
  readonly stopWarnings: string[];
  /** The records that a topic loses, or `undefined` if their number is unknown. */
  readonly recordsOf: (topic: string) => number | undefined;
  /** Whether a figure may include offsets that hold no record. */
  readonly isUpperBound: boolean;
}

interface CountedLoss extends RecordLoss {
  readonly records: number;
  /** The lost records that each group has not processed. */
  readonly unprocessed: readonly (Reader & Count)[];
}

/** One warning for each loss, with the figures behind them. The groups are read once for all topics, and only if a record is lost. */
export async function countLosses(
  cluster: Cluster,
  losses: readonly RecordLoss[],
  knownReaders?: Readers,
): Promise<LossCounts> {
  const real = losses
    .filter((loss) => knownCount(loss) !== 0)
    .sort((a, b) => Number(a.topic > b.topic) - Number(a.topic < b.topic));
  const none = { warnings: [], losingTopics: [], stopWarnings: [], isUpperBound: false };
  if (real.length === 0) return { ...none, recordsOf: () => 0 };
  const topics = real.map(({ topic }) => topic);
  const readable = real.flatMap(({ cause, ranges }) => (cause === "damage" ? [] : ranges));
  const [readers, logOf] = await Promise.all([
    knownReaders ?? findReaders(cluster, topics),
    readLogs(cluster, readable),
  ]);
  const counted = real.map((loss) => ({
    ...loss,
    ...countLost(loss, logOf),
    unprocessed: readers
      .of(loss.topic)
      .map((reader) => ({ ...reader, ...countLost(loss, logOf, reader) })),
  }));
  const warnings = describeLosses(counted);
  const unknown = "It is unknown whether all groups have processed these records, because";
  if (!readers.mayListAll)
    warnings.push(`${unknown} listing all groups needs the permission Describe on the cluster.`);
  else if (!readers.isComplete) warnings.push(`${unknown} some groups could not be read.`);
  const byTopic = new Map(counted.map((loss) => [loss.topic, loss]));
  return {
    warnings,
    losingTopics: counted.flatMap((one) => (one.records > 0 || !one.isComplete ? one.topic : [])),
    stopWarnings: await describeStops(cluster, counted),
    recordsOf(topic) {
      const { isComplete = true, records = 0 } = byTopic.get(topic) ?? {};
      return isComplete ? records : undefined;
    },
    isUpperBound: counted.some(({ isUpperBound }) => isUpperBound),
  };
}

/** Counts all lost records, or those that a group has not processed. Without an offset in a partition, it has processed nothing there. */
function countLost({ ranges }: RecordLoss, logOf: LogLookup, reader?: Reader): Count {
  const sum = { records: 0, isUpperBound: reader?.isShareGroup === true };
  for (const range of ranges) {
    const from = Math.max(range.first, reader?.offsets.get(range.partition) ?? 0);
    const log = logOf(range) ?? {
      startOffset: range.first,
      endOffset: range.end,
      counts: UNCOUNTED,
    };
    const { records, isUpperBound } = recordsBetween(log, from, range.end);
    sum.records += records;
    sum.isUpperBound ||= isUpperBound;
  }
  return sum;
}

function describeLosses(losses: readonly CountedLoss[]): string[] {
  const plain = losses.filter(
    ({ isComplete, cause, unprocessed }) =>
      isComplete &&
      cause === undefined &&
      unprocessed.every(({ records, ownsDeadLetters }) => records === 0 && !ownsDeadLetters),
  );
  if (plain.length <= SINGLE_TOPICS_MAX) return losses.map(describeLoss);
  const total = plain.reduce((sum, { records }) => sum + records, 0);
  const summed = new Set(plain);
  return [
    `The topics ${nameList(plain.map(({ topic }) => topic))} lose up to ${countText(total, "record")}.`,
    ...losses.filter((loss) => !summed.has(loss)).map(describeLoss),
  ];
}

function describeLoss(loss: CountedLoss): string {
  const { topic, unprocessed, isComplete, cause = "deletion" } = loss;
  const owners = unprocessed.filter(({ ownsDeadLetters }) => ownsDeadLetters);
  const others = unprocessed.filter(({ ownsDeadLetters }) => !ownsDeadLetters);
  const amount = isComplete
    ? AMOUNTS[cause](countText(loss.records, "record"))
    : "an unknown number of records";
  const behind = others.filter(({ records }) => records > 0).sort((a, b) => b.records - a.records);
  const more = behind.splice(GROUPS_PER_TOPIC_MAX);
  const caughtUp = others.filter(({ records }) => records === 0);
  const ofThem = isComplete ? "of them" : "of those that can be counted";
  const sentences = [
    `The topic ${topic} loses ${amount}.`,
    ...behind.map(
      ({ group, records, isUpperBound }) =>
        `The group ${group} has not processed ${isUpperBound ? "up to " : ""}${records} ${ofThem}.`,
    ),
  ];
  if (more[0] !== undefined)
    sentences.push(`The ${groupsHave(more)} not processed up to ${more[0].records} ${ofThem}.`);
  if (caughtUp.length > 0)
    sentences.push(
      isComplete
        ? `The ${groupsHave(caughtUp)} passed all of them.`
        : `It is unknown whether the ${groupsHave(caughtUp)} processed them.`,
    );
  if (owners.length > 0)
    sentences.push(
      `The ${groupsHave(owners)} dead letters in this topic, and a lost letter cannot be run again.`,
    );
  return sentences.join(" ");
}

async function describeStops(cluster: Cluster, losses: readonly CountedLoss[]): Promise<string[]> {
  const stopped = losses.flatMap(({ ranges, unprocessed }) =>
    unprocessed.filter(
      ({ ownsDeadLetters, offsets }) =>
        !ownsDeadLetters &&
        ranges.some(
          ({ partition, first, end }) => Math.max(first, offsets.get(partition) ?? end) < end,
        ),
    ),
  );
  const groups = [...new Set(stopped.map(({ group }) => group))];
  if (groups.length === 0) return [];
  const programs = await programNames(cluster);
  return Array.from(
    Map.groupBy(groups, (group) => programs.has(group)),
    ([isProgram, names]) => {
      const [subject, name] = names.length === 1 ? ["group", names[0]!] : ["groups", "GROUP"];
      const remedy = isProgram
        ? "A stream program continues if you start it once with acceptOffsets: true."
        : `To continue, run: ${commandFor("group reset", name, ["--shift 0"])}`;
      return `This stops the ${subject} ${nameList(names)}, because Moldau's consumers do not skip lost records by default. ${remedy}`;
    },
  );
}

function groupsHave(groups: readonly Reader[]): string {
  const list = nameList(groups.map(({ group }) => group));
  return groups.length === 1 ? `group ${list} has` : `groups ${list} have`;
}
