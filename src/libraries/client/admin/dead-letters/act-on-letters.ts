/**
 * Runs a group's dead letters again, or discards them. Both append an entry to the letter's partition, and write no other
 * topic. That entry is also the record of progress, so a call that was interrupted can be repeated.
 */
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { callFields } from "../../cluster/cluster-options.ts";
import type { Position } from "../../consumer/consumer-options.ts";
import { clientError } from "../../errors/errors.ts";
import { identifyCause } from "../../failures/cause-id.ts";
import { CAUSE_ID } from "../../diagnostics/cause.ts";
import type { DeadLetter } from "../../failures/letter-formats.ts";
import { discardMarkerFor, rerunRequestFor } from "../../failures/letter-headers.ts";
import type { Kind, Named, TypeOf } from "../../options/kind.ts";
import { callback, flag, listOf, offset, text, whole } from "../../options/kinds.ts";
import { declareData, declareOptions, invalidArgument } from "../../options/options.ts";
import { check } from "../arguments.ts";
import { describeConfigs } from "../../calls/configs.ts";
import { only } from "../../calls/outcome.ts";
import { PartitionIndex } from "../../calls/requests/partition-index.ts";
import { EntryWriter } from "./entry-writer.ts";
import { withMessage, type DeadLetterMessage } from "./letter-messages.ts";
import { withLetterAccess } from "./letter-permissions.ts";
import { LetterScan, type OpenEntry } from "./letter-scan.ts";
import { visibleBounds, wholeBounds, type PartitionBounds } from "../../calls/letter-topics.ts";
import { queuedFrom, type RequestProgress } from "./request-progress.ts";
import { ONE_TURN, rerunTurnsOf, type RerunTurn } from "./rerun-turns.ts";
import { SupersededLetters } from "./superseded-letters.ts";

/** A transaction has at most this many entries, and the bytes of one fetch. */
const ENTRIES_PER_TRANSACTION_MAX = 500;

const position: Kind<Position> = declareData({
  topic: text().required(),
  partition: whole().required(),
  offset: offset().required(),
});

export const rerunOptions = declareOptions({
  ...callFields,
  /** Chooses all dead letters of the group. */
  all: flag(),
  /** Chooses the letters with this cause, by its `id`. */
  cause: text(),
  /** Chooses the letter of the record at this position of its source topic. */
  record: position,
  /** Chooses only from this dead letter topic, if the group has several. A share group needs it until a member has read the topic. */
  topic: text(),
  /** Leaves out the letters from these offsets on, and those of other partitions. Takes the `ends` of a list or a dry run. */
  before: listOf(position),
  /** Only counts the letters. Default false. */
  dryRun: flag().or(false),
  /** Gets the counts so far, after each transaction and while the topic is read. */
  onProgress: callback<(progress: RerunProgress) => void>(),
});

/**
 * Options for running dead letters again, and for discarding them. Give one of `all`, `cause` and `record`. `timeoutMs`
 * limits each request, not the whole call. The `signal` stops the call between two transactions.
 */
export interface RerunOptions extends TypeOf<typeof rerunOptions>, Named {}

/** The numbers of the chosen letters. */
export interface RerunCounts {
  /** The letters that were queued or discarded. In a dry run, those that would be. */
  readonly letters: number;
  /** The letters that cannot run again, because they lack their record. They stay dead. */
  readonly shortened: number;
  /** The letters whose request the topic refused because of `max.message.bytes`. They stay dead. */
  readonly tooLarge: number;
  /** The letters whose key has a newer record in a compacted source topic. They stay dead unless `record` names one. Missing if there are none. */
  readonly superseded?: number;
  /** In a discard, the chosen letters and jobs that are queued. They stay, because a worker may hold them. Missing if there are none. */
  readonly queued?: number;
}

/** The state of a rerun or a discard. */
export interface RerunProgress extends RerunCounts {
  /** The share of the work that is done, from 0 to 1. */
  readonly share: number;
}

/** The result of a rerun or a discard. */
export interface RerunResult extends RerunCounts {
  /** The offsets up to which the dead letter topics were read. */
  readonly ends: readonly Position[];
  /** The first ten different whole messages of the chosen letters, the most frequent first. A rerun leaves out shortened letters. */
  readonly messages: readonly DeadLetterMessage[];
  /** In a dry run, names the partitions in which an open transaction hides letters. A real run waits for it. Missing if there are none. */
  readonly warnings?: readonly string[];
}

