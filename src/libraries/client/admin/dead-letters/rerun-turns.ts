import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { describeGroups } from "../../calls/describe-groups.ts";

/** Says whether the letters of a source topic are queued in this turn. */
export type RerunTurn = (topic: string) => boolean;

export const ONE_TURN: readonly RerunTurn[] = [() => true];

/**
 * If the members of a group read different topics, the dead letter topic moves to another member whenever the next request needs
 * one, which takes seconds. So the topics with the same readers are queued together. Each topic is in exactly one turn.
 */
export async function rerunTurnsOf(
  cluster: Cluster,
  {
    group,
    deadLetterTopics,
  }: { readonly group: string; readonly deadLetterTopics: readonly string[] },
  call: CallOptions,
): Promise<readonly RerunTurn[]> {
  const [described] = await describeGroups(cluster, [group], call);
  const found = described?.value;
  if (found?.type !== "Consumer" && found?.type !== "Classic") return ONE_TURN;
  const readers = new Map<string, string>();
  for (const [index, { topics }] of found.members.entries())
    for (const topic of topics) readers.set(topic, `${readers.get(topic) ?? ""} ${index}`);
  for (const topic of deadLetterTopics) readers.delete(topic);
  const kinds = [...new Set(readers.values())];
  if (kinds.length <= 1) return ONE_TURN;
  // Requests that no member can run come last, because they hold up the later ones.
  return [...kinds, undefined].map((kind) => (topic) => readers.get(topic) === kind);
}
