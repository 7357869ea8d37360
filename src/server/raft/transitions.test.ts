import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { AssertionError } from "../../common/core/assert.ts";
import type { RaftRequest, RaftResponse } from "./messages.ts";
import {
  beginRequest,
  dynamicVoters,
  election,
  endRequest,
  fetchRequest,
  fetchResponse,
  key,
  ledBy,
  nodes,
  NOW,
  onNewDisk,
  startNode,
  voteRequest,
  voteResponse,
  voterSet,
  withoutDirectory,
  type NodeName,
} from "./node.fixture.ts";
import { electionStateOf, type ElectionState } from "./quorum-state.ts";
import type { Raft } from "./raft.ts";
import type { RaftState } from "./states.ts";
import { brokenRule, type StateKind } from "./transitions.ts";

const KINDS = ["unattached", "prospective", "candidate", "leader", "follower", "resigned"] as const;
const NOT_ALLOWED = "the transition is not allowed";

function ruleOf(from: StateKind, next: RaftState, before = election(), isVoter = true) {
  return brokenRule({ kind: from, election: before, self: key(1), isVoter }, next);
}

// "=" is allowed in the same epoch, ">" in a later one.
const allowed: Record<StateKind, string> = {
  // To: unattached, prospective, candidate, leader, follower, resigned.
  starting: "=> - => - = =",
  unattached: "=> = - - => -",
  prospective: "=> - > - => -",
  candidate: "> = - = => -",
  leader: "> - - - > =",
  follower: "> = > - => -",
  resigned: "> - - - > -",
};

for (const from of ["starting", ...KINDS] as const) {
  for (const [column, to] of KINDS.entries()) {
    const cell = allowed[from].split(" ")[column]!;
    const [same, later] = [cell.includes("="), cell.includes(">")];
    const word = (isAllowed: boolean): string => (isAllowed ? "allowed" : "refused");
    test(`${from} to ${to} is ${word(same)} in the same epoch, ${word(later)} in a later one`, () => {
      const inEpoch = (epoch: number) => ruleOf(from, { ...nodes[to]().state, epoch });
      assert.equal(inEpoch(4), "the epoch goes back");
      assert.equal(inEpoch(5), same ? undefined : NOT_ALLOWED);
      assert.equal(inEpoch(6), later ? undefined : NOT_ALLOWED);
    });
  }
}

for (const [from, to, isAllowed] of [
  ["unattached", "prospective", false],
  ["starting", "candidate", false],
  ["candidate", "leader", false],
  ["leader", "resigned", true],
  ["unattached", "follower", true],
  ["unattached", "unattached", true],
] as const) {
  test(`a node that is no voter ${isAllowed ? "may" : "may not"} become ${to}`, () => {
    const rule = ruleOf(from, nodes[to]().state, election(), false);
    assert.equal(rule, isAllowed ? undefined : "only a voter stands for election");
  });
}

const promises: [string, Partial<ElectionState>, Partial<ElectionState>, boolean][] = [
  ["keep its vote", { voted: key(2) }, { voted: key(2) }, true],
  ["learn the directory of its vote", { voted: withoutDirectory(2) }, { voted: key(2) }, true],
  ["forget its vote", { voted: key(2) }, {}, false],
  ["vote for another node", { voted: key(2) }, { voted: key(3) }, false],
  ["vote for another directory", { voted: key(2) }, { voted: onNewDisk(2) }, false],
  ["keep the leader", { leaderId: 2 }, { leaderId: 2 }, true],
  ["forget the leader", { leaderId: 2 }, {}, false],
  ["change the leader", { leaderId: 2 }, { leaderId: 3 }, false],
  ["forget both for a later epoch", { leaderId: 2, voted: key(2) }, { epoch: 6 }, true],
];
for (const [what, before, after, isAllowed] of promises) {
  test(`a node ${isAllowed ? "may" : "may not"} ${what}`, () => {
    const next = { kind: "unattached", ...election(after), electionDeadlineMs: 0 } as const;
    const forgotten = "the vote or the leader of the epoch is forgotten";
    assert.equal(ruleOf("unattached", next, election(before)), isAllowed ? undefined : forgotten);
  });
}

test("a refused transition is an assertion that names it, and the state stays", () => {
  const raft = nodes.prospective();
  // The driver never does this: only a leader and a follower change their voters.
  raft.voters.add({ offset: 19, voters: voterSet(2), kraftVersion: undefined });
  assert.throws(() => raft.answered(2, voteRequest({ preVote: true }), voteResponse(), NOW), {
    name: "AssertionError",
    message: /^a state transition must follow the rules of the quorum/,
    details: {
      rule: "only a voter stands for election",
      from: "prospective",
      to: "candidate",
      epoch: 6,
      reason: "a majority has granted a pre-vote",
    },
  });
  assert.equal(raft.state.kind, "prospective");
});

