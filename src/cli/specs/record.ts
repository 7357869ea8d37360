import { COMPRESSIONS, RECORD_FORMATS } from "../parsing/choices.ts";
import { command } from "./command-spec.ts";
import { choice, duration, flag, text, texts, whole } from "./option.ts";
import {
  groupDryRunOption,
  changeOptions,
  connectionOptions,
  connectionOptionsBesideKey,
  outputOptions,
  shownRegistry,
} from "./common.ts";

const recordShape = async () => (await import("../shapes/record.ts")).recordShape;
const changeShape = async () => (await import("../shapes/change.ts")).changeShape;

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

const positions =
  "earliest, latest, an offset, -10 (the last ten), a time such as 2026-01-31T12:00, 15m (ago), or s@milliseconds";

const reading = {
  partition: text({ short: "p", takes: "number,…", about: "only these partitions" }),
  count: whole({ short: "n", takes: "count", min: 1, about: "stop after this many records" }),
  until: text({
    takes: "position",
    about: "stop before this offset or time, written as for --from",
  }),
  "until-end": flag({ short: "e", about: "stop at the end instead of waiting" }),
  idle: duration({ takes: "duration", about: "stop when no record has arrived for this long" }),
  uncommitted: flag({ about: "include records of open and aborted transactions" }),
  grep: text({ takes: "regex", about: "only records whose key, value or headers match" }),
  "key-is": text({ takes: "text", about: "only records with this key" }),
};

const { idle: _idle, "until-end": _untilEnd, ...readingToEnd } = reading;

export const produce = command({
  name: "produce",
  about: "Send records: arguments, lines of stdin, files, CSV, or the ndjson that consume prints",
  args: [
    { name: "<topic>", about: "topic to write to", completes: "topics" },
    { name: "[value...]", about: "values (default: one for each line of stdin)" },
  ],
  options: {
    key: text({ short: "k", takes: "key", about: "key of every record without a key of its own" }),
    "key-separator": text({
      short: "K",
      takes: "text",
      about: "text between key and value in each line",
    }),
    delimiter: text({
      short: "D",
      takes: "text",
      about: "text after each record in stdin (default: a new line)",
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
    }),
    "header-line": whole({
      takes: "number",
      min: 1,
      about: "CSV: the line with the names of the columns, if a title is above it",
    }),
    decimal: choice({
      takes: "mark",
      of: ["point", "comma"],
      about: "CSV: point or comma, for the numbers of a schema",
    }),
    "from-line": whole({
      takes: "number",
      min: 1,
      about: "start at this line, to continue an import that stopped",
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
    "key-schema": text({ takes: "file|id", about: "schema of the keys", completes: "files" }),
    message: text({
      takes: "name",
      about: "message type of a Protobuf schema (default: the first)",
    }),
    "empty-is-null": flag({ short: "Z", about: "send empty keys and values as null" }),
    null: text({ takes: "text", about: "send keys and values with this text as null" }),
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
    }),
    count: whole({ short: "n", takes: "count", min: 1, about: "stop after this many records" }),
    tee: flag({ short: "T", about: "also print the values to stdout" }),
    "transactional-id": text({ takes: "id", about: "send all records in one transaction" }),
    "transaction-timeout": duration({
      takes: "duration",
      about: "the broker aborts the transaction after this long (default: 60s)",
    }),
    create: flag({ about: "create the topic if it does not exist" }),
    "dry-run": changeOptions["dry-run"],
    yes: flag({ short: "y", about: "accepted without effect", hidden: true }),
    ...outputOptions,
    output: {
      ...outputOptions.output,
      about: "print the offset of each record: table, json, ndjson, yaml, csv, spreadsheet or id",
    },
    ...connectionOptionsBesideKey,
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
  shape: async () => (await import("../shapes/record.ts")).sentShape,
});

export const consume = command({
  name: "consume",
  about: "Read records, and wait for more",
  args: [{ name: "<topic...>", about: "topics to read", completes: "topics" }],
  options: {
    from: text({ takes: "position", about: `${positions} (default: earliest)` }),
    group: text({
      short: "g",
      takes: "group",
      about: "read as a member of this group, which commits its offsets",
      completes: "groups",
    }),
    regex: flag({ short: "r", about: "take topics as regular expressions" }),
    ...reading,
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
    ["moldau consume orders --from 15m --grep error", "records of the last 15 minutes with a word"],
    ["moldau consume orders --from latest -g billing", "new records, as a member of a group"],
    ["moldau consume orders -e -o raw > values.txt", "all values, one per line"],
    ["moldau consume counts -d key=int64 -d value=json", "keys are numbers, values JSON"],
  ],
  shape: recordShape,
});

export const tail = command({
  name: "tail",
  about: "Watch the newest records of topics as they arrive",
  args: [{ name: "<topic...>", about: "topics to watch", completes: "topics" }],
  options: {
    from: text({ takes: "position", about: `${positions} (default: -10)` }),
    regex: flag({
      short: "r",
      about: "take topics as regular expressions; new topics are included",
    }),
    ...reading,
    count: {
      ...reading.count,
      about:
        "print this many of the newest records, then stop; with --from, --grep or --key-is the first ones",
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
});

export const replay = command({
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
    from: text({ takes: "position", about: `${positions} (default: earliest)` }),
    ...readingToEnd,
    cause: text({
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
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau replay orders orders-copy --create", "copy everything up to the current end"],
    [
      "moldau replay orders orders-retry --from 1h --grep timeout",
      "copy the records of the last hour with a word",
    ],
    [
      "moldau replay jobs-dead jobs --cause 3f2a91c0",
      "return dead letters to all readers of a topic",
    ],
    ["moldau replay orders --to-file orders.ndjson -n 1000", "a fixture for tests"],
    ["moldau replay --from-file orders.ndjson orders --dry-run", "count the records in the file"],
  ],
  changes: true,
  shape: changeShape,
});

export const recordDelete = command({
  name: "record delete",
  about: "Delete the records of partitions up to an offset",
  args: [
    {
      name: "<topic:partition...>",
      about: "orders:0, orders:0,1,2 or orders for all its partitions",
      completes: "topics",
    },
  ],
  options: {
    before: text({
      takes: "position",
      about:
        "the first offset to keep: a number, latest (delete all), -10 (keep ten), a time, 7d (ago)",
    }),
    "offset-json-file": text({
      takes: "file",
      about: "offsets, in the format of kafka-delete-records",
      completes: "files",
    }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau record delete orders:0 --before 120 --dry-run", "count the records to be deleted"],
    ["moldau record delete orders --before 7d", "delete records older than a week"],
  ],
  changes: true,
  shape: changeShape,
});
