import {
  listDeadLetters,
  type DeadLetterCause,
  type DeadLetterList,
  type FailingRecord,
} from "../../../client/admin/dead-letters/list-letters.ts";
import type { Position } from "../../../client/consumer/consumer-options.ts";
import { errorText, failureText } from "../../../client/failures/failure-text.ts";
import { countText, durationText } from "../../../core/quantity-text.ts";
import { shellWord } from "../../../core/shell-word.ts";
import { topicPartitionName } from "../../../core/topic-partition.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { printItems, readByPeople } from "../../output/listing.ts";
import { renderTable, type Column } from "../../output/table.ts";
import { messageLines } from "../../resources/dead-letters.ts";
import { namingMissingGroup } from "../../resources/groups.ts";
import { partitionNumbersOf } from "../../resources/topics.ts";
import type { FailureRow } from "../../shapes/group.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { groupFailures } from "../../specs/group.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { drawProgress, progressBar } from "../../terminal/progress.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import { checkReaders } from "../../../changes/groups/dead-letters.ts";

/** `moldau group failures`. */
export function run(
  terminal: Terminal,
  [group]: readonly string[],
  options: Options<typeof groupFailures>,
): Promise<ExitCode> {
  const { topic } = options;
  if (group === undefined && topic === undefined)
    throw usageProblem("name a group, or a dead letter topic with --topic");
  return withCluster(terminal, options, async (cluster) => {
    if (topic !== undefined) await partitionNumbersOf(cluster, topic);
    const onProgress = (share: number): void =>
      drawProgress(terminal, `${progressBar(share)}  reading dead letters`);
    const reading = listDeadLetters(cluster, { group, topic, onProgress });
    const list = await namingMissingGroup(cluster, group ?? "", reading).finally(() =>
      drawProgress(terminal, ""),
    );
    const nowMs = cluster.platform.clock.nowMs();
    // The ids are for `--cause`, and a record that is still retried has none.
    const failing = options.output === "id" ? [] : list.failing;
    const items = [...failing.map((one) => failingRow(group, one)), ...list.causes.map(causeRow)];
    const columns = columnsOf(group, nowMs);
    const listing = { items, columns, id: ({ cause }: FailureRow) => cause ?? "", empty: "" };
    await printItems(terminal, options, listing, (wide) => {
      const { red } = paintFor(terminal, terminal.stdout);
      const lines = failing.map((one) => `${red("✗")} ${failureText(one, nowMs)}\n`).join("");
      const causes = items.filter(({ kind }) => kind === "dead-letters");
      const table =
        causes.length === 0 ? "" : renderTable(terminal, { items: causes, columns }, wide);
      const messages = wide ? list.causes.map(differingMessages) : [];
      return [lines, table, ...messages].filter(Boolean).join("\n");
    });
    await printWarnings(terminal, warningsOf(list));
    // A topic that the user has named may be that of a group which never runs requests.
    const own = list.causes.filter(({ queued }) => topic === undefined || (queued ?? 0) > 0);
    if (group !== undefined && own.length > 0) {
      const topics = own.map((cause) => cause.topic);
      await printWarnings(terminal, (await checkReaders(cluster, group, topics)).warnings);
    }
    if (readByPeople(terminal, options))
      await write(terminal.stderr, `${advice(list, group, topic)}\n`);
    return ExitCode.ok;
  });
}

function differingMessages({ id, messages, dead }: DeadLetterCause): string {
  return messages.length < 2
    ? ""
    : `Cause ${id} has these messages:\n${messageLines(messages, dead)}`;
}

function positionText({ topic, partition, offset }: Position): string {
  return `${topicPartitionName(topic, partition)}@${offset}`;
}

function failingRow(group: string | undefined, failure: FailingRecord): FailureRow {
  return {
    kind: "failing",
    cause: null,
    group: group ?? null,
    name: failure.name,
    message: failure.message ?? null,
    record: positionText(failure),
    firstAt: failure.sinceMs,
    attempts: failure.attempts,
    heldBy: failure.heldBy ?? null,
  };
}

function causeRow(cause: DeadLetterCause): FailureRow {
  const { id, group, name, message, writer, dead, queued, shortened, example } = cause;
  return {
    kind: "dead-letters",
    cause: id,
    group,
    name,
    message,
    record: example.origin && positionText(example.origin),
    firstAt: cause.firstMs,
    lastAt: cause.lastMs,
    dead,
    queued,
    shortened,
    writer,
    letter: positionText(example.letter),
    example: example.message,
  };
}

function columnsOf(group: string | undefined, nowMs: number): readonly Column<FailureRow>[] {
  const time = (title: string, field: "firstAt" | "lastAt"): Column<FailureRow> => ({
    title,
    field,
    of: (row) => row[field],
    text: (row) => `${durationText(Math.max(0, nowMs - (row[field] ?? nowMs)))} ago`,
    wide: field === "firstAt",
  });
  return [
    { title: "kind", of: ({ kind }) => kind, programsOnly: true },
    { title: "cause", of: ({ cause }) => cause },
    { title: "group", of: (row) => row.group, wide: group !== undefined },
    { title: "dead", of: ({ dead }) => dead, right: true },
    { title: "queued", of: ({ queued }) => queued, right: true, wide: group === undefined },
    { title: "shortened", of: ({ shortened }) => shortened, right: true, wide: true },
    time("first", "firstAt"),
    time("last", "lastAt"),
    { title: "record", of: ({ record }) => record },
    {
      title: "error",
      of: ({ name, message }) => errorText({ name, message: message ?? undefined }),
      peopleOnly: true,
      shrinks: true,
    },
    { title: "name", of: ({ name }) => name, programsOnly: true },
    { title: "message", of: ({ message }) => message, programsOnly: true },
    { title: "attempts", of: ({ attempts }) => attempts, programsOnly: true },
    { title: "heldBy", of: ({ heldBy }) => heldBy, programsOnly: true },
    { title: "writer", of: ({ writer }) => writer, wide: true },
    { title: "letter", of: ({ letter }) => letter, wide: true },
    { title: "example", of: ({ example }) => example, wide: true },
  ];
}

function warningsOf({ causes, unlisted, unrecognized }: DeadLetterList): string[] {
  const shortened = causes.reduce((sum, cause) => sum + cause.shortened, 0);
  const warnings = [
    [
      unlisted,
      `The list is limited to ${causes.length} causes, and leaves out ${countText(unlisted, "letter")}.`,
    ],
    [shortened, `Shortened letters cannot run again, and the list has ${shortened}.`],
    [
      unrecognized,
      `The list leaves out ${countText(unrecognized, "record")} without the headers of a dead letter. Connect adds them with errors.deadletterqueue.context.headers.enable=true.`,
    ],
  ] as const;
  return warnings.filter(([count]) => count > 0).map(([, text]) => text);
}

/** The next step, or why the list is empty. */
function advice({ topics, causes }: DeadLetterList, group?: string, topic?: string): string {
  if (topics.length === 0)
    return "The group names no dead letter topic. For a share group, a stream program or another client, give it with --topic.";
  if (causes.length === 0) return "There are no dead letters.";
  if (causes.every(({ dead }) => dead === 0))
    return "Queued letters run while a member of the group reads the dead letter topic.";
  if (group !== undefined && topic === undefined)
    return `Run them again with: moldau group rerun ${shellWord(group)} --cause CAUSE`;
  return (
    "A consumer with the option deadLetter runs its own again with: moldau group rerun GROUP --cause CAUSE\n" +
    `Others return to all readers of a topic with: moldau replay ${topic} TOPIC --cause CAUSE`
  );
}
