import type { LogOutline } from "./epochs.ts";
import type { OutboundRequest, RaftRequest, RaftResponse } from "./messages.ts";
import type { FetchedSnapshot, RaftState } from "./states.ts";
import { progressOf } from "./leader.ts";
import type { ReplicaKey, VoterEndpoint, VoterHistory, VoterSet } from "./voters/voter-set.ts";

/** After so many requests to bootstrap servers without a success, they may all have left the quorum. */
const BOOTSTRAP_ATTEMPTS_MAX = 6;

/** The parts of the consensus that requests need. */
export interface Sender {
  readonly self: ReplicaKey;
  readonly state: RaftState;
  readonly voters: VoterHistory;
  readonly log: LogOutline;
  readonly highWatermark: number | undefined;
}

interface Destination {
  inFlight: boolean;
  /** When the last request was sent. */
  sentMs: number;
  notBeforeMs: number;
}

/** Returns false if the destination has a request in flight or a backoff. */
type Send = (to: number, endpoints: readonly VoterEndpoint[], request: RaftRequest) => boolean;

/**
 * Decides which requests are due. There is one in flight per destination, and a backoff after a failure. The
 * requests follow from the present state alone, so a change of state needs no clean-up here.
 */
export class Outbox {
  readonly #retryBackoffMs: number;
  readonly #beginIntervalMs: number;
  readonly #bootstrapIds: readonly number[];
  readonly #random: (bound: number) => number;
  readonly #destinations = new Map<number, Destination>();
  /** After a failed fetch a follower asks a bootstrap server for the leader. */
  #leaderUnreachable = false;
  #bootstrapAttempts = 0;

  constructor(
    timeouts: { readonly retryBackoffMs: number; readonly fetchTimeoutMs: number },
    bootstrapIds: readonly number[],
    random: (bound: number) => number,
  ) {
    this.#retryBackoffMs = timeouts.retryBackoffMs;
    this.#beginIntervalMs = timeouts.fetchTimeoutMs / 2;
    this.#bootstrapIds = bootstrapIds;
    this.#random = random;
  }

