import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { backoffMs, RETRY_BACKOFF } from "../../../../common/wire/backoff.ts";
import { brokerError } from "../../errors/errors.ts";
import type { AfterRevocation } from "../member/member-events.ts";
import { partitionsWithout } from "../partition-set.ts";
import { withData } from "../member/state-table.ts";
import {
  JOIN_EPOCH,
  LEAVE_EPOCH,
  LEAVE_STATIC_EPOCH,
  NO_EPOCH,
  type EpochConfig,
  type EpochData,
  type EpochEffect,
  type EpochInputs,
  type EpochState,
  type EpochStep,
  type GroupPartition,
} from "./epoch-state.ts";

/** Starts to send heartbeats with epoch 0. */
export function join(data: EpochData, before: readonly EpochEffect[] = []): EpochStep {
  return {
    state: { kind: "joining", data: { ...data, epoch: JOIN_EPOCH, target: [] } },
    effects: [...before, { kind: "sendAllFields" }, { kind: "startHeartbeats" }],
  };
}

/**
 * Moves the member towards its target assignment: first the listener revokes partitions that are not in the target,
 * then it takes the new ones. The coordinator assigns a partition to others only after this member has reported the
 * revocation, so that is reported at once.
 */
export function reconcile(data: EpochData, before: readonly EpochEffect[] = []): EpochStep {
  const revoking = partitionsWithout(data.owned, data.target, keyOf);
  const ticket = data.ticket + 1;
  if (revoking.length > 0) {
    return {
      state: { kind: "revoking", data: { ...data, ticket, revoking } },
      effects: [...before, { kind: "revoke", ticket, partitions: revoking, reason: "rebalance" }],
    };
  }
  const coming = partitionsWithout(data.target, data.owned, keyOf);
  if (coming.length > 0) {
    const owned = [...data.owned, ...coming];
    return {
      state: { kind: "assigning", data: { ...data, ticket, owned } },
      effects: [...before, { kind: "assign", ticket, partitions: coming }],
    };
  }
  return { state: { kind: "stable", data }, effects: [...before, { kind: "joined" }] };
}

/** The data after the listener has revoked `revoking`. */
export function withoutRevoked(data: EpochData): EpochData {
  return { ...data, owned: partitionsWithout(data.owned, data.revoking, keyOf), revoking: [] };
}

export function keyOf({ topicId, partition }: GroupPartition): string {
  return `${topicId}-${partition}`;
}

/**
 * The member is no longer in the group, so others may own its partitions. If the listener is busy with another call
 * (`isListenerBusy`), that ends first.
 */
export function lose(
  data: EpochData,
  then: AfterRevocation,
  before: readonly EpochEffect[] = [],
  isListenerBusy = false,
): EpochStep {
  const lost: EpochData = { ...data, epoch: NO_EPOCH, target: [] };
  const effects: readonly EpochEffect[] = [...before, { kind: "stopHeartbeats" }];
  if (isListenerBusy) {
    return {
      state: { kind: "losing", data: lost, then },
      effects: [...effects, { kind: "abortRevocation" }],
    };
  }
  if (lost.owned.length === 0) return continueWith(lost, then, effects);
  const ticket = lost.ticket + 1;
  return {
    state: { kind: "losing", data: { ...lost, ticket, revoking: lost.owned }, then },
    effects: [...effects, { kind: "revoke", ticket, partitions: lost.owned, reason: "lost" }],
  };
}

/** Goes on after partitions were lost. */
export function continueWith(
  data: EpochData,
  then: AfterRevocation,
  before: readonly EpochEffect[] = [],
): EpochStep {
  if (data.owned.length > 0) return lose(data, then, before);
  switch (then.kind) {
    case "join":
      return join(data, before);
    case "stall":
      return { state: { kind: "stalled", data }, effects: [...before, { kind: "stalled" }] };
    case "fail":
      return {
        state: { kind: "idle", data: { ...data, failures: 0, unreleasedSinceMs: null } },
        effects: [...before, { kind: "failed", error: then.error }],
      };
  }
}

/** Sends the next heartbeat after a pause that grows with each failure. */
export function retryLater(
  state: EpochState,
  inputs: EpochInputs,
  before: readonly EpochEffect[] = [],
): EpochStep {
  const { failures } = state.data;
  const delayMs = backoffMs(inputs.random, failures + 1, RETRY_BACKOFF);
  return {
    state: withData(state, { failures: failures + 1 }),
    effects: [...before, { kind: "sendAllFields" }, { kind: "heartbeatAfter", delayMs }],
  };
}

/** The epoch with which a member leaves. A static member keeps its place until its session ends (KIP-345). */
export function leaveEpoch({ instanceId }: EpochConfig): number {
  return instanceId === null ? LEAVE_EPOCH : LEAVE_STATIC_EPOCH;
}

/** Leaves the group because the consumer does not poll. */
export function stall(data: EpochData, inputs: EpochInputs, isListenerBusy: boolean): EpochStep {
  const leave: EpochEffect = { kind: "postLeave", epoch: leaveEpoch(inputs.config) };
  return lose(data, { kind: "stall" }, [leave], isListenerBusy);
}

/** Starts to leave for good. The listener must not be busy. */
export function beginLeaving(data: EpochData, inputs: EpochInputs): EpochStep {
  if (data.owned.length === 0) return sendLeave(data, inputs);
  const ticket = data.ticket + 1;
  const reason = data.epoch === NO_EPOCH ? "lost" : "closing";
  return {
    state: { kind: "leaving", data: { ...data, ticket, revoking: data.owned }, step: "revocation" },
    effects: [{ kind: "revoke", ticket, partitions: data.owned, reason }],
  };
}

/** Sends the heartbeat that leaves, if the member is in the group. */
export function sendLeave(data: EpochData, inputs: EpochInputs): EpochStep {
  const ticket = data.ticket + 1;
  const after = { ...data, ticket, epoch: NO_EPOCH };
  if (data.epoch === NO_EPOCH) {
    return {
      state: { kind: "closed", data: after },
      effects: [{ kind: "stopHeartbeats" }, { kind: "closed" }],
    };
  }
  const epoch = leaveEpoch(inputs.config);
  return {
    state: { kind: "leaving", data: after, step: "request" },
    effects: [{ kind: "stopHeartbeats" }, { kind: "sendLeave", ticket, epoch }],
  };
}

/** How a member reacts to an error code. */
export type Refusal =
  /** The group has forgotten the member, or does not accept its epoch. */
  | "fenced"
  /** Find the coordinator again. */
  | "coordinator"
  | "later"
  /** Another process still has the instance id. */
  | "unreleased"
  /** The error is not retriable. */
  | "fatal";

/** How a member reacts to an error code of ConsumerGroupHeartbeat. */
export function refusalOf(errorCode: number): Refusal {
  switch (errorCode) {
    case ErrorCode.UNKNOWN_MEMBER_ID:
    case ErrorCode.FENCED_MEMBER_EPOCH:
    case ErrorCode.GROUP_ID_NOT_FOUND:
      return "fenced";
    case ErrorCode.NOT_COORDINATOR:
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
      return "coordinator";
    case ErrorCode.UNRELEASED_INSTANCE_ID:
      return "unreleased";
    default:
      return brokerError(errorCode, {}).retriable ? "later" : "fatal";
  }
}
