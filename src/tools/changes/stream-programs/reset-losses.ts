/** Finds the states that a reset deletes although the remaining input cannot rebuild them. */
import { countText } from "../../../common/core/quantity-text.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { ConfigResourceType } from "../../../libraries/client/calls/config-values.ts";
import { describeConfigs } from "../../../libraries/client/calls/configs.ts";
import { describeTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { logBounds } from "../../../libraries/client/calls/log-positions.ts";
import type { OffsetMove } from "../groups/offset-moves.ts";
import type { FoundProgram } from "../../../libraries/client/admin/stream-programs/find-programs.ts";
import type { OutlineStep } from "../../../libraries/client/admin/stream-programs/rebuild-format.ts";
import {
  notedTopicId,
  offsetCopy,
  offsetCopyKey,
  SOURCE_NOTES,
  type StoredManifest,
} from "../../../libraries/client/admin/stream-programs/stored-manifest.ts";
import { dataIn } from "../../../libraries/client/admin/stream-programs/latest-values.ts";
import { describeRestored } from "../../../libraries/client/calls/restored-topics.ts";
import {
  decideLosses,
  describeGaps,
  type SourceGaps,
} from "../../../libraries/client/admin/stream-programs/missing-input.ts";

/** Maps each state of a program to the reasons for which it cannot be rebuilt from these offsets on. */
export async function findLosses(
  cluster: Cluster,
  program: FoundProgram,
  manifest: StoredManifest | undefined,
  moves: readonly OffsetMove[],
): Promise<Map<string, string[]>> {
  const gaps = new Map<string, SourceGaps>();
  for (const topic of program.sources) {
    gaps.set(
      topic,
      await findGaps(
        cluster,
        topic,
        manifest,
        moves.filter((move) => move.topic === topic),
      ),
    );
  }
  return new Map([
    ...decideLosses(guessOutline(program, manifest), gaps),
    ...decideLosses(manifest?.steps ?? [], gaps),
  ]);
}

async function findGaps(
  cluster: Cluster,
  topic: string,
  manifest: StoredManifest | undefined,
  moves: readonly OffsetMove[],
): Promise<SourceGaps> {
  const [described] = await describeTopics(cluster, [topic]);
  const found = described?.value;
  const topicId = manifest?.inputs.find((input) => input.topic === topic)?.topicId;
  const wasDeleted = { records: [`the topic ${topic} was deleted`], history: [] };
  if (found === undefined) return wasDeleted;
  const compactedId = notedTopicId(manifest?.values.get(SOURCE_NOTES.compacted + topic));
  const gaps = await findLogGaps(cluster, topic, moves, compactedId === (topicId ?? found.topicId));
  if (found.topicId === (topicId ?? found.topicId)) return gaps;
  const [restored] = await describeRestored(cluster, [topic]);
  const sources = restored?.value?.sources ?? [];
  if (sources.length === 0) return wasDeleted;
  const ends = sources.find((source) => source.topicId === topicId)?.endOffsets;
  const lacking = ends === undefined ? NaN : countUnrestored(manifest!, moves, ends);
  if (lacking === 0) return gaps;
  const loss = Number.isNaN(lacking)
    ? "may lack processed records"
    : `lacks ${countText(lacking, "processed offset")}`;
  return { ...gaps, records: [`${topic} was restored, and ${loss}`, ...gaps.records] };
}

/** Returns NaN unless the program was closed cleanly, because the restore has replaced the offsets of its group. */
function countUnrestored(
  { values }: StoredManifest,
  moves: readonly OffsetMove[],
  ends: readonly number[],
): number {
  return moves.reduce((sum, move) => {
    const copy = dataIn(values.get(offsetCopyKey(move)), offsetCopy);
    return copy?.isFinal === true
      ? sum + Math.max(0, copy.offset - (ends[move.partition] ?? 0))
      : NaN;
  }, 0);
}

async function findLogGaps(
  cluster: Cluster,
  topic: string,
  moves: readonly OffsetMove[],
  wasCompacted: boolean,
): Promise<SourceGaps> {
  const read = moves.filter(({ committed, end }) => (committed ?? end) > 0);
  if (read.length === 0) return { records: [], history: [] };
  const bounds = await logBounds(cluster, read, {});
  let [deleted, skipped] = [0, 0];
  for (const [index, { committed, offset, end }] of read.entries()) {
    const { first } = bounds[index]!;
    const processed = committed ?? end;
    deleted += Math.min(first, processed) + Math.max(0, processed - end);
    skipped += Math.max(0, Math.min(offset, processed) - first);
  }
  const [settings] = await describeConfigs(
    cluster,
    [{ type: ConfigResourceType.topic, name: topic }],
    { names: ["cleanup.policy"] },
  );
  const isCompacted = settings?.value?.[0]?.value?.includes("compact");
  const otherwise = wasCompacted ? "was compacted" : "has a cleanup.policy that cannot be read";
  const compacted = isCompacted ? "is compacted" : otherwise;
  const compaction = isCompacted === false && !wasCompacted ? undefined : compacted;
  return describeGaps(topic, { deleted, skipped, compaction, cause: "reset" });
}

/** The states that a manifest does not describe. Each of them may depend on every source. */
function guessOutline(
  { name: program, sources, internalTopics }: FoundProgram,
  manifest: StoredManifest | undefined,
): OutlineStep[] {
  const listed = manifest && [...(manifest.steps ? [] : manifest.topics), ...manifest.suspended];
  const topics =
    listed ??
    internalTopics.map((topic) => ({
      topic,
      step: topic.slice(program.length + 1, topic.lastIndexOf("-")),
    }));
  const states = topics
    .filter(({ topic }) => topic.endsWith("-changelog"))
    .map(({ topic, step }) => {
      const isTable = sources.includes(step);
      return {
        id: topic,
        kind: isTable ? "table" : "aggregate",
        name: step,
        inputs: isTable ? [step] : sources,
        stores: [topic],
      };
    });
  return [
    ...sources.map((topic) => ({ id: topic, kind: "source", topic, inputs: [], stores: [] })),
    ...states,
  ];
}
