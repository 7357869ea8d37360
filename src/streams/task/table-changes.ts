import type { StepKind } from "../topology/description.ts";
import type { Step } from "../topology/graph.ts";

/** The steps that send the changes of a table to other tasks. */
const SENDERS: readonly StepKind[] = ["send", "subscriptions"];
/** The steps that apply those changes, or changes that have waited in their sorters. */
const APPLIERS: readonly StepKind[] = ["regroup", "subscriptions", "foreignKeyJoin", "tableJoin"];

/**
 * Whether the jobs that begin at this step carry a change that a table has already committed. If such a job
 * were undone, the tables that are derived from that table would stay wrong permanently.
 */
export function carriesCommittedChanges({ kind, remote }: Step): boolean {
  return APPLIERS.includes(kind) || (remote !== undefined && SENDERS.includes(remote.kind));
}

/** The steps that must see each such change. Other steps only lose a result if they miss one. */
export function stepsThatDeriveTables(steps: readonly Step[]): Set<Step> {
  const found = new Set(
    steps.filter((step) => carriesCommittedChanges(step) || step.kind === "send"),
  );
  for (const { inputs } of found)
    for (const input of inputs)
      if (input.kind === "filter" || input.kind === "map") found.add(input);
  return found;
}
