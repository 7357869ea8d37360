import { FreePorts } from "../../src/host/cluster/free-ports.ts";
import { nodePlatform } from "../../src/platform/node/platform.ts";

const ports = new FreePorts(nodePlatform);

/**
 * The first of so many free ports in a row. It is only for ports that stand in settings or files before anything
 * listens, such as those of voters. Everything else listens on port 0.
 */
export function freePorts(count: number): Promise<number> {
  return ports.take(count);
}
