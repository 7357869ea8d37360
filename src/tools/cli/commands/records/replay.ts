import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../../common/core/quantity-text.ts";
import { nameOfRecord } from "../../../../common/core/topic-partition.ts";
import { RateLimit } from "../../../changes/copies/rate-limit.ts";
import { countRecords, Replay, type ReplaySource } from "../../../changes/copies/replay.ts";
import { withFailedRecord, type Written } from "../../../changes/copies/topic-writer.ts";
import { difference, type Outcome } from "../../../changes/plan.ts";
import { copyReaderWarnings } from "../../../changes/risks/copy-readers.ts";
import { MovedKeys, ShiftedOffsets } from "../../../changes/risks/copy-risks.ts";
import { parseSpans, spansText, type Place } from "../../../selection/offset-spans.ts";
import { hasConditions } from "../../../selection/selection.ts";
import { alias, type Options } from "../../command-line/command.ts";
import {
  selector,
  choice,
  flag,
  givenOf,
  text,
  whole,
  fileName,
} from "../../command-line/option.ts";
import { refuseWith, refuseWithout, warnWith } from "../../command-line/flag-rules.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { mayWriteTo, OutputFile } from "../../files/write-file.ts";
import { stringifyJson } from "../../output/listing.ts";
import { COMPRESSIONS } from "../../parsing/choices.ts";
import { fetchingOf } from "../../records/client-properties.ts";
import { conditionsOf, recordDecoderOf } from "../../records/conditions.ts";
import { letterChoice } from "../../records/letter-filter.ts";
import { read, type RecordSink } from "../../records/reader.ts";
import type { Reading } from "../../records/reading.ts";
import { bothOf, choiceOf, type RecordChoice } from "../../records/record-choice.ts";
import { recordToJson } from "../../records/record-json.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { Problem, problemOf, usageProblem } from "../../terminal/problem.ts";
import { withStop } from "../../terminal/stop-signal.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import { changeCommand } from "../change-command.ts";
import { carryOut } from "../change-plan.ts";
import { readingOf } from "./consume.ts";
import { producerOptions } from "./produce.ts";
import { POSITIONS_HELP, readingOptions } from "./reading-options.ts";
import { changeOf, fromFile, printPlan } from "./replay-file.ts";

const { idle: _idle, "until-end": _untilEnd, ...readingToEnd } = readingOptions;

export const replay = changeCommand({
  name: "replay",
  about: "Copy records of a topic to another one, or to a file, and back",
  details:
    "Keys, values, headers and timestamps are kept. Files have one record per line, in the format of consume " +
    "-o ndjson.",
  args: [
    { name: "<source>", about: "topic, or file with --from-file", completes: "topics" },
    {
      name: "[target]",
      about: "topic to write to, unless --to-file is given",
      completes: "topics",
    },
  ],
  options: {
    from: text({ takes: "position", about: `${POSITIONS_HELP} (default: earliest)` }),
    ...readingToEnd,
    offsets: selector({
      takes: "ranges",
      about: "only these offsets, such as 0:5-9,1:17, from a dry run or a replay that stopped",
    }),
    cause: selector({
      takes: "id",
      about: "only the dead letters with this cause, from group failures --topic",
    }),
    follow: flag({ about: "continue with new records after the end" }),
    "from-file": flag({ about: "read the source from an ndjson file" }),
    "from-line": whole({
      takes: "number",
      min: 1,
      about: "start at this line of the file, to continue a replay",
    }),
    lines: selector({ takes: "ranges", about: "only these lines of the file, such as 2,5-9,40-" }),
    "to-file": fileName({ about: "write the records to a file; - for stdout" }),
    "keep-partitions": flag({ about: "write each record to the partition it came from" }),
    "new-timestamps": flag({ about: "use the current time instead of the records' timestamps" }),
    rate: whole({ takes: "count", min: 1, about: "maximum records per second" }),
    create: flag({ about: "create the target with the partitions and settings of the source" }),
    compression: choice({
      short: "z",
      takes: "codec",
      of: COMPRESSIONS,
      about: "none (default), gzip, snappy, lz4 or zstd",
    }),
  },
  examples: [
    ["moldau replay orders orders-copy --create", "copy everything up to the current end"],
    [
      "moldau replay orders orders-retry --from 1h --text timeout",
      "copy the records of the last hour with a word",
    ],
    [
      "moldau replay jobs-dead jobs --cause 3f2a91c0",
      "return dead letters to all readers of a topic",
    ],
    ["moldau replay orders --to-file orders.ndjson -n 1000", "a fixture for tests"],
    ["moldau replay --from-file orders.ndjson orders --dry-run", "count the records in the file"],
  ],
  rules: [
    refuseWith(
      "--from --until --offsets --partition --uncommitted --follow --to-file",
      "--from-file",
    ),
    refuseWithout("--from-line --lines", "--from-file"),
    refuseWith("--from-line", "--lines"),
    warnWith("--follow", "--until"),
    refuseWith("--new-timestamps", "--to-file", "give it to the replay from the file"),
    warnWith(
      `--keep-partitions --create --compression --template
      --output=table --output=json --output=yaml --output=csv --output=spreadsheet --output=id`,
      "--to-file",
      "the file is always plain ndjson",
    ),
  ],
  run({ terminal, args: [source = "", target], options }): Promise<ExitCode> {
    const file = options["to-file"];
    if ((target === undefined) === (file === undefined)) {
      throw usageProblem("name a target: a topic, or --to-file");
    }
    if (options["from-file"]) return fromFile(terminal, source, target ?? "", options);
    const conditions = conditionsOf(options);
    return withStop((signal) =>
      withCluster(terminal, options, async (cluster, properties) => {
        const decoder = hasConditions(conditions) && (await recordDecoderOf(terminal, options));
        const choose = (): RecordChoice | undefined =>
          bothOf(
            letterChoice({ cause: options.cause, target }),
            decoder ? choiceOf(conditions, decoder) : undefined,
          );
        const reading = boundedReading(terminal, source, options);
        const run = { terminal, options, properties, cluster, source, reading, choose, signal };
        return target === undefined ? toFile(run, file ?? "") : toTopic(run, target);
      }),
    );
  },
});

