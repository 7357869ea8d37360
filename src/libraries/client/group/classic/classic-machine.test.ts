import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import {
  topicPartitionName,
  type TopicPartition,
} from "../../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { SimRandom } from "../../../../common/platform/simulated/random.ts";
import { clientError } from "../../errors/errors.ts";
import { decideClassic } from "./classic-machine.ts";
import {
  newMember,
  type ClassicConfig,
  type ClassicEffect,
  type ClassicEvent,
  type ClassicState,
} from "./classic-state.ts";

const SESSION_MS = 10_000;

function partitions(...numbers: number[]): TopicPartition[] {
  return numbers.map((partition) => ({ topic: "t", partition }));
}

/** A member whose events a test sends. */
class MemberUnderTest {
  state: ClassicState = newMember;
  nowMs = 0;
  readonly #config: ClassicConfig;
  readonly #random = new SimRandom(1, "member");

  constructor(config: Partial<ClassicConfig> = {}) {
    this.#config = {
      group: "g",
      instanceId: null,
      rebalancing: "eager",
      canOfferMore: false,
      sessionTimeoutMs: SESSION_MS,
      ...config,
    };
  }

  send(event: ClassicEvent): readonly ClassicEffect[] {
    const { nowMs } = this;
    const inputs = { config: this.#config, nowMs, random: this.#random };
    const { state, effects } = decideClassic(this.state, event, inputs);
    this.state = state;
    return effects;
  }

  get ticket(): number {
    return this.state.data.ticket;
  }

  joinAnswered(errorCode: number, answer: { memberId?: string; generation?: number } = {}) {
    const { memberId = "m", generation = 1 } = answer;
    return this.send({
      kind: "joinAnswered",
      ticket: this.ticket,
      answer: { errorCode, memberId, generation, protocolName: "range", isLeader: false },
    });
  }

  syncAnswered(errorCode: number, assignment: readonly TopicPartition[] = []) {
    const { ticket, nowMs: sentAtMs } = this;
    return this.send({ kind: "syncAnswered", ticket, errorCode, assignment, sentAtMs });
  }

  listenerDone(error: Parameters<typeof clientError> | null = null) {
    const { ticket } = this;
    return this.send({
      kind: "listenerDone",
      ticket,
      error: error === null ? null : clientError(...error),
    });
  }

  coordinatorAnswered(errorCode: number, by: "heartbeat" | "commit" = "heartbeat") {
    const { memberId, generation } = this.state.data;
    const { nowMs: sentAtMs } = this;
    return this.send({
      kind: "coordinatorAnswered",
      by,
      memberId,
      generation,
      errorCode,
      sentAtMs,
    });
  }

  /** Joins and takes its first assignment. */
  joined(assignment: readonly TopicPartition[]): this {
    this.send({ kind: "join", topics: ["t"] });
    this.joinAnswered(ErrorCode.NONE);
    this.syncAnswered(ErrorCode.NONE, assignment);
    if (assignment.length > 0) this.listenerDone();
    assert.equal(this.state.kind, "stable");
    return this;
  }
}

function kinds(effects: readonly ClassicEffect[]): string[] {
  return effects.map((effect) =>
    effect.kind === "revoke" ? `revoke (${effect.reason})` : effect.kind,
  );
}

test("a member gets its id, joins with it, syncs and takes its assignment", () => {
  const member = new MemberUnderTest();
  assert.deepEqual(kinds(member.send({ kind: "join", topics: ["t"] })), ["sendJoin"]);
  const again = member.joinAnswered(ErrorCode.MEMBER_ID_REQUIRED, { memberId: "given" });
  assert.deepEqual(kinds(again), ["sendJoin"]);
  assert.equal(member.state.data.memberId, "given");
  const synced = member.joinAnswered(ErrorCode.NONE, { memberId: "given", generation: 5 });
  assert.deepEqual(kinds(synced), ["sendSync", "startHeartbeats"]);
  const taken = member.syncAnswered(ErrorCode.NONE, partitions(0, 1));
  assert.deepEqual(kinds(taken), ["extendSession", "assign"]);
  assert.deepEqual(kinds(member.listenerDone()), ["joined", "expectPolls"]);
  assert.deepEqual(member.state.data.owned, partitions(0, 1));
});

