/** Brokers learn of a change after the controller has confirmed it. The next plan may ask any of them, so all are awaited. */
import type { AclBinding } from "../../libraries/client/calls/acls.ts";
import { brokerIds } from "../../libraries/client/calls/requests/routes.ts";
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import { MoldauError } from "../../common/core/errors.ts";
import { orMissing, type SubjectVersion } from "../../common/schemas/registry-client.ts";
import type { AclCreation, AclRemoval, TopicChange } from "./change.ts";
import { observeTopics } from "./observe.ts";
import { planTopic } from "./plan-topic.ts";
import { aclKey } from "../admin/names/acl-text.ts";
import { listAcls } from "../admin/list-acls.ts";
import { nameList } from "../changes/risks/name-list.ts";
import { placeOf } from "./declaration.ts";
import { assert } from "../../common/core/assert.ts";

const PAUSE_MS_MIN = 10;
const PAUSE_MS_MAX = 500;
/** A broker that has just stopped is still listed for some seconds. */
const BROKER_TIMEOUT_MS = 5000;

/** If all brokers report the same other values for so long, they do not lag, but ignore or rewrite the settings. */
const SETTLED_AFTER_MS = 15_000;
const REMEDY =
  "if this server ignores or rewrites a value, remove it from the file, or write it as reported";

/** Something that a broker reports in place of the declaration. */
interface Mismatch {
  readonly text: string;
  /** Present for a setting, because the rest of the run does not depend on one. */
  readonly setting?: { readonly change: TopicChange; readonly name: string };
}

interface TopicResults {
  /** The raced changes whose topics differ from the declaration. */
  readonly different: ReadonlySet<TopicChange>;
  /** The changes with settings that the cluster has accepted, but does not report. */
  readonly ignored: ReadonlyMap<TopicChange, MoldauError>;
}

/**
 * Waits until the topics are as declared, except for ignored settings. For the `raced` changes, which another run has made
 * first, it waits until that run's change is visible.
 */
export async function waitForTopics(
  cluster: Cluster,
  changes: readonly TopicChange[],
  raced: ReadonlySet<TopicChange>,
): Promise<TopicResults> {
  const different = new Set<TopicChange>();
  if (changes.length === 0) return { different, ignored: new Map() };
  const declared = changes.map(({ topic }) => topic);
  const lasting = await onEveryBroker(cluster, async (brokerId) => {
    const topics = await observeTopics(cluster, declared, {
      brokerId,
      timeoutMs: BROKER_TIMEOUT_MS,
    });
    return changes.flatMap((change): Mismatch[] => {
      const found = topics.get(change.name);
      if (found === undefined) return [{ text: `no topic ${change.name}` }];
      const next = planTopic(change.topic, found);
      if (raced.has(change) && found.replicas.length >= (change.growTo ?? 0)) {
        if (!next.isUnchanged) different.add(change);
        return [];
      }
      return next.differences.map(({ field, before, after }) => ({
        text: `${before ?? "no value"} instead of ${after} for ${field} of the topic ${change.name}`,
        ...(next.config.has(field) && { setting: { change, name: field } }),
      }));
    });
  });
  return { different, ignored: ignoredSettingErrors(lasting) };
}

function ignoredSettingErrors(mismatches: readonly Mismatch[]): Map<TopicChange, MoldauError> {
  const settings = mismatches.flatMap(({ text, setting }) =>
    setting === undefined ? [] : { ...setting, text },
  );
  const errors = new Map<TopicChange, MoldauError>();
  for (const [change, own] of Map.groupBy(settings, (setting) => setting.change)) {
    const where = placeOf(change.topic, own[0]!.name);
    const message = `${where}: the change was accepted, but all brokers report ${listOf(own)}`;
    // Another client may have changed the setting meanwhile, which must not fail the start of a node.
    errors.set(
      change,
      new MoldauError(message, { code: "CHANGE_REFUSED", remedy: REMEDY, retriable: true }),
    );
  }
  return errors;
}

function listOf(mismatches: readonly Mismatch[]): string {
  return nameList(mismatches.map(({ text }) => text));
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
      if (action === "delete") return { text: `the deleted ACL "${name}"` };
      const others = principals.get(ruleOf(acl));
      const hint = others === undefined ? "" : ` (but the same rule for ${others})`;
      return { text: `no ACL "${name}"${hint}` };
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

/** Waits until no broker has a mismatch, or until all have settled on the same mismatches of settings, which it returns. */
async function onEveryBroker(
  cluster: Cluster,
  findMismatches: (brokerId: number) => Promise<readonly Mismatch[]>,
): Promise<readonly Mismatch[]> {
  const { clock } = cluster.platform;
  const settledAfterMs = Math.min(SETTLED_AFTER_MS, cluster.deadline().remainingMs() / 2);
  const done = new Set<number>();
  let last: readonly Mismatch[] = [];
  let sameSinceMs = clock.monotonicMs();
  await poll(cluster, async () => {
    const roundStartMs = clock.monotonicMs();
    const ids = await brokerIds(cluster, cluster.deadline());
    let obstacle: string | undefined;
    for (const id of ids.filter((one) => !done.has(one))) {
      const mismatches = await findMismatches(id).catch(ignoreUnavailable);
      if (mismatches === undefined) obstacle ??= `broker ${id} does not respond`;
      else if (mismatches.length === 0) done.add(id);
      else obstacle = `broker ${id} reports ${listOf(mismatches)}; ${REMEDY}`;
      if (mismatches === undefined || !areSameSettings(mismatches, last))
        sameSinceMs = clock.monotonicMs();
      last = mismatches ?? [];
    }
    // If one broker shows the change, the others only lag.
    return done.size === 0 && roundStartMs - sameSinceMs >= settledAfterMs ? undefined : obstacle;
  });
  return done.size === 0 ? last : [];
}

function areSameSettings(some: readonly Mismatch[], others: readonly Mismatch[]): boolean {
  return (
    some.length === others.length &&
    some.every(({ text, setting }, index) => setting !== undefined && text === others[index]?.text)
  );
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
