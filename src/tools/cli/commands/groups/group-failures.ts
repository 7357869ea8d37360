import { listFailingKeys, type FailingKey } from "../../../admin/waiting-keys.ts";
import { checkReaders } from "../../../changes/groups/dead-letters.ts";
import {
  listDeadLetters,
  type DeadLetterCause,
  type DeadLetterList,
  type FailingRecord,
} from "../../../../libraries/client/admin/dead-letters/list-letters.ts";
import { errorText } from "../../../../libraries/client/failures/failure-text.ts";
import { countText, durationText } from "../../../../common/core/quantity-text.ts";
import { shellWord } from "../../../../common/core/shell-word.ts";
import { nameOfRecord } from "../../../../common/core/topic-partition.ts";
import { selector } from "../../command-line/option.ts";
import { printItems, readByPeople } from "../../output/listing.ts";
import { field, nullable, optional, shape, type ItemOf } from "../../output/shape.ts";
import { renderTable, type Column } from "../../output/table.ts";
import { messageLines } from "../../resources/dead-letters.ts";
import { failingLines } from "../../resources/failing-records.ts";
import { namingMissingGroup } from "../../resources/groups.ts";
import { partitionNumbersOf } from "../../resources/topics.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { drawProgress, progressBar } from "../../terminal/progress.ts";
import { write } from "../../terminal/terminal.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import { queryCommand } from "../query-command.ts";
import { groupArgument } from "./group-options.ts";
import { errorMessage, errorName, heldBy } from "./group-shape.ts";
import { describeGroups } from "../../../../libraries/client/calls/describe-groups.ts";

/** A share group has no commits in which its members could note a failure. */
const UNLISTED_JOBS =
  "A job that is stuck, or has been failing for less than 30 seconds, may be missing here. The program's log has it.\n" +
  "To end a job that keeps failing, let the function throw Unprocessable for it. To run a stuck one again, restart the program.";

const failureShape = shape(
  "Failure",
  "a record that fails now, or the dead letters with one cause",
  {
    kind: field.choice(
      ["failing", "waiting-key", "dead-letters"],
      "failing is a record that the group still retries, and waiting-key a key that has failed and is behind",
    ),
    cause: nullable(field.text("id for --cause")),
    group: nullable(field.text("the group or connector; null if the letters name none")),
    name: errorName,
    message: errorMessage,
    record: nullable(
      field.text("the failing record, or that of the newest letter, such as orders-0@17"),
    ),
    firstAt: field.integer(
      "time of the first failure or the oldest letter, in milliseconds since 1970",
    ),
    key: optional(nullable(field.text("the waiting key; null if it was not read"))),
    attempts: optional(field.integer("how often the failing record has failed")),
    heldBy: optional(nullable(heldBy)),
    lastAt: optional(field.integer("time of the newest letter")),
    dead: optional(field.integer("letters that are neither queued nor discarded")),
    queued: optional(
      nullable(field.integer("letters that wait to run again; null without a group")),
    ),
    shortened: optional(
      field.integer("dead letters that lack their record or origin, and cannot run again"),
    ),
    writer: optional(field.text("moldau, broker, connect, kafka-streams or spring")),
    letter: optional(field.text("position of the newest letter in the dead letter topic")),
    example: optional(field.text("whole message of the newest letter's error")),
  },
);

type FailureRow = ItemOf<typeof failureShape>;

