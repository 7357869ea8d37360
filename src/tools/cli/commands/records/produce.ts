import { Readable } from "node:stream";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { Producer } from "../../../../libraries/client/producer/producer.ts";
import type {
  RawRecord,
  RecordMetadata,
} from "../../../../libraries/client/producer/records/producer-record.ts";
import { countText } from "../../../../common/core/quantity-text.ts";
import { command, alias, type Options } from "../../command-line/command.ts";
import {
  changeOptions,
  connectionOptions,
  outputOptions,
  shownRegistry,
  type ConnectionOptions,
  type OutputOptions,
} from "../../command-line/common-options.ts";
import {
  choice,
  duration,
  flag,
  givenOf,
  selector,
  text,
  texts,
  whole,
} from "../../command-line/option.ts";
import { refuseWith, refuseWithout, warnWith, warnWithout } from "../../command-line/flag-rules.ts";
import { hasRegistry } from "../../connection/settings.ts";
import { timeoutMsOf, withCluster } from "../../connection/with-cluster.ts";
import { isForPeople, printListing, stringifyJson } from "../../output/listing.ts";
import { field, shape } from "../../output/shape.ts";
import { parseTemplate, writeTemplate } from "../../output/template.ts";
import { COMPRESSIONS } from "../../parsing/choices.ts";
import { unescapeText } from "../../parsing/escapes.ts";
import { acksOf, sendingOf } from "../../records/client-properties.ts";
import {
  checkedRecords,
  Import,
  nothingWritten,
  prepareImport,
  prepareTopic,
  type ImportOptions,
} from "../../records/import.ts";
import {
  checkFiles,
  hasInput,
  InputPosition,
  recordRunsIn,
  type HeldFiles,
  type RecordCheck,
  type RecordRuns,
} from "../../records/input.ts";
import { parseLines } from "../../records/line-ranges.ts";
import { RecordMaker, type FixedParts, type InputOptions } from "../../records/record-maker.ts";
import type { Encoders } from "../../records/schema-encoder.ts";
import { unlessStopped } from "../../records/stoppable.ts";
import { timestampOf } from "../../records/timestamps.ts";
import { encoderOf, typesOf } from "../../records/types.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { printProblem, Problem, usageProblem } from "../../terminal/problem.ts";
import { withStop } from "../../terminal/stop-signal.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";
import { printWarnings } from "../../terminal/warnings.ts";

/** How to send records. `replay` and Kafka's console producer have only some of these options. */
export type SendingOptions = ConnectionOptions &
  OutputOptions &
  Partial<
    Pick<
      Options<typeof produceCommand>,
      | "acks"
      | "compression"
      | "create"
      | "dry-run"
      | "tee"
      | "transactional-id"
      | "transaction-timeout"
    >
  > & { readonly lingerMs?: number | undefined };

/** The records to send, and their source. */
export interface Input extends Pick<ImportOptions, "position" | "count" | "given" | "howToSend"> {
  readonly runs: RecordRuns;
  readonly hasTimestamps?: boolean;
  /** Checks the files before the first record is written. */
  readonly check?: (check: RecordCheck) => Promise<void>;
}

const sentShape = shape("Sent", "one record that was written", {
  topic: field.text("name of the topic"),
  partition: field.integer("number of the partition"),
  offset: field.integer("offset in the partition; -1 with acks 0"),
  timestamp: field.integer("milliseconds since 1970"),
});

const SEVERAL_KEYS = 'to delete several keys, use -K : -Z with a line "key:" for each';

