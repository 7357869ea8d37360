import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  consumerGroupDescribeRequest,
  consumerGroupDescribeResponse,
} from "../../../common/protocol/messages/consumer-group-describe.ts";
import {
  describeGroupsRequest,
  describeGroupsResponse,
} from "../../../common/protocol/messages/describe-groups.ts";
import {
  shareGroupDescribeRequest,
  shareGroupDescribeResponse,
} from "../../../common/protocol/messages/share-group-describe.ts";
import {
  streamsGroupDescribeRequest,
  streamsGroupDescribeResponse,
} from "../../../common/protocol/messages/streams-group-describe.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { BrokerConnection } from "../../../common/wire/connection.ts";
import { brokerError, type KafkaError } from "../errors/errors.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Kind, Named, TypeOf } from "../options/kind.ts";
import { anyOf, flag, text } from "../options/kinds.ts";
import { declareData, declareOptions } from "../options/options.ts";
import {
  classicGroupOf,
  consumerGroupOf,
  shareGroupOf,
  type ClassicGroupDescription,
  type ConsumerGroupDescription,
  type DescribedBy,
  type ShareGroupDescription,
} from "./group-descriptions.ts";
import { groupType, type GroupType } from "./names/group-types.ts";
import type { Outcome } from "./outcome.ts";
import { byCoordinator } from "./requests/routes.ts";
import { resultOf, type Answer } from "./requests/settle.ts";
import {
  streamsGroupOf,
  tasksBySubtopology,
  type StreamsGroupDescription,
} from "./streams-groups.ts";

const classicCall = apiCall(describeGroupsRequest, describeGroupsResponse);
const consumerCall = apiCall(consumerGroupDescribeRequest, consumerGroupDescribeResponse);
const shareCall = apiCall(shareGroupDescribeRequest, shareGroupDescribeResponse);
const streamsCall = apiCall(streamsGroupDescribeRequest, streamsGroupDescribeResponse);
/** Since this version the response has the topology of streams groups (KIP-1331). */
const STREAMS_TOPOLOGY_VERSION = 1;
/** Groups in one request, which limits the time for decoding a response. */
const GROUPS_PER_REQUEST_MAX = 200;

/** A group of any type, as a union over `type`. */
export type AnyGroupDescription =
  | ClassicGroupDescription
  | ConsumerGroupDescription
  | ShareGroupDescription
  | StreamsGroupDescription;

export const describeGroupsOptions = declareOptions({
  ...callFields,
  includeAuthorizedOperations: flag(),
  /** Includes the whole topology of streams groups (KIP-1331). Default false. */
  includeTopology: flag().or(false),
});

/** Options for describing groups. */
export interface DescribeGroupsOptions extends TypeOf<typeof describeGroupsOptions>, Named {}

/** A group, with its type if you know it: then one request is enough. */
export type GroupSelector = string | { readonly group: string; readonly type: GroupType };

export const groupSelector: Kind<GroupSelector> = anyOf(
  text(),
  declareData({ group: text().required(), type: groupType.required() }),
);

/** The name in a selector. */
export function groupName(selector: GroupSelector): string {
  return typeof selector === "string" ? selector : selector.group;
}

/** The topics that the members are known to read. During a rebalance, a classic group does not report them. */
export function subscribedTopics(group: AnyGroupDescription): ReadonlySet<string> {
  if (group.members.length === 0) return new Set();
  if (group.type === "Streams")
    return new Set(tasksBySubtopology(group).flatMap(({ sources }) => sources));
  return new Set(
    group.members.flatMap((one) => [...one.topics, ...one.assignment.map(({ topic }) => topic)]),
  );
}

type Found = AnyGroupDescription | KafkaError;
type FoundGroups = Map<string, Found[]>;

interface Describing extends DescribedBy {
  readonly connection: BrokerConnection;
  readonly bounds: Parameters<BrokerConnection["request"]>[2];
  readonly options: DescribeGroupsOptions;
}

