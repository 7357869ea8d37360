import { createTopicLike } from "../../../client/admin/create-topic-like.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { WRITE_LARGE_RECORDS } from "../../../client/options/topic-limits.ts";
import { Producer } from "../../../client/producer/producer.ts";
import {
  returnDeadLetter,
  type ReplayTarget,
} from "../../../client/producer/copying/dead-letter-return.ts";
import { RateLimit } from "../../../client/producer/copying/rate-limit.ts";
import { copyOfRecord } from "../../../client/producer/copying/record-copy.ts";
import { TopicWriter } from "../../../client/producer/copying/topic-writer.ts";
import { carryOut } from "../change-plan.ts";
import type { Options } from "../../specs/command-spec.ts";
import { givenOf } from "../../specs/option.ts";
import type { replay } from "../../specs/record.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { stringifyJson } from "../../output/listing.ts";
import { countText } from "../../../core/quantity-text.ts";
import { mayWriteTo, OutputFile } from "../../files/write-file.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { SchemaDecoder } from "../../records/schema-decoder.ts";
import { recordToJson } from "../../records/record-json.ts";
import { withStop } from "../../terminal/stop-signal.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";
import { read, readingOf, schemaDecoderOf, type Reading } from "./consume.ts";
import { producerOptions } from "./produce.ts";
import { changeOf, fromFile, printPlan } from "./replay-file.ts";
import { isFiltered } from "../../records/filter.ts";
import { withLetterFilter } from "../../records/letter-filter.ts";
import { copyReaderWarnings } from "../../../changes/risks/copy-readers.ts";
import { ExpiringRecords, ShiftedOffsets } from "../../../changes/risks/copy-risks.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import { difference, type Outcome } from "../../../changes/plan.ts";

/** Flags that only apply to a topic, not to a file. */
const TOPIC_FLAGS = ["from", "until", "partition", "uncommitted", "follow"] as const;

/** `moldau replay`. */
export function run(
  terminal: Terminal,
  [source = "", target]: readonly string[],
  options: Options<typeof replay>,
): Promise<ExitCode> {
  const file = options["to-file"];
  if ((target === undefined) === (file === undefined)) {
    throw usageProblem("name a target: a topic, or --to-file");
  }
  if (options["from-file"]) {
    const wrong = file === undefined ? givenOf(options, TOPIC_FLAGS)[0] : "to-file";
    if (wrong !== undefined) throw usageProblem(`--${wrong} cannot be used with --from-file`);
    return fromFile(terminal, source, target ?? "", options);
  }
  if (options["from-line"] !== undefined) throw usageProblem("--from-line needs --from-file");
  return withStop((signal) =>
    withCluster(terminal, options, async (cluster, properties) => {
      const schemas = isFiltered(options) ? await schemaDecoderOf(terminal, options) : undefined;
      const bounded = boundedReading(terminal, source, options, schemas);
      const matches = withLetterFilter(bounded.matches, { cause: options.cause, target });
      const reading = { ...bounded, matches };
      const perSecond = options.rate;
      const replay = { terminal, options, properties, cluster, source, reading, perSecond, signal };
      return target === undefined ? toFile(replay, file ?? "") : toTopic(replay, target);
    }),
  );
}

interface Replay {
  readonly terminal: Terminal;
  readonly options: Options<typeof replay>;
  readonly properties: ReadonlyMap<string, string>;
  readonly cluster: Cluster;
  readonly source: string;
  readonly reading: Reading;
  readonly perSecond: number | undefined;
  readonly signal: AbortSignal;
}

/** Reads up to the current end, unless there is `--follow`: a topic can be copied into itself. */
function boundedReading(
  terminal: Terminal,
  source: string,
  options: Options<typeof replay>,
  schemas: SchemaDecoder | undefined,
): Reading {
  const reading = readingOf(terminal, [source], options, "earliest", schemas);
  if (options.follow || reading.until !== undefined) return reading;
  return { ...reading, until: { kind: "latest" } };
}

