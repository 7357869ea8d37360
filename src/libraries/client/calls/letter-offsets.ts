/** A group's offsets in its dead letter topic say which requests it has run, so a reset treats them apart. */
import { doneNoteOf, withDoneNote } from "../../../common/records/done-note.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { encodeCommitNote } from "../failures/commit-note.ts";
import type { CommitReport, OffsetAlteration } from "./group-offsets.ts";

type Commit = TopicPartition & CommitReport;

/** The topics in which a group runs its requests. A group has several if its programs name different ones. */
export function deadLetterTopicsOf(commits: readonly Commit[]): string[] {
  const marked = commits.filter(({ isDeadLetterTopic }) => isDeadLetterTopic);
  return [...new Set(marked.map(({ topic }) => topic))].sort();
}

/** The commits that a reset moves if it names no topic. In the dead letter topic it would repeat or skip requests. */
export function withoutDeadLetterTopics<T extends Commit>(commits: readonly T[]): T[] {
  const topics = deadLetterTopicsOf(commits);
  return commits.filter(({ topic }) => !topics.includes(topic));
}

/** Keeps the mark of the dead letter topic in new offsets. Without it, the next reset would move them unasked. */
export function withDeadLetterMarks(
  commits: readonly Commit[],
  offsets: readonly OffsetAlteration[],
): OffsetAlteration[] {
  const topics = deadLetterTopicsOf(commits);
  const mark = encodeCommitNote({ deadLetterTopic: true });
  return offsets.map((one) => {
    if (!topics.includes(one.topic)) return one;
    const done = doneNoteOf(one);
    return { ...one, metadata: done === undefined ? mark : withDoneNote(mark, done) };
  });
}
