import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { SimRandom } from "../../../../common/platform/simulated/random.ts";
import { clientError } from "../../errors/errors.ts";
import { decideEpoch } from "./epoch-machine.ts";
import {
  newEpochMember,
  type EpochConfig,
  type EpochEffect,
  type EpochEvent,
  type EpochState,
  type GroupPartition,
} from "./epoch-state.ts";

const SESSION_MS = 10_000;

function partitions(...numbers: number[]): GroupPartition[] {
  return numbers.map((partition) => ({ topic: "t", partition, topicId: "id" }));
}

/** A member whose events a test sends. */
class MemberUnderTest {
  state: EpochState = newEpochMember({ kind: "topics", topics: ["t"] });
  nowMs = 0;
  readonly #config: EpochConfig;
  readonly #random = new SimRandom(1, "member");

  constructor(config: Partial<EpochConfig> = {}) {
    const fixed = { group: "g", memberId: "m", instanceId: null, sessionTimeoutMs: SESSION_MS };
    this.#config = { ...fixed, ...config };
  }

  send(event: EpochEvent): readonly EpochEffect[] {
    const { nowMs } = this;
    const inputs = { config: this.#config, nowMs, random: this.#random };
    const { state, effects } = decideEpoch(this.state, event, inputs);
    this.state = state;
    return effects;
  }

  heartbeatAnswered(errorCode: number, epoch = 1, sentAtMs = this.nowMs) {
    const sentEpoch = this.state.data.epoch;
    const errorMessage = errorCode === 0 ? null : "the broker's own words";
    return this.send({
      kind: "heartbeatAnswered",
      sentEpoch,
      sentAtMs,
      errorCode,
      errorMessage,
      epoch,
    });
  }

  targetChanged(...numbers: number[]) {
    return this.send({ kind: "targetChanged", target: partitions(...numbers) });
  }

  listenerDone(error: Parameters<typeof clientError> | null = null) {
    return this.send({
      kind: "listenerDone",
      ticket: this.state.data.ticket,
      error: error === null ? null : clientError(...error),
    });
  }

  /** Joins and takes its first assignment. */
  joined(...numbers: number[]): this {
    this.send({ kind: "join" });
    this.heartbeatAnswered(ErrorCode.NONE);
    this.targetChanged(...numbers);
    if (numbers.length > 0) this.listenerDone();
    assert.equal(this.state.kind, "stable");
    return this;
  }
}

function kinds(effects: readonly EpochEffect[]): string[] {
  return effects.map((effect) =>
    effect.kind === "revoke" ? `revoke (${effect.reason})` : effect.kind,
  );
}

test("a member joins with epoch 0, takes its assignment and confirms it", () => {
  const member = new MemberUnderTest();
  assert.deepEqual(kinds(member.send({ kind: "join" })), ["sendAllFields", "startHeartbeats"]);
  assert.equal(member.state.data.epoch, 0);
  assert.deepEqual(kinds(member.heartbeatAnswered(ErrorCode.NONE, 7)), [
    "extendSession",
    "heartbeatAfter",
  ]);
  assert.equal(member.state.data.epoch, 7);
  assert.deepEqual(kinds(member.targetChanged(0, 1)), ["assign"]);
  assert.deepEqual(kinds(member.listenerDone()), ["heartbeatNow", "expectPolls", "joined"]);
});

test("during a reconciliation heartbeats follow sooner than the interval", () => {
  const member = new MemberUnderTest().joined(0);
  const isEager = (epoch: number) =>
    kinds(member.heartbeatAnswered(ErrorCode.NONE, epoch)).includes("heartbeatAfter");
  assert.deepEqual([1, 1, 1, 2, 2, 2, 2].map(isEager), [
    true,
    true,
    false,
    true,
    true,
    true,
    false,
  ]);
});

test("partitions missing in the target are revoked first, and the coordinator is notified at once", () => {
  const member = new MemberUnderTest().joined(0, 1);
  assert.deepEqual(kinds(member.targetChanged(1, 2)), ["revoke (rebalance)"]);
  assert.deepEqual(member.state.data.owned, partitions(0, 1));
  assert.deepEqual(kinds(member.listenerDone()), ["heartbeatNow", "assign"]);
  assert.deepEqual(member.state.data.owned, partitions(1, 2));
});

test("a new target assignment takes effect after the listener's call", () => {
  const member = new MemberUnderTest().joined(0, 1);
  member.targetChanged(1);
  assert.deepEqual(member.targetChanged(1, 3), []);
  assert.deepEqual(kinds(member.listenerDone()), ["heartbeatNow", "assign"]);
  assert.deepEqual(member.state.data.owned, partitions(1, 3));
});

test("a recreated topic counts as another topic", () => {
  const member = new MemberUnderTest().joined(0);
  const target = [{ topic: "t", partition: 0, topicId: "another id" }];
  assert.deepEqual(kinds(member.send({ kind: "targetChanged", target })), ["revoke (rebalance)"]);
});

for (const errorCode of [
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.GROUP_ID_NOT_FOUND,
]) {
  test(`a member that is fenced (${errorCode}) loses its partitions, and joins with epoch 0`, () => {
    const member = new MemberUnderTest().joined(0);
    assert.deepEqual(kinds(member.heartbeatAnswered(errorCode)), [
      "stopHeartbeats",
      "revoke (lost)",
    ]);
    assert.deepEqual(kinds(member.listenerDone()), ["sendAllFields", "startHeartbeats"]);
    assert.equal(member.state.data.epoch, 0);
    assert.deepEqual(member.state.data.target, []);
  });
}

test("a response of the previous epoch is ignored", () => {
  const member = new MemberUnderTest().joined(0);
  const event = {
    kind: "heartbeatAnswered",
    sentAtMs: 0,
    errorCode: ErrorCode.UNKNOWN_MEMBER_ID,
  } as const;
  assert.deepEqual(member.send({ ...event, sentEpoch: 0, errorMessage: null, epoch: 0 }), []);
});

test("a response that arrives after the session timeout is ignored", () => {
  const member = new MemberUnderTest();
  member.send({ kind: "join" });
  member.nowMs = SESSION_MS;
  assert.deepEqual(kinds(member.heartbeatAnswered(ErrorCode.NONE, 1, 0)), [
    "sendAllFields",
    "heartbeatAfter",
  ]);
  assert.equal(member.state.kind, "joining");
});

test("UNRELEASED_INSTANCE_ID is retried for the length of a session", () => {
  const member = new MemberUnderTest({ instanceId: "i" });
  member.send({ kind: "join" });
  const refuse = () => kinds(member.heartbeatAnswered(ErrorCode.UNRELEASED_INSTANCE_ID));
  assert.deepEqual(refuse(), ["sendAllFields", "heartbeatAfter"]);
  member.nowMs = SESSION_MS;
  assert.deepEqual(refuse(), ["sendAllFields", "heartbeatAfter"]);
  member.nowMs = SESSION_MS + 1;
  assert.deepEqual(refuse(), ["stopHeartbeats", "failed"]);
});

test("a group of another type fails the join with the broker's message", () => {
  const member = new MemberUnderTest();
  member.send({ kind: "join" });
  const failed = member.heartbeatAnswered(ErrorCode.GROUP_ID_NOT_FOUND).at(-1);
  assert.ok(failed?.kind === "failed");
  assert.equal(failed.error.code, "GROUP_ID_NOT_FOUND");
  assert.match(failed.error.message, /the broker's own words/);
});

test("a commit with a stale epoch requests the newest one", () => {
  const member = new MemberUnderTest().joined(0);
  const refused = {
    kind: "commitRefused",
    epoch: 1,
    errorCode: ErrorCode.STALE_MEMBER_EPOCH,
  } as const;
  assert.deepEqual(kinds(member.send(refused)), ["sendAllFields", "heartbeatNow"]);
  assert.deepEqual(member.send({ ...refused, epoch: 0 }), []);
});

test("a member leaves with epoch -1, a static one with -2", () => {
  for (const [instanceId, epoch] of [
    [null, -1],
    ["i", -2],
  ] as const) {
    const member = new MemberUnderTest({ instanceId }).joined(0);
    assert.deepEqual(kinds(member.send({ kind: "leave" })), ["revoke (closing)"]);
    const leave = member.listenerDone().at(-1);
    assert.ok(leave?.kind === "sendLeave");
    assert.equal(leave.epoch, epoch);
    assert.deepEqual(kinds(member.send({ kind: "leaveDone", ticket: leave.ticket })), ["closed"]);
  }
});

test("a member that exceeds maxPollInterval leaves, and joins with the next poll", () => {
  const member = new MemberUnderTest().joined(0);
  const effects = member.send({ kind: "pollExpired" });
  assert.deepEqual(kinds(effects), ["postLeave", "stopHeartbeats", "revoke (lost)"]);
  assert.deepEqual(kinds(member.listenerDone()), ["stalled"]);
  assert.deepEqual(kinds(member.send({ kind: "polled" })), ["sendAllFields", "startHeartbeats"]);
});

const anyStep = fc.record({
  what: fc.constantFrom(
    "join",
    "subscribed",
    "polled",
    "pollExpired",
    "heartbeatAnswered",
    "heartbeatAnswered",
    "listenerDone",
    "listenerDone",
    "targetChanged",
    "commitRefused",
    "heartbeatFailed",
    "sessionExpired",
    "late",
    "time",
  ),
  errorCode: fc.constantFrom(
    ErrorCode.NONE,
    ErrorCode.NONE,
    ErrorCode.UNKNOWN_MEMBER_ID,
    ErrorCode.FENCED_MEMBER_EPOCH,
    ErrorCode.NOT_COORDINATOR,
    ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
    ErrorCode.UNRELEASED_INSTANCE_ID,
    ErrorCode.FENCED_INSTANCE_ID,
    ErrorCode.STALE_MEMBER_EPOCH,
    ErrorCode.GROUP_ID_NOT_FOUND,
  ),
  numbers: fc.subarray([0, 1, 2, 3]),
  epoch: fc.integer({ min: 1, max: 3 }),
});
type Step = typeof anyStep extends fc.Arbitrary<infer S> ? S : never;

/** Tracks what is under way, and checks rules that always hold. */
class Watcher {
  readonly owned = new Set<number>();
  calling: { readonly ticket: number; readonly given: readonly number[] } | undefined;
  leaving: number | undefined;
  isBeating = false;
  isClosed = false;

  see(effects: readonly EpochEffect[]): void {
    for (const effect of effects) {
      assert.ok(!this.isClosed, `nothing is done after the end: ${effect.kind}`);
      switch (effect.kind) {
        case "startHeartbeats":
          assert.equal(this.calling, undefined, "no listener is at work while the member joins");
          assert.equal(this.owned.size, 0, "a member that joins owns nothing");
          this.isBeating = true;
          break;
        case "stopHeartbeats":
          this.isBeating = false;
          break;
        case "revoke":
          assert.equal(this.calling, undefined, "listeners are called one at a time");
          for (const { partition } of effect.partitions) assert.ok(this.owned.has(partition));
          this.calling = {
            ticket: effect.ticket,
            given: effect.partitions.map(({ partition }) => partition),
          };
          break;
        case "assign":
          assert.equal(this.calling, undefined, "listeners are called one at a time");
          for (const { partition } of effect.partitions) {
            assert.ok(!this.owned.has(partition));
            this.owned.add(partition);
          }
          this.calling = { ticket: effect.ticket, given: [] };
          break;
        case "abortRevocation":
          assert.ok(this.calling !== undefined);
          break;
        case "sendLeave":
          assert.equal(this.owned.size, 0, "a member that leaves owns nothing");
          this.leaving = effect.ticket;
          break;
        case "failed":
        case "stalled":
          assert.equal(this.owned.size, 0);
          assert.ok(!this.isBeating);
          break;
        case "closed":
          assert.equal(this.owned.size, 0);
          this.isClosed = true;
          break;
        default:
      }
    }
  }

  listenerDone(): { readonly ticket: number; readonly given: readonly number[] } | undefined {
    const { calling } = this;
    for (const partition of calling?.given ?? []) this.owned.delete(partition);
    this.calling = undefined;
    return calling;
  }
}

/** The event of a step, if it is possible now. */
function eventOf(step: Step, member: MemberUnderTest, watcher: Watcher): EpochEvent | undefined {
  const { what, errorCode, epoch, numbers } = step;
  switch (what) {
    case "join":
    case "polled":
    case "pollExpired":
    case "sessionExpired":
      return { kind: what };
    case "subscribed":
      return { kind: what, subscription: { kind: "topics", topics: ["u"] } };
    case "heartbeatAnswered": {
      if (!watcher.isBeating) return undefined;
      const sentEpoch = member.state.data.epoch;
      const sentAtMs = member.nowMs;
      return { kind: what, sentEpoch, sentAtMs, errorCode, errorMessage: null, epoch };
    }
    case "targetChanged":
      return { kind: what, target: partitions(...numbers) };
    case "commitRefused":
      return { kind: what, epoch: member.state.data.epoch, errorCode };
    case "heartbeatFailed":
      return watcher.isBeating ? { kind: what, error: clientError("CLOSED", "no") } : undefined;
    case "late":
      return { kind: "listenerDone", ticket: member.state.data.ticket - 1, error: null };
    case "listenerDone": {
      const calling = watcher.listenerDone();
      if (calling === undefined) return undefined;
      const fails = calling.given.length === 0 && numbers.length === 4;
      const error = fails ? clientError("CLOSED", "no") : null;
      return { kind: what, ticket: calling.ticket, error };
    }
    case "time":
      member.nowMs += 3_000;
      return undefined;
  }
}

for (const instanceId of [null, "i"]) {
  test(`${instanceId === null ? "" : "static: "}after random events calls and ownership are in order, and leaving ends`, async () => {
    await fc.assert(
      fc.property(fc.array(anyStep, { maxLength: 60 }), fc.array(anyStep), (steps, ends) => {
        const member = new MemberUnderTest({ instanceId });
        const watcher = new Watcher();
        const take = (event: EpochEvent | undefined): void => {
          if (event === undefined) return;
          watcher.see(member.send(event));
          const owned = member.state.data.owned.map(({ partition }) => partition);
          assert.deepEqual(new Set(owned), watcher.owned);
          if (member.state.kind === "stable") assert.ok(member.state.data.epoch > 0);
        };
        take({ kind: "join" });
        for (const step of steps) take(eventOf(step, member, watcher));
        take({ kind: "leave" });
        for (const step of ends) take(eventOf(step, member, watcher));
        for (let i = 0; i < 4 && !watcher.isClosed; i++) {
          const calling = watcher.listenerDone();
          if (calling !== undefined) {
            take({ kind: "listenerDone", ticket: calling.ticket, error: null });
          } else if (watcher.leaving !== undefined) {
            take({ kind: "leaveDone", ticket: watcher.leaving });
          }
        }
        assert.ok(watcher.isClosed, `it is ${member.state.kind}`);
      }),
      { numRuns: 500 },
    );
  });
}