test("after INCONSISTENT_GROUP_PROTOCOL the member offers all assignors once, and stays eager", () => {
  const member = new MemberUnderTest({ rebalancing: "cooperative", canOfferMore: true });
  member.send({ kind: "join", topics: ["t"] });
  assert.deepEqual(kinds(member.joinAnswered(ErrorCode.INCONSISTENT_GROUP_PROTOCOL)), ["sendJoin"]);
  assert.equal(member.state.data.offersMore, true);
  member.joinAnswered(ErrorCode.NONE);
  member.syncAnswered(ErrorCode.NONE, partitions(0, 1));
  member.listenerDone();
  const effects = member.coordinatorAnswered(ErrorCode.REBALANCE_IN_PROGRESS);
  assert.deepEqual(kinds(effects), ["extendSession", "revoke (rebalance)"]);
  member.listenerDone();
  const refused = member.joinAnswered(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  assert.deepEqual(kinds(refused), ["stopHeartbeats", "failed"]);
  assert.equal(member.state.data.offersMore, false);
});

test("a member with partitions revokes them before it offers more assignors", () => {
  const config = { rebalancing: "cooperative", canOfferMore: true } as const;
  const member = new MemberUnderTest(config).joined(partitions(0));
  member.coordinatorAnswered(ErrorCode.REBALANCE_IN_PROGRESS);
  const refused = member.joinAnswered(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  assert.deepEqual(kinds(refused), ["stopHeartbeats", "revoke (lost)"]);
  assert.deepEqual(kinds(member.listenerDone()), ["sendJoin"]);
  assert.deepEqual(member.state.data.owned, []);
});

test("a member with configured assignors offers no others", () => {
  const member = new MemberUnderTest({ rebalancing: "cooperative" });
  member.send({ kind: "join", topics: ["t"] });
  const refused = member.joinAnswered(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  assert.deepEqual(kinds(refused), ["stopHeartbeats", "failed"]);
});

test("eager: all partitions are revoked before the member joins again", () => {
  const member = new MemberUnderTest().joined(partitions(0, 1));
  const effects = member.coordinatorAnswered(ErrorCode.REBALANCE_IN_PROGRESS);
  assert.deepEqual(kinds(effects), ["extendSession", "revoke (rebalance)"]);
  assert.deepEqual(member.state.data.owned, partitions(0, 1));
  assert.deepEqual(kinds(member.listenerDone()), ["sendJoin"]);
  assert.deepEqual(member.state.data.owned, []);
});

test("cooperative: reassigned partitions are revoked after the assignment, and the member joins again", () => {
  const member = new MemberUnderTest({ rebalancing: "cooperative" }).joined(partitions(0, 1, 2));
  assert.deepEqual(kinds(member.coordinatorAnswered(ErrorCode.REBALANCE_IN_PROGRESS)), [
    "extendSession",
    "sendJoin",
  ]);
  assert.deepEqual(member.state.data.owned, partitions(0, 1, 2));
  member.joinAnswered(ErrorCode.NONE, { generation: 2 });
  const taken = member.syncAnswered(ErrorCode.NONE, partitions(0, 1));
  assert.deepEqual(taken.at(-1), {
    kind: "revoke",
    ticket: member.ticket,
    partitions: partitions(2),
    reason: "rebalance",
  });
  const after = member.listenerDone();
  assert.deepEqual(kinds(after), ["joined", "expectPolls", "sendJoin"]);
  assert.deepEqual(member.state.data.owned, partitions(0, 1));
});

test("after UNKNOWN_MEMBER_ID all partitions are lost, and the member joins as a new one", () => {
  const member = new MemberUnderTest().joined(partitions(0));
  assert.deepEqual(kinds(member.coordinatorAnswered(ErrorCode.UNKNOWN_MEMBER_ID)), [
    "stopHeartbeats",
    "revoke (lost)",
  ]);
  assert.equal(member.state.data.memberId, "");
  assert.deepEqual(kinds(member.listenerDone()), ["sendJoin"]);
});

test("a rebalance that ends during a revocation aborts it, and the member joins again", () => {
  const member = new MemberUnderTest().joined(partitions(0));
  member.coordinatorAnswered(ErrorCode.REBALANCE_IN_PROGRESS);
  assert.deepEqual(kinds(member.coordinatorAnswered(ErrorCode.UNKNOWN_MEMBER_ID)), [
    "stopHeartbeats",
    "abortRevocation",
  ]);
  assert.deepEqual(kinds(member.listenerDone()), ["sendJoin"]);
});

test("after a session timeout the partitions are lost, and the member id is kept", () => {
  const member = new MemberUnderTest().joined(partitions(0));
  assert.deepEqual(kinds(member.send({ kind: "sessionExpired" })), [
    "stopHeartbeats",
    "revoke (lost)",
  ]);
  assert.equal(member.state.data.memberId, "m");
  assert.deepEqual(kinds(member.listenerDone()), ["sendJoin"]);
});

test("an assignment that arrives after the session timeout is ignored", () => {
  const member = new MemberUnderTest();
  member.send({ kind: "join", topics: ["t"] });
  member.joinAnswered(ErrorCode.NONE);
  const { ticket } = member;
  member.nowMs = SESSION_MS;
  const event = { kind: "syncAnswered", ticket, errorCode: ErrorCode.NONE, sentAtMs: 0 } as const;
  const effects = member.send({ ...event, assignment: partitions(0) });
  assert.deepEqual(kinds(effects), ["stopHeartbeats", "sendJoin"]);
  assert.deepEqual(member.state.data.owned, []);
});

test("a fenced instance ends the membership", () => {
  const member = new MemberUnderTest({ instanceId: "i" }).joined(partitions(0));
  assert.deepEqual(kinds(member.coordinatorAnswered(ErrorCode.FENCED_INSTANCE_ID)), [
    "stopHeartbeats",
    "revoke (lost)",
  ]);
  const [effect] = member.listenerDone();
  assert.ok(effect?.kind === "failed");
  assert.equal(effect.error.code, "FENCED_INSTANCE_ID");
  assert.equal(member.state.kind, "idle");
});

test("a member sends LeaveGroup, a static member does not", () => {
  const dynamic = new MemberUnderTest().joined(partitions(0));
  assert.deepEqual(kinds(dynamic.send({ kind: "leave" })), ["revoke (closing)"]);
  assert.deepEqual(kinds(dynamic.listenerDone()), ["stopHeartbeats", "sendLeave"]);
  assert.deepEqual(kinds(dynamic.send({ kind: "leaveDone", ticket: dynamic.ticket })), ["closed"]);
  const fixed = new MemberUnderTest({ instanceId: "i" }).joined(partitions(0));
  fixed.send({ kind: "leave" });
  assert.deepEqual(kinds(fixed.listenerDone()), ["stopHeartbeats", "closed"]);
});

test("a member that exceeds maxPollInterval leaves, and joins with the next poll", () => {
  const member = new MemberUnderTest().joined(partitions(0));
  const effects = member.send({ kind: "pollExpired" });
  assert.deepEqual(kinds(effects), ["postLeave", "stopHeartbeats", "revoke (lost)"]);
  assert.deepEqual(kinds(member.listenerDone()), ["stalled"]);
  assert.deepEqual(kinds(member.send({ kind: "polled" })), ["sendJoin"]);
});

test("a consumer that fails to start its partitions ends the membership and leaves the group", () => {
  const member = new MemberUnderTest();
  member.send({ kind: "join", topics: ["t"] });
  member.joinAnswered(ErrorCode.NONE);
  member.syncAnswered(ErrorCode.NONE, partitions(0));
  const effects = member.listenerDone(["NO_OFFSET", "no offset"]);
  assert.deepEqual(kinds(effects), ["postLeave", "stopHeartbeats", "revoke (lost)"]);
  assert.deepEqual(kinds(member.listenerDone()), ["failed"]);
});

test("a subscription that changes during a join causes another join", () => {
  const member = new MemberUnderTest();
  member.send({ kind: "join", topics: ["t"] });
  member.send({ kind: "subscribed", topics: ["t", "u"] });
  member.joinAnswered(ErrorCode.NONE);
  assert.ok(kinds(member.syncAnswered(ErrorCode.NONE)).includes("sendJoin"));
  assert.deepEqual(member.state.data.joinedTopics, ["t", "u"]);
});

test("retriable errors back off, and the coordinator is looked up again", () => {
  const member = new MemberUnderTest();
  member.send({ kind: "join", topics: ["t"] });
  const delays: number[] = [];
  for (let i = 0; i < 6; i++) {
    const effects = member.joinAnswered(ErrorCode.NOT_COORDINATOR);
    assert.deepEqual(kinds(effects), ["forgetCoordinator", "retryAfter"]);
    const pause = effects.at(-1);
    assert.ok(pause?.kind === "retryAfter");
    delays.push(pause.delayMs);
    member.send({ kind: "retryDue", ticket: member.ticket });
  }
  assert.ok(delays[0]! <= 120 && delays[5]! >= 800 && delays[5]! <= 1_200);
});

const someErrorCodes = [
  ErrorCode.NONE,
  ErrorCode.NONE,
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.FENCED_INSTANCE_ID,
  ErrorCode.MEMBER_ID_REQUIRED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
];

const anyStep = fc.record({
  what: fc.constantFrom(
    "join",
    "subscribed",
    "rejoinRequested",
    "polled",
    "pollExpired",
    "answer",
    "answer",
    "answer",
    "coordinatorAnswered",
    "coordinatorAnswered",
    "committed",
    "sessionExpired",
    "requestFailed",
    "late",
    "time",
  ),
  errorCode: fc.constantFrom(...someErrorCodes),
  numbers: fc.subarray([0, 1, 2, 3]),
  isUp: fc.boolean(),
});

/** Tracks what is under way, and checks rules that always hold. */
class Watcher {
  readonly owned = new Set<string>();
  calling: { readonly ticket: number; readonly given: readonly string[] } | undefined;
  asking: { readonly kind: "join" | "sync" | "leave"; readonly ticket: number } | undefined;
  pausing: number | undefined;
  isClosed = false;

  see(effects: readonly ClassicEffect[]): void {
    for (const effect of effects) {
      assert.ok(!this.isClosed, `nothing is done after the end: ${effect.kind}`);
      switch (effect.kind) {
        case "sendJoin":
          assert.equal(this.calling, undefined, "no listener is at work while the member joins");
          this.asking = { kind: "join", ticket: effect.ticket };
          this.pausing = undefined;
          break;
        case "sendSync":
          this.asking = { kind: "sync", ticket: effect.ticket };
          break;
        case "sendLeave":
          assert.equal(this.owned.size, 0, "a member that leaves owns nothing");
          this.asking = { kind: "leave", ticket: effect.ticket };
          break;
        case "revoke":
          assert.equal(this.calling, undefined, "listeners are called one at a time");
          for (const name of named(effect.partitions)) assert.ok(this.owned.has(name));
          this.calling = { ticket: effect.ticket, given: named(effect.partitions) };
          break;
        case "assign":
          assert.equal(this.calling, undefined, "listeners are called one at a time");
          for (const name of named(effect.partitions)) {
            assert.ok(!this.owned.has(name));
            this.owned.add(name);
          }
          this.calling = { ticket: effect.ticket, given: [] };
          break;
        case "abortRevocation":
          assert.ok(this.calling !== undefined);
          break;
        case "retryAfter":
          this.pausing = effect.ticket;
          this.asking = undefined;
          break;
        case "failed":
        case "stalled":
          assert.equal(this.owned.size, 0);
          break;
        case "closed":
          assert.equal(this.owned.size, 0);
          this.isClosed = true;
          break;
        default:
      }
    }
  }

  listenerDone(): number | undefined {
    const { calling } = this;
    for (const name of calling?.given ?? []) this.owned.delete(name);
    this.calling = undefined;
    return calling?.ticket;
  }
}

function named(of: readonly TopicPartition[]): string[] {
  return of.map(({ topic, partition }) => topicPartitionName(topic, partition));
}

type Step = typeof anyStep extends fc.Arbitrary<infer S> ? S : never;

/** The event of a step, if it is possible now. */
function eventOf(step: Step, member: MemberUnderTest, watcher: Watcher): ClassicEvent | undefined {
  const { what, errorCode } = step;
  const { memberId, generation } = member.state.data;
  const sentAtMs = member.nowMs;
  switch (what) {
    case "join":
    case "subscribed":
      return { kind: what, topics: step.isUp ? ["t"] : ["t", "u"] };
    case "rejoinRequested":
      return { kind: what, reason: "why not" };
    case "polled":
    case "pollExpired":
    case "sessionExpired":
      return { kind: what };
    case "coordinatorAnswered":
    case "committed": {
      const by = what === "coordinatorAnswered" ? "heartbeat" : "commit";
      return { kind: "coordinatorAnswered", by, memberId, generation, errorCode, sentAtMs };
    }
    case "late":
      return { kind: "listenerDone", ticket: member.ticket - 1, error: null };
    case "requestFailed": {
      const { asking } = watcher;
      if (asking === undefined || asking.kind === "leave") return undefined;
      watcher.asking = undefined;
      const error = clientError(step.isUp ? "CONNECTION_CLOSED" : "CLOSED", "no answer");
      return { kind: what, ticket: asking.ticket, error };
    }
    case "time":
      member.nowMs += 1_000;
      return undefined;
    case "answer":
      return answerOf(step, member, watcher);
  }
}

function answerOf(step: Step, member: MemberUnderTest, watcher: Watcher): ClassicEvent | undefined {
  const { asking, pausing, calling } = watcher;
  const { errorCode } = step;
  if (calling !== undefined) {
    const isRevocation = calling.given.length > 0;
    watcher.listenerDone();
    const error =
      isRevocation || step.isUp || step.numbers.length < 4 ? null : clientError("CLOSED", "no");
    return { kind: "listenerDone", ticket: calling.ticket, error };
  }
  if (pausing !== undefined) {
    watcher.pausing = undefined;
    return { kind: "retryDue", ticket: pausing };
  }
  if (asking === undefined) return undefined;
  const { ticket } = asking;
  watcher.asking = undefined;
  switch (asking.kind) {
    case "leave":
      return { kind: "leaveDone", ticket };
    case "join": {
      const generation = Math.max(0, member.state.data.generation) + 1;
      const answer = {
        errorCode,
        memberId: "m",
        generation,
        protocolName: "p",
        isLeader: step.isUp,
      };
      return { kind: "joinAnswered", ticket, answer };
    }
    case "sync": {
      const assignment = partitions(...step.numbers);
      return { kind: "syncAnswered", ticket, errorCode, assignment, sentAtMs: member.nowMs };
    }
  }
}

for (const rebalancing of ["eager", "cooperative"] as const) {
  for (const instanceId of [null, "i"]) {
    test(`${rebalancing}${instanceId === null ? "" : ", static"}: after random events calls and ownership are in order, and leaving ends`, async () => {
      await fc.assert(
        fc.property(fc.array(anyStep, { maxLength: 60 }), fc.array(anyStep), (steps, ends) => {
          const member = new MemberUnderTest({ rebalancing, instanceId });
          const watcher = new Watcher();
          const take = (event: ClassicEvent | undefined): void => {
            if (event === undefined) return;
            watcher.see(member.send(event));
            const owned = new Set(named(member.state.data.owned));
            assert.deepEqual(owned, watcher.owned);
            if (member.state.kind === "stable") assert.ok(member.state.data.generation >= 0);
          };
          take({ kind: "join", topics: ["t"] });
          for (const step of steps) take(eventOf(step, member, watcher));
          take({ kind: "leave" });
          for (const step of ends) take(eventOf(step, member, watcher));
          for (let i = 0; i < 5 && !watcher.isClosed; i++) {
            const step: Step = { what: "answer", errorCode: 0, numbers: [], isUp: true };
            take(eventOf(step, member, watcher));
          }
          assert.ok(watcher.isClosed, `it is ${member.state.kind}`);
        }),
        { numRuns: 500 },
      );
    });
  }
}

test("a member that leaves during its first join sends LeaveGroup with its new id", () => {
  const member = new MemberUnderTest();
  member.send({ kind: "join", topics: ["t"] });
  assert.deepEqual(member.send({ kind: "leave" }), []);
  assert.equal(member.state.kind, "leaving");
  const effects = member.joinAnswered(ErrorCode.MEMBER_ID_REQUIRED, { memberId: "late" });
  const ticket = member.ticket;
  assert.deepEqual(effects, [
    { kind: "stopHeartbeats" },
    { kind: "sendLeave", ticket, memberId: "late" },
  ]);
  member.send({ kind: "leaveDone", ticket });
  assert.equal(member.state.kind, "closed");
});

test("a first join that fails while the member leaves needs no LeaveGroup", () => {
  const member = new MemberUnderTest();
  member.send({ kind: "join", topics: ["t"] });
  member.send({ kind: "leave" });
  const error = clientError("TIMED_OUT", "no answer");
  const effects = member.send({ kind: "requestFailed", ticket: member.ticket, error });
  assert.deepEqual(effects.at(-1), { kind: "closed" });
});
