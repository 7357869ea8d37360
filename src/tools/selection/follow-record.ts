/** Finds the records that share a key or a trace id, in several topics. */
import { listNames } from "../../common/core/quantity-text.ts";
import { listTopics, unreadableTopics } from "../../libraries/client/calls/describe-topics.ts";
import { isInternalTopic } from "../admin/names/internal-topics.ts";
import { findTopicOwners } from "../admin/stream-programs/topic-owners.ts";
import type { LogPosition } from "../../common/core/topic-partition.ts";
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import { readDeadLetter, type DeadLetter } from "../../libraries/client/failures/letter-formats.ts";
import type { ConsumerRecord } from "../../libraries/client/reading/consumer-record.ts";
import { Turns } from "../../common/platform/turns.ts";
import type { QuestionOptions } from "./count-records.ts";
import { parseField, valueText } from "./field.ts";
import { formsOf } from "./key-pattern.ts";
import { HIDDEN, type RecordDecoder } from "./record-decoder.ts";
import { RecordFilter } from "./record-filter.ts";
import { SelectionScan } from "./selection-scan.ts";
import { selectionRefusal } from "./refusal.ts";
import { jsonIn } from "./same-json.ts";
import type { SelectableRecord, Selection } from "./selection.ts";
import { WaitingGroups } from "./waiting-groups.ts";

/** The number of records in a trail. */
export const TRAIL_RECORDS_MAX = 1000;
/** A search without a range goes back this far. */
export const TRAIL_REACH_MS = 24 * 3_600_000;
/** How long an open transaction in one topic holds up the others. */
const TOPIC_WAIT_MS = 4_000;
const KEY = parseField("key");
const TRACE_PARENT = parseField("headers.traceparent");
/** A trace id alone, or the whole header of W3C Trace Context. An id of zeros is invalid. */
const TRACE_ID = /^(?:[\da-f]{2}-)?(?!0{32})([\da-f]{32})(?:-.*)?$/i;

/** What the records of a trail share. A record needs only one of the two. */
export interface TrailMarks {
  readonly key?: Buffer | undefined;
  /** Other forms of the key: as it was typed, with quotes or `key =`, or the value that it wraps. Their records belong to the trail too. */
  readonly otherKeys?: readonly Buffer[] | undefined;
  readonly traceId?: string | undefined;
}

export interface TrailRequest extends TrailMarks, Pick<Selection, "from" | "until"> {
  /** Default: all topics except internal ones. */
  readonly topics?: readonly string[] | undefined;
}

export interface TrailStep<Shown> {
  readonly topic: string;
  readonly timestamp: number;
  readonly record: Shown;
  readonly foundBy: "key" | "trace";
  /** The time since the step before. The first step has none. */
  readonly afterMs: number | undefined;
  /** This field is set if the record is a dead letter, or another entry of a dead letter topic. */
  readonly letter: DeadLetter | undefined;
  /** The groups that read the topic and have not committed an offset beyond the record. */
  readonly waitingGroups: readonly string[];
  /** The waiting groups that have no members. */
  readonly emptyGroups: readonly string[];
}

export interface Trail<Shown> {
  /** In the order of their timestamps. */
  readonly steps: readonly TrailStep<Shown>[];
  /** The topics that were searched. */
  readonly topics: readonly string[];
  readonly notes: readonly string[];
}

export interface TrailOptions<Shown> extends QuestionOptions {
  /** Makes what a step keeps of its record. It should copy, because a record keeps a whole response in memory. */
  readonly show: (record: ConsumerRecord) => Shown | Promise<Shown>;
}

/** Where a timeline begins by default: a day before a time, or before its end if that is earlier. */
export function dayBefore(timeMs: number, until: LogPosition): LogPosition {
  const fromMs = Math.min(timeMs, until.kind === "time" ? until.timeMs : timeMs) - TRAIL_REACH_MS;
  return fromMs > 0 ? { kind: "time", timeMs: fromMs } : { kind: "earliest" };
}

