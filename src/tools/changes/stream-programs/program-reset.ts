import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import {
  planOffsetMoves,
  type OffsetMove,
  type OffsetTarget,
  type WantedOffset,
} from "../groups/offset-moves.ts";
import type { FoundProgram } from "../../../libraries/client/admin/stream-programs/find-programs.ts";
import { offsetsBeforeReset, resetProgram } from "./reset-program.ts";
import { programTargets } from "./program-offsets.ts";
import { findLosses } from "./reset-losses.ts";
import { planStepReset, resetSteps } from "./reset-steps.ts";
import {
  readStoredManifest,
  withoutRetired,
} from "../../../libraries/client/admin/stream-programs/stored-manifest.ts";
import { describeStates } from "./reset-states.ts";
import { manifestTopicOf } from "../../../libraries/client/admin/stream-programs/program-names.ts";
import { ownSubject, type Plan } from "../plan.ts";
import { offsetChange } from "../groups/offset-reset.ts";
import { lostState, topicDeletions } from "../groups/internal-topics.ts";
import { instanceWarnings, movedRanges, moveWarnings } from "../groups/offset-warnings.ts";
import { readLogs } from "../groups/record-tally.ts";

export interface ProgramReset {
  /** Targets in the program's sources. If there are any, the other partitions keep their offsets. */
  readonly named: readonly WantedOffset[];
  readonly target: OffsetTarget | undefined;
  /** The steps to reset. If there is none, the whole program is reset. */
  readonly steps: readonly string[];
}

export interface ProgramResetPlan extends Plan {
  readonly moves: readonly OffsetMove[];
  /** A line for each state, which says whether it is kept, rebuilt or lost. */
  readonly stateLines: string;
}

/** Plans to delete the state of a program of `moldau/streams`, and to move its offsets. */
export async function planProgramReset(
  cluster: Cluster,
  program: FoundProgram,
  { named, target, steps }: ProgramReset,
): Promise<ProgramResetPlan> {
  const { name } = program;
  const part = steps.length === 0 ? undefined : await planStepReset(cluster, program, steps);
  const committed = part?.offsets ?? (await offsetsBeforeReset(cluster, program));
  const wishes = { committed, named, target: named.length === 0 ? target : undefined };
  const sources = [...(part ?? program).sources, ...named.map(({ topic }) => topic)];
  const wanted = await programTargets(cluster, program, wishes);
  const moves = await planOffsetMoves(
    cluster,
    committed,
    wanted.filter(({ topic }) => sources.includes(topic)),
  );
  const logOf = await readLogs(cluster, movedRanges(moves));
  const manifest = part?.manifest ?? (await readStoredManifest(cluster, name));
  const states = describeStates(await findLosses(cluster, program, manifest, moves), part);
  const topics = part?.deletedTopics ?? program.internalTopics;
  const what =
    part === undefined
      ? `${name}, and delete its`
      : `${part.rebuilt.join(", ")} of ${name}, and delete that`;
  return {
    changes: [
      ...moves.map((move) => offsetChange(name, move)),
      ...topicDeletions(new Map([[name, topics]])),
      ...states.changes,
      {
        kind: "group",
        name,
        action: "reset",
        differences: [],
        loss: [...(part?.warnings ?? []), ...states.losses],
        warnings: await instanceWarnings(cluster, name),
        note: states.note,
      },
    ],
    subjectsOf: (change) =>
      change.kind === "group"
        ? [{ kind: "topic", name: manifestTopicOf(name) }, ...ownSubject(change)]
        : ownSubject(change),
    ...(await lostState(cluster, new Map([[name, withoutRetired(topics, manifest)]]), {
      warnings: moveWarnings({ name, positions: committed }, moves, logOf),
    })),
    question: `Reset ${what} state with ${countText(topics.length, "internal topic")}${states.although}?`,
    countsOffsets: true,
    moves,
    stateLines: states.plan,
    apply: async (open) => {
      if (part === undefined) await resetProgram(cluster, program, moves);
      else await resetSteps(cluster, program, part, moves);
      return open.map(() => ({}));
    },
  };
}
