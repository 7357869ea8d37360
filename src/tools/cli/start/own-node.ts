import { exists, READ_ONLY_FILE } from "../../../server/backup/restore/directory-marks.ts";
import type { BrokerConfig } from "../../../server/config/broker-config.ts";
import { metadataLogDirOf } from "../../../server/config/config-checks.ts";
import { nodeListeners } from "../../../server/config/listeners.ts";
import { tieringConfigOf } from "../../../server/config/tiering/tiering-config.ts";
import { hostNode, type HostedNode } from "../../host/hosted-node.ts";
import type { NodeMonitor } from "../../host/monitor/node-monitor.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import type { RunningNode } from "../../../server/node/node.ts";
import type { ProtectionOverride } from "../../../server/metadata/protection-decision.ts";
import type { SecureFolder } from "../secure/secure-folder.ts";
import type { Terminal } from "../terminal/terminal.ts";
import type { NodeFacts } from "./banner.ts";
import type { NodeConfiguration } from "./node-configuration.ts";
import type { StartDeclaration } from "./start-declaration.ts";
import { monitorAddress, startMonitor } from "./start-monitor.ts";
import { portInUse, startProblem } from "./start-problem.ts";
import { optimizeWhenBusy } from "./v8-options.ts";

const VOTER_PORT_IN_USE =
  "the port in controller.quorum.voters is in use, so the controller listens at another one, where other nodes do not find it";

export interface OwnNodeOptions {
  readonly configuration: NodeConfiguration;
  readonly logger: Logger;
  /** The value of `--monitor`. */
  readonly monitor: string | undefined;
  /** Aborts the start. */
  readonly signal: AbortSignal;
  /** The files of `moldau secure`, if the node has its settings from there. */
  readonly secured: SecureFolder | undefined;
  readonly protectionOverride: ProtectionOverride | undefined;
  /** The operator confirms that the advertised addresses lead to this node, even if it is a copy. */
  readonly hasOwnAddress: boolean;
  /** Groups remove a member soon after its connections close, as under `moldau dev`. */
  readonly removesDisconnected: boolean;
  readonly declared: StartDeclaration | undefined;
}

export interface OwnNode {
  readonly hosted: HostedNode;
  readonly facts: Pick<NodeFacts, "monitor">;
}

/**
 * Opens the monitoring port, starts the node of this process, and creates what is declared; `undefined` if the signal
 * comes before the node is ready.
 * @throws Problem that says why the node cannot start
 */
export async function startOwnNode(
  { platform, env }: Pick<Terminal, "platform" | "env">,
  options: OwnNodeOptions,
): Promise<OwnNode | undefined> {
  const { config } = options.configuration.loaded;
  const isCopy =
    tieringConfigOf(config)?.isReadOnly === true ||
    exists(platform.disk, `${metadataLogDirOf(config)}/${READ_ONLY_FILE}`);
  if (isCopy && !options.hasOwnAddress) {
    const { checkCopyAddress } = await import("./copy-guard.ts");
    await checkCopyAddress({ platform, config, logger: options.logger });
  }
  const address = monitorAddress(options.monitor, env);
  const port = address && (await startMonitor({ platform, logger: options.logger, ...address }));
  let hosted: HostedNode | undefined;
  try {
    hosted = await startDeclared(platform, options, port?.monitor);
  } finally {
    if (hosted === undefined) await port?.close();
  }
  if (hosted === undefined) return undefined;
  hosted.closeLast(optimizeWhenBusy(platform.clock));
  if (port === undefined) return { hosted, facts: {} };
  port.monitor.started();
  hosted.closeLast(port);
  return { hosted, facts: { monitor: port.url } };
}

async function startDeclared(
  platform: Terminal["platform"],
  options: OwnNodeOptions,
  monitor: NodeMonitor | undefined,
): Promise<HostedNode | undefined> {
  const { declared, logger, signal } = options;
  const hosted = await startWithUsers(platform, options, (node) => {
    monitor?.watch(node);
    // An early client would otherwise give these topics the default number of partitions.
    node.broker.topicCreator.reserved = new Set(
      declared?.declaration.topics.map(({ name }) => name),
    );
  });
  if (hosted === undefined || declared === undefined) return hosted;
  try {
    const { applyAtStart } = await import("./apply-at-start.ts");
    const onWait = (reason: string): void => monitor?.waits(reason);
    await applyAtStart(hosted, declared, { platform, logger, signal, onWait });
  } catch (thrown) {
    // The original failure is reported, not one from closing.
    await hosted.close().catch(() => undefined);
    throw thrown;
  }
  if (signal.aborted) {
    await hosted.close();
    return undefined;
  }
  // A declared topic that the start could not create must not get the defaults on first use.
  const { topicCreator, image } = hosted.node.broker;
  topicCreator.reserved = new Set(
    [...topicCreator.reserved].filter((name) => image.topic(name) === undefined),
  );
  return hosted;
}

async function startWithUsers(
  platform: Terminal["platform"],
  {
    configuration,
    logger,
    signal,
    secured,
    protectionOverride,
    removesDisconnected,
  }: OwnNodeOptions,
  onOpen: (node: RunningNode) => void,
): Promise<HostedNode | undefined> {
  const { clusterId } = configuration.environment;
  const ofCluster = clusterId === undefined ? {} : { clusterId };
  try {
    secured?.hideFromGit();
  } catch {
    // An older folder lacks the file, and may be mounted read-only.
  }
  const beforeLogins =
    secured && (await import("../secure/store-new-users.ts")).prepareUsers(platform, secured);
  const options = { platform, logger, signal, onOpen, beforeLogins, protectionOverride };
  const start = (config: BrokerConfig): Promise<HostedNode | undefined> =>
    hostNode({ ...options, ...ofCluster, config, removesDisconnected }).catch((thrown: unknown) => {
      if (signal.aborted) return undefined;
      const other = avoidingVoterPort(configuration, config, portInUse(thrown));
      if (other === undefined) throw startProblem(thrown, config, platform);
      logger.warn(VOTER_PORT_IN_USE, {
        port: portInUse(thrown),
        remedy: "If other nodes must join this one, choose a free port in that setting.",
      });
      return start(other);
    });
  return start(configuration.loaded.config);
}

/** Several single nodes may share a settings file. They call their own controllers directly, so these can have any port. */
function avoidingVoterPort(
  configuration: NodeConfiguration,
  tried: BrokerConfig,
  usedPort: number | undefined,
): BrokerConfig | undefined {
  const needsPort = (config: BrokerConfig): boolean =>
    nodeListeners(config).controllers.some(({ port }) => port === usedPort);
  if (!needsPort(tried)) return undefined;
  const { config } = configuration.withoutVoterPort();
  return needsPort(config) ? undefined : config;
}
