/** Collects what has happened to a topic since the state that a restore returns. */
import { listTopics } from "../../../libraries/client/calls/describe-topics.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { ZERO_UUID } from "../../../common/core/uuid.ts";
import type { RestoreChoice, TopicRestorePlan } from "../../../common/protocol/topic-restore.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "../risks/optional-reads.ts";
import {
  consequencesOf,
  holdsState,
  reusedOffsets,
  uncounted,
  type Consequence,
  type LaterTopic,
} from "./consequences.ts";
import { readPresentTopic, readProgress } from "./present-topic.ts";
import { describeSavedTopic } from "./saved-records.ts";
import { sharedWithPresent, sharedWithSaved, type TopicVersion } from "./shared-offsets.ts";
import { readLogs } from "../groups/record-tally.ts";
import { largest, smallest } from "../../../common/core/lists.ts";

export interface LaterWork {
  readonly consequences: readonly Consequence[];
  /** Counts again in the point that has saved the replaced topic, because clients continue after the plan. */
  readonly recount: (undoPoint: string) => Promise<readonly Consequence[]>;
}

interface Restore {
  readonly cluster: Cluster;
  readonly plan: TopicRestorePlan;
  readonly restored: TopicVersion;
  readonly topic: Omit<LaterTopic, "logs" | "shared" | "progress" | "point">;
}

export async function findLaterWork(
  cluster: Cluster,
  choice: RestoreChoice,
  plan: TopicRestorePlan,
): Promise<LaterWork> {
  const { target: name } = choice;
  const restored = plan.source;
  const names = new Set((await listTopics(cluster, {})).map((topic) => topic.name));
  const topic = {
    name,
    readers: plan.groups,
    openBatches: restored.openBatches,
    restoresGroups: choice.withGroups,
    isCompacted: plan.suspended.some((setting) => setting.name.includes("compaction")),
    hasFirstRecords: plan.offsets === restored.logs.reduce((sum, { end }) => sum + end, 0),
    canKeep: !holdsState(name, names),
  };
  const restore = { cluster, plan, restored, topic };
  // A copy under another name takes nothing away.
  const former = choice.topic === name ? ofDeletedSource(restore) : [];
  const recount = (point: string): Promise<Consequence[]> => ofReplaced(restore, point);
  if (plan.replacedId === ZERO_UUID)
    return { recount, consequences: [...(await recount(plan.undoPoint)), ...former] };
  const work = await orUnknown(ofPresent(restore, former));
  return work ?? { recount, consequences: [unknownLoss(topic), ...reusedFromEnd(restore)] };
}

async function ofPresent(restore: Restore, former: readonly Consequence[]): Promise<LaterWork> {
  const { cluster, plan, restored, topic } = restore;
  const { name } = topic;
  const groups = await orUnknown(readProgress(cluster, name, BRIEFLY));
  const present = await readPresentTopic(cluster, name, BRIEFLY);
  const { topicId, sources, logs } = present;
  const shared = await sharedWithPresent(cluster, restored, present, BRIEFLY);
  const partitions = logs.map((_, partition) => ({
    topic: name,
    partition,
    from: shared[partition] ?? 0,
  }));
  const counts = partitions.map(await readLogs(cluster, partitions)).map((log) => log?.counts);
  // The command of a first restore may have been interrupted before it printed its numbers.
  const previous =
    sources[0]?.topicId === restored.topicId ? await ofReplaced(restore, plan.undoPoint) : [];
  const isRelated = [present, ...sources].some((version) => version.topicId === restored.topicId);
  return {
    consequences: withOneReuse([
      ...consequencesOf({ ...topic, logs, counts, shared, progress: null, ...groups }),
      ...previous.map((line) => ({
        ...line,
        message: `From the previous restore: ${line.message}`,
      })),
      ...(isRelated ? [] : former),
    ]),
    recount: (point) => ofReplaced(restore, point, { topicId, counts }),
  };
}

async function ofReplaced(
  { cluster, restored, topic }: Restore,
  point: string,
  counted?: Pick<LaterTopic, "counts"> & { readonly topicId: string },
): Promise<Consequence[]> {
  if (point === "") return [];
  const saved = await orUnknown(describeSavedTopic(cluster, { topic: topic.name, point }));
  if (saved === undefined) return [unknownLoss(topic)];
  const { topicId, logs, progress } = saved;
  const counts = counted?.topicId === topicId ? counted.counts : undefined;
  return consequencesOf({
    ...topic,
    logs,
    counts,
    progress,
    shared: sharedWithSaved(saved, restored),
  });
}

/** The source may have continued between the restored time and its deletion. */
function ofDeletedSource(restore: Restore): Consequence[] {
  const { plan, restored, topic } = restore;
  const { latest, differences, isUnderWay, undoPoint } = plan;
  if (isUnderWay && undoPoint !== "") return [];
  const counted = consequencesOf({
    ...latest,
    ...topic,
    shared: sharedWithSaved(latest, restored),
    canKeep: false,
  });
  const mayHaveUnsaved = differences.some(
    ({ kind, toOffset }) => kind === "records-missing" && toOffset < 0,
  );
  return counted.length === 0 && mayHaveUnsaved ? reusedFromEnd(restore) : counted;
}

/** Joins the offsets that several versions of the topic have used into one line. */
function withOneReuse(lines: readonly Consequence[]): Consequence[] {
  const { reused = [], others = [] } = Object.groupBy(lines, ({ kind }) =>
    kind === "offsets-reused" ? "reused" : "others",
  );
  const ranges = Array.from(
    Map.groupBy(reused, ({ partition }) => partition),
    ([partition, same]) => {
      const ends = same.map(({ toOffset }) => toOffset);
      const first = smallest(same.map(({ fromOffset }) => fromOffset));
      return {
        topic: same[0]!.subject,
        partition,
        first,
        end: ends.includes(-1) ? -1 : largest(ends),
      };
    },
  );
  return [...others, ...reusedOffsets(ranges)];
}

function reusedFromEnd({ restored, topic: { name: topic } }: Restore): Consequence[] {
  return reusedOffsets(
    restored.logs.map(({ end }, partition) => ({ topic, partition, first: end, end: -1 })),
  );
}

function unknownLoss(topic: Restore["topic"]): Consequence {
  return uncounted(
    topic,
    `It is unknown how many newer records ${topic.name} loses, and which of them its groups have passed.`,
  );
}