export const produceCommand = command({
  name: "produce",
  about: "Send records: arguments, lines of stdin, files, CSV, or the ndjson that consume prints",
  args: [
    { name: "<topic>", about: "topic to write to", completes: "topics" },
    { name: "[value...]", about: "values (default: one for each line of stdin)" },
  ],
  options: {
    key: text({
      short: "k",
      takes: "key",
      about: "key of every record without a key of its own; with -f ndjson, of every record",
    }),
    "key-separator": text({
      short: "K",
      takes: "text",
      about: "text between key and value in each line",
    }),
    delimiter: text({
      short: "D",
      takes: "text",
      about: "text after each record in stdin (default: a new line)",
      rare: true,
    }),
    header: texts({ short: "H", takes: "name=value", about: "add a header to every record" }),
    partition: whole({
      short: "p",
      takes: "number",
      min: 0,
      about: "write every record to this partition",
    }),
    timestamp: text({
      takes: "time",
      about: "time of every record: milliseconds since 1970, or a date",
      rare: true,
    }),
    format: choice({
      short: "f",
      takes: "format",
      of: ["lines", "ndjson", "csv", "whole"],
      about: "lines (default), ndjson, csv with a header, or whole: all of stdin is one value",
    }),
    file: texts({
      short: "l",
      takes: "file",
      about: "read this file instead of stdin; with -f whole, each file is one value",
      completes: "files",
    }),
    "key-column": text({ takes: "name", about: "CSV: the column with the keys" }),
    separator: text({
      takes: "character",
      about: "CSV: the character between cells (default: detect comma, semicolon, \\t or |)",
      rare: true,
    }),
    "header-line": whole({
      takes: "number",
      min: 1,
      about: "CSV: the line with the names of the columns, if a title is above it",
      rare: true,
    }),
    decimal: choice({
      takes: "mark",
      of: ["point", "comma"],
      about: "CSV: point or comma, for the numbers of a schema",
      rare: true,
    }),
    "from-line": whole({
      takes: "number",
      min: 1,
      about: "start at this line, to continue an import that stopped",
      rare: true,
    }),
    lines: selector({
      takes: "ranges",
      about: "only these lines, such as 2,5-9,40-, from an import that failed",
      rare: true,
    }),
    encode: texts({
      takes: "[key=|value=]type",
      about:
        "encode keys or values as int32, float64, hex, base64 … (types as for consume --decode)",
    }),
    "value-schema": text({
      takes: "file|id",
      about:
        "schema of the values: a file, which is registered, or an id (default: the newest of <topic>-value, if there is one)",
      completes: "files",
    }),
    "key-schema": text({
      takes: "file|id",
      about: "schema of the keys",
      completes: "files",
      rare: true,
    }),
    message: text({
      takes: "name",
      about: "message type of a Protobuf schema (default: the first)",
      rare: true,
    }),
    "empty-is-null": flag({ short: "Z", about: "send empty keys and values as null", rare: true }),
    null: text({ takes: "text", about: "send keys and values with this text as null", rare: true }),
    tombstone: flag({ about: "send a null value, which deletes the key in a compacted topic" }),
    compression: choice({
      short: "z",
      takes: "codec",
      of: COMPRESSIONS,
      about: "none (default), gzip, snappy, lz4 or zstd",
    }),
    acks: text({
      short: "a",
      takes: "acks",
      about: "acknowledgements to wait for: all (default), 1 or 0",
      completes: ["all", "1", "0"],
      rare: true,
    }),
    count: whole({ short: "n", takes: "count", min: 1, about: "stop after this many records" }),
    tee: flag({ short: "T", about: "also print the values to stdout", rare: true }),
    "transactional-id": text({
      takes: "id",
      about: "send all records in one transaction",
      rare: true,
    }),
    "transaction-timeout": duration({
      takes: "duration",
      about: "the broker aborts the transaction after this long (default: 60s)",
      rare: true,
    }),
    create: flag({ about: "create the topic if it does not exist" }),
    "dry-run": changeOptions["dry-run"],
    yes: flag({ short: "y", about: "accepted without effect", hidden: true }),
    ...outputOptions,
    output: {
      ...outputOptions.output,
      about: "print the offset of each record: table, json, ndjson, yaml, csv, spreadsheet or id",
    },
    ...connectionOptions,
    ...shownRegistry,
  },
  examples: [
    ["echo hello | moldau produce greetings", "one line, one record"],
    ['moldau produce users -k 42 \'{"name":"Ada"}\'', "with a key"],
    ["moldau produce users -K : -z zstd < users.txt", "lines such as 42:Ada, compressed"],
    ["moldau produce users -f csv -l users.csv --key-column id", "one record for each row"],
    ["moldau consume a -e -o ndjson | moldau produce b -f ndjson", "copy a topic"],
    ["moldau produce users -k 42 --tombstone", "delete a key from a compacted topic"],
    ["moldau produce orders --transactional-id import-1 < orders.txt", "all lines or none"],
  ],
  changes: true,
  shape: sentShape,
  rules: [
    refuseWith("--key-separator", "--format=csv", "give --key-column NAME"),
    refuseWith("--delimiter", "--format=csv", "give --separator"),
    refuseWith("[value...] --tombstone", "--format=csv", "name the file with -l FILE"),
    refuseWithout("--key-column --separator --header-line --decimal", "--format=csv"),
    refuseWith("--key-separator", "--format=ndjson"),
    refuseWith("--key-separator --delimiter --from-line --lines", "--format=whole"),
    refuseWith("--from-line", "--lines"),
    refuseWith("--file --delimiter --from-line --lines", "[value...]"),
    refuseWith("--file", "--tombstone", SEVERAL_KEYS),
    refuseWith("--schema", "[value...] --file", "to write with a schema, use --value-schema"),
    warnWith("--key-separator --delimiter --from-line --lines --format --count", "--tombstone"),
    warnWithout("--transaction-timeout", "--transactional-id"),
  ],
  async run({ terminal, args: [topic = "", ...values], options }): Promise<ExitCode> {
    let encoders: Encoders = typesOf(options.encode, encoderOf);
    const usesSchemas = givenOf(options, ["key-schema", "value-schema"]).length > 0;
    if (usesSchemas || hasRegistry(terminal, options)) {
      const { withSchemas } = await import("../../records/schema-encoder.ts");
      encoders = await withSchemas(terminal, topic, options, encoders);
    }
    const keyWarnings = ["--key replaces the keys that the ndjson lines have"];
    const onKeyReplaced = (): void => void printWarnings(terminal, keyWarnings.splice(0));
    const input = { ...inputOptions(options, encoders), onKeyReplaced };
    if (options.message !== undefined && encoders.value?.keeps === undefined)
      throw usageProblem(
        "--message needs a schema",
        "give --registry, and --value-schema if the topic has none",
      );
    if (
      options.decimal !== undefined &&
      (encoders.value?.schema ?? encoders.key?.schema) === undefined
    )
      await printWarnings(terminal, ["--decimal has no effect without a schema"]);
    const position = new InputPosition();
    const count = options.count ?? Infinity;
    const given = givenRecords(values, options, input);
    if (options.tombstone && (await hasInput(terminal))) {
      throw usageProblem(
        "--tombstone deletes only the key of --key, but stdin has input",
        `add </dev/null if the input is for another command; ${SEVERAL_KEYS}`,
      );
    }
    const files = options.file;
    if (options.format === undefined && files.some((file) => /\.[ct]sv$/i.test(file))) {
      throw usageProblem(
        "a CSV file needs --format, because its header would become a record",
        "give -f csv to read its columns, or -f lines to send each line",
      );
    }
    const held: HeldFiles = new Map();
    return produce(terminal, topic, options, {
      runs: given ?? recordRunsIn(terminal, files, input, position, held),
      position,
      count,
      hasTimestamps: options.format === "ndjson" || options.timestamp !== undefined,
      check: (check) =>
        given === undefined ? checkFiles(files, input, { count, check }, held) : Promise.resolve(),
      given: input,
    });
  },
});

