import type { ConsumerGroup } from "../../../src/server/coordinator/group/consumer/consumer-group.ts";
import type { TopicPartitions } from "../../../src/server/coordinator/group/consumer/topic-partitions.ts";
import { describeConsumerGroup } from "../../../src/server/coordinator/group/consumer/consumer-group-describe.ts";
import { ENDLESS_LEASE } from "../../../src/server/coordinator/group/coordinator-lease.ts";
import { defaultGroupCoordinatorSettings } from "../../../src/server/coordinator/group/default-settings.fixture.ts";
import { GroupMachine } from "../../../src/server/coordinator/group/group-machine.ts";
import { describeShareGroup } from "../../../src/server/coordinator/group/share/share-group-describe.ts";
import {
  requiredTopics,
  sourceTopicsOf,
} from "../../../src/server/coordinator/group/streams/configure-topology.ts";
import { describeStreamsGroup } from "../../../src/server/coordinator/group/streams/streams-group-describe.ts";
import type { StreamsGroup } from "../../../src/server/coordinator/group/streams/streams-group.ts";
import { taskKey, taskKeys } from "../../../src/server/coordinator/group/streams/tasks.ts";
import {
  NO_DECISION,
  NO_TRANSACTION,
} from "../../../src/server/coordinator/runtime/coordinator-machine.ts";
import { isCommitMarker } from "../../../src/server/coordinator/runtime/end-marker.ts";
import { Timeline } from "../../../src/server/coordinator/runtime/timeline.ts";
import { MetadataImage } from "../../../src/server/metadata/image.ts";
import { ErrorCode } from "../../../src/common/protocol/error-code.ts";
import type { AnyBatchView } from "../../../src/common/records/legacy.ts";
import { silentLogger } from "../../../src/common/logging/logger.ts";
import type { Broker } from "../../../src/server/broker/broker.ts";
import type { Partition } from "../../../src/server/broker/partition/partition.ts";
import { GROUP_METADATA_TOPIC } from "../../../src/server/broker/metadata/internal-topics.ts";
import type { GroupCoordinator } from "../../../src/server/coordinator/group/group-coordinator.ts";
import type { CommittedGroup } from "../history/cluster-history.ts";
import type { History } from "../history/history.ts";
import type { ClusterUnderTest } from "./cluster-under-test.ts";
import type { NodeUnderTest } from "./node-under-test.ts";
import { storedBatches } from "./stored-batches.ts";

/** The groups of one partition of `__consumer_offsets`, as its committed records give them. */
interface Replayed {
  readonly machine: GroupMachine;
  nextOffset: number;
}

/**
 * Replays the committed part of `__consumer_offsets`, which all replicas have in common, and shows checkers the groups after each
 * batch. Then it compares them with those of their coordinators.
 */
export class CommittedGroups {
  readonly #cluster: ClusterUnderTest;
  readonly #history: History;
  readonly #partitions = new Map<number, Replayed>();
  /** The newest metadata that a node has had. */
  #image = MetadataImage.empty;

  constructor(cluster: ClusterUnderTest, history: History) {
    this.#cluster = cluster;
    this.#history = history;
  }

  observe(): void {
    const brokers = this.#cluster.nodes.flatMap((under) =>
      under.isUp && under.node !== undefined ? [{ under, broker: under.node.broker }] : [],
    );
    for (const { broker } of brokers) {
      const { image } = broker;
      if (image.provenance.offset > this.#image.provenance.offset) this.#image = image;
    }
    const count = this.#image.topic(GROUP_METADATA_TOPIC)?.partitions.length ?? 0;
    for (let index = 0; index < count; index++) {
      for (const { under, broker } of brokers) {
        const partition = broker.replicas.partitionOf(GROUP_METADATA_TOPIC, index);
        if (partition === undefined || partition.isOffline) continue;
        const replayed = this.#replay(under, partition);
        if (partition.isLeader && partition.highWatermark === replayed.nextOffset) {
          this.#compare(replayed.machine, broker);
        }
      }
    }
  }

  #replay(under: NodeUnderTest, partition: Partition): Replayed {
    const { partition: index, log, highWatermark } = partition;
    let replayed = this.#partitions.get(index);
    if (replayed === undefined) {
      replayed = { machine: emptyMachine(index), nextOffset: 0 };
      this.#partitions.set(index, replayed);
    }
    const range = {
      fromOffset: replayed.nextOffset,
      toOffset: under.readableEnd(log.name, highWatermark),
    };
    for (const batch of storedBatches(under.host.disk, log.folder, range)) {
      for (const id of replayBatch(replayed.machine, batch)) this.#emit(replayed.machine, id);
      replayed.nextOffset = batch.nextOffset;
    }
    return replayed;
  }

  #emit(machine: GroupMachine, groupId: string): void {
    const group = machine.group(groupId);
    if (group?.type === "consumer" || group?.type === "streams") {
      this.#history.emit({ kind: "group committed", group: viewOf(group, this.#image) });
    } else if (group?.type === "classic") this.#history.emit({ kind: "group is classic", groupId });
  }

  #compare(machine: GroupMachine, { groups, image }: Broker): void {
    machine.onLoaded(image);
    for (const { groupId, type } of machine.groups()) {
      // Classic groups also have state that is not in the log.
      if (type === "classic" || groups.availability(groupId) !== ErrorCode.NONE) continue;
      const [live, replayed] = describe[type](groups, machine, groupId);
      this.#history.emit({ kind: "group replayed", groupId, live, replayed });
    }
  }
}

