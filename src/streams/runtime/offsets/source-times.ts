/**
 * Tells an added lookup how far its table may have changed. The committed time of a repartition topic is not enough: it lags
 * behind the records, and a join upstream may already have replaced the rows that a waiting record needs.
 */
import { fetchOffsets } from "../../../client/group/group-offsets.ts";
import { largest } from "../../../core/lists.ts";
import type { Step } from "../../topology/graph.ts";
import { streamSourcesOf } from "../../topology/lookup-sources.ts";
import type { RuntimeContext } from "../context.ts";
import type { TaskSpec } from "../layout.ts";
import { decodeMetadata, type OffsetMetadata } from "./offset-metadata.ts";

/** The largest committed time of the sources before a repartition topic, or -1 if the task has no new lookup. */
export async function sourceTimeBefore(
  { cluster, plan }: RuntimeContext,
  { stage }: TaskSpec,
  input: { readonly topic: string; readonly metadata: OffsetMetadata | undefined },
  signal: AbortSignal,
): Promise<number> {
  if (input.metadata === undefined || !hasNewLookup(stage.steps, input.metadata)) return -1;
  const receivers = stage.steps.filter(
    ({ kind, topic }) => kind === "receive" && topic === input.topic,
  );
  const sources = receivers.flatMap(streamSourcesOf).map(({ topic }) => topic);
  if (sources.length === 0) return -1;
  const query = { group: plan.name, partitions: null };
  const offsets = await fetchOffsets(cluster, query, cluster.deadline({ signal }));
  return largest(
    offsets
      .filter(({ topic }) => sources.includes(topic))
      .map(({ metadata }) => decodeMetadata(metadata)?.time ?? -1),
    -1,
  );
}

/** A commit has two times for each lookup, and one for each table that keeps the newest row. See `Processor.changeTimes`. */
function hasNewLookup(steps: readonly Step[], { changed = [] }: OffsetMetadata): boolean {
  const lookups = steps.filter(({ kind, remote }) => kind === "lookup" && remote === undefined);
  const tables = steps.filter(({ kind, order }) => kind === "table" && order.goesByTime);
  return lookups.length > 0 && changed.length < 2 * lookups.length + tables.length;
}
