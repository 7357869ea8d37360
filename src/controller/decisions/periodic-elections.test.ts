import assert from "node:assert/strict";
import { test } from "node:test";
import { describeRecord, stateWith, type Cluster } from "../cluster-state.fixture.ts";
import { directoryOf } from "../machine.fixture.ts";
import { decidePreferredElections, decideUncleanElections } from "./periodic-elections.ts";

const fenced = { fenced: true };
const allowed = { "unclean.leader.election.enable": "true" };
/** Broker 1 was the last one in sync. */
const leaderless = { leader: -1, isr: [1] };

// prettier-ignore
const preferred: readonly [string, Cluster, readonly string[]][] = [
  ["elects the preferred replicas of all topics", { orders: [{}, { leader: 2 }], other: [{ leader: 3 }] }, ["orders-1 leader=1", "other-0 leader=1"]],
  ["does not elect a replica out of sync, or another in its place", { orders: [{ leader: 3, isr: [2] }] }, []],
  ["does not elect a fenced broker, or another in its place", { brokers: { 1: fenced, 3: fenced }, orders: [{ leader: 3 }] }, []],
  ["does not elect a replica without its directory", { brokers: { 1: { logDirs: [directoryOf(7)] } }, orders: [{ leader: 2 }] }, []],
  ["leaves a partition without a leader alone", { orders: [leaderless] }, []],
];
// prettier-ignore
const unclean: readonly [string, Cluster, readonly string[]][] = [
  ["are held only where the topic allows them", { brokers: { 1: fenced }, configs: allowed, orders: [leaderless], other: [leaderless] }, ["orders-0 isr=[2] leader=2 recovering=1"]],
  ["leave a partition with a leader alone", { configs: allowed, orders: [{ leader: 2 }] }, []],
  ["write nothing if no replica can lead", { brokers: { 1: fenced, 2: fenced, 3: fenced }, configs: allowed, orders: [leaderless] }, []],
];
for (const [subject, decide, rows] of [
  ["the periodic balance", decidePreferredElections, preferred],
  ["periodic unclean elections", decideUncleanElections, unclean],
] as const) {
  for (const [behaviour, cluster, expected] of rows) {
    test(`${subject} ${behaviour}`, () => {
      const { records, reply } = decide(stateWith(cluster));
      assert.deepEqual([records.map(describeRecord), reply], [expected, false]);
    });
  }
}

for (const [count, elected, hasMore] of [
  [999, 999, false],
  [1001, 1000, true],
] as const) {
  test(`of ${count} partitions one run elects ${elected}, and says whether there may be more`, () => {
    const state = stateWith({ orders: Array(count).fill({ leader: 2 }) });
    const { records, reply } = decidePreferredElections(state);
    assert.deepEqual([records.length, reply], [elected, hasMore]);
  });
}
