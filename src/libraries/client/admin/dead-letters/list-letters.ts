import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { callFields } from "../../cluster/cluster-options.ts";
import { identifyCause } from "../../failures/cause-id.ts";
import type { FailureNote } from "../../failures/commit-note.ts";
import {
  isAnonymous,
  type DeadLetter,
  type DeadLetterWriter,
} from "../../failures/letter-formats.ts";
import type { Named, TypeOf } from "../../options/kind.ts";
import { callback, text } from "../../options/kinds.ts";
import { declareOptions, invalidArgument } from "../../options/options.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { Position } from "../../consumer/consumer-options.ts";
import { check } from "../arguments.ts";
import { shorten, withMessage, type DeadLetterMessage } from "./letter-messages.ts";
import { withLetterAccess } from "./letter-permissions.ts";
import { LetterScan } from "./letter-scan.ts";
import { visibleBounds } from "../../calls/letter-topics.ts";
import { queuedFrom, type RequestProgress } from "./request-progress.ts";

/** Causes in one list. The letters of further causes are only counted. */
const CAUSES_MAX = 1_000;
const SOURCE_TOPICS_MAX = 100;

export const deadLettersOptions = declareOptions({
  ...callFields,
  /** Lists the letters of this group. */
  group: text(),
  /** The topic to read, which may also have the letters of brokers, stream programs, Connect and Spring. Default: the group's dead letter topic. */
  topic: text(),
  /** Gets the share of the work that is done, from 0 to 1. */
  onProgress: callback<(share: number) => void>(),
});

/** Options for listing dead letters. Give `group`, `topic` or both. `timeoutMs` limits each request, not the whole call. */
export interface DeadLettersOptions extends TypeOf<typeof deadLettersOptions>, Named {}

/** A record that a group's handler fails on now. */
export interface FailingRecord extends TopicPartition, FailureNote {}

/** The newest letter of a cause. */
export interface DeadLetterExample {
  /** The position of the letter in the dead letter topic. */
  readonly letter: Position;
  /** The position of the record that failed; null if the letter does not say it. */
  readonly origin: Position | null;
  /** The whole message of the error, up to 2,000 characters. It can quote the record. */
  readonly message: string;
}

/** The letters of one group in one dead letter topic that failed for the same reason. */
export interface DeadLetterCause {
  /** Eight hexadecimal digits that follow from `name` and `message`. */
  readonly id: string;
  /** The name of the error; empty if the letters have none. */
  readonly name: string;
  /** The message of the error, without numbers, ids and quoted strings. */
  readonly message: string;
  /** The dead letter topic. */
  readonly topic: string;
  /** The group or connector that failed; null if the letters name none. */
  readonly group: string | null;
  readonly writer: DeadLetterWriter;
  /** The topics of the records that failed, at most 100. */
  readonly sourceTopics: readonly string[];
  /** The letters that are neither queued nor discarded. */
  readonly dead: number;
  /** The dead letters that lack their record or their origin, and cannot run again. */
  readonly shortened: number;
  /** The letters that wait to run again; null in a list without `group`, or if you may not describe the rerun group of a share group. */
  readonly queued: number | null;
  /** The timestamps of the oldest and the newest letter. A queued letter has the time of its request. */
  readonly firstMs: number;
  readonly lastMs: number;
  readonly example: DeadLetterExample;
  /** The first ten different whole messages of the letters that `dead` counts, the most frequent first. */
  readonly messages: readonly DeadLetterMessage[];
}

/** What fails now, and what has failed. */
export interface DeadLetterList {
  /** The dead letter topics that were read. Empty if the group has none. */
  readonly topics: readonly string[];
  /** The records that the group retries, at most one for each partition. */
  readonly failing: readonly FailingRecord[];
  /** At most 1,000 causes, those with the most letters first. */
  readonly causes: readonly DeadLetterCause[];
  /** The number of letters with further causes. */
  readonly unlisted: number;
  /** The number of records without the headers of a dead letter. Only a list without `group` counts them. */
  readonly unrecognized: number;
  /** The offsets at which the list ends. Pass them as `before` to leave later letters alone. */
  readonly ends: readonly Position[];
  /** Names the partitions in which an open transaction hides letters. Missing if there are none. */
  readonly warnings?: readonly string[];
}

