import { readEnvironment } from "../../../server/config/environment.ts";
import { nodeListeners } from "../../../server/config/listeners.ts";
import { moldauVersion } from "../../../common/core/version.ts";
import type { Clock, Timer } from "../../../common/platform/clock.ts";
import type { ConsoleNodes, ServersPlan } from "../console/process/console-plan.ts";
import { HttpPorts } from "../console/process/http-ports.ts";
import { readNodeSharing, startConsole, type NodeConsole } from "../console/start-console.ts";
import type { Terminal } from "../terminal/terminal.ts";
import type { NodeFacts } from "./banner.ts";
import { logSettings } from "./node-logger.ts";
import { startRegistry } from "./start-registry.ts";
import type { StartOptions } from "./start-options.ts";

const TOPICS_CHECK_MS = 2000;

/** The HTTP servers beside a node or a cluster: its console and its schema registry. */
export interface HttpServers {
  readonly facts: Pick<NodeFacts, "console" | "schemaRegistry">;
  close(): Promise<void>;
}

/** Opens the ports that the options ask for; a child process serves them. Throws if the registry cannot start. */
export async function openHttpServers(
  terminal: Terminal,
  options: StartOptions,
  cluster: Omit<NodeConsole, "options" | "env" | "listen"> & {
    readonly nodes: ConsoleNodes;
    /** Until the cluster has a topic there is nothing to record, so the console's process takes no memory. */
    readonly hasTopics: () => boolean;
  },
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
  const { source, logger, nodes } = cluster;
  const { config } = source;
  const ports = new HttpPorts(logger);
  const configAtStart = config.snapshot();
  const registry = await startRegistry(options, source, ports.listen);
  const page = await startConsole({ ...cluster, options, env: terminal.env, listen: ports.listen });
  ports.serveWith(async () => {
    const { ConsoleSupervisor } = await import("../console/process/console-supervisor.ts");
    const { env, stdout, platform } = terminal;
    const { brokers } = nodeListeners(config);
    const plan: ServersPlan = {
      version: moldauVersion,
      console: page,
      registry: registry && {
        ...registry,
        servesProxies: readNodeSharing(options, env).login === "off",
      },
      configAtStart,
      addresses: new Map(brokers.map(({ name }) => [name, source.addressesOf(name)])),
      nodes: {
        nodeId: nodes.nodeId,
        nodeIds: nodes.nodeIds,
        startedMs: platform.processMeter.startedMs,
      },
      log: logSettings(terminal, options, stdout.isTTY === true, readEnvironment(env).logLevels),
    };
    const memoryMb = options["console-memory-mb"];
    return new ConsoleSupervisor({ terminal, logger, config, nodes, plan, memoryMb });
  });
  // A broker for development and tests stays small, unless its console is asked for.
  const records = page !== undefined && (!options.development || options.console !== undefined);
  const waiting = records
    ? when(terminal.platform.clock, cluster.hasTopics, () => void ports.keepRunning())
    : undefined;
  return {
    facts: {
      ...(page === undefined ? {} : { console: page.url }),
      ...(registry === undefined ? {} : { schemaRegistry: registry.url }),
    },
    close() {
      waiting?.cancel();
      return ports.close();
    },
  };
}

function when(clock: Clock, holds: () => boolean, act: () => void): Pick<Timer, "cancel"> {
  const check = (): void => {
    if (holds()) act();
    else timer = clock.setTimer(TOPICS_CHECK_MS, check);
  };
  let timer = clock.setTimer(TOPICS_CHECK_MS, check);
  return { cancel: () => timer.cancel() };
}
