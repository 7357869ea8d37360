import type { Route } from "../server/broker/handlers/route.ts";
import { undescribedEpochGroup } from "../server/coordinator/group/consumer/consumer-group-describe.ts";
import { undescribedStreamsGroup } from "../server/coordinator/group/streams/streams-group-describe.ts";
import { assert } from "../common/core/assert.ts";
import { ApiKey } from "../common/protocol/apis.ts";
import { ErrorCode } from "../common/protocol/error-code.ts";
import {
  addPartitionsToTxnRequest,
  addPartitionsToTxnResponse,
} from "../common/protocol/messages/add-partitions-to-txn.ts";
import {
  alterConfigsRequest,
  alterConfigsResponse,
} from "../common/protocol/messages/alter-configs.ts";
import { createAclsRequest, createAclsResponse } from "../common/protocol/messages/create-acls.ts";
import {
  createPartitionsRequest,
  createPartitionsResponse,
} from "../common/protocol/messages/create-partitions.ts";
import {
  createTopicsRequest,
  createTopicsResponse,
} from "../common/protocol/messages/create-topics.ts";
import { deleteAclsRequest, deleteAclsResponse } from "../common/protocol/messages/delete-acls.ts";
import {
  deleteGroupsRequest,
  deleteGroupsResponse,
} from "../common/protocol/messages/delete-groups.ts";
import {
  deleteRecordsRequest,
  deleteRecordsResponse,
} from "../common/protocol/messages/delete-records.ts";
import {
  deleteTopicsRequest,
  deleteTopicsResponse,
} from "../common/protocol/messages/delete-topics.ts";
import {
  describeConfigsRequest,
  describeConfigsResponse,
} from "../common/protocol/messages/describe-configs.ts";
import {
  alterReplicaLogDirsRequest,
  alterReplicaLogDirsResponse,
} from "../common/protocol/messages/alter-replica-log-dirs.ts";
import {
  alterClientQuotasRequest,
  alterClientQuotasResponse,
} from "../common/protocol/messages/alter-client-quotas.ts";
import {
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
} from "../common/protocol/messages/alter-user-scram-credentials.ts";
import {
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
} from "../common/protocol/messages/describe-share-group-offsets.ts";
import {
  shareGroupDescribeRequest,
  shareGroupDescribeResponse,
} from "../common/protocol/messages/share-group-describe.ts";
import {
  consumerGroupDescribeRequest,
  consumerGroupDescribeResponse,
} from "../common/protocol/messages/consumer-group-describe.ts";
import {
  describeGroupsRequest,
  describeGroupsResponse,
} from "../common/protocol/messages/describe-groups.ts";
import {
  describeTransactionsRequest,
  describeTransactionsResponse,
} from "../common/protocol/messages/describe-transactions.ts";
import {
  electLeadersRequest,
  electLeadersResponse,
} from "../common/protocol/messages/elect-leaders.ts";
import {
  fetchRequest,
  fetchResponse,
  type FetchRequest,
} from "../common/protocol/messages/fetch.ts";
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from "../common/protocol/messages/find-coordinator.ts";
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from "../common/protocol/messages/incremental-alter-configs.ts";
import { leaveGroupRequest, leaveGroupResponse } from "../common/protocol/messages/leave-group.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../common/protocol/messages/list-offsets.ts";
import type { MetadataResponseInput } from "../common/protocol/messages/metadata.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../common/protocol/messages/offset-commit.ts";
import {
  offsetFetchRequest,
  offsetFetchResponse,
} from "../common/protocol/messages/offset-fetch.ts";
import {
  offsetForLeaderEpochRequest,
  offsetForLeaderEpochResponse,
} from "../common/protocol/messages/offset-for-leader-epoch.ts";
import { produceRequest, produceResponse } from "../common/protocol/messages/produce.ts";
import {
  txnOffsetCommitRequest,
  txnOffsetCommitResponse,
} from "../common/protocol/messages/txn-offset-commit.ts";
import {
  streamsGroupDescribeRequest,
  streamsGroupDescribeResponse,
} from "../common/protocol/messages/streams-group-describe.ts";
import type { AnyMessage, InputOf, ValueOf } from "../common/protocol/schema.ts";

