/** Generates clusters and judges their plans, without the planner's own measures. */
import assert from "node:assert/strict";
import type { SimRandom } from "../../../../common/platform/simulated/random.ts";
import {
  applied,
  bytesOf,
  copiedPerSurplus,
  deviationOf,
  grown,
  meanOf,
  randomCluster,
  SIZES,
} from "./clusters.fixture.ts";
import { decideMoves } from "./decide-moves.ts";
import type { MoveGoal, MovePlan, ObservedCluster } from "./plan-types.ts";

const BALANCE: MoveGoal = { kind: "balance" };

export function checkAnyGoal(random: SimRandom): void {
  const brokers = random.between(3, 7);
  const cluster = withFaults(
    random,
    randomCluster(random, {
      brokers,
      empty: random.below(2),
      racks: random.between(1, 3),
      logDirs: random.between(1, 2),
      partitions: random.between(1, 40),
      factors: random.pick([[2], [3], [1, 2, 3]]),
      size: random.pick(Object.values(SIZES)),
    }),
  );
  const goal = random.pick<MoveGoal>([
    BALANCE,
    { kind: "add", brokers: [brokers] },
    { kind: "remove", brokers: [1] },
    { kind: "replace", broker: 1, by: brokers },
    { kind: "move", topics: ["t"], to: [2, 3, brokers] },
    { kind: "resize", topics: ["t"], replicas: random.between(1, 4) },
  ]);
  const plan = decideMoves(cluster, goal);
  if (plan.refusal !== undefined) {
    assert.equal(isReached(plan), false);
    const isEasy =
      brokers > 4 && cluster.brokers.every(({ isFenced, isCordoned }) => !isFenced && !isCordoned);
    assert.ok(!isEasy && goal !== BALANCE, plan.refusal.message);
    return;
  }
  const after = applied(cluster, plan);
  for (const { partition, replicas, isr } of after.partitions) {
    const before = cluster.partitions[partition]!;
    const factor = goal.kind === "resize" ? goal.replicas : before.replicas.length;
    assert.deepEqual([replicas.length, new Set(replicas).size], [factor, factor]);
    assert.ok(isr.length >= Math.min(factor, before.isr.length), "in-sync replicas are lost");
    if (goal.kind === "resize") {
      const usable = before.isr.filter((id) => !cluster.brokers[id - 1]!.isCordoned);
      assert.equal(
        usable.filter((id) => replicas.includes(id)).length,
        Math.min(factor, usable.length),
      );
    }
    if (goal.kind === "remove" || goal.kind === "replace") assert.ok(!replicas.includes(1));
    if (goal.kind === "move") assert.ok(replicas.every((id) => goal.to.includes(id)));
  }
  for (const { before, replicas } of plan.moves) {
    for (const { id, isFenced, isCordoned } of cluster.brokers) {
      if (!replicas.includes(id)) continue;
      assert.ok(!isCordoned, "the controller would refuse a cordoned broker");
      assert.ok(
        !isFenced || (before.includes(id) && replicas.length >= before.length),
        "the move would not end",
      );
      if (goal.kind === "add") assert.ok(before.includes(id) || id === brokers);
    }
    if (racksOf(cluster, replicas) >= Math.min(replicas.length, racksOf(cluster, before))) continue;
    assert.ok(goal !== BALANCE && goal.kind !== "add", "balancing loses a rack");
    assert.ok(plan.risks.some(({ kind }) => kind === "fewer-racks"));
  }
  checkStable(random, cluster, goal, plan);
}

/** One broker may be dead and one cordoned, and some followers lag. */
function withFaults(random: SimRandom, cluster: ObservedCluster): ObservedCluster {
  const [dead, cordoned] = [random.below(12), random.below(20)];
  return {
    brokers: cluster.brokers.map((broker) =>
      broker.id === dead
        ? { ...broker, isFenced: true, logDirs: null }
        : { ...broker, isCordoned: broker.id === cordoned },
    ),
    partitions: cluster.partitions.map((partition) => {
      const isr = partition.isr
        .filter((id) => id !== dead)
        .filter((_, index) => index === 0 || random.chance(0.9));
      return {
        ...partition,
        isr,
        leader: isr[0] ?? null,
        logs: partition.logs.filter(({ brokerId }) => brokerId !== dead),
      };
    }),
  };
}

function checkStable(
  random: SimRandom,
  cluster: ObservedCluster,
  goal: MoveGoal,
  plan: MovePlan,
): void {
  assert.ok(isReached(decideMoves(applied(cluster, plan), goal)), "a second run has work");
  const midway = decideMoves(
    applied(cluster, plan, () => random.chance(0.5)),
    goal,
  );
  assert.equal(midway.refusal, undefined);
  assert.equal(midway.moves.length + midway.logDirMoves.length, 0, "the plan changes midway");
}

