import type { Cluster } from "../../../client/cluster/cluster.ts";
import { topicDeletion } from "./internal-topics.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { streamsReset } from "../../specs/streams.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { readInput } from "../../files/read-file.ts";
import { countText } from "../../../core/quantity-text.ts";
import { noOffsets } from "../../files/offsets-csv.ts";
import { planOffsetMoves, type OffsetTarget } from "../../../changes/groups/offset-moves.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { partitionsOf } from "../../resources/topics.ts";
import type { FoundProgram } from "../../../client/admin/stream-programs/find-programs.ts";
import {
  offsetsBeforeReset,
  resetProgram,
} from "../../../changes/stream-programs/reset-program.ts";
import { programsAmong } from "../../resources/stream-programs.ts";
import { programTargets } from "./program-offsets.ts";
import {
  changesOf,
  deletionsText,
  movesTable,
  refuseMembers,
  resetGroup,
  saveMoves,
  targetOf,
  wantedIn,
} from "./group-reset.ts";
import { findLosses } from "../../../changes/stream-programs/reset-losses.ts";
import { planStepReset, resetSteps } from "../../../changes/stream-programs/reset-steps.ts";
import { readStoredManifest } from "../../../client/admin/stream-programs/stored-manifest.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { describeStates } from "../../../changes/stream-programs/reset-states.ts";
import { carryOutWithUndo } from "../undo.ts";
import { manifestTopicOf } from "../../../client/admin/stream-programs/program-names.ts";
import { offsetRisks } from "../../../changes/risks/copy-risks.ts";
import { type Change, ownSubject } from "../../../changes/plan.ts";

/** `moldau streams reset`. */
export function run(
  terminal: Terminal,
  [group = ""]: readonly string[],
  options: Options<typeof streamsReset>,
): Promise<ExitCode> {
  const target = targetOf(options, terminal.platform.clock.nowMs());
  return withCluster(terminal, options, async (cluster) => {
    const program = (await programsAmong(cluster, [group])).get(group);
    if (program === undefined && options.step.length > 0)
      throw usageProblem(
        `${group} is not a program of moldau/streams, so --step does not apply`,
        "moldau streams list shows the programs",
      );
    return program === undefined
      ? resetGroup(terminal, options, cluster, group, target, "Streams")
      : moveProgram(terminal, options, cluster, program, target);
  });
}

/** Resets a program of `moldau/streams`. */
async function moveProgram(
  terminal: Terminal,
  options: Options<typeof streamsReset>,
  cluster: Cluster,
  program: FoundProgram,
  target: OffsetTarget | undefined,
): Promise<ExitCode> {
  const { name } = program;
  const file = options["from-file"];
  const named = file === undefined ? [] : wantedIn(await readInput(terminal, file), file, name);
  if (file !== undefined && named.length === 0) throw noOffsets(file, name);
  if (target !== undefined && options.topic.length > 0) {
    for (const place of await partitionsOf(cluster, options.topic))
      named.push({ ...place, target });
  }
  const part =
    options.step.length === 0 ? undefined : await planStepReset(cluster, program, options.step);
  const committed = part?.offsets ?? (await offsetsBeforeReset(cluster, program));
  const wishes = { committed, named, target: named.length === 0 ? target : undefined };
  const sources = [...(part ?? program).sources, ...named.map(({ topic }) => topic)];
  const wanted = await programTargets(cluster, program, wishes);
  const moves = await planOffsetMoves(
    cluster,
    committed,
    wanted.filter(({ topic }) => sources.includes(topic)),
  );
  if (!(await saveMoves(terminal, options, moves))) return ExitCode.failed;
  if (!options["dry-run"]) await refuseMembers(cluster, name);
  const manifest = part?.manifest ?? (await readStoredManifest(cluster, name));
  const states = describeStates(await findLosses(cluster, program, manifest, moves), part);
  const topics = part?.deletedTopics ?? program.internalTopics;
  const what =
    part === undefined
      ? `${name}, and delete its`
      : `${part.rebuilt.join(", ")} of ${name}, and delete that`;
  return carryOutWithUndo<Change>(terminal, options, cluster, {
    changes: [
      ...changesOf(name, moves, "reset"),
      ...topics.map(topicDeletion),
      ...states.changes,
      {
        kind: "group",
        name,
        action: "reset",
        differences: [],
        loss: part?.warnings,
        note: states.note,
      },
    ],
    subjectsOf: (change) =>
      change.kind === "group"
        ? [{ kind: "topic", name: manifestTopicOf(name) }, ...ownSubject(change)]
        : ownSubject(change),
    warnings: offsetRisks(moves),
    question: `Reset ${what} state with ${countText(topics.length, "internal topic")}${states.although}?`,
    countsOffsets: true,
    view: (wide) => movesTable(terminal, moves, wide) + deletionsText(topics) + states.plan,
    apply: async (open) => {
      if (part === undefined) await resetProgram(cluster, program, moves);
      else await resetSteps(cluster, program, part, moves);
      return open.map(() => ({}));
    },
  });
}
