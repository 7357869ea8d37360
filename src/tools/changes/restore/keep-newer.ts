/** Plans to append the newer records that a restore has removed from a topic. */
import { copyCommand } from "./remedies.ts";
import { describeConfigs } from "../../../libraries/client/calls/configs.ts";
import { listTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { only } from "../../../libraries/client/calls/outcome.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { MIB } from "../../../libraries/client/options/kinds.ts";
import { WRITE_LARGE_RECORDS } from "../../../libraries/client/options/topic-limits.ts";
import { TransactionalProducer } from "../../../libraries/client/producer/transactional-producer.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { smallest } from "../../../common/core/lists.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { shellWord } from "../../../common/core/shell-word.ts";
import type { GroupProgress } from "../../../common/protocol/saved-topic.ts";
import type { RecordView } from "../../../common/records/record-cursor.ts";
import { difference, type Outcome, type Plan } from "../plan.ts";
import { holdsState } from "./consequences.ts";
import { KeptRecords, type RecordState } from "./kept-records.ts";
import { lateRestoreWarnings } from "./late-restore.ts";
import {
  checkSelection,
  isSelective,
  SelectionPass,
  type NewerSelection,
} from "./newer-selection.ts";
import { readPresentTopic, readProgress, type PresentTopic } from "./present-topic.ts";
import { findRemoved, refusal, type Removed, type RemovedLog } from "./removed-logs.ts";
import { committedRecords } from "./saved-records.ts";

/** The transaction of a killed command blocks the consumers of the topic for this long. */
const TRANSACTION_TIMEOUT_MS = 15_000;
const TRANSACTION_RECORDS = 2000;
const TRANSACTION_BYTES = 4 * MIB;

export interface KeepChoice {
  readonly topic: string;
  /** A recovery point with later records of the same topic, or an empty string for the replaced topic. */
  readonly point: string;
  /** Also keeps the records that the groups have passed. */
  readonly all: boolean;
  /** The groups whose unprocessed records are kept. An empty list stands for all groups of the topic. */
  readonly groups: readonly string[];
  /** Default: all records. */
  readonly selection?: NewerSelection;
}

interface Job {
  readonly cluster: Cluster;
  readonly topic: string;
  readonly logs: readonly RemovedLog[];
  readonly kept: KeptRecords;
  /** A record is wanted unless all these groups have passed it. Without groups, all records are wanted. */
  readonly groups: readonly string[];
  readonly selection: NewerSelection | undefined;
}

interface Tally {
  /** The wanted records by their state. */
  readonly states: Record<RecordState, number>;
  /** For each group, the missing records that it had passed. */
  readonly repeats: Map<string, number>;
  /** The missing records that the topic had deleted. */
  deleted: number;
  /** The missing records that are older than one which an earlier run has appended to their partition. */
  overtaken: number;
  /** The selected records that are not wanted, because all groups had passed them. */
  passed: number;
}

export async function planKeepNewer(cluster: Cluster, choice: KeepChoice): Promise<Plan> {
  const { topic } = choice;
  const selection =
    choice.selection && isSelective(choice.selection) ? choice.selection : undefined;
  const present = await readPresentTopic(cluster, topic);
  if (holdsState(topic, new Set((await listTopics(cluster, {})).map(({ name }) => name))))
    throw refusal(
      `${topic} holds the state of the schema registry or of a stream program`,
      "Register the newer schemas again, or reset the program.",
    );
  const removed = await findRemoved(cluster, present, choice.point);
  const settings = only(
    await describeConfigs(cluster, [{ type: "topic", name: topic }], { names: ["cleanup.policy"] }),
  );
  const isCompacted = settings.some(({ value }) => value?.includes("compact"));
  checkNothingCleaned(present, removed, isCompacted);
  if (selection !== undefined) checkSelection(topic, selection, removed.logs);
  const { groups, warnings } = await chooseGroups(cluster, choice, removed);
  const kept = new KeptRecords(cluster, { topic, isCompacted }, removed);
  await kept.readCommitted();
  const job = { cluster, topic, logs: removed.logs, kept, groups, selection };
  const pass = selection && new SelectionPass(topic, selection);
  const tally = await count(job, pass);
  pass?.checkLateRecords();
  if (choice.groups.length === 0) checkNonePassed(groups, tally);
  const isOfCluster = choice.point !== "" && choice.point !== present.replacedPoint;
  const restore = { topic, restoredEnds: removed.restoredEnds, isOfCluster };
  const tooLate = await lateRestoreWarnings(cluster, restore, selection ?? {});
  const { missing, kept: keptBefore } = tally.states;
  return {
    changes: [
      {
        kind: "topic",
        name: topic,
        action: "alter",
        differences: [difference("records", null, `+${missing}`)],
        warnings: [
          ...repeatWarnings(topic, tally),
          ...orderWarnings(present, removed, kept),
          ...warnings,
        ],
        note:
          keptBefore === 0
            ? undefined
            : `An earlier run has appended ${countText(keptBefore, "other record")}.`,
        ...(missing === 0 && { settled: { result: "unchanged" } }),
      },
    ],
    warnings: [
      ...removed.warnings,
      ...(pass?.warnings({ isCompacted }) ?? []),
      ...leftOut(topic, tally),
      ...tooLate,
    ],
    question: `Append ${countText(missing, "record")} to ${topic}?`,
    apply: async () => [await append(job)],
  };
}

/** A selection means that some records were wrong. Groups then usually rebuild their data, which would lack the passed records. */
function checkNonePassed(groups: readonly string[], { passed }: Tally): void {
  if (passed === 0) return;
  throw refusal(
    `all groups had passed ${passed} of the selected records, so these would not return`,
    `If a group clears or undoes what it has stored, it needs them again, so add --all. If the groups keep their data, name them: ${groups.map((group) => `--group=${shellWord(group)}`).join(" ")}`,
  );
}

/** Cleanup removes the evidence of an earlier run and the tombstones of producers, so records would return twice or wrongly. */
function checkNothingCleaned(
  { name, logs, suspended }: PresentTopic,
  removed: Removed,
  isCompacted: boolean,
): void {
  const isCleaned =
    logs.some(({ first }, partition) => first > removed.restoredEnds[partition]!) ||
    (isCompacted && suspended.length === 0);
  const point = (removed.logs.find(({ wasDeleted }) => !wasDeleted) ?? removed.logs[0])?.saved
    .point;
  if (!isCleaned || point === undefined) return;
  throw refusal(
    `${name} may have lost records since its restore, because its cleanup has resumed or records were deleted, so it is unknown which newer records it still needs`,
    `Make a copy, and choose its records with "moldau replay": ${copyCommand(name, point)}`,
  );
}

/** A group that had no offsets in the replaced topic has processed nothing there. */
async function chooseGroups(
  cluster: Cluster,
  choice: KeepChoice,
  { logs }: Removed,
): Promise<{ groups: readonly string[]; warnings: string[] }> {
  if (choice.all || logs.length === 0) return { groups: [], warnings: [] };
  const { progress, unknownGroups } = await readProgress(cluster, choice.topic);
  const versions = [...new Set(logs.map(({ saved }) => saved))];
  const known = new Set(
    [...progress, ...versions.flatMap((saved) => saved.progress ?? [])].map(({ group }) => group),
  );
  const doubtful = unknownGroups.filter((group) => !known.has(group));
  const wrong = choice.groups.find((group) => !known.has(group) && !doubtful.includes(group));
  if (wrong !== undefined)
    throw refusal(
      `group ${JSON.stringify(wrong)} has no offsets in ${choice.topic}`,
      "Correct the name, or keep all records with --all.",
    );
  const warnings = versions.flatMap((saved) =>
    saved.progress === null
      ? `The offsets in recovery point ${saved.point} are damaged, so all its records count as unprocessed.`
      : [],
  );
  if (choice.groups.length > 0) return { groups: choice.groups, warnings };
  if (doubtful.length > 0)
    warnings.push(
      `The offsets of ${countText(doubtful.length, "group")} cannot be read, so all records count as unprocessed. Choose the groups with --group.`,
    );
  return { groups: [...known, ...doubtful], warnings };
}

async function count(job: Job, pass: SelectionPass | undefined): Promise<Tally> {
  const states = { missing: 0, kept: 0, duplicate: 0, outdated: 0, keyless: 0 };
  const tally: Tally = { states, repeats: new Map(), deleted: 0, overtaken: 0, passed: 0 };
  /** For each partition, the missing records since the last kept one. */
  const waiting = new Map<number, number>();
  for (const log of job.logs) {
    const { partition } = log;
    const readers = progressIn(log);
    for await (const records of wantedRecords(job, log, pass, () => tally.passed++)) {
      for (const record of records) {
        const state = job.kept.stateOf(log, record);
        states[state]++;
        if (state === "kept") {
          tally.overtaken += waiting.get(partition) ?? 0;
          waiting.delete(partition);
        }
        if (state !== "missing") continue;
        waiting.set(partition, (waiting.get(partition) ?? 0) + 1);
        if (log.wasDeleted) tally.deleted++;
        for (const [group, progress] of readers)
          if (hasPassed(progress, record.offset))
            tally.repeats.set(group, (tally.repeats.get(group) ?? 0) + 1);
      }
    }
  }
  return tally;
}

async function append(job: Job): Promise<Outcome> {
  const { cluster, topic, logs, kept, selection } = job;
  const pass = selection && new SelectionPass(topic, selection);
  const producer = new TransactionalProducer(cluster, `moldau-keep-newer-${topic}`, {
    ...WRITE_LARGE_RECORDS,
    // A record may fit into its topic only because it is compressed.
    compression: "gzip",
    createTopics: false,
    checkRetention: false,
    transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
  });
  let appended = 0;
  try {
    // The first transaction fences any other run. Only then does the topic show all that such a run has appended.
    await (await producer.begin()).commit();
    await kept.catchUp();
    for (const log of logs)
      for await (const records of wantedRecords(job, log, pass))
        appended += await kept.append(producer, log, records);
    return { differences: [difference("records", null, `+${appended}`)] };
  } catch (cause) {
    if (!(cause instanceof MoldauError)) throw cause;
    // The remedy of the cause comes last, because it may end in a command.
    const remedy =
      `If you repeat the command, it appends only the remaining records. ${cause.remedy ?? ""}`.trim();
    throw new MoldauError(cause.message, { code: cause.code, cause, remedy });
  } finally {
    await producer.close();
  }
}

/** Yields the records in portions of about one transaction. Those that an earlier run has appended need not be selected. */
async function* wantedRecords(
  { cluster, topic, groups, kept }: Job,
  log: RemovedLog,
  pass: SelectionPass | undefined,
  onPassed?: () => void,
): AsyncGenerator<RecordView[]> {
  const { saved, partition, first } = log;
  const known = progressIn(log);
  const readers = groups.length === 0 ? [undefined] : groups.map((group) => known.get(group));
  const unpassed = smallest(readers.map((progress) => progress?.offset ?? first));
  const offset = pass === undefined ? Math.max(first, unpassed) : first;
  const portion: RecordView[] = [];
  let sizeBytes = 0;
  for await (const records of committedRecords(
    cluster,
    { topic, point: saved.point, partition, offset },
    log,
  )) {
    for (const record of records) {
      const state = pass && kept.stateOf(log, record);
      // A duplicate has the timestamp of its original, but another place.
      if (state === "duplicate") continue;
      if (state === "kept") pass?.skip(partition, record);
      else if (pass !== undefined && !(await pass.selects(partition, record))) continue;
      if (readers.every((progress) => hasPassed(progress, record.offset))) {
        if (state === "missing") onPassed?.();
        continue;
      }
      portion.push(record);
      sizeBytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
      if (portion.length < TRANSACTION_RECORDS && sizeBytes < TRANSACTION_BYTES) continue;
      yield portion.splice(0);
      sizeBytes = 0;
    }
  }
  if (portion.length > 0) yield portion;
}

function progressIn({ saved, partition }: RemovedLog): Map<string, GroupProgress> {
  const own = saved.progress?.filter((progress) => progress.partition === partition);
  return new Map(own?.map((progress) => [progress.group, progress]));
}

function hasPassed(progress: GroupProgress | undefined, offset: number): boolean {
  if (progress === undefined) return false;
  return (
    offset < progress.offset ||
    progress.finished.some(({ first, end }) => first <= offset && offset < end)
  );
}

function* repeatWarnings(
  topic: string,
  { states, repeats, deleted, overtaken }: Tally,
): Generator<string> {
  const records = countText(states.missing, "record");
  for (const [group, repeated] of repeats)
    yield `Group ${JSON.stringify(group)} has passed ${repeated} of the ${records} before, and gets them again.`;
  if (overtaken > 0)
    yield `An earlier run has left out ${overtaken} of the ${records}, and has appended later ones. Make sure that they are valid, and that their order does not matter.`;
  if (deleted > 0)
    yield `This includes ${countText(deleted, "record")} that ${topic} had deleted. A group also repeats those that it has processed between their last recovery point and their deletion.`;
}

function* orderWarnings(
  { name, logs }: PresentTopic,
  removed: Removed,
  kept: KeptRecords,
): Generator<string> {
  const since = kept.receivedUpTo(logs.map(({ end }) => end));
  if (since > 0)
    yield `${name} has received up to ${countText(since, "record")} since its restore. Consumers get the appended records after these, although they may be older.`;
  if (removed.logs.some(({ saved }) => saved.logs.length !== logs.length))
    yield `${name} had another number of partitions, so the default partitioner places the records. A key that was in several partitions may get its records in another order.`;
}

function* leftOut(
  topic: string,
  { states: { outdated, keyless }, passed }: Tally,
): Generator<string> {
  if (passed > 0)
    yield `${topic} does not get ${countText(passed, "selected record")} that the named groups had passed.`;
  if (outdated > 0)
    yield `${topic} is compacted, so it does not get ${countText(outdated, "record")} for whose keys it has later values.`;
  if (keyless > 0)
    yield `${topic} is compacted, so it does not get ${countText(keyless, "record")} without a key.`;
}
