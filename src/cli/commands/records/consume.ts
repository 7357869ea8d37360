import {
  resolvePositions,
  type LogPosition,
  type PartitionOffset,
  type PositionQuery,
} from "../../../client/admin/log-positions.ts";
import { isInternalTopic } from "../../../client/admin/names/internal-topics.ts";
import { findTopicOwners } from "../../../client/admin/stream-programs/topic-owners.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import type { ConsumeOptions } from "../../../client/consumer/consumer-options.ts";
import { Consumer, insideOf } from "../../../client/consumer/consumer.ts";
import { KafkaError } from "../../../client/errors.ts";
import { pushAll } from "../../../core/lists.ts";
import { topicPartitionName } from "../../../core/topic-partition.ts";
import type { Clock } from "../../../platform/clock.ts";
import type { SchemaSerde } from "../../../schemas/schema-serde.ts";
import { openTransactionNotes } from "../../../selection/partition-ranges.ts";
import { RecordDecoder } from "../../../selection/record-decoder.ts";
import { hasConditions } from "../../../selection/selection.ts";
import { command, alias, type Options } from "../../command-line/command.ts";
import {
  connectionOptions,
  groupDryRunOption,
  shownRegistry,
  type ConnectionOptions,
} from "../../command-line/common-options.ts";
import { choice, flag, givenOf, text, texts } from "../../command-line/option.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { isCsvFormat, RECORD_FORMATS } from "../../parsing/choices.ts";
import { parsePosition } from "../../parsing/log-position.ts";
import { parseNumbers, wholeName } from "../../parsing/name-patterns.ts";
import { fetchingOf } from "../../records/client-properties.ts";
import { conditionsOf, serdeOf } from "../../records/conditions.ts";
import { readerGone } from "../../records/pipe-reader.ts";
import type { PrintableRecord } from "../../records/printable.ts";
import { RecordReader, type ReadLimits, type ReadPosition } from "../../records/reader.ts";
import { bothOf, choiceOf, type RecordChoice } from "../../records/record-choice.ts";
import { makePrinter, type RecordPrinter } from "../../records/record-printer.ts";
import type { SchemaDecoder } from "../../records/schema-decoder.ts";
import { decoderOf, typesOf } from "../../records/types.ts";
import {
  allTopicNames,
  matchingTopics,
  partitionNumbersOf,
  partitionsOf,
} from "../../resources/topics.ts";
import { recordShape, type Decoders } from "../../records/record-json.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { Problem, usageProblem } from "../../terminal/problem.ts";
import { withStop } from "../../terminal/stop-signal.ts";
import { paintFor, write, writeUnescaped, type Terminal } from "../../terminal/terminal.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import { POSITIONS_HELP, readingOptions } from "./reading-options.ts";
import { CONSUMER_NEEDS } from "../../../client/missing-permission.ts";

/** Output is written in chunks of this size. */
const WRITE_BYTES = 64 * 1024;
/** Time between two commits of a group. */
const COMMIT_INTERVAL_MS = 1_000;
const FETCH_WAIT_NEAR_END_MS = 20;

/** The options that select records. Each command that reads has some of them. */
type ReadingOptions = Partial<
  Pick<
    Options<typeof consumeCommand>,
    | "from"
    | "until"
    | "until-end"
    | "count"
    | "idle"
    | "group"
    | "dry-run"
    | "partition"
    | "regex"
    | "uncommitted"
  >
>;

/** The records to read, as options describe them. */
export interface Reading {
  readonly topics: readonly string[];
  /** Topics are patterns. */
  readonly regex: boolean;
  readonly group: string | undefined;
  /** In a dry run: the group at whose offsets the reading starts, without joining it. */
  readonly previewedGroup: string | undefined;
  /** The partitions in which a member commits: those of which it has `read` records (default), `all` that it has, or `none`. */
  readonly commits?: "read" | "all" | "none";
  readonly partitions: readonly number[] | undefined;
  readonly from: LogPosition;
  readonly until: LogPosition | undefined;
  readonly limits: Omit<ReadLimits, "until">;
  readonly uncommitted: boolean;
  readonly choice?: RecordChoice | undefined;
}

