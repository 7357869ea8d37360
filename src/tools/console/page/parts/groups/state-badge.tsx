import type { JSX } from "preact";
import type { GroupRow } from "../../../shared/group-api.ts";
import { HealthBadge } from "../streams/health.tsx";
import { CaptureBadge } from "./capture.tsx";
import { groups } from "../../state/live.ts";

const REBALANCING = ["rebalancing", "warn"] as const;

/** Groups and stream programs share a column, so Kafka's states get the words of the programs. */
const states: Readonly<Record<string, readonly [word: string, color: string]>> = {
  Stable: ["running", "good"],
  Assigning: REBALANCING,
  Reconciling: REBALANCING,
  PreparingRebalance: REBALANCING,
  CompletingRebalance: REBALANCING,
  Empty: ["empty", ""],
  Dead: ["dead", "bad"],
  NotReady: ["not ready", "warn"],
};

/** The state of a group, or that of its stream program or capture. The colour shows whether it needs attention. */
export function StateBadge({ name, state }: Pick<GroupRow, "name" | "state">): JSX.Element {
  const { program, capture } = groups.value.get(name) ?? {};
  if (capture !== undefined) return <CaptureBadge of={capture} />;
  if (program !== undefined) return <HealthBadge of={program} />;
  const [word, color] = states[state] ?? [state.toLowerCase() || "unknown", ""];
  return (
    <span class={`badge ${color}`} title={state}>
      {word}
    </span>
  );
}

/** Like {@link StateBadge}, but a group that fails at a record, has lag and makes no progress, or is too far behind, shows that instead. */
export function GroupBadge({ group }: { group: GroupRow }): JSX.Element {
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
  if (group.capture?.state === "streaming") return null;
  if (group.program !== undefined)
    return group.program.state === "running" ? null : <HealthBadge of={group.program} />;
  const isHealthy = group.state === "Stable" && !group.isStuck && !group.isStalled && !group.isLate;
  return isHealthy && group.failure === undefined ? null : <GroupBadge group={group} />;
}
