import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { decideBy, ignore, stay, withData } from "../member/state-table.ts";
import type {
  ClassicEvent,
  ClassicInputs,
  ClassicState,
  ClassicEvents as Events,
  ClassicStates as States,
  ClassicStep,
  ClassicTable,
  MemberData,
} from "./classic-state.ts";
import {
  afterLoss,
  again,
  beginLeaving,
  extended,
  fatalError,
  withoutRevoked,
  continueWith,
  join,
  lose,
  offerMore,
  pause,
  refusalOf,
  rejoin,
  sendLeave,
  settle,
  settled,
  stall,
  take,
} from "./classic-transitions.ts";

/**
 * Decides what a member of a classic group (JoinGroup, SyncGroup, Heartbeat, LeaveGroup) does next. Changes nothing.
 *
 * A member owns its partitions until the listener has revoked them. An eager member does that before it joins a
 * rebalance, a cooperative one (KIP-429) after it has its new assignment. A member that the group has forgotten loses
 * its partitions at once.
 */
export function decideClassic(
  state: ClassicState,
  event: ClassicEvent,
  inputs: ClassicInputs,
): ClassicStep {
  return isLate(state.data, event) ? stay(state) : decideBy(table, state, event, inputs);
}

/** Whether the event belongs to an earlier request, listener call or generation. */
function isLate(data: MemberData, event: ClassicEvent): boolean {
  if (event.kind === "coordinatorAnswered") {
    return event.memberId !== data.memberId || event.generation !== data.generation;
  }
  return "ticket" in event && event.ticket !== data.ticket;
}

/** Events of JoinGroup and SyncGroup. */
const responses = ["joinAnswered", "syncAnswered", "requestFailed"] as const;

/** A member that is busy takes the new topics into its next JoinGroup. */
const whileBusy = { join: keepTopics, subscribed: keepTopics };

const whileRejoining = {
  ...whileBusy,
  pollExpired: stallIfOwner,
  coordinatorAnswered: answeredWhileRejoining,
  sessionExpired: loseIfOwner,
};

