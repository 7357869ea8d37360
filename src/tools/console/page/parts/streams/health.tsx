import type { JSX } from "preact";
import { HEALTH_LEVELS } from "../../../../admin/stream-programs/health-levels.ts";
import type { StreamHealth } from "../../../../../libraries/client/admin/stream-programs/program-types.ts";
import { withAddress } from "../code/snippets.ts";

const BADGES = { error: "bad", warning: "warn", info: "", ok: "good" } as const;

export function HealthBadge({ of: { state, reason } }: { of: StreamHealth }): JSX.Element {
  return (
    <span class={`badge ${BADGES[HEALTH_LEVELS[state]]}`} title={reason}>
      {state}
    </span>
  );
}

/** Says why a program is not simply running. */
export function HealthNotice({ of }: { of: StreamHealth }): JSX.Element | null {
  const level = HEALTH_LEVELS[of.state];
  if (level === "ok") return null;
  return (
    <div class={level === "info" ? "notice" : "notice warning"} role="status">
      {of.reason} {withAddress(of.remedy ?? "")}
    </div>
  );
}
