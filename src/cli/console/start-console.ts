import { nodeListeners } from "../../config/listeners.ts";
import type { BrokerInsight } from "../../console/sampling/broker-insight.ts";
import type { HostPlatform } from "../../platform/host-platform.ts";
import type { HttpCaller } from "../../platform/http.ts";
import type { ClusterAccess } from "../../host/console/console-options.ts";
import type { RegistryHost } from "../../host/registry-host.ts";
import { LagLimits } from "../../console/state/lag-limits.ts";
import type { Logger } from "../../logging/logger.ts";
import type { Options } from "../specs/command-spec.ts";
import type { start } from "../specs/start.ts";
import {
  consoleAccess,
  type AccessDecision,
  type AccessSource,
} from "../../host/console/console-access.ts";
import { readIdentityProvider } from "./identity-provider-file.ts";
import { connectClusterOf } from "./connect-cluster.ts";
import { consoleMasks } from "./console-masks.ts";
import {
  CONSOLE_HOST,
  CONSOLE_PORT,
  hostConsole,
  type ConsoleHost,
} from "../../host/console/console-host.ts";
import { parseListenAddress } from "../start/listen-address.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";

/** The record of changes made with the console. */
export const AUDIT_FILE = "console-audit.jsonl";

/** Where a console listens. */
export interface ConsoleAddress {
  readonly host: string;
  readonly port: number;
  /** Any free port will do: the user did not ask for this one. */
  readonly mayMove: boolean;
}

const ANY_PORT: ConsoleAddress = { host: CONSOLE_HOST, port: 0, mayMove: true };

/** Parses `on`, `off`, a port, or `host:port`; `undefined` for `off`. */
export function parseConsoleAddress(
  text: string,
  byDefault: ConsoleAddress,
): ConsoleAddress | undefined {
  if (text === "off") return undefined;
  if (text === "on") return byDefault;
  const address = parseListenAddress(text, CONSOLE_HOST);
  if (address === undefined) {
    throw usageProblem(`--console takes on, off, a port, or host:port, not "${text}"`);
  }
  return { ...address, mayMove: false };
}

/** Throws for wrong options, before a node is started that would have to be stopped. */
export function checkConsoleOptions(platform: HostPlatform, options: Options<typeof start>): void {
  parseConsoleAddress(options.console ?? "off", ANY_PORT);
  masksOf(options);
  connectClusterOf(platform, options["console-connect"]);
}

function masksOf(options: Options<typeof start>): ReturnType<typeof consoleMasks> {
  const { "console-mask": mask, "console-mask-file": file, "console-unmask-for": users } = options;
  return consoleMasks({ mask, "mask-file": file, "unmask-for": users }, "console-");
}

export interface NodeConsole {
  readonly options: Options<typeof start>;
  readonly logger: Logger;
  /** The address that the console shows for clients, `host:port`. */
  readonly bootstrap: string;
  readonly insight: BrokerInsight | undefined;
  readonly source: AccessSource;
  /** The directory for the console's audit log. */
  readonly folder: string;
  /** The schema registry that this process serves. */
  readonly registry?: Omit<RegistryHost, "close"> | undefined;
}

/**
 * Starts the console of a node or of a cluster on this machine. If that is impossible, the brokers run without it, and a
 * warning has the reason.
 */
export async function startConsole({
  options,
  logger,
  bootstrap,
  insight,
  source,
  folder,
  registry,
}: NodeConsole): Promise<ConsoleHost | undefined> {
  // With any free port for clients there are most likely several brokers, as in tests.
  const port = options.port === 0 ? 0 : CONSOLE_PORT;
  const byDefault = { host: CONSOLE_HOST, port, mayMove: true };
  const address = parseConsoleAddress(options.console ?? "on", byDefault);
  if (address === undefined) return undefined;
  const hidden = masksOf(options);
  const decision = accessWith(source, options["console-oidc"], address.host);
  if ("refusal" in decision) {
    logger.warn(`starting without a console: ${decision.refusal}`, { remedy: decision.remedy });
    return undefined;
  }
  let lagLimits: LagLimits;
  try {
    lagLimits = new LagLimits(options["console-lag-limit"]);
  } catch (error) {
    logger.warn("starting without a console: --console-lag-limit is not valid", { error });
    return undefined;
  }
  try {
    return await hostConsole({
      platform: source.platform,
      ...address,
      ...decision.access,
      names: nodeListeners(source.config).advertised.map(({ host }) => host),
      isReadOnly: options["console-read-only"],
      auditFile: `${folder}/${AUDIT_FILE}`,
      hidden,
      lagLimits,
      logger,
      bootstrap,
      insight,
      connectCluster: connectClusterOf(source.platform, options["console-connect"]),
      ...(await registryAccessOf(registry, source.platform.http)),
    });
  } catch (error) {
    logger.warn(`starting without a console: cannot listen on ${address.host}:${address.port}`, {
      error,
    });
    return undefined;
  }
}

/** The access with the identity provider of a file. */
function accessWith(source: AccessSource, file: string | undefined, host: string): AccessDecision {
  if (file === undefined) return consoleAccess(source, host);
  try {
    return consoleAccess({ ...source, provider: readIdentityProvider(file) }, host);
  } catch (thrown) {
    if (!(thrown instanceof Problem)) throw thrown;
    return { refusal: thrown.message, remedy: thrown.remedy ?? "" };
  }
}

async function registryAccessOf(
  registry: NodeConsole["registry"],
  http: HttpCaller,
): Promise<Pick<ClusterAccess, "registry" | "ownRegistry">> {
  if (registry === undefined) return {};
  const url = registry.url.replace("//0.0.0.0:", "//127.0.0.1:");
  if (registry.needsLogin) return { ownRegistry: { ...registry, url } };
  // Loaded only with a registry: it would slow down the start of the broker.
  const { RegistryClient } = await import("../../schemas/registry-client.ts");
  return { registry: new RegistryClient({ url }, http) };
}