const table: ClassicTable = {
  idle: {
    join: ({ data }, { topics }, inputs) =>
      join({ ...data, topics, rejoinReason: null }, inputs, "the member is new"),
    subscribed: keepTopics,
    leave: ({ data }, _event, inputs) => sendLeave(data, inputs),
    ...ignore(
      ...responses,
      "rejoinRequested",
      "polled",
      "pollExpired",
      "listenerDone",
      "retryDue",
      "coordinatorAnswered",
      "sessionExpired",
      "leaveDone",
    ),
  },
  revoking: {
    ...whileBusy,
    polled: (state) => stay(state.then.kind === "stall" ? joinInstead(state) : state),
    pollExpired: ({ data, then }, _event, inputs) =>
      then.kind === "fail" ? stay({ kind: "revoking", data, then }) : stall(data, inputs, true),
    leave: leaveAfterListener,
    listenerDone: ({ data, then }, _event, inputs) =>
      continueWith(withoutRevoked(data), inputs, then),
    coordinatorAnswered: answeredInGeneration,
    sessionExpired: loseWhileListenerBusy,
    ...ignore(...responses, "rejoinRequested", "retryDue", "leaveDone"),
  },
  joining: {
    ...whileRejoining,
    leave: leaveWhileJoining,
    joinAnswered,
    requestFailed,
    ...ignore("rejoinRequested", "polled", "listenerDone", "syncAnswered", "retryDue", "leaveDone"),
  },
  pausing: {
    ...whileRejoining,
    leave: ({ data }, _event, inputs) => beginLeaving(data, inputs),
    retryDue: ({ data }, _event, inputs) => rejoin(data, inputs, data.rejoinReason ?? "again"),
    ...ignore(...responses, "rejoinRequested", "polled", "listenerDone", "leaveDone"),
  },
  syncing: {
    ...whileRejoining,
    rejoinRequested: (state, { reason }) => stay(withData(state, { rejoinReason: reason })),
    leave: ({ data }, _event, inputs) => beginLeaving(data, inputs),
    syncAnswered,
    requestFailed,
    ...ignore("polled", "listenerDone", "joinAnswered", "retryDue", "leaveDone"),
  },
  settling: {
    ...whileBusy,
    rejoinRequested: (state, { reason }) => stay(withData(state, { rejoinReason: reason })),
    pollExpired: ({ data }, _event, inputs) => stall(data, inputs, true),
    leave: leaveAfterListener,
    listenerDone: listenerDoneWhileSettling,
    coordinatorAnswered: answeredInGeneration,
    sessionExpired: loseWhileListenerBusy,
    ...ignore(...responses, "polled", "retryDue", "leaveDone"),
  },
  stable: {
    // It joins again only if the set of topics is another one.
    join: ({ data }, { topics }, inputs) => settled({ ...data, topics }, inputs),
    subscribed: ({ data }, { topics }, inputs) => settled({ ...data, topics }, inputs),
    rejoinRequested: ({ data }, { reason }, inputs) => rejoin(data, inputs, reason),
    pollExpired: stallIfOwner,
    leave: ({ data }, _event, inputs) => beginLeaving(data, inputs),
    coordinatorAnswered: answeredInGeneration,
    sessionExpired: loseIfOwner,
    ...ignore(...responses, "polled", "listenerDone", "retryDue", "leaveDone"),
  },
  stalled: {
    join: ({ data }, { topics }, inputs) => join({ ...data, topics }, inputs, progressReason),
    subscribed: keepTopics,
    polled: ({ data }, _event, inputs) => join(data, inputs, progressReason),
    leave: ({ data }, _event, inputs) => beginLeaving(data, inputs),
    ...ignore(
      ...responses,
      "rejoinRequested",
      "pollExpired",
      "listenerDone",
      "retryDue",
      "coordinatorAnswered",
      "sessionExpired",
      "leaveDone",
    ),
  },
  leaving: {
    listenerDone: listenerDoneWhileLeaving,
    joinAnswered: idAnswered,
    requestFailed: idRefused,
    coordinatorAnswered: answeredWhileLeaving,
    sessionExpired: abortRevocation,
    leaveDone: ({ data }) => ({ state: { kind: "closed", data }, effects: [{ kind: "closed" }] }),
    ...ignore(
      "join",
      "subscribed",
      "rejoinRequested",
      "polled",
      "pollExpired",
      "leave",
      "syncAnswered",
      "retryDue",
    ),
  },
  closed: ignore(
    ...responses,
    "join",
    "subscribed",
    "rejoinRequested",
    "polled",
    "pollExpired",
    "leave",
    "listenerDone",
    "retryDue",
    "coordinatorAnswered",
    "sessionExpired",
    "leaveDone",
  ),
};

const sessionReason = "the session expired";
const progressReason = "the consumer polls again";

function joinInstead({ data }: States["revoking"]): States["revoking"] {
  return {
    kind: "revoking",
    data: { ...data, rejoinReason: progressReason },
    then: { kind: "join" },
  };
}

function keepTopics(state: ClassicState, { topics }: Events["join" | "subscribed"]): ClassicStep {
  return stay(withData(state, { topics }));
}

function leaveAfterListener({ data }: States["revoking" | "settling"]): ClassicStep {
  return stay({ kind: "leaving", data, step: "listener" });
}

function listenerDoneWhileSettling(
  { data, coming }: States["settling"],
  { error }: Events["listenerDone"],
  inputs: ClassicInputs,
): ClassicStep {
  if (error !== null) {
    const { memberId } = data;
    const isKnown = memberId !== "" && inputs.config.instanceId === null;
    const leave = { kind: "postLeave", memberId, reason: "the consumer failed" } as const;
    return lose(data, inputs, { kind: "fail", error }, isKnown ? [leave] : []);
  }
  if (data.revoking.length === 0) return settled(data, inputs);
  // Other members get these partitions only in another rebalance (KIP-429).
  const rejoinReason = data.rejoinReason ?? "partitions were revoked for other members";
  return take({ ...withoutRevoked(data), rejoinReason }, coming, inputs);
}

function listenerDoneWhileLeaving(
  state: States["leaving"],
  _event: unknown,
  inputs: ClassicInputs,
): ClassicStep {
  const data = withoutRevoked(state.data);
  switch (state.step) {
    case "listener":
      return beginLeaving(data, inputs);
    case "revocation":
      return sendLeave(data, inputs);
    case "id":
    case "request":
      return stay(state);
  }
}

