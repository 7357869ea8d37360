import { callOptions } from "../cluster/cluster-options.ts";
import { kind, type AnyKind, type Kind, type Presence } from "../options/kind.ts";
import {
  anyOf,
  date,
  duration,
  isObject,
  ListKind,
  listOf,
  mapOf,
  nullable,
  offset,
  oneOf,
  settingValue,
  text,
  unchecked,
  whole,
} from "../options/kinds.ts";
import {
  checkArgument,
  declareData,
  declareOptions,
  invalidArgument,
  oneField,
  unionOf,
} from "../options/options.ts";
import { partitionFields, topicPartitions } from "../options/topic-partition.ts";
import { isTypedTopic, type AnyTopic } from "../topics/topic.ts";
import type { AclFilter, NewAcl } from "./acls.ts";
import { describeClusterOptions } from "./brokers.ts";
import { ConfigResourceType } from "./config-values.ts";
import {
  describeConfigsOptions,
  type ConfigAlteration,
  type ConfigChange,
  type ConfigChanges,
  type ConfigResource,
} from "./configs.ts";
import {
  createDelegationTokenOptions,
  describeDelegationTokensOptions,
  expireDelegationTokenOptions,
  renewDelegationTokenOptions,
} from "./delegation-tokens.ts";
import { describeGroupsOptions, type GroupSelector } from "./describe-groups.ts";
import { describeTopicsOptions, listTopicsOptions } from "./describe-topics.ts";
import { ensureOptions } from "./ensure.ts";
import type { FeatureUpdate } from "./features.ts";
import {
  groupOffsetsOptions,
  oneGroupOffsetsOptions,
  type GroupOffsetsQuery,
  type OffsetAlteration,
} from "./group-offsets.ts";
import { groupType } from "./names/group-types.ts";
import { listGroupsOptions, removeMembersOptions, type MemberSelector } from "./groups.ts";
import { groupLagOptions } from "./lag.ts";
import { describeLogDirsOptions, type Replica, type ReplicaMove } from "./log-dirs.ts";
import {
  listOffsetsOptions,
  type OffsetPlace,
  type OffsetQuery,
  type RecordsToDelete,
} from "./offsets.ts";
import { voterOptions, type NewVoter, type VoterKey } from "./quorum.ts";
import {
  describeClientQuotasOptions,
  type QuotaAlteration,
  type QuotaEntity,
  type QuotaFilter,
} from "./quotas.ts";
import { reassignOptions, type ElectionType, type Reassignment } from "./reassignments.ts";
import { resetGroupOffsetsOptions, type ResetPlace } from "./reset-group-offsets.ts";
import type { ScramAlteration } from "./scram-users.ts";
import type { ShareOffsetAlteration } from "./share-offsets.ts";
import {
  createPartitionsOptions,
  createTopicsOptions,
  growOptions,
  newTopic,
  validateOptions,
  type NewPartitions,
  type NewTopic,
  type TopicSelector,
} from "./topics.ts";
import {
  describeProducersOptions,
  listTransactionsOptions,
  type AbortTransactionSpec,
} from "./transactions.ts";

// Checks the arguments of admin calls besides their options. Each kind has exactly the fields of its type. Data may
// have more fields, because it often is the result of another call.

