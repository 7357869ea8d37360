import type { DoneNote } from "../../../../common/records/done-note.ts";
import { parseCommitNote } from "../../failures/commit-note.ts";
import type { PartitionFailures } from "../../failures/partition-failures.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import type { DeliveredRecords } from "./delivered-records.ts";

/** A commit as the coordinator has it. The offset is -1 without one. */
export type StoredCommit = Pick<OffsetToCommit, "offset" | "leaderEpoch" | "metadata">;

export const NO_COMMIT: StoredCommit = { offset: -1, leaderEpoch: -1 };

/** The records that a worker with `order: "key"` has not finished, including those that it has left in the log. */
export interface KeyProgress {
  /** The lowest unfinished offset, or `Infinity`. */
  readonly lowest: number;
  /** The number of keys that fail or are set aside. */
  readonly waitingCount: number;
  /** How many keys a note may name. */
  notedMax: number;
  /** Takes over the waiting keys of the former owner. Returns its note if that counts. */
  inherit(commit: StoredCommit, logEnd: number): DoneNote | undefined;
  /** The note for a commit of this offset. */
  note(from: number): DoneNote;
  movedTo(offset: number): void;
}

/** An offset that the program has given to a transaction. */
export interface TransactionOffer {
  readonly offset: OffsetToCommit;
  /** The committed offset before the transaction. */
  readonly beforeOffset: number;
  isCommitted: boolean;
}

/**
 * How far the program has processed and committed one partition. **A commit never skips a record**, for these reasons:
 *
 * 1. {@link committable} is at most the position, so it passes only records that a loop has taken.
 * 2. It stops at {@link unfinished}, or at the lowest offset of the {@link keys}. Other loops, such as `for await` and the drop-in, pass
 *    their first unfinished offset to `committable`.
 * 3. A worker passes a record only after a success, after an acknowledged dead letter, or if the position was moved. A record that it
 *    gives up for any other reason is {@link left}, and keeps stopping commits.
 * 4. When the loop ends, the position returns to the offset of {@link giveBack}, so that the first reason applies again.
 */
export class PartitionProgress {
  /** Set if failed records are retried. */
  readonly failures: PartitionFailures | undefined;
  /** Set if the program may commit in transactions of its own. */
  delivered: DeliveredRecords | undefined;
  keys: KeyProgress | undefined;
  readonly #reader: { readonly position: number };

  /** The first unfinished offset of the record or batch that a worker has. Keys keep theirs in {@link keys}. */
  unfinished = Infinity;
  #leftOffset = Infinity;
  #handledEnd = -1;
  #passedEnd = -1;
  /** The log has no record for the program between this offset and the position. */
  #emptyFrom = Infinity;

  #committed = NO_COMMIT;
  #committedAtMs = -Infinity;
  #mayCommitBack = false;
  #uncommittedFrom = -1;
  /** The offset that the last transaction has committed. */
  #askedEnd = -1;
  #lastOffer: TransactionOffer | undefined;
  #start: OffsetToCommit | undefined;
  #replacedOffset = -1;

  constructor(reader: { readonly position: number }, failures?: PartitionFailures) {
    this.#reader = reader;
    this.failures = failures;
  }

  // What may be committed