export const recordProduce = alias("record produce", produceCommand);

/** Sends records as the options say, and prints a summary. */
export async function produce(
  terminal: Terminal,
  topic: string,
  options: SendingOptions,
  input: Input,
): Promise<ExitCode> {
  const { clock } = terminal.platform;
  const startedMs = clock.monotonicMs();
  return withStop((stop) =>
    withCluster(terminal, options, async (cluster, properties) => {
      // Before any input is read, so that a missing topic is reported before the user has typed lines.
      const check = input.hasTimestamps
        ? (await prepareImport(cluster, { target: topic }, options)).check
        : await prepareTopic(cluster, topic, options);
      if (options["dry-run"]) return dryRun(terminal, topic, input, check);
      await input.check?.(stoppable(check, stop)).catch((thrown: unknown) => {
        throw nothingWritten(thrown);
      });
      const how = producerOptions(options, properties);
      const sending = { terminal, cluster, topic, options, how, input, check, stop };
      const tally = await (options["transactional-id"] !== undefined
        ? sendInOneTransaction(sending)
        : send(sending));
      return conclude(terminal, topic, tally, clock.monotonicMs() - startedMs);
    }),
  );
}

function stoppable(check: RecordCheck, stop: AbortSignal): RecordCheck {
  return (record, position) => {
    if (stop.aborted) throw new Problem("MLD3006", "stopped");
    check(record, position);
  };
}

