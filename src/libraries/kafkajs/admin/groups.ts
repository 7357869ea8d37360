import * as client from "../../client/calls/groups.ts";
import { valueOf } from "../../client/calls/outcome.ts";
import { brokerIds, byCoordinator, callOptions } from "../../client/calls/requests/routes.ts";
import { resultOf } from "../../client/calls/requests/settle.ts";
import { KafkaError } from "../../client/errors/errors.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  describeGroupsRequest,
  describeGroupsResponse,
  type DescribeGroupsResponse,
} from "../../../common/protocol/messages/describe-groups.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import { KafkaJSDeleteGroupsError, KafkaJSGroupCoordinatorNotFound } from "../errors/errors.ts";
import { checkArray, checkString } from "./arguments.ts";
import { asDeclared, refusalOf, type Call, type Run } from "./call.ts";
import type {
  DeleteGroupsResult,
  GroupDescription,
  GroupDescriptions,
  GroupOverview,
} from "./types.ts";

// Until version 5, a group that does not exist has the state `Dead` and no error, as kafkajs reports it.
const describeGroupsCall = apiCall(describeGroupsRequest, describeGroupsResponse, 5);

export function checkGroupIds(groupIds: readonly string[]): void {
  checkArray(groupIds, "groupIds array");
  // kafkajs prints the result of its check in place of the id.
  for (const groupId of groupIds) checkString(groupId, "Invalid groupId name: true");
}

/** Finds the coordinators of all groups, so that a call changes nothing if the user may not see one of them. */
export async function findCoordinators(
  { cluster, deadline }: Call,
  groupIds: readonly string[],
): Promise<void> {
  try {
    await deadline.retry(() =>
      Promise.all(groupIds.map((groupId) => cluster.coordinatorNodeOf(groupId, deadline))),
    );
  } catch (thrown) {
    if (!(thrown instanceof KafkaError) || thrown.errorCode === undefined) throw thrown;
    throw new KafkaJSGroupCoordinatorNotFound(
      `Failed to find group coordinator: ${thrown.message}`,
    );
  }
}

export function listGroups(run: Run): Promise<{ groups: GroupOverview[] }> {
  return run(async ({ cluster, deadline }) => {
    // A broker that joined since the last metadata may coordinate groups too.
    await brokerIds(cluster, deadline);
    const groups = await client.listGroups(cluster, callOptions(deadline));
    return { groups: groups.map(({ group, protocolType }) => ({ groupId: group, protocolType })) };
  });
}

/** Describes groups, with the subscriptions and assignments of their members as bytes. */
export async function describeGroups(
  { cluster, deadline }: Call,
  groupIds: readonly string[],
): Promise<GroupDescriptions> {
  await findCoordinators({ cluster, deadline }, groupIds);
  const settled = await byCoordinator<string, GroupDescription>({
    cluster,
    deadline,
    items: groupIds,
    keyOf: (group) => group,
    contextOf: (group) => ({ api: "DescribeGroups", group }),
    async ask(connection, groups, settle) {
      const bounds = cluster.bounds(deadline);
      const response = await connection.request(describeGroupsCall, { groups }, bounds);
      for (const group of response.groups) {
        settle.answered(group.groupId, group, descriptionOf);
      }
    },
  });
  return { groups: groupIds.map((groupId) => valueOf(resultOf(settled, groupId))) };
}

function descriptionOf(group: ElementOf<DescribeGroupsResponse["groups"]>): GroupDescription {
  return asDeclared({
    errorCode: group.errorCode,
    groupId: group.groupId,
    state: group.groupState,
    protocolType: group.protocolType,
    protocol: group.protocolData,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      memberMetadata: Buffer.from(member.memberMetadata),
      memberAssignment: Buffer.from(member.memberAssignment),
    })),
  });
}

/** Deletes groups without members. If one cannot be deleted, the call fails and the others are deleted all the same. */
export async function deleteGroups(run: Run, groupIds: string[]): Promise<DeleteGroupsResult[]> {
  checkGroupIds(groupIds);
  return run(async ({ cluster, deadline }) => {
    await findCoordinators({ cluster, deadline }, groupIds);
    const outcomes = await client.deleteGroups(cluster, groupIds, callOptions(deadline));
    const failures = outcomes.flatMap(({ name, error }) => {
      if (error === undefined) return [];
      const refusal = refusalOf(error);
      return [{ groupId: name, errorCode: refusal.code, error: refusal }];
    });
    if (failures.length > 0) {
      const reasons = failures.map(({ error }) => error.message).join("; ");
      throw new KafkaJSDeleteGroupsError(`Error in DeleteGroups: ${reasons}`, failures);
    }
    return groupIds.map((groupId) => ({ groupId, errorCode: ErrorCode.NONE }));
  });
}
