import assert from "node:assert/strict";
import { test } from "node:test";
import { MetadataDelta } from "../../../metadata/delta.ts";
import { ErrorCode, errorName } from "../../../../common/protocol/error-code.ts";
import {
  streamsGroupHeartbeatResponse,
  type StreamsGroupHeartbeatRequest,
} from "../../../../common/protocol/messages/streams-group-heartbeat.ts";
import { MemoryLog } from "../../runtime/memory-log.fixture.ts";
import { defaultGroupCoordinatorSettings } from "../default-settings.fixture.ts";
import {
  Call,
  ORDERS,
  ORDERS_ID,
  PAYMENTS,
  partitionRecord,
  World,
} from "../group-world.fixture.ts";
import { configureTopology, StreamsStatus, type MissingTopic } from "./configure-topology.ts";
import { taskKeys, taskRoles, type TaskIds, type TaskRole } from "./tasks.ts";

type Topology = NonNullable<StreamsGroupHeartbeatRequest["topology"]>;

const REPARTITION = "app-by-value-repartition";
const CHANGELOG = "app-counts-changelog";
const INTERNAL = { partitions: 0, replicationFactor: 0, topicConfigs: [] };

/** Counts orders by their value: they pass through a repartition topic. */
const counts: Topology = {
  epoch: 0,
  subtopologies: [
    {
      subtopologyId: "0",
      sourceTopics: [ORDERS],
      sourceTopicRegex: [],
      stateChangelogTopics: [],
      repartitionSinkTopics: [REPARTITION],
      repartitionSourceTopics: [],
      copartitionGroups: [],
    },
    {
      subtopologyId: "1",
      sourceTopics: [],
      sourceTopicRegex: [],
      stateChangelogTopics: [{ ...INTERNAL, name: CHANGELOG }],
      repartitionSinkTopics: [],
      repartitionSourceTopics: [{ ...INTERNAL, name: REPARTITION }],
      copartitionGroups: [],
    },
  ],
};

function addTopics(world: World, topics: readonly Pick<MissingTopic, "name" | "partitions">[]) {
  const delta = new MetadataDelta(world.image);
  for (const { name, partitions } of topics) {
    const topicId = name.replaceAll("-", "").padEnd(21, "x").slice(0, 21) + "A";
    delta.applyRecord({ kind: "TopicRecord", version: 0, value: { name, topicId } });
    for (let i = 0; i < partitions; i++) delta.applyRecord(partitionRecord(topicId, i));
  }
  world.changeMetadata(delta);
}

function streamsWorld(standbyReplicas = 0, log = new MemoryLog()): World {
  const ofGroup = () => ({
    ...defaultGroupCoordinatorSettings.groups.streams.ofGroup(new Map()),
    standbyReplicas,
  });
  const world = new World({
    log,
    settings: { streams: { ...defaultGroupCoordinatorSettings.groups.streams, ofGroup } },
  });
  const delta = new MetadataDelta(world.image);
  const value = { name: "streams.version", featureLevel: 1 };
  delta.applyRecord({ kind: "FeatureLevelRecord", version: 0, value });
  world.changeMetadata(delta);
  return world;
}

/** A member that follows the protocol: it revokes at once what it loses. */
class Instance {
  readonly world: World;
  readonly id: string;
  readonly instanceId: string | null;
  epoch = 0;
  tasks: Record<TaskRole, readonly TaskIds[]> = {
    activeTasks: [],
    standbyTasks: [],
    warmupTasks: [],
  };
  missing: readonly MissingTopic[] = [];
  statuses: readonly number[] = [];

  constructor(world: World, id: string, instanceId: string | null = null) {
    this.world = world;
    this.id = id;
    this.instanceId = instanceId;
  }