const typedTopic = kind<AnyTopic>("what `topic()` gives", (value, path) =>
  isTypedTopic(value)
    ? undefined
    : {
        message: `${path} is not a topic that topic() has declared`,
        remedy: 'Write topic("orders", { … }).',
      },
);
const topicToCreate = kind<NewTopic>(newTopic.words, (value, path) =>
  isTypedTopic(value) ? undefined : newTopic.refusal(value, path),
);
const topicSelector: Kind<TopicSelector> = anyOf(
  text(),
  declareData({ topicId: text().required() }),
);
const newPartitions: Kind<NewPartitions> = declareData({
  topic: text().required(),
  count: whole({ min: 1 }).required(),
  assignments: listOf(listOf(whole())),
});
const offsetPlace: Kind<OffsetPlace> = anyOf(
  oneOf(
    "earliest",
    "latest",
    "maxTimestamp",
    "earliestLocal",
    "latestTiered",
    "earliestPendingUpload",
  ),
  oneField({ timestamp: offset() }),
);
const offsetQuery: Kind<OffsetQuery> = declareData({
  ...partitionFields,
  at: offsetPlace.required(),
});
const recordsToDelete: Kind<RecordsToDelete> = declareData({
  ...partitionFields,
  before: anyOf(offset(), oneOf("end")).required(),
});
const electionType: Kind<ElectionType> = oneOf("preferred", "unclean");
const reassignment: Kind<Reassignment> = declareData({
  ...partitionFields,
  replicas: nullable(listOf(whole())).required(),
});
const replicaFields = { ...partitionFields, brokerId: whole().required() };
const replica: Kind<Replica> = declareData(replicaFields);
const replicaMove: Kind<ReplicaMove> = declareData({ ...replicaFields, path: text().required() });

const resourceType = oneOf(...Object.values(ConfigResourceType));
const configResource: Kind<ConfigResource> = declareData({
  type: resourceType.required(),
  name: text().required(),
});
const newValue = nullable(settingValue());
const configChange: Kind<ConfigChange> = declareData({
  name: text().required(),
  value: newValue.required(),
  operation: oneOf("set", "append", "subtract"),
});
const configChanges: Kind<ConfigChanges> = anyOf(listOf(configChange), mapOf(newValue));
const configAlteration: Kind<ConfigAlteration> = declareData({
  resource: configResource.required(),
  changes: configChanges.required(),
});

const groupSelector: Kind<GroupSelector> = anyOf(
  text(),
  declareData({ group: text().required(), type: groupType.required() }),
);
const memberSelector = unionOf<MemberSelector>(
  { instanceId: nullable(text()), memberId: text() },
  { isData: true },
);
const groupOffsetsQuery: Kind<GroupOffsetsQuery> = anyOf(
  text(),
  declareData({ group: text().required(), partitions: topicPartitions }),
);
const resetPlace: Kind<ResetPlace> = anyOf(
  oneOf("earliest", "latest"),
  oneField({ time: anyOf(duration(), date()), durationMs: duration(), offset: offset() }),
);
const offsetAlteration: Kind<OffsetAlteration> = declareData({
  ...partitionFields,
  offset: offset().required(),
  leaderEpoch: nullable(whole({ min: -1 })),
  metadata: text(),
});
const shareOffsetAlteration: Kind<ShareOffsetAlteration> = declareData({
  ...partitionFields,
  startOffset: offset().required(),
});

const featureUpdate: Kind<FeatureUpdate> = declareOptions({
  feature: text().required(),
  level: whole().required(),
  change: oneOf("upgrade", "safeDowngrade", "unsafeDowngrade"),
});
const voterFields = { voterId: whole().required(), directoryId: text().required() };
const voterKey: Kind<VoterKey> = declareData(voterFields);
const newVoter: Kind<NewVoter> = declareData({
  ...voterFields,
  endpoints: listOf(
    declareData({ name: text().required(), host: text().required(), port: whole().required() }),
  ).required(),
});

/** The calls check these names of Kafka's enumerations. */
const aclNames = {
  resourceType: text(),
  resourceName: text(),
  patternType: text(),
  principal: text(),
  host: text(),
  operation: text(),
  permission: text(),
};
// An unknown field must not widen a filter for deleting ACLs.
const aclFilter = unionOf<AclFilter>(aclNames);
const newAcl = unionOf<NewAcl>({
  ...aclNames,
  resourceType: text().required(),
  principal: text().required(),
  operation: text().required(),
});
const scramAlteration = unionOf<ScramAlteration>({
  user: text().required(),
  mechanism: text().required(),
  password: unchecked("a string, bytes or null"),
  iterations: whole(),
  salt: unchecked("bytes"),
});
const entityName = nullable(text());
const quotaEntity = unionOf<QuotaEntity>({
  user: entityName,
  "client-id": entityName,
  ip: entityName,
});
const filterName = anyOf(entityName, declareOptions({ any: unchecked<true>("`true`").required() }));
const quotaFilter = unionOf<QuotaFilter>({
  user: filterName,
  "client-id": filterName,
  ip: filterName,
});
const quotaAlteration: Kind<QuotaAlteration> = declareOptions({
  entity: quotaEntity.required(),
  quotas: mapOf(nullable(unchecked<number>("a number"))).required(),
});
const abortTransactionSpec = unionOf<AbortTransactionSpec>(
  {
    ...partitionFields,
    producerId: offset(),
    producerEpoch: whole(),
    coordinatorEpoch: whole({ min: -1 }),
    startOffset: offset(),
  },
  { isData: true },
);
const hmac = unchecked<Buffer>("the `hmac` of a token");

