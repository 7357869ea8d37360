import type { Uuid } from "../../../common/core/uuid.ts";
import type { TopicImage } from "../../metadata/image.ts";
import { NO_DECISION, type Decision } from "../runtime/coordinator-machine.ts";
import type { GroupMachine } from "./group-machine.ts";
import { NO_TOPIC_ID, offsetTombstone, type GroupRecord } from "./group-records.ts";

/**
 * Deletes the offsets of deleted topics in all groups, and takes them off the lists of share groups. Offsets of a new topic with the same name have
 * another topic id and stay.
 */
export function decideTopicsDeleted(
  machine: GroupMachine,
  topics: ReadonlyMap<Uuid, TopicImage>,
): Decision<GroupRecord, undefined> {
  if (topics.size === 0) return NO_DECISION;
  const idsByName = new Map<string, Set<string>>();
  for (const { name, id } of topics.values()) {
    idsByName.getOrInsert(name, new Set([NO_TOPIC_ID])).add(id);
  }
  const { offsets } = machine;
  const records: GroupRecord[] = [];
  for (const groupId of offsets.groupIds()) {
    for (const { topic, partition, topicId } of offsets.ofGroup(groupId)) {
      if (idsByName.get(topic)?.has(topicId) !== true) continue;
      records.push(offsetTombstone(groupId, topic, partition));
    }
  }
  for (const groupId of offsets.openGroupIds()) {
    for (const { topic, partition, topicId } of offsets.openPartitions(groupId)) {
      if (idsByName.get(topic)?.has(topicId) !== true) continue;
      if (offsets.get(groupId, topic, partition) !== undefined) continue;
      records.push(offsetTombstone(groupId, topic, partition));
    }
  }
  for (const group of machine.groups()) {
    if (group.type !== "share") continue;
    const { state, groupId } = group;
    const initializedTopics = state.initializedTopics.filter(({ topicId }) => !topics.has(topicId));
    if (initializedTopics.length === state.initializedTopics.length) continue;
    const value = { ...state, initializedTopics };
    records.push({ kind: "share-group", part: "state", groupId, entry: "", value });
  }
  return records.length === 0 ? NO_DECISION : { records, reply: undefined, divisible: true };
}