  /** The offset before which all records are done. `undoneInLoop` is the first unfinished offset that only the loop knows. */
  committable(undoneInLoop = Infinity): number {
    const lowest = this.keys?.lowest ?? Math.min(this.unfinished, this.#leftOffset);
    return Math.min(this.#reader.position, lowest, undoneInLoop);
  }

  /** Only a seek or a reset moves a committed offset back. Otherwise the group would lose its progress, and repeat records. */
  allowsCommit(offset: number): boolean {
    return offset > this.#committed.offset || this.#mayCommitBack;
  }

  /** Where a loop that was left at this offset continues. It does not repeat what the program has committed itself. */
  resumeOffset(offset: number): number {
    return this.allowsCommit(offset) ? offset : this.#committed.offset;
  }

  /** Whether the program has committed all records that have succeeded, if this offset is stored. */
  isHandledCommitted(storedOffset: number): boolean {
    return this.#handledEnd <= Math.max(storedOffset, this.#askedEnd);
  }

  /** Whether the position is after this offset, and only markers, aborted records and gaps lie between them. */
  hasNoRecordFrom(offset: number): boolean {
    return this.#emptyFrom <= offset && offset < this.#reader.position;
  }

  // The life of a record

  /** The record has left the buffer. */
  taken(offset: number): void {
    this.#emptyFrom = offset + 1;
    if (this.#uncommittedFrom < 0) this.#uncommittedFrom = offset;
    this.delivered?.add(offset);
  }

  /** The program's function has finished the record. */
  succeeded(offset: number): void {
    this.handled(offset);
    this.failures?.succeeded(offset, this.#handledEnd);
  }

  /** A running function says that it has finished the records up to this one. */
  handled(offset: number): void {
    if (offset >= this.#handledEnd) this.#handledEnd = offset + 1;
  }

  /** That function has failed, and only the records before this offset count as finished. */
  takeBackHandled(end: number): void {
    this.#handledEnd = end;
  }

  /** The record is done without the program: it has a dead letter, or is an entry of the dead letter topic for others. */
  passedOver(offset: number): void {
    this.#passedEnd = Math.max(this.#passedEnd, offset + 1);
    this.delivered?.dropFrom(offset);
  }

  /** The loop will not finish the record. */
  left(offset: number): void {
    this.#leftOffset = Math.min(this.#leftOffset, offset);
  }

  /** The loop has ended. Returns its first unfinished offset, to which the caller must move the position. */
  giveBack(): number {
    const lowest = Math.min(this.unfinished, this.#leftOffset);
    this.unfinished = this.#leftOffset = Infinity;
    return lowest;
  }

  /** The offset after the last record that the program's function has finished. */
  get handledEnd(): number {
    return this.#handledEnd;
  }

  /** The offset after the last record that was passed over, and that the program will therefore not commit. */
  get passedEnd(): number {
    return this.#passedEnd;
  }

  // Changes of the position

  /** The program is about to move the position, which alone then decides where the next commit and the next loop begin. */
  seeking(offset: number): void {
    this.#leftOffset = Infinity;
    this.failures?.forgetBefore(offset);
    if (offset < this.#reader.position) this.#mayCommitBack = true;
    else this.delivered?.dropBefore(offset);
  }

  movedTo(offset: number): void {
    this.keys?.movedTo(offset);
    this.#emptyFrom = offset;
    if (offset <= this.#uncommittedFrom) this.#uncommittedFrom = -1;
    this.delivered?.dropFrom(offset);
    this.#askedEnd = Math.min(this.#askedEnd, offset);
    this.#handledEnd = Math.min(this.#handledEnd, offset);
    this.#passedEnd = Math.min(this.#passedEnd, offset);
  }

  /** The client has chosen the position. If that is before the committed offset, the log no longer has that offset. */
  positionedAt(offset: number): void {
    if (offset < this.#committed.offset) this.#mayCommitBack = true;
  }

  /** The member has the partition again, after it has left its group because no loop was running. */
  continueFrom(before: PartitionProgress, wasMoved: boolean): void {
    this.#start = before.#start;
    this.delivered = before.delivered;
    this.#handledEnd = before.#handledEnd;
    this.#mayCommitBack = before.#mayCommitBack || wasMoved;
  }

  /** The next owner would begin at a later place than this one. `replacedOffset` is a committed offset that the log lacks. */
  keepStart(start: OffsetToCommit, replacedOffset = this.#replacedOffset): void {
    this.#start = start;
    this.#replacedOffset = replacedOffset;
  }

  /** The offset of {@link keepStart}, until a commit has stored it or a later one. */
  get start(): OffsetToCommit | undefined {
    return this.#start;
  }

  /** Whether {@link start} takes the place of this committed offset. */
  startReplaces(offset: number | undefined): boolean {
    return this.#start !== undefined && offset === this.#replacedOffset;
  }

  // Commits

  /** The partition begins with this commit of its former owner. */
  inherit(commit: StoredCommit): void {
    this.#committed = commit;
    this.failures?.inherit(parseCommitNote(commit.metadata));
  }

  /** The coordinator has this commit, which the program may have made in a way that the consumer does not see. */
  found(commit: StoredCommit): void {
    const isLater = commit.offset > this.#committed.offset;
    this.#committed = isLater ? commit : { ...this.#committed, metadata: commit.metadata };
  }

  /** A commit of this consumer has succeeded. `isTruncated` means that the log has lost records before its offset. */
  stored(commit: StoredCommit, nowMs: number, isTruncated: boolean): void {
    const { offset } = commit;
    this.#committed = commit;
    this.#mayCommitBack = isTruncated;
    this.renewed(nowMs);
    if (offset > this.#uncommittedFrom)
      this.#uncommittedFrom = offset < this.#reader.position ? offset : -1;
    this.delivered?.dropBefore(offset);
  }

  renewed(nowMs: number): void {
    this.#committedAtMs = nowMs;
    this.#start = undefined;
  }

  /** The last commit, as far as this consumer knows. */
  get committed(): StoredCommit {
    return this.#committed;
  }

  /** When this consumer last committed or renewed the offset, by the wall clock. */
  get committedAtMs(): number {
    return this.#committedAtMs;
  }

  /** Whether a commit may go back, because the position has. */
  get mayCommitBack(): boolean {
    return this.#mayCommitBack;
  }

  /** The offset of the first record that the program got and has not committed, or -1. */
  get uncommittedFrom(): number {
    return this.#uncommittedFrom;
  }

  /** Whether the position differs from the committed one. Without a commit: whether the program has taken a record. */
  get hasMoved(): boolean {
    const { offset } = this.#committed;
    return offset < 0 ? this.#uncommittedFrom >= 0 : this.#reader.position !== offset;
  }

  // Transactions

  /** The program gives this offset to a transaction. */
  offer(offset: OffsetToCommit): TransactionOffer {
    this.#lastOffer = { offset, beforeOffset: this.#committed.offset, isCommitted: false };
    return this.#lastOffer;
  }

  offerCommitted(offer: TransactionOffer): void {
    const { offset } = offer.offset;
    offer.isCommitted = true;
    this.#askedEnd = Math.min(offset, this.#reader.position);
  }

  /** A new call of the program's function begins, or the outcome of the last one is known. */
  forgetOffer(): void {
    this.#lastOffer = undefined;
  }

  /** The last offset that a transaction got since {@link forgetOffer}. */
  get lastOffer(): TransactionOffer | undefined {
    return this.#lastOffer;
  }
}
