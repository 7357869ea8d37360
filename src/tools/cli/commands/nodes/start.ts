import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";
import type { BrokerConfig } from "../../../../server/config/broker-config.ts";
import { logDirsOf } from "../../../../server/config/config-checks.ts";
import { brokersIn } from "../../../host/cluster/cluster-folder.ts";
import { FiguresSource } from "../../../host/console/insight/figures-source.ts";
import { addressesOfNode } from "../../../host/console/node-addresses.ts";
import type { HostedNode } from "../../../host/hosted-node.ts";
import type { Disk } from "../../../../common/platform/disk.ts";
import { saveCompiledCode } from "../../../../common/platform/node/code-cache/save-code.ts";
import { widenPool } from "../../../../common/platform/node/disk-threads.ts";
import { withoutSyncs } from "../../../../common/platform/unsynced-disk.ts";
import type { Logger } from "../../../../common/logging/logger.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import {
  hasOwnAddress,
  protectionOverrideOf,
  readSecuredConfiguration,
} from "../../secure/secured-start.ts";
import { checkConsoleOptions } from "../../console/start-console.ts";
import { SecureFolder } from "../../secure/secure-folder.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { announce, writeReadyFile } from "../../start/announcement.ts";
import { banner, type NodeFacts } from "../../start/banner.ts";
import { withDevSettings } from "../../start/dev-settings.ts";
import { givenSettings } from "../../start/node-configuration.ts";
import { Ending, endSoon } from "../../start/ending.ts";
import { startOwnNode } from "../../start/own-node.ts";
import { readStartDeclaration, withNeededRegistry } from "../../start/start-declaration.ts";
import { factsOf } from "../../start/node-facts.ts";
import { logFormat, makeLogger } from "../../start/node-logger.ts";
import { openHttpServers, type HttpServers } from "../../start/http-servers.ts";
import { command } from "../../command-line/command.ts";
import { startOptions, devOptions, type StartOptions } from "../../start/start-options.ts";
import { flag } from "../../command-line/option.ts";

export const start = command({
  name: "start",
  about: "Start a broker, with defaults or with a server.properties",
  args: [
    {
      name: "[file]",
      about: "a server.properties with any settings of Kafka",
      completes: "files",
    },
  ],
  options: startOptions,
  examples: [
    ["moldau start", "a broker at 127.0.0.1:9092"],
    ["moldau start --port 0 --ready-file ready.json", "any free port, written to a file"],
    ["moldau start --brokers 3", "a cluster on this machine, at ports 9092 to 9094"],
    ["moldau start --tier s3://logs/shop", "topics larger than the disk, and a backup"],
    ["moldau start server.properties --set num.partitions=6", "Kafka's configuration file"],
  ],
  run({ terminal, args, options }): Promise<ExitCode> {
    widenPool();
    return startAndServe(terminal, args[0], options, undefined);
  },
});

function devFolderPrefix(): string {
  return join(tmpdir(), "moldau-dev-");
}

/** A node of `moldau dev` does not sync its temporary folder. Its settings may name other folders, which it does sync. */
function platformOfNode({ platform }: Terminal, isDevelopment: boolean): Terminal["platform"] {
  if (!isDevelopment) return platform;
  return { ...platform, disk: withoutSyncs(platform.disk, devFolderPrefix()) };
}

export const dev = command({
  name: "dev",
  about: "Start a temporary broker; its data is deleted when it stops",
  options: {
    ...devOptions,
    "stop-with-stdin": flag({
      about: "stop when standard input closes, as when the test that started it is killed",
      rare: true,
    }),
  },
  examples: [
    ["moldau dev --port 0", "a broker for experiments, at any free port"],
    ["moldau dev --apply kafka.yaml", "a broker with the topics and schemas of a project"],
  ],
  async run({ terminal, options }): Promise<ExitCode> {
    const folder = fs.mkdtempSync(devFolderPrefix());
    const remove = (): void => fs.rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
    process.on("exit", remove);
    const input = options["stop-with-stdin"] ? terminal.stdin : undefined;
    try {
      const set = withDevSettings(options.set, givenSettings(terminal, undefined));
      const ofStart = { ...options, set, data: folder, development: true };
      return await startAndServe(terminal, undefined, ofStart, folder, input);
    } finally {
      // An open input would keep the process alive after a failed start.
      input?.destroy();
      remove();
      process.off("exit", remove);
    }
  },
});

