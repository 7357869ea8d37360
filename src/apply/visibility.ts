/** Brokers learn of a change after the controller has confirmed it. The next plan may ask any of them, so all are awaited. */
import type { AclBinding } from "../client/admin/acls.ts";
import { brokerIds } from "../client/admin/requests/routes.ts";
import type { Cluster } from "../client/cluster/cluster.ts";
import { MoldauError } from "../core/errors.ts";
import { orMissing, type SubjectVersion } from "../schemas/registry-client.ts";
import type { AclCreation, AclRemoval, TopicChange } from "./change.ts";
import { observeTopics } from "./observe.ts";
import { planTopic } from "./plan-topic.ts";
import { aclKey } from "../client/admin/names/acl-text.ts";
import { listAcls } from "../client/admin/requests/list-acls.ts";
import { nameList } from "../client/admin/risks/name-list.ts";
import { placeOf } from "./declaration.ts";
import { assert } from "../core/assert.ts";

const PAUSE_MS_MIN = 10;
const PAUSE_MS_MAX = 500;
/** A broker that has just stopped is still listed for some seconds. */
const BROKER_TIMEOUT_MS = 5000;

/**
 * Waits until the topics are as declared. For the `raced` changes, which another run has made first, it waits until that
 * run's change is visible, and returns those whose topics differ from the declaration.
 */
export async function waitForTopics(
  cluster: Cluster,
  changes: readonly TopicChange[],
  raced: ReadonlySet<TopicChange>,
): Promise<ReadonlySet<TopicChange>> {
  const different = new Set<TopicChange>();
  if (changes.length === 0) return different;
  const declared = changes.map(({ topic }) => topic);
  await onEveryBroker(cluster, async (brokerId) => {
    const topics = await observeTopics(cluster, declared, {
      brokerId,
      timeoutMs: BROKER_TIMEOUT_MS,
    });
    return changes.flatMap((change) => {
      const found = topics.get(change.name);
      if (found === undefined) return `no topic ${change.name}`;
      const next = planTopic(change.topic, found);
      if (raced.has(change) && found.replicas.length >= (change.growTo ?? 0)) {
        if (!next.isUnchanged) different.add(change);
        return [];
      }
      return next.differences.map(
        ({ field, before, after }) =>
          `${before ?? "no value"} instead of ${after} for ${field} of the topic ${change.name} (${placeOf(change.topic, field)})`,
      );
    });
  });
  return different;
}

/** Waits until the ACLs exist, or are removed. */
export async function waitForAcls(
  cluster: Cluster,
  changes: readonly (AclCreation | AclRemoval)[],
): Promise<void> {
  if (changes.length === 0) return;
  await onEveryBroker(cluster, async (brokerId) => {
    const acls = await listAcls(cluster, { brokerId, timeoutMs: BROKER_TIMEOUT_MS });
    const keys = new Set(acls.map(aclKey));
    const pending = changes.filter(
      ({ action, acl }) => keys.has(aclKey(acl)) !== (action === "create"),
    );
    if (pending.length === 0) return [];
    const ruleOf = (acl: AclBinding): string => aclKey({ ...acl, principal: "" });
    const principals = new Map(
      Array.from(Map.groupBy(acls, ruleOf), ([rule, same]) => [
        rule,
        nameList(same.map(({ principal }) => principal)),
      ]),
    );
    return pending.map(({ action, name, acl }) => {
      if (action === "delete") return `the deleted ACL "${name}"`;
      const others = principals.get(ruleOf(acl));
      return `no ACL "${name}"${others === undefined ? "" : ` (but the same rule for ${others})`}`;
    });
  });
}

/** Waits until the registry finds a schema, because a follower can lag behind its leader. Returns the version. */
export async function waitForSchema(
  cluster: Cluster,
  lookUp: () => Promise<SubjectVersion>,
): Promise<number> {
  let version: number | undefined;
  await poll(cluster, async () => {
    version = (await orMissing(lookUp))?.version;
    return version === undefined ? "the registry does not find the schema" : undefined;
  });
  assert(version !== undefined, "a visible schema must have a version");
  return version;
}

/** `findMismatches` returns what a broker reports in place of the declaration. */
async function onEveryBroker(
  cluster: Cluster,
  findMismatches: (brokerId: number) => Promise<readonly string[]>,
): Promise<void> {
  const done = new Set<number>();
  await poll(cluster, async () => {
    const ids = await brokerIds(cluster, cluster.deadline());
    let obstacle: string | undefined;
    for (const id of ids.filter((one) => !done.has(one))) {
      const mismatches = await findMismatches(id).catch(ignoreUnavailable);
      if (mismatches === undefined) obstacle ??= `broker ${id} does not respond`;
      else if (mismatches.length === 0) done.add(id);
      else
        obstacle = `broker ${id} reports ${nameList(mismatches)}; if this server ignores or rewrites a value, remove it from the file, or write it as reported`;
    }
    return obstacle;
  });
}

const UNAVAILABLE: ReadonlySet<string> = new Set(["TIMED_OUT", "BROKER_NOT_AVAILABLE"]);

function ignoreUnavailable(thrown: unknown): undefined {
  if (thrown instanceof MoldauError && (thrown.retriable || UNAVAILABLE.has(thrown.code)))
    return undefined;
  throw thrown;
}

async function poll(
  cluster: Cluster,
  findObstacle: () => Promise<string | undefined>,
): Promise<void> {
  const deadline = cluster.deadline();
  for (let pauseMs = PAUSE_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
    const obstacle = await findObstacle();
    if (obstacle === undefined) return;
    deadline.check(new Error(`the change was accepted, but ${obstacle}`));
    await deadline.wait(pauseMs);
  }
}
