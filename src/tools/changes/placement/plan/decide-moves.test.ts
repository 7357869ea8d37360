import assert from "node:assert/strict";
import { test } from "node:test";
import { SimRandom } from "../../../../common/platform/simulated/random.ts";
import { applied, broker, clusterOf, logDir, UNIT, partitionOn } from "./clusters.fixture.ts";
import { decideMoves } from "./decide-moves.ts";
import {
  isReached,
  checkAnyGoal,
  checkHiddenBalance,
  checkLargeBalance,
  checkSmallBalance,
} from "./plan-checks.fixture.ts";
import type { MoveGoal, ObservedBroker, ObservedCluster, ObservedPartition } from "./plan-types.ts";

const BALANCE: MoveGoal = { kind: "balance" };
const remove = (...brokers: number[]): MoveGoal => ({ kind: "remove", brokers });
const resize = (replicas: number): MoveGoal => ({ kind: "resize", topics: ["t"], replicas });
const replace = (id: number, by: number): MoveGoal => ({ kind: "replace", broker: id, by });
const dead = (id: number): ObservedBroker => broker(id, { isFenced: true, logDirs: null });
const silent = (id: number): ObservedBroker => broker(id, { logDirs: null });
const cordoned = (id: number): ObservedBroker =>
  broker(id, { logDirs: [logDir("/0", { isCordoned: true })] });
const inRacks = (...racks: string[]): ObservedBroker[] =>
  racks.map((rack, index) => broker(index + 1, { rack }));
const times = <T>(length: number, value: T): T[] => Array.from({ length }, () => value);

function withFree(id: number, ...units: number[]): ObservedBroker {
  const logDirs = units.map((free, index) =>
    logDir(`/${index}`, { totalBytes: 10 * UNIT, usableBytes: free * UNIT }),
  );
  return broker(id, { logDirs });
}

/** `1 2? +3 -4` is a partition of one unit whose replica 2 is not in sync, and that moves from 4 to 3. */
function partitionOf(text: string): ObservedPartition {
  const ids = (pattern: RegExp): number[] =>
    text
      .split(" ")
      .filter((word) => pattern.test(word))
      .map((word) => Math.abs(Number.parseInt(word)));
  return partitionOn(ids(/./), UNIT, {
    adding: ids(/^\+/),
    removing: ids(/^-/),
    isr: ids(/^-?\d$/),
    minInsyncReplicas: 2,
  });
}

function summaryOf(cluster: ObservedCluster, goal: MoveGoal): string {
  const { refusal, moves, waits, risks, elections } = decideMoves(cluster, goal);
  return (
    refusal?.code ??
    [
      ...moves.map(({ replicas }) => replicas.join(" ")),
      ...waits.map(({ message }) => message),
      ...elections.map(() => "election"),
      ...new Set(risks.map(({ kind }) => kind)),
    ].join(", ")
  );
}

