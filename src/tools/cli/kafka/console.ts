import type { Options } from "../command-line/command.ts";
import { dryRunOption, groupDryRunOption } from "../command-line/common-options.ts";
import {
  flag,
  oneOf,
  optionalText,
  pairs,
  text,
  texts,
  whole,
  fileName,
} from "../command-line/option.ts";
import { refuseWith, refuseWithout, warnWith } from "../command-line/flag-rules.ts";
import { knownNames } from "../connection/properties.ts";
import { nearestProperty } from "../connection/property-file.ts";
import { readProperties } from "../files/read-file.ts";
import { COMPRESSIONS } from "../parsing/choices.ts";
import { unescapeText } from "../parsing/escapes.ts";
import { InputPosition, recordRunsIn } from "../records/input.ts";
import type { PrintableRecord } from "../records/printable.ts";
import { PLAIN_INPUT, type InputOptions } from "../records/record-maker.ts";
import type { RecordPrinter } from "../records/record-printer.ts";
import { decoderOf, type Decoder } from "../records/types.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { usageProblem } from "../terminal/problem.ts";
import { write } from "../terminal/terminal.ts";
import { printWarnings } from "../terminal/warnings.ts";
import type { SendingOptions } from "../commands/records/produce.ts";
import {
  clientProperties,
  commitsOffsets,
  connectionOptions,
  kafkaCommand,
  kafkaOptions,
  needed,
  withoutEffect,
  formerConfig,
} from "./options.ts";

/** Properties from a file, overridden by those of the command line. */
function propertiesOf(path: string | undefined, entries: readonly string[]): Map<string, string> {
  const properties = path === undefined ? new Map<string, string>() : readProperties(path);
  for (const entry of entries) {
    const equals = entry.indexOf("=");
    properties.set(
      equals < 0 ? entry : entry.slice(0, equals),
      equals < 0 ? "" : entry.slice(equals + 1),
    );
  }
  for (const name of properties.keys()) {
    const near = PROPERTIES.has(name) ? undefined : nearestProperty(name, PROPERTIES);
    if (near !== undefined) {
      throw usageProblem(`there is no property "${name}"`, `did you mean: ${near}`);
    }
  }
  return properties;
}

/** Properties of Kafka's LineMessageReader and DefaultMessageFormatter; custom classes have others. */
const PROPERTIES: ReadonlySet<string> = new Set(
  `
  topic parse.key parse.headers key.separator headers.delimiter headers.separator headers.key.separator
  ignore.error null.marker print.timestamp print.key print.offset print.epoch print.partition print.headers
  print.value line.separator null.literal key.deserializer value.deserializer header.deserializer
  headers.deserializer
  `
    .trim()
    .split(/\s+/),
);

const formerProperty = pairs({
  takes: "name=value",
  about: "the old name of --command-property",
  hidden: true,
});

const readerProperties = {
  "reader-property": texts({
    takes: "name=value",
    about:
      "parse.key, key.separator, parse.headers, headers.delimiter, headers.separator, headers.key.separator, null.marker, " +
      "ignore.error",
  }),
  "reader-config": fileName({ about: "the same, from a file" }),
  property: texts({
    takes: "name=value",
    about: "the old name of --reader-property",
    hidden: true,
  }),
};

/** Flags of Kafka's producer that have no effect here: this client tunes batches, waits and retries by itself. */
const unneeded = {
  "batch-size": withoutEffect("bytes"),
  "max-block-ms": withoutEffect("ms"),
  "max-memory-bytes": withoutEffect("bytes"),
  "max-partition-memory-bytes": withoutEffect("bytes"),
  "message-send-max-retries": withoutEffect("count"),
  "metadata-expiry-ms": withoutEffect("ms"),
  "request-timeout-ms": withoutEffect("ms"),
  "retry-backoff-ms": withoutEffect("ms"),
  "socket-buffer-size": withoutEffect("bytes"),
};

