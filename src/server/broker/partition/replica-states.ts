/** The private states of a `Partition`. The README of this folder has their transitions. */
import type { DamageAdvice } from "../../../common/protocol/damage-advice.ts";

/** What a damaged replica still does. */
export type DamagedService =
  /** The replica serves its undamaged records. */
  | "serving"
  /** The replica serves no clients, but may lead, so that followers can copy its records. */
  | "withdrawn"
  /** The replica serves no clients, and another replica is to lead. Its directory is reported as lost. */
  | "unelectable";

export interface Damage {
  service: DamagedService;
  /** The remedy for the clients that the damage blocks. */
  advice: DamageAdvice | undefined;
  /** The followers that this leader refuses in its epoch, each with the end of the records that both have had. */
  readonly stuckFollowers: Map<number, number>;
}

/** Whether a replica waits for records from the bucket. */
export type RestoreState =
  | "none"
  /** This leader has lost its disk, and fills its log. It serves neither clients nor followers. */
  | "refilling"
  /** Its topic is being restored, and this leader fills its log. It serves neither clients nor followers. */
  | "restore-filling"
  /** Its topic is being restored, and this replica is not being filled. It serves only followers. */
  | "restore-waiting";

/** The state of a replica's folder when it was opened. It is missing if the broker should have had it. A fill makes it `found`. */
export type FolderState = "found" | "new" | "missing";