interface Sending {
  readonly terminal: Terminal;
  readonly cluster: Cluster;
  readonly topic: string;
  readonly options: SendingOptions;
  readonly how: ReturnType<typeof producerOptions>;
  readonly input: Input;
  readonly check: RecordCheck;
  readonly stop: AbortSignal;
}

type Tally = Pick<Import, "sent" | "problem">;

/** Sends all records in one transaction. Their offsets are printed after the commit. */
async function sendInOneTransaction(sending: Sending): Promise<Tally> {
  const { terminal, cluster, topic, options, how, input, check, stop } = sending;
  const { acks, idempotent: _idempotent, ...rest } = how;
  if (acks !== -1) throw usageProblem("a transaction needs --acks all");
  const { sendInTransaction } = await import("../../records/transaction.ts");
  const { TransactionalProducer } =
    await import("../../../../libraries/client/producer/transactional-producer.ts");
  const producer = new TransactionalProducer(cluster, options["transactional-id"] ?? "", rest);
  const records = checkedRecords(input, check, teeOf(terminal, options));
  const all = unlessStopped(terminal, records, stop);
  const sent = await sendInTransaction(producer, topic, all, timeoutMsOf(options));
  const report = makeReport(terminal, options);
  if (report !== undefined) sent.forEach(report);
  return { sent: sent.length, problem: undefined };
}

async function send(sending: Sending): Promise<Tally> {
  const { terminal, cluster, topic, options, how, input, check, stop } = sending;
  const { transactionTimeoutMs: _timeout, ...rest } = how;
  const importing = new Import({
    ...input,
    topic,
    check,
    before: teeOf(terminal, options),
    after: makeReport(terminal, options),
  });
  await importing.run(terminal, new Producer(cluster, rest), input.runs, stop);
  return importing;
}

function teeOf(
  terminal: Terminal,
  options: SendingOptions,
): ((record: RawRecord) => Promise<void>) | undefined {
  if (!options.tee) return undefined;
  return ({ value }) => write(terminal.stdout, Buffer.concat([Buffer.from(value ?? ""), NEWLINE]));
}

const NEWLINE = Buffer.from("\n");

/** The options of the producer: flags take precedence over properties. */
export function producerOptions(options: SendingOptions, properties: ReadonlyMap<string, string>) {
  const configured = sendingOf(properties);
  const { acks, lingerMs, timeout, "transaction-timeout": transactionTimeoutMs } = options;
  return {
    deliveryTimeoutMs: timeoutMsOf(options),
    ...configured,
    acks: acks === undefined ? (configured.acks ?? -1) : acksOf(acks),
    compression: options.compression ?? configured.compression ?? "none",
    createTopics: options.create === true,
    checkRetention: false,
    ...(lingerMs === undefined ? {} : { lingerMs }),
    ...(timeout === undefined ? {} : { deliveryTimeoutMs: timeout }),
    ...(transactionTimeoutMs === undefined ? {} : { transactionTimeoutMs }),
  } as const;
}

/** Reads all records without sending them. */
async function dryRun(
  terminal: Terminal,
  topic: string,
  input: Input,
  check: RecordCheck,
): Promise<ExitCode> {
  let count = 0;
  let bytes = 0;
  for await (const { key, value } of checkedRecords(input, check)) {
    count++;
    bytes += Buffer.byteLength(key ?? "") + Buffer.byteLength(value ?? "");
  }
  await write(
    terminal.stderr,
    `would send ${countText(count, "record")} to ${topic}, ${bytes} bytes of keys and values\n`,
  );
  return ExitCode.ok;
}

