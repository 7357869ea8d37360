import { difference, type Outcome } from "../../../changes/plan.ts";
import { copyReaderWarnings } from "../../../changes/risks/copy-readers.ts";
import { CopyRetention } from "../../../../libraries/client/producer/copying/copy-retention.ts";
import { MovedKeys, ShiftedOffsets } from "../../../changes/risks/copy-risks.ts";
import { createTopicLike } from "../../../admin/create-topic-like.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { WRITE_LARGE_RECORDS } from "../../../../libraries/client/options/topic-limits.ts";
import { returnDeadLetter, type ReplayTarget } from "../../../changes/copies/dead-letter-return.ts";
import { RateLimit } from "../../../changes/copies/rate-limit.ts";
import { copyOfRecord, type SourceRecord } from "../../../changes/copies/record-copy.ts";
import { TopicWriter } from "../../../changes/copies/topic-writer.ts";
import { Producer } from "../../../../libraries/client/producer/producer.ts";
import { countText } from "../../../../common/core/quantity-text.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { hasConditions } from "../../../selection/selection.ts";
import { alias, type Options } from "../../command-line/command.ts";
import { selector, choice, flag, text, whole } from "../../command-line/option.ts";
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
import { Problem, usageProblem } from "../../terminal/problem.ts";
import { withStop } from "../../terminal/stop-signal.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import { changeCommand } from "../change-command.ts";
import { carryOut } from "../change-plan.ts";
import { readingOf } from "./consume.ts";
import { producerOptions } from "./produce.ts";
import { POSITIONS_HELP, readingOptions } from "./reading-options.ts";
import { changeOf, fromFile, printPlan } from "./replay-file.ts";
import type { RawRecord } from "../../../../libraries/client/producer/records/producer-record.ts";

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
    "to-file": text({
      takes: "file",
      about: "write the records to a file; - for stdout",
      completes: "files",
    }),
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
    refuseWith("--from --until --partition --uncommitted --follow --to-file", "--from-file"),
    refuseWithout("--from-line", "--from-file"),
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
        const reading = { ...boundedReading(terminal, source, options), choice: choose() };
        const perSecond = options.rate;
        const replay = {
          terminal,
          options,
          properties,
          cluster,
          source,
          reading,
          choose,
          perSecond,
          signal,
        };
        return target === undefined ? toFile(replay, file ?? "") : toTopic(replay, target);
      }),
    );
  },
});

export const recordReplay = alias("record replay", replay);

interface Replay {
  readonly terminal: Terminal;
  readonly options: Options<typeof replay>;
  readonly properties: ReadonlyMap<string, string>;
  readonly cluster: Cluster;
  readonly source: string;
  readonly reading: Reading;
  /** A choice counts the records that it sees, so each reading needs its own. */
  readonly choose: () => RecordChoice | undefined;
  readonly perSecond: number | undefined;
  readonly signal: AbortSignal;
}

/** Reads up to the current end, unless there is `--follow`: a topic can be copied into itself. */
function boundedReading(
  terminal: Terminal,
  source: string,
  options: Options<typeof replay>,
): Reading {
  const reading = readingOf(terminal, [source], options, "earliest");
  if (options.follow || reading.until !== undefined) return reading;
  return { ...reading, until: { kind: "latest" } };
}

const UNCOMMITTED_COPY =
  "The copy can have records of aborted and open transactions, and they look committed there. To copy only committed records, leave out";

async function readSource(replay: Replay, sink: RecordSink): Promise<void> {
  const { terminal, options, properties } = replay;
  if (options.uncommitted || fetchingOf(properties, false).isolation === "read_uncommitted") {
    const cause = options.uncommitted ? "--uncommitted" : "isolation.level=read_uncommitted";
    await printWarnings(terminal, [`${UNCOMMITTED_COPY} ${cause}.`]);
  }
  await printWarnings(terminal, await read({ ...replay, isCopied: true }, sink));
}

