/** Brokers learn of a change after the controller has confirmed it. The next plan may ask any of them, so all are awaited. */
import { describeAclsAt } from "../client/admin/acls.ts";
import { brokerIds } from "../client/admin/requests/routes.ts";
import type { Cluster } from "../client/cluster/cluster.ts";
import { MoldauError } from "../core/errors.ts";
import { orMissing, type SubjectVersion } from "../schemas/registry-client.ts";
import type { AclCreation, AclRemoval, TopicChange } from "./change.ts";
import { observeTopics } from "./observe.ts";
import { planTopic } from "./plan-topic.ts";
import { aclKey } from "./read-acls.ts";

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
    return changes.every((change) => {
      const found = topics.get(change.name);
      const next = planTopic(change.topic, found);
      if (!raced.has(change)) return next.differences.length === 0;
      if (found === undefined || found.replicas.length < (change.growTo ?? 0)) return false;
      if (!next.isUnchanged) different.add(change);
      return true;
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
    const acls = await describeAclsAt(cluster, brokerId, { timeoutMs: BROKER_TIMEOUT_MS });
    const keys = new Set(acls.map(aclKey));
    return changes.every(({ action, acl }) => keys.has(aclKey(acl)) === (action === "create"));
  });
}

/** Waits until the registry finds a schema, because a follower can lag behind its leader. Returns the version. */
export async function waitForSchema(
  cluster: Cluster,
  lookUp: () => Promise<SubjectVersion>,
): Promise<number> {
  return (await poll(cluster, () => orMissing(lookUp))).version;
}

async function onEveryBroker(
  cluster: Cluster,
  isVisible: (brokerId: number) => Promise<boolean>,
): Promise<void> {
  const done = new Set<number>();
  await poll(cluster, async () => {
    const ids = await brokerIds(cluster, cluster.deadline());
    for (const id of ids.filter((one) => !done.has(one))) {
      if (await isVisible(id).catch(falseIfUnavailable)) done.add(id);
    }
    return ids.every((id) => done.has(id)) ? true : undefined;
  });
}

const UNAVAILABLE: ReadonlySet<string> = new Set(["TIMED_OUT", "BROKER_NOT_AVAILABLE"]);

function falseIfUnavailable(thrown: unknown): false {
  if (thrown instanceof MoldauError && (thrown.retriable || UNAVAILABLE.has(thrown.code)))
    return false;
  throw thrown;
}

async function poll<T>(cluster: Cluster, look: () => Promise<T | undefined>): Promise<T> {
  const deadline = cluster.deadline();
  for (let pauseMs = PAUSE_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
    const found = await look();
    if (found !== undefined) return found;
    deadline.check(new Error("the change was accepted, but is not visible everywhere yet"));
    await deadline.wait(pauseMs);
  }
}
