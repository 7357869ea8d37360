import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { StreamsGroupDescribeResponse } from "../../../common/protocol/messages/streams-group-describe.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import {
  commonOf,
  hostOf,
  type DescribedBy,
  type GroupDescription,
  type GroupMember,
} from "./group-descriptions.ts";

/** A task: one partition of each source topic of a subtopology. */
export interface StreamsTask {
  readonly subtopologyId: string;
  readonly partition: number;
}

/** The progress of a member with a task. */
export interface StreamsTaskOffset extends StreamsTask {
  /** The sum of the offsets in the changelogs of the task's state. */
  readonly offset: number;
}

/** The active, standby and warm-up tasks of a member. */
export interface StreamsTasks {
  readonly active: readonly StreamsTask[];
  readonly standby: readonly StreamsTask[];
  readonly warmup: readonly StreamsTask[];
}

/** A member of a streams group. Its `assignment` is the source partitions of its active tasks. */
export interface StreamsGroupMember extends GroupMember {
  readonly memberEpoch: number;
  readonly topologyEpoch: number;
  /** The id of the member's process. Members with the same id share the state on a machine. */
  readonly processId: string;
  /** The address for interactive queries. */
  readonly userEndpoint: { readonly host: string; readonly port: number } | null;
  readonly clientTags: Readonly<Record<string, string>>;
  readonly taskOffsets: readonly StreamsTaskOffset[];
  readonly taskEndOffsets: readonly StreamsTaskOffset[];
  readonly tasks: StreamsTasks;
  /** The tasks that the member gets in the current rebalance. */
  readonly targetTasks: StreamsTasks;
  /** Whether the member still uses the classic protocol. */
  readonly isClassic: boolean;
}

/** An internal topic of a topology. */
export interface StreamsInternalTopic {
  readonly name: string;
  /** The number of partitions. 0 means as many as the source topics have. */
  readonly partitions: number;
  /** The replication factor. 0 means the broker's default. */
  readonly replicationFactor: number;
  readonly configs: Readonly<Record<string, string>>;
}

/** A connected part of a topology. */
export interface StreamsSubtopology {
  readonly subtopologyId: string;
  readonly sourceTopics: readonly string[];
  readonly repartitionSinkTopics: readonly string[];
  readonly stateChangelogTopics: readonly StreamsInternalTopic[];
  readonly repartitionSourceTopics: readonly StreamsInternalTopic[];
}

/** A node of a topology (KIP-1331). */
export interface StreamsNode {
  readonly name: string;
  readonly kind: "source" | "processor" | "sink" | "unknown";
  /** The topics of a source; empty if they are chosen at runtime. */
  readonly sourceTopics: readonly string[];
  /** The topic of a sink; null if it is chosen at runtime. */
  readonly sinkTopic: string | null;
  readonly stores: readonly string[];
  /** Names of the next nodes. */
  readonly successors: readonly string[];
}

/** All nodes of a topology (KIP-1331). */
export interface StreamsTopology {
  readonly subtopologies: readonly {
    readonly subtopologyId: string;
    readonly nodes: readonly StreamsNode[];
  }[];
  readonly globalStores: readonly {
    readonly source: StreamsNode;
    readonly processor: StreamsNode;
  }[];
}

/** A group of instances of a Kafka Streams program (KIP-1071). */
export interface StreamsGroupDescription extends GroupDescription {
  readonly type: "Streams";
  readonly groupEpoch: number;
  readonly assignmentEpoch: number;
  /** The epoch of the topology; null before a member has sent the topology. */
  readonly topologyEpoch: number | null;
  readonly subtopologies: readonly StreamsSubtopology[];
  readonly members: readonly StreamsGroupMember[];
  /** The topology, if it was requested and the broker has it. */
  readonly topology: StreamsTopology | null;
  readonly topologyStatus: "notRequested" | "notStored" | "error" | "available" | "unknown";
}

/** A subtopology in brief, with the number of its tasks that members have. */
export interface SubtopologyTasks {
  readonly subtopologyId: string;
  /** The topics that it reads, and the repartition topics that it writes. */
  readonly sources: string[];
  readonly sinks: string[];
  /** The topics with its state. */
  readonly changelogs: string[];
  readonly active: number;
  readonly standby: number;
}

export function tasksBySubtopology({
  subtopologies,
  members,
}: StreamsGroupDescription): SubtopologyTasks[] {
  const count = (role: "active" | "standby"): Map<string, number> => {
    const counts = new Map<string, number>();
    for (const { subtopologyId } of members.flatMap(({ tasks }) => tasks[role])) {
      counts.set(subtopologyId, (counts.get(subtopologyId) ?? 0) + 1);
    }
    return counts;
  };
  const [active, standby] = [count("active"), count("standby")];
  return subtopologies.map((part) => ({
    subtopologyId: part.subtopologyId,
    sources: [...part.sourceTopics, ...part.repartitionSourceTopics.map(({ name }) => name)],
    sinks: [...part.repartitionSinkTopics],
    changelogs: part.stateChangelogTopics.map(({ name }) => name),
    active: active.get(part.subtopologyId) ?? 0,
    standby: standby.get(part.subtopologyId) ?? 0,
  }));
}

/** How Kafka Streams names the topics that it creates for a program. */
const INTERNAL_TOPIC =
  /-(?:changelog|repartition|subscription-(?:registration|response)-topic)$|-KTABLE-FK-JOIN-SUBSCRIPTION-(?:REGISTRATION|RESPONSE)-\d+-topic$/;