const recordOutput = {
  output: choice({
    short: "o",
    takes: "format",
    of: RECORD_FORMATS,
    about:
      "table, wide, json, ndjson, yaml, csv, spreadsheet, id or raw: values alone (default: table; ndjson in a pipe)",
    section: "output",
  }),
  template: text({
    short: "t",
    takes: "text",
    about: "such as '%p/%o %k: %v'; see: moldau help template",
    section: "output",
  }),
  format: text({ short: "f", takes: "text", about: "kcat's name of --template", hidden: true }),
  schema: flag({ about: "print the fields of a record, and exit", section: "output" }),
};

const decode = texts({
  short: "d",
  takes: "[key=|value=]type",
  about:
    "read keys or values as int8 … int64, uint8 … uint64, float32, float64 (big endian; int32le), hex, base64, json, uuid, " +
    "or a pack string as kcat's -s",
});

const decodeAlias = texts({
  short: "s",
  takes: "[key=|value=]type",
  about: "kcat's name of --decode",
  hidden: true,
});

export const consumeCommand = command({
  name: "consume",
  about: "Read records, and wait for more",
  args: [{ name: "<topic...>", about: "topics to read", completes: "topics" }],
  options: {
    from: text({ takes: "position", about: `${POSITIONS_HELP} (default: earliest)` }),
    group: text({
      short: "g",
      takes: "group",
      about: "read as a member of this group, which commits its offsets",
      completes: "groups",
    }),
    regex: flag({ short: "r", about: "take topics as regular expressions" }),
    ...readingOptions,
    decode,
    serdes: decodeAlias,
    ...recordOutput,
    ...connectionOptions,
    ...shownRegistry,
    ...groupDryRunOption,
  },
  examples: [
    ["moldau consume orders -n 10", "the first ten"],
    ["moldau consume orders --from -10 -e", "the last ten of each partition"],
    ["moldau consume orders --from 15m --text error", "records of the last 15 minutes with a word"],
    ["moldau consume orders -e --where 'value.total > 100'", "records by a field"],
    ["moldau consume orders --from latest -g billing", "new records, as a member of a group"],
    ["moldau consume orders -e -o raw > values.txt", "all values, one per line"],
    ["moldau consume counts -d key=int64 -d value=json", "keys are numbers, values JSON"],
  ],
  shape: recordShape,
  async run({ terminal, args: topics, options }): Promise<ExitCode> {
    const reading = readingOf(terminal, topics, options, "earliest");
    const { choice, printer } = await choiceAndPrinterOf(terminal, topics, options);
    await consume(terminal, options, { ...reading, choice }, printer);
    return ExitCode.ok;
  },
});

export const recordConsume = alias("record consume", consumeCommand);

/** Prints the last records of all partitions in the order of their timestamps, then new ones. */
export const tail = command({
  name: "tail",
  about: "Watch the newest records of topics as they arrive",
  args: [{ name: "<topic...>", about: "topics to watch", completes: "topics" }],
  options: {
    from: text({ takes: "position", about: `${POSITIONS_HELP} (default: -10)` }),
    regex: flag({
      short: "r",
      about: "take topics as regular expressions; new topics are included",
    }),
    ...readingOptions,
    count: {
      ...readingOptions.count,
      about:
        "print this many of the newest records, then stop; with --from or a condition such as --text, the first ones",
    },
    decode,
    serdes: decodeAlias,
    ...recordOutput,
    ...connectionOptions,
    ...shownRegistry,
  },
  examples: [
    ["moldau tail orders", "the last ten, then new ones"],
    ["moldau tail orders -n 2", "the last two"],
    ["moldau tail -r 'orders.*' payments --grep error", "records of several topics with a word"],
  ],
  shape: recordShape,
  async run({ terminal, args: topics, options }): Promise<ExitCode> {
    const reading = tailOf(terminal, topics, options);
    const { choice, printer } = await choiceAndPrinterOf(terminal, topics, options);
    const newest = reading.from.kind === "last" ? reading.from.count : undefined;
    await consume(terminal, options, { ...reading, choice }, printer, newest);
    return ExitCode.ok;
  },
});

export const recordTail = alias("record tail", tail);

/** Without a position or a filter, `-n` counts from the end, as in the `tail` command for files. */
function tailOf(
  terminal: Terminal,
  topics: readonly string[],
  options: Options<typeof tail>,
): Reading {
  const count = options.count;
  const isCountedFromEnd =
    givenOf(options, ["from", "until"]).length === 0 && !hasConditions(conditionsOf(options));
  if (count === undefined || !isCountedFromEnd) {
    return readingOf(terminal, topics, options, "-10");
  }
  const reading = readingOf(terminal, topics, options, `-${count}`);
  return { ...reading, limits: { ...reading.limits, count: Infinity, untilEnd: true } };
}

