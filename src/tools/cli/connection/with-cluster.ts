import {
  Cluster,
  parseAddress,
  type ClusterOptions,
  type ConnectCall,
} from "../../../libraries/client/cluster/cluster.ts";
import { withHooks } from "../../../libraries/client/cluster/connection-hooks.ts";
import { KafkaError } from "../../../libraries/client/errors/errors.ts";
import { createLogger, type Logger } from "../../../common/logging/logger.ts";
import type { ConnectionOptions } from "../command-line/common-options.ts";
import type { Call } from "../command-line/command.ts";
import type { ExitCode } from "../terminal/exit-code.ts";
import { Problem, problemOf, usageProblem } from "../terminal/problem.ts";
import { wantsColors, type Terminal } from "../terminal/terminal.ts";
import { connectionSettings, type ConnectionSettings } from "./settings.ts";
import { loginIn } from "../../../libraries/client/cluster/own-login.ts";
import { rememberUser } from "../terminal/logged-in-user.ts";
import { printWarnings } from "../terminal/warnings.ts";
import { unusedSettings } from "./unused-settings.ts";
import { rememberCluster } from "../terminal/chosen-cluster.ts";

const DEFAULT_TIMEOUT_MS = 30_000;
/** Without `--timeout`, how long to retry an address where no broker listens: the user is waiting. */
const PATIENCE_MS = 1_000;
const CLIENT_ID = "moldau-cli";

/** How long to wait for responses: `--timeout`, or its default. */
export function timeoutMsOf(options: ConnectionOptions): number {
  return options.timeout ?? DEFAULT_TIMEOUT_MS;
}

/** How long to wait for a connection. With `--timeout`, the broker can also start meanwhile. */
export function connectCall(options: ConnectionOptions): ConnectCall {
  const timeoutMs = timeoutMsOf(options);
  return options.timeout !== undefined ? { timeoutMs } : { timeoutMs, patienceMs: PATIENCE_MS };
}

/** Connects as the options say, calls `use`, and closes the connections. */
export async function withCluster<T>(
  terminal: Terminal,
  options: ConnectionOptions,
  use: (cluster: Cluster, properties: ReadonlyMap<string, string>) => Promise<T>,
  call?: ConnectCall,
): Promise<T> {
  const settings = connectionSettings(terminal, options);
  const cluster = await connectCluster(terminal, options, settings, call);
  try {
    return await use(cluster, settings.properties);
  } finally {
    cluster.close();
  }
}

/** What the action of a command for a cluster receives. */
export interface ClusterCall<T> extends Call<T> {
  /** Check the arguments before you call this, so that a usage error needs no broker. */
  readonly connect: () => Promise<Cluster>;
}

/** Runs an action that may connect as `connection` says, and closes its connections afterwards. */
export async function runWithCluster<T>(
  action: { run(call: ClusterCall<T>): Promise<ExitCode> },
  call: Call<T>,
  connection: ConnectionOptions,
): Promise<ExitCode> {
  const opened: Cluster[] = [];
  const connect = async (): Promise<Cluster> => {
    const settings = connectionSettings(call.terminal, connection);
    const cluster = await connectCluster(call.terminal, connection, settings);
    opened.push(cluster);
    return cluster;
  };
  try {
    return await action.run({ ...call, connect });
  } finally {
    for (const cluster of opened) cluster.close();
  }
}

async function connectCluster(
  terminal: Terminal,
  options: ConnectionOptions,
  settings: ConnectionSettings,
  call: ConnectCall = connectCall(options),
): Promise<Cluster> {
  const ofAnyNode = { ...options, "bootstrap-controller": undefined };
  const client = await clusterOptions(terminal, ofAnyNode, settings);
  const isOfControllers = options["bootstrap-controller"] !== undefined;
  try {
    return await (isOfControllers
      ? Cluster.connectToControllers(client, call)
      : Cluster.connect(client, call));
  } catch (thrown) {
    throw controllerProblem(thrown, isOfControllers) ?? thrown;
  }
}

/** The usual remedies for a failed connection are about brokers, and mislead at a controller's port. */
function controllerProblem(cause: unknown, isOfControllers: boolean): Problem | undefined {
  if (!(cause instanceof KafkaError)) return undefined;
  const { code, message } = problemOf(cause);
  if (isOfControllers && code === "MLD3001") {
    return new Problem(code, message.replace("no broker answers", "no controller answers"), {
      remedy: "check that this controller runs, or give --bootstrap-controller another one",
      cause,
    });
  }
  if (cause.code !== "UNSUPPORTED_API" || cause.context.api !== "Metadata") return undefined;
  return new Problem(code, message, {
    remedy:
      "this is probably the port of a controller; give -b the port of a broker, or use --bootstrap-controller if the command has it",
    cause,
  });
}

/** The options of the client, from the properties of the connection. */
export async function clusterOptions(
  terminal: Terminal,
  options: ConnectionOptions,
  { properties, sources }: ConnectionSettings,
): Promise<ClusterOptions> {
  if (options["bootstrap-controller"] !== undefined) {
    throw usageProblem("this command needs brokers", "use -b in place of --bootstrap-controller");
  }
  await printWarnings(terminal, unusedSettings(terminal, false));
  const bootstrap = bootstrapOf(properties);
  const secured =
    properties.has("security.protocol") &&
    properties.get("security.protocol")?.toUpperCase() !== "PLAINTEXT";
  const security = secured
    ? await (await import("./secure.ts")).securityOptions(terminal, options, properties)
    : {};
  rememberUser(terminal, loginIn(security)?.user);
  const chosen = {
    "--profile": options.profile,
    "--command-config": options["command-config"],
    "-b": options.bootstrap ?? options.override?.get("bootstrap.servers"),
  };
  rememberCluster(terminal.stderr, chosen, bootstrap.join());
  const logger = loggerFor(terminal, options);
  logger.debug("connecting", {
    bootstrap: `${bootstrap.join()} (from ${sources.get("bootstrap.servers")})`,
    protocol: properties.get("security.protocol") ?? "PLAINTEXT",
    user: loginIn(security)?.user ?? "none",
  });
  return {
    platform: withHooks(terminal.platform, { reportsOutages: true }),
    bootstrap,
    clientId: properties.get("client.id") ?? CLIENT_ID,
    rack: properties.get("client.rack"),
    requestTimeoutMs: requestTimeoutOf(options, properties),
    logger,
    ...security,
  };
}

function requestTimeoutOf(
  options: ConnectionOptions,
  properties: ReadonlyMap<string, string>,
): number {
  const text = options.timeout !== undefined ? undefined : properties.get("request.timeout.ms");
  if (text === undefined) return timeoutMsOf(options);
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw usageProblem(`request.timeout.ms is milliseconds, not "${text}"`);
}

/** The addresses in `bootstrap.servers`. */
export function bootstrapOf(properties: ReadonlyMap<string, string>): string[] {
  const text = properties.get("bootstrap.servers") ?? "";
  const addresses = text
    .split(",")
    .map((address) => address.trim())
    .filter((address) => address !== "");
  if (addresses.length === 0)
    throw usageProblem("the address of a broker is missing", "add -b host:9092");

  for (const address of addresses) parseAddress(address);
  return addresses;
}

export function loggerFor(terminal: Terminal, options: ConnectionOptions): Logger {
  return createLogger({
    level: options.verbose ? "trace" : "warn",
    format: "text",
    sink: (line) => terminal.stderr.write(line),
    nowMs: () => terminal.platform.clock.nowMs(),
    colors: wantsColors(terminal, terminal.stderr),
  });
}
