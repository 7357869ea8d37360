import { MoldauError } from "../../../common/core/errors.ts";
import { type LogPosition, topicPartitionName } from "../../../common/core/topic-partition.ts";
import { isReplayed } from "../../changes/copies/dead-letter-return.ts";
import { countRecords, Replay, type ReplaySource } from "../../changes/copies/replay.ts";
import { copyReaderWarnings } from "../../changes/risks/copy-readers.ts";
import { countOffsets, parseSpans, spansText } from "../../selection/offset-spans.ts";
import {
  awaitTransactions,
  earlyRecordNotes,
  rangeNotes,
  spansOf,
} from "../../selection/partition-ranges.ts";
import { RecordFilter } from "../../selection/record-filter.ts";
import { selectionRefusal } from "../../selection/refusal.ts";
import { scanRanges } from "../../selection/selection-scan.ts";
import type { Selection } from "../../selection/selection.ts";
import { BadRequest } from "../../changes/input/checks.ts";
import { conditionsIn, NOT_APPLIED } from "../shared/conditions.ts";
import type { ReplayPlan, ReplayRequest } from "../shared/replay-api.ts";
import { warned } from "../shared/warned.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { readConditions } from "./selection-query.ts";
import { rangesOf } from "./topic-bounds.ts";
import type { Write } from "./writes.ts";

/** The page asks for a dry run after each change of its form, so it counts the records of short ranges only. */
const COUNTED_OFFSETS_MAX = 20_000;

/** The dry run of a replay: finds its offsets, counts its records, and names the groups that get the copies. */
export async function planReplay(
  state: ConsoleState,
  source: string,
  request: ReplayRequest,
  signal: AbortSignal,
): Promise<ReplayPlan> {
  const { read, notes, offsets, topicId } = await select(state, source, request);
  const readers = await copyReaderWarnings(state.kafka.cluster, { source, target: request.target });
  const count =
    countOffsets(offsets) > COUNTED_OFFSETS_MAX
      ? { total: countOffsets(offsets), isEstimate: true }
      : { total: await countRecords(read, signal) };
  return { ...count, offsets: spansText(offsets), topicId, ...warned([...notes(), ...readers]) };
}

/** Refuses a plan whose records are no longer the same. */
export async function checkReplayPlan(
  state: ConsoleState,
  source: string,
  plan: ReplayRequest & ReplayPlan,
  signal: AbortSignal,
): Promise<void> {
  const outdated = (message: string): BadRequest =>
    new BadRequest(message, "Check the new plan.", "PLAN_OUTDATED");
  const chosen = await select(state, source, plan).catch((thrown: unknown) => {
    const isRefusal = thrown instanceof MoldauError && thrown.code === "INVALID_ARGUMENT";
    throw isRefusal ? outdated(thrown.message) : thrown;
  });
  await awaitTransactions(state.kafka.cluster, chosen.selected, signal);
  const { read, offsets, topicId } = chosen;
  const total = plan.isEstimate ? countOffsets(offsets) : await countRecords(read, signal);
  if (plan.topicId !== topicId || plan.total !== total)
    throw outdated(`The chosen records of ${source} have changed since the plan.`);
}

/** Copies records to a topic, which is created like the source if it is missing. With a plan, it copies exactly its records. */
export function replay(
  state: ConsoleState,
  source: string,
  request: ReplayRequest,
  shown: ReplayPlan | undefined,
): Write {
  return async (signal, report) => {
    const { cluster } = state.kafka;
    const { target, perSecond, keepPartitions, newTimestamps = false } = request;
    const chosen = await select(state, source, { ...request, ...shown });
    const { read, offsets } = chosen;
    await awaitTransactions(cluster, chosen.selected, signal);
    signal.throwIfAborted();
    const how = { source, target, create: true, keepPartitions, newTimestamps };
    const prepared = await Replay.prepare(cluster, how, false);
    await prepared.checkRetention(read, signal);
    const { total, isEstimate } = shown ?? { total: countOffsets(offsets), isEstimate: true };
    const planned = { total, ...(isEstimate && { isEstimate }) };
    const onWritten = (copied: number): void => report({ copied, ...planned, done: false });
    return {
      ...(await prepared.copy(read, { signal, perSecond, onWritten })),
      planned,
      nameOf: ({ partition, offset }) => `${topicPartitionName(source, partition)}@${offset}`,
      warnings: [...chosen.notes(), ...prepared.retention.warnings],
    };
  };
}

/** Finds the offsets of a request. `read` can be called several times, and `notes` tells what the last reading has left out. */
async function select({ kafka, reader }: ConsoleState, topic: string, request: ReplayRequest) {
  const selection = selectionOf(topic, request);
  const rules = { cause: request.cause, target: request.target };
  const selected = await rangesOf(kafka, selection, true);
  const { topicId } = await kafka.admin.describeTopic(topic);
  const offsets = spansOf(selection, selected);
  // A scan advances its ranges, and a filter counts its records.
  const newScan = () => ({
    ...selected,
    ranges: selected.ranges.map((range) => ({ ...range })),
    filter: new RecordFilter(selection, reader.decoder()),
  });
  let scan = newScan();
  const read: ReplaySource = async ({ begin, take }, signal) => {
    scan = newScan();
    begin?.(offsets);
    const batches = scanRanges(kafka.cluster, topic, { ...scan, signal }, { onOutOfRange: "fail" });
    for await (const records of batches)
      await take(records.filter((record) => isReplayed(record, rules)));
  };
  const notes = (): string[] =>
    [rangeNotes(selection, scan), earlyRecordNotes(scan), scan.filter.notes()].flat();
  return { selected, topicId, offsets, read, notes };
}

function selectionOf(topic: string, request: ReplayRequest): Selection {
  const { target, partition, from, to, offsets } = request;
  if (target === topic) {
    throw new BadRequest(
      "A topic cannot be replayed into itself, because the replay would never end.",
      "Choose another target topic.",
    );
  }
  const conditions = (request.conditions ?? []).map((one) => {
    const [condition] = conditionsIn([[one.name, one.value]]);
    const reason = condition ? NOT_APPLIED.replay[condition.name] : "Check its name and its value.";
    if (condition !== undefined && reason === undefined) return condition;
    throw selectionRefusal(`a replay cannot apply the condition "${one.name}"`, reason ?? "", one);
  });
  if (partition !== undefined) conditions.push({ name: "partition", value: String(partition) });
  return {
    ...readConditions(conditions),
    topics: [topic],
    from: positionOf(from),
    until: positionOf(to),
    offsets: offsets === undefined ? undefined : parseSpans(offsets),
  };
}

function positionOf(place: ReplayRequest["from" | "to"]): LogPosition {
  if (typeof place === "string") return { kind: place === "end" ? "latest" : place };
  if ("offset" in place) return { kind: "offset", offset: place.offset };
  return { kind: "time", timeMs: place.timeMs };
}
