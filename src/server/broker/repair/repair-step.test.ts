import assert from "node:assert/strict";
import { test } from "node:test";
import type { Loss } from "./loss.ts";
import { nextStep, serviceAt, type Peer, type RepairFacts } from "./repair-step.ts";

const middle: Loss = {
  keptTo: 10,
  fromOffset: 12,
  toOffset: 14,
  offsetCount: 2,
  soundTo: 40,
  neededTo: 40,
  isEndLost: false,
};
const end: Loss = { ...middle, toOffset: 40, soundTo: 12, neededTo: 30, isEndLost: true };
const peers = (peer: Partial<Peer>): Peer[] => [
  { id: 2, isActive: true, isOnline: true, standing: "behind", ...peer },
];
const offer = (endOffset: number) => ({ supply: { kind: "offered", endOffset } }) as const;

/** Broker 1 follows broker 2, and nothing keeps it from its repair. */
const ready: RepairFacts = {
  nodeId: 1,
  leader: 2,
  isLeaderRecovering: false,
  hasDirectories: true,
  isOut: true,
  isLastResort: false,
  peers: peers({ standing: "in-sync" }),
  loss: middle,
  refetchTo: undefined,
  endOffset: 40,
  hasSpace: true,
  isBackingOff: false,
  ...offer(40),
};
const half = { loss: undefined, refetchTo: 40, endOffset: 20 };
const leads = (peer: Partial<Peer>) => ({ leader: 1, isOut: false, peers: peers(peer) });
const unled = (peer: Partial<Peer>) => ({ leader: -1, isLastResort: true, peers: peers(peer) });

// prettier-ignore
const rows: readonly [string, Partial<RepairFacts>, string][] = [
  ["sets its segments aside when all is ready", {}, "set-aside"],
  ["keeps them while it can be elected", { isOut: false }, "withdraw"],
  ["keeps them until its leader has answered", { supply: undefined }, "ask-leader"],
  ["keeps them if its leader is damaged too", { supply: { kind: "refused" } }, "ask-leader"],
  ["keeps them without a leader", { leader: -1 }, "await-leader"],
  ["stays out without space", { hasSpace: false }, "await-space"],
  ["stays out after repeated damage", { isBackingOff: true }, "back-off"],
  ["fetches until it has the end of its leader", half, "fetch"],
  ["fetches beyond its former end", { ...half, endOffset: 40, ...offer(50) }, "fetch"],
  ["does not finish before its leader has answered", { ...half, endOffset: 40, supply: undefined }, "fetch"],
  ["finishes below its former end if its leader ends there", { ...half, ...offer(20) }, "finish"],
  ["hands over to an in-sync replica", leads({ standing: "in-sync" }), "withdraw"],
  ["does not hand over to a fenced one", leads({ standing: "in-sync", isActive: false }), "lead-alone electable serves"],
  ["does not hand over to a damaged one", leads({ standing: "in-sync", isOnline: false }), "lead-alone electable serves"],
  ["lets an eligible follower copy its sound end first", leads({ standing: "eligible" }), "await-followers electable serves"],
  ["hands over to an eligible follower that cannot copy it", leads({ standing: "eligible", stuckAt: 13 }), "withdraw"],
  ["does not hand over to a follower that lacks sound records", leads({ stuckAt: 13 }), "lead-alone electable serves"],
  ["hands over to a follower with all sound and committed records", { ...leads({ stuckAt: 30 }), loss: end }, "withdraw"],
  ["does not try that without directories, because it would be elected again", { ...leads({ stuckAt: 30 }), loss: end, hasDirectories: false }, "lead-alone electable"],
  ["serves no client without its end while another replica may know it", { ...leads({ isActive: false }), loss: end }, "lead-alone electable"],
  ["serves without its end if no replica has more", { ...leads({ stuckAt: 12 }), loss: end }, "lead-alone electable serves"],
  ["serves only followers after an unclean election", { ...leads({}), isLeaderRecovering: true }, "await-followers electable"],
  ["serves as the only replica", { leader: 1, peers: [], loss: end }, "lead-alone electable serves"],
  ["can be elected as the only replica", { leader: -1, peers: [] }, "offer-to-lead electable"],
  ["hands over if it is elected half repaired", { ...leads({ standing: "in-sync" }), ...half }, "withdraw"],
  ["counts the rest as lost if it has to lead half repaired", { ...leads({}), ...half }, "abandon-refetch electable"],
  ["does so too if it is damaged again", { ...leads({}), ...half, loss: middle }, "abandon-refetch electable"],
  ["finishes as the leader at its former end", { ...leads({}), ...half, endOffset: 40 }, "finish electable"],
  ["offers to lead if all replicas have withdrawn", unled({ isOnline: false }), "offer-to-lead electable"],
  ["leaves that to the last leader", { ...unled({ isOnline: false }), isLastResort: false }, "await-leader"],
  ["does not offer it beside a sound replica", unled({}), "await-leader"],
  ["does not offer it while a replica is down", unled({ isOnline: false, isActive: false }), "await-leader"],
];
const SERVICES = { serving: " electable serves", withdrawn: " electable", unelectable: "" };
for (const [behaviour, change, expected] of rows) {
  test(`a damaged replica ${behaviour}`, () => {
    const facts = { ...ready, ...change };
    const step = nextStep(facts);
    assert.equal(`${step}${SERVICES[serviceAt(step, facts)]}`, expected);
  });
}