  send(options: Partial<StreamsGroupHeartbeatRequest> = {}) {
    const call = new Call(streamsGroupHeartbeatResponse, 1);
    const isJoin = (options.memberEpoch ?? this.epoch) === 0;
    const request: StreamsGroupHeartbeatRequest = {
      groupId: "app",
      memberId: this.id,
      memberEpoch: this.epoch,
      endpointInformationEpoch: 0,
      instanceId: this.instanceId,
      rackId: null,
      rebalanceTimeoutMs: isJoin ? 60_000 : -1,
      topology: isJoin ? counts : null,
      ...(isJoin ? { activeTasks: [], standbyTasks: [], warmupTasks: [] } : this.tasks),
      processId: isJoin ? `process-${this.id}` : null,
      userEndpoint: null,
      clientTags: null,
      taskOffsets: null,
      taskEndOffsets: null,
      shutdownApplication: false,
      ...options,
    };
    this.world.coordinator.streamsGroupHeartbeat(this.world.context(1), request, (reply) => {
      this.missing = reply.missingTopics;
      call.respond(reply.response);
    });
    this.world.clock.advance();
    return call.response;
  }

  /** Sends a heartbeat, which must be accepted. */
  beat(options: Partial<StreamsGroupHeartbeatRequest> = {}): this {
    const response = this.send(options);
    assert.equal(errorName(response.errorCode), "NONE", response.errorMessage ?? "");
    this.epoch = response.memberEpoch;
    this.statuses = (response.status ?? []).map(({ statusCode }) => statusCode);
    const { activeTasks, standbyTasks, warmupTasks } = response;
    if (activeTasks !== null) {
      this.tasks = { activeTasks, standbyTasks: standbyTasks!, warmupTasks: warmupTasks! };
    }
    return this;
  }

  keys(role: TaskRole = "activeTasks"): string[] {
    return [...taskKeys(this.tasks[role])].sort();
  }
}

/** Lets the members send heartbeats until all have their tasks. Each task has one owner all the time. */
function settle(world: World, ...members: readonly Instance[]): void {
  world.clock.advance(3000);
  for (let round = 0; round < 5; round++) {
    for (const member of members) member.beat();
    const active = members.flatMap((member) => member.keys());
    assert.equal(new Set(active).size, active.length, "a task has two owners");
  }
  assert.equal(world.list().groups[0]?.groupState, "Stable");
}

function readyWorld(standbyReplicas = 0, log = new MemoryLog()): World {
  const world = streamsWorld(standbyReplicas, log);
  addTopics(world, [
    { name: REPARTITION, partitions: 4 },
    { name: CHANGELOG, partitions: 4 },
  ]);
  return world;
}

test("the first member learns of missing topics, and gets its tasks when they exist", () => {
  const world = streamsWorld();
  const a = new Instance(world, "a").beat();
  assert.deepEqual(
    a.missing.map(({ name, partitions }) => [name, partitions]),
    [
      [REPARTITION, 4],
      [CHANGELOG, 4],
    ],
  );
  assert.deepEqual(a.statuses, [5, 3], "the assignment is delayed, and topics are missing");
  assert.equal(world.list().groups[0]?.groupState, "NotReady");
  addTopics(world, a.missing);
  a.beat();
  assert.deepEqual([a.statuses, a.keys()], [[5], []]);
  settle(world, a);
  assert.deepEqual(a.keys(), ["0_0", "0_1", "0_2", "0_3", "1_0", "1_1", "1_2", "1_3"]);
});

test("new partitions give tasks although the first record about them has failed", () => {
  const world = readyWorld();
  const a = new Instance(world, "a").beat();
  settle(world, a);
  const delta = new MetadataDelta(world.image);
  delta.applyRecord(partitionRecord(ORDERS_ID, 4));
  world.changeMetadata(delta);
  for (const name of [REPARTITION, CHANGELOG]) {
    const more = new MetadataDelta(world.image);
    more.applyRecord(partitionRecord(world.image.topic(name)!.id, 4));
    world.changeMetadata(more);
  }
  world.log.failNextAppend = ErrorCode.NOT_ENOUGH_REPLICAS;
  assert.equal(errorName(a.send().errorCode), "COORDINATOR_NOT_AVAILABLE");
  settle(world, a);
  assert.ok(a.keys().includes("0_4"), a.keys().join());
});

