import type { OffsetAndEpoch } from "./epochs.ts";
import type { VoteRequest } from "./messages.ts";
import type { ReplicaKey, VoterSet } from "./voters/voter-set.ts";

/**
 * The time from the start of a node with an empty log until it first has all committed records. The node may have lost
 * a disk with records that only one other voter has, and a static voter cannot be told from its former self.
 */
export class CatchUp {
  readonly #self: ReplicaKey;
  /** Where the logs of the other voters end, by their last requests for a vote. */
  readonly #ends = new Map<number, OffsetAndEpoch>();
  /** The last vote of this node for an empty log. */
  #firstVote: { readonly epoch: number; readonly candidateId: number } | undefined;
  /** This node has helped to elect the first leader of its quorum, so it cannot have forgotten a record. */
  #isFounder = false;

  constructor(self: ReplicaKey) {
    this.#self = self;
  }

  heard(voters: VoterSet, { candidate, lastEpoch, lastOffset }: VoteRequest): void {
    if (voters.isVoter(candidate)) {
      this.#ends.set(candidate.id, { epoch: lastEpoch, offset: lastOffset });
    }
  }

  /** This node has voted for a log with this end, its own included. */
  voted(epoch: number, candidateId: number, endOffset: number): void {
    if (endOffset === 0) this.#firstVote = { epoch, candidateId };
  }

  learnedLeader(epoch: number, leaderId: number | undefined): void {
    const vote = this.#firstVote;
    if (vote?.epoch === epoch && vote.candidateId === leaderId) this.#isFounder = true;
  }

  /**
   * Whether this node may help to elect a log with this end, its own included. Its empty log would let any candidate pass,
   * so it would elect one that lacks committed records. It therefore waits until it knows the logs of all other voters.
   * Only an empty log needs no such wait, as long as no voter is known to have records: that is how a cluster begins.
   */
  mayElect(voters: VoterSet, end: OffsetAndEpoch): boolean {
    if (this.#isFounder) return true;
    const isAhead = ({ epoch, offset }: OffsetAndEpoch): boolean =>
      epoch === end.epoch ? offset > end.offset : epoch > end.epoch;
    if ([...this.#ends.values()].some(isAhead)) return false;
    if (end.offset === 0) return true;
    const isKnown = (id: number): boolean => id === this.#self.id || this.#ends.has(id);
    return voters.isVoter(this.#self) && voters.ids.every(isKnown);
  }
}
