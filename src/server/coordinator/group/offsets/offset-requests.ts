/**
 * OffsetCommit, OffsetFetch and OffsetDelete between their messages and their decisions: looks up topics,
 * handles the versions, and collects the results of several groups.
 */

import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { ZERO_UUID } from "../../../../common/core/uuid.ts";
import type { MetadataImage } from "../../../metadata/image.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type {
  OffsetCommitRequest,
  OffsetCommitResponseInput,
} from "../../../../common/protocol/messages/offset-commit.ts";
import type {
  OffsetDeleteRequest,
  OffsetDeleteResponseInput,
} from "../../../../common/protocol/messages/offset-delete.ts";
import type {
  OffsetFetchRequest,
  OffsetFetchResponseInput,
} from "../../../../common/protocol/messages/offset-fetch.ts";
import type {
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponseInput,
} from "../../../../common/protocol/messages/txn-offset-commit.ts";
import type { ElementOf } from "../../../../common/protocol/schema.ts";
import type { TransactionalProducer } from "../../runtime/coordinator-machine.ts";
import type { GroupRequestContext, GroupRuntime, Respond } from "../group-request.ts";
import { GroupMachine } from "../group-machine.ts";
import {
  decideOffsetCommit,
  MEMBER_EPOCH_VERSION,
  NO_RETENTION_TIME,
  type OffsetToCommit,
} from "./offset-commit.ts";
import { decideOffsetDelete } from "./offset-delete.ts";
import {
  decideStableOffsets,
  none,
  readOffsets,
  type FetchedOffsets,
  type FetchedTopic,
  type OffsetsWanted,
} from "./offset-fetch.ts";

/** The first version that names topics by id. */
const TOPIC_ID_VERSION = 10;
/** The same in TxnOffsetCommit. */
const TRANSACTIONAL_TOPIC_ID_VERSION = 6;
/** The first version with several groups, each with its own error. */
const SEVERAL_GROUPS_VERSION = 8;
/** The first version with an error of the group at the top of the response. */
const TOP_LEVEL_ERROR_VERSION = 2;

interface CommitAnswer {
  partitionIndex: number;
  errorCode: ErrorCode;
}

/** The offsets to commit, and where their results belong in the response. */
interface Commit {
  readonly offsets: OffsetToCommit[];
  /** In the order of the offsets. */
  readonly answers: CommitAnswer[];
}

/** The parts that OffsetCommit and TxnOffsetCommit share. */
interface CommitRequest {
  readonly groupId: string;
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly generationIdOrMemberEpoch: number;
  readonly topics: readonly ElementOf<OffsetCommitRequest["topics"]>[];
}

interface CommitOptions {
  readonly apiVersion: number;
  /** Whether topics are named by id. */
  readonly byId: boolean;
  readonly retentionTimeMs: number;
  /** The transaction that the offsets are part of. */
  readonly transaction?: TransactionalProducer;
}

/** OffsetCommit: refuses unknown partitions, and commits the others. */
export function commitOffsets(
  runtime: GroupRuntime,
  context: GroupRequestContext,
  request: OffsetCommitRequest,
  respond: Respond<OffsetCommitResponseInput>,
): void {
  const { apiVersion } = context;
  const { retentionTimeMs } = request;
  const byId = apiVersion >= TOPIC_ID_VERSION;
  commitRequest(runtime, request, { apiVersion, byId, retentionTimeMs }, respond);
}

/**
 * TxnOffsetCommit, versions 0 to 6: the offsets are committed together with the producer's transaction. Whether the
 * group is in that transaction was looked at before.
 */
export function commitTransactionalOffsets(
  runtime: GroupRuntime,
  context: GroupRequestContext,
  request: TxnOffsetCommitRequest,
  respond: Respond<TxnOffsetCommitResponseInput>,
): void {
  const { producerId, producerEpoch } = request;
  const options: CommitOptions = {
    // Members of the newer protocols have epochs here in every version.
    apiVersion: MEMBER_EPOCH_VERSION,
    byId: context.apiVersion >= TRANSACTIONAL_TOPIC_ID_VERSION,
    retentionTimeMs: NO_RETENTION_TIME,
    transaction: { producerId, producerEpoch },
  };
  commitRequest(runtime, request, options, (response) =>
    respond(options.byId ? response : withOldErrors(response)),
  );
}

