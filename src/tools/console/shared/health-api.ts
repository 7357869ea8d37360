import type { HealthProblem } from "../../admin/health/health-check.ts";

/** A problem of the cluster, shown on the overview. */
export interface Warning extends HealthProblem {
  /** Address within the page, such as `#/groups/billing`. */
  readonly link?: string;
}

/** The state of the nodes, by the rules of `moldau cluster health`. */
export interface HealthInfo {
  /** Registered brokers, and those of them that are in service and answer. */
  readonly brokers: number;
  readonly brokersUp: number;
  /** The id of the active controller. */
  readonly controller: number | "no controller" | "not reported";
  /** Set if a broker makes backups. */
  readonly hasBackup?: true;
  readonly warnings: readonly Warning[];
}
