import type { Steps } from "../../../broker/turns/turns.ts";
import type { GroupCoordinator } from "../../../coordinator/group/group-coordinator.ts";
import type { GroupRequestContext } from "../../../coordinator/group/group-request.ts";
import type { TopicPartition } from "../../../core/topic-partition.ts";
import type { NodeState } from "../../../server/node-state.ts";
import { EndOffsets } from "./end-offsets.ts";
import { gauge, type Exposition } from "./exposition.ts";

const LABELS = ["consumergroup", "topic", "partition"];
/** Version 7 of OffsetFetch is for one group, and has the names of topics. */
const CONTEXT: GroupRequestContext = { apiVersion: 7, clientId: "", clientHost: "" };

export const groupFamilies = {
  offset: gauge(
    "kafka_consumergroup_current_offset",
    "Offset that the group has committed.",
    LABELS,
  ),
  lag: gauge("kafka_consumergroup_lag", "High watermark minus the committed offset.", LABELS),
} as const;

interface Commit extends TopicPartition {
  readonly group: string;
  readonly offset: number;
}

/** Each group is reported by its coordinator alone. */
export function* addGroups(out: Exposition, { broker }: NodeState): Steps<void> {
  const { groups = [] } = broker.groups.listGroups(CONTEXT, { statesFilter: [], typesFilter: [] });
  const ends = new EndOffsets(broker);
  const commits: Commit[] = [];
  for (const { groupId = "" } of groups) {
    yield;
    for (const commit of commitsOf(broker.groups, groupId)) {
      commits.push(commit);
      ends.want(commit);
      yield;
    }
  }
  yield ends.askLeaders();
  for (const commit of commits) {
    const labels = [commit.group, commit.topic, commit.partition];
    out.add(groupFamilies.offset, commit.offset, labels);
    const end = ends.of(commit);
    if (end !== undefined) out.add(groupFamilies.lag, Math.max(0, end - commit.offset), labels);
    yield;
  }
}

function commitsOf(coordinator: GroupCoordinator, group: string): Commit[] {
  const commits: Commit[] = [];
  // Without `requireStable` the coordinator answers before the call returns.
  const request = { groupId: group, topics: null, groups: [], requireStable: false };
  coordinator.offsetFetch(CONTEXT, request, ({ topics = [] }) => {
    for (const { name: topic = "", partitions = [] } of topics) {
      for (const { partitionIndex: partition = 0, committedOffset: offset = -1 } of partitions) {
        if (offset >= 0) commits.push({ group, topic, partition, offset });
      }
    }
  });
  return commits;
}