/** Creates the function that prints each acknowledged record, if the options ask for that. */
function makeReport(
  terminal: Terminal,
  options: OutputOptions,
): ((metadata: RecordMetadata) => void) | undefined {
  const { output: format, template } = options;
  if (template !== undefined) {
    const parts = parseTemplate(template);
    return (metadata) => void writeTemplate(terminal, parts, metadata);
  }
  if (format === undefined) return undefined;
  if (isForPeople(format)) {
    return ({ partition, offset }) => terminal.stdout.write(`${partition}@${offset}\n`);
  }
  if (format === "ndjson" || format === "json") {
    return (metadata) => terminal.stdout.write(`${stringifyJson(metadata)}\n`);
  }
  let printedCount = 0;
  return (metadata) =>
    void printListing(terminal, format, {
      items: [metadata],
      isContinued: printedCount++ > 0,
      id: ({ topic, partition, offset }) => `${topic}-${partition}@${offset}`,
      empty: "",
      columns: [
        { field: "topic" },
        { field: "partition" },
        { field: "offset" },
        { field: "timestamp" },
      ],
    });
}

async function conclude(
  terminal: Terminal,
  topic: string,
  tally: Tally,
  elapsedMs: number,
): Promise<ExitCode> {
  if (terminal.stderr.isTTY === true && tally.problem === undefined) {
    const { dim } = paintFor(terminal, terminal.stderr);
    const text = `${countText(tally.sent, "record")} sent to ${topic} in ${Math.round(elapsedMs)} ms`;
    await write(terminal.stderr, dim(`${text}\n`));
  }
  if (tally.problem !== undefined) printProblem(terminal, tally.problem, false);
  return tally.problem?.exitCode ?? ExitCode.ok;
}

/** The records from arguments, or the tombstone; undefined if the records come from input. */
function givenRecords(
  values: readonly string[],
  options: Options<typeof produceCommand>,
  input: InputOptions,
): RecordRuns | undefined {
  if (options.tombstone) {
    if (values.some((value) => value !== ""))
      throw usageProblem("a value cannot be used with --tombstone", SEVERAL_KEYS);
    const { key } = input.fixed;
    if (key === undefined || key === null)
      throw usageProblem("--tombstone needs the --key to delete");
    return Readable.from([[new RecordMaker(input).record(key, null, [])]]);
  }
  return values.length === 0 ? undefined : Readable.from([recordsOf(values, input)]);
}

function* recordsOf(values: readonly string[], input: InputOptions): Generator<RawRecord> {
  const maker = new RecordMaker(input);
  for (const value of values) {
    const bytes = Buffer.from(value);
    if (input.format === "ndjson") yield maker.json(bytes, value);
    else if (input.keySeparator === undefined) yield maker.value(bytes);
    else {
      const record = maker.line(bytes, `"${value}"`);
      if (record !== undefined) yield record;
    }
  }
}

function inputOptions(options: Options<typeof produceCommand>, encoders: Encoders): InputOptions {
  return {
    format: options.format ?? "lines",
    csv: {
      keyColumn: options["key-column"],
      separator: csvSeparator(options.separator),
      headerLine: options["header-line"],
      decimal: options.decimal,
    },
    delimiter: options.delimiter,
    keySeparator: options["key-separator"],
    fixed: fixedParts(options, encoders.key),
    encodeKey: encoders.key,
    encodeValue: encoders.value,
    emptyIsNull: options["empty-is-null"],
    nullMarker: options.null,
    lenient: false,
    fromLine: options["from-line"],
    lines: parseLines(options.lines),
  };
}

function csvSeparator(flag: string | undefined): string | undefined {
  const separator = flag === undefined ? undefined : unescapeText(flag);
  if (separator === undefined || /^[^"\r\n]$/u.test(separator)) return separator;
  throw usageProblem(`--separator takes one character such as ';' or '\\t', not "${flag}"`);
}

function fixedParts(
  options: Options<typeof produceCommand>,
  encodeKey: InputOptions["encodeKey"],
): FixedParts {
  const key = options.key;
  const headers = options.header.map((entry) => {
    const equals = entry.indexOf("=");
    if (equals <= 0) throw usageProblem(`--header takes name=value, not "${entry}"`);
    return [entry.slice(0, equals), entry.slice(equals + 1)] as const;
  });
  return {
    key: key === undefined ? undefined : (encodeKey?.(key) ?? Buffer.from(key)),
    headers,
    partition: options.partition,
    timestamp: timestampOf(options.timestamp),
  };
}
