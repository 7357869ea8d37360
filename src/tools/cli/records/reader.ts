/** Runs the consumer of `consume`, `tail` and `replay`, with their limits and commits. */
import { type LogPosition, topicPartitionName } from "../../../common/core/topic-partition.ts";
import { isInternalTopic } from "../../admin/names/internal-topics.ts";
import { findTopicOwners } from "../../admin/stream-programs/topic-owners.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { ConsumeOptions } from "../../../libraries/client/consumer/consumer-options.ts";
import { Consumer, coreOf } from "../../../libraries/client/consumer/consumer.ts";
import {
  FETCH_WAIT_NEAR_END_MS,
  pollRanges,
} from "../../../libraries/client/consumer/read-ranges.ts";
import type { ReadingRules } from "../../../libraries/client/consumer/state/consumer-context.ts";
import { KafkaError } from "../../../libraries/client/errors/errors.ts";
import type { OffsetSpans } from "../../selection/offset-spans.ts";
import {
  awaitTransactions,
  earlyRecordNotes,
  offsetsOf,
  rangeNotes,
  spansOf,
  type RangeRequest,
  type SelectedRanges,
} from "../../selection/partition-ranges.ts";
import { wholeName } from "../parsing/name-patterns.ts";
import { allTopicNames } from "../resources/topics.ts";
import { Problem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { printWarnings } from "../terminal/warnings.ts";
import { fetchingOf } from "./client-properties.ts";
import { commitPositions, GroupCommits } from "./group-commits.ts";
import type { PrintableRecord } from "./printable.ts";
import {
  isEndless,
  outOfRange,
  rangeRequestOf,
  rangesToRead,
  startNotes,
  type Reading,
} from "./reading.ts";
import { bothOf, type RecordChoice } from "./record-choice.ts";

/** How long a command that waits for new records polls; limits are checked between polls. */
const ENDLESS_POLL_MS = 1_000;
const STOP_CODES: ReadonlySet<string> = new Set(["CANCELLED", "CLOSED"]);

/** Receives the records of a reading. */
export interface RecordSink {
  /** Gets the offsets that will be read, if there is one topic. */
  begin?(offsets: OffsetSpans): void;
  take(records: readonly PrintableRecord[]): Promise<void> | void;
  /** Called after every poll. */
  afterPoll?(atEnd: boolean): Promise<void>;
  /** Called after the last record. */
  end?(): Promise<void>;
}

/** The cluster to read from. */
export interface ReadingFrom {
  readonly terminal: Terminal;
  readonly cluster: Cluster;
  /** More properties for the consumer. */
  readonly properties: ReadonlyMap<string, string>;
  readonly reading: Reading;
  /** Waits for open transactions before the first record, so that they cannot end a copy halfway. */
  readonly isCopied?: boolean;
  readonly signal: AbortSignal;
}

interface Source extends ReadingFrom {
  readonly consumer: Consumer;
  readonly selected: SelectedRanges;
}

/** Opens a consumer as the reading says, and reads until a limit or the signal. Resolves with the warnings for its end. */
export async function read(from: ReadingFrom, sink: RecordSink): Promise<string[]> {
  const { terminal, cluster, properties, signal } = from;
  const fetching = fetchingOf(properties, from.reading.group !== undefined);
  const uncommitted = from.reading.uncommitted || fetching.isolation === "read_uncommitted";
  const reading = { ...from.reading, uncommitted };
  const request = await rangeRequestOf(cluster, reading);
  const ofTopics = reading.regex ? await withoutInternal(cluster, reading) : undefined;
  const choice = bothOf(ofTopics, reading.choice);
  let consumer: Consumer | undefined;
  try {
    const selected = await rangesToRead(cluster, reading, request, signal);
    const { unavailable } = selected;
    sink.begin?.(spansOf(request, selected));
    await printWarnings(terminal, startNotes(reading, request, selected));
    if (from.isCopied === true && !uncommitted && reading.limits.count === Infinity)
      await awaitTransactions(cluster, selected, signal);
    const isPattern =
      reading.regex &&
      (reading.group !== undefined || isEndless(reading) || request.topics.length === 0);
    consumer = new Consumer(
      cluster,
      isPattern ? wholeName(reading.topics.join("|")) : request.topics,
      {
        ...(!isEndless(reading) && { until: "end", fetchWaitMs: FETCH_WAIT_NEAR_END_MS }),
        ...fetching,
        ...consumeOptions(reading),
      },
      { rules: rulesOf(reading, selected) },
    );
    if (unavailable.length === 0) await begun(consumer, signal);
    else if (reading.group === undefined) coreOf(consumer).add(unavailable, startOf(reading.from));
    const source = { ...from, reading: { ...reading, choice }, consumer, selected };
    const { notes, isCutShort } = await passRecords(source, sink);
    return isCutShort ? notes : [...notes, ...endNotes(source, request)];
  } catch (thrown) {
    if (isStop(thrown, signal)) return [];
    const isOutOfRange = thrown instanceof KafkaError && thrown.code === "OFFSET_OUT_OF_RANGE";
    throw isOutOfRange && reading.group === undefined ? outOfRange(thrown.message) : thrown;
  } finally {
    await consumer?.close();
  }
}

/** Passes on the records that match. Resolves with the notes of the choice that were not printed yet. */
async function passRecords(
  source: Source,
  sink: RecordSink,
): Promise<{ readonly notes: string[]; readonly isCutShort: boolean }> {
  const { terminal, cluster, consumer, selected, reading, signal } = source;
  const { choice, limits } = reading;
  const { clock } = cluster.platform;
  const core = coreOf(consumer);
  const mode = reading.group === undefined ? "none" : reading.commits;
  if (mode === "all" && !signal.aborted) await commitPositions(consumer);
  const commits = mode === "none" ? undefined : new GroupCommits(consumer, clock);
  const pollMs = isEndless(reading) ? Math.min(ENDLESS_POLL_MS, limits.idleMs) : undefined;
  let left = limits.count;
  let warned: readonly string[] = [];
  let failure: Problem | undefined;
  let lastMs = clock.monotonicMs();
  let lastOffsets = 0;
  try {
    for await (const records of pollRanges(consumer, {
      ...selected,
      pollMs,
      timeoutMs: Infinity,
      signal,
    })) {
      const wanted: PrintableRecord[] = [];
      for (const record of records) {
        if (wanted.length === left) break;
        const match = choice?.matches(record) ?? true;
        if (typeof match === "boolean" ? match : await match) wanted.push(record);
      }
      if (wanted.length > 0) await sink.take(wanted);
      if (commits !== undefined) for (const record of wanted) commits.pass(record);
      left -= wanted.length;
      const atEnd =
        reading.group === undefined
          ? selected.ranges.every(({ next, readableEnd }) => next >= readableEnd)
          : consumer.atEnd;
      await sink.afterPoll?.(atEnd && isEndless(reading));
      await commits?.commitIfDue();
      // Someone who waits for records should learn now that a field is misspelled.
      if (isEndless(reading) && atEnd && warned.length === 0) {
        warned = choice?.notes?.() ?? [];
        await printWarnings(terminal, warned);
      }
      // Records outside a range of times are not passed on, but show that the reading advances.
      const offsets = selected.accepts && selected.ranges.reduce((sum, { next }) => sum + next, 0);
      if (records.length > 0 || (offsets ?? 0) > lastOffsets || core.waitsForTransaction)
        lastMs = clock.monotonicMs();
      lastOffsets = offsets ?? 0;
      const silentMs = clock.monotonicMs() - lastMs;
      if (silentMs >= cluster.requestTimeoutMs) failure = lossOf(source);
      if (left === 0 || silentMs >= limits.idleMs || failure !== undefined) break;
    }
  } catch (thrown) {
    if (!isStop(thrown, signal)) throw thrown;
  }
  await sink.end?.();
  await commits?.commit();
  if (failure !== undefined) throw failure;
  const notes = (choice?.notes?.() ?? []).filter((note) => !warned.includes(note));
  return { notes, isCutShort: isEndless(reading) || signal.aborted || left === 0 };
}

/** A reading that must reach an end gives it up if that end lies beyond lost records. */
function lossOf({ consumer, selected, reading }: Source): Problem | undefined {
  if (reading.limits.idleMs < Infinity || isEndless(reading)) return undefined;
  for (const { topic, partition, offset, remedy } of consumer.losses) {
    const range = selected.ranges.find((one) => one.topic === topic && one.partition === partition);
    if (offset >= (range?.until ?? Infinity)) continue;
    const name = topicPartitionName(topic, partition);
    const message = `partition ${name} is damaged at offset ${offset}, so it cannot be read to its end`;
    return new Problem("MLD1044", message, { remedy });
  }
  return undefined;
}

/** Says what a reading lacks that has reached its end, or has been idle for too long. */
function endNotes({ consumer, selected, reading }: Source, request: RangeRequest): string[] {
  if ((reading.group ?? reading.previewedGroup) !== undefined) return [];
  const core = coreOf(consumer);
  const own = selected.ranges.filter(
    ({ topic, partition }) => core.find(topic, partition) !== undefined,
  );
  const unavailable = own.filter(({ next, until }) => next < until);
  return [...rangeNotes(request, { ranges: own, unavailable }), ...earlyRecordNotes(selected)];
}

/** A signal can also stop a consumer while it joins its group. */
function isStop(thrown: unknown, signal: AbortSignal): boolean {
  const isOfSignal =
    thrown === signal.reason || (thrown instanceof KafkaError && STOP_CODES.has(thrown.code));
  return signal.aborted && isOfSignal;
}

/** The pattern of a consumer leaves out only the brokers' own topics. */
async function withoutInternal(cluster: Cluster, { topics }: Reading): Promise<RecordChoice> {
  const owners = await findTopicOwners(cluster, { all: await allTopicNames(cluster) });
  return {
    matches: ({ topic }) =>
      !isInternalTopic({ name: topic }, owners.get(topic)) || topics.includes(topic),
  };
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

function consumeOptions({
  group,
  partitions,
  from,
  uncommitted,
  skipsLosses,
}: Reading): ConsumeOptions {
  const isolation = uncommitted ? "read_uncommitted" : "read_committed";
  const reset = from.kind === "latest" ? "latest" : "earliest";
  const onOutOfRange = from.kind === "offset" ? "fail" : skipsLosses === true ? reset : undefined;
  return group === undefined
    ? { partitions, onOutOfRange, isolation }
    : { group, commit: "manual", from: startOf(from), onOutOfRange, isolation };
}

function rulesOf({ group, commits }: Reading, selected: SelectedRanges): ReadingRules {
  if (group !== undefined) return { mayNeverCommit: commits === "none" };
  return { offsetWithoutCommit: offsetsOf(selected) };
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
      return { time: position.timeMs };
  }
}