/**
 * A first JoinGroup adds a member to the group (KIP-394), for which all others would wait until its session ends. So
 * the member waits for its id and then sends LeaveGroup.
 */
function leaveWhileJoining(
  { data }: States["joining"],
  _event: unknown,
  inputs: ClassicInputs,
): ClassicStep {
  return data.memberId === "" && inputs.config.instanceId === null
    ? stay({ kind: "leaving", data, step: "id" })
    : beginLeaving(data, inputs);
}

function idAnswered(
  state: States["leaving"],
  { answer: { memberId } }: Events["joinAnswered"],
  inputs: ClassicInputs,
): ClassicStep {
  return state.step === "id" ? sendLeave({ ...state.data, memberId }, inputs) : stay(state);
}

function idRefused(state: States["leaving"], _event: unknown, inputs: ClassicInputs): ClassicStep {
  return state.step === "id" ? sendLeave(state.data, inputs) : stay(state);
}

function joinAnswered(
  { data }: States["joining"],
  { answer }: Events["joinAnswered"],
  inputs: ClassicInputs,
): ClassicStep {
  const { errorCode, memberId } = answer;
  if (errorCode === ErrorCode.NONE) {
    const { generation, protocolName, isLeader } = answer;
    const ticket = data.ticket + 1;
    return {
      state: {
        kind: "syncing",
        data: { ...data, memberId, generation, protocolName, isLeader, ticket },
      },
      effects: [{ kind: "sendSync", ticket }, { kind: "startHeartbeats" }],
    };
  }
  // The coordinator assigns the id first, so that a lost JoinGroup leaves no member behind (KIP-394).
  if (errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
    return join({ ...data, memberId }, inputs, "the coordinator gave the member its id");
  }
  return rejoinRefused(data, errorCode, inputs);
}

function syncAnswered(
  { data }: States["syncing"],
  event: Events["syncAnswered"],
  inputs: ClassicInputs,
): ClassicStep {
  const { errorCode, assignment, sentAtMs } = event;
  if (errorCode !== ErrorCode.NONE) return rejoinRefused(data, errorCode, inputs);
  const noted = extended(data, sentAtMs, inputs);
  if (noted.data.sessionUntilMs <= inputs.nowMs) {
    // The response took longer than the session: other members may own the partitions.
    return lose({ ...data, rejoinReason: sessionReason }, inputs, { kind: "join" });
  }
  return settle(noted.data, assignment, inputs, [noted.effect]);
}

/** Handles an error code of JoinGroup or SyncGroup. */
function rejoinRefused(data: MemberData, errorCode: number, inputs: ClassicInputs): ClassicStep {
  switch (refusalOf(errorCode)) {
    case "lost": {
      const lost = afterLoss(data, errorCode);
      if (lost.owned.length > 0) return lose(lost, inputs, { kind: "join" });
      return again(lost, inputs, lost.rejoinReason ?? "again");
    }
    case "rebalance":
      return again(data, inputs, "the group started another rebalance");
    case "coordinator":
      return pause(data, inputs, "the coordinator moved", [{ kind: "forgetCoordinator" }]);
    case "later":
      return pause(data, inputs, "the coordinator was not ready");
    case "fatal":
      return canOfferMore(data, errorCode, inputs)
        ? offerMore(data, inputs)
        : lose(data, inputs, { kind: "fail", error: fatalError(errorCode, inputs) });
  }
}

function canOfferMore(data: MemberData, errorCode: number, { config }: ClassicInputs): boolean {
  const isUnshared = errorCode === ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
  return isUnshared && config.canOfferMore && !data.offersMore;
}

function requestFailed(
  { data }: States["joining" | "syncing"],
  { error }: Events["requestFailed"],
  inputs: ClassicInputs,
): ClassicStep {
  if (!error.retriable) return lose(data, inputs, { kind: "fail", error });
  return pause(data, inputs, "the coordinator did not respond", [{ kind: "forgetCoordinator" }]);
}