async function toFile(replay: Replay, file: string): Promise<ExitCode> {
  const { terminal, options, cluster, properties, reading, signal, perSecond = Infinity } = replay;
  const isDry = options["dry-run"];
  const rate = new RateLimit(cluster.platform.clock, isDry ? Infinity : perSecond);
  const isStdout = file === "-";
  if (!isStdout && !isDry && !(await mayWriteTo(terminal, options, file))) return ExitCode.failed;
  const out = isStdout || isDry ? undefined : new OutputFile(file);
  let count = 0;
  const shifted = new ShiftedOffsets();
  await read(
    { cluster, properties, reading, signal },
    {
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
    },
  );
  await out?.close();
  // The offsets of groups matter only for a copy of the whole topic.
  if (options.from === undefined && options.cause === undefined && !isFiltered(options))
    await printWarnings(terminal, shifted.warnings());
  const what = `${countText(count, "record")} of ${replay.source}`;
  const done = isDry ? `would write ${what} to ${file}` : `wrote ${what} to ${file}`;
  await write(terminal.stderr, `${paintFor(terminal, terminal.stderr).dim(done)}\n`);
  return ExitCode.ok;
}

/** Copies the records, and reports the target topic as a change. */
async function toTopic(replay: Replay, target: string): Promise<ExitCode> {
  const { terminal, options, properties, cluster, source, reading, perSecond, signal } = replay;
  const expiring = await ExpiringRecords.of(cluster, target, options.create ? source : target);
  await printWarnings(terminal, await copyReaderWarnings(cluster, { source, target }));
  if (options["dry-run"]) {
    let count = 0;
    await read(
      { cluster, properties, reading, signal },
      {
        take(records) {
          count += records.length;
          for (const record of records) expiring.add(copyOfRecord(record, copyOptions(options)));
          return Promise.resolve();
        },
      },
    );
    await printWarnings(terminal, expiring.warnings());
    return printPlan(terminal, options, target, count);
  }
  if (options.create) await createTopicLike(cluster, { source, target });
  const partitions = (await cluster.topic(target)).partitions.length;
  const { transactionTimeoutMs: _timeout, ...how } = producerOptions(options, properties);
  const producer = new Producer(cluster, { ...WRITE_LARGE_RECORDS, ...how, createTopics: false });
  const { clock } = cluster.platform;
  const writer = new TopicWriter({ producer, topic: target, clock, perSecond, signal });
  return carryOut(terminal, options, {
    changes: [changeOf(target, [])],
    apply: async (): Promise<readonly Outcome[]> => {
      const error = await copy(replay, writer, { topic: target, partitions }, expiring).catch(
        (thrown: unknown) => thrown,
      );
      await writer.close();
      await printWarnings(terminal, expiring.warnings());
      const differences = [difference("records", null, `+${writer.written}`)];
      const failure = error ?? writer.error;
      return [failure === undefined ? { differences } : { differences, error: failure }];
    },
  });
}

function copyOptions(options: Options<typeof replay>): {
  keepPartition: boolean;
  newTimestamp: boolean;
} {
  return { keepPartition: options["keep-partitions"], newTimestamp: options["new-timestamps"] };
}

/** Writes every record of the source until the signal. */
async function copy(
  replay: Replay,
  writer: TopicWriter,
  target: ReplayTarget,
  expiring: ExpiringRecords,
): Promise<void> {
  const { terminal, options, properties, cluster, reading, signal } = replay;
  const how = copyOptions(options);
  // A copy that follows its source has no end at which it could warn.
  let warnsEarly = options.follow;
  await read(
    { cluster, properties, reading, signal },
    {
      async take(records) {
        for (const record of records) {
          const made = copyOfRecord(record, how);
          if (!(await writer.write(how.keepPartition ? made : returnDeadLetter(made, target))))
            return;
          expiring.add(made);
        }
        const warnings = warnsEarly ? expiring.warnings() : [];
        if (warnings.length === 0) return;
        warnsEarly = false;
        await printWarnings(terminal, warnings);
      },
    },
  );
}
