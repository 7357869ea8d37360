/** Decides what a damaged replica does next. It depends on no earlier step, so a restart may come at any time. */
import { NO_LEADER } from "../../metadata/partition-image.ts";
import type { DamagedService } from "../partition/replica-states.ts";
import type { Loss } from "./loss.ts";

/** Another replica of the partition. */
export interface Peer {
  readonly id: number;
  /** Its broker is unfenced, and does not shut down. */
  readonly isActive: boolean;
  /** Its directory is neither lost nor full in the metadata. */
  readonly isOnline: boolean;
  readonly standing: "in-sync" | "eligible" | "behind";
  /** Set on a leader that refuses this follower: up to where the follower has the leader's records. */
  readonly stuckAt?: number | undefined;
}

/** What the present leader has answered to the question whether it can supply the records. */
export type Supply =
  | { readonly kind: "refused" }
  /** `endOffset` is the end of its log, or infinite while this log diverges from it. */
  | { readonly kind: "offered"; readonly endOffset: number };

export interface RepairFacts {
  readonly nodeId: number;
  readonly leader: number;
  readonly isLeaderRecovering: boolean;
  /** Whether the metadata.version has directories (KIP-858). */
  readonly hasDirectories: boolean;
  /** By the committed metadata this replica is out of sync, and its directory is lost if it has one. */
  readonly isOut: boolean;
  /** No controller has elected any replica for long, and this is the first that Apache Kafka's would elect. */
  readonly isLastResort: boolean;
  readonly peers: readonly Peer[];
  /** `undefined` once the damaged segments are set aside. */
  readonly loss: Loss | undefined;
  /** The end of the log before they were set aside. */
  readonly refetchTo: number | undefined;
  readonly endOffset: number;
  readonly supply: Supply | undefined;
  readonly hasSpace: boolean;
  readonly isBackingOff: boolean;
}

export type RepairStep =
  | "withdraw"
  | "await-leader"
  | "offer-to-lead"
  | "back-off"
  | "await-space"
  | "ask-leader"
  | "set-aside"
  | "fetch"
  | "finish"
  | "abandon-refetch"
  | "await-followers"
  | "lead-alone";

export function nextStep(facts: RepairFacts): RepairStep {
  const { leader, loss, supply, peers } = facts;
  if (leader === facts.nodeId) return stepOfLeader(facts);
  if (leader === NO_LEADER) {
    const areAllOut = peers.every(({ isActive, isOnline }) => isActive && !isOnline);
    const offers = peers.length === 0 || (areAllOut && facts.isLastResort);
    return offers ? "offer-to-lead" : "await-leader";
  }
  if (loss === undefined) {
    // The leader's high watermark is no proof, because it lags after an election.
    return supply?.kind === "offered" && facts.endOffset >= supply.endOffset ? "finish" : "fetch";
  }
  // A shortened log that can still be elected would make the others truncate theirs.
  if (!facts.isOut) return "withdraw";
  // A false alarm hits all replicas at once. If each gave up its records, none would be left to fetch.
  if (supply?.kind === "refused") return "ask-leader";
  if (facts.isBackingOff) return "back-off";
  if (supply === undefined) return "ask-leader";
  return facts.hasSpace ? "set-aside" : "await-space";
}

/** A leader that withdraws without a successor would take its sound records out of service too. */
function stepOfLeader(facts: RepairFacts): RepairStep {
  const { peers, loss, refetchTo } = facts;
  if (peers.some((peer) => canTakeOver(peer, facts))) return "withdraw";
  // Appends to a shortened log would use offsets again.
  if (refetchTo !== undefined) {
    return loss === undefined && facts.endOffset >= refetchTo ? "finish" : "abandon-refetch";
  }
  return peers.some(mayCatchUp) ? "await-followers" : "lead-alone";
}

function canTakeOver(peer: Peer, { loss, hasDirectories }: RepairFacts): boolean {
  if (!peer.isActive || !peer.isOnline) return false;
  if (peer.standing === "in-sync") return true;
  // A follower that can copy the sound end of the log does that first.
  if (peer.stuckAt === undefined || loss === undefined) return false;
  // An eligible replica has all committed records (KIP-966). Any other must win the unclean recovery.
  return peer.standing === "eligible" || (hasDirectories && peer.stuckAt >= loss.neededTo);
}

function mayCatchUp({ isActive, isOnline, stuckAt }: Peer): boolean {
  return isActive && isOnline && stuckAt === undefined;
}

/** The replicas that have, or may have, records which this leader has lost. */
export function possibleSuppliers({ peers, loss }: RepairFacts): Peer[] {
  return peers.filter(({ stuckAt = Infinity }) => stuckAt > (loss?.fromOffset ?? -1));
}

/** Whether the controller may elect the replica or leave it the leader, and whether clients get its sound records. */
export function serviceAt(step: RepairStep, facts: RepairFacts): DamagedService {
  const isElectable =
    facts.leader === facts.nodeId ? step !== "withdraw" : step === "offer-to-lead";
  if (!isElectable) return "unelectable";
  // Another replica may know of a later end, and a consumer there would be told to go back.
  if (facts.loss?.isEndLost === true && possibleSuppliers(facts).length > 0) return "withdrawn";
  // A replica that was elected in spite of its damage leads only to pass its records on.
  const serves = step === "lead-alone" || (step === "await-followers" && !facts.isLeaderRecovering);
  return serves ? "serving" : "withdrawn";
}