test("members share the tasks, and take over those of a member that is gone", () => {
  const world = readyWorld();
  const [a, b] = [new Instance(world, "a").beat(), new Instance(world, "b").beat()];
  settle(world, a, b);
  assert.deepEqual([a.keys().length, b.keys().length], [4, 4]);
  const before = a.keys();
  const c = new Instance(world, "c").beat();
  settle(world, a, b, c);
  assert.deepEqual([a, b, c].map((one) => one.keys().length).sort(), [2, 3, 3]);
  assert.ok(
    a.keys().every((key) => before.includes(key)),
    "a member got other tasks",
  );
  const reloaded = world.reloaded();
  assert.equal(reloaded.list().groups[0]?.groupType, "streams");
  for (const one of [a, b]) for (let i = 0; i < 8; i++) one.beat();
  world.clock.advance(44_000);
  a.beat();
  b.beat();
  world.clock.advance(2000);
  settle(world, a, b);
  assert.equal(a.keys().length + b.keys().length, 8);
});

test("standby tasks are on other processes, and take over", () => {
  const world = readyWorld(1);
  const [a, b] = [new Instance(world, "a").beat(), new Instance(world, "b").beat()];
  settle(world, a, b);
  const stateful = (one: Instance): string[] => one.keys().filter((key) => key.startsWith("1_"));
  assert.deepEqual(a.keys("standbyTasks"), stateful(b));
  assert.deepEqual(b.keys("standbyTasks"), stateful(a));
  a.beat({ memberEpoch: -1 });
  settle(world, b);
  assert.equal(b.keys().length, 8);
  assert.deepEqual(b.keys("standbyTasks"), []);
});

test("a static member keeps its tasks over a restart", () => {
  const world = readyWorld();
  const [a, b] = [new Instance(world, "a", "one").beat(), new Instance(world, "b").beat()];
  settle(world, a, b);
  assert.equal(
    errorName(new Instance(world, "c", "one").send().errorCode),
    "UNRELEASED_INSTANCE_ID",
  );
  const before = a.keys();
  a.beat({ memberEpoch: -2 });
  const again = new Instance(world, "c", "one").beat({ processId: "process-a" });
  assert.deepEqual(again.keys(), before);
  assert.equal(errorName(a.send({ memberEpoch: 3 }).errorCode), "FENCED_INSTANCE_ID");
});

test("a member whose response was lost gets its tasks with the next one", () => {
  const world = readyWorld();
  const [a, b] = [new Instance(world, "a").beat(), new Instance(world, "b").beat()];
  world.clock.advance(3000);
  a.beat();
  assert.equal(b.send().activeTasks?.length, 2);
  settle(world, a, b);
  assert.equal(b.keys().length, 4);
  a.beat({ memberEpoch: -1 });
  world.clock.advance(1000);
  b.send();
  b.beat();
  assert.equal(b.keys().length, 8);
});

