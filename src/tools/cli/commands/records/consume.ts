import { pushAll } from "../../../../common/core/lists.ts";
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
import { refuseWith, warnWith } from "../../command-line/flag-rules.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { isCsvFormat, RECORD_FORMATS } from "../../parsing/choices.ts";
import { parsePosition } from "../../../changes/input/position.ts";
import { parseNumbers } from "../../../changes/input/partitions.ts";
import { conditionsOf, serdeOf } from "../../records/conditions.ts";
import { readerGone } from "../../records/pipe-reader.ts";
import type { PrintableRecord } from "../../records/printable.ts";
import { read, type RecordSink } from "../../records/reader.ts";
import type { Reading } from "../../records/reading.ts";
import { choiceOf, type RecordChoice } from "../../records/record-choice.ts";
import { makePrinter, type RecordPrinter } from "../../records/record-printer.ts";
import { decoderOf, typesOf } from "../../records/types.ts";
import { recordShape, type Decoders } from "../../records/record-json.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { withStop } from "../../terminal/stop-signal.ts";
import { paintFor, write, writeUnescaped, type Terminal } from "../../terminal/terminal.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import { currentOption, POSITIONS_HELP, readingOptions } from "./reading-options.ts";

/** Output is written in chunks of this size. */
const WRITE_BYTES = 224 * 1024;
/** A chunk has room for an ordinary record that takes it beyond {@link WRITE_BYTES}. */
const CHUNK_BYTES = 256 * 1024;
/** For each unit of a string. */
const UTF8_BYTES_MAX = 3;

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

const recordOutput = {
  decode: texts({
    short: "d",
    takes: "[key=|value=]type",
    about:
      "read keys or values as int8 … int64, uint8 … uint64, float32, float64 (big endian; int32le), hex, base64, json, uuid, " +
      "or a pack string as kcat's -s",
  }),
  serdes: texts({
    short: "s",
    takes: "[key=|value=]type",
    about: "kcat's name of --decode",
    hidden: true,
  }),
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
    rules: [warnWith("--output --format", "--template --format")],
    section: "output",
  }),
  format: text({ short: "f", takes: "text", about: "kcat's name of --template", hidden: true }),
  schema: flag({ about: "print the fields of a record, and exit", section: "output" }),
};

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
    current: currentOption,
    ...readingOptions,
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
    ["moldau consume customers --current", "the rows of a compacted topic"],
    ["moldau consume orders --from latest -g billing", "new records, as a member of a group"],
    ["moldau consume orders -e -o raw > values.txt", "all values, one per line"],
    ["moldau consume counts -d key=int64 -d value=json", "keys are numbers, values JSON"],
  ],
  shape: recordShape,
  rules: [
    refuseWith("--partition", "--group", "the group assigns partitions itself"),
    refuseWith("--group --uncommitted", "--current"),
    warnWith("--idle", "--current", "it always stops at the end"),
  ],
  async run({ terminal, args: topics, options }): Promise<ExitCode> {
    const reading = readingOf(terminal, topics, options, "earliest");
    if (reading.group !== undefined && hasConditions(conditionsOf(options))) {
      throw usageProblem(
        `a condition cannot be used with --group, because ${reading.group} would skip the other records`,
        "add --dry-run to search without committing, or filter the output",
      );
    }
    const { choice, printer } = await choiceAndPrinterOf(terminal, topics, options);
    await consume(terminal, options, { ...reading, choice, isCurrent: options.current }, printer);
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
    const searchesNewest = !isCountedFromEnd && options.from === undefined;
    return { ...readingOf(terminal, topics, options, "-10"), searchesNewest };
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
  const decoder = new RecordDecoder(serde);
  const schemas =
    serde &&
    new (await import("../../records/printed-schemas.ts")).PrintedSchemas(terminal, serde, decoder);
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
    choice: choiceOf(conditions, decoder, types),
    printer: schemas === undefined ? printer : { ...printer, prepare: schemas.prepare },
  };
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
      const reader = reading.isCurrent
        ? (await import("../../records/table-reader.ts")).readTable
        : read;
      const notes = await reader(from, sinkOf(output, newest));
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

function sinkOf(output: RecordOutput, newest: number | undefined): RecordSink {
  if (newest !== undefined) return new NewestFirst(output, newest);
  return { take: (records) => output.print(records) };
}

/** Writes records in batches. */
class RecordOutput {
  count = 0;
  readonly #terminal: Terminal;
  readonly #printer: RecordPrinter;

  constructor(terminal: Terminal, printer: RecordPrinter) {
    this.#terminal = terminal;
    this.#printer = printer;
  }

  async print(records: readonly PrintableRecord[]): Promise<void> {
    await this.#printer.prepare?.(records);
    const writeChunks = this.#printer.isEscaped === true ? writeUnescaped : write;
    const { stdout } = this.#terminal;
    let chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    let size = 0;
    for (const record of records) {
      const index = this.count++;
      const end = this.#printer.write?.(record, chunk, size);
      const text = end === undefined ? this.#printer.text(record, index) : "";
      const isLarge = size + UTF8_BYTES_MAX * text.length > CHUNK_BYTES;
      if (end !== undefined) size = end;
      else if (!isLarge)
        size += typeof text === "string" ? chunk.write(text, size) : text.copy(chunk, size);
      if (size < WRITE_BYTES && !isLarge) continue;
      if (size > 0) await writeChunks(stdout, chunk.subarray(0, size));
      if (isLarge) await writeChunks(stdout, Buffer.from(text));
      // The stream may still hold the last one.
      if (size > 0) chunk = Buffer.allocUnsafe(CHUNK_BYTES);
      size = 0;
    }
    if (size > 0) await writeChunks(stdout, chunk.subarray(0, size));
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
