/** Groups with members of both protocols, and groups that change from one protocol to the other. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeMessage } from "../../../../common/protocol/codec.ts";
import { ErrorCode, errorName } from "../../../../common/protocol/error-code.ts";
import { consumerProtocolAssignment } from "../../../../common/protocol/records/common/consumer-protocol-assignment.ts";
import { defaultGroupCoordinatorSettings } from "../default-settings.fixture.ts";
import { ORDERS, subscription, World } from "../group-world.fixture.ts";
import { decodeAssignment, encodeAssignment } from "./classic-bytes.ts";
import { type MigrationPolicy } from "./consumer-group-settings.ts";
import { Consumer, settle } from "./consumer.fixture.ts";

const ALL = [0, 1, 2, 3];

/** A member of the classic protocol that joins again when it is asked to. */
class ClassicConsumer {
  readonly world: World;
  id: string;
  generation = -1;
  partitions: number[] = [];

  constructor(world: World, id: string) {
    this.world = world;
    this.id = id;
  }

  sync(): void {
    const call = this.world.sync(this.id, this.generation);
    this.world.clock.advance();
    assert.equal(errorName(call.response.errorCode), "NONE");
    const named = decodeAssignment(call.response.assignment)?.partitions;
    this.partitions = (named ?? []).flatMap(({ partitions }) => partitions);
  }

  beat(): string {
    const call = this.world.heartbeat(this.id, this.generation);
    this.world.clock.advance();
    const error = errorName(call.response.errorCode);
    if (error !== "REBALANCE_IN_PROGRESS") return error;
    const joining = this.world.join({ memberId: this.id });
    this.world.clock.advance();
    assert.equal(errorName(joining.response.errorCode), "NONE");
    this.generation = joining.response.generationId;
    this.sync();
    return error;
  }
}

function worldWith(migrationPolicy: MigrationPolicy): World {
  return new World({
    settings: { consumer: { ...defaultGroupCoordinatorSettings.groups.consumer, migrationPolicy } },
  });
}

/** A stable classic group with one member that has all partitions. */
function classicGroup(world: World, assignment?: Buffer): ClassicConsumer {
  const { memberId, call } = world.joinTwice();
  world.clock.advance(3000);
  const { generationId } = call.response;
  const topicId = world.image.topic(ORDERS)!.id;
  const bytes =
    assignment ??
    encodeAssignment(world.image, [{ topicId, partitions: ALL }], subscription(ORDERS));
  const sync = world.sync(memberId, generationId, { [memberId]: bytes.toString("latin1") });
  world.clock.advance();
  assert.equal(sync.response.errorCode, ErrorCode.NONE);
  const member = new ClassicConsumer(world, memberId);
  member.generation = generationId;
  member.partitions = ALL;
  return member;
}

test("a group changes to the consumer protocol and back while its members read", () => {
  const world = new World();
  const classic = classicGroup(world);
  world.commitError({ memberId: classic.id, generation: classic.generation, offset: 7 });
  const modern = new Consumer(world, "new").beat();
  assert.equal(world.list().groups[0]!.groupType, "consumer");
  assert.deepEqual(modern.partitions, [], "the classic member still has them");
  assert.equal(classic.beat(), "REBALANCE_IN_PROGRESS");
  assert.equal(classic.partitions.length, 2);
  // Joining again tells the coordinator that it has revoked the others.
  classic.beat();
  modern.beat();
  assert.equal(modern.partitions.length, 2);
  const types = world.describeConsumers().members.map(({ memberType }) => memberType);
  assert.deepEqual(types.sort(), [0, 1]);
  const mixed = world.reloaded();
  assert.equal(mixed.describeConsumers().members.length, 2);
  const left = world.beat({ memberId: "new", memberEpoch: -1 });
  world.clock.advance();
  assert.equal(left.response.errorCode, ErrorCode.NONE);
  assert.equal(world.list().groups[0]!.groupType, "classic");
  assert.equal(world.reloaded().list().groups[0]!.groupType, "classic");
  assert.deepEqual(world.offsets("g"), { "orders-0": 7 });
  const again = world.join({ memberId: classic.id });
  world.clock.advance();
  assert.equal(again.response.leader, classic.id);
});

test("the migration policy decides whether a group changes", () => {
  for (const [policy, mayJoin] of [
    ["disabled", false],
    ["downgrade", false],
    ["upgrade", true],
    ["bidirectional", true],
  ] as const) {
    const world = worldWith(policy);
    classicGroup(world);
    const call = world.beat({ memberId: "new" });
    world.clock.advance();
    const expected = mayJoin ? "NONE" : "GROUP_ID_NOT_FOUND";
    assert.equal(errorName(call.response.errorCode), expected, policy);
    if (!mayJoin) continue;
    world.beat({ memberId: "new", memberEpoch: -1 });
    world.clock.advance();
    const type = policy === "bidirectional" ? "classic" : "consumer";
    assert.equal(world.list().groups[0]!.groupType, type, policy);
  }
  const world = worldWith("disabled");
  new Consumer(world, "a").beat();
  const join = world.join().response;
  assert.equal(errorName(join.errorCode), "INCONSISTENT_GROUP_PROTOCOL");
});

