import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  deleteGroupsRequest,
  deleteGroupsResponse,
} from "../../../common/protocol/messages/delete-groups.ts";
import {
  leaveGroupRequest,
  leaveGroupResponse,
} from "../../../common/protocol/messages/leave-group.ts";
import {
  listGroupsRequest,
  listGroupsResponse,
} from "../../../common/protocol/messages/list-groups.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { brokerError, clientError, throwOnError } from "../errors/errors.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import { anyOf, listOf, nullable, oneOf, text } from "../options/kinds.ts";
import { declareOptions, unionOf } from "../options/options.ts";
import { describeGroups } from "./describe-groups.ts";
import {
  groupState,
  groupStateOf,
  groupType,
  groupTypeOf,
  type GroupState,
  type GroupType,
} from "./names/group-types.ts";
import { only, valueOf, type Outcome } from "./outcome.ts";
import { byCoordinator, callOptions, everyBroker } from "./requests/routes.ts";
import { resultOf } from "./requests/settle.ts";

const listGroupsCall = apiCall(listGroupsRequest, listGroupsResponse);
const deleteGroupsCall = apiCall(deleteGroupsRequest, deleteGroupsResponse);
const leaveGroupCall = apiCall(leaveGroupRequest, leaveGroupResponse);
/** Since these versions a listing has states (KIP-518) and types (KIP-848) and can filter by them. */
const LIST_STATES_VERSION = 4;
const LIST_TYPES_VERSION = 5;
/** Since this version one request can remove several members (KIP-345). */
const LEAVE_MEMBERS_VERSION = 3;
/** Before this version there is no reason in the request (KIP-800). */
const LEAVE_REASON_VERSION = 5;

/** A group in a listing. */
export interface GroupListing {
  readonly group: string;
  readonly type: GroupType;
  /** The state of the group; `Unknown` if the broker does not support KIP-518. */
  readonly state: GroupState;
  /** The protocol type: `consumer` for groups of consumers; empty for a group that only stores offsets. */
  readonly protocolType: string;
  /** The node id of the group's coordinator. */
  readonly coordinatorId: number;
}

export const listGroupsOptions = declareOptions({
  ...callFields,
  /** Only groups in one of these states (KIP-518). */
  states: listOf(groupState),
  /** Only groups of one of these types (KIP-848). */
  types: listOf(groupType),
  /** Only groups with one of these protocol types. */
  protocolTypes: listOf(text()),
});

/** Options for listing groups. Default: all. */
export interface ListGroupsOptions extends TypeOf<typeof listGroupsOptions>, Named {}

/** A member to remove: a static one by its instance id, or any by its member id. */
export type MemberSelector = { readonly instanceId: string } | { readonly memberId: string };

const memberSelector = unionOf<MemberSelector>(
  { instanceId: nullable(text()), memberId: text() },
  { isData: true },
);
export const members = anyOf(oneOf("all"), listOf(memberSelector));

export const removeMembersOptions = declareOptions({
  ...callFields,
  /** The reason for the removal, which the broker logs (KIP-800). */
  reason: text(),
});

/** Options for removing members. */
export interface RemoveMembersOptions extends TypeOf<typeof removeMembersOptions>, Named {}

export async function listGroups(
  cluster: Cluster,
  options: ListGroupsOptions = {},
): Promise<readonly GroupListing[]> {
  const deadline = cluster.deadline(options);
  const { states = [], types = [], protocolTypes } = options;
  const answers = await everyBroker(cluster, deadline, async (connection) => {
    const version = connection.versionOf(listGroupsCall) ?? LIST_TYPES_VERSION;
    if (states.length > 0 && version < LIST_STATES_VERSION) {
      const message = `${connection.where} cannot list groups by their states`;
      throw clientError("UNSUPPORTED_API", message, { context: { api: "ListGroups" } });
    }
    const typesFilter = version < LIST_TYPES_VERSION ? [] : types;
    const body = { statesFilter: states, typesFilter };
    const response = await connection.request(listGroupsCall, body, cluster.bounds(deadline));
    throwOnError(response.errorCode, { api: "ListGroups" });
    return response.groups;
  });
  const groups = new Map<string, GroupListing>();
  for (const [coordinatorId, listed] of answers) {
    for (const { groupId: group, groupType, groupState, protocolType } of listed) {
      const type = groupTypeOf(groupType);
      if (types.length > 0 && !types.includes(type)) continue;
      if (protocolTypes !== undefined && !protocolTypes.includes(protocolType)) continue;
      const state = groupStateOf(groupState);
      groups.set(group, { group, type, state, protocolType, coordinatorId });
    }
  }
  return [...groups.values()].sort((a, b) => (a.group < b.group ? -1 : 1));
}

