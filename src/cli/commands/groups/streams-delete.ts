import { deleteGroups } from "../../../client/admin/groups.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { countText } from "../../../core/quantity-text.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { streamsDelete } from "../../specs/streams.ts";
import { groupNames } from "../../resources/groups.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { carryOut, type Change, type Outcome } from "../change-plan.ts";
import { groupDeletions } from "./group-delete.ts";
import { deleteInternalTopics, internalTopicsByGroup, topicDeletion } from "./internal-topics.ts";

const TYPE = "Streams";

/** `moldau streams delete`. */
export function runDelete(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof streamsDelete>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const names = await groupNames(cluster, args, options, TYPE);
    const groups = await groupDeletions(cluster, names, options, TYPE);
    const open = groups.filter(({ settled }) => settled === undefined).map(({ name }) => name);
    const topics = await internalTopicsByGroup(cluster, open);
    const count = [...topics.values()].flat().length;
    return carryOut(terminal, options, {
      changes: [...groups, ...[...topics.values()].flat().map(topicDeletion)],
      question: `Delete ${countText(open.length, "group")} with all committed offsets and ${countText(count, "internal topic")}: ${open.join(", ")}?`,
      apply: (changes) => deleteWithTopics(cluster, changes, topics),
    });
  });
}

/** The topics of a group stay if the group cannot be deleted. */
async function deleteWithTopics(
  cluster: Cluster,
  changes: readonly Change[],
  topics: ReadonlyMap<string, readonly string[]>,
): Promise<readonly Outcome[]> {
  const groups = changes.filter(({ kind }) => kind === "group").map(({ name }) => name);
  const outcomes = new Map<string, Outcome>();
  for (const outcome of groups.length === 0 ? [] : await deleteGroups(cluster, groups)) {
    outcomes.set(`group ${outcome.name}`, outcome);
    const names = topics.get(outcome.name) ?? [];
    const ofTopics =
      outcome.error === undefined
        ? await deleteInternalTopics(cluster, names)
        : names.map(() => ({ error: outcome.error }));
    for (const [index, name] of names.entries()) outcomes.set(`topic ${name}`, ofTopics[index]!);
  }
  return changes.map(({ kind, name }) => outcomes.get(`${kind} ${name}`) ?? {});
}
