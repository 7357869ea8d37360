import { brokersHealth, directoriesHealth } from "./broker-health.ts";
import { bucketHealth } from "./bucket-health.ts";
import type { ClusterFacts } from "./cluster-facts.ts";
import { damageHealth } from "./damage-health.ts";
import type { HealthCheck } from "./health-check.ts";
import { partitionsHealth } from "./partition-health.ts";
import { quorumHealth } from "./quorum-health.ts";
import { recoveryHealth } from "./recovery-health.ts";
import { withoutRestores } from "./restore-health.ts";
import { settingsHealth } from "./settings-health.ts";
import { stallHealth } from "./stall-health.ts";

/**
 * The rules of `moldau cluster health` and of the console's warnings. With `needsAllVoters` one voter that is behind, or
 * whose address is not accepted, is a failure, because a rolling restart that went on could take the majority.
 */
export function healthOf(facts: ClusterFacts, { needsAllVoters = false } = {}): HealthCheck[] {
  const quorum = quorumHealth(facts, needsAllVoters);
  const settings = settingsHealth(facts);
  const ofAllNodes = [...recoveryHealth(facts), ...damageHealth(facts), ...stallHealth(facts)];
  if (facts.isOfControllers) return [quorum, ...settings, ...ofAllNodes];
  return [
    brokersHealth(facts),
    ...partitionsHealth(withoutRestores(facts)),
    directoriesHealth(facts),
    ...bucketHealth(facts),
    ...settings,
    quorum,
    ...ofAllNodes,
  ];
}
