/**
 * The headers with which Moldau and other software describe a dead letter. The list of causes, the console's masks and
 * `replay` all read this table. Brokers load this file for the masks, so it must not import the producer.
 */
import {
  DEAD_LETTER_PREFIX,
  LETTER_HEADERS,
  letterIdentity,
  parseCount,
  readLetterEntry,
  splitLetterHeaders,
  type LetterEntry,
  type LetterHeader,
} from "./letter-headers.ts";

/** The software that wrote a dead letter. `broker` is the dead letter queue of share groups (KIP-1191). */
export type DeadLetterWriter = "moldau" | "broker" | "connect" | "kafka-streams" | "spring";

interface LetterFormat {
  readonly writer: DeadLetterWriter;
  /** The position of the record that failed. */
  readonly topic: string;
  readonly partition: string;
  readonly offset: string;
  /** Whether partition and offset are big-endian integers of 4 and 8 bytes, instead of decimal strings. */
  readonly hasBinaryNumbers?: true;
  readonly group?: string;
  /** The headers with the error's name and its message. The first one that a letter has counts. */
  readonly names: readonly string[];
  readonly messages: readonly string[];
  /** The headers that can quote the record. */
  readonly quoting: readonly string[];
}

/** A stream program names the step that failed, and says if the value comes from its state instead of a record. */
export const STEP_HEADER = `${DEAD_LETTER_PREFIX}step`;
export const STORED_HEADER = `${DEAD_LETTER_PREFIX}stored`;

/** Stands for the error of a letter that has no header but its topic. */
const ONLY_TOPIC = "the letter was too large to name its group, origin and error";

function positionHeaders(prefix: string): Pick<LetterFormat, "topic" | "partition" | "offset"> {
  return { topic: `${prefix}topic`, partition: `${prefix}partition`, offset: `${prefix}offset` };
}

/** Spring has other headers for an error in the key. Its outer exception is usually a wrapper, so the cause comes first. */
function springFormat(prefix: string): LetterFormat {
  const messages = [`${prefix}exception-message`, `${prefix}key-exception-message`];
  return {
    writer: "spring",
    ...positionHeaders(`${prefix}original-`),
    hasBinaryNumbers: true,
    group: "kafka_dlt-original-consumer-group",
    names: ["exception-cause-fqcn", "exception-fqcn", "key-exception-fqcn"].map(
      (name) => prefix + name,
    ),
    messages,
    quoting: [
      ...messages,
      `${prefix}exception-stacktrace`,
      `${prefix}key-exception-stacktrace`,
      // These serialized exceptions contain the bytes that Spring could not deserialize.
      "springDeserializerExceptionKey",
      "springDeserializerExceptionValue",
    ],
  };
}

const FORMATS: readonly LetterFormat[] = [
  {
    writer: "moldau",
    ...positionHeaders(DEAD_LETTER_PREFIX),
    group: LETTER_HEADERS.group,
    names: [LETTER_HEADERS.errorName],
    messages: [LETTER_HEADERS.error],
    quoting: [LETTER_HEADERS.error, LETTER_HEADERS.errorStack],
  },
  {
    writer: "broker",
    ...positionHeaders("__dlq.errors."),
    group: "__dlq.errors.group",
    names: [],
    messages: ["__dlq.errors.message"],
    quoting: [],
  },
  {
    writer: "connect",
    ...positionHeaders("__connect.errors."),
    group: "__connect.errors.connector.name",
    names: ["__connect.errors.exception.class.name"],
    messages: ["__connect.errors.exception.message"],
    quoting: ["__connect.errors.exception.message", "__connect.errors.exception.stacktrace"],
  },
  {
    writer: "kafka-streams",
    ...positionHeaders("__streams.errors."),
    // This header can have the message of the exception after its class.
    names: ["__streams.errors.exception"],
    messages: ["__streams.errors.message"],
    quoting: ["exception", "message", "stacktrace"].map((name) => `__streams.errors.${name}`),
  },
  springFormat("kafka_dlt-"),
  // Spring's retry topics and Spring Cloud Stream use other prefixes.
  springFormat("kafka_"),
  springFormat("x-"),
];

const FORMATS_BY_TOPIC_HEADER = new Map(FORMATS.map((format) => [format.topic, format]));

