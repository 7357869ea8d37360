import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { Partition } from "./partition.ts";
import { leading, ReplicaHost } from "./replica-host.fixture.ts";

const FOLLOWER = 2;

function served(partition: Partition): string[] {
  return Object.entries({ clients: -1, followers: FOLLOWER })
    .filter(([, replicaId]) => partition.checkLeader(-1, replicaId) === ErrorCode.NONE)
    .map(([name]) => name);
}

for (const [service, expected, isElectable] of [
  ["serving", ["clients", "followers"], true],
  ["withdrawn", ["followers"], true],
  ["unelectable", ["followers"], false],
] as const) {
  test(`a damaged replica that is ${service} serves ${expected.join(" and ")} until it is repaired`, () => {
    const partition = new ReplicaHost().replica(leading);
    const advice = { topic: "orders", partition: 0, isLost: false, remedy: "Wait." };
    const observe = (): unknown[] => [
      served(partition),
      partition.isElectable,
      partition.damageAdvice,
      partition.stuckOffsetOf(FOLLOWER),
    ];
    partition.followerStuck(FOLLOWER, 7);
    partition.limitService(service);
    partition.adviseClients(advice);
    assert.deepEqual(observe(), [expected, isElectable, advice, 7]);
    partition.returnToService();
    assert.deepEqual(observe(), [["clients", "followers"], true, undefined, undefined]);
  });
}

test("a follower is stuck until it is served, or a new leader epoch begins", () => {
  const partition = new ReplicaHost().replica(leading);
  const stuck = (): unknown[] => [2, 3].map((id) => partition.stuckOffsetOf(id));
  partition.followerStuck(2, 7);
  partition.followerStuck(3, 8);
  assert.deepEqual(served(partition), ["clients", "followers"]);
  partition.limitService("withdrawn");
  partition.followerServed(2);
  partition.update({ ...leading, partitionEpoch: 11 });
  assert.deepEqual(stuck(), [undefined, 8]);
  partition.update({ ...leading, partitionEpoch: 12, leaderEpoch: 6 });
  assert.deepEqual([stuck(), partition.isWithdrawn], [[undefined, undefined], true]);
});

const states = {
  none: { isRestoring: false, isFilling: false, served: ["clients", "followers"] },
  refilling: { isRestoring: false, isFilling: true, served: [] },
  "restore-waiting": { isRestoring: true, isFilling: false, served: ["followers"] },
  "restore-filling": { isRestoring: true, isFilling: true, served: [] },
};

for (const [from, begun, stopped, ended] of [
  ["none", "refilling", "none", "none"],
  ["refilling", "refilling", "none", "refilling"],
  ["restore-waiting", "restore-filling", "restore-waiting", "none"],
  ["restore-filling", "restore-filling", "restore-waiting", "refilling"],
] as const) {
  for (const [transition, to] of [
    ["beginFill", begun],
    ["stopFill", stopped],
    ["finishFill", stopped],
    ["endRestore", ended],
  ] as const) {
    test(`${transition} leads from ${from} to ${to}`, () => {
      const partition = new ReplicaHost().replica(leading, states[from]);
      if (states[from].isFilling) partition.beginFill();
      partition[transition]({ hasLoss: false });
      const { isRestoring, isFilling } = partition;
      assert.deepEqual({ isRestoring, isFilling, served: served(partition) }, states[to]);
    });
  }
}

test("only the first recovery point after a refill reports the loss, also in its next attempt", () => {
  const partition = new ReplicaHost().replica(leading, { folderState: "missing" });
  partition.beginFill();
  assert.equal(partition.claimLoss(1), false);
  partition.finishFill({ hasLoss: true });
  partition.beginFill();
  partition.finishFill({ hasLoss: false });
  assert.deepEqual(
    [2, 2, 3].map((sequence) => partition.claimLoss(sequence)),
    [true, true, false],
  );
});