/** The reading that the options describe; `from` is the default position. */
export function readingOf(
  terminal: Terminal,
  topics: readonly string[],
  options: ReadingOptions,
  from: string,
): Reading {
  const group = options.group;
  const partition = options.partition;
  if (group !== undefined && partition !== undefined) {
    throw usageProblem(
      "--partition cannot be used with --group",
      "the group assigns partitions itself",
    );
  }
  const nowMs = terminal.platform.clock.nowMs();
  const until = options.until;
  const reading = {
    topics,
    regex: options.regex === true,
    group: options["dry-run"] ? undefined : group,
    previewedGroup: options["dry-run"] ? group : undefined,
    partitions: partition === undefined ? undefined : parseNumbers(partition),
    from: parsePosition(options.from ?? from, nowMs, "from"),
    until: until === undefined ? undefined : parsePosition(until, nowMs, "until"),
    limits: {
      count: options.count ?? Infinity,
      untilEnd: options["until-end"] === true,
      idleMs: options.idle ?? Infinity,
    },
    uncommitted: options.uncommitted === true,
  };
  const isEnd = reading.from.kind === "earliest" || reading.from.kind === "latest";
  if (group !== undefined && !isEnd) {
    throw usageProblem(
      "with --group, --from must be earliest or latest: the group starts at its committed offsets",
      "move them with: moldau group reset",
    );
  }
  return reading;
}

async function choiceAndPrinterOf(
  terminal: Terminal,
  topics: readonly string[],
  options: Options<typeof consumeCommand | typeof tail>,
): Promise<{ readonly choice: RecordChoice | undefined; readonly printer: RecordPrinter }> {
  const conditions = conditionsOf(options);
  const types: Decoders = typesOf([...options.decode, ...options.serdes], decoderOf);
  const serde = await serdeOf(terminal, options);
  const schemas = serde && (await schemaDecoderOf(terminal, serde));
  const format = options.output ?? (terminal.stdout.isTTY === true ? "table" : "ndjson");
  const template = options.template ?? options.format;
  const hasOnlyText = template !== undefined || format === "raw" || isCsvFormat(format);
  const bySchema = hasOnlyText ? schemas?.strictDecoder : schemas?.decoder;
  const { key = bySchema, value = bySchema } = types;
  const printer = await makePrinter(terminal, {
    format,
    template,
    decoders: { key, value },
    withTopic: topics.length > 1 || options.regex,
    highlight: conditions.pattern && new RegExp(conditions.pattern.source, "gu"),
  });
  return {
    choice: choiceOf(conditions, new RecordDecoder(serde), types),
    printer: schemas === undefined ? printer : { ...printer, prepare: schemas.prepare },
  };
}

async function schemaDecoderOf(terminal: Terminal, serde: SchemaSerde): Promise<SchemaDecoder> {
  const { SchemaDecoder: Loaded } = await import("../../records/schema-decoder.ts");
  return new Loaded(terminal, serde);
}

/**
 * Prints records until a limit or a signal; resolves with their number. With `newest`, this many of the existing records
 * are printed first, in the order of their timestamps.
 */
export async function consume(
  terminal: Terminal,
  options: ConnectionOptions,
  reading: Reading,
  printer: RecordPrinter,
  newest?: number,
): Promise<number> {
  return withStop((stop) =>
    withCluster(terminal, options, async (cluster, properties) => {
      const signal = AbortSignal.any([stop, readerGone(terminal)]);
      const output = new RecordOutput(terminal, printer);
      await write(terminal.stdout, printer.begin);
      const from = { terminal, cluster, properties, reading, signal };
      const notes = await read(from, sinkOf(output, newest));
      await write(terminal.stdout, printer.end);
      await printWarnings(terminal, notes);
      if (output.count === 0) await reportNoRecords(terminal);
      return output.count;
    }),
  );
}

async function reportNoRecords(terminal: Terminal): Promise<void> {
  if (terminal.stderr.isTTY !== true || terminal.stdout.isTTY !== true) return;
  await write(terminal.stderr, paintFor(terminal, terminal.stderr).dim("There were no records.\n"));
}