/**
 * Deletes groups of any type with their offsets; one outcome for each. A group with members has the error
 * `NON_EMPTY_GROUP`, one that does not exist `GROUP_ID_NOT_FOUND`.
 */
export async function deleteGroups(
  cluster: Cluster,
  groups: readonly string[],
  options: CallOptions = {},
): Promise<readonly Outcome[]> {
  const deadline = cluster.deadline(options);
  const settled = await byCoordinator<string, undefined>({
    cluster,
    items: groups,
    deadline,
    keyOf: (group) => group,
    contextOf: (group) => ({ api: "DeleteGroups", group }),
    async ask(connection, items, settle) {
      const bounds = cluster.bounds(deadline);
      const body = { groupsNames: items };
      const { results } = await connection.request(deleteGroupsCall, body, bounds);
      for (const result of results) settle.answered(result.groupId, result, () => undefined);
    },
  });
  return groups.map((group) => ({ name: group, ...resultOf(settled, group) }));
}

export async function removeMembers(
  cluster: Cluster,
  group: string,
  members: readonly MemberSelector[] | "all",
  options: RemoveMembersOptions = {},
): Promise<readonly Outcome[]> {
  const deadline = cluster.deadline(options);
  const leaving = members === "all" ? await everyMember(cluster, group, options) : members;
  if (leaving.length === 0) return [];
  const settled = await byCoordinator<string, readonly Outcome[]>({
    cluster,
    items: [group],
    deadline,
    keyOf: (name) => name,
    contextOf: () => ({ api: "LeaveGroup", group }),
    async ask(connection, _items, settle) {
      const version = connection.versionOf(leaveGroupCall) ?? LEAVE_REASON_VERSION;
      if (version < LEAVE_MEMBERS_VERSION) {
        const message = `${connection.where} cannot remove members of groups`;
        throw clientError("UNSUPPORTED_API", message, { context: { group } });
      }
      const reason = options.reason ?? "removed by an administrator";
      const body = {
        groupId: group,
        members: leaving.map((member) => ({
          ...identityOf(member),
          reason: version < LEAVE_REASON_VERSION ? null : reason,
        })),
      };
      const response = await connection.request(leaveGroupCall, body, cluster.bounds(deadline));
      settle.answered(group, response, () =>
        leaving.map((member, index) =>
          removalOf(group, member, response.members[index]?.errorCode ?? ErrorCode.NONE),
        ),
      );
    },
  });
  return valueOf(resultOf(settled, group));
}

async function everyMember(
  cluster: Cluster,
  group: string,
  options: CallOptions,
): Promise<readonly MemberSelector[]> {
  const bounds = callOptions(cluster.deadline(options));
  const { members } = only(await describeGroups(cluster, [group], bounds));
  return members.map((member) =>
    "instanceId" in member && member.instanceId !== null
      ? { instanceId: member.instanceId }
      : { memberId: member.memberId },
  );
}

function identityOf(member: MemberSelector) {
  return "instanceId" in member
    ? { memberId: "", groupInstanceId: member.instanceId }
    : { memberId: member.memberId, groupInstanceId: null };
}

function removalOf(group: string, member: MemberSelector, errorCode: number): Outcome {
  const name = "instanceId" in member ? member.instanceId : member.memberId;
  return errorCode === ErrorCode.NONE
    ? { name, value: undefined, error: undefined }
    : { name, value: undefined, error: brokerError(errorCode, { group }) };
}
