import type { LogPosition } from "../../../../common/core/topic-partition.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import type { Position } from "../../../../libraries/client/consumer/consumer-options.ts";
import type { DeadLetter } from "../../../../libraries/client/failures/letter-formats.ts";
import { countText, durationText } from "../../../../common/core/quantity-text.ts";
import { shellWord } from "../../../../common/core/shell-word.ts";
import { binaryKeyOf } from "../../../selection/binary-key.ts";
import { valueText } from "../../../selection/field.ts";
import {
  dayBefore,
  followRecord,
  marksOf,
  marksOfText,
  parseTraceId,
  TRAIL_REACH_MS,
  type TrailMarks,
  type TrailStep,
} from "../../../selection/follow-record.ts";
import { followedPlaces } from "../../../selection/followed-places.ts";
import { isBinary } from "../../../selection/key-pattern.ts";
import { RecordDecoder } from "../../../selection/record-decoder.ts";
import { SelectionScan } from "../../../selection/selection-scan.ts";
import { alias } from "../../command-line/command.ts";
import { selector, text } from "../../command-line/option.ts";
import { printItems } from "../../output/listing.ts";
import { field, nullable, shape } from "../../output/shape.ts";
import type { Column } from "../../output/table.ts";
import { recordPosition } from "../../../changes/input/dead-letters.ts";
import { parsePosition } from "../../../changes/input/position.ts";
import { conditionsOf, serdeOf } from "../../records/conditions.ts";
import type { PrintableRecord } from "../../records/printable.ts";
import { throwUndecodable } from "../../records/record-choice.ts";
import { recordShape, recordToJson, type RecordJson } from "../../records/record-json.ts";
import { timeText } from "../../records/record-printer.ts";
import { PrintedSchemas } from "../../records/printed-schemas.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { Problem, usageProblem } from "../../terminal/problem.ts";
import { write } from "../../terminal/terminal.ts";
import { queryCommand } from "../query-command.ts";
import { answerQuestion } from "./question.ts";
import { POSITIONS_HELP, readingOptions, ONLY_COMMITTED } from "./reading-options.ts";

const stepShape = shape("TrailStep", "one record with the key or the trace id", {
  ...recordShape.fields,
  foundBy: field.choice(["key", "trace"], "what the record shares"),
  afterMs: nullable(field.integer("time since the record before")),
  deadLetter: nullable(
    field.text("for an entry of a dead letter topic: its kind, group and error"),
  ),
  waitingGroups: field.list(field.text(""), "groups that have not committed beyond the record"),
  emptyGroups: field.list(field.text(""), "the waiting groups that have no members"),
});

type Step = RecordJson & ReturnType<typeof factsOf>;