// ---- no event reaches a refused transition

type Event = (raft: Raft, nowMs: number) => void;

/** Every message about the epoch before the node's, its own and the next, from and about each of these nodes. */
const messages: Event[] = [-1, 0, 1].flatMap((ahead) =>
  [-1, 1, 2, 3, 9].flatMap((id): Event[] => {
    const asks = (request: RaftRequest): Event => {
      return (raft, nowMs) => void raft.receive({ ...request, epoch: raft.epoch + ahead }, nowMs);
    };
    const answers = (request: RaftRequest, answer: RaftResponse): Event => {
      return (raft, nowMs) => {
        const view = ledBy(id < 0 ? undefined : id, raft.epoch + ahead);
        for (const from of [2, 3]) {
          raft.answered(from, { ...request, epoch: raft.epoch }, { ...answer, ...view }, nowMs);
        }
      };
    };
    return [
      asks(beginRequest({ leaderId: id })),
      asks(beginRequest({ leaderId: id, leaderEndpoints: [] })),
      asks(endRequest({ leaderId: id })),
      asks(fetchRequest({ replica: key(id) })),
      answers(fetchRequest(), fetchResponse()),
      ...[true, false].flatMap((preVote) => [
        asks(voteRequest({ preVote, candidate: key(id) })),
        answers(voteRequest({ preVote }), voteResponse()),
        answers(voteRequest({ preVote }), voteResponse({ granted: false })),
        answers(voteRequest({ preVote }), voteResponse({ error: "UNSUPPORTED_VERSION" })),
      ]),
    ];
  }),
);

const ownEvents: Event[] = [
  (raft, nowMs) => raft.tick(nowMs),
  (raft, nowMs) => raft.resign(nowMs, "it stops"),
  (raft, nowMs) => raft.leaderEnded(raft.epoch, nowMs),
  ...[[1], [2], [1, 2], [2, 3], [1, 2, 3]].map((ids): Event => (raft, nowMs) => {
    if (raft.state.kind !== "leader" && raft.state.kind !== "follower") return;
    raft.voters.add({ offset: 19, voters: voterSet(...ids), kraftVersion: undefined });
    raft.votersChanged(nowMs);
  }),
];

/** A message that names a second leader of an epoch ends the process, as in Apache Kafka. Nothing else may. */
function happen(event: Event, raft: Raft, nowMs: number): void {
  try {
    event(raft, nowMs);
  } catch (thrown) {
    const isSecondLeader =
      thrown instanceof AssertionError &&
      thrown.message.startsWith("an epoch must have only one leader");
    if (!isSecondLeader) throw thrown;
  }
}

function restart(raft: Raft, nowMs: number): Raft {
  const voters = dynamicVoters(...raft.voters.voters.ids);
  return startNode({ election: electionStateOf(raft.state, raft.self), voters }, nowMs);
}

const names = Object.keys(nodes) as NodeName[];

for (const name of names) {
  test(`no event, and no restart or timeout after it, is refused by a node that is ${name}`, () => {
    for (const event of [...messages, ...ownEvents]) {
      const raft = nodes[name]();
      happen(event, raft, NOW);
      for (const node of [restart(raft, NOW), raft]) {
        node.tick(NOW + 10_000);
        node.tick(NOW + 20_000);
        assert.ok(node.epoch >= 5);
      }
    }
  });
}

test("no sequence of messages, timeouts, changes of the voters and restarts is refused", async () => {
  const step = fc.oneof(
    { weight: 6, arbitrary: fc.nat(messages.length - 1).map((index) => messages[index]!) },
    { weight: 3, arbitrary: fc.constantFrom(...ownEvents) },
    { weight: 2, arbitrary: fc.constant(ownEvents[0]!) },
    { weight: 1, arbitrary: fc.constant("restart" as const) },
  );
  const steps = fc.array(step, { minLength: 30, maxLength: 60 });
  await fc.assert(
    fc.property(fc.constantFrom(...names), steps, (name, events) => {
      let raft = nodes[name]();
      for (const [index, event] of events.entries()) {
        const { epoch } = raft;
        const nowMs = NOW + index * 1500;
        if (event === "restart") raft = restart(raft, nowMs);
        else happen(event, raft, nowMs);
        assert.ok(raft.epoch >= epoch);
      }
    }),
    { numRuns: 200 },
  );
});