export const recordReplay = alias("record replay", replay);

interface Run {
  readonly terminal: Terminal;
  readonly options: Options<typeof replay>;
  readonly properties: ReadonlyMap<string, string>;
  readonly cluster: Cluster;
  readonly source: string;
  readonly reading: Reading;
  /** A choice counts the records that it sees, so each reading needs its own. */
  readonly choose: () => RecordChoice | undefined;
  readonly signal: AbortSignal;
}

/** Reads up to the current end, unless there is `--follow`: a topic can be copied into itself. */
function boundedReading(
  terminal: Terminal,
  source: string,
  options: Options<typeof replay>,
): Reading {
  const offsets = options.offsets === undefined ? undefined : parseSpans(options.offsets);
  const reading = { ...readingOf(terminal, [source], options, "earliest"), offsets };
  if (options.follow || reading.until !== undefined) return reading;
  return { ...reading, until: { kind: "latest" } };
}

const UNCOMMITTED_COPY =
  "The copy can have records of aborted and open transactions, and they look committed there. To copy only committed records, leave out";

async function readSource(run: Run, sink: RecordSink): Promise<void> {
  const { terminal, options, properties } = run;
  if (options.uncommitted || fetchingOf(properties, false).isolation === "read_uncommitted") {
    const cause = options.uncommitted ? "--uncommitted" : "isolation.level=read_uncommitted";
    await printWarnings(terminal, [`${UNCOMMITTED_COPY} ${cause}.`]);
  }
  const reading = { ...run.reading, choice: run.choose() };
  await printWarnings(terminal, await read({ ...run, reading, isCopied: true }, sink));
}

async function toFile(run: Run, file: string): Promise<ExitCode> {
  const { terminal, options, cluster, source, signal } = run;
  const { rate: perSecond = Infinity } = options;
  const isDry = options["dry-run"];
  const rate = new RateLimit(cluster.platform.clock, isDry ? Infinity : perSecond);
  const isStdout = file === "-";
  if (!isStdout && !isDry && !(await mayWriteTo(terminal, options, file))) return ExitCode.failed;
  const out = isStdout || isDry ? undefined : new OutputFile(file, { isLive: options.follow });
  let count = 0;
  const shifted = new ShiftedOffsets();
  try {
    await readSource(run, {
      async take(records) {
        for (const record of records) {
          await rate.next(signal);
          if (signal.aborted) return;
          count++;
          shifted.add(record);
          const line = `${stringifyJson(recordToJson(record))}\n`;
          if (isStdout && !isDry) await write(terminal.stdout, line);
          else await out?.write(line);
        }
      },
      // With --follow, the file must not keep its old lines while the first record is awaited.
      afterPoll: async (isWaiting) => (isWaiting && count === 0 ? out?.write("") : undefined),
    });
    if (count > 0 || !signal.aborted) await out?.close();
  } finally {
    await out?.release();
  }
  // The offsets of groups matter only for a copy of the whole topic.
  const isPart = givenOf(options, ["from", "offsets", "cause"]).length > 0;
  if (!isPart && !hasConditions(conditionsOf(options)))
    await printWarnings(terminal, shifted.warnings());
  const what = `${countText(count, "record")} of ${source}`;
  const done = isDry ? `would write ${what} to ${file}` : `wrote ${what} to ${file}`;
  await write(terminal.stderr, `${paintFor(terminal, terminal.stderr).dim(done)}\n`);
  if (signal.aborted && !options.follow) throw interruptionOf(source);
  return ExitCode.ok;
}