  /** The state has changed: its requests are due at once, except to destinations with one in flight. */
  reset(): void {
    for (const destination of this.#destinations.values()) destination.notBeforeMs = 0;
    this.#leaderUnreachable = false;
  }

  /** A request has its answer, `undefined` if there was none. */
  settled(to: number, answer: RaftResponse | undefined, nowMs: number): void {
    const destination = this.#destination(to);
    destination.inFlight = false;
    // A refusal comes at once, and would come again: for example from every controller until an election is over.
    if (answer?.error !== "NONE") {
      destination.notBeforeMs = Math.max(destination.notBeforeMs, nowMs + this.#retryBackoffMs);
    } else this.#bootstrapAttempts = 0;
    this.#leaderUnreachable = answer === undefined || answer.error === "BROKER_NOT_AVAILABLE";
  }

  /** When the last request to a destination was sent. */
  sentMs(to: number): number {
    return this.#destination(to).sentMs;
  }

  /** Takes the requests that must be sent now. */
  due(sender: Sender, selfEndpoints: readonly VoterEndpoint[], nowMs: number): OutboundRequest[] {
    const requests: OutboundRequest[] = [];
    const send: Send = (to, endpoints, request) => {
      const destination = this.#destination(to);
      if (destination.inFlight || destination.notBeforeMs > nowMs) return false;
      if (to === sender.self.id) return false;
      destination.inFlight = true;
      destination.sentMs = nowMs;
      requests.push({ to, endpoints, request });
      return true;
    };
    for (const destination of this.#destinations.values()) {
      if (destination.notBeforeMs <= nowMs) destination.notBeforeMs = 0;
    }
    const { state } = sender;
    const voters = sender.voters.voters;
    switch (state.kind) {
      case "prospective":
      case "candidate":
        for (const voter of voters.voters) {
          if (state.votes.answered(voter.id)) continue;
          send(voter.id, voter.endpoints, voteRequest(sender, state.kind === "prospective", voter));
        }
        break;
      case "leader":
        for (const voter of voters.voters) {
          if (voter.id === sender.self.id) continue;
          const heardMs = progressOf(state, voter)?.lastFetchMs ?? -Infinity;
          const dueMs = heardMs + this.#beginIntervalMs;
          const begin = beginRequest(sender, selfEndpoints, voter);
          if (dueMs > nowMs) this.#destination(voter.id).notBeforeMs = dueMs;
          else if (send(voter.id, voter.endpoints, begin)) {
            this.#destination(voter.id).notBeforeMs = nowMs + this.#beginIntervalMs;
          }
        }
        break;
      case "resigned":
        for (const id of state.unacknowledged) {
          const { epoch, successors } = state;
          const endpoints = voters.voter(id)?.endpoints ?? [];
          const leader = { leaderId: sender.self.id, leaderEndpoints: selfEndpoints };
          send(id, endpoints, { kind: "end-quorum-epoch", epoch, ...leader, successors });
        }
        break;
      case "follower":
        if (state.snapshot?.isWhole === true) break;
        if (this.#leaderUnreachable && this.#askBootstrap(sender, send)) break;
        send(
          state.leaderId,
          state.leaderEndpoints,
          state.snapshot === undefined
            ? fetchRequest(sender)
            : snapshotRequest(sender, state.snapshot),
        );
        break;
      case "unattached":
        this.#askBootstrap(sender, send);
        break;
    }
    return requests;
  }

  /** When the next backoff ends. */
  nextAttemptMs(state: RaftState, voters: VoterSet, self: ReplicaKey): number | undefined {
    const isAlone = voters.size === 0 && this.#bootstrapIds.length === 0;
    if ((state.kind === "unattached" && isAlone) || voters.isOnlyVoter(self)) return undefined;
    let next: number | undefined;
    for (const { inFlight, notBeforeMs } of this.#destinations.values()) {
      if (inFlight || notBeforeMs === 0) continue;
      next = next === undefined ? notBeforeMs : Math.min(next, notBeforeMs);
    }
    return next;
  }

  /**
   * Sends a fetch to one bootstrap server at a time; its answer names the leader. Without such servers it asks a voter.
   * An observer, which no leader calls, also asks the voters in its log if its servers do not help.
   * False if no other controller is known.
   */
  #askBootstrap(sender: Sender, send: Send): boolean {
    const { self, voters } = sender;
    const servers = this.#bootstrapIds.filter((id) => id !== self.id);
    const others = voters.voters.ids.filter((id) => id !== self.id);
    const isLost =
      voters.kraftVersion > 0 &&
      !voters.voters.isVoter(self) &&
      this.#bootstrapAttempts >= BOOTSTRAP_ATTEMPTS_MAX;
    const ids = servers.length === 0 || isLost ? [...new Set([...servers, ...others])] : servers;
    if (ids.length === 0) return false;
    if (!ids.some((id) => this.#destination(id).inFlight)) {
      const to = ids[this.#random(ids.length)]!;
      if (send(to, voters.voters.voter(to)?.endpoints ?? [], fetchRequest(sender)))
        this.#bootstrapAttempts++;
    }
    return true;
  }

  #destination(id: number): Destination {
    return this.#destinations.getOrInsert(id, {
      inFlight: false,
      sentMs: -Infinity,
      notBeforeMs: 0,
    });
  }
}

function voteRequest(sender: Sender, preVote: boolean, voter: ReplicaKey): RaftRequest {
  return {
    kind: "vote",
    epoch: sender.state.epoch,
    candidate: sender.self,
    voter,
    lastEpoch: sender.log.lastEpoch,
    lastOffset: sender.log.endOffset,
    preVote,
  };
}

function beginRequest(
  sender: Sender,
  leaderEndpoints: readonly VoterEndpoint[],
  voter: ReplicaKey,
): RaftRequest {
  const { epoch } = sender.state;
  return {
    kind: "begin-quorum-epoch",
    epoch,
    leaderId: sender.self.id,
    leaderEndpoints,
    voter,
  };
}

function fetchRequest(sender: Sender): RaftRequest {
  return {
    kind: "fetch",
    epoch: sender.state.epoch,
    replica: sender.self,
    fetchOffset: sender.log.endOffset,
    lastFetchedEpoch: sender.log.lastEpoch,
    highWatermark: sender.highWatermark ?? -1,
  };
}

function snapshotRequest(sender: Sender, { id: snapshot, position }: FetchedSnapshot): RaftRequest {
  const { epoch } = sender.state;
  return { kind: "fetch-snapshot", epoch, replica: sender.self, snapshot, position };
}
