import assert from "node:assert/strict";
import { test } from "node:test";
import { ELIGIBLE_LEADER_REPLICAS_VERSION } from "../../metadata/features.ts";
import { featureLevelRecord } from "../../metadata/image-writer.ts";
import { errorName } from "../../../common/protocol/error-code.ts";
import { Machine } from "../machine.fixture.ts";
import { decideAlterPartitionReassignments } from "./alter-partition-reassignments.ts";
import { decideListPartitionReassignments } from "./list-partition-reassignments.ts";
import { recoverPartitions } from "./recover-partitions.ts";

/** A partition of `orders` on brokers 1 to 3 of six. */
function machineWithPartition(settings: readonly string[] = []): Machine {
  const machine = Machine.withBrokers(6, ["min.insync.replicas=1", ...settings]);
  machine.createTopics({ assignments: [{ partitionIndex: 0, brokerIds: [1, 2, 3] }] });
  return machine;
}

/** Reassigns the partition, or with `null` cancels that; returns the error. */
function reassign(
  machine: Machine,
  replicas: readonly number[] | null,
  { allowReplicationFactorChange = true, topic = "orders", partitionIndex = 0 } = {},
): string {
  const partitions = [{ partitionIndex, replicas }];
  const request = {
    timeoutMs: 1000,
    allowReplicationFactorChange,
    topics: [{ name: topic, partitions }],
  };
  const reply = machine.run((state) => decideAlterPartitionReassignments(state, request));
  assert.equal(errorName(reply.errorCode), "NONE");
  return errorName(reply.responses[0]!.partitions[0]!.errorCode);
}

/** Replicas with added (+) and removed (-) ones, in-sync replicas and leader. */
function stateOf({ image }: Machine): string {
  const { replicas, addingReplicas, removingReplicas, isr, leader } = image.partition("orders", 0)!;
  const marked = replicas.map((id) => {
    if (addingReplicas.includes(id)) return `+${id}`;
    return removingReplicas.includes(id) ? `-${id}` : `${id}`;
  });
  return `${marked.join()} isr ${isr.join()} leader ${leader}`;
}

test("a reassignment ends when all new replicas are in sync", () => {
  const machine = machineWithPartition();
  assert.equal(reassign(machine, [3, 4, 5]), "NONE");
  assert.equal(stateOf(machine), "3,+4,+5,-1,-2 isr 1,2,3 leader 1");
  const { leaderEpoch } = machine.image.partition("orders", 0)!;
  machine.joinInSync(4);
  assert.equal(stateOf(machine), "3,+4,+5,-1,-2 isr 1,2,3,4 leader 1");
  assert.equal(machine.image.partition("orders", 0)!.leaderEpoch, leaderEpoch);
  machine.joinInSync(5);
  assert.equal(stateOf(machine), "3,4,5 isr 3,4,5 leader 3");
  assert.equal(machine.image.partition("orders", 0)!.leaderEpoch, leaderEpoch + 1);
});

test("a leader that stays gets a new epoch when replicas leave, so that these stop to replicate", () => {
  const machine = machineWithPartition();
  const { leaderEpoch } = machine.image.partition("orders", 0)!;
  assert.equal(reassign(machine, [1, 2]), "NONE");
  assert.equal(stateOf(machine), "1,2 isr 1,2 leader 1");
  assert.equal(machine.image.partition("orders", 0)!.leaderEpoch, leaderEpoch + 1);
});

test("another order of the same replicas takes effect at once, and moves no leadership", () => {
  const machine = machineWithPartition();
  assert.equal(reassign(machine, [3, 1, 2], { allowReplicationFactorChange: false }), "NONE");
  assert.equal(stateOf(machine), "3,1,2 isr 1,2,3 leader 1");
});

test("fewer replicas must all be in sync before the others leave", () => {
  const machine = machineWithPartition();
  machine.heartbeat(3, { wantFence: true });
  assert.equal(reassign(machine, [3, 4]), "NONE");
  machine.joinInSync(4);
  assert.equal(stateOf(machine), "3,+4,-1,-2 isr 1,2,4 leader 1");
  machine.heartbeat(3);
  machine.joinInSync(3);
  assert.equal(stateOf(machine), "3,4 isr 4,3 leader 3");
});

test("a cancelled reassignment leaves the replicas of before", () => {
  const machine = machineWithPartition();
  assert.equal(reassign(machine, null), "NO_REASSIGNMENT_IN_PROGRESS");
  reassign(machine, [4, 5, 6]);
  machine.joinInSync(4);
  assert.equal(reassign(machine, null), "NONE");
  assert.equal(stateOf(machine), "1,2,3 isr 1,2,3 leader 1");
});