test("requests that do not fit the group are refused", () => {
  const world = readyWorld();
  const a = new Instance(world, "a");
  const errorOf = (options: Partial<StreamsGroupHeartbeatRequest>): string =>
    errorName(a.send(options).errorCode);
  assert.equal(errorOf({ memberId: "" }), "INVALID_REQUEST");
  assert.equal(errorOf({ topology: null }), "INVALID_REQUEST");
  assert.equal(errorOf({ warmupTasks: null }), "INVALID_REQUEST");
  assert.equal(errorOf({ memberEpoch: -2 }), "INVALID_REQUEST");
  assert.equal(errorOf({ memberEpoch: 1 }), "GROUP_ID_NOT_FOUND");
  const [first, second] = counts.subtopologies;
  const fixed = { ...second!, stateChangelogTopics: [{ ...INTERNAL, name: "c", partitions: 3 }] };
  const changelog = { epoch: 0, subtopologies: [first!, fixed] };
  assert.equal(errorOf({ topology: changelog }), "STREAMS_INVALID_TOPOLOGY");
  assert.equal(errorOf({}), "NONE");
  assert.equal(errorOf({ topology: { epoch: 0, subtopologies: [first!] } }), "INVALID_REQUEST");
  assert.equal(errorOf({ memberEpoch: 9 }), "FENCED_MEMBER_EPOCH");
  assert.equal(errorOf({ memberId: "b", memberEpoch: 1 }), "UNKNOWN_MEMBER_ID");
  world.beat({ groupId: "consumers" });
  world.clock.advance();
  assert.equal(errorOf({ groupId: "consumers" }), "GROUP_ID_NOT_FOUND");
});

test("members commit with their epoch, also a late one for tasks that they have had since", () => {
  const world = readyWorld();
  const a = new Instance(world, "a").beat();
  settle(world, a);
  const [groupId, topicId] = ["app", ORDERS_ID];
  const commit = (memberId: string, generation: number): string =>
    errorName(world.commitError({ groupId, memberId, generation, topicId, version: 10 }));
  assert.equal(commit("a", a.epoch), "NONE");
  assert.equal(commit("a", a.epoch + 1), "STALE_MEMBER_EPOCH");
  assert.equal(commit("b", a.epoch), "UNKNOWN_MEMBER_ID");
  const before = a.epoch;
  const b = new Instance(world, "b").beat();
  settle(world, a, b);
  const kept = a.keys().find((key) => key.startsWith("0_"))!;
  const partition = Number(kept.slice(2));
  const late = { groupId, memberId: "a", generation: before, topicId, version: 10 };
  assert.equal(errorName(world.commitError({ ...late, partition })), "NONE");
  const lost = [0, 1, 2, 3].find((one) => !a.keys().includes(`0_${one}`))!;
  assert.equal(errorName(world.commitError({ ...late, partition: lost })), "STALE_MEMBER_EPOCH");
});

test("joined topics need the same number of partitions", () => {
  const world = streamsWorld();
  const join = {
    ...counts.subtopologies[0]!,
    sourceTopics: [ORDERS, "few"],
    repartitionSinkTopics: [],
    copartitionGroups: [
      { sourceTopics: [0, 1], sourceTopicRegex: [], repartitionSourceTopics: [] },
    ],
  };
  const topology = { epoch: 0, subtopologies: [join] };
  const a = new Instance(world, "a").beat({ topology });
  assert.deepEqual(a.statuses, [5, 1], "a source topic is missing");
  addTopics(world, [{ name: "few", partitions: 3 }]);
  const response = a.send();
  assert.equal(
    response.status?.at(-1)?.statusDetail,
    "Following topics do not have the same number of partitions: [few=3, orders=4]",
  );
  for (const role of taskRoles) assert.deepEqual(a.keys(role), []);
  assert.ok(world.image.topic(PAYMENTS) !== undefined);
});

test("a coordinator that takes over knows the topology, the tasks and their owners", () => {
  const world = readyWorld();
  const a = new Instance(world, "a").beat();
  settle(world, a);
  const next = readyWorld(0, world.log.copy());
  const [known, other] = [new Instance(next, "a"), new Instance(next, "b").beat()];
  known.epoch = a.epoch;
  known.tasks = a.tasks;
  settle(next, known, other);
  assert.deepEqual([known.keys().length, other.keys().length], [4, 4]);
});