/** Receives the records of a reading. */
export interface RecordSink {
  take(records: readonly PrintableRecord[]): Promise<void>;
  /** Called after every poll. */
  afterPoll?(atEnd: boolean): Promise<void>;
  /** Called after the last record. */
  end?(): Promise<void>;
}

function sinkOf(output: RecordOutput, newest: number | undefined): RecordSink {
  if (newest !== undefined) return new NewestFirst(output, newest);
  return { take: (records) => output.print(records) };
}

/** The cluster to read from. */
export interface ReadingFrom {
  readonly terminal: Terminal;
  readonly cluster: Cluster;
  /** More properties for the consumer. */
  readonly properties: ReadonlyMap<string, string>;
  readonly reading: Reading;
  readonly signal: AbortSignal;
}

/** Opens a consumer as the reading says, and reads until a limit or the signal. Resolves with the warnings for its end. */
export async function read(
  { terminal, cluster, properties, reading: asked, signal }: ReadingFrom,
  sink: RecordSink,
): Promise<string[]> {
  const { clock } = cluster.platform;
  const fetching = fetchingOf(properties, asked.group !== undefined);
  const uncommitted = asked.uncommitted || fetching.isolation === "read_uncommitted";
  const reading = { ...asked, uncommitted };
  const topics = await topicsToRead(cluster, reading);
  const ofTopics = reading.regex ? await withoutInternal(cluster, reading) : undefined;
  const { until, held } = await endsOf(cluster, reading, topics);
  const consumer = new Consumer(
    cluster,
    reading.regex ? wholeName(reading.topics.join("|")) : topics,
    {
      ...groupEndOptions(reading),
      ...fetching,
      ...consumeOptions(reading),
      ...(await previewStart(cluster, reading, topics)),
    },
  );
  try {
    const { core } = insideOf(consumer);
    const isFinished = core.options.untilEnd ? () => core.isFinished : undefined;
    const reader = new RecordReader(
      consumer,
      { ...reading.limits, until, isFinished, lossWaitMs: cluster.requestTimeoutMs },
      bothOf(ofTopics, reading.choice)?.matches,
      signal,
    );
    await begun(consumer, signal);
    const commits = reading.group === undefined ? "none" : reading.commits;
    if (commits === "all" && !signal.aborted) await commitPositions(consumer);
    const commit = commits === "none" ? undefined : committerOf(consumer, reader, clock);
    const isEndless = until === undefined && !reading.limits.untilEnd;
    let warned: readonly string[] = [];
    await reader.run(
      clock,
      (records) => sink.take(records),
      async () => {
        await sink.afterPoll?.(consumer.atEnd);
        await commit?.(COMMIT_INTERVAL_MS);
        // Someone who waits for records should learn now that a field is misspelled.
        if (!isEndless || !consumer.atEnd || warned.length > 0) return;
        warned = reading.choice?.notes?.() ?? [];
        await printWarnings(terminal, warned);
      },
    );
    await sink.end?.();
    await commit?.(0);
    if (reader.failure !== undefined) throw reader.failure;
    const notes = (reading.choice?.notes?.() ?? []).filter((note) => !warned.includes(note));
    if (isEndless || signal.aborted || reader.taken >= reading.limits.count) return notes;
    return [
      ...notes,
      ...openTransactionNotes(held ?? (await heldOfMember(cluster, reading, consumer))),
    ];
  } catch (thrown) {
    throw isOutOfRange(thrown) ? outOfRange(thrown, reading.from) : thrown;
  } finally {
    await consumer.close();
  }
}

/** Returns a function that commits what the reader has passed, if the last commit is at least `afterMs` ago. */
function committerOf(
  consumer: Consumer,
  reader: RecordReader,
  clock: Clock,
): (afterMs: number) => Promise<void> {
  let committedMs = clock.monotonicMs();
  // A partition may return after another member has read more, and a repeated commit would move its offset back.
  const committed = new WeakSet<ReadPosition>();
  return async (afterMs) => {
    if (clock.monotonicMs() - committedMs < afterMs) return;
    const positions = reader.positions.filter((position) => !committed.has(position));
    if (positions.length === 0) return;
    committedMs = clock.monotonicMs();
    await consumer.commit(positions);
    for (const position of positions) committed.add(position);
  };
}

