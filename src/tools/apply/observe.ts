import type { AclBinding } from "../../libraries/client/calls/acls.ts";
import type { ConfigEntry } from "../../libraries/client/calls/config-values.ts";
import { describeConfigs } from "../../libraries/client/calls/configs.ts";
import { describeTopics } from "../../libraries/client/calls/describe-topics.ts";
import { describeRestored, findSuspended } from "../../libraries/client/calls/restored-topics.ts";
import { topicOwners, type TopicOwners } from "../admin/stream-programs/topic-owners.ts";
import type { CallOptions, Cluster } from "../../libraries/client/cluster/cluster.ts";
import { MoldauError } from "../../common/core/errors.ts";
import type { SuspendedSetting } from "../../common/core/restored-topic.ts";
import { orMissing, type RegistryClient } from "../../common/schemas/registry-client.ts";
import type { SchemaText } from "../../common/schemas/schema-format.ts";
import { problemAt } from "./apply-problem.ts";
import { batchesOf } from "./batches.ts";
import type { Declaration, DeclaredSubject, DeclaredTopic } from "./declaration.ts";
import { listAcls } from "../admin/list-acls.ts";
import { withTargets } from "../../libraries/client/calls/target-replicas.ts";

/** The cluster to change, with its schema registry if it has one. */
export interface Target {
  readonly cluster: Cluster;
  readonly registry?: RegistryClient | undefined;
}

export interface ObservedTopic {
  readonly isInternal: boolean;
  /** The number of replicas of each partition, after its running move. */
  readonly replicas: readonly number[];
  /** The present values of the declared settings, also inherited ones. */
  readonly config: ReadonlyMap<string, ConfigEntry>;
  /** The names of all settings that the broker lists. */
  readonly settingNames?: readonly string[];
  /** Set if a restore has suspended the cleanup of the topic. */
  readonly suspended?: readonly SuspendedSetting[] | undefined;
}

export interface ObservedSubject {
  /** The newest version; undefined if the subject has none. */
  readonly latest: number | undefined;
  /** The version that has the declared schema. */
  readonly version: number | undefined;
  /** The subject's own compatibility level. */
  readonly level: string | undefined;
}

/** The present state of everything that a declaration names. */
export interface Observed {
  /** A topic that does not exist has no entry. */
  readonly topics: ReadonlyMap<string, ObservedTopic>;
  readonly owners: TopicOwners;
  readonly subjects: ReadonlyMap<string, ObservedSubject>;
  /** The ACLs of all principals; none if the declaration has no principal. */
  readonly acls: readonly AclBinding[];
  /** The deny rules on copies that a restore has made under another name. */
  readonly copyDenials?: ReadonlySet<AclBinding>;
}

const UNKNOWN_TOPIC = "UNKNOWN_TOPIC_OR_PARTITION";

/** Reads the present state. Something that the user may not see is an error, and never counts as missing. */
export async function observe(target: Target, declaration: Declaration): Promise<Observed> {
  const { cluster } = target;
  const subjects = await observeSubjects(target, declaration.subjects);
  const topics = await observeTopics(cluster, declaration.topics);
  const owners = await topicOwners(cluster, [...topics.keys()]);
  const acls = declaration.principals.length === 0 ? [] : await listAcls(cluster);
  return { topics, owners, subjects, acls, copyDenials: await findCopyDenials(cluster, acls) };
}

async function findCopyDenials(
  cluster: Cluster,
  acls: readonly AclBinding[],
): Promise<Set<AclBinding>> {
  const denials = acls.filter(
    ({ permission, resourceType, patternType }) =>
      permission === "deny" && resourceType === "topic" && patternType === "literal",
  );
  const byTopic = Map.groupBy(denials, ({ resourceName }) => resourceName);
  const restored = byTopic.size === 0 ? [] : await describeRestored(cluster, [...byTopic.keys()]);
  const copies = restored.filter(({ name, value }) =>
    value?.sources.some((source) => source.name !== name),
  );
  return new Set(copies.flatMap(({ name }) => byTopic.get(name) ?? []));
}