/** Producers before version 6 know only the errors of classic groups. */
function withOldErrors({ topics = [] }: OffsetCommitResponseInput): OffsetCommitResponseInput {
  const oldError = (errorCode: number | undefined): number | undefined =>
    errorCode === ErrorCode.STALE_MEMBER_EPOCH || errorCode === ErrorCode.GROUP_ID_NOT_FOUND
      ? ErrorCode.ILLEGAL_GENERATION
      : errorCode;
  return {
    topics: topics.map(({ partitions = [], ...topic }) => ({
      ...topic,
      partitions: partitions.map(({ partitionIndex = 0, errorCode }) => ({
        partitionIndex,
        errorCode: oldError(errorCode) ?? ErrorCode.NONE,
      })),
    })),
  };
}

function commitRequest(
  runtime: GroupRuntime,
  request: CommitRequest,
  options: CommitOptions,
  respond: Respond<OffsetCommitResponseInput>,
): void {
  const { offsets, answers }: Commit = { offsets: [], answers: [] };
  const response: OffsetCommitResponseInput = {
    topics: request.topics.map((topic) =>
      commitTopic(runtime.image, options.byId, topic, { offsets, answers }),
    ),
  };
  if (offsets.length === 0) {
    respond(response);
    return;
  }
  const fail = (error: ErrorCode): void => {
    for (const answer of answers) answer.errorCode = error;
    respond(response);
  };
  const partition = runtime.partitionFor(request.groupId);
  if (partition === undefined) {
    fail(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    return;
  }
  const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch } = request;
  const { apiVersion, retentionTimeMs, transaction } = options;
  runtime.write(partition, {
    ...(transaction === undefined ? {} : { transaction }),
    decide: (machine) =>
      decideOffsetCommit(machine, {
        apiVersion,
        groupId,
        memberId,
        groupInstanceId,
        generationIdOrMemberEpoch,
        retentionTimeMs,
        offsets,
        isTransactional: transaction !== undefined,
      }),
    succeed: (errors) => {
      for (let i = 0; i < answers.length; i++) answers[i]!.errorCode = errors[i]!;
      respond(response);
    },
    fail,
  });
}

function commitTopic(
  image: MetadataImage,
  byId: boolean,
  topic: ElementOf<OffsetCommitRequest["topics"]>,
  commit: Commit,
): ElementOf<OffsetCommitResponseInput["topics"]> {
  const name = byId ? image.topicById(topic.topicId)?.name : topic.name;
  const error = commitError(image, name);
  const count = name === undefined ? 0 : (image.topic(name)?.partitions.length ?? 0);
  const topicId = (byId ? topic.topicId : image.topic(topic.name)?.id) ?? ZERO_UUID;
  const partitions: CommitAnswer[] = [];
  for (const partition of topic.partitions) {
    const { partitionIndex } = partition;
    const exists = partitionIndex >= 0 && partitionIndex < count;
    const answer: CommitAnswer = {
      partitionIndex,
      errorCode: error === ErrorCode.NONE && !exists ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : error,
    };
    partitions.push(answer);
    if (answer.errorCode !== ErrorCode.NONE || name === undefined) continue;
    commit.answers.push(answer);
    commit.offsets.push({
      topic: name,
      topicId,
      partition: partitionIndex,
      offset: partition.committedOffset,
      leaderEpoch: partition.committedLeaderEpoch,
      metadata: partition.committedMetadata,
    });
  }
  return { name: topic.name, topicId: topic.topicId, partitions };
}

function commitError(image: MetadataImage, name: string | undefined): ErrorCode {
  if (name === undefined) return ErrorCode.UNKNOWN_TOPIC_ID;
  return image.topic(name) === undefined ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.NONE;
}

