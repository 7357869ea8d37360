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

  constructor(self: ReplicaKey) {
    this.#self = self;
  }

  heard(voters: VoterSet, { candidate, lastEpoch, lastOffset }: VoteRequest): void {
    if (voters.isVoter(candidate)) {
      this.#ends.set(candidate.id, { epoch: lastEpoch, offset: lastOffset });
    }
  }

  /**
   * Whether this node may help to elect a log with this end, its own included. Its empty log would let any candidate pass,
   * so it would elect one that lacks committed records. It therefore waits until it knows the logs of all other voters.
   * Only an empty log needs no such wait, as long as no voter is known to have records: that is how a cluster begins.
   */
  mayElect(voters: VoterSet, end: OffsetAndEpoch): boolean {
    const isAhead = ({ epoch, offset }: OffsetAndEpoch): boolean =>
      epoch === end.epoch ? offset > end.offset : epoch > end.epoch;
    if ([...this.#ends.values()].some(isAhead)) return false;
    if (end.offset === 0) return true;
    const isKnown = (id: number): boolean => id === this.#self.id || this.#ends.has(id);
    return voters.isVoter(this.#self) && voters.ids.every(isKnown);
  }
}