/** Sends lines of stdin, parsed like Kafka's LineMessageReader. */
export const kafkaConsoleProducer = kafkaCommand({
  name: "kafka-console-producer",
  options: {
    ...kafkaOptions,
    topic: text({ takes: "name", about: "topic to write to", completes: "topics" }),
    ...readerProperties,
    "command-property": pairs({
      takes: "name=value",
      about: "acks, compression.type, linger.ms and connection properties",
    }),
    "producer-property": formerProperty,
    "producer.config": formerConfig,
    "compression-codec": optionalText({
      takes: "codec",
      about: "none, gzip (default), snappy, lz4, zstd",
      completes: ["none", "gzip", "snappy", "lz4", "zstd"],
    }),
    "request-required-acks": text({
      takes: "acks",
      about: "all, -1, 1 or 0",
      completes: ["all", "1", "0"],
    }),
    sync: flag({ about: "send each record by itself" }),
    timeout: whole({ takes: "ms", min: 0, about: "how long a batch may wait for more records" }),
    "line-reader": text({
      takes: "class",
      about: "only LineMessageReader is supported",
      hidden: true,
    }),
    ...unneeded,
    ...dryRunOption,
  },
  rules: [warnWith("--timeout", "--sync")],
  async run({ terminal, options }): Promise<ExitCode> {
    const topic = needed(options, "topic");
    const lineReader = options["line-reader"];
    if (lineReader !== undefined && !lineReader.endsWith("LineMessageReader")) {
      throw usageProblem(`--line-reader ${lineReader} needs Java`, "use: moldau produce -f ndjson");
    }
    const reader = propertiesOf(options["reader-config"], [
      `topic=${topic}`,
      ...options.property,
      ...options["reader-property"],
    ]);
    const codec = options["compression-codec"] === true ? "gzip" : options["compression-codec"];
    const lingerMs = options.sync ? 0 : options.timeout;
    const sending = {
      ...connectionOptions(options, options["producer-property"], options["command-property"]),
      compression:
        codec === undefined ? undefined : oneOf(COMPRESSIONS, codec, "compression-codec"),
      acks: options["request-required-acks"],
      // On a terminal each line is sent at once; lines from a pipe form batches anyway.
      lingerMs: terminal.stdin.isTTY === true ? undefined : lingerMs,
      // As in Kafka's tool, the broker may create the topic.
      create: true,
      "dry-run": options["dry-run"],
    } satisfies SendingOptions;
    const known = new Set(knownNames());
    const unknown = [...(sending.properties?.keys() ?? [])].filter(
      (name) => !known.has(name) && !name.startsWith("config.providers"),
    );
    await printWarnings(
      terminal,
      unknown.map((name) => `the property ${name} has no effect`),
    );
    const { produce } = await import("../commands/records/produce.ts");
    const position = new InputPosition();
    const runs = recordRunsIn(terminal, [], readerOptions(reader), position);
    return produce(terminal, reader.get("topic") ?? topic, sending, {
      runs,
      position,
      count: Infinity,
      given: {},
      howToSend: (ranges) =>
        `sed -n '${ranges.replaceAll(",", "p;").replace(/-$/, "-$$").replaceAll("-", ",")}p'`,
    });
  },
});

function readerOptions(properties: ReadonlyMap<string, string>): InputOptions {
  const isOn = (name: string): boolean => properties.get(name)?.trim().toLowerCase() === "true";
  const headers = isOn("parse.headers")
    ? {
        delimiter: properties.get("headers.delimiter") ?? "\\t",
        separator: properties.get("headers.separator") ?? ",",
        keySeparator: properties.get("headers.key.separator") ?? ":",
      }
    : undefined;
  return {
    ...PLAIN_INPUT,
    keySeparator: isOn("parse.key") ? (properties.get("key.separator") ?? "\\t") : undefined,
    headers,
    nullMarker: properties.get("null.marker"),
    lenient: isOn("ignore.error"),
  };
}