/** One group of an OffsetFetch, in the same form for all versions. */
interface GroupWanted {
  readonly groupId: string;
  readonly memberId: string | null;
  readonly memberEpoch: number;
  readonly topics:
    | readonly {
        readonly name: string;
        readonly topicId: string;
        readonly partitionIndexes: readonly number[];
      }[]
    | null;
}

/** OffsetFetch: reads each group separately, and responds after the last one. */
export function fetchOffsets(
  runtime: GroupRuntime,
  context: GroupRequestContext,
  request: OffsetFetchRequest,
  respond: Respond<OffsetFetchResponseInput>,
): void {
  const wanted = groupsWanted(context.apiVersion, request);
  const fetched: FetchedOffsets[] = [];
  let waiting = wanted.length;
  const respondAll = (): void =>
    respond(
      context.apiVersion >= SEVERAL_GROUPS_VERSION
        ? severalGroups(wanted, fetched)
        : singleGroup(context.apiVersion, request, fetched[0]),
    );
  if (waiting === 0) respondAll();
  for (const [i, group] of wanted.entries()) {
    fetchGroup(runtime, context, group, request.requireStable, (offsets) => {
      fetched[i] = offsets;
      waiting--;
      if (waiting === 0) respondAll();
    });
  }
}

function groupsWanted(apiVersion: number, request: OffsetFetchRequest): readonly GroupWanted[] {
  if (apiVersion >= SEVERAL_GROUPS_VERSION) return request.groups;
  const topics =
    request.topics === null
      ? null
      : request.topics.map(({ name, partitionIndexes }) => ({
          name,
          topicId: ZERO_UUID,
          partitionIndexes,
        }));
  return [{ groupId: request.groupId, memberId: null, memberEpoch: -1, topics }];
}

function fetchGroup(
  runtime: GroupRuntime,
  context: GroupRequestContext,
  group: GroupWanted,
  requireStable: boolean,
  done: (offsets: FetchedOffsets) => void,
): void {
  const { image } = runtime;
  const byId = context.apiVersion >= TOPIC_ID_VERSION;
  /** Topics with an unknown id. */
  const refused: FetchedTopic[] = [];
  const named: { name: string; topicId: string; partitions: readonly number[] }[] = [];
  for (const topic of group.topics ?? []) {
    const name = byId ? image.topicById(topic.topicId)?.name : topic.name;
    if (name !== undefined) {
      const topicId = (byId ? topic.topicId : image.topic(name)?.id) ?? ZERO_UUID;
      named.push({ name, topicId, partitions: topic.partitionIndexes });
    } else {
      const error = ErrorCode.UNKNOWN_TOPIC_ID;
      const partitions = topic.partitionIndexes.map((partition) => none(partition, error));
      refused.push({ name: topic.name, topicId: topic.topicId, partitions });
    }
  }
  const wanted: OffsetsWanted = {
    groupId: group.groupId,
    memberId: group.memberId,
    memberEpoch: group.memberEpoch,
    topics: group.topics === null ? null : named,
  };
  const finish = (offsets: FetchedOffsets): void => {
    if (!("topics" in offsets)) {
      done(offsets);
      return;
    }
    const isFiltered = group.topics === null && byId;
    const answered = isFiltered ? withIds(runtime.image, offsets.topics) : offsets.topics;
    done({ error: ErrorCode.NONE, topics: [...answered, ...refused] });
  };
  ask(runtime, wanted, requireStable, finish);
}

function ask(
  runtime: GroupRuntime,
  wanted: OffsetsWanted,
  requireStable: boolean,
  finish: (offsets: FetchedOffsets) => void,
): void {
  const partition = runtime.partitionFor(wanted.groupId);
  if (partition === undefined) {
    finish({ error: ErrorCode.COORDINATOR_NOT_AVAILABLE });
  } else if (requireStable) {
    runtime.write(partition, {
      decide: (machine) => decideStableOffsets(machine, wanted),
      succeed: finish,
      // OffsetFetch has no COORDINATOR_NOT_AVAILABLE for a log that cannot be written.
      fail: (error) =>
        finish({
          error: error === ErrorCode.COORDINATOR_NOT_AVAILABLE ? ErrorCode.NOT_COORDINATOR : error,
        }),
    });
  } else {
    const machine = runtime.read(partition);
    finish(machine instanceof GroupMachine ? readOffsets(machine, wanted) : { error: machine });
  }
}

