import assert from "node:assert/strict";
import { test } from "node:test";
import { MetadataDelta } from "../../../metadata/delta.ts";
import { ErrorCode, errorName } from "../../../../common/protocol/error-code.ts";
import type { ConsumerGroupHeartbeatRequest } from "../../../../common/protocol/messages/consumer-group-heartbeat.ts";
import { txnOffsetCommitResponse } from "../../../../common/protocol/messages/txn-offset-commit.ts";
import { defaultGroupCoordinatorSettings } from "../default-settings.fixture.ts";
import {
  Call,
  ORDERS,
  ORDERS_ID,
  partitionRecord,
  PAYMENTS,
  REBALANCE_MS,
  World,
} from "../group-world.fixture.ts";
import { Consumer, settle } from "./consumer.fixture.ts";

const ALL = ["orders-0", "orders-1", "orders-2", "orders-3"];
const SESSION_MS = 45_000;

function errorOf(
  world: World,
  request: Partial<ConsumerGroupHeartbeatRequest>,
  version = 1,
): string {
  const call = world.beat(request, version);
  world.clock.advance();
  return errorName(call.response.errorCode);
}

test("the first member gets all partitions at once", () => {
  const world = new World();
  const a = new Consumer(world, "a").beat();
  assert.equal(a.epoch, 2);
  assert.deepEqual(a.partitions, ALL);
  const group = world.describeConsumers();
  assert.equal(group.groupState, "Stable");
  assert.equal(group.groupEpoch, 2);
  assert.equal(group.assignorName, "uniform");
  assert.equal(group.members[0]!.memberId, "a");
});

test("a second member gets its half after the first has revoked it", () => {
  const world = new World();
  const a = new Consumer(world, "a").beat();
  world.clock.advance(1000);
  const b = new Consumer(world, "b").beat();
  assert.equal(b.epoch, 3);
  assert.deepEqual(b.partitions, []);
  a.beat();
  assert.equal(a.epoch, 2, "it has to revoke first");
  assert.equal(a.partitions.length, 2);
  b.beat();
  assert.deepEqual(b.partitions, []);
  a.beat();
  assert.equal(a.epoch, 3);
  b.beat();
  assert.equal(b.partitions.length, 2);
  assert.deepEqual([...a.partitions, ...b.partitions].sort(), ALL);
  assert.equal(world.describeConsumers().groupState, "Stable");
  assert.equal(world.reloaded().describeConsumers().groupState, "Stable");
});

test("changes that come together get one assignment", () => {
  const world = new World();
  const a = new Consumer(world, "a").beat();
  const b = new Consumer(world, "b").beat();
  assert.equal(b.epoch, 2, "the last assignment is too recent");
  assert.equal(world.describeConsumers().groupState, "Assigning");
  settle(world, a, b);
  assert.equal(b.partitions.length, 2);
});

test("a heartbeat with an epoch that the member does not have is fenced", () => {
  const world = new World();
  const a = new Consumer(world, "a").beat();
  const b = new Consumer(world, "b");
  world.clock.advance(1000);
  b.beat();
  a.beat().beat();
  const beat = { memberId: "a", topicPartitions: a.owned };
  assert.equal(errorOf(world, { ...beat, memberEpoch: 4 }), "FENCED_MEMBER_EPOCH");
  assert.equal(errorOf(world, { ...beat, memberEpoch: 1 }), "FENCED_MEMBER_EPOCH");
  // The response with epoch 3 may have been lost.
  assert.equal(errorOf(world, { ...beat, memberEpoch: 2 }), "NONE");
  const more = [{ topicId: ORDERS_ID, partitions: [0, 1, 2, 3] }];
  const lost = { ...beat, memberEpoch: 2, topicPartitions: more };
  assert.equal(errorOf(world, lost), "FENCED_MEMBER_EPOCH");
  assert.equal(errorOf(world, { memberId: "c", memberEpoch: 3 }), "UNKNOWN_MEMBER_ID");
  assert.equal(errorOf(world, { groupId: "x", memberEpoch: 3 }), "GROUP_ID_NOT_FOUND");
});

test("a member that leaves or is silent loses its partitions to the others", () => {
  const world = new World();
  const members = ["a", "b", "c"].map((id) => new Consumer(world, id));
  const [a, , c] = members as [Consumer, Consumer, Consumer];
  for (const member of members) member.beat();
  settle(world, ...members);
  assert.equal(errorOf(world, { memberId: "b", memberEpoch: -1 }), "NONE");
  settle(world, a, c);
  assert.deepEqual([...a.partitions, ...c.partitions].sort(), ALL);
  world.clock.advance(SESSION_MS - 1000);
  a.beat();
  world.clock.advance(1000);
  assert.equal(world.describeConsumers().members.length, 1);
  settle(world, a);
  assert.deepEqual(a.partitions, ALL);
  assert.equal(errorOf(world, { memberId: "a", memberEpoch: -1 }), "NONE");
  assert.equal(world.describeConsumers().groupState, "Empty");
});

