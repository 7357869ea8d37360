import type { Clock, Timer } from "../../platform/clock.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import type { Logger } from "../../logging/logger.ts";
import type { Raft } from "../raft.ts";
import { sameEntry } from "./voter-changes.ts";
import type { VoterRequests } from "./voter-requests.ts";
import { sameReplica, type Voter } from "./voter-set.ts";

export interface OwnVoterEntryOptions {
  readonly raft: Raft;
  readonly requests: VoterRequests;
  readonly clock: Clock;
  readonly logger: Logger;
  /** This controller as a voter. */
  readonly self: Voter;
  /** Between two checks: the fetch timeout, as in Kafka. */
  readonly intervalMs: number;
  /** `controller.quorum.auto.join.enable` */
  readonly autoJoin: boolean;
}

/**
 * Keeps the entry of a controller in the voter set as the controller is: asks the leader to change it when addresses
 * change, and to add a controller that joins by itself (KIP-1186).
 */
export class OwnVoterEntry {
  readonly #options: OwnVoterEntryOptions;
  #timer: Timer | undefined;
  /** The static voters describe themselves once to each leader, which can then raise kraft.version. */
  #describedEpoch = -1;
  #isClosed = false;

  constructor(options: OwnVoterEntryOptions) {
    this.#options = options;
    this.#schedule();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #schedule(): void {
    if (this.#isClosed) return;
    const { clock, intervalMs } = this.#options;
    this.#timer = clock.setTimer(intervalMs, () => void this.#check().then(() => this.#schedule()));
  }

  async #check(): Promise<void> {
    const { raft, requests, self, autoJoin, logger } = this.#options;
    const { state } = raft;
    if (state.kind !== "follower" || !state.hasFetched) return;
    const { epoch, leaderEndpoints: leader } = state;
    const { voters, kraftVersion } = raft.voters;
    const known = voters.voter(self.id);
    if (raft.isVoter) {
      const isUpToDate =
        kraftVersion === 0 ? this.#describedEpoch === epoch : sameEntry(known!, self);
      if (isUpToDate) return;
      const error = await requests.update(leader, epoch, self);
      if (error === ErrorCode.NONE) this.#describedEpoch = epoch;
    } else if (autoJoin && kraftVersion > 0) {
      if (known !== undefined && !sameReplica(known, self)) {
        logger.info(
          `removes voter ${known.id} with the directory ${known.directoryId}, which is lost`,
        );
        await requests.remove(leader, known);
      } else {
        const error = await requests.add(leader, self);
        if (error === ErrorCode.NONE) logger.info("joins the voters of the quorum");
      }
    }
  }
}
