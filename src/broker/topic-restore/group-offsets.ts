import type { SavedOffset } from "../../backup/topic-restore/saved-offsets.ts";
import type { TopicImage } from "../../metadata/image.ts";
import { NO_LEADER } from "../../metadata/partition-image.ts";
import { ApiKey } from "../../protocol/apis.ts";
import { ErrorCode, errorName } from "../../protocol/error-code.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
  type OffsetCommitRequest,
  type OffsetCommitResponseInput,
} from "../../protocol/messages/offset-commit.ts";
import { apiCall } from "../../wire/api-call.ts";
import { GROUP_METADATA_TOPIC } from "../metadata/internal-topics.ts";
import { restoreStalled, type RestoreContext } from "./restore-context.ts";

const commitCall = apiCall(ApiKey.OFFSET_COMMIT, offsetCommitRequest, offsetCommitResponse);
/** From version 10 on topics are named by their ids. */
const OWN_CLIENT = { apiVersion: 10, clientId: "topic-restore", clientHost: "" };

/** Commits offsets as an admin client does, so the coordinator refuses if the group has members. */
export async function commitSavedOffsets(
  context: RestoreContext,
  { name, id }: TopicImage,
  groupId: string,
  offsets: readonly SavedOffset[],
): Promise<void> {
  const partitions = offsets.map(({ partition, offset, metadata }) => ({
    partitionIndex: partition,
    committedOffset: offset,
    committedLeaderEpoch: -1,
    committedMetadata: metadata,
  }));
  const { topics = [] } = await sendToCoordinator(context, {
    groupId,
    generationIdOrMemberEpoch: -1,
    memberId: "",
    groupInstanceId: null,
    retentionTimeMs: -1,
    topics: [{ name, topicId: id, partitions }],
  });
  for (const { errorCode = ErrorCode.NONE } of topics.flatMap((topic) => topic.partitions ?? [])) {
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID)
      throw restoreStalled(
        `group ${JSON.stringify(groupId)} has members, so its offsets cannot be set`,
        "Stop the members of the group.",
      );
    if (errorCode !== ErrorCode.NONE)
      throw restoreStalled(
        `the offsets of group ${JSON.stringify(groupId)} cannot be set: ${errorName(errorCode)}`,
        "If this persists, delete the topic and restore it without --groups.",
      );
  }
}

async function sendToCoordinator(
  { groups, metadata, peers, brokerId, topicCreator }: RestoreContext,
  request: OffsetCommitRequest,
): Promise<OffsetCommitResponseInput> {
  await topicCreator.ensure(GROUP_METADATA_TOPIC);
  const partition = groups.partitionFor(request.groupId) ?? 0;
  const leader = metadata.image.partition(GROUP_METADATA_TOPIC, partition)?.leader ?? NO_LEADER;
  // Without a leader, the coordinator of this broker gives the error.
  if (leader !== brokerId && leader !== NO_LEADER)
    return peers.request(leader, commitCall, request);
  return new Promise((resolve) => groups.offsetCommit(OWN_CLIENT, request, resolve));
}