test("a member that does not revoke its partitions in time is removed", () => {
  const world = new World();
  const a = new Consumer(world, "a").beat();
  world.clock.advance(1000);
  const b = new Consumer(world, "b").beat();
  const everything = a.owned;
  a.beat();
  for (let waitedMs = 0; waitedMs < REBALANCE_MS; waitedMs += 20_000) {
    assert.equal(world.describeConsumers().members.length, 2);
    a.beat({ topicPartitions: everything });
    b.beat();
    world.clock.advance(20_000);
  }
  settle(world, b);
  assert.deepEqual(b.partitions, ALL);
});

test("a static member that restarts keeps its partitions, and the others theirs", () => {
  const world = new World();
  const a = new Consumer(world, "a", "i1").beat();
  const b = new Consumer(world, "b", "i2").beat();
  settle(world, a, b);
  const before = a.partitions;
  const { groupEpoch } = world.describeConsumers();
  const taken = { memberId: "a2", instanceId: "i1", topicPartitions: [] };
  assert.equal(errorOf(world, taken), "UNRELEASED_INSTANCE_ID");
  assert.equal(errorOf(world, { ...taken, memberEpoch: 3 }), "FENCED_INSTANCE_ID");
  assert.equal(errorOf(world, { memberId: "a", instanceId: "i1", memberEpoch: -2 }), "NONE");
  world.clock.advance(10_000);
  const again = new Consumer(world, "a2", "i1").beat();
  assert.deepEqual(again.partitions, before);
  assert.equal(world.describeConsumers().groupEpoch, groupEpoch);
  assert.equal(
    errorOf(world, { memberId: "a", instanceId: "i1", memberEpoch: a.epoch }),
    "FENCED_INSTANCE_ID",
  );
  assert.deepEqual(
    world
      .describeConsumers()
      .members.map(({ memberId }) => memberId)
      .sort(),
    ["a2", "b"],
  );
  assert.equal(world.reloaded().describeConsumers().members.length, 2);
});

/** Adds the partition, and lets the time pass after which the next assignment is due. */
function addFifthPartition(world: World): void {
  const delta = new MetadataDelta(world.image);
  delta.applyRecord(partitionRecord(ORDERS_ID, 4));
  world.changeMetadata(delta);
  world.clock.advance(1000);
}

test("new partitions are assigned with the next heartbeat", () => {
  const world = new World();
  const a = new Consumer(world, "a").beat();
  addFifthPartition(world);
  a.beat();
  assert.deepEqual(a.partitions, [...ALL, "orders-4"]);
});

test("new partitions are assigned although the first record about them has failed", () => {
  const world = new World();
  const a = new Consumer(world, "a").beat();
  addFifthPartition(world);
  world.log.failNextAppend = ErrorCode.NOT_ENOUGH_REPLICAS;
  const heartbeat = { memberId: "a", memberEpoch: a.epoch, topicPartitions: a.owned };
  assert.equal(errorOf(world, heartbeat), "COORDINATOR_NOT_AVAILABLE");
  settle(world, a);
  assert.deepEqual(a.partitions, [...ALL, "orders-4"]);
});

test("a member revokes topics that it does not subscribe to any more", () => {
  const world = new World();
  const a = new Consumer(world, "a").beat({ subscribedTopicNames: [ORDERS, PAYMENTS] });
  assert.equal(a.partitions.length, 8);
  // The last assignment is too recent for another one.
  a.beat({ subscribedTopicNames: [ORDERS] });
  assert.deepEqual(a.partitions, ALL);
  settle(world, a);
  assert.deepEqual(a.partitions, ALL);
});

test("a failed append leaves no trace", () => {
  const world = new World();
  const a = new Consumer(world, "a").beat();
  const before = world.describeConsumers();
  world.clock.advance(1000);
  world.log.failNextAppend = ErrorCode.NOT_ENOUGH_REPLICAS;
  assert.equal(errorOf(world, { memberId: "b" }), "COORDINATOR_NOT_AVAILABLE");
  assert.deepEqual(world.describeConsumers(), before);
  a.beat();
  assert.deepEqual(a.partitions, ALL);
  world.log.failNextAppend = ErrorCode.NOT_ENOUGH_REPLICAS;
  assert.equal(errorOf(world, { memberEpoch: -1 }), "COORDINATOR_NOT_AVAILABLE");
  assert.equal(world.describeConsumers().members.length, 1);
  world.clock.advance(SESSION_MS);
  assert.equal(world.describeConsumers().groupState, "Empty", "its session goes on");
});

