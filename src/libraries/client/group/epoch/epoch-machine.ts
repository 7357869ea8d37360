import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { brokerError, type KafkaError } from "../../errors/errors.ts";
import { decideBy, ignore, stay, withData, type DecisionRow } from "../member/state-table.ts";
import {
  JOIN_EPOCH,
  NO_EPOCH,
  type EpochData,
  type EpochEffect,
  type EpochEvent,
  type EpochInputs,
  type EpochState,
  type EpochEvents as Events,
  type EpochStates as States,
  type EpochStep,
  type EpochTable,
} from "./epoch-state.ts";
import {
  beginLeaving,
  withoutRevoked,
  leaveEpoch,
  continueWith,
  join,
  lose,
  reconcile,
  refusalOf,
  retryLater,
  sendLeave,
  stall,
} from "./epoch-transitions.ts";
import { CONSUMER_NEEDS } from "../../errors/missing-permission.ts";

/**
 * Decides what a member of the new protocol (KIP-848) does next. Changes nothing.
 *
 * The coordinator computes the target assignment. The member revokes partitions and takes others until it owns the
 * target, and reports that with heartbeats. Commits carry the epoch that the coordinator confirmed. A fenced member
 * loses all partitions at once and joins again.
 */
export function decideEpoch(state: EpochState, event: EpochEvent, inputs: EpochInputs): EpochStep {
  return isLate(state.data, event) ? stay(state) : decideBy(table, state, event, inputs);
}

/** Whether the event belongs to an earlier epoch, listener call or request. */
function isLate(data: EpochData, event: EpochEvent): boolean {
  switch (event.kind) {
    case "heartbeatAnswered":
      return event.sentEpoch !== data.epoch;
    case "commitRefused":
      return event.epoch !== data.epoch;
    case "listenerDone":
    case "leaveDone":
      return event.ticket !== data.ticket;
    default:
      return false;
  }
}

/** Events that come from the coordinator while the member is in the group. */
const coordinatorEvents = [
  "heartbeatAnswered",
  "targetChanged",
  "commitRefused",
  "heartbeatFailed",
] as const;

type BusyRow = DecisionRow<States["revoking" | "assigning"], Events, EpochInputs, EpochStep>;

const whileListenerBusy: Omit<BusyRow, "listenerDone"> = {
  subscribed,
  pollExpired: ({ data }, _event, inputs) => stall(data, inputs, true),
  leave: leaveAfterListener,
  heartbeatAnswered,
  targetChanged: (state, { target }) => stay(withData(state, { target })),
  commitRefused,
  heartbeatFailed: ({ data }, { error }) => lose(data, { kind: "fail", error }, [], true),
  sessionExpired: ({ data }) => lose(data, { kind: "join" }, [], true),
  ...ignore("join", "polled", "leaveDone"),
};

