import type { Platform } from "../platform.ts";
import { nodeClock } from "./clock.ts";
import { nodeNetwork } from "./network.ts";
import { nodeRandom } from "./random.ts";

/** The part of the machine that a client uses. It has no disk, because bundlers cannot follow the disk's native addon. */
export const nodeClientPlatform: Pick<Platform, "clock" | "network" | "random"> = {
  clock: nodeClock,
  network: nodeNetwork,
  random: nodeRandom,
};