export const kafkaConsoleConsumer = kafkaCommand({
  name: "kafka-console-consumer",
  options: {
    ...kafkaOptions,
    topic: text({ takes: "name", about: "topic to read", completes: "topics" }),
    include: text({ takes: "regex", about: "topics that match a regular expression" }),
    "from-beginning": flag({ about: "start with the first record" }),
    group: text({ takes: "name", about: "read as a member of this group", completes: "groups" }),
    partition: text({ takes: "number", about: "read only this partition" }),
    offset: text({
      takes: "position",
      about: "start at earliest, latest or an offset; needs --partition",
    }),
    "max-messages": whole({
      takes: "count",
      min: -1,
      about: "stop after this many records; -1 for no limit",
    }),
    "timeout-ms": whole({
      takes: "ms",
      min: 0,
      about: "stop when no record has arrived for this long",
    }),
    "isolation-level": text({
      takes: "level",
      about: "read_uncommitted (default) or read_committed",
      completes: ["read_uncommitted", "read_committed"],
    }),
    "formatter-property": texts({
      takes: "name=value",
      about:
        "print.timestamp, print.key, print.offset, print.epoch, print.partition, print.headers, print.value, key.separator, " +
        "line.separator, headers.separator, null.literal",
    }),
    "formatter-config": fileName({ about: "the same, from a file" }),
    property: texts({
      takes: "name=value",
      about: "the old name of --formatter-property",
      hidden: true,
    }),
    formatter: text({
      takes: "class",
      about: "DefaultMessageFormatter (default), or NoOpMessageFormatter",
    }),
    "key-deserializer": text({ takes: "class", about: "such as …LongDeserializer" }),
    "value-deserializer": text({ takes: "class", about: "such as …StringDeserializer" }),
    "command-property": pairs({
      takes: "name=value",
      about: "group.id, auto.offset.reset, enable.auto.commit and connection properties",
    }),
    "consumer-property": formerProperty,
    "consumer.config": formerConfig,
    "skip-message-on-error": withoutEffect(),
    "enable-systest-events": withoutEffect(),
    ...groupDryRunOption,
  },
  rules: [
    refuseWith("--topic", "--include"),
    refuseWithout("--offset", "--partition"),
    warnWith("--group", "--partition"),
    warnWith("--from-beginning", "--offset"),
  ],
  async run({ terminal, options }): Promise<ExitCode> {
    const include = options.include;
    const topic = include ?? needed(options, "topic");
    const single = [options["consumer-property"], options["command-property"]];
    const client = clientProperties(terminal, options, ...single);
    const connection = connectionOptions(options, ...single);
    const { partition } = options;
    const isolation = options["isolation-level"] ?? client.get("isolation.level");
    const { consume, readingOf } = await import("../commands/records/consume.ts");
    const reading = readingOf(
      terminal,
      [topic],
      {
        group: partition === undefined ? (options.group ?? client.get("group.id")) : undefined,
        "dry-run": options["dry-run"],
        partition,
        regex: include !== undefined,
        count: options["max-messages"] === -1 ? undefined : options["max-messages"],
        idle: options["timeout-ms"],
        uncommitted: isolation !== "read_committed",
      },
      startOf(options, client),
    );
    const commits = commitsOffsets(client) ? "all" : "none";
    const printed = await consume(
      terminal,
      connection,
      { ...reading, commits, skipsLosses: true },
      printerOf(options),
    );
    await write(terminal.stderr, `Processed a total of ${printed} messages\n`);
    return ExitCode.ok;
  },
});

function startOf(
  options: Options<typeof kafkaConsoleConsumer>,
  client: ReadonlyMap<string, string>,
): string {
  const offset = options.offset;
  if (offset !== undefined) return offset;
  return options["from-beginning"] ? "earliest" : (client.get("auto.offset.reset") ?? "latest");
}

/** The types that Java's deserializers read. */
const DESERIALIZERS: readonly (readonly [name: RegExp, type: string])[] = [
  [/\bStringDeserializer$/, "string"],
  [/\bIntegerDeserializer$/, "int32"],
  [/\bLongDeserializer$/, "int64"],
  [/\bShortDeserializer$/, "int16"],
  [/\bDoubleDeserializer$/, "float64"],
  [/\bFloatDeserializer$/, "float32"],
  [/\bUUIDDeserializer$/, "string"],
];