const table: EpochTable = {
  idle: {
    join: ({ data }) => join(data),
    subscribed: (state, { subscription }) => stay(withData(state, { subscription })),
    leave: ({ data }, _event, inputs) => sendLeave(data, inputs),
    ...ignore(
      ...coordinatorEvents,
      "polled",
      "pollExpired",
      "listenerDone",
      "sessionExpired",
      "leaveDone",
    ),
  },
  joining: {
    subscribed,
    leave: ({ data }, _event, inputs) => beginLeaving(data, inputs),
    heartbeatAnswered: joinAnswered,
    heartbeatFailed: ({ data }, { error }) => lose(data, { kind: "fail", error }),
    ...ignore(
      "join",
      "polled",
      "pollExpired",
      "listenerDone",
      "targetChanged",
      "commitRefused",
      "sessionExpired",
      "leaveDone",
    ),
  },
  stable: {
    join: ({ data }) => reconcile(data),
    subscribed,
    pollExpired: ({ data }, _event, inputs) =>
      data.owned.length === 0 ? stay({ kind: "stable", data }) : stall(data, inputs, false),
    leave: ({ data }, _event, inputs) => beginLeaving(data, inputs),
    heartbeatAnswered,
    targetChanged: ({ data }, { target }) => reconcile({ ...data, target }),
    commitRefused,
    heartbeatFailed: ({ data }, { error }) => lose(data, { kind: "fail", error }),
    sessionExpired: ({ data }) =>
      data.owned.length === 0 ? stay({ kind: "stable", data }) : lose(data, { kind: "join" }),
    ...ignore("polled", "listenerDone", "leaveDone"),
  },
  revoking: {
    ...whileListenerBusy,
    listenerDone: ({ data }) => reconcile(withoutRevoked(data), [{ kind: "heartbeatNow" }]),
  },
  assigning: { ...whileListenerBusy, listenerDone: assigned },
  losing: {
    subscribed: (state, { subscription }) => stay(withData(state, { subscription })),
    polled: (state) => stay(state.then.kind === "stall" ? joinInstead(state) : state),
    pollExpired: ({ data, then }) =>
      stay({ kind: "losing", data, then: then.kind === "fail" ? then : { kind: "stall" } }),
    leave: leaveAfterListener,
    listenerDone: ({ data, then }) => continueWith(withoutRevoked(data), then),
    ...ignore(...coordinatorEvents, "join", "sessionExpired", "leaveDone"),
  },
  stalled: {
    join: ({ data }) => join(data),
    subscribed: (state, { subscription }) => stay(withData(state, { subscription })),
    polled: ({ data }) => join(data),
    leave: ({ data }, _event, inputs) => beginLeaving(data, inputs),
    ...ignore(...coordinatorEvents, "pollExpired", "listenerDone", "sessionExpired", "leaveDone"),
  },
  leaving: {
    listenerDone: listenerDoneWhileLeaving,
    heartbeatAnswered: heartbeatAnsweredWhileLeaving,
    heartbeatFailed: (state) => abortRevocation(gone(state)),
    sessionExpired: abortRevocation,
    leaveDone: ({ data }) => ({ state: { kind: "closed", data }, effects: [{ kind: "closed" }] }),
    ...ignore(
      "join",
      "subscribed",
      "polled",
      "pollExpired",
      "leave",
      "targetChanged",
      "commitRefused",
    ),
  },
  closed: ignore(
    ...coordinatorEvents,
    "join",
    "subscribed",
    "polled",
    "pollExpired",
    "leave",
    "listenerDone",
    "sessionExpired",
    "leaveDone",
  ),
};

/** States of a member that is in the group. */
type MemberState = States["stable" | "revoking" | "assigning"];

function subscribed(
  state: States["joining"] | MemberState,
  { subscription }: { readonly subscription: EpochData["subscription"] },
): EpochStep {
  return { state: withData(state, { subscription }), effects: [{ kind: "heartbeatNow" }] };
}

function joinInstead({ data }: States["losing"]): States["losing"] {
  return { kind: "losing", data, then: { kind: "join" } };
}

function leaveAfterListener({ data }: States["revoking" | "assigning" | "losing"]): EpochStep {
  return stay({ kind: "leaving", data, step: "listener" });
}

function assigned(
  { data }: States["assigning"],
  { error }: { readonly error: KafkaError | null },
  inputs: EpochInputs,
): EpochStep {
  if (error === null) return reconcile(data, [{ kind: "heartbeatNow" }, { kind: "expectPolls" }]);
  const leave: EpochEffect = { kind: "postLeave", epoch: leaveEpoch(inputs.config) };
  return lose(data, { kind: "fail", error }, [leave]);
}

function listenerDoneWhileLeaving(
  state: States["leaving"],
  _event: unknown,
  inputs: EpochInputs,
): EpochStep {
  const data = withoutRevoked(state.data);
  switch (state.step) {
    case "listener":
      return beginLeaving(data, inputs);
    case "revocation":
      return sendLeave(data, inputs);
    case "request":
      return stay(state);
  }
}

/** The end of the session that an accepted heartbeat starts. */
function sessionUntilMs(
  { sentAtMs }: Events["heartbeatAnswered"],
  { config }: EpochInputs,
): number {
  return sentAtMs + config.sessionTimeoutMs;
}

/**
 * After a change of epoch the next heartbeats come sooner than the interval (5 s by default): the coordinator assigns
 * up to once a second, and has partitions for the member as soon as others revoked them.
 */
const EAGER_BEATS = 3;
const EAGER_BEAT_MS = 1_000;

/** The data after an accepted heartbeat, and the effects. */
function accepted(
  state: EpochState,
  event: Events["heartbeatAnswered"],
  inputs: EpochInputs,
): { readonly data: EpochData; readonly effects: readonly EpochEffect[] } {
  const { data } = state;
  const eager = event.epoch === data.epoch ? Math.max(0, data.eager - 1) : EAGER_BEATS;
  const effects: EpochEffect[] = [
    { kind: "extendSession", untilMs: sessionUntilMs(event, inputs) },
  ];
  if (eager > 0) effects.push({ kind: "heartbeatAfter", delayMs: EAGER_BEAT_MS });
  return { data: { ...data, epoch: event.epoch, eager, failures: 0 }, effects };
}