type Tally = { -readonly [Name in keyof DeadLetterCause]: DeadLetterCause[Name] };

export async function listDeadLetters(
  cluster: Cluster,
  options: DeadLettersOptions,
): Promise<DeadLetterList> {
  check({ options }, deadLettersOptions);
  const { group, topic, timeoutMs, signal } = options ?? {};
  if (group === undefined && topic === undefined) {
    const remedy = 'Give { group: "billing" } or { topic: "billing-dead" }.';
    throw invalidArgument({ message: "dead letters need a group or a topic", remedy });
  }
  if (group === undefined) return await readList(cluster, options);
  // The progress comes first: if a request is done, its new letter is then within the bounds.
  const access = { group, topic, writes: false };
  return await withLetterAccess(cluster, access, { timeoutMs, signal }, (progress) =>
    readList(cluster, options, progress),
  );
}

async function readList(
  cluster: Cluster,
  { group, topic, onProgress, ...call }: DeadLettersOptions,
  progress?: RequestProgress,
): Promise<DeadLetterList> {
  const { commits = [], done } = progress ?? {};
  const topics = topic === undefined ? (progress?.topics ?? []) : [topic];
  const { bounds, ...hidden } = await visibleBounds(cluster, topics, call);
  const ranges = bounds.map((one) => ({ ...one, queuedFrom: queuedFrom(done, one) }));
  const causes = new Map<string, Tally>();
  let unlisted = 0;
  let unrecognized = 0;
  const scan = new LetterScan(cluster, { group, call, onProgress });
  for await (const entries of scan.openEntries(ranges)) {
    for (const { record, letter } of entries) {
      if (letter === undefined) unrecognized++;
      else if (!count(causes, record, letter, done === undefined ? null : 0)) unlisted++;
    }
  }
  const lettersOf = ({ dead, queued }: DeadLetterCause): number => dead + (queued ?? 0);
  return {
    topics,
    failing: commits.flatMap(({ topic, partition, failure }) =>
      failure === undefined ? [] : [{ topic, partition, ...failure }],
    ),
    causes: [...causes.values()].sort((a, b) => lettersOf(b) - lettersOf(a)),
    unlisted,
    unrecognized,
    ends: bounds.map(({ topic, partition, end }) => ({ topic, partition, offset: end })),
    ...hidden,
  };
}

/** Adds a letter to its cause. Returns false if the list has no room for a new cause. */
function count(
  causes: Map<string, Tally>,
  record: ConsumerRecord,
  letter: DeadLetter,
  queued: 0 | null,
): boolean {
  const cause = identifyCause(letter);
  const { topic, timestamp } = record;
  const { writer } = letter;
  const group = letter.group === undefined ? null : shorten(letter.group);
  const key = JSON.stringify([cause.id, topic, group, writer]);
  let tally = causes.get(key);
  if (tally === undefined) {
    if (causes.size >= CAUSES_MAX) return false;
    const counts = { dead: 0, shortened: 0, queued, firstMs: timestamp, lastMs: timestamp };
    const example = exampleOf(record, letter);
    tally = { ...cause, topic, group, writer, sourceTopics: [], ...counts, example, messages: [] };
    causes.set(key, tally);
  }
  if (letter.kind === "letter") {
    tally.dead++;
    tally.messages = withMessage(tally.messages, letter.message);
  } else tally.queued = (tally.queued ?? 0) + 1;
  if (letter.isShortened || isAnonymous(letter)) tally.shortened++;
  tally.firstMs = Math.min(tally.firstMs, timestamp);
  if (timestamp >= tally.lastMs) {
    tally.lastMs = timestamp;
    tally.example = exampleOf(record, letter);
  }
  const source = shorten(letter.topic);
  if (tally.sourceTopics.length < SOURCE_TOPICS_MAX && !tally.sourceTopics.includes(source))
    tally.sourceTopics = [...tally.sourceTopics, source];
  return true;
}

function exampleOf(record: ConsumerRecord, letter: DeadLetter): DeadLetterExample {
  const { partition, offset } = letter;
  const isLocated = partition !== undefined && offset !== undefined;
  return {
    letter: { topic: record.topic, partition: record.partition, offset: record.offset },
    origin: isLocated ? { topic: shorten(letter.topic), partition, offset } : null,
    message: shorten(letter.message),
  };
}