function deserializerOf(name: string | undefined): Decoder | undefined {
  if (name === undefined || /Bytes?(?:Array|Buffer)?Deserializer$/.test(name)) return undefined;
  const type = DESERIALIZERS.find(([pattern]) => pattern.test(name))?.[1];
  if (type === undefined) {
    throw usageProblem(`the deserializer ${name} needs Java`, "use: moldau consume --decode");
  }
  return decoderOf(type);
}

/** Kafka's formatters that are available here. */
function printerOf(options: Options<typeof kafkaConsoleConsumer>): RecordPrinter {
  const properties = propertiesOf(options["formatter-config"], [
    ...options.property,
    ...options["formatter-property"],
  ]);
  const formatter = (options.formatter ?? "DefaultMessageFormatter").replace(/^.*\./, "");
  switch (formatter) {
    case "DefaultMessageFormatter":
    case "LoggingMessageFormatter":
      return plain(defaultFormatter(options, properties));
    case "NoOpMessageFormatter":
      return plain(() => "");
    default:
      throw usageProblem(
        `--formatter ${formatter} needs Java`,
        "use: moldau consume -o or --template",
      );
  }
}

function plain(text: RecordPrinter["text"]): RecordPrinter {
  return { begin: "", text, end: "" };
}

/** Formats records like Kafka's DefaultMessageFormatter. */
function defaultFormatter(
  options: Options<typeof kafkaConsoleConsumer>,
  properties: ReadonlyMap<string, string>,
): (record: PrintableRecord) => Buffer {
  const isOn = (name: string, byDefault: boolean): boolean =>
    (properties.get(name) ?? String(byDefault)).toLowerCase() === "true";
  const bytes = (name: string, byDefault: string): Buffer =>
    Buffer.from(unescapeText(properties.get(name) ?? byDefault));
  const separator = bytes("key.separator", "\\t");
  const headerSeparator = bytes("headers.separator", ",").toString();
  const end = bytes("line.separator", "\\n");
  const literal = bytes("null.literal", "null");
  const keyDecoder = deserializerOf(
    options["key-deserializer"] ?? properties.get("key.deserializer"),
  );
  const valueDecoder = deserializerOf(
    options["value-deserializer"] ?? properties.get("value.deserializer"),
  );
  const headerDecoder = deserializerOf(
    properties.get("headers.deserializer") ?? properties.get("header.deserializer"),
  );
  const decoded = (value: Uint8Array | null, decoder: Decoder | undefined): Buffer => {
    if (value === null) return literal;
    const buffer = Buffer.from(value);
    return decoder === undefined ? buffer : Buffer.from(decoder(buffer).text);
  };
  const all: Record<string, (record: PrintableRecord) => string | Buffer> = {
    timestamp: ({ timestamp, timestampType }) =>
      timestamp < 0 || timestampType === "NoTimestampType"
        ? "NO_TIMESTAMP"
        : `${timestampType}:${timestamp}`,
    partition: ({ partition }) => `Partition:${partition}`,
    offset: ({ offset }) => `Offset:${offset}`,
    epoch: ({ leaderEpoch }) => `Epoch:${leaderEpoch < 0 ? "NOT_PRESENT" : leaderEpoch}`,
    headers({ headers }) {
      const texts = Array.from(
        headers,
        ({ key, value }) => `${key}:${decoded(value, headerDecoder).toString()}`,
      );
      return texts.length === 0 ? "NO_HEADERS" : texts.join(headerSeparator);
    },
    key: ({ key }) => decoded(key, keyDecoder),
    value: ({ value }) => decoded(value, valueDecoder),
  };
  const parts = Object.entries(all).filter(([name]) => isOn(`print.${name}`, name === "value"));
  return (record) => {
    const chunks = parts.flatMap(([, part]) => [separator, Buffer.from(part(record))]);
    return Buffer.concat([...chunks.slice(1), end]);
  };
}
