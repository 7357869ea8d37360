import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { backoffMs, RETRY_BACKOFF } from "../../../../common/wire/backoff.ts";
import { brokerError, type KafkaError } from "../../errors/errors.ts";
import type { AfterRevocation } from "../member/member-events.ts";
import type { RevocationReason } from "../membership.ts";
import { partitionsWithout, sameWords } from "../partition-set.ts";
import {
  NO_GENERATION,
  type ClassicEffect,
  type ClassicInputs,
  type ClassicStep,
  type MemberData,
} from "./classic-state.ts";
import { CONSUMER_NEEDS } from "../../errors/missing-permission.ts";

/** Sends JoinGroup. */
export function join(
  data: MemberData,
  inputs: ClassicInputs,
  reason: string,
  before: readonly ClassicEffect[] = [],
): ClassicStep {
  // A member that is in no generation must revoke its partitions before it joins.
  if (data.generation === NO_GENERATION && data.owned.length > 0) {
    return lose({ ...data, rejoinReason: reason }, inputs, { kind: "join" }, before);
  }
  const ticket = data.ticket + 1;
  return {
    state: {
      kind: "joining",
      data: { ...data, ticket, joinedTopics: data.topics, rejoinReason: null },
    },
    effects: [...before, { kind: "sendJoin", ticket, reason }],
  };
}

/** Joins a rebalance, after revoking the partitions that the rebalance protocol requires. */
export function rejoin(
  data: MemberData,
  inputs: ClassicInputs,
  reason: string,
  before: readonly ClassicEffect[] = [],
): ClassicStep {
  const wanted = new Set(data.topics);
  const revoking =
    inputs.config.rebalancing === "eager" || data.offersMore
      ? data.owned
      : data.owned.filter(({ topic }) => !wanted.has(topic));
  if (revoking.length === 0) return join(data, inputs, reason, before);
  return revoke({ ...data, rejoinReason: reason }, revoking, "rebalance", { kind: "join" }, before);
}

/** Calls the listener to revoke partitions. */
function revoke(
  data: MemberData,
  revoking: readonly TopicPartition[],
  reason: RevocationReason,
  then: AfterRevocation,
  before: readonly ClassicEffect[],
): ClassicStep {
  const ticket = data.ticket + 1;
  return {
    state: { kind: "revoking", data: { ...data, ticket, revoking }, then },
    effects: [...before, { kind: "revoke", ticket, partitions: revoking, reason }],
  };
}

/**
 * The group went on without this member, so others may own its partitions. If the listener is busy with another call
 * (`isListenerBusy`), that ends first.
 */
export function lose(
  data: MemberData,
  inputs: ClassicInputs,
  then: AfterRevocation,
  before: readonly ClassicEffect[] = [],
  isListenerBusy = false,
): ClassicStep {
  const lost: MemberData = {
    ...data,
    generation: NO_GENERATION,
    isLeader: false,
  };
  const effects: readonly ClassicEffect[] = [...before, { kind: "stopHeartbeats" }];
  if (isListenerBusy) {
    return {
      state: { kind: "revoking", data: lost, then },
      effects: [...effects, { kind: "abortRevocation" }],
    };
  }
  if (lost.owned.length > 0) return revoke(lost, lost.owned, "lost", then, effects);
  return continueWith(lost, inputs, then, effects);
}

/** The data after the listener has revoked `revoking`. */
export function withoutRevoked(data: MemberData): MemberData {
  return { ...data, owned: partitionsWithout(data.owned, data.revoking), revoking: [] };
}

