import type { HostPlatform } from "../../../src/platform/host-platform.ts";
import { nodeHostPlatform } from "../../../src/platform/node/host-platform.ts";

/** The machine's clock, network and ports, for a registry that browsers and other programs reach. */
export const machineHostPlatform: HostPlatform = nodeHostPlatform;
