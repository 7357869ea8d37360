import type { Steps } from "../../../../server/broker/turns/turns.ts";
import type { GroupCoordinator } from "../../../../server/coordinator/group/group-coordinator.ts";
import type { GroupRequestContext } from "../../../../server/coordinator/group/group-request.ts";
import { MoldauError } from "../../../../common/core/errors.ts";
import { partitionLag } from "../../../../common/core/counts/lag.ts";
import {
  topicPartitionName,
  type TopicPartition,
} from "../../../../common/core/topic-partition.ts";
import {
  CONSUMER_PROTOCOL_TYPE,
  decodeAssignment,
} from "../../../../libraries/client/group/classic/member-bytes.ts";
import { LogBounds } from "./log-bounds.ts";
import { gauge } from "../../../console/metrics/metric-family.ts";
import type { Exposition } from "./exposition.ts";
import { GroupFailures, type Commit } from "./failure-metrics.ts";
import { ShareLags } from "./share-lag.ts";
import type { WatchedNode } from "./watched-node.ts";

const LABELS = ["consumergroup", "topic", "partition"];
/** Version 7 of OffsetFetch is for one group, and has the names of topics. */
const CONTEXT: GroupRequestContext = { apiVersion: 7, clientId: "", clientHost: "" };

export const groupFamilies = {
  offset: gauge(
    "kafka_consumergroup_current_offset",
    "Offset that the group has committed.",
    LABELS,
  ),
  lag: gauge("kafka_consumergroup_lag", "Offsets that wait for the group.", LABELS),
} as const;

/** Each group is reported by its coordinator alone. */
export function* addGroups(out: Exposition, node: WatchedNode): Steps<void> {
  const { broker } = node;
  const { groups = [] } = broker.groups.listGroups(CONTEXT, { statesFilter: [], typesFilter: [] });
  const logs = new LogBounds(broker);
  const failures = new GroupFailures(out, node);
  const shares = new ShareLags(broker, logs);
  const positions: (TopicPartition & { group: string; offset?: number })[] = [];
  for (const { groupId: group = "", groupType, protocolType } of groups) {
    yield;
    if (groupType?.toLowerCase() === "share") shares.ask(group);
    const commits = commitsOf(broker.groups, group);
    yield* failures.addGroup(group, commits);
    const assigned =
      protocolType === CONSUMER_PROTOCOL_TYPE ? assignedIn(broker.groups, group, groupType) : [];
    const seen = new Set<string>();
    for (const one of [...commits, ...assigned]) {
      const name = topicPartitionName(one.topic, one.partition);
      if (seen.has(name)) continue;
      seen.add(name);
      positions.push({ ...one, group });
      logs.want(one);
      yield;
    }
  }
  yield Promise.all([logs.askLeaders(), failures.readLetters(), shares.answered()]);
  yield* failures.addLetters();
  for (const position of positions) {
    const { group, topic, partition, offset: committed } = position;
    const labels = [group, topic, partition];
    if (committed !== undefined) out.add(groupFamilies.offset, committed, labels);
    const lag = partitionLag({ log: logs.of(position), committed });
    if (lag !== undefined) out.add(groupFamilies.lag, lag.records, labels);
    yield;
  }
  for (const { group, topic, partition, lag } of shares.lags()) {
    out.add(groupFamilies.lag, lag, [group, topic, partition]);
    yield;
  }
}

/** The partitions that the members of a group of consumers read. */
function assignedIn(coordinator: GroupCoordinator, group: string, type = ""): TopicPartition[] {
  const includeAuthorizedOperations = false;
  if (type.toLowerCase() === "consumer") {
    const { groups = [] } = coordinator.consumerGroupDescribe({
      groupIds: [group],
      includeAuthorizedOperations,
    });
    return (groups[0]?.members ?? [])
      .flatMap(({ assignment }) => assignment?.topicPartitions ?? [])
      .flatMap(({ topicName: topic = "", partitions = [] }) =>
        Array.from(partitions, (partition) => ({ topic, partition })),
      );
  }
  const { groups = [] } = coordinator.describeGroups(CONTEXT, {
    groups: [group],
    includeAuthorizedOperations,
  });
  try {
    return (groups[0]?.members ?? []).flatMap(({ memberAssignment }) =>
      memberAssignment ? decodeAssignment(Buffer.from(memberAssignment)) : [],
    );
  } catch (thrown) {
    // The leader of a classic group can send any bytes as an assignment.
    if (thrown instanceof MoldauError) return [];
    throw thrown;
  }
}

function commitsOf(coordinator: GroupCoordinator, group: string): Commit[] {
  const commits: Commit[] = [];
  // Without `requireStable` the coordinator answers before the call returns.
  const request = { groupId: group, topics: null, groups: [], requireStable: false };
  coordinator.offsetFetch(CONTEXT, request, ({ topics = [] }) => {
    for (const { name: topic = "", partitions = [] } of topics) {
      for (const {
        partitionIndex: partition = 0,
        committedOffset: offset = -1,
        metadata,
      } of partitions) {
        if (offset >= 0) commits.push({ group, topic, partition, offset, metadata });
      }
    }
  });
  return commits;
}
