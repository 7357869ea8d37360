import { hostNode, type HostedNode } from "../../host/hosted-node.ts";
import type { Logger } from "../../logging/logger.ts";
import type { SecureFolder } from "../secure/secure-folder.ts";
import type { Terminal } from "../terminal/terminal.ts";
import type { NodeConfiguration } from "./node-configuration.ts";
import { startProblem } from "./start-problem.ts";

export interface OwnNodeOptions {
  readonly configuration: NodeConfiguration;
  readonly logger: Logger;
  /** Aborts the start. */
  readonly signal: AbortSignal;
  /** The files of `moldau secure`, if the node has its settings from there. */
  readonly secured: SecureFolder | undefined;
}

/**
 * Starts the node of this process; `undefined` if the signal comes before it is ready.
 * @throws Problem that says why the node cannot start
 */
export async function startOwnNode(
  { platform }: Terminal,
  { configuration, logger, signal, secured }: OwnNodeOptions,
): Promise<HostedNode | undefined> {
  const { config } = configuration.loaded;
  const { clusterId } = configuration.environment;
  const ofCluster = clusterId === undefined ? {} : { clusterId };
  const hosted = await hostNode({ platform, config, logger, signal, ...ofCluster }).catch(
    (thrown: unknown) => {
      if (signal.aborted) return undefined;
      throw startProblem(thrown, config, platform);
    },
  );
  if (hosted === undefined || secured === undefined) return hosted;
  try {
    const { storeNewUsers } = await import("../secure/store-new-users.ts");
    await storeNewUsers(platform, secured, hosted);
    return hosted;
  } catch (thrown) {
    await hosted.close();
    throw thrown;
  }
}
