import { resolve } from "node:path";
import type { Readable } from "node:stream";
import type { BrokerConfig } from "../../../../server/config/broker-config.ts";
import type { BrokerSettingName } from "../../../../server/config/settings/broker-settings.ts";
import { addressText } from "../../../../common/wire/address.ts";
import type { Logger } from "../../../../common/logging/logger.ts";
import type { ConsoleNodes } from "../../console/process/console-plan.ts";
import { announce } from "../../start/announcement.ts";
import { banner, type NodeFacts } from "../../start/banner.ts";
import { openClusterFolder, type ClusterFolder } from "../../../host/cluster/cluster-folder.ts";
import { listenersOfNodes, type NodesListeners } from "../../../host/cluster/cluster-listeners.ts";
import { Ending } from "../../start/ending.ts";
import { LocalCluster, type NodePlan } from "../../../host/cluster/local-cluster.ts";
import { readNodeConfiguration } from "../../start/node-configuration.ts";
import { logFormat, makeLogger } from "../../start/node-logger.ts";
import { ClusterReadyFile } from "../../start/ready-file.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { paintFor, type Terminal } from "../../terminal/terminal.ts";
import { FreePorts } from "../../../host/cluster/free-ports.ts";
import { nodeEntryOf, processAgeMs } from "../../start/node-facts.ts";
import { NodeProcess, type NodeProcessOptions } from "../../start/node-process.ts";
import { openHttpServers } from "../../start/http-servers.ts";
import { BROKERS_VARIABLE, NO_DECLARATION } from "../../start/start-declaration.ts";
import { monitorAddress, monitorFlagOfNode } from "../../start/start-monitor.ts";
import type { StartOptions } from "../../start/start-options.ts";

const RACKS = 3;

/** Settings that differ between the nodes. */
const OWN_SETTINGS: readonly BrokerSettingName[] = [
  "process.roles",
  "node.id",
  "broker.id",
  "controller.quorum.voters",
  "controller.quorum.bootstrap.servers",
  "metadata.log.dir",
];

export interface ClusterStart {
  readonly brokers: number;
  /** The folder with the data of all nodes. */
  readonly folder: string;
  readonly isTemporary: boolean;
  readonly file: string | undefined;
  /** The cluster stops when this input closes. */
  readonly input: Readable | undefined;
  readonly warnings: readonly string[];
  /** See `NodeFacts`. */
  readonly clientConfig?: string;
}

/** `moldau start --brokers`: a cluster of processes on this machine, which start and stop together. */
export async function startCluster(
  terminal: Terminal,
  options: StartOptions,
  start: ClusterStart,
): Promise<ExitCode> {
  const { platform } = terminal;
  const { brokers, isTemporary, file } = start;
  if (/:\/\/|:\d+$/.test(options.advertised ?? "")) {
    throw usageProblem("--advertised takes only a host name with --brokers; --port sets the ports");
  }
  const { loaded, environment } = readNodeConfiguration(terminal, file, options, start.folder);
  refuseOwnSettings(loaded.config);
  const forPeople = terminal.stdout.isTTY === true;
  const isJson = logFormat(options, forPeople) === "json";
  const logger = makeLogger(terminal, options, forPeople, environment.logLevels);
  for (const notice of loaded.notices) logger.warn(notice.message, { settings: notice.settings });
  for (const warning of start.warnings) logger.warn(warning);
  const folder = openClusterFolder(platform, start.folder, brokers, environment.clusterId);
  const listeners = await listenersOfNodes(loaded.config, folder.nodes, new FreePorts(platform));
  const readyFile = new ClusterReadyFile(options["ready-file"]);
  const plans = plansOf(terminal, options, start, folder, { config: loaded.config, listeners });
  const { cluster, figures } = processesOf(terminal, plans, { logger, isJson, readyFile });
  const ending = new Ending(platform.clock);
  if (start.input !== undefined) ending.stopWith(start.input);
  // A second signal or a closed output ends this process at once. The nodes must end before `dev` deletes their data.
  process.prependListener("exit", () => cluster.kill());
  const nodes = await Promise.race([cluster.start(), ending.signal.then(() => undefined)]);
  if (nodes === undefined) {
    await cluster.stop();
    logger.info("stopped before it was ready");
    return ExitCode.ok;
  }
  const bootstrap = nodes.flatMap((node) => node.bootstrap);
  const clients = bootstrap.map(({ host, port }) => addressText({ host, port })).join(",");
  const source = { platform, config: loaded.config, addressesOf: listeners.addressesOf };
  const served = { source, logger, bootstrap: clients, nodes: figures, folder: start.folder };
  // The nodes are other processes, so this one does not know their topics.
  const hasTopics = (): boolean => true;
  const servers = await openHttpServers(terminal, options, { ...served, hasTopics }).catch(
    async (thrown: unknown) => {
      await cluster.stop();
      throw thrown;
    },
  );
  const facts: NodeFacts = {
    ...clusterFacts(nodes),
    isTemporary,
    clientConfig: start.clientConfig,
    ...servers.facts,
  };
  if (forPeople && !isJson) terminal.stdout.write(banner(terminal, facts));
  else announce(facts, logger, isJson);
  readyFile.write(facts);
  logger.info("stopping", { signal: await ending.signal });
  await servers.close();
  await cluster.stop();
  logger.info("stopped");
  readyFile.remove();
  return ExitCode.ok;
}