/** Continues after partitions were revoked. */
export function continueWith(
  data: MemberData,
  inputs: ClassicInputs,
  then: AfterRevocation,
  before: readonly ClassicEffect[] = [],
): ClassicStep {
  if (data.generation === NO_GENERATION && data.owned.length > 0) {
    return lose(data, inputs, then, before);
  }
  switch (then.kind) {
    case "join":
      return join(data, inputs, data.rejoinReason ?? "the group removed the member", before);
    case "stall":
      return { state: { kind: "stalled", data }, effects: [...before, { kind: "stalled" }] };
    case "fail": {
      const fresh = { ...data, memberId: "", rejoinReason: null, offersMore: false, failures: 0 };
      const { error } = then;
      return {
        state: { kind: "idle", data: fresh },
        effects: [...before, { kind: "failed", error }],
      };
    }
  }
}

/** Joins again: immediately after the first failure, later after a pause. */
export function again(data: MemberData, inputs: ClassicInputs, reason: string): ClassicStep {
  return data.failures === 0
    ? join({ ...data, failures: 1 }, inputs, reason)
    : pause(data, inputs, reason);
}

/** Joins again with all assignors of the member, because the group supports none of the first ones. */
export function offerMore(data: MemberData, inputs: ClassicInputs): ClassicStep {
  const rejoinReason = "the group supports none of the offered assignors";
  const wider = { ...data, offersMore: true, rejoinReason };
  return wider.owned.length > 0
    ? lose(wider, inputs, { kind: "join" })
    : join(wider, inputs, rejoinReason);
}

/** Waits before the next attempt to join. */
export function pause(
  data: MemberData,
  inputs: ClassicInputs,
  reason: string,
  before: readonly ClassicEffect[] = [],
): ClassicStep {
  const ticket = data.ticket + 1;
  const delayMs = backoffMs(inputs.random, data.failures + 1, RETRY_BACKOFF);
  return {
    state: {
      kind: "pausing",
      data: { ...data, ticket, rejoinReason: reason, failures: data.failures + 1 },
    },
    effects: [...before, { kind: "retryAfter", ticket, delayMs }],
  };
}

/** Applies an assignment: revokes partitions that are not in it, then takes the new ones. */
export function settle(
  data: MemberData,
  assignment: readonly TopicPartition[],
  inputs: ClassicInputs,
  before: readonly ClassicEffect[],
): ClassicStep {
  // The leader may have used an older subscription of this member.
  const wanted = new Set(data.joinedTopics);
  const mine = assignment.filter(({ topic }) => wanted.has(topic));
  const revoking = partitionsWithout(data.owned, mine);
  const coming = partitionsWithout(mine, data.owned);
  if (revoking.length === 0) return take(data, coming, inputs, before);
  const ticket = data.ticket + 1;
  return {
    state: { kind: "settling", data: { ...data, ticket, revoking }, coming },
    effects: [...before, { kind: "revoke", ticket, partitions: revoking, reason: "rebalance" }],
  };
}

/** Calls the listener to take partitions. */
export function take(
  data: MemberData,
  coming: readonly TopicPartition[],
  inputs: ClassicInputs,
  before: readonly ClassicEffect[] = [],
): ClassicStep {
  if (coming.length === 0) return settled(data, inputs, before);
  const ticket = data.ticket + 1;
  const owned = [...data.owned, ...coming];
  return {
    state: { kind: "settling", data: { ...data, ticket, owned }, coming: [] },
    effects: [...before, { kind: "assign", ticket, partitions: coming }],
  };
}

/** The assignment is applied. A rebalance that was requested meanwhile starts now. */
export function settled(
  data: MemberData,
  inputs: ClassicInputs,
  before: readonly ClassicEffect[] = [],
): ClassicStep {
  const effects: ClassicEffect[] = [...before, { kind: "joined" }];
  if (data.owned.length > 0) effects.push({ kind: "expectPolls" });
  const reason = data.rejoinReason ?? newTopicsReason(data);
  const done = { ...data, failures: 0 };
  if (reason !== null) return rejoin(done, inputs, reason, effects);
  return { state: { kind: "stable", data: done }, effects };
}

function newTopicsReason(data: MemberData): string | null {
  return sameWords(data.topics, data.joinedTopics) ? null : "the subscription changed";
}

