import { createAcls, deleteAcls, type AclFilter } from "../../libraries/client/calls/acls.ts";
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import { MoldauError } from "../../common/core/errors.ts";
import { refusalAt } from "./apply-problem.ts";
import {
  aclEditOf,
  type AclCreation,
  type AclRemoval,
  type Change,
  type ChangeOutcome,
  type SchemaChange,
} from "./change.ts";
import { registryFor, schemaTextOf, type Target } from "./observe.ts";
import { isRace, requestTopicChanges } from "./topic-requests.ts";
import { waitForAcls, waitForSchema, waitForTopics } from "./visibility.ts";
import { aclSteps } from "../changes/risks/acl-order.ts";
import { readAclState } from "../changes/risks/acl-state.ts";
import { listAcls } from "../admin/list-acls.ts";

/** Makes the changes that belong to one step, and records their outcomes. */
type Step = (target: Target, changes: readonly Change[], outcomes: Outcomes) => Promise<void>;
type Outcomes = Map<Change, ChangeOutcome>;

/** A step begins only if all earlier ones have succeeded and are visible, so no user gets access that the file denies. */
const STEPS: readonly Step[] = [changeTopics, changeLevels, registerSchemas, changeAcls];

/** Makes open changes, and waits until they are visible. Resolves with their outcomes in the same order. */
export async function applyChanges(
  target: Target,
  changes: readonly Change[],
): Promise<readonly ChangeOutcome[]> {
  const outcomes: Outcomes = new Map();
  let cause: unknown;
  for (const step of STEPS) {
    try {
      await step(target, changes, outcomes);
    } catch (thrown) {
      if (!(thrown instanceof MoldauError)) throw thrown;
      cause = thrown;
    }
    if (cause !== undefined || [...outcomes.values()].some(stopsRun)) break;
  }
  return changes.map((change) => {
    const outcome = outcomes.get(change);
    if (outcome !== undefined) return outcome;
    // The first change without an outcome is the one at which a step was interrupted.
    const error = cause ?? skipped(change);
    cause = undefined;
    return { error };
  });
}

function stopsRun({ error, hasIgnoredSettings }: ChangeOutcome): boolean {
  return error !== undefined && hasIgnoredSettings !== true;
}

function skipped({ kind, name }: Change): MoldauError {
  return new MoldauError(`${kind} ${name} is not confirmed, because an earlier change failed`, {
    code: "CHANGE_SKIPPED",
  });
}

async function changeTopics(
  { cluster }: Target,
  all: readonly Change[],
  outcomes: Outcomes,
): Promise<void> {
  const changes = all.filter((change) => change.kind === "topic");
  const responses = await requestTopicChanges(cluster, changes, false);
  const awaited = changes.filter((change) => {
    const error = responses.get(change)?.error;
    if (error === undefined || isRace(change, error)) return true;
    outcomes.set(change, { error });
    return false;
  });
  const raced = new Set(awaited.filter((change) => responses.get(change)?.error !== undefined));
  const { different, ignored } = await waitForTopics(cluster, awaited, raced);
  for (const change of awaited) {
    const unchanged = raced.has(change) && change.action === "create";
    outcomes.set(
      change,
      different.has(change) ? { error: responses.get(change)?.error } : { unchanged },
    );
  }
  for (const [change, error] of ignored) outcomes.set(change, { error, hasIgnoredSettings: true });
}

async function changeLevels(
  target: Target,
  changes: readonly Change[],
  outcomes: Outcomes,
): Promise<void> {
  for (const change of changes.filter((one) => one.kind === "compatibility")) {
    const { name, where, level } = change;
    const registry = registryFor(target, where);
    await (level === null
      ? registry.unsetCompatibility(name)
      : registry.setCompatibility(name, level));
    outcomes.set(change, {});
  }
}

async function registerSchemas(
  target: Target,
  changes: readonly Change[],
  outcomes: Outcomes,
): Promise<void> {
  const versions = new Map<string, number>();
  for (const change of changes.filter((one) => one.kind === "schema")) {
    const version = await register(target, change, versions);
    versions.set(change.name, version);
    const differences = change.differences.map((one) => ({ ...one, after: String(version) }));
    outcomes.set(change, { differences });
  }
}

/** Returns the new version. `versions` has the versions that this run has registered, by subject. */
async function register(
  target: Target,
  { name, where, subject, importVersions }: SchemaChange,
  versions: ReadonlyMap<string, number>,
): Promise<number> {
  const registry = registryFor(target, where);
  const text = schemaTextOf(subject, (used) => versions.get(used) ?? importVersions.get(used));
  if (text === undefined)
    throw refusalAt(where, `a file that ${subject.path} imports is not registered`);
  await registry.register(name, text);
  return waitForSchema(target.cluster, () => registry.lookup(name, text));
}

async function changeAcls(
  { cluster }: Target,
  all: readonly Change[],
  outcomes: Outcomes,
): Promise<void> {
  const changeOf = new Map(
    all.filter((change) => change.kind === "acl").map((change) => [change.acl, change]),
  );
  if (changeOf.size === 0) return;
  const state = await readAclState(cluster, await listAcls(cluster));
  for (const { requests } of aclSteps(state, aclEditOf(all))) {
    const made: (AclCreation | AclRemoval)[] = [];
    let hasFailed = false;
    for (const request of requests) {
      const changes = request.flatMap((acl) => changeOf.get(acl) ?? []);
      const errors = await requestAclChanges(cluster, changes);
      for (const [index, change] of changes.entries()) {
        if (errors[index] === undefined) made.push(change);
        else outcomes.set(change, { error: errors[index] });
      }
      hasFailed = errors.some((error) => error !== undefined);
      if (hasFailed) break;
    }
    await waitForAcls(cluster, made);
    for (const change of made) outcomes.set(change, {});
    if (hasFailed) return;
  }
}

/** The changes are either all creations or all removals. Resolves with the error of each. */
async function requestAclChanges(
  cluster: Cluster,
  changes: readonly (AclCreation | AclRemoval)[],
): Promise<unknown[]> {
  const acls = changes.flatMap((change) => (change.action === "create" ? [change.acl] : []));
  if (acls.length > 0) return (await createAcls(cluster, acls)).map(({ error }) => error);
  // Each filter has all fields, so it matches one ACL. The plan has refused ACLs with unknown fields.
  const deleted = await deleteAcls(
    cluster,
    changes.map(({ acl }) => acl as AclFilter),
  );
  return deleted.map(
    ({ error, value }) => error ?? value.find((one) => one.error !== undefined)?.error,
  );
}