async function toFile(replay: Replay, file: string): Promise<ExitCode> {
  const { terminal, options, cluster, signal, perSecond = Infinity } = replay;
  const isDry = options["dry-run"];
  const rate = new RateLimit(cluster.platform.clock, isDry ? Infinity : perSecond);
  const isStdout = file === "-";
  if (!isStdout && !isDry && !(await mayWriteTo(terminal, options, file))) return ExitCode.failed;
  const out = isStdout || isDry ? undefined : new OutputFile(file, { isLive: options.follow });
  let count = 0;
  const shifted = new ShiftedOffsets();
  try {
    await readSource(replay, {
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
  if (
    options.from === undefined &&
    options.cause === undefined &&
    !hasConditions(conditionsOf(options))
  )
    await printWarnings(terminal, shifted.warnings());
  const what = `${countText(count, "record")} of ${replay.source}`;
  const done = isDry ? `would write ${what} to ${file}` : `wrote ${what} to ${file}`;
  await write(terminal.stderr, `${paintFor(terminal, terminal.stderr).dim(done)}\n`);
  const stopped = interruptionOf(replay);
  if (stopped !== undefined) throw stopped;
  return ExitCode.ok;
}

/** Only a copy that follows its source is complete when a signal ends it. */
function interruptionOf({ signal, options, source }: Replay): Problem | undefined {
  if (!signal.aborted || options.follow) return undefined;
  return new Problem("MLD3006", `stopped before the end of ${source}, so the copy lacks records`, {
    exitCode: ExitCode.partial,
  });
}

/** Copies the records, and reports the target topic as a change. */
async function toTopic(replay: Replay, target: string): Promise<ExitCode> {
  const { terminal, options, properties, cluster, source, perSecond, signal } = replay;
  await printWarnings(terminal, await copyReaderWarnings(cluster, { source, target }));
  const moved = options["keep-partitions"]
    ? undefined
    : await MovedKeys.of(cluster, source, target);
  const isDry = options["dry-run"];
  if (options.create && !isDry) await createTopicLike(cluster, { source, target });
  const [found] = await cluster.metadataOf([target]);
  const isMissing = found?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  if (isDry && isMissing && !options.create)
    await printWarnings(terminal, [`There is no topic ${target}, so the replay needs --create.`]);
  const partitions = isDry && isMissing ? 0 : (await cluster.topic(target)).partitions.length;
  const copyOf = copierOf(options, { topic: target, partitions });
  const hasNewTimes = options["new-timestamps"];
  const retention = await CopyRetention.of(cluster, { source, target, hasNewTimes });
  await printWarnings(terminal, retention.warnings);
  await preview(replay, retention, copyOf);
  if (isDry) {
    let count = 0;
    await readSource(replay, {
      take(records) {
        count += records.length;
        return printWarnings(terminal, moved?.warningsFor(records) ?? []);
      },
    });
    return printPlan(terminal, options, target, count);
  }
  const { transactionTimeoutMs: _timeout, ...how } = producerOptions(options, properties);
  const producer = new Producer(cluster, {
    ...WRITE_LARGE_RECORDS,
    ...how,
    createTopics: false,
    checkRetention: false,
  });
  const { clock } = cluster.platform;
  const writer = new TopicWriter({ producer, topic: target, clock, perSecond, signal });
  return carryOut(terminal, options, {
    changes: [changeOf(target, [])],
    apply: async (): Promise<readonly Outcome[]> => {
      const error = await readSource(replay, {
        async take(records) {
          await printWarnings(terminal, moved?.warningsFor(records) ?? []);
          for (const record of records) {
            const made = copyOf(record);
            retention.check(made);
            if (!(await writer.write(made))) return;
          }
        },
      }).catch((thrown: unknown) => thrown);
      await writer.close();
      const differences = [difference("records", null, `+${writer.written}`)];
      const failure = error ?? writer.error ?? interruptionOf(replay);
      return [failure === undefined ? { differences } : { differences, error: failure }];
    },
  });
}

type Copier = (record: SourceRecord) => RawRecord;

function copierOf(options: Options<typeof replay>, target: ReplayTarget): Copier {
  const { "keep-partitions": keepPartition, "new-timestamps": newTimestamp } = options;
  const how = { keepPartition, newTimestamp };
  return (record) => {
    const made = copyOfRecord(record, how);
    return keepPartition ? made : returnDeadLetter(made, target);
  };
}

/** Reads the existing records until it is clear that the target keeps them. */
async function preview(replay: Replay, retention: CopyRetention, copyOf: Copier): Promise<void> {
  if (!retention.needsPreview) return;
  const enough = new AbortController();
  const reading: Reading = {
    ...replay.reading,
    until: replay.reading.until ?? { kind: "latest" },
    choice: replay.choose(),
  };
  await read(
    { ...replay, reading, signal: AbortSignal.any([replay.signal, enough.signal]) },
    {
      take(records) {
        for (const record of records) retention.preview(copyOf(record));
        if (!retention.needsPreview) enough.abort();
        return Promise.resolve();
      },
    },
  );
  retention.endPreview();
}
