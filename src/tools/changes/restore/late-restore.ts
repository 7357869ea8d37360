/** Notices a restore that was too late, so that the topic still has records which the selection treats as wrong. */
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { commandFor } from "../../../common/core/shell-word.ts";
import { resolvePositions } from "../../selection/log-offsets.ts";
import { isCutOff, timeText, type NewerSelection } from "./newer-selection.ts";
import { presentRecords } from "./present-topic.ts";

interface Restore {
  readonly topic: string;
  /** For each partition, the first offset that was written after the restore. */
  readonly restoredEnds: readonly number[];
  readonly isOfCluster: boolean;
}

/** This is no refusal, because a valid record may have a timestamp that is too high, and no restore would remove it. */
export async function lateRestoreWarnings(
  cluster: Cluster,
  { topic, restoredEnds, isOfCluster }: Restore,
  selection: NewerSelection,
): Promise<string[]> {
  const { until, partitions } = selection;
  if (until?.kind !== "time" && until?.kind !== "offset") return [];
  const queries = restoredEnds.flatMap((_, partition) =>
    partitions?.includes(partition) === false ? [] : { topic, partition, at: until },
  );
  // An offset belongs to one partition.
  if (until.kind === "offset" && queries.length > 1) return [];
  const starts = await resolvePositions(cluster, queries);
  let count = 0;
  let firstMs = Infinity;
  for await (const record of presentRecords(cluster, starts, restoredEnds, "read_committed")) {
    if (!isCutOff(record, selection)) continue;
    count++;
    firstMs = Math.min(firstMs, record.timestamp);
  }
  if (count === 0) return [];
  const at = timeText(Math.min(firstMs - 1, until.kind === "time" ? until.timeMs : Infinity));
  const remedy = isOfCluster
    ? `restore the cluster again with --at ${at}.`
    : `restore again, repeat this command, and correct the groups as the plans of both restores say: ${commandFor("topic restore", topic, ["--groups", "--replace", `--at ${at}`])}`;
  return [
    `The restore was too late for this selection: ${topic} still has ${countText(count, "record")} of the range that you leave out, from ${timeText(firstMs)} on, and keep-newer removes nothing. If that range is wrong, ${remedy}`,
  ];
}