export const follow = queryCommand({
  name: "follow",
  about: "Show the records with one key or trace id in all topics, as a timeline",
  details:
    "Name a key or a trace id. With --key-is, --trace or --record, the arguments are the topics to search instead. It reads committed records. A time in --from or --until refers to the timestamp of each record.",
  args: [
    {
      name: "[topic...]",
      about:
        "a key or trace id; with --key-is, --trace or --record: topics (default: all but internal ones)",
      completes: "topics",
    },
  ],
  options: {
    "key-is": selector({ takes: "text", about: "find the records with this key" }),
    trace: selector({ takes: "id", about: "find the records with this trace id in traceparent" }),
    record: selector({
      takes: "topic-partition@offset",
      about: "take key and trace id from this record, and search a day before and after it",
    }),
    from: text({ takes: "position", about: `${POSITIONS_HELP} (default: 24h)` }),
    until: readingOptions.until,
  },
  examples: [
    ["moldau follow order-17", "what happened to this order in the last 24 hours"],
    ["moldau follow orders payments --key-is order-17", "search only these topics"],
    ["moldau follow orders payments --record orders-0@17", "start from one record"],
  ],
  shape: stepShape,
  rules: [ONLY_COMMITTED],
  async run({ terminal, args, options, connect }): Promise<ExitCode> {
    const nowMs = terminal.platform.clock.nowMs();
    const { key } = conditionsOf(options);
    const traceId = options.trace === undefined ? undefined : parseTraceId(options.trace);
    const place =
      options.record === undefined ? undefined : recordPosition(options.record, "--record");
    if (place !== undefined && (key ?? traceId) !== undefined)
      throw usageProblem("name what to follow: either --record, or --key-is, --trace or both");
    const word = (place ?? key ?? traceId) === undefined ? wordOf(args) : undefined;
    const named =
      word === undefined
        ? { key, traceId, topics: args.length > 0 ? args : undefined }
        : marksOfText(word);
    const [givenFrom, givenUntil] = (["from", "until"] as const).map((name) =>
      options[name] === undefined ? undefined : parsePosition(options[name], nowMs, name),
    );
    const cluster = await connect();
    const serde = await serdeOf(terminal, options);
    const decoder = new RecordDecoder(serde);
    const start = place && (await startAt(cluster, place, decoder).catch(throwUndecodable));
    const until = givenUntil ?? dayAfter(start?.timestamp ?? nowMs, nowMs);
    const from = givenFrom ?? dayBefore(start?.timestamp ?? nowMs, until);
    const request = { ...named, ...start?.marks, from, until };
    const schemas = serde && new PrintedSchemas(terminal, serde, decoder);
    const show = async (record: PrintableRecord): Promise<RecordJson> => {
      await schemas?.prepare([record]);
      return recordToJson(record, { key: schemas?.decoder, value: schemas?.decoder });
    };
    const label = (at: LogPosition, given: string = at.kind): string =>
      at.kind === "time" ? timeText(at.timeMs, false, nowMs) : given;
    return answerQuestion(
      terminal,
      (asking) => followRecord(cluster, request, { ...asking, decoder, show }),
      async ({ steps, topics }) => {
        const items = steps.map((step) => ({ ...step.record, ...factsOf(step) }));
        await printItems<Step>(terminal, options, {
          items,
          columns: columnsAt(nowMs),
          id: placeOf,
          empty: "No record matches.",
        });
        const range = `from ${label(from, options.from)} until ${label(until, options.until)}`;
        const hint = givenFrom === undefined ? " For older records, add --from." : "";
        const places = followedPlaces(request, steps.length);
        await write(
          terminal.stderr,
          `Searched ${countText(topics.length, "topic")} ${range}.${hint}\n${places ? `${places}\n` : ""}${topicHint(word, topics)}`,
        );
      },
    );
  },
});

export const recordFollow = alias("record follow", follow);

/** The key or trace id of a command without a flag that names one. */
function wordOf(args: readonly string[]): string {
  const [word = ""] = args;
  if (args.length > 1) {
    const topics = args.slice(0, -1).map(shellWord).join(" ");
    throw usageProblem(
      `name one key or trace id, not ${args.length}`,
      `to search only some topics, write: moldau follow ${topics} --key-is ${shellWord(args.at(-1)!)}`,
    );
  }
  if (word.trim() !== "") return word;
  throw usageProblem("name a key or a trace id to follow", "for example: moldau follow order-17");
}

/** `tail -f` and `kubectl logs --follow` suggest that this command prints the new records of a topic. */
function topicHint(word: string | undefined, topics: readonly string[]): string {
  if (word === undefined || !topics.includes(word)) return "";
  return `"${word}" was searched as a key. For the new records of that topic, use: moldau tail ${word}\n`;
}