export function checkSmallBalance(random: SimRandom): void {
  const brokers = random.between(2, 4);
  const cluster = randomCluster(random, {
    brokers,
    empty: random.below(2),
    racks: random.between(1, 3),
    logDirs: 1,
    partitions: random.between(3, 14 - 2 * brokers),
    factors: random.pick([[1], [2], [1, 2]]),
    size: random.pick([SIZES.equal, SIZES.uniform]),
  });
  const plan = decideMoves(cluster, BALANCE);
  const after = applied(cluster, plan);
  const isEven = deviationOf(brokerBytes(after)) <= 0.1;
  assert.equal(isEven, canBeEven(cluster), "brute force disagrees");
  assert.ok(isEven || plan.risks.some(({ kind }) => kind === "uneven"));
  checkStable(random, cluster, BALANCE, plan);
  // Growth may cause moves only if they take the cluster from outside the tolerance to inside.
  const later = grown(after, random, 0.01);
  const next = decideMoves(later, BALANCE);
  const becomesEven =
    deviationOf(brokerBytes(later)) > 0.1 && deviationOf(brokerBytes(applied(later, next))) <= 0.1;
  assert.ok(
    isReached(next) || becomesEven || (plan.risks.length > 0 && next.risks.length === 0),
    "growth causes moves",
  );
}

/** Tries every placement that keeps the number of racks of each partition. */
function canBeEven(cluster: ObservedCluster): boolean {
  const ids = cluster.brokers.map(({ id }) => id);
  const subsets = Array.from({ length: 2 ** ids.length }, (_, mask) =>
    ids.filter((id) => (mask >> (id - 1)) & 1),
  );
  const options = cluster.partitions.map(({ replicas }) =>
    subsets.filter(
      (subset) =>
        subset.length === replicas.length && racksOf(cluster, subset) >= racksOf(cluster, replicas),
    ),
  );
  const visit = (index: number, loads: readonly number[]): boolean => {
    const partition = cluster.partitions[index];
    if (partition === undefined) return deviationOf(loads) <= 0.1;
    return options[index]!.some((subset) =>
      visit(
        index + 1,
        loads.map((bytes, at) => bytes + (subset.includes(at + 1) ? bytesOf(partition) : 0)),
      ),
    );
  };
  return visit(
    0,
    ids.map(() => 0),
  );
}

/** The cluster is too large for brute force, but its partitions form one set of the same size for each broker. */
export function checkHiddenBalance(random: SimRandom): void {
  const brokers = random.between(4, 8);
  const length = random.between(2, 8);
  const sizes = Array.from({ length: brokers }).flatMap(() => {
    const weights = Array.from({ length }, () => random.fraction() ** 2);
    return weights.map((weight) => Math.round((1e8 * weight) / meanOf(weights)));
  });
  const cluster = randomCluster(random, {
    brokers,
    empty: random.below(2),
    racks: 1,
    logDirs: 1,
    partitions: sizes.length,
    factors: [random.between(1, 3)],
    size: () => sizes.pop()!,
  });
  const plan = decideMoves(cluster, BALANCE);
  assert.ok(deviationOf(brokerBytes(applied(cluster, plan))) <= 0.1, "bytes are uneven");
  checkStable(random, cluster, BALANCE, plan);
}

export function checkLargeBalance(random: SimRandom): void {
  const brokers = random.pick([6, 9]);
  const cluster = randomCluster(random, {
    brokers,
    empty: random.between(1, 3),
    racks: random.pick([1, 3]),
    logDirs: 2,
    partitions: 60 * brokers,
    factors: random.pick([[2], [3], [1, 3]]),
    size: random.pick(Object.values(SIZES)),
  });
  const plan = decideMoves(cluster, BALANCE);
  const after = applied(cluster, plan);
  const count = (id: number, end: number): number =>
    after.partitions.filter(({ replicas }) => replicas.slice(0, end).includes(id)).length;
  assert.ok(deviationOf(brokerBytes(after)) <= 0.1, "bytes are uneven");
  assert.ok(
    deviationOf(after.brokers.map(({ id }) => count(id, Infinity))) <= 0.1,
    "replicas are uneven",
  );
  assert.ok(deviationOf(after.brokers.map(({ id }) => count(id, 1))) <= 0.1, "leaders are uneven");
  for (const { id } of after.brokers) {
    const bytes = ["/0", "/1"].map((path) => bytesIn(after, id, path));
    const hasHuge = after.partitions.some(
      (partition) => partition.replicas.includes(id) && bytesOf(partition) > meanOf(bytes),
    );
    assert.ok(hasHuge || deviationOf(bytes) <= 0.1, "directories are uneven");
  }
  assert.ok(copiedPerSurplus(plan) <= 1.25, "too many bytes move");
  checkStable(random, cluster, BALANCE, plan);
  assert.ok(isReached(decideMoves(grown(after, random, 0.04), BALANCE)), "growth causes moves");
}

function racksOf({ brokers }: ObservedCluster, ids: readonly number[]): number {
  return new Set(ids.map((id) => brokers[id - 1]?.rack)).size;
}

function brokerBytes(cluster: ObservedCluster): number[] {
  return cluster.brokers.map(({ id }) => bytesIn(cluster, id));
}

function bytesIn({ partitions }: ObservedCluster, id: number, path?: string): number {
  return partitions
    .flatMap(({ logs }) => logs)
    .filter(({ brokerId, logDir }) => brokerId === id && logDir === (path ?? logDir))
    .reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

export function isReached({ refusal, moves, logDirMoves, elections, waits }: MovePlan): boolean {
  const left = moves.length + logDirMoves.length + elections.length + waits.length;
  return refusal === undefined && left === 0;
}