/** The arguments of each call of the admin, in order. */
export const callArguments = {
  listTopics: { options: listTopicsOptions },
  describeTopics: { topics: listOf(topicSelector), options: describeTopicsOptions },
  describeTopic: { topic: topicSelector, options: describeTopicsOptions },
  createTopics: { topics: listOf(topicToCreate), options: createTopicsOptions },
  createTopic: { topic: topicToCreate, options: createTopicsOptions },
  deleteTopics: { topics: listOf(topicSelector), options: callOptions },
  deleteTopic: { topic: topicSelector, options: callOptions },
  createPartitions: { topic: text(), count: whole({ min: 1 }), options: growOptions },
  createPartitionsOf: { topics: listOf(newPartitions), options: createPartitionsOptions },
  ensure: { topic: typedTopic, options: ensureOptions },
  topicOffsets: { topic: text(), options: listOffsetsOptions },
  topicOffsetsOf: { topics: listOf(text()), options: listOffsetsOptions },
  listOffsets: { queries: listOf(offsetQuery), options: listOffsetsOptions },
  deleteRecords: { records: listOf(recordsToDelete), options: callOptions },
  electLeaders: { type: electionType, partitions: nullable(topicPartitions), options: callOptions },
  alterPartitionReassignments: { reassignments: listOf(reassignment), options: reassignOptions },
  listPartitionReassignments: { partitions: nullable(topicPartitions), options: callOptions },
  describeLogDirs: { brokers: nullable(listOf(whole())), options: describeLogDirsOptions },
  replicaSizes: { options: describeLogDirsOptions },
  describeReplicaLogDirs: { replicas: listOf(replica), options: callOptions },
  alterReplicaLogDirs: { moves: listOf(replicaMove), options: callOptions },
  describeConfigs: { resource: configResource, options: describeConfigsOptions },
  describeConfigsOf: { resources: listOf(configResource), options: describeConfigsOptions },
  alterConfigs: { resource: configResource, changes: configChanges, options: validateOptions },
  alterConfigsOf: { alterations: listOf(configAlteration), options: validateOptions },
  listConfigResources: { types: listOf(resourceType), options: callOptions },
  listGroups: { options: listGroupsOptions },
  describeGroups: { groups: listOf(groupSelector), options: describeGroupsOptions },
  describeGroup: { group: groupSelector, options: describeGroupsOptions },
  deleteGroups: { groups: listOf(text()), options: callOptions },
  deleteGroup: { group: text(), options: callOptions },
  removeMembers: {
    group: text(),
    members: anyOf(oneOf("all"), listOf(memberSelector)),
    options: removeMembersOptions,
  },
  resetGroupOffsets: { group: text(), to: resetPlace, options: resetGroupOffsetsOptions },
  groupOffsets: { group: text(), options: oneGroupOffsetsOptions },
  groupOffsetsOf: { groups: listOf(groupOffsetsQuery), options: groupOffsetsOptions },
  alterGroupOffsets: { group: text(), offsets: listOf(offsetAlteration), options: callOptions },
  deleteGroupOffsets: { group: text(), partitions: topicPartitions, options: callOptions },
  shareGroupOffsetsOf: { groups: listOf(groupOffsetsQuery), options: callOptions },
  alterShareGroupOffsets: {
    group: text(),
    offsets: listOf(shareOffsetAlteration),
    options: callOptions,
  },
  deleteShareGroupOffsets: { group: text(), topics: listOf(text()), options: callOptions },
  groupLag: { group: groupSelector, options: groupLagOptions },
  groupLagOf: { groups: listOf(groupSelector), options: groupLagOptions },
  listStreamPrograms: { options: callOptions },
  describeStreamProgram: { name: text(), options: callOptions },
  describeCluster: { options: describeClusterOptions },
  describeFeatures: { options: callOptions },
  updateFeatures: { updates: listOf(featureUpdate), options: validateOptions },
  describeMetadataQuorum: { options: callOptions },
  addRaftVoter: { voter: newVoter, options: voterOptions },
  removeRaftVoter: { voter: voterKey, options: voterOptions },
  unregisterBroker: { brokerId: whole(), options: callOptions },
  unregisterController: { controllerId: whole(), options: callOptions },
  clientInstanceId: { options: callOptions },
  describeAcls: { filter: aclFilter, options: callOptions },
  createAcls: { acls: listOf(newAcl), options: callOptions },
  deleteAcls: { filters: listOf(aclFilter), options: callOptions },
  describeUserScramCredentials: { users: nullable(listOf(text())), options: callOptions },
  alterUserScramCredentials: { alterations: listOf(scramAlteration), options: callOptions },
  createDelegationToken: { options: createDelegationTokenOptions },
  renewDelegationToken: { hmac, options: renewDelegationTokenOptions },
  expireDelegationToken: { hmac, options: expireDelegationTokenOptions },
  describeDelegationTokens: { options: describeDelegationTokensOptions },
  describeClientQuotas: { filter: quotaFilter, options: describeClientQuotasOptions },
  alterClientQuotas: { alterations: listOf(quotaAlteration), options: validateOptions },
  listTransactions: { options: listTransactionsOptions },
  describeTransactions: { transactionalIds: listOf(text()), options: callOptions },
  describeProducers: { partitions: topicPartitions, options: describeProducersOptions },
  abortTransaction: { spec: abortTransactionSpec, options: callOptions },
  fenceProducers: { transactionalIds: listOf(text()), options: callOptions },
  forceTerminateTransaction: { transactionalId: text(), options: callOptions },
};