/** What the coordinator says about a group of each type, and what the replayed state gives. */
const describe: Record<
  "consumer" | "share" | "streams",
  (groups: GroupCoordinator, machine: GroupMachine, groupId: string) => readonly [string, string]
> = {
  consumer: (groups, machine, groupId) => [
    textOf(groups.consumerGroupDescribe(requestFor(groupId)).groups?.[0]),
    textOf(describeConsumerGroup(machine, groupId)),
  ],
  share: (groups, machine, groupId) => [
    textOf(groups.shareGroupDescribe(requestFor(groupId)).groups?.[0]),
    textOf(describeShareGroup(machine, groupId)),
  ],
  streams: (groups, machine, groupId) => [
    textOf(groups.streamsGroupDescribe(requestFor(groupId)).groups?.[0]),
    textOf(describeStreamsGroup(machine, groupId)),
  ],
};

function requestFor(groupId: string) {
  return {
    groupIds: [groupId],
    includeAuthorizedOperations: false,
    includeTopologyDescription: false,
  };
}

/** The order of members is not part of the state. */
function textOf(group: { readonly members?: readonly object[] | undefined } | undefined): string {
  const members = (group?.members ?? []).map((member) => JSON.stringify(member)).sort();
  return `${JSON.stringify({ ...group, members: [] })} ${members.join(" ")}`;
}

function emptyMachine(partition: number): GroupMachine {
  const timeline = new Timeline();
  timeline.tracking = false;
  const timers = { schedule: () => undefined, cancel: () => undefined, isScheduled: () => false };
  const none = (): Promise<ErrorCode> => Promise.resolve(ErrorCode.NONE);
  const summary = () =>
    Promise.resolve({ errorCode: ErrorCode.NONE, stateEpoch: 1, startOffset: 0 });
  return new GroupMachine(
    { partition, timeline, timers },
    {
      nowMs: () => 0,
      newUuid: () => "",
      settings: defaultGroupCoordinatorSettings.groups,
      logger: silentLogger,
      lease: ENDLESS_LEASE,
      shareState: { initialize: none, delete: none, summary },
    },
    {
      onLoaded: () => undefined,
      onMetadata: () => NO_DECISION,
      onUnloaded: () => undefined,
      decideRemoval: () => NO_DECISION,
    },
  );
}

/** Returns the ids of the groups that the batch has changed. */
function replayBatch(machine: GroupMachine, batch: AnyBatchView): Set<string> {
  const changed = new Set<string>();
  const isControl = batch.magic === 2 && batch.isControl;
  const producerId = batch.magic === 2 && batch.isTransactional ? batch.producerId : NO_TRANSACTION;
  for (const { key, value, offset } of batch.records()) {
    if (key === null) continue;
    if (isControl) {
      const commit = isCommitMarker(key);
      if (commit !== undefined) machine.replayEndTransaction(producerId, commit);
      continue;
    }
    const record = machine.decode(key, value);
    if (record === undefined) continue;
    machine.replay(record, offset, producerId);
    changed.add(record.groupId);
  }
  return changed;
}

function viewOf(group: ConsumerGroup | StreamsGroup, image: MetadataImage): CommittedGroup {
  const { groupId, epoch, assignment } = group;
  const members: Iterable<readonly [string, { readonly instanceId: string | null }]> =
    group.members();
  return {
    groupId,
    epoch,
    assignmentEpoch: assignment.epoch,
    state: group.committedState(),
    members: Array.from(members, ([memberId, { instanceId }]) => ({
      memberId,
      instanceId,
      epoch: group.current(memberId).memberEpoch,
      owned: ownedBy(group, memberId),
    })),
    ...(group.type === "consumer"
      ? { parts: targetsOf(group), missingTopics: [] }
      : tasksOf(group, image)),
  };
}

function ownedBy(group: ConsumerGroup | StreamsGroup, memberId: string): string[] {
  if (group.type === "consumer") {
    const { assignedPartitions, partitionsPendingRevocation } = group.current(memberId);
    return [...namesOf(assignedPartitions), ...namesOf(partitionsPendingRevocation)];
  }
  const { activeTasks, activeTasksPendingRevocation } = group.current(memberId);
  return [...taskKeys(activeTasks), ...taskKeys(activeTasksPendingRevocation)];
}

function targetsOf(group: ConsumerGroup): string[] {
  return Array.from(group.members(), ([memberId]) => namesOf(group.target(memberId))).flat();
}

function namesOf(topics: readonly TopicPartitions[]): string[] {
  return topics.flatMap(({ topicId, partitions }) =>
    partitions.map((partition) => `${topicId}-${partition}`),
  );
}

function tasksOf(
  { topology }: StreamsGroup,
  image: MetadataImage,
): Pick<CommittedGroup, "parts" | "missingTopics"> {
  if (topology === undefined) return { parts: [], missingTopics: [] };
  const countOf = (name: string): number => image.topic(name)?.partitions.length ?? 0;
  const parts = topology.subtopologies.flatMap((part) => {
    const length = Math.max(0, ...sourceTopicsOf(part).map(countOf));
    return Array.from({ length }, (_, partition) => taskKey(part.subtopologyId, partition));
  });
  return {
    parts,
    missingTopics: [...requiredTopics(topology)].filter((name) => countOf(name) === 0),
  };
}