/** Commits where a member is in each partition, so that a group that begins at the end gets all later records. */
export async function commitPositions(consumer: Consumer): Promise<void> {
  const positions = consumer.assignment.flatMap(({ topic, partition }) => {
    const offset = consumer.position({ topic, partition });
    return offset === undefined ? [] : { topic, partition, offset };
  });
  try {
    if (positions.length > 0) await consumer.commit(positions);
  } catch (thrown) {
    // As with an automatic commit in Java, a rebalance at this moment must not end the program.
    if (!(thrown instanceof KafkaError)) throw thrown;
  }
}

/** The pattern of a consumer leaves out only the brokers' own topics. */
async function withoutInternal(cluster: Cluster, { topics }: Reading): Promise<RecordChoice> {
  const owners = await findTopicOwners(cluster, { all: await allTopicNames(cluster) });
  return {
    matches: ({ topic }) =>
      !isInternalTopic({ name: topic }, owners.get(topic)) || topics.includes(topic),
  };
}

function isOutOfRange(thrown: unknown): thrown is KafkaError {
  return thrown instanceof KafkaError && thrown.code === "OFFSET_OUT_OF_RANGE";
}

/** An offset of this size is most likely a timestamp. */
const TIMESTAMP_MIN = 1e11;

function outOfRange(
  { code, message }: Pick<KafkaError, "code" | "message">,
  from: LogPosition,
): Problem {
  const isTime = from.kind === "offset" && from.offset >= TIMESTAMP_MIN;
  return new Problem(code, message, {
    remedy: isTime
      ? `for a timestamp use s@${from.offset}`
      : "start at an existing record: --from earliest, or --from -10 for the last ten",
  });
}

/** Waits for the consumer's partitions and positions: before that, it would look as if it were at the end. */
async function begun(consumer: Consumer, signal: AbortSignal): Promise<void> {
  const leave = (): void => void consumer.close();
  signal.addEventListener("abort", leave);
  try {
    await consumer.ready();
  } catch (thrown) {
    if (!signal.aborted) throw thrown;
  } finally {
    signal.removeEventListener("abort", leave);
  }
}

/** A member that stops at the end waits for the partitions of killed members. A short fetch wait lets it notice the end at once. */
function groupEndOptions({ limits, group }: Reading): ConsumeOptions {
  return limits.untilEnd && group !== undefined
    ? { until: "end", fetchWaitMs: FETCH_WAIT_NEAR_END_MS }
    : {};
}

function consumeOptions({ group, partitions, from, uncommitted }: Reading): ConsumeOptions {
  return {
    group,
    ...(group === undefined ? {} : { commit: "manual" as const }),
    partitions,
    from: startOf(from),
    isolation: uncommitted ? "read_uncommitted" : "read_committed",
  };
}

/** Starts a dry run where a member of the group would start. */
async function previewStart(
  cluster: Cluster,
  { previewedGroup, from }: Reading,
  topics: readonly string[],
): Promise<ConsumeOptions> {
  if (previewedGroup === undefined) return {};
  const { committedOf } = await import("../../resources/groups.ts");
  const partitions = await partitionsOf(cluster, topics);
  const defaults = await resolvePositions(
    cluster,
    partitions.map((partition) => ({ ...partition, at: from })),
  );
  const committed = new Map(
    (await committedOf(cluster, previewedGroup)).map(({ topic, partition, offset }) => [
      topicPartitionName(topic, partition),
      offset,
    ]),
  );
  const offsets = defaults.map(({ topic, partition, offset }) => ({
    topic,
    partition,
    offset: committed.get(topicPartitionName(topic, partition)) ?? offset,
  }));
  return { from: { offsets }, onOutOfRange: from.kind === "latest" ? "latest" : "earliest" };
}

function startOf(position: LogPosition): NonNullable<ConsumeOptions["from"]> {
  switch (position.kind) {
    case "earliest":
    case "latest":
      return position.kind;
    case "offset":
      return { offset: position.offset };
    case "last":
      return { last: position.count };
    case "time":
      return { time: position.timestampMs };
  }
}

/** The names of the topics; throws a problem for a topic or partition that does not exist. */
async function topicsToRead(
  cluster: Cluster,
  { topics, regex, partitions }: Reading,
): Promise<readonly string[]> {
  if (regex) return matchingTopics(cluster, topics, { internal: false });
  for (const topic of topics) {
    const there = await partitionNumbersOf(cluster, topic, CONSUMER_NEEDS);
    const missing = partitions?.find((number) => !there.includes(number));
    if (missing !== undefined) {
      throw usageProblem(`${topic} has no partition ${missing}; it has 0 to ${there.length - 1}`);
    }
  }
  return topics;
}