for (const [elr, after] of [
  [1, "1,2,3 isr  leader -1"],
  [0, "1,2,3 isr 1 leader -1"],
] as const) {
  test(`a cancellation that would lose records needs unclean elections, and leaves the choice to a recovery (ELR ${elr})`, () => {
    const machine = machineWithPartition();
    machine.apply([featureLevelRecord(ELIGIBLE_LEADER_REPLICAS_VERSION, elr)]);
    reassign(machine, [4, 5, 6]);
    machine.joinInSync(4);
    for (const id of [1, 2, 3]) machine.heartbeat(id, { wantFence: true });
    for (const id of [1, 2]) machine.heartbeat(id);
    assert.equal(stateOf(machine), "+4,+5,+6,-1,-2,-3 isr 4 leader 4");
    assert.equal(reassign(machine, null), "INVALID_REPLICA_ASSIGNMENT");
    machine.setTopicConfig("orders", "unclean.leader.election.enable", "true");
    assert.equal(reassign(machine, null), "NONE");
    machine.heartbeat(3);
    assert.equal(stateOf(machine), after);
    const log = { startOffset: 0, highWatermark: 0, lastEpoch: 0, epochs: [] };
    const logs = new Map([1, 2, 3].map((id) => [id, { ...log, endOffset: id === 2 ? 9 : 5 }]));
    machine.apply(recoverPartitions(machine.state, () => ({ logs, waitedMs: 0 })));
    assert.equal(stateOf(machine), "1,2,3 isr 2 leader 2");
  });
}

test("a running reassignment can get other replicas, and waits for those that it still adds", () => {
  const machine = machineWithPartition();
  reassign(machine, [1, 2, 4]);
  assert.equal(stateOf(machine), "1,2,+4,-3 isr 1,2,3 leader 1");
  assert.equal(reassign(machine, [1, 4, 5]), "NONE");
  assert.equal(stateOf(machine), "1,+4,+5,-2,-3 isr 1,2,3 leader 1");
  assert.equal(reassign(machine, [1, 2, 3, 5]), "NONE");
  assert.equal(stateOf(machine), "1,2,3,+5,-4 isr 1,2,3 leader 1");
  machine.joinInSync(5);
  assert.equal(stateOf(machine), "1,2,3,5 isr 1,2,3,5 leader 1");
});

test("a reassignment goes on when the leader fails, and completes without it", () => {
  const machine = machineWithPartition();
  reassign(machine, [4, 5, 6]);
  for (const id of [4, 5]) machine.joinInSync(id);
  machine.heartbeat(1, { wantFence: true });
  assert.equal(stateOf(machine), "+4,+5,+6,-1,-2,-3 isr 2,3,4,5 leader 4");
  machine.joinInSync(6);
  assert.equal(stateOf(machine), "4,5,6 isr 4,5,6 leader 4");
});

test("impossible reassignments are refused with the reason", () => {
  const machine = machineWithPartition();
  const refused = "INVALID_REPLICA_ASSIGNMENT";
  assert.equal(reassign(machine, []), refused);
  assert.equal(reassign(machine, [1, 9]), refused);
  assert.equal(reassign(machine, [1, 1, 2]), refused);
  assert.equal(reassign(machine, [1], { topic: "none" }), "UNKNOWN_TOPIC_OR_PARTITION");
  assert.equal(reassign(machine, [1], { partitionIndex: 1 }), "UNKNOWN_TOPIC_OR_PARTITION");
  const fixed = { allowReplicationFactorChange: false };
  assert.equal(reassign(machine, [1, 2], fixed), "INVALID_REPLICATION_FACTOR");
  assert.equal(reassign(machine, [4, 5, 6], fixed), "NONE");
  assert.equal(reassign(machine, [4, 5, 6, 1], fixed), "INVALID_REPLICATION_FACTOR");
  assert.equal(stateOf(machine), "+4,+5,+6,-1,-2,-3 isr 1,2,3 leader 1");
});

test("reassignments under way are listed, all or by partition", () => {
  const machine = machineWithPartition();
  machine.createTopics({ name: "other", replicationFactor: 1, numPartitions: 1 });
  reassign(machine, [1, 2, 4]);
  const list = (topics: { name: string; partitionIndexes: number[] }[] | null): unknown =>
    machine.run((state) => decideListPartitionReassignments(state, { timeoutMs: 0, topics }))
      .topics;
  const ongoing = {
    partitionIndex: 0,
    replicas: [1, 2, 4, 3],
    addingReplicas: [4],
    removingReplicas: [3],
  };
  const expected = [{ name: "orders", partitions: [ongoing] }];
  assert.deepEqual(list(null), expected);
  assert.deepEqual(list([{ name: "orders", partitionIndexes: [0, 7] }]), expected);
  assert.deepEqual(list([{ name: "other", partitionIndexes: [0] }]), []);
});