/** Makes a response that has the same error for everything in the request. */
interface ErrorAnswer {
  answer(request: unknown, errorCode: ErrorCode, version: number): object | "close";
}

/** An entry of the table, with the key of the request's API. */
function errorAnswer<Q extends AnyMessage, R extends AnyMessage>(
  { traits }: Q,
  _response: R,
  answer: (request: ValueOf<Q>, errorCode: ErrorCode, version: number) => InputOf<R> | "close",
): [number | undefined, ErrorAnswer] {
  return [traits.apiKey, { answer }];
}

const NO_OFFSET = -1;
const NO_ACKS = 0;
/** From this version on a request may have several of them. */
const OFFSET_FETCH_GROUPS_VERSION = 8;
const FIND_COORDINATOR_LIST_VERSION = 4;

/** Errors of a whole Fetch, not of its partitions. */
const sessionErrors: readonly ErrorCode[] = [
  ErrorCode.FETCH_SESSION_ID_NOT_FOUND,
  ErrorCode.INVALID_FETCH_SESSION_EPOCH,
  ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR,
];

const byApi: ReadonlyMap<number | undefined, ErrorAnswer> = new Map([
  errorAnswer(
    electLeadersRequest,
    electLeadersResponse,
    ({ topicPartitions }, errorCode, version) => ({
      ...(version === 0 ? {} : { errorCode }),
      replicaElectionResults: (topicPartitions ?? []).map(({ topic, partitions }) => ({
        topic,
        partitionResult: partitions.map((partitionId) => ({ partitionId, errorCode })),
      })),
    }),
  ),
  errorAnswer(produceRequest, produceResponse, ({ acks, topicData }, errorCode) => {
    // With acks=0 there is no response: an error closes the connection.
    if (acks === NO_ACKS) return "close";
    return {
      responses: topicData.map(({ name, topicId, partitionData }) => ({
        name,
        topicId,
        partitionResponses: partitionData.map(({ index }) => ({
          index,
          errorCode,
          baseOffset: NO_OFFSET,
        })),
      })),
    };
  }),
  errorAnswer(fetchRequest, fetchResponse, ({ topics }, errorCode) => {
    if (sessionErrors.includes(errorCode)) return { errorCode };
    return {
      responses: topics.map(({ topic, topicId, partitions }) => ({
        topic,
        topicId,
        partitions: partitions.map(({ partition }) => ({
          partitionIndex: partition,
          errorCode,
          highWatermark: NO_OFFSET,
          records: null,
        })),
      })),
    };
  }),
  errorAnswer(listOffsetsRequest, listOffsetsResponse, ({ topics }, errorCode) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    })),
  })),
  errorAnswer(
    offsetForLeaderEpochRequest,
    offsetForLeaderEpochResponse,
    ({ topics }, errorCode) => ({
      topics: topics.map(({ topic, partitions }) => ({
        topic,
        partitions: partitions.map(({ partition }) => ({ partition, errorCode })),
      })),
    }),
  ),
  errorAnswer(offsetCommitRequest, offsetCommitResponse, ({ topics }, errorCode) => ({
    topics: topics.map(({ name, topicId, partitions }) => ({
      name,
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    })),
  })),
  errorAnswer(txnOffsetCommitRequest, txnOffsetCommitResponse, ({ topics }, errorCode) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    })),
  })),
  errorAnswer(offsetFetchRequest, offsetFetchResponse, ({ groups }, errorCode, version) =>
    version < OFFSET_FETCH_GROUPS_VERSION
      ? { errorCode }
      : { groups: groups.map(({ groupId }) => ({ groupId, errorCode })) },
  ),
  errorAnswer(addPartitionsToTxnRequest, addPartitionsToTxnResponse, (request, errorCode) => ({
    errorCode,
    resultsByTopicV3AndBelow: request.v3AndBelowTopics.map(({ name, partitions }) => ({
      name,
      resultsByPartition: partitions.map((partitionIndex) => ({
        partitionIndex,
        partitionErrorCode: errorCode,
      })),
    })),
  })),
  errorAnswer(
    findCoordinatorRequest,
    findCoordinatorResponse,
    ({ coordinatorKeys }, errorCode, version) => {
      const none = { nodeId: -1, port: -1, errorCode };
      return version < FIND_COORDINATOR_LIST_VERSION
        ? none
        : { coordinators: coordinatorKeys.map((key) => ({ key, ...none })) };
    },
  ),
  errorAnswer(leaveGroupRequest, leaveGroupResponse, ({ members }, errorCode) => ({
    errorCode,
    members: members.map(({ memberId, groupInstanceId }) => ({
      memberId,
      groupInstanceId,
      errorCode,
    })),
  })),
  errorAnswer(describeGroupsRequest, describeGroupsResponse, ({ groups }, errorCode) => ({
    groups: groups.map((groupId) => ({ groupId, errorCode })),
  })),
  errorAnswer(shareGroupDescribeRequest, shareGroupDescribeResponse, ({ groupIds }, errorCode) => ({
    groups: groupIds.map((groupId) => undescribedEpochGroup(groupId, errorCode)),
  })),
  errorAnswer(
    describeShareGroupOffsetsRequest,
    describeShareGroupOffsetsResponse,
    ({ groups }, errorCode) => ({
      groups: groups.map(({ groupId }) => ({ groupId, topics: [], errorCode })),
    }),
  ),
  errorAnswer(alterReplicaLogDirsRequest, alterReplicaLogDirsResponse, ({ dirs }, errorCode) => ({
    results: dirs.flatMap(({ topics }) =>
      topics.map(({ name, partitions }) => ({
        topicName: name,
        partitions: partitions.map((partitionIndex) => ({ partitionIndex, errorCode })),
      })),
    ),
  })),
  errorAnswer(
    streamsGroupDescribeRequest,
    streamsGroupDescribeResponse,
    ({ groupIds }, errorCode) => ({
      groups: groupIds.map((groupId) => undescribedStreamsGroup(groupId, errorCode)),
    }),
  ),
  errorAnswer(alterClientQuotasRequest, alterClientQuotasResponse, ({ entries }, errorCode) => ({
    entries: entries.map(({ entity }) => ({ errorCode, errorMessage: null, entity })),
  })),
  errorAnswer(
    alterUserScramCredentialsRequest,
    alterUserScramCredentialsResponse,
    ({ deletions, upsertions }, errorCode) => ({
      results: [...new Set([...deletions, ...upsertions].map(({ name }) => name))].map((user) => {
        return { user, errorCode, errorMessage: null };
      }),
    }),
  ),
  errorAnswer(
    consumerGroupDescribeRequest,
    consumerGroupDescribeResponse,
    ({ groupIds }, errorCode) => ({
      groups: groupIds.map((groupId) => ({
        errorCode,
        groupId,
        groupState: "",
        groupEpoch: 0,
        assignmentEpoch: 0,
        assignorName: "",
        members: [],
      })),
    }),
  ),
  errorAnswer(deleteGroupsRequest, deleteGroupsResponse, ({ groupsNames }, errorCode) => ({
    results: groupsNames.map((groupId) => ({ groupId, errorCode })),
  })),
  errorAnswer(createTopicsRequest, createTopicsResponse, ({ topics }, errorCode) => ({
    topics: topics.map(({ name }) => ({ name, errorCode, errorMessage: null })),
  })),
  errorAnswer(deleteTopicsRequest, deleteTopicsResponse, (request, errorCode) => ({
    responses: [
      ...request.topicNames.map((name) => ({ name, errorCode })),
      ...request.topics.map(({ name, topicId }) => ({ name, topicId, errorCode })),
    ],
  })),
  errorAnswer(createPartitionsRequest, createPartitionsResponse, ({ topics }, errorCode) => ({
    results: topics.map(({ name }) => ({ name, errorCode })),
  })),
  errorAnswer(deleteRecordsRequest, deleteRecordsResponse, ({ topics }, errorCode) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode,
        lowWatermark: NO_OFFSET,
      })),
    })),
  })),
  errorAnswer(describeConfigsRequest, describeConfigsResponse, ({ resources }, errorCode) => ({
    results: resources.map(({ resourceType, resourceName }) => ({
      resourceType,
      resourceName,
      errorCode,
    })),
  })),
  errorAnswer(alterConfigsRequest, alterConfigsResponse, ({ resources }, errorCode) => ({
    responses: resources.map(({ resourceType, resourceName }) => ({
      resourceType,
      resourceName,
      errorCode,
    })),
  })),
  errorAnswer(
    incrementalAlterConfigsRequest,
    incrementalAlterConfigsResponse,
    ({ resources }, errorCode) => ({
      responses: resources.map(({ resourceType, resourceName }) => ({
        resourceType,
        resourceName,
        errorCode,
      })),
    }),
  ),
  errorAnswer(createAclsRequest, createAclsResponse, ({ creations }, errorCode) => ({
    results: creations.map(() => ({ errorCode })),
  })),
  errorAnswer(deleteAclsRequest, deleteAclsResponse, ({ filters }, errorCode) => ({
    filterResults: filters.map(() => ({ errorCode })),
  })),
  errorAnswer(
    describeTransactionsRequest,
    describeTransactionsResponse,
    ({ transactionalIds }, errorCode) => ({
      transactionStates: transactionalIds.map((transactionalId) => ({
        transactionalId,
        errorCode,
      })),
    }),
  ),
]);