async function startAndServe(
  terminal: Terminal,
  file: string | undefined,
  flags: StartOptions,
  temporary: string | undefined,
  input?: Readable,
): Promise<ExitCode> {
  const given = withVariables(terminal, flags);
  checkConsoleOptions(terminal, given);
  const forPeople = terminal.stdout.isTTY === true;
  const { configuration, secured } = readSecuredConfiguration(terminal, file, given);
  const { loaded, environment } = configuration;
  const declared = await readStartDeclaration(terminal, given, loaded.config);
  const options = withNeededRegistry(given, declared, loaded.config);
  const clientConfig = secured === undefined ? {} : { clientConfig: adminConfig(secured) };
  const cluster = clusterToStart(terminal.platform.disk, loaded.config, options);
  const warnings = await prepareSecuredAddress(terminal, secured, loaded.config, options);
  if (cluster !== undefined) {
    const { startCluster } = await import("./start-cluster.ts");
    const isTemporary = temporary !== undefined;
    const ofNodes = { ...options, "secure-folder": secured?.path };
    const plan = { ...cluster, ...clientConfig, file, isTemporary, input, warnings };
    return startCluster(terminal, ofNodes, plan);
  }
  const logger = makeLogger(terminal, options, forPeople, environment.logLevels);
  for (const notice of loaded.notices) logger.warn(notice.message, { settings: notice.settings });
  for (const warning of warnings) logger.warn(warning);
  const ending = new Ending(terminal.platform.clock);
  if (input !== undefined) ending.stopWith(input);
  const signal = ending.abort;
  const { monitor } = options;
  const platform = platformOfNode(terminal, options.development);
  const own = await startOwnNode(
    { platform, env: terminal.env },
    {
      configuration,
      logger,
      monitor,
      signal,
      secured,
      protectionOverride: protectionOverrideOf(terminal, options),
      hasOwnAddress: hasOwnAddress(terminal, options),
      removesDisconnected: options.development,
      declared,
    },
  );
  if (own === undefined) {
    logger.info("stopped before it was ready");
    return ExitCode.ok;
  }
  const { hosted } = own;
  const nodeFacts = { ...factsOf(hosted, temporary !== undefined), ...own.facts, ...clientConfig };
  const servers = await hosted.open(() => serversOf(terminal, options, hosted, logger));
  saveCompiledCode();
  announceAll(terminal, options, { ...nodeFacts, ...servers.facts }, logger);
  await hosted.serveUntil(ending.signal.then((name) => logger.info("stopping", { signal: name })));
  logger.info("stopped");
  endSoon();
  const readyFile = options["ready-file"];
  if (readyFile !== undefined) fs.rmSync(readyFile, { force: true });
  return ExitCode.ok;
}

async function prepareSecuredAddress(
  { platform }: Terminal,
  folder: SecureFolder | undefined,
  config: BrokerConfig,
  { advertised }: StartOptions,
): Promise<readonly string[]> {
  if (folder === undefined) return [];
  const { prepareAddress } = await import("../../secure/start-address.ts");
  return prepareAddress(platform, { folder, config, hasAdvertisedFlag: advertised !== undefined });
}

/** These variables stand for flags, which neither the scripts of the image nor an environment file of systemd can pass. */
function withVariables({ env }: Terminal, options: StartOptions): StartOptions {
  const given = (name: string): string | undefined => env[name]?.trim() || undefined;
  return {
    ...options,
    console: options.console ?? given("MOLDAU_CONSOLE"),
    "schema-registry": options["schema-registry"] ?? given("MOLDAU_SCHEMA_REGISTRY"),
  };
}

/** The console and the schema registry of a single node. */
function serversOf(
  terminal: Terminal,
  options: StartOptions,
  { node, config, bootstrap: [first] }: HostedNode,
  logger: Logger,
): Promise<HttpServers> {
  const { platform } = terminal;
  const { nodeId } = node;
  const figures = new FiguresSource(node, platform.processMeter, logger);
  return openHttpServers(terminal, options, {
    source: { platform, config, addressesOf: addressesOfNode(node, config) },
    logger,
    bootstrap: first === undefined ? "" : `${first.host}:${first.port}`,
    nodes: {
      nodeId,
      nodeIds: [nodeId],
      ask: (_id, about, question) => figures.answer(about, question),
    },
    hasTopics: () => node.broker.image.topicsByName.size > 0,
    folder: logDirsOf(config)[0] ?? ".",
  });
}

/** Says in all places that the node is ready. */
function announceAll(
  terminal: Terminal,
  options: StartOptions,
  facts: NodeFacts,
  logger: Logger,
): void {
  const forPeople = terminal.stdout.isTTY === true;
  const isJson = logFormat(options, forPeople) === "json";
  if (forPeople && !isJson) terminal.stdout.write(banner(terminal, facts));
  else announce(facts, logger, isJson);
  const readyFile = options["ready-file"];
  if (readyFile !== undefined) writeReadyFile(readyFile, facts);
}

/** The client of the first user, as seen from the working directory. */
function adminConfig(folder: SecureFolder): string {
  return SecureFolder.shown(folder.clientOf("admin"));
}

/** The brokers of `--brokers`, or those whose data is in the folder; `undefined` for a single node. */
function clusterToStart(
  disk: Disk,
  config: BrokerConfig,
  options: StartOptions,
): { readonly brokers: number; readonly folder: string } | undefined {
  const asked = options.brokers;
  const [folder = "", ...others] = logDirsOf(config);
  if (asked === undefined && (others.length > 0 || config.isExplicit("process.roles"))) return;
  if (others.length > 0) throw usageProblem("--brokers keeps all data in one folder: give --data");
  const known = brokersIn(disk, folder);
  if (known !== undefined) return { brokers: asked ?? known, folder };
  return asked === undefined || asked === 1 ? undefined : { brokers: asked, folder };
}
