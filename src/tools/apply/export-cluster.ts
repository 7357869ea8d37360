import { basename, extname } from "node:path";
import { Document, visit } from "yaml";
import { describeAcls, type AclBinding } from "../../libraries/client/calls/acls.ts";
import { describeConfigs } from "../../libraries/client/calls/configs.ts";
import { listTopics } from "../../libraries/client/calls/describe-topics.ts";
import { isInternalTopic } from "../admin/names/internal-topics.ts";
import { valuesOf } from "../../libraries/client/calls/outcome.ts";
import { findSuspended, wantedEntries } from "../../libraries/client/calls/restored-topics.ts";
import { findTopicOwners } from "../admin/stream-programs/topic-owners.ts";
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import { KafkaError } from "../../libraries/client/errors/errors.ts";
import { batchesOf } from "./batches.ts";
import { exportSchemas } from "./export-schemas.ts";
import { memoryFiles } from "./memory-files.ts";
import type { Target } from "./observe.ts";
import { EXACT, exactAcl, principalWord } from "../changes/input/acl.ts";
import { readDeclaration } from "./read-declaration.ts";
import { aclName, operationText, resourceText, aclKey } from "../admin/names/acl-text.ts";
import { canMatch } from "../admin/names/resource-operations.ts";
import { pushAll } from "../../common/core/lists.ts";
import { InheritedSettings } from "./inherited-settings.ts";
import { withTargets, type TargetedTopic } from "../../libraries/client/calls/target-replicas.ts";

/** The files that declare a cluster as it is. */
export interface Export {
  /** The texts by their paths, relative to the folder of the YAML file. That file is the last. */
  readonly files: ReadonlyMap<string, string>;
  /** Sentences about what the files do not express. The YAML file has them as comments. */
  readonly omissions: readonly string[];
}

/** These settings belong to a running move or restore, and must not be set again later. */
const TEMPORARY_SETTING = /\.throttled\.replicas$|^moldau\./;

/** Describes the topics, schemas and ACLs of a cluster for the file `path`. Writes nothing. */
export async function exportCluster(target: Target, path: string): Promise<Export> {
  const { cluster } = target;
  const omissions: string[] = [];
  const inherited = new InheritedSettings();
  const listed = await withTargets(cluster, await listTopics(cluster));
  const owners = await findTopicOwners(cluster, { all: listed.map(({ name }) => name) });
  const own = listed.filter((topic) => !isInternalTopic(topic, owners.get(topic.name)));
  const folder = `${basename(path, extname(path))}-schemas`;
  const schemas = await exportSchemas(
    target,
    own.map(({ name }) => name),
    folder,
    omissions,
  );
  const topics = new Map<string, unknown>();
  for (const batch of batchesOf(own)) {
    const resources = batch.map(({ name }) => ({ type: "topic", name }) as const);
    const configs = valuesOf(await describeConfigs(cluster, resources));
    const entries = new Map(batch.map(({ name }, index) => [name, configs[index] ?? []]));
    const suspended = await findSuspended(cluster, entries);
    for (const topic of batch) {
      inherited.add(topic.name, entries.get(topic.name) ?? []);
      const config = new Map<string, string | bigint>();
      const own = wantedEntries(entries.get(topic.name) ?? [], suspended.get(topic.name));
      for (const { name, value } of own) {
        if (value === null || TEMPORARY_SETTING.test(name)) {
          const reason = value === null ? "secret" : "temporary";
          omissions.push(`The setting ${name} of the topic ${topic.name} is ${reason}.`);
        } else config.set(name, /^-?(?:0|[1-9]\d*)$/.test(value) ? BigInt(value) : value);
      }
      topics.set(topic.name, {
        partitions: topic.partitions.length,
        replicas: replicasOf(topic, omissions),
        config: config.size === 0 ? undefined : new Map([...config].sort(byName)),
        schemas: schemas.byTopic.get(topic.name),
      });
    }
  }
  pushAll(omissions, inherited.omissions());
  const acls = rulesOf(await allAcls(cluster, omissions), omissions);
  const text = yamlOf({ topics, acls: acls.size === 0 ? undefined : acls }, omissions);
  const files = new Map([...schemas.files, [basename(path), text]]);
  // A file that cannot be applied, for example because it is too large, is not written.
  await readDeclaration(basename(path), memoryFiles(files));
  return { files, omissions };
}

function byName([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : 1;
}

function replicasOf(topic: TargetedTopic, omissions: string[]): number | undefined {
  const { name, partitions, replicationFactor } = topic;
  if (partitions.every(({ target }) => target?.length === replicationFactor))
    return replicationFactor;
  omissions.push(
    partitions.some(({ target }) => target === null)
      ? `The replicas of the topic ${name} may be moving, and the moves cannot be listed.`
      : `The partitions of the topic ${name} have different numbers of replicas.`,
  );
  return undefined;
}

async function allAcls(cluster: Cluster, omissions: string[]): Promise<readonly AclBinding[]> {
  try {
    return await describeAcls(cluster);
  } catch (thrown) {
    if (!(thrown instanceof KafkaError)) throw thrown;
    if (thrown.code === "SECURITY_DISABLED") return [];
    if (thrown.code !== "UNSUPPORTED_API") throw thrown;
    omissions.push("The cluster does not list its ACLs.");
    return [];
  }
}

/** The rules of each principal. Resources with the same operations share a rule. */
function rulesOf(all: readonly AclBinding[], omissions: string[]): Map<string, unknown[]> {
  const sorted = all.map((acl) => [aclKey(acl), acl] as const).sort(byName);
  const acls = sorted.flatMap(([, acl]) => {
    if (exactAcl(acl) !== undefined) return [acl];
    omissions.push(
      `The ACL ${JSON.stringify(aclName(acl))} has a principal, host or resource that a file cannot have.`,
    );
    return [];
  });
  const rules = new Map<string, unknown[]>();
  for (const [principal, own] of Map.groupBy(acls, (acl) => acl.principal)) {
    const merged = new Map<string, { readonly resources: string[] }>();
    const byResource = Map.groupBy(own, (acl) =>
      JSON.stringify([acl.permission, acl.host, resourceText(acl)]),
    );
    for (const group of byResource.values()) {
      const [first] = group;
      if (first === undefined) continue;
      const { permission, host } = first;
      const operations = group.map(({ operation }) => operationText(operation));
      const key = JSON.stringify([permission, host, operations]);
      const rule = merged.get(key) ?? {
        [permission]: operations,
        resources: [],
        ...(host === "*" ? {} : { host }),
      };
      const resource = resourceText(first);
      rule.resources.push(group.every(canMatch) ? resource : EXACT + resource);
      merged.set(key, rule);
    }
    rules.set(principalWord(principal), [...merged.values()]);
  }
  return rules;
}

function yamlOf(content: unknown, omissions: readonly string[]): string {
  const document = new Document(content, { aliasDuplicateObjects: false });
  visit(document, {
    Seq(_key, list, path) {
      // The lists inside a rule are short: document, map, pair, map, pair, list of rules.
      if (path.length > 5) list.flow = true;
    },
  });
  const comments = ["Not in this file:", ...omissions].map((line) => ` ${line}`);
  if (omissions.length > 0) document.commentBefore = comments.join("\n");
  return document.toString({ lineWidth: 120, flowCollectionPadding: false });
}
