import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bool, int16, int32, int8, nested, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";
import {
  endpoint,
  keyValue,
  taskIds,
  taskOffset,
  topicInfo,
  topologyDescription,
} from "../structs/streams-groups.ts";

/** v1 description of the topology (KIP-1331), name of the assignor. */
export const streamsGroupDescribeRequest = request(ApiKey.STREAMS_GROUP_DESCRIBE, {
  groupIds: array("0+", "string", { entityType: "groupId" }),
  includeAuthorizedOperations: bool("0+"),
  includeTopologyDescription: bool("1+", { default: false }),
});
export type StreamsGroupDescribeRequest = ValueOf<typeof streamsGroupDescribeRequest>;

const assignment = struct("Assignment", {
  activeTasks: array("0+", taskIds),
  standbyTasks: array("0+", taskIds),
  warmupTasks: array("0+", taskIds),
});

export const streamsGroupDescribeResponse = response(ApiKey.STREAMS_GROUP_DESCRIBE, {
  throttleTimeMs: int32("0+"),
  groups: array(
    "0+",
    struct("DescribedGroup", {
      errorCode: int16("0+"),
      errorMessage: string("0+", { nullableVersions: "0+", default: null }),
      groupId: string("0+", { entityType: "groupId" }),
      groupState: string("0+"),
      groupEpoch: int32("0+"),
      assignmentEpoch: int32("0+"),
      topology: nested(
        "0+",
        struct("Topology", {
          epoch: int32("0+"),
          subtopologies: array(
            "0+",
            struct("Subtopology", {
              subtopologyId: string("0+"),
              sourceTopics: array("0+", "string", { entityType: "topicName" }),
              repartitionSinkTopics: array("0+", "string", { entityType: "topicName" }),
              stateChangelogTopics: array("0+", topicInfo),
              repartitionSourceTopics: array("0+", topicInfo),
            }),
            { nullableVersions: "0+", default: null },
          ),
        }),
        { nullableVersions: "0+", default: null },
      ),
      members: array(
        "0+",
        struct("Member", {
          memberId: string("0+"),
          memberEpoch: int32("0+"),
          instanceId: string("0+", { nullableVersions: "0+", default: null }),
          rackId: string("0+", { nullableVersions: "0+", default: null }),
          clientId: string("0+"),
          clientHost: string("0+"),
          topologyEpoch: int32("0+"),
          processId: string("0+"),
          userEndpoint: nested("0+", endpoint, { nullableVersions: "0+", default: null }),
          clientTags: array("0+", keyValue),
          taskOffsets: array("0+", taskOffset),
          taskEndOffsets: array("0+", taskOffset),
          assignment: nested("0+", assignment),
          targetAssignment: nested("0+", assignment),
          isClassic: bool("0+"),
        }),
      ),
      authorizedOperations: int32("0+", { default: -2147483648 }),
      topologyDescription: nested("1+", topologyDescription, {
        nullableVersions: "1+",
        default: null,
      }),
      topologyDescriptionStatus: int8("1+", { default: 0 }),
      assignorName: string("1+", { nullableVersions: "1+", default: null, ignorable: true }),
    }),
  ),
});
export type StreamsGroupDescribeResponse = ValueOf<typeof streamsGroupDescribeResponse>;
export type StreamsGroupDescribeResponseInput = InputOf<typeof streamsGroupDescribeResponse>;
