import { named } from "../../../admin/health/health-check.ts";
import { nameOfPartition } from "../../../../common/core/topic-partition.ts";
import type { PartitionStep } from "./job.ts";
import type { Observation } from "./observation.ts";

/**
 * Names the topics that refuse writes during their moves. As in Kafka, a partition with fewer replicas than
 * `min.insync.replicas` needs all of them in sync, and a new replica counts from the start of its copy.
 */
export function pausedWriteNotes(observed: Observation, steps: readonly PartitionStep[]): string[] {
  const topicsByReplicas = new Map<number, Set<string>>();
  for (const step of steps) {
    const state = observed.partitionsByName.get(nameOfPartition(step));
    if (step.kind !== "move" || state === undefined) continue;
    const sources = state.replicas.filter((id) => !state.adding.includes(id));
    const copies = step.replicas.some((id) => !sources.includes(id));
    if (!copies || sources.length >= (state.minInsyncReplicas ?? 1)) continue;
    topicsByReplicas.getOrInsertComputed(sources.length, () => new Set()).add(step.topic);
  }
  return Array.from(
    topicsByReplicas,
    ([replicas, topics]) =>
      `Writes with acks=all to ${named([...topics])} are refused during the copy, because there are fewer replicas than min.insync.replicas. ` +
      `To keep writing, lower that setting until the move has ended: moldau topic alter ${[...topics].join(" ")} -c min.insync.replicas=${replicas}`,
  );
}