/** Only a copy that follows its source is complete when a signal ends it. */
function interruptionOf(source: string): Problem {
  return new Problem("MLD3006", `stopped before the end of ${source}, so the copy lacks records`, {
    exitCode: ExitCode.partial,
  });
}

/** Copies the records, and reports the target topic as a change. */
async function toTopic(run: Run, target: string): Promise<ExitCode> {
  const { terminal, options, properties, cluster, source, signal } = run;
  const { create, "keep-partitions": keepPartitions, "new-timestamps": newTimestamps } = options;
  await printWarnings(terminal, await copyReaderWarnings(cluster, { source, target }));
  const moved = keepPartitions ? undefined : await MovedKeys.of(cluster, source, target);
  const how = { source, target, create, keepPartitions, newTimestamps };
  const prepared = await Replay.prepare(cluster, how, options["dry-run"]);
  if (prepared.partitions === 0 && !create)
    await printWarnings(terminal, [`There is no topic ${target}, so the replay needs --create.`]);
  await printWarnings(terminal, prepared.retention.warnings);
  const existing = { ...run.reading, until: run.reading.until ?? ({ kind: "latest" } as const) };
  await prepared.checkRetention(async (sink, stop) => {
    await read({ ...run, reading: { ...existing, choice: run.choose() }, signal: stop }, sink);
  }, signal);
  let planned = "";
  const records: ReplaySource = (sink, stop) =>
    readSource(
      { ...run, signal: stop },
      {
        begin(offsets) {
          planned = spansText(offsets);
          sink.begin?.(offsets);
        },
        async take(batch) {
          await printWarnings(terminal, moved?.warningsFor(batch) ?? []);
          await sink.take(batch);
        },
      },
    );
  if (options["dry-run"]) {
    const count = await countRecords(records, signal);
    const note = `To leave out newer records, ${repetitionOf(run, planned, 0)}`;
    return printPlan(terminal, options, target, count, count === 0 ? undefined : note);
  }
  const { transactionTimeoutMs: _timeout, ...sending } = producerOptions(options, properties);
  return carryOut(terminal, options, {
    changes: [changeOf(target, [])],
    apply: async (): Promise<readonly Outcome[]> => {
      const written = await prepared.copy(records, { signal, perSecond: options.rate }, sending);
      const differences = [difference("records", null, `+${written.count}`)];
      return [{ differences, error: failureOf(run, written) }];
    },
  });
}

/** Says what is copied in spite of an error or a stop, and how to copy the rest. */
function failureOf(run: Run, written: Written): unknown {
  const { source, options } = run;
  const { count, failed, rest, isAllSent } = written;
  const error = written.error ?? (isAllSent || options.follow ? undefined : interruptionOf(source));
  if (error === undefined || (count === 0 && failed === undefined)) return error;
  const { code, message, remedy, exitCode } = problemOf(error);
  const nameOf = (place: Place): string => nameOfRecord({ ...place, topic: source });
  const copied = `${countText(count, "record")} ${count === 1 ? "is" : "are"} copied`;
  // The remedy of the error comes last, because it may end in a command.
  const again = `to copy only the rest, ${repetitionOf(run, spansText(rest), count)}`;
  const parts = [withFailedRecord(written, nameOf, message), copied];
  const hasRest = count > 0 && rest.size > 0;
  return new Problem(code, [...parts, ...(hasRest && remedy ? [again] : [])].join("; "), {
    remedy: remedy ?? (hasRest ? again : undefined),
    exitCode: count === 0 ? exitCode : ExitCode.partial,
    cause: error,
  });
}

/** The flags that choose these offsets later, when a position such as `1h` or `-10` has moved. */
function repetitionOf({ options, reading }: Run, offsets: string, copied: number): string {
  const { from, until } = reading;
  const flags = [
    ...(from.kind === "time" ? [`--from s@${from.timeMs}`] : []),
    ...(until?.kind === "time" ? [`--until s@${until.timeMs}`] : []),
    ...(options.count === undefined ? [] : [`--count ${options.count - copied}`]),
    `--offsets ${offsets}`,
  ];
  const given = givenOf(options, ["from", "until", "count", "offsets"]);
  const without = given.length === 0 ? "" : `without your --${given.join(" and --")}, and `;
  return `repeat the command ${without}with ${flags.join(" ")}`;
}
