import { reachable, type Step } from "../topology/graph.ts";

/**
 * Whether the jobs that begin at this step carry a change that a table has already committed. If such a job
 * were undone, the tables that are derived from that table would stay wrong permanently.
 */
export function carriesCommittedChanges({ traits, remote }: Step): boolean {
  const isSent = remote !== undefined && remote.traits.committed !== "none";
  return isSent || traits.committed === "applies" || traits.committed === "both";
}

/** The steps that must see each such change. Other steps only lose a result if they miss one. */
export function stepsThatDeriveTables(steps: readonly Step[]): Set<Step> {
  return reachable(
    steps.filter((step) => carriesCommittedChanges(step) || step.traits.committed === "sends"),
    ({ inputs }) => inputs.filter(({ traits }) => traits.output === "view"),
  );
}
