/** **A confirmation makes the changes that were shown, or none.** */
import { listNames } from "../../common/core/quantity-text.ts";
import { MoldauError, messageOf } from "../../common/core/errors.ts";
import { openChanges, warningsOf, type Change, type Plan, type Result } from "./plan.ts";

type Shown = Pick<Plan, "changes" | "warnings">;

/** Makes a plan that can be made again, for the check after a question. */
export async function replannable<P extends Shown>(plan: () => Promise<P>): Promise<P> {
  return { ...(await plan()), replan: plan };
}

/** Throws if the plan that was shown cannot be applied any more, or would lose more. `now` is the plan of the same request. */
export function refuseOutdated(shown: Shown, now: Shown): void {
  const present = new Map(now.changes.map((change) => [keyOf(change), change]));
  const known = new Set(warningsOf(shown).map(withoutCounts));
  for (const change of openChanges(shown)) {
    const reason = conflictOf(change, present.get(keyOf(change)), known);
    if (reason !== undefined) throw outdated(change, reason);
  }
}

export function outdated(change: Change, reason: string): MoldauError {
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
function keyOf({ kind, name }: Change): string {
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