// prettier-ignore
const cases: [string, (number | ObservedBroker)[], string[], MoveGoal, string][] = [
  ["a moving partition counts by its target", [1, 2, 3], ["1 +2 -3"], remove(3), "t-0 is being copied to broker 2"],
  ["a goal ignores the moves of other partitions", [1, 2, 3], ["+2 -1"], remove(3), ""],
  ["a move to a leaving broker returns to its source", [1, 2, 3], ["+3 -2"], remove(3), "2"],
  ["a move to a dead broker is redirected", [1, dead(2), 3], ["+2 -3"], remove(3), "1"],
  ["a move that cannot be redirected names the dead broker", [dead(2), 3], ["+2 -3"], remove(3), "t-0 waits for broker 2 to return to service"],
  ["a move without a leader names the source", [2, dead(3)], ["+2 -3?"], remove(3), "t-0 has no leader; its records are on broker 3"],
  ["a partition without a leader is not moved", [1, dead(3)], ["3?"], remove(3), "LEADER_NOT_AVAILABLE"],
  ["a removal never lowers the replication factor", [1, 2], ["1 2"], remove(2), "INVALID_REPLICATION_FACTOR"],
  ["an unknown broker is refused", [1], ["1"], remove(7), "BROKER_ID_NOT_REGISTERED"],
  ["replicas leave an unregistered broker", [1, 2], ["1 7?"], remove(7), "1 2"],
  ["a new target names no cordoned broker", [1, cordoned(2), 3, 4], ["1 2"], remove(1), "3 4"],
  ["a cordoned broker cannot be added", [1, cordoned(2)], ["1"], { kind: "add", brokers: [2] }, "INVALID_REPLICA_ASSIGNMENT"],
  ["a new replica goes to another rack", inRacks("a", "a", "b", "b"), ["1 3", "4"], remove(3), "1 4"],
  ["the loss of a rack is a risk", inRacks("a", "a", "b"), ["1 3"], remove(3), "1 2, fewer-racks"],
  ["a full broker gets no replica", [1, withFree(2, 0.5), 3], ["1", "3"], remove(1), "3"],
  ["a necessary move may use the reserve", [1, withFree(2, 1.5)], ["1"], remove(1), "2, low-space"],
  ["balancing leaves the reserve free", [1, withFree(2, 2.5)], ["1", "1"], BALANCE, "uneven"],
  ["running copies count as used space", [1, withFree(2, 1.5)], ["+2 -1", "1"], remove(1), "INVALID_REPLICA_ASSIGNMENT"],
  ["each replica must fit in one directory", [1, withFree(2, 1.6, 1.6)], ["1", "1", "1"], remove(1), "INVALID_REPLICA_ASSIGNMENT"],
  ["dead replicas are dropped first", [1, 2, dead(3)], ["3? 1 2", "2 3? 1"], resize(2), "1 2, 2 1, no-spare-replica"],
  ["lagging replicas are dropped next", [1, 2, 3], ["1? 2 3"], resize(2), "2 3, no-spare-replica"],
  ["fewer replicas stay in different racks", inRacks("a", "a", "b"), ["1 2 3"], resize(2), "1 3, no-spare-replica"],
  ["a lower factor that waits for a dead broker is corrected", [1, 2, dead(3)], ["3? 1 -2"], resize(2), "2 1"],
  ["a lower factor names the lagging replica", [1, 2, 3], ["1 2? -3?"], resize(2), "t-0 waits for broker 2 to catch up"],
  ["too few replicas are a risk", [1, 2], ["2 1"], resize(1), "2, below-min-insync, single-replica"],
  ["a replacement takes the replicas that it lacks", [1, 2, dead(3), 4], ["1 3?", "4 3?"], replace(3, 4), "1 4, 4 2"],
  ["a successor leads what the old broker has led", [1, 3, 4], ["3 1", "3 1"], replace(3, 4), "4 1, 4 1"],
  ["a broker that replaces itself has to catch up", [1, 2], ["1 2?"], replace(2, 2), "t-0 waits for broker 2 to catch up"],
  ["balancing names a broker that it leaves out", [1, 2, dead(3)], ["1", "2"], BALANCE, "broker-left-out"],
  ["leaders are evened out without copies", [1, 2], ["1 2?", "1 2"], BALANCE, "2 1"],
];
for (const [behaviour, brokers, partitions, goal, expected] of cases) {
  test(behaviour, () => {
    assert.equal(summaryOf(clusterOf(brokers, partitions.map(partitionOf)), goal), expected);
  });
}

test("a preferred leader that is in sync is elected", () => {
  assert.equal(
    summaryOf(clusterOf([1, 2], [partitionOn([1, 2], UNIT, { leader: 2 })]), BALANCE),
    "election",
  );
});

test("a new broker gets its share of bytes and of replicas", () => {
  const partitions = [0, 3 * UNIT].flatMap((bytes) =>
    [1, 2].flatMap((id) => times(3, partitionOn([id], bytes))),
  );
  const plan = decideMoves(clusterOf([1, 2, 3], partitions), { kind: "add", brokers: [3] });
  assert.deepEqual(
    plan.loads.map(({ after }) => after),
    times(3, { bytes: 6 * UNIT, replicas: 4, leaders: 4 }),
  );
  assert.equal(plan.moves.length, 4);
});

test("a new broker does not exceed its share to relieve another", () => {
  const partitions = [...times(8, 1), 3, 3, 4, 4].map((id) => partitionOn([id], 0));
  assert.equal(
    summaryOf(clusterOf([1, 2, 3, 4], partitions), { kind: "add", brokers: [2] }),
    "2, 2, 2",
  );
});

test("a refusal names the broker whose return would help", () => {
  for (const [third, partition] of [
    [dead(3), "1 2"],
    [cordoned(3), "1 2"],
    [dead(3), "2? 3?"],
  ] as const) {
    const { refusal } = decideMoves(clusterOf([1, 2, third], [partitionOf(partition)]), remove(2));
    assert.match(refusal?.message ?? "", /broker 3/);
    assert.doesNotMatch(refusal?.remedy ?? "", /Lower/);
  }
});

test("without any sizes replicas are counted, and with only some the plan waits", () => {
  const partitions = times(2, partitionOn([1], UNIT, { logs: [] }));
  const blind = clusterOf([silent(1), silent(2)], partitions);
  assert.equal(summaryOf(blind, BALANCE), "2, unknown-sizes");
  const { moves, loads } = decideMoves(blind, BALANCE);
  assert.deepEqual([moves[0]?.copyBytes, loads[0]?.after.bytes], [null, null]);
  assert.match(
    summaryOf(clusterOf([silent(1), 2], partitions), BALANCE),
    /^t-\d+ waits for broker 1 to report its size/,
  );
});