export async function describeGroups(
  cluster: Cluster,
  groups: readonly GroupSelector[],
  options: DescribeGroupsOptions = {},
): Promise<readonly Outcome<AnyGroupDescription>[]> {
  const deadline = cluster.deadline(options);
  const settled = await byCoordinator<GroupSelector, AnyGroupDescription>({
    cluster,
    items: groups,
    deadline,
    keyOf: groupName,
    subjectOf: groupName,
    contextOf: (group) => ({ api: "DescribeGroups", group: groupName(group) }),
    perRequestMax: GROUPS_PER_REQUEST_MAX,
    async ask(connection, items, settle, coordinatorId) {
      const withOperations = options.includeAuthorizedOperations === true;
      const { where } = connection;
      const bounds = cluster.bounds(deadline);
      const by = { connection, bounds, where, coordinatorId, withOperations, options };
      const found = await describeAt(by, items);
      for (const item of items) {
        const group = groupName(item);
        const answers = found.get(group) ?? [];
        const described = answers.find((answer) => !(answer instanceof Error));
        if (described !== undefined && !(described instanceof Error)) settle.done(item, described);
        else settle.failed(item, mostUseful(group, answers));
      }
    },
  });
  return groups.map((group) => ({ name: groupName(group), ...resultOf(settled, group) }));
}

/** Asks for each possible type of a group. It can have one at most. */
async function describeAt(by: Describing, items: readonly GroupSelector[]): Promise<FoundGroups> {
  const { connection, bounds, options, withOperations: includeAuthorizedOperations } = by;
  const found: FoundGroups = new Map();
  const ask = async <Group extends Answer & { readonly groupId: string }>(
    type: GroupType,
    request: (groupIds: string[]) => Promise<{ readonly groups: readonly Group[] }>,
    describe: (group: Group, by: DescribedBy) => AnyGroupDescription,
  ): Promise<void> => {
    const groupIds = items.filter((item) => mayBe(item, type)).map(groupName);
    if (groupIds.length === 0) return;
    for (const group of (await request(groupIds)).groups) {
      const { groupId, errorCode, errorMessage } = group;
      const answer =
        errorCode === ErrorCode.NONE
          ? describe(group, by)
          : brokerError(errorCode, { group: groupId }, errorMessage);
      found.set(groupId, [...(found.get(groupId) ?? []), answer]);
    }
  };
  const asked: Promise<void>[] = [];
  if (connection.versionOf(consumerCall) !== undefined) {
    const request = (groupIds: string[]) =>
      connection.request(consumerCall, { groupIds, includeAuthorizedOperations }, bounds);
    asked.push(ask("Consumer", request, consumerGroupOf));
  }
  if (connection.versionOf(shareCall) !== undefined) {
    const request = (groupIds: string[]) =>
      connection.request(shareCall, { groupIds, includeAuthorizedOperations }, bounds);
    asked.push(ask("Share", request, shareGroupOf));
  }
  const streamsVersion = connection.versionOf(streamsCall);
  if (streamsVersion !== undefined) {
    const includeTopologyDescription =
      options.includeTopology === true && streamsVersion >= STREAMS_TOPOLOGY_VERSION;
    const wanted = { includeAuthorizedOperations, includeTopologyDescription };
    const request = (groupIds: string[]) =>
      connection.request(streamsCall, { groupIds, ...wanted }, bounds);
    asked.push(ask("Streams", request, streamsGroupOf));
  }
  asked.push(ask("Classic", (groups) => requestClassic(by, groups), classicGroupOf));
  await Promise.all(asked);
  return found;
}

function mayBe(item: GroupSelector, type: GroupType): boolean {
  return typeof item === "string" || item.type === "Unknown" || item.type === type;
}

async function requestClassic(by: Describing, groups: readonly string[]) {
  const body = { groups, includeAuthorizedOperations: by.withOperations };
  const response = await by.connection.request(classicCall, body, by.bounds);
  return {
    // Older brokers describe a group that does not exist as dead.
    groups: response.groups.map((group) =>
      group.errorCode === ErrorCode.NONE && group.groupState === "Dead"
        ? { ...group, errorCode: ErrorCode.GROUP_ID_NOT_FOUND }
        : group,
    ),
  };
}

/** The most useful error: not that the group has another type, but any other one. */
function mostUseful(group: string, answers: readonly Found[]): KafkaError {
  for (const answer of answers) {
    if (!(answer instanceof Error)) continue;
    if (answer.errorCode === ErrorCode.GROUP_ID_NOT_FOUND) continue;
    if (answer.errorCode === ErrorCode.UNSUPPORTED_VERSION) continue;
    return answer;
  }
  return brokerError(ErrorCode.GROUP_ID_NOT_FOUND, { group });
}