/** The headers that name the topic of the record that failed. */
export const ORIGIN_TOPIC_HEADERS: ReadonlySet<string> = new Set(FORMATS_BY_TOPIC_HEADER.keys());
/** The headers with the text of an error, which can quote the record. */
export const QUOTING_HEADERS: ReadonlySet<string> = new Set(
  FORMATS.flatMap(({ quoting }) => quoting),
);

/** An entry of a dead letter topic, in any format. Only Moldau has other kinds than `letter`. */
export interface DeadLetter {
  readonly writer: DeadLetterWriter;
  readonly kind: LetterEntry["kind"];
  /** The position of the record that failed. */
  readonly topic: string;
  readonly partition: number | undefined;
  readonly offset: number | undefined;
  /** The group or the connector that failed. */
  readonly group: string | undefined;
  /** The step of a stream program that failed. */
  readonly step: string | undefined;
  /** The error's name and its whole message. Each is empty if it is unknown. */
  readonly name: string;
  readonly message: string;
  /** Whether the letter lacks the bytes of its record, so that it cannot run again. */
  readonly isShortened: boolean;
  /** The same string for all entries about one record of one group. Only Moldau's groups have it. */
  readonly identity: string | undefined;
}

/** The parts of a record that tell whether it is a dead letter. */
export interface LetterRecord {
  readonly key?: unknown;
  readonly value: unknown;
  readonly headers: Iterable<{
    readonly key: string | Uint8Array;
    readonly value: Uint8Array | null;
  }>;
}

/** Reads a dead letter. The record that failed may have been a dead letter itself, so the last writer's headers count. */
export function readDeadLetter(record: LetterRecord): DeadLetter | undefined {
  const headers: LetterHeader[] = [];
  let format: LetterFormat | undefined;
  for (const { key, value } of record.headers) {
    const name = String(key);
    format = FORMATS_BY_TOPIC_HEADER.get(name) ?? format;
    headers.push({
      key: name,
      value: value === null || Buffer.isBuffer(value) ? value : Buffer.from(value),
    });
  }
  if (format === undefined) return undefined;
  if (format.writer === "moldau") return readOwnLetter(headers);
  const bytes = (name: string | undefined): Buffer | undefined =>
    headers.findLast(({ key }) => key === name)?.value ?? undefined;
  const firstText = (names: readonly string[]): string =>
    names.map(bytes).find(Boolean)?.toString() ?? "";
  const number = format.hasBinaryNumbers
    ? parseBinary
    : (of?: Buffer) => parseCount(of?.toString());
  return {
    writer: format.writer,
    kind: "letter",
    topic: firstText([format.topic]),
    partition: number(bytes(format.partition)),
    offset: number(bytes(format.offset)),
    group: bytes(format.group)?.toString(),
    step: undefined,
    name: firstText(format.names).split(":", 1)[0] ?? "",
    message: firstText(format.messages),
    // By default a broker writes only the position.
    isShortened:
      format.writer === "broker" && (record.key ?? null) === null && record.value === null,
    identity: undefined,
  };
}

/** Whether Moldau wrote a letter in the form that keeps the record, but names only its topic. It may belong to any group. */
export function isAnonymous(letter: DeadLetter | undefined): boolean {
  return letter?.writer === "moldau" && letter.group === undefined && letter.offset === undefined;
}

function readOwnLetter(headers: readonly LetterHeader[]): DeadLetter | undefined {
  const { block } = splitLetterHeaders(headers);
  const entry = readLetterEntry(block);
  if (entry === undefined) return undefined;
  const { kind, topic, origin, group } = entry;
  return {
    writer: "moldau",
    kind,
    topic,
    partition: origin?.partition,
    offset: origin?.offset,
    group,
    step: block.find(({ key }) => key === STEP_HEADER)?.value?.toString(),
    name: entry.errorName ?? "",
    message: entry.error ?? (origin === undefined ? ONLY_TOPIC : ""),
    isShortened: entry.isTruncated || block.some(({ key }) => key === STORED_HEADER),
    identity: origin && group !== undefined ? letterIdentity(group, origin) : undefined,
  };
}

function parseBinary(bytes: Buffer | undefined): number | undefined {
  if (bytes?.length === 4) return asCount(bytes.readInt32BE());
  return bytes?.length === 8 ? asCount(Number(bytes.readBigInt64BE())) : undefined;
}

function asCount(value: number): number | undefined {
  return Number.isSafeInteger(value) && value >= 0 ? value : undefined;
}
