import { messagesOf, type Consequence } from "../../../changes/restore/consequences.ts";
import { planTopicRestore } from "../../../changes/restore/topic-restore.ts";
import { waitForRestore } from "../../../admin/restore/restore-wait.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { bytesText } from "../../../../common/core/quantity-text.ts";
import type { TopicRestorePlan } from "../../../../common/protocol/topic-restore.ts";
import { flag, text } from "../../command-line/option.ts";
import { refuseWith } from "../../command-line/flag-rules.ts";
import { readByPeople } from "../../output/listing.ts";
import { field, optional, shape } from "../../output/shape.ts";
import { readPastTime } from "../../parsing/past-time.ts";
import { escapeMessage } from "../../terminal/control-characters.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { drawProgress, progressReporter } from "../../terminal/progress.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";
import { changeCommand } from "../change-command.ts";
import { carryOut, changeShape } from "../change-plan.ts";
import { restoreTopic } from "../../../changes/declared/topics.ts";
import { flagsOf } from "../../command-line/declared-flags.ts";

export const restoreChangeShape = shape("RestoreChange", "one restore, done or planned", {
  ...changeShape.fields,
  restoreDifferences: optional(
    field.rows("how the result differs from the state at the requested time", {
      kind: field.text("such as records-missing or more-readers"),
      subject: field.text("the topic, group, principal, subject or setting that differs"),
      message: field.text("the difference in words"),
      count: optional(field.integer("the number of records in the message, or their upper bound")),
      command: optional(field.text("the command that the message advises")),
      partition: field.integer("-1 unless the difference concerns one partition"),
      fromOffset: field.integer("the first affected offset, or -1"),
      toOffset: field.integer("the offset after the last affected one, or -1"),
      fromMs: field.integer("the start of the affected time, or -1"),
      toMs: field.integer("the end of the affected time, or -1"),
    }),
  ),
});

export const topicRestore = changeCommand({
  name: "topic restore",
  about: "Bring a topic back from the backup in the bucket",
  args: [{ name: "<topic>", about: "name that the topic has in the backup", completes: "topics" }],
  options: {
    at: text({
      takes: "time",
      about: "restore the state at 2026-01-31T12:00Z, or 2h (ago)",
    }),
    ...flagsOf(restoreTopic),
    "skip-damaged": flag({ about: "leave out the records whose objects are missing or damaged" }),
  },
  examples: [
    ["moldau topic restore orders --groups", "undo a deletion"],
    ["moldau topic restore orders --at 2h --as orders-old", "as it was two hours ago"],
    [
      "moldau topic restore orders --at 2h --groups --replace",
      "undo a bad deployment; then run topic keep-newer",
    ],
  ],
  shape: restoreChangeShape,
  rules: [refuseWith("--at", "--point")],
  async run({ terminal, args: [topic = ""], options, connect }): Promise<ExitCode> {
    const { at, point = "", as: target = topic } = options;
    const timeMs = at === undefined ? -1 : readPastTime(terminal, at, "at");
    const choice = {
      topic,
      target,
      point,
      timeMs,
      withGroups: options.groups === true,
      replace: options.replace === true,
      skipDamaged: options["skip-damaged"],
    };
    const cluster = await connect();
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
  },
});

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
