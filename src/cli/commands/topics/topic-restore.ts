import { waitForRestore } from "../../../client/admin/restore/restore-wait.ts";
import {
  planRestore,
  retentionCommand,
  startRestore,
} from "../../../client/admin/topic-restore.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { bytesText } from "../../../core/quantity-text.ts";
import { undoReplaceCommand } from "../../../core/restored-topic.ts";
import type { TopicRestorePlan } from "../../../protocol/topic-restore.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { readPastTime } from "../../parsing/past-time.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { topicRestore } from "../../specs/topic.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { drawProgress, progressReporter } from "../../terminal/progress.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";
import { carryOut } from "../change-plan.ts";
import { escapeMessage } from "../../terminal/control-characters.ts";
import { replacesDamaged } from "../../../client/admin/restore/restore-creation.ts";
import { difference, type Difference } from "../../../changes/plan.ts";

/** `moldau topic restore`. */
export function run(
  terminal: Terminal,
  [topic = ""]: readonly string[],
  options: Options<typeof topicRestore>,
): Promise<ExitCode> {
  const { at, point = "", as: target = topic } = options;
  if (at !== undefined && point !== "") throw usageProblem("--at cannot be used with --point");
  const timeMs = at === undefined ? -1 : readPastTime(terminal, at, "at");
  const choice = {
    topic,
    target,
    point,
    timeMs,
    withGroups: options.groups,
    replace: options.replace,
    skipDamaged: options["skip-damaged"],
  };
  return withCluster(terminal, options, async (cluster) => {
    const plan = await planRestore(cluster, choice);
    const messages = plan.differences.map(({ message }) => message);
    for (const warning of new Set([...plan.warnings, ...messages])) warn(terminal, warning);
    const exitCode = await carryOut(terminal, options, {
      changes: [
        {
          kind: "topic",
          name: target,
          action: "restore",
          differences: differencesOf(plan, options),
          details: { restoreDifferences: plan.differences },
        },
      ],
      ...(!plan.isUnderWay && { question: `Restore ${target} from recovery point ${plan.point}?` }),
      isShownFirst: true,
      apply: async () => {
        const undoPoint = await startRestore(cluster, choice, plan);
        const [saved, flag] = replacesDamaged(plan)
          ? [
              "Only the intact records of the replaced topic are saved. To bring them back",
              " --skip-damaged",
            ]
          : ["The replaced topic is saved. To bring it back", ""];
        const undo = undoReplaceCommand(target, undoPoint) + flag;
        if (undoPoint !== "") await write(terminal.stderr, `${saved}, run:\n  ${undo}\n`);
        await showProgress(terminal, cluster, target, plan);
        return [{ undoCommands: undoPoint === "" ? [] : [undo] }];
      },
    });
    const command = retentionCommand(target, plan);
    if (exitCode === ExitCode.ok && !options["dry-run"] && command !== undefined)
      await write(
        terminal.stderr,
        `Cleanup is suspended for ${target}. When you have checked its records, run:\n  ${command}\n`,
      );
    return exitCode;
  });
}

function differencesOf(
  plan: TopicRestorePlan,
  { groups }: { readonly groups: boolean },
): Difference[] {
  const settings = new Map(plan.settings.map(({ name, value }) => [name, value]));
  return [
    difference("point", null, plan.point),
    difference("time", null, new Date(plan.timeMs).toISOString()),
    difference("partitions", null, plan.partitions),
    difference("replicas", null, plan.replicas),
    difference("offsets", null, plan.offsets),
    difference("size", null, bytesText(plan.sizeBytes)),
    ...(groups
      ? [
          difference(
            "groups",
            null,
            plan.groups.length === 0 ? "none" : JSON.stringify(plan.groups),
          ),
        ]
      : []),
    ...plan.suspended.map(({ name, value }) => difference(name, value, settings.get(name))),
  ];
}

async function showProgress(
  terminal: Terminal,
  cluster: Cluster,
  topic: string,
  plan: TopicRestorePlan,
): Promise<void> {
  const draw = (text: string): void => drawProgress(terminal, text);
  const report = progressReporter(terminal, `Restoring ${topic}`);
  const shownFailures = new Set([""]);
  draw("The brokers finish the restore even if you stop this command.\n");
  try {
    await waitForRestore(cluster, topic, plan, (progress) => {
      if (!shownFailures.has(progress.failure)) {
        shownFailures.add(progress.failure);
        draw("");
        warn(terminal, `the restore is delayed: ${progress.failure}`);
      }
      const { restoredBytes, sizeBytes } = progress;
      if (restoredBytes >= sizeBytes) report(1, "waiting for the replicas");
      else
        report(restoredBytes / sizeBytes, `${bytesText(restoredBytes)} of ${bytesText(sizeBytes)}`);
    });
  } finally {
    draw("");
  }
}

function warn(terminal: Terminal, text: string): void {
  terminal.stderr.write(
    `${paintFor(terminal, terminal.stderr).yellow("warning:")} ${escapeMessage(text)}\n`,
  );
}
