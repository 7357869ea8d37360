import { replacesDamaged } from "../../admin/restore/restore-creation.ts";
import { planRestore, startRestore } from "../../admin/topic-restore.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { bytesText } from "../../../common/core/quantity-text.ts";
import {
  resumeCleanupCommand,
  CLEANUP_NOTE,
  undoReplaceCommand,
} from "../../../common/core/restored-topic.ts";
import type { RestoreChoice, TopicRestorePlan } from "../../../common/protocol/topic-restore.ts";
import { difference, type Difference, type Outcome, type Plan } from "../plan.ts";
import { messagesOf, type Consequence } from "./consequences.ts";
import { findLaterWork } from "./later-work.ts";

export interface StartedRestore extends Outcome {
  /** Introduces the undo command, if a topic was replaced. */
  readonly undoAdvice: string;
  /** The lines whose numbers have changed between the plan and the replacement. */
  readonly recounted: readonly Consequence[];
}

export interface TopicRestore extends Plan {
  /** The brokers' plan, with all differences. */
  readonly restore: TopicRestorePlan;
  /** The command that allows retention and compaction again. */
  readonly cleanupCommand: string | undefined;
  /** Resolves when the restore has begun. The brokers finish it without the client. */
  readonly apply: () => Promise<readonly [StartedRestore]>;
}

export async function planTopicRestore(
  cluster: Cluster,
  choice: RestoreChoice,
): Promise<TopicRestore> {
  const { target } = choice;
  const planned = await planRestore(cluster, choice);
  const { consequences, recount } = await findLaterWork(cluster, choice, planned);
  const restore = { ...planned, differences: [...consequences, ...planned.differences] };
  const counted = messagesOf(consequences);
  const replaces = planned.differences.some(({ kind }) => kind === "replaced-records");
  const isHarmless = replaces && consequences.every(({ kind }) => kind !== "records-newer");
  return {
    restore,
    cleanupCommand: planned.settings.some(({ name }) => name === CLEANUP_NOTE)
      ? resumeCleanupCommand(target)
      : undefined,
    changes: [
      {
        kind: "topic",
        name: target,
        action: "restore",
        differences: differencesOf(planned, choice),
        details: { restoreDifferences: restore.differences },
        warnings: [...counted, ...planned.warnings, ...messagesOf(planned.differences)],
        note: isHarmless
          ? `The present ${target} is replaced, and has no newer records so far.`
          : undefined,
      },
    ],
    ...(!planned.isUnderWay && {
      question: `Restore ${target} from recovery point ${planned.point}?`,
    }),
    async apply() {
      const undoPoint = await startRestore(cluster, choice, planned);
      const [undoAdvice, flag] = replacesDamaged(planned)
        ? [
            "Only the intact records of the replaced topic are saved. To bring them back",
            " --skip-damaged",
          ]
        : ["The replaced topic is saved. To bring it back", ""];
      const undoCommands = undoPoint === "" ? [] : [undoReplaceCommand(target, undoPoint) + flag];
      const recounted = (await recount(undoPoint))
        .filter((line) => !consequences.some((known) => covers(known, line)))
        .map((line) => ({ ...line, message: `Final count: ${line.message}` }));
      return [{ undoAdvice, undoCommands, recounted }];
    },
  };
}

/** Whether a line of the plan has already said what a later line says. */
function covers(known: Consequence, line: Consequence): boolean {
  if (known.kind !== "offsets-reused") return known.message === line.message;
  return (
    known.partition === line.partition &&
    known.fromOffset <= line.fromOffset &&
    (known.toOffset < 0 || line.toOffset <= known.toOffset)
  );
}

function differencesOf(plan: TopicRestorePlan, { withGroups }: RestoreChoice): Difference[] {
  const settings = new Map(plan.settings.map(({ name, value }) => [name, value]));
  const groups = plan.groups.length === 0 ? "none" : JSON.stringify(plan.groups);
  return [
    difference("point", null, plan.point),
    difference("time", null, new Date(plan.timeMs).toISOString()),
    difference("partitions", null, plan.partitions),
    difference("replicas", null, plan.replicas),
    difference("offsets", null, plan.offsets),
    difference("size", null, bytesText(plan.sizeBytes)),
    ...(withGroups ? [difference("groups", null, groups)] : []),
    ...plan.suspended.map(({ name, value }) => difference(name, value, settings.get(name))),
  ];
}
