import { startConsole, type NodeConsole } from "../console/start-console.ts";
import type { Options } from "../specs/command-spec.ts";
import type { start } from "../specs/start.ts";
import type { NodeFacts } from "./banner.ts";
import { startRegistry } from "./start-registry.ts";

/** The HTTP servers beside a node or a cluster: its console and its schema registry. */
export interface HttpServers {
  readonly facts: Pick<NodeFacts, "console" | "schemaRegistry">;
  close(): Promise<void>;
}

/** Opens the servers that the options ask for. Throws if the registry cannot start. */
export async function openHttpServers(
  options: Options<typeof start>,
  cluster: Omit<NodeConsole, "options" | "registry">,
): Promise<HttpServers> {
  // Both read topics from a broker.
  if (cluster.bootstrap === "") {
    for (const flag of ["console", "schema-registry"] as const) {
      if ((options[flag] ?? "off") === "off") continue;
      cluster.logger.warn(`--${flag} has no effect on a node that is only a controller`, {
        remedy: "use --monitor for the probes and metrics of this node",
      });
    }
    return { facts: {}, close: () => Promise.resolve() };
  }
  const registry = await startRegistry(options, cluster.logger, cluster.source);
  const page = await startConsole({
    ...cluster,
    options,
    registry,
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
