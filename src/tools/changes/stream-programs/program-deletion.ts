import type { FoundProgram } from "../../../libraries/client/admin/stream-programs/find-programs.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { planGroupDeletion, type GroupDeletionPlan } from "../groups/group-deletion.ts";
import { lostState, topicDeletions } from "../groups/internal-topics.ts";
import { instanceWarnings } from "../groups/offset-warnings.ts";
import type { GroupChange } from "../groups/read-groups.ts";
import { processed, readLogs, RecordTally } from "../groups/record-tally.ts";
import { applyPlan, openChanges, ownSubject, type Outcome } from "../plan.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { deleteProgram, offsetsBeforeReset, topicsOfProgram } from "./reset-program.ts";

/** Plans to delete streams groups and programs of `moldau/streams`, each with its internal topics. */
export async function planProgramDeletion(
  cluster: Cluster,
  streamsGroups: readonly string[],
  programs: readonly FoundProgram[],
): Promise<GroupDeletionPlan> {
  const ofGroups = await planGroupDeletion(cluster, streamsGroups, { deletesInternalTopics: true });
  const groups = [
    ...ofGroups.changes.filter(({ kind }) => kind === "group"),
    ...programs.map(({ name }): GroupChange => ({
      kind: "group",
      name,
      group: name,
      action: "delete",
      differences: [],
    })),
  ];
  const topics = [
    ...ofGroups.changes.filter(({ kind }) => kind === "topic"),
    ...topicDeletions(new Map(programs.map((program) => [program.name, topicsOfProgram(program)]))),
  ];
  const names = openChanges({ changes: groups }).map(({ name }) => name);
  const states = new Map(programs.map(({ name, internalTopics }) => [name, internalTopics]));
  const restarts = await Promise.all(programs.map((program) => restartWarnings(cluster, program)));
  const running = await Promise.all(programs.map(({ name }) => instanceWarnings(cluster, name)));
  const warnings = [...(ofGroups.warnings ?? []), ...restarts.flat(), ...running.flat()];
  return {
    groups: ofGroups.groups,
    changes: [...groups, ...topics],
    ...(await lostState(cluster, states, { ...ofGroups, warnings })),
    question: `Delete ${countText(names.length, "group")} with all committed offsets and ${countText(topics.length, "internal topic")}: ${names.join(", ")}?`,
    subjectsOf: ownSubject,
    async apply(open) {
      const errors = new Map<string, unknown>();
      for (const program of programs)
        await deleteProgram(cluster, program).catch((error: unknown) =>
          errors.set(program.name, error),
        );
      const results = new Map((await applyPlan(ofGroups)).map((result) => [result.change, result]));
      return open.map(
        (change): Outcome => results.get(change) ?? { error: errors.get(change.group) },
      );
    },
  };
}

/** A program reads a partition without an offset from the beginning. */
async function restartWarnings(cluster: Cluster, program: FoundProgram): Promise<string[]> {
  const { name, sources } = program;
  const offsets = await orUnknown(offsetsBeforeReset(cluster, program));
  const positions = offsets?.filter(({ topic }) => sources.includes(topic)) ?? [];
  const logOf = await readLogs(cluster, positions);
  const repeated = new RecordTally();
  if (offsets === undefined) for (const topic of sources) repeated.add(topic, undefined);
  for (const position of positions) {
    const log = logOf(position);
    repeated.add(position.topic, log && processed(log, position));
  }
  return repeated.sentence(
    (records) => `If the program ${name} starts again, it will process ${records} again.`,
  );
}