test("one member is asked for the description of the topology, until the group has it", () => {
  const world = readyWorld();
  const [a, b] = [new Instance(world, "a"), new Instance(world, "b")];
  const isAsked = (member: Instance): boolean => {
    const response = member.send();
    member.epoch = response.memberEpoch;
    return response.topologyDescriptionRequired;
  };
  const node = { sourceTopics: [], sinkTopic: null, stores: [], successors: [] };
  const source = { ...node, name: "orders-in", nodeType: 1, sourceTopics: [ORDERS] };
  const description = {
    subtopologies: [{ subtopologyId: "0", nodes: [source] }],
    globalStores: [],
  };
  const update = { groupId: "app", memberId: "a", topologyEpoch: 0 };
  const errorOf = (changed = {}): string => {
    const request = { ...update, topologyDescription: description, ...changed };
    const answer = world.coordinator.streamsGroupTopologyDescriptionUpdate(request);
    return errorName(answer.errorCode ?? 0);
  };
  const described = (includeTopologyDescription: boolean) => {
    const request = { groupIds: ["app"], includeAuthorizedOperations: false };
    const { groups } = world.coordinator.streamsGroupDescribe({
      ...request,
      includeTopologyDescription,
    });
    return groups?.[0];
  };
  assert.deepEqual([isAsked(a), isAsked(b), isAsked(a)], [true, false, false]);
  world.clock.advance(31_000);
  assert.deepEqual([isAsked(b), isAsked(a)], [true, false], "the first member did not send it");
  assert.equal(described(true)?.topologyDescriptionStatus, 1);

  assert.equal(errorOf({ memberId: "c" }), "UNKNOWN_MEMBER_ID");
  assert.equal(errorOf({ topologyEpoch: 1 }), "INVALID_REQUEST");
  assert.equal(errorOf({ groupId: "other" }), "GROUP_ID_NOT_FOUND");
  const odd = { ...description, subtopologies: [{ subtopologyId: "0", nodes: [node] }] };
  assert.equal(errorOf({ topologyDescription: odd }), "INVALID_REQUEST");
  assert.equal(errorOf(), "NONE");
  assert.equal(described(true)?.topologyDescriptionStatus, 3);
  assert.deepEqual(described(true)?.topologyDescription, description);
  assert.equal(described(false)?.topologyDescription, undefined);
  world.clock.advance(40_000);
  assert.equal(isAsked(a), false);
});

test("a description with too many names is refused once, and not asked for again", () => {
  const world = readyWorld();
  const a = new Instance(world, "a").beat();
  const names = Array.from({ length: 1001 }, () => "x".repeat(1000));
  const node = { name: "n", nodeType: 2, sourceTopics: [], sinkTopic: null, successors: names };
  const topologyDescription = {
    subtopologies: [{ subtopologyId: "0", nodes: [{ ...node, stores: [] }] }],
    globalStores: [],
  };
  const update = { groupId: "app", memberId: "a", topologyEpoch: 0, topologyDescription };
  const { errorCode } = world.coordinator.streamsGroupTopologyDescriptionUpdate(update);
  assert.equal(errorName(errorCode ?? 0), "STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED");
  world.clock.advance(31_000);
  assert.equal(a.send().topologyDescriptionRequired, false);
});

/** A subtopology that reads the repartition topic which it writes. */
function cycleWith(sourceTopics: string[]): Topology {
  const part = { ...counts.subtopologies[1]!, sourceTopics, repartitionSinkTopics: [REPARTITION] };
  return { epoch: 0, subtopologies: [part] };
}

test("a repartition topic in a cycle gets the partitions of the topics that flow into it", () => {
  const { image } = streamsWorld();
  const { missingTopics } = configureTopology(cycleWith([ORDERS]), image);
  assert.deepEqual(
    missingTopics.map(({ name, partitions }) => [name, partitions]),
    [
      [REPARTITION, 4],
      [CHANGELOG, 4],
    ],
  );
  const { problem } = configureTopology(cycleWith([]), image);
  assert.equal(problem?.statusCode, StreamsStatus.INCORRECTLY_PARTITIONED_TOPICS);
});