/** Whether the response took longer than the session: other members may own the partitions. */
function isStale(event: Events["heartbeatAnswered"], inputs: EpochInputs): boolean {
  return sessionUntilMs(event, inputs) <= inputs.nowMs;
}

function fatalError(
  { errorCode, errorMessage }: Events["heartbeatAnswered"],
  inputs: EpochInputs,
): KafkaError {
  return brokerError(
    errorCode,
    { group: inputs.config.group, needs: CONSUMER_NEEDS },
    errorMessage,
  );
}

function joinAnswered(
  state: States["joining"],
  event: Events["heartbeatAnswered"],
  inputs: EpochInputs,
): EpochStep {
  const { errorCode } = event;
  const { data } = state;
  if (errorCode === ErrorCode.NONE) {
    if (isStale(event, inputs)) return retryLater(state, inputs);
    const member = accepted(state, event, inputs);
    return {
      state: { kind: "stable", data: { ...member.data, unreleasedSinceMs: null } },
      effects: member.effects,
    };
  }
  switch (refusalOf(errorCode)) {
    case "fenced":
      if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND) break;
      return retryLater(state, inputs);
    case "coordinator":
      return retryLater(state, inputs, [{ kind: "forgetCoordinator" }]);
    case "later":
      return retryLater(state, inputs);
    case "unreleased": {
      // A killed process holds the instance id until its session ends, a running one for ever.
      const sinceMs = data.unreleasedSinceMs ?? inputs.nowMs;
      if (inputs.nowMs - sinceMs > inputs.config.sessionTimeoutMs) break;
      return retryLater(withData(state, { unreleasedSinceMs: sinceMs }), inputs);
    }
    case "fatal":
  }
  return lose(data, { kind: "fail", error: fatalError(event, inputs) });
}

function heartbeatAnswered(
  state: MemberState,
  event: Events["heartbeatAnswered"],
  inputs: EpochInputs,
): EpochStep {
  const { errorCode } = event;
  const isListenerBusy = state.kind !== "stable";
  if (errorCode === ErrorCode.NONE) {
    if (isStale(event, inputs)) return lose(state.data, { kind: "join" }, [], isListenerBusy);
    const member = accepted(state, event, inputs);
    return { state: withData(state, member.data), effects: member.effects };
  }
  switch (refusalOf(errorCode)) {
    case "fenced":
      return lose(state.data, { kind: "join" }, [], isListenerBusy);
    case "coordinator":
      return retryLater(state, inputs, [{ kind: "forgetCoordinator" }]);
    case "later":
      return retryLater(state, inputs);
    case "unreleased":
    case "fatal": {
      const error = fatalError(event, inputs);
      return lose(state.data, { kind: "fail", error }, [], isListenerBusy);
    }
  }
}

function commitRefused(
  state: MemberState,
  { errorCode }: Events["commitRefused"],
  inputs: EpochInputs,
): EpochStep {
  const isListenerBusy = state.kind !== "stable";
  switch (errorCode) {
    case ErrorCode.UNKNOWN_MEMBER_ID:
    case ErrorCode.FENCED_MEMBER_EPOCH:
      return lose(state.data, { kind: "join" }, [], isListenerBusy);
    case ErrorCode.FENCED_INSTANCE_ID: {
      const error = brokerError(errorCode, { group: inputs.config.group });
      return lose(state.data, { kind: "fail", error }, [], isListenerBusy);
    }
    default:
      // The coordinator has another epoch. It sends that in the response to a heartbeat with all fields.
      return { state, effects: [{ kind: "sendAllFields" }, { kind: "heartbeatNow" }] };
  }
}

function heartbeatAnsweredWhileLeaving(
  state: States["leaving"],
  event: Events["heartbeatAnswered"],
  inputs: EpochInputs,
): EpochStep {
  const { errorCode, sentEpoch } = event;
  if (errorCode === ErrorCode.NONE) {
    const member = accepted(state, event, inputs);
    return { state: withData(state, member.data), effects: member.effects };
  }
  const isGone = sentEpoch !== JOIN_EPOCH && ["fenced", "fatal"].includes(refusalOf(errorCode));
  return isGone ? abortRevocation(gone(state)) : stay(state);
}

function gone(state: States["leaving"]): States["leaving"] {
  return { ...state, data: { ...state.data, epoch: NO_EPOCH } };
}

/** Aborts a revocation whose partitions are lost. */
function abortRevocation(state: States["leaving"]): EpochStep {
  return { state, effects: state.step === "request" ? [] : [{ kind: "abortRevocation" }] };
}