/** What to say about all nodes together. */
function clusterFacts(nodes: readonly NodeFacts[]): NodeFacts {
  const [first] = nodes;
  return {
    ...(first as NodeFacts),
    pid: process.pid,
    bootstrap: nodes.flatMap(({ bootstrap }) => bootstrap),
    nodes: nodes.map(nodeEntryOf),
    dataDirectories: nodes.flatMap(({ dataDirectories }) => dataDirectories),
    readyMs: processAgeMs(),
  };
}

type ProcessPlan = NodePlan &
  Pick<NodeProcessOptions, "args" | "env"> & {
    /** The variables for the first start. A node that starts again in a running cluster creates nothing. */
    readonly firstEnv: NodeProcessOptions["env"];
  };
type Processes = LocalCluster<ProcessPlan, NodeFacts>;

interface Reporting {
  readonly logger: Logger;
  readonly isJson: boolean;
  readonly readyFile: ClusterReadyFile;
}

/** The nodes as child processes, and their figures for the console. */
function processesOf(
  terminal: Terminal,
  nodes: readonly ProcessPlan[],
  { logger, isJson, readyFile }: Reporting,
): { readonly cluster: Processes; readonly figures: ConsoleNodes } {
  const { clock } = terminal.platform;
  const print = linePrinter(terminal, isJson);
  const processes = new Map<number, NodeProcess>();
  let onRestart: ((nodeId: number) => void) | undefined;
  const figures: ConsoleNodes = {
    nodeIds: nodes.map(({ id }) => id),
    ask: (id, about, question) =>
      processes.get(id)?.ask(about, question) ?? Promise.resolve(undefined),
    watchRestarts: (listener) => void (onRestart = listener),
  };
  const cluster: Processes = new LocalCluster({
    nodes,
    clock,
    logger,
    launch(node, onEnd) {
      const started = new NodeProcess({
        ...node,
        env: processes.has(node.id) ? node.env : node.firstEnv,
        onLine: (line, stream) => print(node.id, line, stream),
        onEnd,
      });
      processes.set(node.id, started);
      return started;
    },
    onBack(node) {
      readyFile.update(node);
      onRestart?.(node.nodeId);
    },
  });
  return { cluster, figures };
}

function refuseOwnSettings(config: BrokerConfig): void {
  const name = OWN_SETTINGS.find((setting) => config.isExplicit(setting));
  if (name === undefined) return;
  throw usageProblem(
    `${name} is different for each node, so it cannot be set with --brokers`,
    "leave it out, or start each node by itself with a server.properties of its own",
  );
}

function plansOf(
  terminal: Terminal,
  options: StartOptions,
  { folder, file }: ClusterStart,
  { clusterId, nodes }: ClusterFolder,
  { config, listeners }: { readonly config: BrokerConfig; readonly listeners: NodesListeners },
): ProcessPlan[] {
  const env = { ...terminal.env, CLUSTER_ID: clusterId };
  const firstEnv = {
    ...env,
    ...(options.apply === undefined ? {} : { MOLDAU_APPLY: options.apply }),
    [BROKERS_VARIABLE]: String(nodes.length),
  };
  const forPeople = terminal.stdout.isTTY === true;
  const secureFolder = options["secure-folder"];
  const monitor = monitorAddress(options.monitor, terminal.env);
  return nodes.map((node, index): ProcessPlan => {
    const set = [
      ...(config.isExplicit("broker.rack") ? [] : [`broker.rack=rack-${(index % RACKS) + 1}`]),
      ...options.set,
      `process.roles=${node.isController ? "broker,controller" : "broker"}`,
      `node.id=${node.id}`,
      ...(listeners.settings[index] ?? []),
      `log.dirs=${resolve(folder, node.folder)}`,
    ];
    const args = [
      ...(file === undefined ? [] : [file]),
      ...set.flatMap((setting) => ["--set", setting]),
      ...(options.tier === undefined ? [] : [`--tier=${options.tier}`]),
      ...(secureFolder === undefined ? [] : [`--secure-folder=${secureFolder}`]),
      ...(options.unprotected ? ["--unprotected"] : []),
      ...(options["reset-protection"] ? ["--reset-protection"] : []),
      ...(options["own-address"] ? ["--own-address"] : []),
      ...(options.development ? ["--development"] : []),
      "--monitor",
      monitorFlagOfNode(monitor, index),
      "--log-format",
      logFormat(options, forPeople),
      "--log-level",
      options["log-level"] ?? (forPeople ? "warn" : "info"),
    ];
    return {
      id: node.id,
      isController: node.isController,
      args,
      firstEnv,
      env: { ...env, ...NO_DECLARATION },
    };
  });
}

/** Prints the lines of all nodes, each with the id of its node. */
function linePrinter(terminal: Terminal, isJson: boolean) {
  return (id: number, line: string, stream: "stdout" | "stderr"): void => {
    const output = terminal[stream];
    if (isJson && line.startsWith("{")) output.write(`{"nodeId":${id},${line.slice(1)}\n`);
    else output.write(`${paintFor(terminal, output).dim(`node ${id} |`)} ${line}\n`);
  };
}