/** Describes the topics that exist, as any broker or as the broker `brokerId` knows them. */
export async function observeTopics(
  cluster: Cluster,
  declared: readonly DeclaredTopic[],
  { brokerId, ...call }: CallOptions & { readonly brokerId?: number } = {},
): Promise<ReadonlyMap<string, ObservedTopic>> {
  const topics = new Map<string, ObservedTopic>();
  for (const batch of batchesOf(declared)) {
    const names = batch.map(({ name }) => name);
    const described = await describeTopics(cluster, names, call, brokerId);
    const targeted = await withTargets(
      cluster,
      described.flatMap(({ value }) => value ?? []),
      call,
    );
    const foundByName = new Map(targeted.map((topic) => [topic.name, topic]));
    const resources = batch
      .filter(({ config }, index) => config.size > 0 && described[index]?.value !== undefined)
      .map(({ name }) => ({ type: "topic", name }) as const);
    const configs = await describeConfigs(cluster, resources, call, brokerId);
    const configOf = new Map(resources.map(({ name }, index) => [name, configs[index]]));
    const entries = Array.from(configOf, ([name, config]) => [name, config?.value ?? []] as const);
    const settingNames = [...new Set(entries.flatMap(([, all]) => all.map(({ name }) => name)))];
    const suspended = await findSuspended(cluster, entries, call);
    for (const [index, { name, where, config: settings }] of batch.entries()) {
      const [topic, config] = [described[index], configOf.get(name)];
      const error = topic?.error ?? config?.error;
      if (error?.code === UNKNOWN_TOPIC) continue;
      if (error !== undefined) {
        const { code, remedy } = error;
        const message = `${where}: cannot read the topic ${name}: ${error.message}`;
        throw new MoldauError(message, { code, cause: error, ...(remedy && { remedy }) });
      }
      const found = foundByName.get(name);
      if (found === undefined) continue;
      topics.set(name, {
        isInternal: found.isInternal,
        replicas: found.partitions.map(({ target, replicas }) => (target ?? replicas).length),
        config: neededSettings(config?.value ?? [], settings),
        settingNames,
        suspended: suspended.get(name),
      });
    }
  }
  return topics;
}

/** All settings would take about 15 kB for each topic. A local limit can stand for the topic's whole limit. */
function neededSettings(
  entries: readonly ConfigEntry[],
  declared: DeclaredTopic["config"],
): Map<string, ConfigEntry> {
  const needed = entries.filter(({ name }) => declared.has(name) || declared.has(`local.${name}`));
  return new Map(needed.map((entry) => [entry.name, entry]));
}

/** The registry of a target, for a subject at the place `where`. */
export function registryFor({ registry }: Target, where: string): RegistryClient {
  if (registry !== undefined) return registry;
  throw problemAt(
    where,
    "there is a schema, but no address of a schema registry",
    "give --registry http://localhost:8081, set $MOLDAU_REGISTRY, or save it in a profile",
  );
}

/** Looks up the declared schemas, each after its imports. */
export async function observeSubjects(
  target: Target,
  declared: readonly DeclaredSubject[],
): Promise<ReadonlyMap<string, ObservedSubject>> {
  const subjects = new Map<string, ObservedSubject>();
  for (const subject of declared) {
    const { name, where, compatibility } = subject;
    const registry = registryFor(target, where);
    // A server that is no registry responds with 404 too, which must not mean that all subjects are missing.
    if (subjects.size === 0) await registry.subjects();
    const latest = (await orMissing(() => registry.version(name, "latest")))?.version;
    const text = schemaTextOf(subject, (used) => subjects.get(used)?.version);
    const found =
      latest === undefined || text === undefined
        ? undefined
        : await orMissing(() => registry.lookup(name, text));
    const level = compatibility === undefined ? undefined : await registry.ownCompatibility(name);
    subjects.set(name, { latest, version: found?.version, level });
  }
  return subjects;
}

/** A schema as the registry takes it; `undefined` while one of its imports is not registered. */
export function schemaTextOf(
  { schemaType, schema, uses }: DeclaredSubject,
  versionOf: (subject: string) => number | undefined,
): SchemaText | undefined {
  const references = uses.flatMap(({ name, subject }) => {
    const version = versionOf(subject);
    return version === undefined ? [] : [{ name, subject, version }];
  });
  return references.length < uses.length ? undefined : { schemaType, schema, references };
}
