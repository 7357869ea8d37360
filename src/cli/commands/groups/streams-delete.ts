import { deleteGroups } from "../../../client/admin/groups.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { countText } from "../../../core/quantity-text.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { streamsDelete } from "../../specs/streams.ts";
import { programsAmong, streamsNames } from "../../resources/stream-programs.ts";
import type { FoundProgram } from "../../../client/admin/stream-programs/find-programs.ts";
import { deleteProgram, topicsOfProgram } from "../../../changes/stream-programs/reset-program.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { groupDeletions } from "./group-delete.ts";
import { deleteInternalTopics, internalTopicsByGroup, topicDeletion } from "./internal-topics.ts";
import { carryOutWithUndo } from "../undo.ts";
import type { Change, Outcome } from "../../../changes/plan.ts";

const TYPE = "Streams";

/** `moldau streams delete`. */
export function runDelete(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof streamsDelete>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const names = await streamsNames(cluster, args, options);
    const programs = await programsAmong(cluster, names);
    const groups = await groupDeletions(
      cluster,
      names.filter((name) => !programs.has(name)),
      options,
      TYPE,
    );
    for (const name of programs.keys())
      groups.push({ kind: "group", name, action: "delete", differences: [] });
    const open = groups.filter(({ settled }) => settled === undefined).map(({ name }) => name);
    const topics = new Map(await internalTopicsByGroup(cluster, open));
    for (const [name, program] of programs) topics.set(name, topicsOfProgram(program));
    const count = [...topics.values()].flat().length;
    return carryOutWithUndo(terminal, options, cluster, {
      changes: [...groups, ...[...topics.values()].flat().map(topicDeletion)],
      question: `Delete ${countText(open.length, "group")} with all committed offsets and ${countText(count, "internal topic")}: ${open.join(", ")}?`,
      apply: (changes) => deleteWithTopics(cluster, changes, topics, programs),
    });
  });
}

/** The topics of a group stay if the group cannot be deleted. */
async function deleteWithTopics(
  cluster: Cluster,
  changes: readonly Change[],
  topics: ReadonlyMap<string, readonly string[]>,
  programs: ReadonlyMap<string, FoundProgram>,
): Promise<readonly Outcome[]> {
  const groups = changes
    .filter(({ kind, name }) => kind === "group" && !programs.has(name))
    .map(({ name }) => name);
  const outcomes = new Map<string, Outcome>();
  for (const [name, program] of programs) {
    const outcome = await deleteProgram(cluster, program).then(
      () => ({}),
      (error: unknown) => ({ error }),
    );
    outcomes.set(`group ${name}`, outcome);
    for (const topic of topicsOfProgram(program)) outcomes.set(`topic ${topic}`, outcome);
  }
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
