import { assert } from "../../core/assert.ts";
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
import { ConfigResourceType } from "./config-values.ts";
import type { ConfigAlteration, ConfigChange, ConfigChanges, ConfigResource } from "./configs.ts";
import type { GroupSelector } from "./describe-groups.ts";
import type { FeatureUpdate } from "./features.ts";
import type { GroupOffsetsQuery, OffsetAlteration } from "./group-offsets.ts";
import { groupType } from "./names/group-types.ts";
import type { MemberSelector } from "./groups.ts";
import type { Replica, ReplicaMove } from "./log-dirs.ts";
import type { OffsetPlace, OffsetQuery, RecordsToDelete } from "./offsets.ts";
import type { NewVoter, VoterKey } from "./quorum.ts";
import type { QuotaAlteration, QuotaEntity, QuotaFilter } from "./quotas.ts";
import type { ElectionType, Reassignment } from "./reassignments.ts";
import type { ResetPlace } from "./reset-group-offsets.ts";
import type { ScramAlteration } from "./scram-users.ts";
import type { ShareOffsetAlteration } from "./share-offsets.ts";
import { newTopic, type NewPartitions, type NewTopic, type TopicSelector } from "./topics.ts";
import type { AbortTransactionSpec } from "./transactions.ts";

// Checks the arguments of admin calls besides their options. Each kind has exactly the fields of its type. Data may
// have more fields, because it often is the result of another call.

export const typedTopic = kind<AnyTopic>("what `topic()` gives", (value, path) =>
  isTypedTopic(value)
    ? undefined
    : {
        message: `${path} is not a topic that topic() has declared`,
        remedy: 'Write topic("orders", { … }).',
      },
);
export const topicToCreate = kind<NewTopic>(newTopic.words, (value, path) =>
  isTypedTopic(value) ? undefined : newTopic.refusal(value, path),
);
export const topicSelector: Kind<TopicSelector> = anyOf(
  text(),
  declareData({ topicId: text().required() }),
);
export const partitionCount = whole({ min: 1 });
export const newPartitions: Kind<NewPartitions> = declareData({
  topic: text().required(),
  count: partitionCount.required(),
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
export const offsetQuery: Kind<OffsetQuery> = declareData({
  ...partitionFields,
  at: offsetPlace.required(),
});
export const recordsToDelete: Kind<RecordsToDelete> = declareData({
  ...partitionFields,
  before: anyOf(offset(), oneOf("end")).required(),
});
export const electionType: Kind<ElectionType> = oneOf("preferred", "unclean");
export const reassignment: Kind<Reassignment> = declareData({
  ...partitionFields,
  replicas: nullable(listOf(whole())).required(),
});
const replicaFields = { ...partitionFields, brokerId: whole().required() };
export const replica: Kind<Replica> = declareData(replicaFields);
export const replicaMove: Kind<ReplicaMove> = declareData({
  ...replicaFields,
  path: text().required(),
});

export const resourceType = oneOf(...Object.values(ConfigResourceType));
export const configResource: Kind<ConfigResource> = declareData({
  type: resourceType.required(),
  name: text().required(),
});
const newValue = nullable(settingValue());
const configChange: Kind<ConfigChange> = declareData({
  name: text().required(),
  value: newValue.required(),
  operation: oneOf("set", "append", "subtract"),
});
export const configChanges: Kind<ConfigChanges> = anyOf(listOf(configChange), mapOf(newValue));
export const configAlteration: Kind<ConfigAlteration> = declareData({
  resource: configResource.required(),
  changes: configChanges.required(),
});

export const groupSelector: Kind<GroupSelector> = anyOf(
  text(),
  declareData({ group: text().required(), type: groupType.required() }),
);
const memberSelector = unionOf<MemberSelector>(
  { instanceId: nullable(text()), memberId: text() },
  { isData: true },
);
export const members = anyOf(oneOf("all"), listOf(memberSelector));
export const groupOffsetsQuery: Kind<GroupOffsetsQuery> = anyOf(
  text(),
  declareData({ group: text().required(), partitions: topicPartitions }),
);
export const resetPlace: Kind<ResetPlace> = anyOf(
  oneOf("earliest", "latest"),
  oneField({ time: anyOf(duration(), date()), durationMs: duration(), offset: offset() }),
);
export const offsetAlteration: Kind<OffsetAlteration> = declareData({
  ...partitionFields,
  offset: offset().required(),
  leaderEpoch: nullable(whole({ min: -1 })),
  metadata: text(),
});
export const shareOffsetAlteration: Kind<ShareOffsetAlteration> = declareData({
  ...partitionFields,
  startOffset: offset().required(),
});

export const featureUpdate: Kind<FeatureUpdate> = declareOptions({
  feature: text().required(),
  level: whole().required(),
  change: oneOf("upgrade", "safeDowngrade", "unsafeDowngrade"),
});
const voterFields = { voterId: whole().required(), directoryId: text().required() };
export const voterKey: Kind<VoterKey> = declareData(voterFields);
export const newVoter: Kind<NewVoter> = declareData({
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
export const aclFilter = unionOf<AclFilter>(aclNames);
export const newAcl = unionOf<NewAcl>({
  ...aclNames,
  resourceType: text().required(),
  principal: text().required(),
  operation: text().required(),
});
export const scramAlteration = unionOf<ScramAlteration>({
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
export const quotaFilter = unionOf<QuotaFilter>({
  user: filterName,
  "client-id": filterName,
  ip: filterName,
});
export const quotaAlteration: Kind<QuotaAlteration> = declareOptions({
  entity: quotaEntity.required(),
  quotas: mapOf(nullable(unchecked<number>("a number"))).required(),
});
export const abortTransactionSpec = unionOf<AbortTransactionSpec>(
  {
    ...partitionFields,
    producerId: offset(),
    producerEpoch: whole(),
    coordinatorEpoch: whole({ min: -1 }),
    startOffset: offset(),
  },
  { isData: true },
);
export const hmac = unchecked<Buffer>("the `hmac` of a token");

type KindOfAny<Arguments> = {
  [Name in keyof Arguments]: Kind<Arguments[Name], Presence>;
}[keyof Arguments];

/**
 * Checks the arguments of a call, with one kind for each in the same order. Throws `INVALID_ARGUMENT` for unknown
 * options and invalid values.
 */
export function check<Arguments extends object>(
  given: Arguments,
  ...kinds: readonly NoInfer<KindOfAny<Arguments>>[]
): void {
  for (const [place, [name, value]] of Object.entries(given).entries()) {
    const kindOfIt = kinds[place];
    assert(kindOfIt !== undefined, "each argument must have a kind");
    if (value !== undefined) checkCallArgument(kindOfIt, value, name);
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