/** Extends the session after an accepted heartbeat. REBALANCE_IN_PROGRESS accepts it as well. */
function noted(
  state: ClassicState,
  event: Events["coordinatorAnswered"],
  inputs: ClassicInputs,
): ClassicStep {
  const { by, errorCode, sentAtMs } = event;
  const isAccepted =
    by === "heartbeat" &&
    (errorCode === ErrorCode.NONE || errorCode === ErrorCode.REBALANCE_IN_PROGRESS);
  if (!isAccepted) return stay(state);
  const { data, effect } = extended(state.data, sentAtMs, inputs);
  return { state: withData(state, data), effects: [effect] };
}

/** Handles a heartbeat or commit of a member that has its generation. */
function answeredInGeneration(
  before: States["stable" | "revoking" | "settling"],
  event: Events["coordinatorAnswered"],
  inputs: ClassicInputs,
): ClassicStep {
  const { state, effects } = noted(before, event, inputs);
  const { data } = state;
  const { errorCode } = event;
  if (errorCode === ErrorCode.NONE) return { state, effects };
  const isListenerBusy = before.kind !== "stable";
  const then = before.kind === "revoking" ? before.then : ({ kind: "join" } as const);
  switch (refusalOf(errorCode)) {
    case "lost":
      return lose(afterLoss(data, errorCode), inputs, then, [], isListenerBusy);
    case "rebalance": {
      const rejoinReason = "the group rebalances";
      if (!isListenerBusy) return rejoin(data, inputs, rejoinReason, effects);
      if (before.kind === "revoking") return { state, effects };
      return { state: withData(state, { rejoinReason }), effects };
    }
    case "coordinator":
      return { state, effects: [{ kind: "forgetCoordinator" }, { kind: "heartbeatSoon" }] };
    case "later":
      return { state, effects: [{ kind: "heartbeatSoon" }] };
    case "fatal": {
      const error = fatalError(errorCode, inputs);
      return lose(data, inputs, { kind: "fail", error }, [], isListenerBusy);
    }
  }
}

function loseWhileListenerBusy(
  state: States["revoking" | "settling"],
  _event: unknown,
  inputs: ClassicInputs,
): ClassicStep {
  const then = state.kind === "revoking" ? state.then : ({ kind: "join" } as const);
  return lose({ ...state.data, rejoinReason: sessionReason }, inputs, then, [], true);
}

/**
 * Handles a heartbeat while JoinGroup or SyncGroup is under way or about to be sent. Their responses will say the same.
 * But a cooperative member must revoke its partitions as soon as the group has forgotten it.
 */
function answeredWhileRejoining(
  state: ClassicState,
  event: Events["coordinatorAnswered"],
  inputs: ClassicInputs,
): ClassicStep {
  const { data } = state;
  const { errorCode } = event;
  if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID && data.owned.length > 0) {
    return lose(afterLoss(data, errorCode), inputs, { kind: "join" });
  }
  if (errorCode === ErrorCode.FENCED_INSTANCE_ID) {
    return lose(data, inputs, { kind: "fail", error: fatalError(errorCode, inputs) });
  }
  return noted(state, event, inputs);
}

function loseIfOwner(state: ClassicState, _event: unknown, inputs: ClassicInputs): ClassicStep {
  const { data } = state;
  if (data.owned.length === 0) return stay(state);
  return lose({ ...data, rejoinReason: sessionReason }, inputs, { kind: "join" });
}

function stallIfOwner(state: ClassicState, _event: unknown, inputs: ClassicInputs): ClassicStep {
  const { data } = state;
  return data.owned.length === 0 ? stay(state) : stall(data, inputs, false);
}

function answeredWhileLeaving(
  state: States["leaving"],
  { errorCode }: Events["coordinatorAnswered"],
): ClassicStep {
  const isGone =
    errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.FENCED_INSTANCE_ID;
  return isGone
    ? abortRevocation({ ...state, data: { ...state.data, memberId: "" } })
    : stay(state);
}

/** Aborts a revocation whose partitions are lost. */
function abortRevocation(state: States["leaving"]): ClassicStep {
  const isListenerBusy = state.step === "listener" || state.step === "revocation";
  return { state, effects: isListenerBusy ? [{ kind: "abortRevocation" }] : [] };
}
