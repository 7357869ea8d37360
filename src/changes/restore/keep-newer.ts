/** Plans to append the newer records that a restore has removed from a topic. */
import { describeConfigs } from "../../client/admin/configs.ts";
import { listTopics } from "../../client/admin/describe-topics.ts";
import { only } from "../../client/admin/outcome.ts";
import type { Cluster } from "../../client/cluster/cluster.ts";
import { MIB } from "../../client/options/kinds.ts";
import { WRITE_LARGE_RECORDS } from "../../client/options/topic-limits.ts";
import { TransactionalProducer } from "../../client/producer/transactional-producer.ts";
import { MoldauError } from "../../core/errors.ts";
import { smallest } from "../../core/lists.ts";
import { countText } from "../../core/quantity-text.ts";
import { commandFor } from "../../core/shell-word.ts";
import type { GroupProgress } from "../../protocol/saved-topic.ts";
import type { RecordView } from "../../records/record-cursor.ts";
import { difference, type Outcome, type Plan } from "../plan.ts";
import { holdsState } from "./consequences.ts";
import { KeptRecords, type RecordState } from "./kept-records.ts";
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
  /** Also keeps the records that the groups have processed. */
  readonly all: boolean;
  /** The groups whose unprocessed records are kept. An empty list stands for all groups of the topic. */
  readonly groups: readonly string[];
}

interface Job {
  readonly cluster: Cluster;
  readonly topic: string;
  readonly logs: readonly RemovedLog[];
  readonly kept: KeptRecords;
  /** A record is wanted unless all these groups have processed it. Without groups, all records are wanted. */
  readonly groups: readonly string[];
}

export async function planKeepNewer(cluster: Cluster, choice: KeepChoice): Promise<Plan> {
  const { topic } = choice;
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
  const { groups, warnings } = await chooseGroups(cluster, choice, removed);
  const kept = new KeptRecords(cluster, { topic, isCompacted }, removed);
  await kept.readCommitted();
  const job = { cluster, topic, logs: removed.logs, kept, groups };
  const { counts, repeats, deleted } = await count(job);
  const records = countText(counts.missing, "record");
  return {
    changes: [
      {
        kind: "topic",
        name: topic,
        action: "alter",
        differences: [difference("records", null, `+${counts.missing}`)],
        warnings: [
          ...Array.from(
            repeats,
            ([group, repeated]) =>
              `Group ${JSON.stringify(group)} has processed ${repeated} of the ${records} before, and gets them again.`,
          ),
          ...deletedWarnings(topic, deleted),
          ...orderWarnings(present, removed),
          ...warnings,
        ],
        note:
          counts.kept === 0
            ? undefined
            : `An earlier run has appended ${countText(counts.kept, "other record")}.`,
        ...(counts.missing === 0 && { settled: { result: "unchanged" } }),
      },
    ],
    warnings: [...removed.warnings, ...leftOut(topic, counts)],
    question: `Append ${records} to ${topic}?`,
    apply: async () => [await append(job)],
  };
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
    `Make a copy, and choose its records with "moldau replay": ${commandFor("topic restore", name, [`--point ${point}`, "--groups", `--as=${name}-newer`])}`,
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

async function count(
  job: Job,
): Promise<{ counts: Record<RecordState, number>; repeats: Map<string, number>; deleted: number }> {
  const counts = { missing: 0, kept: 0, duplicate: 0, outdated: 0, keyless: 0 };
  const repeats = new Map<string, number>();
  let deleted = 0;
  for (const log of job.logs) {
    const readers = progressIn(log);
    for await (const records of wantedRecords(job, log)) {
      for (const record of records) {
        const state = job.kept.stateOf(log, record);
        counts[state]++;
        if (state !== "missing") continue;
        if (log.wasDeleted) deleted++;
        for (const [group, progress] of readers)
          if (hasProcessed(progress, record.offset))
            repeats.set(group, (repeats.get(group) ?? 0) + 1);
      }
    }
  }
  return { counts, repeats, deleted };
}

async function append(job: Job): Promise<Outcome> {
  const { cluster, topic, logs, kept } = job;
  const producer = new TransactionalProducer(cluster, `moldau-keep-newer-${topic}`, {
    ...WRITE_LARGE_RECORDS,
    // A record may fit into its topic only because it is compressed.
    compression: "gzip",
    createTopics: false,
    transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
  });
  let appended = 0;
  try {
    // The first transaction fences any other run. Only then does the topic show all that such a run has appended.
    await (await producer.begin()).commit();
    await kept.catchUp();
    for (const log of logs)
      for await (const records of wantedRecords(job, log))
        appended += await kept.append(producer, log, records);
    return { differences: [difference("records", null, `+${appended}`)] };
  } catch (cause) {
    if (!(cause instanceof MoldauError)) throw cause;
    const remedy =
      `${cause.remedy ?? ""} If you repeat the command, it appends only the remaining records.`.trim();
    throw new MoldauError(cause.message, { code: cause.code, cause, remedy });
  } finally {
    await producer.close();
  }
}

/** Yields the records in portions of about one transaction. */
async function* wantedRecords(
  { cluster, topic, groups }: Job,
  log: RemovedLog,
): AsyncGenerator<RecordView[]> {
  const { saved, partition, first } = log;
  const known = progressIn(log);
  const readers = groups.length === 0 ? [undefined] : groups.map((group) => known.get(group));
  const offset = Math.max(first, smallest(readers.map((progress) => progress?.offset ?? first)));
  const portion: RecordView[] = [];
  let sizeBytes = 0;
  for await (const records of committedRecords(
    cluster,
    { topic, point: saved.point, partition, offset },
    log,
  )) {
    for (const record of records) {
      if (readers.every((progress) => hasProcessed(progress, record.offset))) continue;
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

function hasProcessed(progress: GroupProgress | undefined, offset: number): boolean {
  if (progress === undefined) return false;
  return (
    offset < progress.offset ||
    progress.finished.some(({ first, end }) => first <= offset && offset < end)
  );
}

function* deletedWarnings(topic: string, deleted: number): Generator<string> {
  if (deleted > 0)
    yield `This includes ${countText(deleted, "record")} that ${topic} had deleted. A group also repeats those that it has processed between their last recovery point and their deletion.`;
}

function* orderWarnings({ name, logs }: PresentTopic, removed: Removed): Generator<string> {
  const since = logs.reduce(
    (sum, { end }, partition) => sum + end - removed.restoredEnds[partition]!,
    0,
  );
  if (since > 0)
    yield `${name} has received up to ${countText(since, "record")} since its restore. Consumers get the appended records after these, although they may be older.`;
  if (removed.logs.some(({ saved }) => saved.logs.length !== logs.length))
    yield `${name} had another number of partitions, so the default partitioner places the records. A key that was in several partitions may get its records in another order.`;
}

function* leftOut(
  topic: string,
  { outdated, keyless }: Record<RecordState, number>,
): Generator<string> {
  if (outdated > 0)
    yield `${topic} is compacted, so it does not get ${countText(outdated, "record")} for whose keys it has later values.`;
  if (keyless > 0)
    yield `${topic} is compacted, so it does not get ${countText(keyless, "record")} without a key.`;
}
