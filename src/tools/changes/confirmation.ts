/** **A confirmation makes the changes that were shown, or none.** */
import { listNames } from "../../common/core/quantity-text.ts";
import { MoldauError, messageOf } from "../../common/core/errors.ts";
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import { lossesOf, openChanges, type Change, type Plan, type Result, type Shown } from "./plan.ts";
import { readTopics } from "./risks/optional-reads.ts";

/** Makes a plan that can be made again, for the check after a question. */
export async function replannable<P extends Shown>(plan: () => Promise<P>): Promise<P> {
  return { ...(await plan()), replan: plan };
}

/** Ties a plan to its topics, so that it does not apply to new ones of the same names. */
export async function withTopicIds<P extends Shown>(cluster: Cluster, plan: P): Promise<P> {
  const topics = await readTopics(cluster, openChanges(plan).flatMap(topicOf));
  return { ...plan, topicIds: new Map(topics.map(({ name, topicId }) => [name, topicId])) };
}

function topicOf({ kind, name, topic }: Change & { readonly topic?: unknown }): string[] {
  if (kind === "topic" || kind === "topic config") return [name];
  return typeof topic === "string" ? [topic] : [];
}

/** Throws if the plan that was shown cannot be applied any more, or has a new loss. `now` is the plan of the same request. */
export function refuseOutdated(shown: Shown, now: Shown): void {
  for (const [name, id] of shown.topicIds ?? [])
    if ((now.topicIds?.get(name) ?? id) !== id)
      throw outdated({ kind: "topic", name }, "it was created again, and has another id.");
  const [name] = new Set(now.losingTopics).difference(new Set(shown.losingTopics));
  if (name !== undefined)
    throw outdated({ kind: "topic", name }, "it showed no loss of records, and now there is one.");
  const present = new Map(now.changes.map((change) => [keyOf(change), change]));
  const known = new Set(lossesOf(shown).map(withoutCounts));
  for (const change of openChanges(shown)) {
    const reason = conflictOf(change, present.get(keyOf(change)), known);
    if (reason !== undefined) throw outdated(change, reason);
  }
}

export function outdated(change: Pick<Change, "kind" | "name">, reason: string): MoldauError {
  return new MoldauError(
    `Nothing was changed, because the plan for the ${keyOf(change)} is out of date: ${reason}`,
    { code: "PLAN_OUTDATED", remedy: "Check the new plan, and confirm again." },
  );
}

function conflictOf(
  shown: Change,
  now: Change | undefined,
  knownLosses: ReadonlySet<string>,
): string | undefined {
  if (now === undefined) return "the request no longer includes it.";
  if (now.settled?.error !== undefined) return messageOf(now.settled.error);
  const before = basisOf(shown);
  for (const [field, value] of Object.entries(basisOf(now))) {
    if ((before[field] ?? null) !== (value ?? null))
      return `${field} was ${before[field] ?? "not there"}, and is now ${value ?? "gone"}.`;
  }
  return [now.loss ?? []].flat().find((loss) => !knownLosses.has(withoutCounts(loss)));
}

function basisOf({ basis, differences }: Change): NonNullable<Change["basis"]> {
  return basis ?? Object.fromEntries(differences.map(({ field, before }) => [field, before]));
}

/** The action is left out, because it can depend on the state, as `create` and `alter` do. */
export function keyOf({ kind, name }: Pick<Change, "kind" | "name">): string {
  return `${kind} ${name}`;
}

/** New records alone are no reason to refuse. */
function withoutCounts(sentence: string): string {
  return sentence.replaceAll(/\d[\d,]* (?:\w+ )?(record|offset|letter)s?/g, "$1");
}

/** The changes that were made, wholly or in part. */
export function madeChanges<C extends Change>(results: readonly Result<C>[]): C[] {
  return results.flatMap(({ change, error, unchanged, isPartial }) =>
    (error === undefined ? unchanged !== true : isPartial) ? change : [],
  );
}

/** After a failure midway, says what is done and how to continue. */
export function progressOf<C extends Change>(
  plan: Pick<Plan<C>, "rest">,
  results: readonly Result<C>[],
): string | undefined {
  const made = new Set(madeChanges(results));
  const failed = results.flatMap(({ change, error }) => (error === undefined ? [] : change));
  if (made.size === 0 || failed.length === 0) return undefined;
  const names = [...made].map((one) => keyOf(one) + (failed.includes(one) ? " (in part)" : ""));
  const rest = plan.rest?.(failed);
  const advice =
    rest === undefined
      ? "To continue, request only the failed changes again."
      : `To continue without repeating them, run: ${rest}`;
  return `These changes were made: ${listNames(names)}. ${advice}`;
}
