import type { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import type { KitScene } from "../kit-scene.fixture.ts";
import type { Sent } from "./failure-records.fixture.ts";

export const ATTEMPTS = 3;
export const GIVE_UP_MAX = 2;
export const MAX_AT_WORK = 8;
export const WORKER_CALLS_MAX = 3;
export const TIMEOUT_MS = 2_000;
export const MAX_POLL_INTERVAL_MS = 8_000;
export const SESSION_MS = 10_000;

/** How a member processes records. */
export interface Way {
  readonly commits: "automatic" | "transaction";
  readonly order: "partition" | "key";
  readonly isBatched: boolean;
}

export function isTransactional({ commits }: Way): boolean {
  return commits === "transaction";
}

/** What the members of a run share. */
export interface FailureWorld {
  readonly scene: KitScene;
  readonly random: SimRandom;
  /** The records by their places. */
  readonly sent: ReadonlyMap<string, Sent>;
  readonly gateway: "up" | "down" | "busy";
  readonly isRepaired: boolean;
  readonly nowMs: number;
  /** Notes a violation if `check` throws. The client would take a thrown error for one of the program. */
  check(rule: string, check: () => void, member?: string): void;
}