test("a producer with an old member epoch gets an error that it knows", () => {
  const world = new World();
  const a = new Consumer(world, "a").beat();
  const errorOf = (version: number, epoch: number): string => {
    const call = new Call(txnOffsetCommitResponse, version);
    const partitions = [
      {
        partitionIndex: 0,
        committedOffset: 1,
        committedLeaderEpoch: -1,
        committedMetadata: null,
      },
    ];
    world.coordinator.txnOffsetCommit(
      world.context(version),
      {
        transactionalId: "t",
        groupId: "g",
        producerId: 1,
        producerEpoch: 0,
        generationIdOrMemberEpoch: epoch,
        memberId: "a",
        groupInstanceId: null,
        topics: [{ name: ORDERS, topicId: ORDERS_ID, partitions }],
      },
      call.respond,
    );
    world.clock.advance();
    return errorName(call.response.topics[0]!.partitions[0]!.errorCode);
  };
  assert.equal(errorOf(5, a.epoch), "NONE");
  assert.equal(errorOf(5, a.epoch + 1), "ILLEGAL_GENERATION");
  assert.equal(errorOf(6, a.epoch + 1), "STALE_MEMBER_EPOCH");
});

test("a group takes no more members than its limit", () => {
  const consumer = { ...defaultGroupCoordinatorSettings.groups.consumer, maxSize: 1 };
  const world = new World({ settings: { consumer } });
  new Consumer(world, "a").beat().beat();
  assert.equal(errorOf(world, { memberId: "b" }), "GROUP_MAX_SIZE_REACHED");
});

test("a request that contradicts itself is refused", () => {
  const world = new World();
  const refused: readonly (readonly [Partial<ConsumerGroupHeartbeatRequest>, string])[] = [
    [{ groupId: "" }, "INVALID_REQUEST"],
    [{ memberId: "" }, "INVALID_REQUEST"],
    [{ instanceId: " " }, "INVALID_REQUEST"],
    [{ rackId: "" }, "INVALID_REQUEST"],
    [{ memberEpoch: -3 }, "INVALID_REQUEST"],
    [{ memberEpoch: -2 }, "INVALID_REQUEST"],
    [{ rebalanceTimeoutMs: -1 }, "INVALID_REQUEST"],
    [{ topicPartitions: null }, "INVALID_REQUEST"],
    [{ topicPartitions: [{ topicId: ORDERS_ID, partitions: [0] }] }, "INVALID_REQUEST"],
    [{ subscribedTopicNames: null }, "INVALID_REQUEST"],
    [{ serverAssignor: "best" }, "UNSUPPORTED_ASSIGNOR"],
  ];
  for (const [request, error] of refused) {
    assert.equal(errorOf(world, request), error, JSON.stringify(request));
  }
  assert.deepEqual(world.list().groups, []);
  // Before version 1 the coordinator chooses the id.
  const joined = world.beat({ memberId: "" }, 0);
  world.clock.advance();
  assert.match(joined.response.memberId ?? "", /^[0-9a-f-]{36}$/);
});

test("without group.version the protocol is not served", () => {
  const world = new World();
  const delta = new MetadataDelta(world.image);
  const value = { name: "group.version", featureLevel: 0 };
  delta.applyRecord({ kind: "FeatureLevelRecord", version: 0, value });
  world.changeMetadata(delta);
  assert.equal(errorOf(world, {}), "UNSUPPORTED_VERSION");
  assert.equal(world.describeConsumers().errorCode, ErrorCode.UNSUPPORTED_VERSION);
});

test("the description of a member has the partitions that it has yet to revoke", () => {
  const world = new World();
  const first = new Consumer(world, "a").beat();
  world.clock.advance(1000);
  new Consumer(world, "b").beat();
  const held = (): unknown =>
    world.describeConsumers().members[0]!.assignment.topicPartitions[0]!.partitions;
  assert.equal(first.beat().partitions.length, 2);
  assert.deepEqual(held(), [0, 1, 2, 3]);
  first.beat();
  assert.deepEqual(held(), first.owned![0]!.partitions);
});

test("a member that joins without topics does not begin an epoch", () => {
  const world = new World();
  const idle = new Consumer(world, "a").beat({ subscribedTopicNames: [] });
  assert.equal(idle.epoch, 1);
  assert.equal(world.reloaded().describeConsumers().groupState, "Stable");
  world.clock.advance(1000);
  idle.beat({ subscribedTopicNames: ["orders"] });
  assert.equal(idle.epoch, 2);
  assert.equal(idle.partitions.length, 4);
});