async function startAt(
  cluster: Cluster,
  { topic, partition, offset }: Position,
  decoder: RecordDecoder,
): Promise<{ readonly marks: TrailMarks; readonly timestamp: number }> {
  const range = {
    from: { kind: "offset", offset },
    until: { kind: "offset", offset: offset + 1 },
  } as const;
  const scan = new SelectionScan(
    cluster,
    { topics: [topic], partitions: [partition], ...range },
    { decoder },
  );
  for await (const [record] of scan.batches())
    if (record) return { marks: await marksOf(record, decoder), timestamp: record.timestamp };
  throw new Problem("MLD3012", `no committed record was found at ${topic}-${partition}@${offset}`, {
    remedy: scan.notes()[0] ?? `list the records: moldau consume ${topic} -e -o id`,
    exitCode: ExitCode.notFound,
  });
}

/** A record without a timestamp has -1, so its search has no limits. */
function dayAfter(timeMs: number, nowMs: number): LogPosition {
  const untilMs = timeMs + TRAIL_REACH_MS;
  return timeMs >= 0 && untilMs < nowMs ? { kind: "time", timeMs: untilMs } : { kind: "latest" };
}

function factsOf(step: TrailStep<unknown>) {
  const { timestamp, foundBy, afterMs, letter, waitingGroups, emptyGroups } = step;
  const deadLetter = letter === undefined ? null : letterText(letter);
  return { timestamp, foundBy, afterMs: afterMs ?? null, deadLetter, waitingGroups, emptyGroups };
}

function letterText({ kind, group, name, message }: DeadLetter): string {
  const what = kind === "letter" ? "dead letter" : `${kind} entry for a dead letter`;
  return [group === undefined ? what : `${what} of ${group}`, name, message]
    .filter(Boolean)
    .join(": ");
}

function placeOf({ topic, partition, offset }: Step): string {
  return `${topic}-${partition}@${offset}`;
}

/** A key as `--key-is` takes it. */
function keyLabel({ key, keyBase64, keySchema }: Step): string | null {
  if (key === null || keySchema !== undefined) return key === null ? null : valueText(key);
  const bytes =
    keyBase64 === undefined ? Buffer.from(valueText(key)) : Buffer.from(keyBase64, "base64");
  if (!isBinary(bytes)) return bytes.toString("utf8");
  const binary = binaryKeyOf(bytes);
  return binary === undefined ? `0x${bytes.toString("hex")}` : `${binary.text} (${binary.type})`;
}

function stateOf({ deadLetter, waitingGroups, emptyGroups }: Step): string {
  const groups = waitingGroups.map((name) =>
    emptyGroups.includes(name) ? `${name} (no members)` : name,
  );
  const waiting = groups.length > 0 && `waits for ${groups.join(", ")}`;
  return [deadLetter, waiting].filter(Boolean).join("; ");
}

function columnsAt(nowMs: number): Column<Step>[] {
  const content = (step: Step, part: "key" | "value"): string | null =>
    step[part] === null ? null : valueText(step[part] ?? step[`${part}Base64`]);
  const gap = (ms: number): string => (ms < 10_000 ? `+${ms} ms` : `+${durationText(ms)}`);
  return [
    ...(["topic", "partition", "offset"] as const).map((name) => ({
      field: name,
      programsOnly: true,
    })),
    {
      field: "timestamp",
      title: "time",
      text: ({ timestamp }) => timeText(timestamp, false, nowMs),
    },
    {
      field: "afterMs",
      title: "after",
      text: ({ afterMs }) => (afterMs === null ? null : gap(afterMs)),
      right: true,
    },
    { title: "record", of: placeOf, peopleOnly: true },
    { field: "foundBy", title: "found by", wide: true },
    {
      title: "state",
      of: stateOf,
      peopleOnly: true,
      shrinks: true,
      color: ({ deadLetter }) => (deadLetter === null ? "yellow" : "red"),
    },
    { field: "deadLetter", programsOnly: true },
    {
      title: "waitingGroups",
      of: ({ waitingGroups }) => waitingGroups.join(" "),
      programsOnly: true,
    },
    { title: "key", of: (step) => content(step, "key"), text: keyLabel, shrinks: true },
    { title: "value", of: (step) => content(step, "value"), shrinks: true },
  ];
}
