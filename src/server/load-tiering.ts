import type { Clock } from "../platform/clock.ts";
import { yieldToEventLoop } from "../platform/waiting.ts";
import type * as nodeTiering from "./node-tiering.ts";

export type NodeTiering = typeof nodeTiering;

/** Only a node with a bucket loads the code of tiered storage and backups. */
export async function loadTiering(clock: Clock): Promise<NodeTiering> {
  const loading = import("./node-tiering.ts");
  clock.standStillFor?.(loading);
  // The start goes on in an event of its own, so that a simulation does not depend on how long the loading takes.
  await yieldToEventLoop(clock);
  return loading;
}
