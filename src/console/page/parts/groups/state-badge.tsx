import type { JSX } from "preact";
import type { GroupRow } from "../../../shared/group-api.ts";
import { HealthBadge } from "../streams/health.tsx";
import { groups } from "../../state/live.ts";

const kinds: Readonly<Record<string, string>> = {
  Stable: "good",
  Assigning: "warn",
  Reconciling: "warn",
  PreparingRebalance: "warn",
  CompletingRebalance: "warn",
  Empty: "",
  Dead: "bad",
  NotReady: "warn",
};

/** The state of a group, or that of its stream program. The colour shows whether it needs attention. */
export function StateBadge({ name, state }: Pick<GroupRow, "name" | "state">): JSX.Element {
  const program = groups.value.get(name)?.program;
  if (program !== undefined) return <HealthBadge of={program} />;
  return <span class={`badge ${kinds[state] ?? ""}`}>{state === "" ? "unknown" : state}</span>;
}

/** Like {@link StateBadge}, but a group that fails at a record, has lag and makes no progress, or is too far behind, shows that instead. */
export function GroupBadge({
  group,
}: {
  group: Pick<
    GroupRow,
    | "name"
    | "state"
    | "members"
    | "isStuck"
    | "isStalled"
    | "isRestarting"
    | "isLate"
    | "failure"
    | "program"
  >;
}): JSX.Element {
  if (group.program !== undefined) return <HealthBadge of={group.program} />;
  if (group.failure !== undefined && group.members !== 0)
    return <span class="badge bad">failing</span>;
  if (!group.isStuck && group.isLate) return <span class="badge warn">late</span>;
  if (!group.isStuck && group.isStalled) {
    return (
      <span class="badge warn" title="At least one partition makes no progress.">
        stalled
      </span>
    );
  }
  if (!group.isStuck) return <StateBadge name={group.name} state={group.state} />;
  return group.members === 0 && !group.isRestarting ? (
    <span class="badge warn">no consumer</span>
  ) : (
    <span class="badge bad">stuck</span>
  );
}

/** Follows the name of a group in a list that has no room for a column of states. */
export function UnusualStateBadge({ group }: { group: GroupRow }): JSX.Element | null {
  if (group.program !== undefined)
    return group.program.state === "running" ? null : <HealthBadge of={group.program} />;
  const isHealthy = group.state === "Stable" && !group.isStuck && !group.isStalled && !group.isLate;
  return isHealthy && group.failure === undefined ? null : <GroupBadge group={group} />;
}
