import { waitForRestore } from "../../../client/admin/restore/restore-wait.ts";
import { messagesOf, type Consequence } from "../../../changes/restore/consequences.ts";
import { planTopicRestore } from "../../../changes/restore/topic-restore.ts";
import { readByPeople } from "../../output/listing.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { bytesText } from "../../../core/quantity-text.ts";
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
    const plan = await planTopicRestore(cluster, choice);
    // Every restore suspends these settings, so people see only those for which the topic has its own value.
    const routine = new Set(
      plan.restore.suspended.flatMap(({ name, value }) =>
        value === null && readByPeople(terminal, options) ? name : [],
      ),
    );
    let differences: readonly Consequence[] = plan.restore.differences;
    const exitCode = await carryOut(terminal, options, {
      ...plan,
      changes: plan.changes.map((change) => ({
        ...change,
        differences: change.differences.filter(({ field }) => !routine.has(field)),
      })),
      isShownFirst: true,
      apply: async () => {
        const [started] = await plan.apply();
        differences = [...differences, ...started.recounted];
        for (const message of messagesOf(started.recounted)) warn(terminal, message);
        for (const undo of started.undoCommands ?? [])
          await write(terminal.stderr, `${started.undoAdvice}, run:\n  ${undo}\n`);
        await showProgress(terminal, cluster, target, plan.restore);
        return [started];
      },
    });
    const command = plan.cleanupCommand;
    const keepFirst = differences.some((line) =>
      line.command?.startsWith("moldau topic keep-newer"),
    )
      ? " If you need its newer records, run keep-newer first, because it may refuse once the cleanup has resumed."
      : "";
    if (exitCode === ExitCode.ok && !options["dry-run"] && command !== undefined)
      await write(
        terminal.stderr,
        `Cleanup is suspended for ${target}.${keepFirst} When you have checked its records, run:\n  ${command}\n`,
      );
    return exitCode;
  });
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