/** The end offset of each partition: that of `--until`, or the current end. In the `held` ones, an open transaction has lowered it. */
async function endsOf(
  cluster: Cluster,
  { from, until, partitions, limits, group, uncommitted }: Reading,
  topics: readonly string[],
): Promise<{ readonly until?: ReadonlyMap<string, number>; readonly held?: PartitionOffset[] }> {
  const stop = until ?? (limits.untilEnd && group === undefined ? LATEST : undefined);
  if (stop === undefined) return {};
  const queries = [];
  for (const topic of topics) {
    for (const partition of partitions ?? (await partitionNumbersOf(cluster, topic))) {
      queries.push({ topic, partition, at: stop });
    }
  }
  const { ends, held } = await resolveEnds(cluster, queries, uncommitted);
  const [beyond] = from.kind === "offset" ? ends.filter(({ offset }) => from.offset > offset) : [];
  if (beyond !== undefined && until === undefined) {
    const name = topicPartitionName(beyond.topic, beyond.partition);
    const message = `partition ${name} ends at ${beyond.offset}`;
    throw outOfRange({ code: "OFFSET_OUT_OF_RANGE", message }, from);
  }
  const byName = ends.map(
    ({ topic, partition, offset }) => [`${topic}-${partition}`, offset] as const,
  );
  return { until: new Map(byName), held };
}

/** A member of a group learns its partitions and their ends only while it reads, so it looks afterwards. */
async function heldOfMember(
  cluster: Cluster,
  { uncommitted }: Reading,
  consumer: Consumer,
): Promise<PartitionOffset[]> {
  const queries = consumer.assignment.map(({ topic, partition }) => ({
    topic,
    partition,
    at: LATEST,
  }));
  return (await resolveEnds(cluster, queries, uncommitted)).held;
}

async function resolveEnds(
  cluster: Cluster,
  queries: readonly PositionQuery[],
  uncommitted: boolean,
): Promise<Record<"ends" | "held", PartitionOffset[]>> {
  // In this order, records that arrive between the two lookups do not look as if they were held back.
  const written = await resolvePositions(cluster, queries, { readCommitted: false });
  const ends = uncommitted
    ? written
    : await resolvePositions(cluster, queries, { readCommitted: true });
  return { ends, held: ends.filter(({ offset }, index) => offset < written[index]!.offset) };
}

const LATEST: LogPosition = { kind: "latest" };

/** Writes records in batches. */
class RecordOutput {
  count = 0;
  readonly #terminal: Terminal;
  readonly #printer: RecordPrinter;

  constructor(terminal: Terminal, printer: RecordPrinter) {
    this.#terminal = terminal;
    this.#printer = printer;
  }

  async print(received: readonly PrintableRecord[]): Promise<void> {
    const records = (await this.#printer.prepare?.(received)) ?? received;
    const writeChunks = this.#printer.isEscaped === true ? writeUnescaped : write;
    let chunks: Buffer[] = [];
    let size = 0;
    for (const record of records) {
      const chunk = Buffer.from(this.#printer.text(record, this.count));
      this.count++;
      chunks.push(chunk);
      size += chunk.length;
      if (size < WRITE_BYTES) continue;
      await writeChunks(this.#terminal.stdout, Buffer.concat(chunks));
      chunks = [];
      size = 0;
    }
    if (size > 0) await writeChunks(this.#terminal.stdout, Buffer.concat(chunks));
  }
}

/** Collects the existing records, then prints the newest ones in the order of their timestamps. */
class NewestFirst implements RecordSink {
  readonly #output: RecordOutput;
  readonly #count: number;
  #held: PrintableRecord[] | undefined = [];

  constructor(output: RecordOutput, count: number) {
    this.#output = output;
    this.#count = count;
  }

  async take(records: readonly PrintableRecord[]): Promise<void> {
    if (this.#held === undefined) await this.#output.print(records);
    else pushAll(this.#held, records);
  }

  async afterPoll(atEnd: boolean): Promise<void> {
    if (atEnd) await this.end();
  }

  async end(): Promise<void> {
    const held = this.#held ?? [];
    this.#held = undefined;
    const inOrder = held.sort((a, b) => a.timestamp - b.timestamp || a.offset - b.offset);
    await this.#output.print(this.#count === 0 ? [] : inOrder.slice(-this.#count));
  }
}