export interface LetterAction {
  readonly action: "rerun" | "discard";
  readonly group: string;
}

export async function actOnDeadLetters(
  cluster: Cluster,
  { action, group }: LetterAction,
  options: RerunOptions,
): Promise<RerunResult> {
  check({ group, options }, text(), rerunOptions);
  checkChoice(options ?? {});
  const call = { timeoutMs: options.timeoutMs, signal: options.signal };
  const access = { group, topic: options.topic, writes: true };
  return await withLetterAccess(cluster, access, call, (progress) =>
    actOnGroup(cluster, { action, group, progress }, options),
  );
}

async function actOnGroup(
  cluster: Cluster,
  { action, group, progress }: LetterAction & { readonly progress: RequestProgress },
  options: RerunOptions,
): Promise<RerunResult> {
  const call = { timeoutMs: options.timeoutMs, signal: options.signal };
  const topics = chooseTopics(group, progress, options.topic);
  if (progress.isShareGroup) await checkNotCompacted(cluster, topics, call);
  const chosen = { action, group, done: action === "discard" ? progress.done : undefined };
  if (options.dryRun === true) {
    const { bounds, ...hidden } = await visibleBounds(cluster, topics, call);
    const counted = await act(
      cluster,
      { ...chosen, bounds, turns: ONE_TURN, writer: undefined },
      options,
    );
    return { ...counted, ...hidden };
  }
  const writer = new EntryWriter(cluster, group);
  try {
    // **Each letter is queued once.** After the fence no earlier run can write, and a later run fences this one.
    await writer.fenceOthers(call);
    const bounds = await wholeBounds(cluster, topics, call);
    const turns =
      action === "rerun" && options.record === undefined
        ? await rerunTurnsOf(cluster, { group, deadLetterTopics: topics }, call)
        : ONE_TURN;
    return await act(cluster, { ...chosen, bounds, turns, writer }, options);
  } finally {
    // An error here would hide the one that left a transaction open. The coordinator aborts that transaction.
    await writer.close().catch(() => undefined);
  }
}

function checkChoice({ all, cause, record }: RerunOptions): void {
  if ([all === true, cause !== undefined, record !== undefined].filter(Boolean).length !== 1) {
    const remedy = "Give exactly one of all: true, cause and record.";
    throw invalidArgument({ message: "it is not clear which dead letters are meant", remedy });
  }
  if (cause !== undefined && !CAUSE_ID.test(cause)) {
    const remedy = "Give the id of a cause from admin.deadLetters.";
    throw invalidArgument({ message: "a cause's id has eight hexadecimal digits", remedy });
  }
}

/** **Only the group's own dead letter topic is written.** Nobody would run a request in another one, and its readers do not expect it. */
function chooseTopics(
  group: string,
  { topics: own, isShareGroup }: RequestProgress,
  topic: string | undefined,
): string[] {
  // The workers of a share group may write letters without reading them. Only letters that name the group get an entry.
  if (isShareGroup && topic !== undefined) return [topic];
  const topics = own.filter((name) => topic === undefined || name === topic);
  if (topics.length > 0) return topics;
  const message =
    topic === undefined
      ? `group ${group} has no dead letter topic from which it runs letters again`
      : `group ${group} does not run letters again from ${topic}`;
  throw clientError("INVALID_ARGUMENT", message, {
    context: { group },
    remedy: isShareGroup
      ? "If its workers have the option deadLetter, name that topic with --topic. Other dead letters return with `moldau replay --cause`."
      : "Start a worker of the group. Other dead letters return with `moldau replay --cause`.",
  });
}

/** **A request must not replace a newer letter with its key.** Only share groups accept a compacted topic. */
async function checkNotCompacted(
  cluster: Cluster,
  topics: readonly string[],
  call: CallOptions,
): Promise<void> {
  for (const topic of topics) {
    const settings = only(await describeConfigs(cluster, [{ type: "topic", name: topic }], call));
    const policy = settings.find(({ name }) => name === "cleanup.policy")?.value ?? "";
    if (!policy.includes("compact")) continue;
    const message = `the dead letter topic ${topic} is compacted, so letters and requests with the same key would be lost`;
    const remedy = "Set cleanup.policy=delete and retention.ms=-1 on that topic, and try again.";
    throw clientError("INVALID_ARGUMENT", message, { context: { topic }, remedy });
  }
}