/** A response with an error. */
export interface ErrorAnswerTo {
  /** `close` closes the connection instead. */
  readonly answer: object | "close";
  /** False if the client must first send another request, whose response can have the error. */
  readonly saysIt: boolean;
}

/** A response with the error for everything in the request, or for the whole response if the API has that. */
export function errorAnswerTo(
  route: Route,
  request: unknown,
  { errorCode, version }: { readonly errorCode: ErrorCode; readonly version: number },
): ErrorAnswerTo {
  const { key, response } = route;
  if (key === ApiKey.FETCH && !sessionErrors.includes(errorCode) && incremental.is(request)) {
    // In a fetch session the response can only have partitions that the request names.
    return { answer: { errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND }, saysIt: false };
  }
  const found = byApi.get(key);
  if (found !== undefined)
    return { answer: found.answer(request, errorCode, version), saysIt: true };
  assert(response.fields["errorCode"] !== undefined, "the response must have an error code field", {
    key,
  });
  return { answer: { errorCode }, saysIt: true };
}

/** Whether responses of an API can have an error. */
export function hasErrorAnswer({ key, response }: Route): boolean {
  return key === ApiKey.METADATA || byApi.has(key) || response.fields["errorCode"] !== undefined;
}

interface FetchKind {
  is(request: unknown): boolean;
}

/** Whether it is an incremental fetch, which names only changed partitions. */
const incremental: FetchKind = {
  is: ({ sessionId, sessionEpoch }: FetchRequest) => sessionId !== 0 && sessionEpoch > 0,
};

/** A Metadata response with an error for every topic; its brokers are unchanged. */
export function refuseTopics(response: MetadataResponseInput, errorCode: ErrorCode): object {
  const { topics = [] } = response;
  return {
    ...response,
    topics: topics.map(({ name, topicId }) => ({ name, topicId, errorCode })),
  };
}