/** @throws MoldauError if the text is neither a trace id nor a header `traceparent` */
export function parseTraceId(text: string): string {
  const id = traceIdIn(text.trim());
  if (id !== undefined) return id;
  const remedy = "Use its 32 hexadecimal digits, or the whole value of the header traceparent.";
  throw selectionRefusal(`"${text}" is not a trace id`, remedy);
}

/**
 * The marks for a text that is a key, a trace id or a header `traceparent`. A hash has the form of a trace id, so such a text
 * is searched as both. It may be written as in the search bar, with quotes or `key =`.
 * @throws MoldauError if the text is blank
 */
export function marksOfText(text: string): TrailMarks {
  const trimmed = text.trim();
  if (trimmed === "") throw nothingToFollow();
  const bare = unquoted(trimmed.replace(/^(?:key\s*=+|(?:headers\.)?traceparent\s*[:=])\s*/i, ""));
  const [key = "", ...typed] = new Set([bare || trimmed, trimmed, text]);
  return {
    key: Buffer.from(key),
    otherKeys: typed.map((one) => Buffer.from(one)),
    traceId: traceIdIn(bare),
  };
}

function unquoted(text: string): string {
  const json = text.startsWith('"') ? jsonIn(text) : undefined;
  return typeof json === "string" ? json : text.replace(/^(["'])(.*)\1$/s, "$2");
}

/** The key and the trace id of a record, unless they are hidden. A decoded key also finds the same key under another schema id. */
export async function marksOf(
  record: SelectableRecord,
  decoder: RecordDecoder,
): Promise<TrailMarks> {
  await decoder.load(record, ["key"]);
  const decoded = decoder.decoded(record, "key");
  const key = decoded === undefined ? record.key : Buffer.from(valueText(decoded));
  // The rest of a partly hidden key is the same in the keys of other records.
  const isShown = decoder.shown(record).key === record.key;
  const traceId = traceIdIn(decoder.field(record, TRACE_PARENT));
  if (!isShown || key === null) return { traceId };
  // The events of the row {"id":17} often have the key 17.
  const inner =
    formsOf(jsonIn(key.toString("utf8")))
      .slice(1)
      .at(-1) ?? null;
  return { key, otherKeys: inner === null ? [] : [Buffer.from(valueText(inner))], traceId };
}

/** @throws MoldauError if the trail has too many records */
export async function followRecord<Shown>(
  cluster: Cluster,
  request: TrailRequest,
  { decoder, signal, onProgress, show }: TrailOptions<Shown>,
): Promise<Trail<Shown>> {
  const { topics, notes } = await chooseTopics(cluster, request.topics);
  const selection = { topics, from: request.from, until: request.until };
  const scan = new SelectionScan(cluster, selection, {
    decoder,
    signal,
    transactionWaitMs: TOPIC_WAIT_MS,
    skipsBlocked: true,
  });
  const finder = new MarkFinder(request, decoder);
  const turns = new Turns(cluster.platform.clock);
  const found = [];
  for await (const records of scan.batches()) {
    for (const record of records) {
      if (turns.isOverAfter(record.sizeBytes)) await turns.next();
      const finding = finder.find(record);
      const foundBy = finding instanceof Promise ? await finding : finding;
      if (foundBy === undefined) continue;
      if (found.length === TRAIL_RECORDS_MAX) throw tooManyRecords();
      const { topic, partition, offset, timestamp } = record;
      const letter = letterIn(record, decoder);
      const step = { topic, timestamp, foundBy, letter, record: await show(record) };
      found.push({ step, place: { topic, partition, offset } });
    }
    await onProgress?.(scan.progress);
  }
  const groups = new WaitingGroups();
  if (found.length > 0) await groups.load(cluster);
  // A dead letter may have the timestamp of the record that failed, and a result of a stream program that of its input.
  const inOrder = found.toSorted(
    ({ step: first }, { step: second }) =>
      first.timestamp - second.timestamp ||
      Number(first.letter !== undefined) - Number(second.letter !== undefined) ||
      Number(first.foundBy === "trace") - Number(second.foundBy === "trace"),
  );
  const steps = inOrder.map(({ step, place }, index) => {
    const waitingGroups = groups.before(place);
    return {
      ...step,
      afterMs: index === 0 ? undefined : step.timestamp - inOrder[index - 1]!.step.timestamp,
      waitingGroups,
      emptyGroups: waitingGroups.filter((group) => groups.isEmpty(group)),
    };
  });
  return { steps, topics, notes: [...notes, ...scan.notes(), ...finder.notes(), ...groups.notes] };
}

/** The mask for the message of an error also covers the header with its name, which quotes no record. */
function letterIn(record: SelectableRecord, decoder: RecordDecoder): DeadLetter | undefined {
  const letter = readDeadLetter(decoder.shown(record));
  return letter && { ...letter, name: readDeadLetter(record)?.name ?? "" };
}

async function chooseTopics(
  cluster: Cluster,
  named: readonly string[] | undefined,
): Promise<{ readonly topics: readonly string[]; readonly notes: readonly string[] }> {
  if (named !== undefined) return { topics: named, notes: [] };
  const listed = await listTopics(cluster, {});
  const owners = await findTopicOwners(cluster, { all: listed.map(({ name }) => name) });
  const names = listed
    .filter((topic) => !isInternalTopic(topic, owners.get(topic.name)))
    .map(({ name }) => name);
  const refused = await unreadableTopics(cluster, names);
  const note = `The answer leaves out the topics that you may not read: ${listNames(refused)}.`;
  return {
    topics: names.filter((name) => !refused.includes(name)),
    notes: refused.length > 0 ? [note] : [],
  };
}

class MarkFinder {
  readonly #decoder: RecordDecoder;
  readonly #byKey: RecordFilter | undefined;
  readonly #traceId: string | undefined;
  readonly #hiding = { key: new Set<string>(), "trace id": new Set<string>() };

  constructor({ key, otherKeys = [], traceId }: TrailMarks, decoder: RecordDecoder) {
    if (key === undefined && traceId === undefined) throw nothingToFollow();
    this.#decoder = decoder;
    this.#byKey = key && new RecordFilter({ key, keys: otherKeys }, decoder);
    this.#traceId = traceId;
  }

  find(record: SelectableRecord): FoundBy | Promise<FoundBy> {
    const hasKey = this.#byKey?.matches(record) ?? false;
    if (typeof hasKey === "boolean") return this.#find(record, hasKey);
    return hasKey.then((has) => this.#find(record, has));
  }

  *notes(): Generator<string> {
    yield* this.#byKey?.notes({ withMasks: false }) ?? [];
    for (const [mark, topics] of Object.entries(this.#hiding)) {
      if (topics.size > 0)
        yield `The answer may lack records whose ${mark} is hidden, in ${listNames([...topics])}.`;
    }
  }

  #find(record: SelectableRecord, hasKey: boolean): FoundBy {
    if (hasKey) return "key";
    if (this.#byKey !== undefined && this.#decoder.hides(record, KEY))
      this.#hiding.key.add(record.topic);
    if (this.#traceId === undefined) return undefined;
    const header = this.#decoder.field(record, TRACE_PARENT);
    if (header === HIDDEN) this.#hiding["trace id"].add(record.topic);
    return traceIdIn(header) === this.#traceId ? "trace" : undefined;
  }
}

type FoundBy = TrailStep<unknown>["foundBy"] | undefined;

function traceIdIn(header: unknown): string | undefined {
  return typeof header === "string" ? TRACE_ID.exec(header)?.[1]?.toLowerCase() : undefined;
}

function nothingToFollow(): Error {
  return selectionRefusal("there is nothing to follow", "Name a key or a trace id.");
}

function tooManyRecords(): Error {
  return selectionRefusal(
    `more than ${TRAIL_RECORDS_MAX} records have this key or trace id`,
    "Choose a shorter range of time.",
  );
}
