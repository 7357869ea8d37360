import type { Cluster } from "../../../client/cluster/cluster.ts";
import { carryOut, type Change } from "../change-plan.ts";
import { topicDeletion } from "./internal-topics.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { groupReset } from "../../specs/group.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { readInput } from "../../files/read-file.ts";
import { countText } from "../../../core/quantity-text.ts";
import { noOffsets } from "../../files/offsets-csv.ts";
import { planOffsetMoves, type OffsetTarget } from "../../../client/admin/offset-moves.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { partitionsOf } from "../../resources/topics.ts";
import type { FoundProgram } from "../../../client/admin/stream-programs/find-programs.ts";
import {
  offsetsBeforeReset,
  resetProgram,
} from "../../../client/admin/stream-programs/reset-program.ts";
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

/** `moldau streams reset`. */
export function run(
  terminal: Terminal,
  [group = ""]: readonly string[],
  options: Options<typeof groupReset>,
): Promise<ExitCode> {
  const target = targetOf(options, terminal.platform.clock.nowMs());
  return withCluster(terminal, options, async (cluster) => {
    const program = (await programsAmong(cluster, [group])).get(group);
    return program === undefined
      ? resetGroup(terminal, options, cluster, group, target, "Streams")
      : moveProgram(terminal, options, cluster, program, target);
  });
}

/** Resets a program of `moldau/streams`. */
async function moveProgram(
  terminal: Terminal,
  options: Options<typeof groupReset>,
  cluster: Cluster,
  program: FoundProgram,
  target: OffsetTarget | undefined,
): Promise<ExitCode> {
  const { name, internalTopics } = program;
  const file = options["from-file"];
  const named = file === undefined ? [] : wantedIn(await readInput(terminal, file), file, name);
  if (file !== undefined && named.length === 0) throw noOffsets(file, name);
  if (target !== undefined && options.topic.length > 0) {
    for (const place of await partitionsOf(cluster, options.topic))
      named.push({ ...place, target });
  }
  const committed = await offsetsBeforeReset(cluster, program);
  const wishes = { committed, named, target: named.length === 0 ? target : undefined };
  const moves = await planOffsetMoves(
    cluster,
    committed,
    await programTargets(cluster, program, wishes),
  );
  if (!(await saveMoves(terminal, options, moves))) return ExitCode.failed;
  if (!options["dry-run"]) await refuseMembers(cluster, name);
  return carryOut<Change>(terminal, options, {
    changes: [
      ...changesOf(name, moves, "reset"),
      ...internalTopics.map(topicDeletion),
      { kind: "group", name, action: "reset", differences: [] },
    ],
    question: `Reset ${name}, and delete its state with ${countText(internalTopics.length, "internal topic")}?`,
    countsOffsets: true,
    view: (wide) => movesTable(terminal, moves, wide) + deletionsText(internalTopics),
    apply: async (open) => {
      await resetProgram(cluster, program, moves);
      return open.map(() => ({}));
    },
  });
}