/** Starts to leave for good. The listener must not be busy. */
export function beginLeaving(data: MemberData, inputs: ClassicInputs): ClassicStep {
  if (data.owned.length === 0) return sendLeave(data, inputs);
  const ticket = data.ticket + 1;
  const reason = data.generation === NO_GENERATION ? "lost" : "closing";
  return {
    state: { kind: "leaving", data: { ...data, ticket, revoking: data.owned }, step: "revocation" },
    effects: [{ kind: "revoke", ticket, partitions: data.owned, reason }],
  };
}

/** Sends LeaveGroup. A static member sends nothing and keeps its place until its session ends (KIP-345). */
export function sendLeave(data: MemberData, inputs: ClassicInputs): ClassicStep {
  const { memberId } = data;
  const ticket = data.ticket + 1;
  const after = { ...data, ticket, memberId: "", generation: NO_GENERATION };
  if (memberId === "" || inputs.config.instanceId !== null) {
    return {
      state: { kind: "closed", data: after },
      effects: [{ kind: "stopHeartbeats" }, { kind: "closed" }],
    };
  }
  return {
    state: { kind: "leaving", data: after, step: "request" },
    effects: [{ kind: "stopHeartbeats" }, { kind: "sendLeave", ticket, memberId }],
  };
}

/** Leaves the group because the consumer does not poll. A static member only stops its heartbeats. */
export function stall(
  data: MemberData,
  inputs: ClassicInputs,
  isListenerBusy: boolean,
): ClassicStep {
  const isStatic = inputs.config.instanceId !== null;
  const { memberId } = data;
  const leave: readonly ClassicEffect[] =
    isStatic || memberId === ""
      ? []
      : [{ kind: "postLeave", memberId, reason: "the consumer does not poll" }];
  const gone = isStatic ? data : { ...data, memberId: "" };
  return lose(gone, inputs, { kind: "stall" }, leave, isListenerBusy);
}

/** The data after an accepted heartbeat, and the effect that extends the session. */
export function extended(
  data: MemberData,
  sentAtMs: number,
  { config }: ClassicInputs,
): { readonly data: MemberData; readonly effect: ClassicEffect } {
  const untilMs = Math.max(data.sessionUntilMs, sentAtMs + config.sessionTimeoutMs);
  return {
    data: { ...data, sessionUntilMs: untilMs },
    effect: { kind: "extendSession", untilMs },
  };
}

/** How a member reacts to an error code. */
export type Refusal =
  /** The group has forgotten the member, or went on without it. */
  | "lost"
  /** The group rebalances. */
  | "rebalance"
  /** Find the coordinator again. */
  | "coordinator"
  | "later"
  /** The error is not retriable. */
  | "fatal";

/** How a member reacts to an error code of JoinGroup, SyncGroup, Heartbeat or OffsetCommit. */
export function refusalOf(errorCode: number): Refusal {
  switch (errorCode) {
    case ErrorCode.UNKNOWN_MEMBER_ID:
    case ErrorCode.ILLEGAL_GENERATION:
      return "lost";
    case ErrorCode.REBALANCE_IN_PROGRESS:
      return "rebalance";
    case ErrorCode.NOT_COORDINATOR:
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
      return "coordinator";
    default:
      return brokerError(errorCode, {}).retriable ? "later" : "fatal";
  }
}

/** The data of a member that was lost. It keeps its id unless the coordinator does not know it. */
export function afterLoss(data: MemberData, errorCode: number): MemberData {
  const isUnknown = errorCode === ErrorCode.UNKNOWN_MEMBER_ID;
  return {
    ...data,
    memberId: isUnknown ? "" : data.memberId,
    generation: NO_GENERATION,
    rejoinReason: isUnknown
      ? "the group forgot the member"
      : "the group continued without the member",
  };
}

/** The error that ends the membership. */
export function fatalError(errorCode: number, inputs: ClassicInputs): KafkaError {
  return brokerError(errorCode, { group: inputs.config.group, needs: CONSUMER_NEEDS });
}