test("a change of the protocol that cannot be written is taken back", () => {
  const world = new World();
  const classic = classicGroup(world);
  world.log.failNextAppend = ErrorCode.NOT_ENOUGH_REPLICAS;
  const call = world.beat({ memberId: "new" });
  world.clock.advance();
  assert.equal(errorName(call.response.errorCode), "COORDINATOR_NOT_AVAILABLE");
  assert.equal(world.list().groups[0]!.groupType, "classic");
  assert.equal(classic.beat(), "NONE");
  new Consumer(world, "new").beat();
  world.log.failNextAppend = ErrorCode.NOT_ENOUGH_REPLICAS;
  world.beat({ memberId: "new", memberEpoch: -1 });
  world.clock.advance();
  assert.equal(world.describeConsumers().members.length, 2);
  // The sessions of both members still end.
  world.clock.advance(60_000);
  assert.notEqual(world.list().groups[0]!.groupState, "Stable");
});

test("a classic member that does not join again in time is removed", () => {
  const world = new World();
  const classic = classicGroup(world);
  const modern = new Consumer(world, "new").beat();
  for (let waitedMs = 0; waitedMs < 60_000; waitedMs += 5000) {
    const call = world.heartbeat(classic.id, classic.generation);
    world.clock.advance();
    assert.equal(errorName(call.response.errorCode), "REBALANCE_IN_PROGRESS");
    modern.beat();
    world.clock.advance(5000);
  }
  modern.beat().beat();
  assert.equal(modern.partitions.length, 4);
});

for (const [behaviour, memberId, instanceId, error] of [
  ["by its member id", "a", null, "NONE"],
  ["by its instance id", "", "one", "NONE"],
  ["by both ids", "a", "one", "NONE"],
  ["by the member id of another", "b", "one", "FENCED_INSTANCE_ID"],
  ["by an unknown instance id", "a", "two", "UNKNOWN_MEMBER_ID"],
  ["by an unknown member id", "b", null, "UNKNOWN_MEMBER_ID"],
  ["without an id", "", null, "UNKNOWN_MEMBER_ID"],
] as const) {
  test(`LeaveGroup for a member of the consumer protocol ${behaviour}: ${error}`, () => {
    const world = new World();
    new Consumer(world, "a", "one").beat();
    const call = world.leave([{ memberId, instanceId }]);
    world.clock.advance();
    assert.equal(errorName(call.response.members[0]!.errorCode), error);
    assert.equal(world.describeConsumers().members.length, error === "NONE" ? 0 : 1);
  });
}

test("a classic member gets its id before its subscription is read", () => {
  const world = new World();
  new Consumer(world, "a").beat();
  const protocols = [{ name: "range", metadata: Buffer.alloc(0) }];
  const { errorCode, memberId } = world.join({ protocols }).response;
  assert.equal(errorName(errorCode), "MEMBER_ID_REQUIRED");
  const second = world.join({ memberId, protocols }).response;
  assert.equal(errorName(second.errorCode), "INCONSISTENT_GROUP_PROTOCOL");
});

test("a static classic member keeps its instance id when it joins again without it", () => {
  const world = new World();
  new Consumer(world, "a").beat();
  const first = world.join({ instanceId: "one" });
  world.clock.advance();
  const { memberId } = first.response;
  world.join({ memberId });
  world.clock.advance();
  const member = world.describeConsumers().members.find((one) => one.memberId === memberId);
  assert.equal(member?.instanceId, "one");
});

const withUserData = Buffer.concat([
  Buffer.alloc(2),
  encodeMessage(consumerProtocolAssignment, 0, { assignedPartitions: [], userData: Buffer.of(1) }),
]);
for (const [reason, consumer, assignment] of [
  ["online upgrade is disabled", { migrationPolicy: "downgrade" }, undefined],
  ["the group size exceeds", { maxSize: 1 }, undefined],
  ["the embedded consumer protocol is malformed", {}, Buffer.of(0, 0, 9)],
  ["an unsupported custom assignor is in use", {}, withUserData],
] as const) {
  test(`a refused upgrade says that ${reason}`, () => {
    const settings = {
      consumer: { ...defaultGroupCoordinatorSettings.groups.consumer, ...consumer },
    };
    const world = new World({ settings });
    classicGroup(world, assignment);
    const { errorCode, errorMessage } = world.beat({ memberId: "new" }).response;
    assert.equal(errorName(errorCode), "GROUP_ID_NOT_FOUND");
    assert.match(errorMessage ?? "", new RegExp(`^Cannot upgrade .* g .* because ${reason}`));
  });
}

/** A group in which a classic member and the static member `one` have two partitions each. */
function mixedGroup(world: World): Consumer {
  const classic = classicGroup(world);
  const modern = new Consumer(world, "new", "one").beat();
  classic.beat();
  classic.beat();
  settle(world, modern);
  return modern;
}

for (const [behaviour, prepare, state] of [
  ["all members have their partitions", mixedGroup, "Stable"],
  [
    "a member has yet to revoke",
    (world: World) => new Consumer(classicGroup(world).world, "new", "one").beat(),
    "PreparingRebalance",
  ],
  [
    "the assignment is for another subscription",
    (world: World) => mixedGroup(world).beat({ subscribedTopicNames: ["absent"] }),
    "PreparingRebalance",
  ],
] as const) {
  test(`a group that becomes classic by a restart is ${state} if ${behaviour}`, () => {
    const world = new World();
    prepare(world);
    world.join({ instanceId: "one" });
    world.clock.advance();
    assert.equal(world.list().groups[0]!.groupType, "classic");
    assert.equal(world.state(), state);
  });
}