export const groupFailures = queryCommand({
  name: "group failures",
  about: "Show the records that a group fails on, and its dead letters by cause",
  details:
    "A cause is the name of an error and its message without numbers, ids and quoted strings. With --topic the " +
    "command also reads the letters of brokers, stream programs, Kafka Connect, Kafka Streams and Spring.",
  args: [{ ...groupArgument, name: "[group]" }],
  options: {
    topic: selector({
      short: "t",
      takes: "topic",
      about: "read this dead letter topic",
      completes: "topics",
    }),
  },
  examples: [
    ["moldau group failures billing", "errors and dead letters by cause"],
    ["moldau group failures billing -o wide", "with the whole message of an example"],
    ["moldau group failures --topic jobs-dead", "the letters of all writers of a topic"],
  ],
  shape: failureShape,
  async run({ terminal, args: [group], options, connect }): Promise<ExitCode> {
    const { topic } = options;
    if (group === undefined && topic === undefined)
      throw usageProblem("name a group, or a dead letter topic with --topic");
    const cluster = await connect();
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
    const keys =
      group === undefined || options.output === "id" ? [] : await listFailingKeys(cluster, group);
    const waiting = keys.map((one) => keyRow(group, one));
    const items = [
      ...failing.map((one) => failingRow(group, one)),
      ...waiting,
      ...list.causes.map(causeRow),
    ];
    const columns = columnsOf(group, nowMs);
    const listing = { items, columns, id: ({ cause }: FailureRow) => cause ?? "" };
    await printItems(terminal, options, listing, (wide) => {
      const lines = failingLines(terminal, group ?? "", failing, list.topics);
      const causes = items.filter(({ kind }) => kind === "dead-letters");
      const table =
        causes.length === 0 ? "" : renderTable(terminal, { items: causes, columns }, wide);
      const messages = wide ? list.causes.map(differingMessages) : [];
      const keyTable =
        waiting.length === 0
          ? ""
          : renderTable(terminal, { items: waiting, columns: keyColumns(nowMs) }, wide);
      return [lines, keyTable, table, ...messages].filter(Boolean).join("\n");
    });
    await printWarnings(terminal, [...(list.warnings ?? []), ...warningsOf(list)]);
    // A topic that the user has named may be that of a group which never runs requests.
    const own = list.causes.filter(({ queued }) => topic === undefined || (queued ?? 0) > 0);
    if (group !== undefined && own.length > 0) {
      const topics = own.map((cause) => cause.topic);
      await printWarnings(terminal, (await checkReaders(cluster, group, topics)).warnings);
    }
    if (!readByPeople(terminal, options)) return ExitCode.ok;
    await write(terminal.stderr, `${advice(list, group, topic)}\n`);
    const [described] = group === undefined ? [] : await describeGroups(cluster, [group]);
    if (described?.value?.type === "Share") await write(terminal.stderr, `${UNLISTED_JOBS}\n`);
    return ExitCode.ok;
  },
});

function differingMessages({ id, messages, dead }: DeadLetterCause): string {
  return messages.length < 2
    ? ""
    : `Cause ${id} has these messages:\n${messageLines(messages, dead)}`;
}

function failingRow(group: string | undefined, failure: FailingRecord): FailureRow {
  return {
    kind: "failing",
    cause: failure.cause ?? null,
    group: group ?? null,
    name: failure.name,
    message: failure.message ?? null,
    record: nameOfRecord(failure),
    firstAt: failure.sinceMs,
    attempts: failure.attempts,
    heldBy: failure.heldBy ?? null,
  };
}

function keyRow(group: string | undefined, waiting: FailingKey): FailureRow {
  return {
    kind: "waiting-key",
    cause: null,
    group: group ?? null,
    name: "",
    message: null,
    record: nameOfRecord(waiting),
    firstAt: waiting.sinceMs,
    key: waiting.key,
  };
}

function keyColumns(nowMs: number): readonly Column<FailureRow>[] {
  return [
    { field: "key", title: "waiting key", shrinks: true },
    { field: "record", title: "from" },
    {
      field: "firstAt",
      title: "first failure",
      text: ({ firstAt }) => `${durationText(Math.max(0, nowMs - firstAt))} ago`,
    },
  ];
}

function causeRow(cause: DeadLetterCause): FailureRow {
  const { id, group, name, message, writer, dead, queued, shortened, example } = cause;
  return {
    kind: "dead-letters",
    cause: id,
    group,
    name,
    message,
    record: example.origin && nameOfRecord(example.origin),
    firstAt: cause.firstMs,
    lastAt: cause.lastMs,
    dead,
    queued,
    shortened,
    writer,
    letter: nameOfRecord(example.letter),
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
    { field: "kind", programsOnly: true },
    { field: "cause" },
    { field: "group", wide: group !== undefined },
    { field: "dead", right: true },
    { field: "queued", right: true, wide: group === undefined },
    { field: "shortened", right: true, wide: true },
    time("first", "firstAt"),
    time("last", "lastAt"),
    { field: "record" },
    {
      title: "error",
      of: ({ name, message }) => errorText({ name, message: message ?? undefined }),
      peopleOnly: true,
      shrinks: true,
    },
    { field: "name", programsOnly: true },
    { field: "message", programsOnly: true },
    { field: "attempts", programsOnly: true },
    { field: "heldBy", programsOnly: true },
    { field: "writer", wide: true },
    { field: "letter", wide: true },
    { field: "example", wide: true },
    { field: "key", programsOnly: true },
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
    return "The group names no dead letter topic. A worker with deadLetter: false has none, and retries even an Unprocessable record.\nIf a stream program, another client or a share group writes letters that it does not read, give their topic with --topic.";
  if (causes.length === 0) return "There are no dead letters.";
  if (causes.every(({ dead }) => dead === 0))
    return "Queued letters run while a member of the group reads the dead letter topic.";
  if (group !== undefined && topic === undefined)
    return `Run them again with: moldau group rerun ${shellWord(group)} --cause CAUSE`;
  return (
    "A group with the option deadLetter runs its own again with: moldau group rerun GROUP --cause CAUSE\n" +
    `Others return to all readers of a topic with: moldau replay ${topic} TOPIC --cause CAUSE`
  );
}