type KindsOf<P extends readonly unknown[]> = {
  readonly [I in keyof P]: Kind<Exclude<P[I], undefined>, Presence>;
};
/** A kind for each argument of each call: a missing or wrong one does not compile. */
type ArgumentsOf<C> = {
  readonly [N in Exclude<keyof C, "close" | symbol>]: C[N] extends (...given: infer P) => unknown
    ? Readonly<Record<string, KindsOf<Required<P>>[number]>>
    : never;
};

/**
 * Makes each call check its arguments first. It rejects with `INVALID_ARGUMENT` for unknown options and invalid values.
 */
export function checkCalls<C extends object>(calls: C, kindsByCall: ArgumentsOf<C>): void {
  for (const [name, kinds] of Object.entries<Readonly<Record<string, AnyKind>>>(kindsByCall)) {
    const call: unknown = Reflect.get(calls, name);
    if (typeof call !== "function") throw new TypeError(`there is no call ${name}`);
    const places = Object.entries(kinds);
    const value = async function (this: unknown, ...given: readonly unknown[]): Promise<unknown> {
      for (const [place, [argument, kindOfIt]] of places.entries()) {
        if (given[place] !== undefined) checkCallArgument(kindOfIt, given[place], argument);
      }
      return await Reflect.apply(call, this, given);
    };
    Object.defineProperty(calls, name, { value, writable: true, configurable: true });
  }
}

function checkCallArgument(kindOfIt: AnyKind, value: unknown, name: string): void {
  // Errors name an option without the name of the argument.
  const inside = isObject(value) && !Array.isArray(value) ? kindOfIt.refusal(value, "") : undefined;
  if (inside?.isNear === true) throw invalidArgument(inside);
  // The call itself reports a missing list, with an example.
  if (kindOfIt instanceof ListKind && !Array.isArray(value)) return;
  checkArgument(kindOfIt, value, name);
}