/** The topics that Kafka Streams created for the group: state and repartitioned records. */
export function internalTopicsOf({ group, subtopologies }: StreamsGroupDescription): string[] {
  const names = subtopologies.flatMap((part) =>
    [...part.repartitionSourceTopics, ...part.stateChangelogTopics].map(({ name }) => name),
  );
  // A source topic that also has the state of its table is not internal.
  const sources = new Set(subtopologies.flatMap(({ sourceTopics }) => sourceTopics));
  return [...new Set(names)].filter(
    (name) => !sources.has(name) && name.startsWith(`${group}-`) && INTERNAL_TOPIC.test(name),
  );
}

type WireGroup = ElementOf<StreamsGroupDescribeResponse["groups"]>;
type WireMember = ElementOf<WireGroup["members"]>;
type WireTopology = NonNullable<WireGroup["topologyDescription"]>;
type WireNode = ElementOf<ElementOf<WireTopology["subtopologies"]>["nodes"]>;
type WireSubtopology = ElementOf<NonNullable<WireGroup["topology"]>["subtopologies"]>;
type WireInternalTopic = ElementOf<WireSubtopology["stateChangelogTopics"]>;

const topologyStatuses = ["notRequested", "notStored", "error", "available"] as const;
const nodeKinds = ["unknown", "source", "processor", "sink"] as const;

export function streamsGroupOf(wire: WireGroup, by: DescribedBy): StreamsGroupDescription {
  const subtopologies = (wire.topology?.subtopologies ?? []).map(subtopologyOf);
  return {
    ...commonOf(wire, by),
    type: "Streams",
    protocolType: "streams",
    assignor: wire.assignorName ?? "",
    groupEpoch: wire.groupEpoch,
    assignmentEpoch: wire.assignmentEpoch,
    topologyEpoch: wire.topology?.epoch ?? null,
    subtopologies,
    members: wire.members.map((member) => memberOf(member, subtopologies)),
    topology: wire.topologyDescription === null ? null : topologyOf(wire.topologyDescription),
    topologyStatus: topologyStatuses[wire.topologyDescriptionStatus] ?? "unknown",
  };
}

function memberOf(
  wire: WireMember,
  subtopologies: readonly StreamsSubtopology[],
): StreamsGroupMember {
  const tasks = tasksOf(wire.assignment);
  return {
    memberId: wire.memberId,
    instanceId: wire.instanceId,
    rackId: wire.rackId,
    clientId: wire.clientId,
    host: hostOf(wire.clientHost),
    memberEpoch: wire.memberEpoch,
    topologyEpoch: wire.topologyEpoch,
    processId: wire.processId,
    userEndpoint: wire.userEndpoint,
    clientTags: recordOf(wire.clientTags),
    taskOffsets: wire.taskOffsets,
    taskEndOffsets: wire.taskEndOffsets,
    tasks,
    targetTasks: tasksOf(wire.targetAssignment),
    assignment: sourcesOf(tasks.active, subtopologies),
    isClassic: wire.isClassic,
  };
}

/** The partitions that tasks read: one of each source topic of their subtopology. */
function sourcesOf(
  tasks: readonly StreamsTask[],
  subtopologies: readonly StreamsSubtopology[],
): TopicPartition[] {
  const topics = new Map(
    subtopologies.map(({ subtopologyId, sourceTopics, repartitionSourceTopics }) => [
      subtopologyId,
      [...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)],
    ]),
  );
  return tasks.flatMap(({ subtopologyId, partition }) =>
    (topics.get(subtopologyId) ?? []).map((topic) => ({ topic, partition })),
  );
}

type WireTaskIds = readonly {
  readonly subtopologyId: string;
  readonly partitions: readonly number[];
}[];

function tasksOf(wire: WireMember["assignment"]): StreamsTasks {
  const flat = (ids: WireTaskIds): StreamsTask[] =>
    ids.flatMap(({ subtopologyId, partitions }) =>
      partitions.map((partition) => ({ subtopologyId, partition })),
    );
  return {
    active: flat(wire.activeTasks),
    standby: flat(wire.standbyTasks),
    warmup: flat(wire.warmupTasks),
  };
}

function subtopologyOf(wire: WireSubtopology): StreamsSubtopology {
  return {
    subtopologyId: wire.subtopologyId,
    sourceTopics: wire.sourceTopics,
    repartitionSinkTopics: wire.repartitionSinkTopics,
    stateChangelogTopics: wire.stateChangelogTopics.map(internalTopicOf),
    repartitionSourceTopics: wire.repartitionSourceTopics.map(internalTopicOf),
  };
}

function internalTopicOf(wire: WireInternalTopic): StreamsInternalTopic {
  const { name, partitions, replicationFactor, topicConfigs } = wire;
  return { name, partitions, replicationFactor, configs: recordOf(topicConfigs) };
}

function topologyOf({ subtopologies, globalStores }: WireTopology): StreamsTopology {
  return {
    subtopologies: subtopologies.map(({ subtopologyId, nodes }) => ({
      subtopologyId,
      nodes: nodes.map(nodeOf),
    })),
    globalStores: globalStores.map(({ source, processor }) => ({
      source: nodeOf(source),
      processor: nodeOf(processor),
    })),
  };
}

function nodeOf({ name, nodeType, sourceTopics, sinkTopic, stores, successors }: WireNode) {
  const kind = nodeKinds[nodeType] ?? "unknown";
  return { name, kind, sourceTopics, sinkTopic, stores, successors };
}

function recordOf(pairs: readonly { readonly key: string; readonly value: string }[]) {
  return Object.fromEntries(pairs.map(({ key, value }) => [key, value]));
}
