import { withDoneNote } from "../../../../common/records/done-note.ts";
import { messageOf } from "../../../../common/core/errors.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { OffsetCommitError } from "../../group/group-offsets.ts";
import { encodeCommitNote, parseCommitNote } from "../../failures/commit-note.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import type { ConsumerCore } from "../core/consumer-core.ts";
import { startNoteOf } from "../positions/added-partitions.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { StoredCommit } from "../state/partition-progress.ts";

/** Decides what the commits of a consumer say about failures. `CommitQueue` sends them. */
export class CommitNotes {
  readonly #core: ConsumerCore;
  #isRefused = false;

  constructor(core: ConsumerCore) {
    this.#core = core;
  }

  /** The metadata for a commit that has none of the program, without failures. Transactions commit only this. */
  plainNoteOf(topic: string): string | undefined {
    return topic === this.#core.deadLetter
      ? encodeCommitNote({ deadLetterTopic: true })
      : startNoteOf(this.#core, topic);
  }

  /** The metadata for a commit. **The mark of the dead letter topic replaces that of a program**, because tools find the topic by it. */
  metadataOf({ topic, metadata }: OffsetToCommit): string | undefined {
    return (topic === this.#core.deadLetter ? undefined : metadata) ?? this.plainNoteOf(topic);
  }

  /** Adds the partition's failures and waiting keys to the metadata of an offset. **A note never replaces the metadata of a program.** */
  withFailures(offset: OffsetToCommit): OffsetToCommit {
    const { failures, keys } = this.#core.find(offset.topic, offset.partition)?.progress ?? {};
    if (failures === undefined) return offset;
    const note = offset.metadata === undefined ? {} : parseCommitNote(offset.metadata);
    if (note === undefined) return offset;
    const { givenUp, failure, crashes } = this.#isRefused ? {} : failures.report(offset.offset);
    // A message may quote its record, and the permission to describe a group is enough to read its commits.
    const report = { givenUp, crashes, failure: failure && { ...failure, message: undefined } };
    const metadata = encodeCommitNote({ ...note, ...report });
    if (keys === undefined) return { ...offset, metadata };
    if (this.#isRefused) keys.notedMax = 0;
    return { ...offset, metadata: withDoneNote(metadata, keys.note(offset.offset)) };
  }

  /** Whether a commit is worth repeating without failures, because the broker allows too little metadata for them. */
  handleRefusal(thrown: unknown): boolean {
    if (this.#isRefused || this.#core.options.retryPolicy === undefined) return false;
    if (!(thrown instanceof OffsetCommitError)) return false;
    const isTooLarge = thrown.failures.some(
      ({ error }) => error.errorCode === ErrorCode.OFFSET_METADATA_TOO_LARGE,
    );
    if (!isTooLarge) return false;
    this.#isRefused = true;
    this.#core.cluster.logger.warn("commits no longer report why records fail", {
      group: this.#core.options.group,
      reason: messageOf(thrown),
      remedy: "Raise offset.metadata.max.bytes of the brokers.",
    });
    return true;
  }

  /** Whether the last commit that this member knows needs an {@link updateOf}. */
  isDue(partition: AssignedPartition): boolean {
    return this.updateOf(partition, partition.progress.committed) !== undefined;
  }

  /** The commit that brings a stored one up to date, if it is outdated. */
  updateOf(partition: AssignedPartition, stored: StoredCommit): OffsetToCommit | undefined {
    // The note of waiting keys is valid only with the present offset, so their automatic commits keep it up to date.
    if (partition.wanted?.kind === "start" || partition.progress.keys !== undefined)
      return undefined;
    const place = this.#placeOf(partition, stored);
    if (place === undefined) return undefined;
    const before = stored.metadata === "" ? undefined : stored.metadata;
    const isMoved = place.offset !== stored.offset;
    const note = before === undefined ? {} : parseCommitNote(before);
    // A transaction with offsets that the program has chosen commits no mark.
    if (note === undefined && partition.topic !== this.#core.deadLetter)
      return isMoved ? { ...place, metadata: before } : undefined;
    const update = this.withFailures({ ...place, metadata: this.plainNoteOf(partition.topic) });
    const isSame = withoutStart(update.metadata) === withoutStart(before);
    return isSame && !isMoved ? undefined : update;
  }

  /** **A note moves no offset.** With manual commits, only records that the program will never commit itself are passed. */
  #placeOf(partition: AssignedPartition, stored: StoredCommit): OffsetToCommit | undefined {
    const core = this.#core;
    const doneOffset = core.doneOffset(partition);
    const isManual = core.options.commit === "manual";
    const { progress } = partition;
    const isCovered = progress.isHandledCommitted(stored.offset);
    // An empty dead letter topic has no record that an automatic commit could follow.
    const isFirstMark = !isManual && partition.topic === core.deadLetter && stored.offset < 0;
    if (isFirstMark && doneOffset >= 0) return partition.offsetToCommit(doneOffset);
    // Without an interval, automatic commits follow only the program's records.
    const mayPass = isManual ? isCovered : core.options.commitEveryMs === 0;
    if (mayPass && doneOffset > stored.offset) {
      // The dead letter topic also has the markers of transactions, and its first commit tells tools which topic it is.
      const isOwnTopic =
        partition.topic === core.deadLetter && (doneOffset > 0 || core.history.hasCommits);
      if (isOwnTopic || progress.passedEnd > Math.max(0, stored.offset))
        return partition.offsetToCommit(doneOffset);
    }
    const { topic, partition: index, topicId } = partition;
    const { offset, leaderEpoch } = stored;
    if (offset >= 0) return { topic, partition: index, offset, leaderEpoch, topicId };
    // A program that never commits wants to begin anew each time.
    const mayBeFirst = !isManual || (isCovered && core.history.hasCommits);
    const hasNote = encodeCommitNote(progress.failures?.report(doneOffset) ?? {}) !== undefined;
    return mayBeFirst && hasNote ? partition.offsetToCommit(doneOffset) : undefined;
  }
}

function withoutStart(metadata: string | undefined): string | undefined {
  return encodeCommitNote({ ...parseCommitNote(metadata), partitionsAtStart: undefined });
}
