import { transferSegments } from "../../backup/topic-restore/segment-transfer.ts";
import type { SavedPoint } from "../../backup/topic-restore/saved-point.ts";
import { withTieredProducers } from "../../backup/topic-restore/tiered-producers.ts";
import type { TopicImage } from "../../metadata/image.ts";
import type { RestoreOrder } from "../../metadata/restore-order.ts";
import type { Partition } from "../partition/partition.ts";
import { LogFill } from "./log-fill.ts";
import { loadCatalogue, restoreStalled, type FillContext } from "./restore-context.ts";
import { skippedSchemaIds } from "./skipped-schema-ids.ts";
import { withoutGaps } from "../../backup/topic-restore/gaps.ts";

/** Fills a partition of a topic that is being restored. It leaves out only the gaps of the order. */
export async function restorePartition(
  context: FillContext,
  partition: Partition,
  order: RestoreOrder,
  signal: AbortSignal,
): Promise<void> {
  const source = await context.points.read(order.pointKey, order.sourceId);
  const { name: topic, id: topicId } = sourceTopic(source, order);
  const origin = { topic, topicId, partition: partition.partition };
  const gaps = (order.gaps ?? []).filter((gap) => gap.partition === origin.partition);
  const saved = await withoutGaps(context.store, { ...source.partition(origin), topic }, gaps);
  if (saved.tiered.length > 0) {
    const segments = saved.tiered.map((segment) => ({ ...segment, ...origin }));
    await transferSegments(
      context,
      segments,
      await loadCatalogue(context, partition, signal),
      signal,
    );
  }
  const state = await withTieredProducers(context.store, saved, topic, signal);
  const fill = new LogFill(context, partition.log, state, signal);
  await fill.download(gaps, source.point.timeMs);
  const added = await skippedSchemaIds(context, partition, saved);
  await fill.finish(partition.leaderEpoch, source.point.timeMs, added);
}

export function sourceTopic({ image }: SavedPoint, { sourceId }: RestoreOrder): TopicImage {
  const topic = image.topicById(sourceId);
  if (topic !== undefined) return topic;
  throw restoreStalled(
    "the topic was erased from its recovery point",
    "Delete the unfinished topic.",
  );
}