test("logs move only to directories that are online and not cordoned", () => {
  const logDirs = [
    logDir("/0"),
    logDir("/1", { isCordoned: true }),
    logDir("/2", { isOffline: true }),
    logDir("/3"),
  ];
  const cluster = clusterOf([broker(1, { logDirs })], times(4, partitionOn([1])));
  const plan = decideMoves(cluster, BALANCE);
  assert.deepEqual(
    plan.logDirMoves.map(({ to }) => to),
    ["/3", "/3"],
  );
  assert.match(
    summaryOf(
      applied(cluster, plan, () => false),
      BALANCE,
    ),
    /^(?:t-\d+ is being copied to another log directory of broker 1(?:, |$)){2}$/,
  );
});

test("a full disk does not even get empty replicas", () => {
  const partitions = times(4, partitionOn([1], 0));
  assert.equal(
    summaryOf(clusterOf([1, withFree(2, 0.4)], partitions), remove(1)),
    "INVALID_REPLICA_ASSIGNMENT",
  );
  assert.equal(summaryOf(clusterOf([1, withFree(2, 0.4)], partitions), BALANCE), "uneven");
  assert.deepEqual(
    decideMoves(clusterOf([withFree(1, 9, 0.4)], partitions), BALANCE).logDirMoves,
    [],
  );
});

test("only balancing empties a cordoned directory, and it names the replicas that stay", () => {
  for (const [free, second, moved, risks] of [
    [9, "1 2", 2, ""],
    [3.5, "1 2", 1, "stays-cordoned"],
    [9, "2 1?", 1, "stays-cordoned"],
  ] as const) {
    const logDirs = [
      logDir("/0", { isCordoned: true }),
      logDir("/1", { totalBytes: 10 * UNIT, usableBytes: free * UNIT }),
    ];
    const { logs } = partitionOn([1, 2]);
    const cluster = clusterOf(
      [broker(1, { logDirs }), 2],
      [partitionOn([1, 2]), { ...partitionOf(second), logs }],
    );
    const plan = decideMoves(cluster, BALANCE);
    assert.deepEqual(
      plan.logDirMoves.map(({ from, to }) => [from, to]),
      times(moved, ["/0", "/1"]),
    );
    assert.equal(plan.risks.map(({ kind }) => kind).join(), risks);
    assert.deepEqual(decideMoves(cluster, resize(2)).logDirMoves, []);
  }
});

test("a disk that is too small for its share gives up replicas once, even if their space is not free yet", () => {
  const full = logDir("/0", { totalBytes: 10 * UNIT, usableBytes: 0 });
  const inSecond = partitionOn([1], UNIT, {
    logs: [{ brokerId: 1, logDir: "/1", sizeBytes: UNIT, isFuture: false }],
  });
  for (const [brokers, other] of [
    [[broker(1, { logDirs: [full] }), 2], partitionOn([2])],
    [[broker(1, { logDirs: [full, logDir("/1")] })], inSecond],
  ] as const) {
    const cluster = clusterOf(brokers, [...times(10, partitionOn([1])), ...times(10, other)]);
    const plan = decideMoves(cluster, BALANCE);
    assert.equal(plan.moves.length + plan.logDirMoves.length, 2);
    assert.ok(isReached(decideMoves(applied(cluster, plan), BALANCE)));
  }
  assert.equal(
    summaryOf(clusterOf([withFree(1, 1)], times(9, partitionOn([1]))), BALANCE),
    "low-space",
  );
  const compressed = clusterOf([withFree(1, 5)], times(12, partitionOn([1])));
  assert.equal(summaryOf(compressed, BALANCE), "");
});

for (const [behaviour, check, seeds] of [
  ["each goal is planned safely and only once", checkAnyGoal, 60],
  ["a small cluster becomes even if any placement is even", checkSmallBalance, 40],
  ["a scrambled even cluster becomes even again", checkHiddenBalance, 20],
  [
    "a large cluster becomes even with few bytes, and stays so while it grows",
    checkLargeBalance,
    3,
  ],
] as const) {
  test(behaviour, () => {
    for (let seed = 0; seed < seeds; seed++)
      assert.doesNotThrow(() => check(new SimRandom(seed)), `seed ${seed}`);
  });
}

test("a tiny volume takes no replica with less free space than its broker needs", () => {
  for (const [usableBytes, isRefused] of [
    [2 * 2 ** 20, true],
    [2 * 2 ** 20 + 1000, false],
  ] as const) {
    const target = broker(2, { logDirs: [logDir("/0", { totalBytes: 4 * 2 ** 20, usableBytes })] });
    const plan = decideMoves(clusterOf([1, target], [partitionOn([1], 1000)]), remove(1));
    assert.equal(plan.refusal !== undefined, isRefused);
  }
});
