import { nodeHostPlatform } from "../../platform/node/host-platform.ts";
import type { BrokerConfig } from "../../config/broker-config.ts";
import { logDirsOf } from "../../config/config-checks.ts";
import type { RunningNode } from "../../server/node.ts";
import type { Logger } from "../../telemetry/logger.ts";
import { insightOf } from "../../host/console/insight/broker-insight.ts";
import { addressesOfNode } from "../../host/console/node-addresses.ts";
import { startConsole } from "../console/start-console.ts";
import type { Options } from "../parsing/options.ts";
import { startRegistry } from "../registry/start-registry.ts";
import type { NodeFacts } from "./banner.ts";

/** The HTTP servers beside a node: its console and its schema registry. */
export interface HttpServers {
  readonly facts: Pick<NodeFacts, "console" | "schemaRegistry">;
  close(): Promise<void>;
}

/** Opens the servers that the options ask for. If the registry cannot listen, closes the node and throws. */
export async function openHttpServers(
  node: RunningNode,
  config: BrokerConfig,
  {
    options,
    logger,
    bootstrap,
  }: { readonly options: Options; readonly logger: Logger; readonly bootstrap: string },
): Promise<HttpServers> {
  // Both read topics from a broker.
  if (bootstrap === "") return { facts: {}, close: () => Promise.resolve() };
  const source = { platform: nodeHostPlatform, config, addressesOf: addressesOfNode(node, config) };
  const registry = await startRegistry(options, logger, source).catch(async (thrown: unknown) => {
    await node.close();
    throw thrown;
  });
  const page = await startConsole({
    options,
    logger,
    bootstrap,
    insight: insightOf(node, nodeHostPlatform.processMeter),
    source,
    folder: logDirsOf(config)[0] ?? ".",
    // The console has no login for the registry.
    registry: registry?.needsLogin === true ? undefined : registry?.url,
  });
  return {
    facts: {
      ...(page === undefined ? {} : { console: page.url }),
      ...(registry === undefined ? {} : { schemaRegistry: registry.url }),
    },
    async close() {
      await page?.close();
      await registry?.close();
    },
  };
}
