import { describeBrokers } from "../../libraries/client/calls/brokers.ts";
import { describeFeatures } from "../../libraries/client/calls/features.ts";
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import { AuthorizationError } from "../../libraries/client/errors/errors.ts";
import { MoldauError } from "../../common/core/errors.ts";
import { comparableSchema } from "../../common/schemas/compare-schemas.ts";
import { isRegistryOutage, type RegistryClient } from "../../common/schemas/registry-client.ts";
import { SchemaProblem } from "../../common/schemas/schema-problem.ts";
import { subjectIncompatibilities } from "../../common/schemas/subject-comparison.ts";
import { problemAt, refusalAt } from "./apply-problem.ts";
import {
  aclEditOf,
  isOpen,
  type AclCreation,
  type AclRemoval,
  type Change,
  type SchemaChange,
  type TopicChange,
} from "./change.ts";
import { placeOf } from "./declaration.ts";
import { registryFor, schemaTextOf, type Target } from "./observe.ts";
import { unknownRemoval } from "./plan-topic.ts";
import { isRace, requestTopicChanges, type TopicResponse } from "./topic-requests.ts";
import { aclSteps } from "../changes/risks/acl-order.ts";
import { readAclState } from "../changes/risks/acl-state.ts";
import { listAcls } from "../admin/list-acls.ts";
import { isOnCluster, losesForCertain } from "../changes/risks/cluster-access.ts";

/** The level of `metadata.version` (4.4-IV1) from which the host of an ACL can be a CIDR range. */
const HOST_RANGES_LEVEL = 32;

/** Lets the cluster and the registry check the open changes. Returns all changes, with a `refusal` where a check fails. */
export async function checkChanges(
  target: Target,
  changes: readonly Change[],
): Promise<readonly Change[]> {
  const open = changes.filter(isOpen);
  const refusals = new Map<Change, MoldauError | undefined>();
  const topics = open.filter((change) => change.kind === "topic");
  for (const [change, response] of await requestTopicChanges(target.cluster, topics, true)) {
    refusals.set(change, topicRefusal(change, response));
  }
  for (const change of open.filter((one) => one.kind === "schema")) {
    refusals.set(change, await schemaRefusal(registryFor(target, change.where), change));
  }
  const acls = open.filter((change) => change.kind === "acl");
  for (const [change, refusal] of await aclRefusals(target.cluster, acls))
    refusals.set(change, refusal);
  return changes.map((change) => {
    const refusal = refusals.get(change);
    return refusal === undefined ? change : { ...change, refusal };
  });
}

function topicRefusal(
  change: TopicChange,
  { error, created }: TopicResponse,
): MoldauError | undefined {
  const { topic, name } = change;
  if (error === undefined) {
    const known = created?.configs?.map((setting) => setting.name) ?? [];
    return known.length === 0 ? undefined : unknownRemoval(topic, known);
  }
  if (isRace(change, error)) return undefined;
  const words = new Set(error.message.match(/[\w-]+(?:\.[\w-]+)*/g));
  const field =
    error.code === "INVALID_REPLICATION_FACTOR"
      ? "replicas"
      : [...change.config.keys()].find((setting) => words.has(setting));
  const where = placeOf(topic, field ?? "");
  const message = `cannot ${change.action} the topic ${name}: ${error.message}`;
  if (!(error instanceof AuthorizationError)) return refusalAt(where, message);
  return new MoldauError(`${where}: ${message}`, { code: error.code, cause: error });
}

async function schemaRefusal(
  registry: RegistryClient,
  change: SchemaChange,
): Promise<MoldauError | undefined> {
  const { name, where, subject } = change;
  try {
    const reasons = await incompatibilities(registry, change);
    if (reasons.length === 0) return undefined;
    return refusalAt(
      where,
      `${subject.path} is not compatible with the subject ${name}: ${reasons.join("; ")}`,
    );
  } catch (thrown) {
    if (!(thrown instanceof SchemaProblem)) throw thrown;
    const { message, remedy } = thrown;
    if (isRegistryOutage(thrown)) throw thrown;
    return problemAt(where, `${subject.path}: ${message}`, remedy);
  }
}

async function incompatibilities(
  registry: RegistryClient,
  { name, subject, latest, importVersions, changesLevel }: SchemaChange,
): Promise<readonly string[]> {
  const text = schemaTextOf(subject, (used) => importVersions.get(used));
  if (latest !== undefined && text !== undefined && !changesLevel) {
    return registry.incompatibilities(name, text);
  }
  const schema = await comparableSchema(subject.schemaType, subject.schema, subject.imports);
  if (latest === undefined) return [];
  const level =
    subject.compatibility ?? (await registry.compatibility(changesLevel ? undefined : name));
  return subjectIncompatibilities(registry, { subject: name, level, latest }, schema);
}

/** The requests for ACLs cannot only validate, so their conditions are checked here. */
async function aclRefusals(
  cluster: Cluster,
  changes: readonly (AclCreation | AclRemoval)[],
): Promise<(readonly [Change, MoldauError])[]> {
  const [first] = changes;
  if (first === undefined) return [];
  const { authorizedOperations } = await describeBrokers(cluster, {
    includeAuthorizedOperations: true,
  });
  if (authorizedOperations?.includes("alter") === false) {
    const refusal = new MoldauError(`${first.where}: you may not change ACLs`, {
      code: "CLUSTER_AUTHORIZATION_FAILED",
      remedy: "log in as a user with the permission alter on the cluster",
    });
    return changes.map((change) => [change, refusal]);
  }
  const lockout = await lockoutRefusal(cluster, changes);
  if (lockout !== undefined) return changes.map((change) => [change, lockout]);
  const ranges = changes.filter(({ action, acl }) => action === "create" && acl.host.includes("/"));
  if (ranges.length === 0) return [];
  const { features } = await describeFeatures(cluster);
  const level = features.find(({ name }) => name === "metadata.version")?.level ?? 0;
  if (level >= HOST_RANGES_LEVEL) return [];
  // An older Kafka stores the range as a host that no client has.
  return ranges.map((change) => [
    change,
    refusalAt(
      change.where,
      `this cluster does not support the range ${change.acl.host} as a host`,
      "write a rule for each address",
    ),
  ]);
}

/** Refuses a run that would take from its own user the permission to send the remaining requests, or to see the result. */
async function lockoutRefusal(
  cluster: Cluster,
  changes: readonly (AclCreation | AclRemoval)[],
): Promise<MoldauError | undefined> {
  const cause = changes.find(({ acl }) => isOnCluster(acl));
  if (cause === undefined) return undefined;
  const state = await readAclState(cluster, await listAcls(cluster));
  const edit = aclEditOf(changes);
  const lastRequest = new Set(aclSteps(state, edit).at(-1)?.requests.at(-1));
  const earlier = aclEditOf(changes.filter(({ acl }) => !lastRequest.has(acl)));
  if (!losesForCertain(state, earlier, "alter") && !losesForCertain(state, edit, "describe"))
    return undefined;
  return refusalAt(
    cause.where,
    `you are logged in as ${state.principal}, and these ACLs would lock you out of the cluster`,
    `give ${state.principal} the rule { allow: all, resources: [cluster] } and no deny rule for the cluster, or log in as a user who keeps that permission`,
  );
}