/** Adds the ids of topics, and leaves out deleted ones. */
function withIds(image: MetadataImage, topics: readonly FetchedTopic[]): FetchedTopic[] {
  const found: FetchedTopic[] = [];
  for (const topic of topics) {
    const topicId = image.topic(topic.name)?.id;
    if (topicId !== undefined) found.push({ ...topic, topicId });
  }
  return found;
}

function severalGroups(
  wanted: readonly GroupWanted[],
  fetched: readonly FetchedOffsets[],
): OffsetFetchResponseInput {
  return {
    topics: [],
    groups: wanted.map(({ groupId }, i) => {
      const offsets = fetched[i]!;
      return {
        groupId,
        topics: "topics" in offsets ? offsets.topics : [],
        errorCode: offsets.error,
      };
    }),
  };
}

function singleGroup(
  apiVersion: number,
  request: OffsetFetchRequest,
  offsets: FetchedOffsets | undefined,
): OffsetFetchResponseInput {
  if (offsets !== undefined && "topics" in offsets) {
    return { topics: offsets.topics, errorCode: ErrorCode.NONE, groups: [] };
  }
  const errorCode = offsets?.error ?? ErrorCode.UNKNOWN_SERVER_ERROR;
  if (apiVersion >= TOP_LEVEL_ERROR_VERSION) return { topics: [], errorCode, groups: [] };
  const topics = (request.topics ?? []).map(({ name, partitionIndexes }) => ({
    name,
    partitions: partitionIndexes.map((partition) => none(partition, errorCode)),
  }));
  return { topics, groups: [] };
}

type DeleteAnswer = ElementOf<ElementOf<OffsetDeleteResponseInput["topics"]>["partitions"]>;

/** OffsetDelete: an error of the group is the only content of its response. */
export function deleteOffsets(
  runtime: GroupRuntime,
  request: OffsetDeleteRequest,
  respond: Respond<OffsetDeleteResponseInput>,
): void {
  const fail = (errorCode: ErrorCode): void => respond({ errorCode, topics: [] });
  const { groupId } = request;
  const partition = runtime.partitionFor(groupId);
  if (partition === undefined || groupId === "") {
    fail(groupId === "" ? ErrorCode.INVALID_GROUP_ID : ErrorCode.COORDINATOR_NOT_AVAILABLE);
    return;
  }
  const { image } = runtime;
  const offsets: TopicPartition[] = [];
  const refusals = new Map<string, ErrorCode>();
  for (const topic of request.topics) {
    const count = image.topic(topic.name)?.partitions.length ?? 0;
    for (const { partitionIndex } of topic.partitions) {
      if (partitionIndex >= 0 && partitionIndex < count) {
        offsets.push({ topic: topic.name, partition: partitionIndex });
        continue;
      }
      const key = answerKey(topic.name, partitionIndex);
      refusals.set(key, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    }
  }
  runtime.write(partition, {
    decide: (machine) => decideOffsetDelete(machine, groupId, offsets),
    succeed: (deleted) => {
      if (!("partitions" in deleted)) {
        fail(deleted.error);
        return;
      }
      const errors = new Map(refusals);
      for (const [i, { topic, partition: index }] of offsets.entries()) {
        errors.set(answerKey(topic, index), deleted.partitions[i]!);
      }
      respond({
        errorCode: ErrorCode.NONE,
        topics: request.topics.map(({ name, partitions }) => ({
          name,
          partitions: partitions.map(({ partitionIndex }): DeleteAnswer => {
            const errorCode = errors.get(answerKey(name, partitionIndex)) ?? ErrorCode.NONE;
            return { partitionIndex, errorCode };
          }),
        })),
      });
    },
    fail,
  });
}

function answerKey(topic: string, partition: number): string {
  return `${partition}/${topic}`;
}
