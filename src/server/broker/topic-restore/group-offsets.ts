import { metadataIn } from "../../../common/records/done-note.ts";
import { isShareGroup, type SavedOffset } from "../../backup/topic-restore/saved-offsets.ts";
import type { TopicImage } from "../../metadata/image.ts";
import { NO_LEADER } from "../../metadata/partition-image.ts";
import { ErrorCode, errorName } from "../../../common/protocol/error-code.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
  type OffsetCommitRequest,
  type OffsetCommitResponseInput,
} from "../../../common/protocol/messages/offset-commit.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import { GROUP_METADATA_TOPIC } from "../metadata/internal-topics.ts";
import { restoreStalled, type RestoreContext } from "./restore-context.ts";
import { planGroupOffsets } from "../../backup/topic-restore/group-plan.ts";
import type { BackupRequest } from "../../../common/protocol/backup-request.ts";
import type { SavedGroup } from "../../../common/protocol/group-restore.ts";
import {
  alterShareGroupOffsetsRequest,
  alterShareGroupOffsetsResponse,
  type AlterShareGroupOffsetsResponseInput,
} from "../../../common/protocol/messages/alter-share-group-offsets.ts";
import { DeliveryState } from "../share/share-records.ts";

const commitCall = apiCall(offsetCommitRequest, offsetCommitResponse);
/** From version 10 on topics are named by their ids. */
const OWN_CLIENT = { apiVersion: 10, clientId: "topic-restore", clientHost: "" };

const alterCall = apiCall(alterShareGroupOffsetsRequest, alterShareGroupOffsetsResponse);

/** Sets offsets as an admin client does. A group with members accepts that only while the topic is being restored. */
export function commitSavedOffsets(
  context: RestoreContext,
  topic: TopicImage,
  groupId: string,
  offsets: readonly SavedOffset[],
): Promise<void> {
  return (isShareGroup(offsets) ? setShareState : commitOffsets)(context, topic, groupId, offsets);
}

/** Gives a group without members the offsets that it had at a recovery point. */
export async function restoreGroup(
  context: RestoreContext,
  { group: choice, isDryRun }: Pick<BackupRequest, "group" | "isDryRun">,
  signal: AbortSignal,
): Promise<SavedGroup> {
  await context.confirmMetadata(signal);
  const { image } = context.metadata;
  const saved = await planGroupOffsets(context, image, choice);
  if (isDryRun) return saved;
  for (const [name, offsets] of Map.groupBy(saved.positions, ({ topic }) => topic))
    await commitSavedOffsets(context, image.topic(name)!, choice.group, offsets);
  context.logger.info(
    `group ${JSON.stringify(choice.group)} has the offsets of recovery point ${saved.point}, as a client asked`,
  );
  return saved;
}

async function commitOffsets(
  context: RestoreContext,
  { name, id }: TopicImage,
  groupId: string,
  offsets: readonly SavedOffset[],
): Promise<void> {
  const partitions = offsets.map(({ partition, offset, metadata }) => ({
    partitionIndex: partition,
    committedOffset: offset,
    committedLeaderEpoch: -1,
    committedMetadata: metadataIn({ offset, metadata }, id),
  }));
  const request: OffsetCommitRequest = {
    groupId,
    generationIdOrMemberEpoch: -1,
    memberId: "",
    groupInstanceId: null,
    retentionTimeMs: -1,
    topics: [{ name, topicId: id, partitions }],
  };
  const peer = await remoteCoordinator(context, groupId);
  const { topics = [] }: OffsetCommitResponseInput = await (peer === undefined
    ? new Promise<OffsetCommitResponseInput>((resolve) =>
        context.groups.offsetCommit(OWN_CLIENT, request, resolve),
      )
    : context.peers.request(peer, commitCall, request));
  for (const { errorCode } of topics.flatMap((topic) => topic.partitions ?? []))
    check(groupId, errorCode);
}

/** Sets the start offsets, and then the acknowledgements and delivery counts of the records after them. */
async function setShareState(
  context: RestoreContext,
  { name, id: topicId, partitions: states }: TopicImage,
  groupId: string,
  offsets: readonly SavedOffset[],
): Promise<void> {
  const { groups, peers, shareState } = context;
  const partitions = offsets.map(({ partition, offset }) => ({
    partitionIndex: partition,
    startOffset: offset,
  }));
  const request = { groupId, topics: [{ topicName: name, partitions }] };
  const peer = await remoteCoordinator(context, groupId);
  const response: AlterShareGroupOffsetsResponseInput = await (peer === undefined
    ? groups.alterShareGroupOffsets(request)
    : peers.request(peer, alterCall, request));
  const results = response.responses?.flatMap((topic) => topic.partitions ?? []) ?? [];
  for (const { errorCode } of [response, ...results]) check(groupId, errorCode);
  for (const { partition, offset: startOffset, shareBatches: batches = [] } of offsets) {
    if (batches.length === 0) continue;
    const key = { groupId, topicId, partition };
    const { errorCode, stateEpoch, leaderEpoch: storedEpoch } = await shareState.summary(key);
    check(groupId, errorCode);
    // The state would otherwise be truncated to the end of the stored epoch.
    const leaderEpoch = Math.max(storedEpoch, states[partition]?.leaderEpoch ?? 0);
    const deliveryCompleteCount = batches
      .filter(
        ({ deliveryState }) =>
          deliveryState === DeliveryState.ACKNOWLEDGED || deliveryState === DeliveryState.ARCHIVED,
      )
      .reduce((sum, { firstOffset, lastOffset }) => sum + lastOffset - firstOffset + 1, 0);
    const state = { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount, batches };
    check(groupId, await shareState.write(key, state));
  }
}

function check(groupId: string, errorCode: number = ErrorCode.NONE): void {
  if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.NON_EMPTY_GROUP)
    throw restoreStalled(
      `group ${JSON.stringify(groupId)} has members, so its offsets cannot be set`,
      "Stop the members of the group.",
    );
  if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND)
    throw restoreStalled(
      `group ${JSON.stringify(groupId)} has another type than in the backup, so its offsets cannot be set`,
      "Delete the present group.",
    );
  if (errorCode !== ErrorCode.NONE)
    throw restoreStalled(
      `the offsets of group ${JSON.stringify(groupId)} cannot be set: ${errorName(errorCode)}`,
      "Check that the group has a coordinator, and run the command again. A topic can also be restored without --groups.",
    );
}

/** Returns `undefined` if this broker responds. Without a leader, its coordinator gives the error. */
async function remoteCoordinator(
  { groups, metadata, brokerId, topicCreator }: RestoreContext,
  groupId: string,
): Promise<number | undefined> {
  await topicCreator.ensure(GROUP_METADATA_TOPIC);
  const partition = groups.partitionFor(groupId) ?? 0;
  const leader = metadata.image.partition(GROUP_METADATA_TOPIC, partition)?.leader ?? NO_LEADER;
  return leader === brokerId || leader === NO_LEADER ? undefined : leader;
}