interface Run extends LetterAction {
  readonly bounds: readonly PartitionBounds[];
  /** Set if the queued requests are counted. */
  readonly done: RequestProgress["done"];
  readonly turns: readonly RerunTurn[];
  /** `undefined` in a dry run. */
  readonly writer: EntryWriter | undefined;
}

async function act(cluster: Cluster, run: Run, options: RerunOptions): Promise<RerunResult> {
  const { action, bounds, writer } = run;
  const call = { timeoutMs: options.timeoutMs, signal: options.signal };
  const counts: { -readonly [Name in keyof RerunCounts]: number } = {
    letters: 0,
    shortened: 0,
    tooLarge: 0,
  };
  const scan = () =>
    entriesInTurns(cluster, { ...run, turns: ONE_TURN }, { call, onProgress: () => undefined });
  const superseded =
    action === "rerun" && options.record === undefined
      ? new SupersededLetters(cluster, call, scan)
      : undefined;
  let messages: readonly DeadLetterMessage[] = [];
  let share = 0;
  const onProgress = (now: number): void =>
    options.onProgress?.({ ...counts, share: (share = now) });
  const before = options.before && new PartitionIndex(options.before);
  const entryFor = action === "rerun" ? rerunRequestFor : discardMarkerFor;
  for await (const entries of entriesInTurns(cluster, run, { call, onProgress })) {
    const open = entries.filter(
      ({ record: { topic, partition, offset }, letter }) =>
        (before === undefined || offset < (before.get(topic, partition)?.offset ?? 0)) &&
        isChosen(letter, options),
    );
    const chosen = open.filter(({ letter }) => letter?.kind !== "rerun");
    if (chosen.length < open.length)
      counts.queued = (counts.queued ?? 0) + open.length - chosen.length;
    const whole = chosen.filter(({ letter }) => action === "discard" || !letter?.isShortened);
    const usable = (await superseded?.without(whole)) ?? whole;
    counts.shortened += chosen.length - whole.length;
    if (usable.length < whole.length)
      counts.superseded = (counts.superseded ?? 0) + whole.length - usable.length;
    for (const { letter } of usable) messages = withMessage(messages, letter?.message ?? "");
    for (let at = 0; at < usable.length; at += ENTRIES_PER_TRANSACTION_MAX) {
      cluster.deadline({ ...call, timeoutMs: Infinity }).check();
      const records = usable.slice(at, at + ENTRIES_PER_TRANSACTION_MAX).map((one) => one.record);
      const topic = records[0]?.topic ?? "";
      const written = (await writer?.write(topic, records.map(entryFor))) ?? records.length;
      counts.letters += written;
      counts.tooLarge += records.length - written;
      onProgress(share);
    }
  }
  const ends = bounds.map(({ topic, partition, end }) => ({ topic, partition, offset: end }));
  return { ...counts, ends, messages };
}

/** The dead letters. Each turn reads the topics again. */
async function* entriesInTurns(
  cluster: Cluster,
  { group, bounds, turns, done }: Run,
  {
    call,
    onProgress,
  }: { readonly call: CallOptions; readonly onProgress: (share: number) => void },
): AsyncGenerator<readonly OpenEntry[]> {
  const ranges = bounds.map((one) => ({ ...one, queuedFrom: queuedFrom(done, one) }));
  for (const [index, isInTurn] of turns.entries()) {
    const scan = new LetterScan(cluster, {
      group,
      call,
      onProgress: (share) => onProgress((index + share) / turns.length),
    });
    for await (const entries of scan.openEntries(ranges))
      yield entries.filter(({ letter }) => isInTurn(letter?.topic ?? ""));
  }
}

/** Only a letter with an identity has a state that an entry can change. */
function isChosen(letter: DeadLetter | undefined, { cause, record }: RerunOptions): boolean {
  if (letter?.identity === undefined) return false;
  if (cause !== undefined) return identifyCause(letter).id === cause;
  if (record === undefined) return true;
  const { topic, partition, offset } = letter;
  return topic === record.topic && partition === record.partition && offset === record.offset;
}
