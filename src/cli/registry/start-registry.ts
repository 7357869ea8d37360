import { once } from "node:events";
import type { Server as HttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { messageOf } from "../../core/errors.ts";
import type { Logger } from "../../telemetry/logger.ts";
import { consoleAccess, type AccessSource } from "../../host/console/console-access.ts";
import type { Options } from "../parsing/options.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";

/** Where the schema registry listens by default: the port of Confluent's registry, for this machine alone. */
const REGISTRY_HOST = "127.0.0.1";
const REGISTRY_PORT = 8081;
const PORT_MAX = 65_535;

/** A schema registry that listens for clients. */
export interface RegistryHost {
  readonly url: string;
  readonly needsLogin: boolean;
  close(): Promise<void>;
}

/** Parses `on`, `off`, a port, or `host:port`; `undefined` for `off`. */
export function parseRegistryAddress(
  text: string,
): { readonly host: string; readonly port: number } | undefined {
  if (text === "off") return undefined;
  if (text === "on") return { host: REGISTRY_HOST, port: REGISTRY_PORT };
  const match = /^(?:(?:\[([^\]]+)\]|([^:]+)):)?(\d{1,5})$/.exec(text);
  const port = Number(match?.[3]);
  if (match === null || port > PORT_MAX) {
    throw usageProblem(`--schema-registry takes on, off, a port, or host:port, not "${text}"`);
  }
  return { host: match[1] ?? match[2] ?? REGISTRY_HOST, port };
}

/**
 * Starts the schema registry if `--schema-registry` asks for it. As for the console, clients on this machine need no
 * login if the broker has a listener without one; others log in as users of the broker.
 */
export async function startRegistry(
  options: Options,
  logger: Logger,
  source: AccessSource,
): Promise<RegistryHost | undefined> {
  const address = parseRegistryAddress(options.text("schema-registry") ?? "off");
  if (address === undefined) return undefined;
  const decision = consoleAccess(source, address.host);
  if ("refusal" in decision) {
    throw new Problem("MLD2003", `the schema registry cannot start: ${decision.refusal}`, {
      remedy: decision.remedy,
    });
  }
  const { connect, logIn, tls } = decision.access;
  const [{ createAdaptorServer }, { registryServer }, { isWrongLogin }, https] = await Promise.all([
    import("@hono/node-server"),
    import("../../registry/registry-server.ts"),
    import("../../console/sessions/wrong-login.ts"),
    tls === undefined ? undefined : import("node:https"),
  ]);
  const registry = registryServer(logger, {
    needsLogin: logIn !== undefined,
    isWrongLogin,
    async connect(login) {
      const kafka = login === undefined ? await connect?.() : (await logIn?.(login))?.kafka;
      if (kafka === undefined) throw new Error("the registry has no way to connect");
      return kafka;
    },
  });
  const server = createAdaptorServer({
    fetch: registry.fetch,
    ...(https === undefined
      ? {}
      : { createServer: https.createServer, serverOptions: { ...(await tls?.()) } }),
    // This process is also a broker, so its globals must stay unchanged.
    overrideGlobalObjects: false,
  }) as HttpServer;
  server.listen(address.port, address.host);
  try {
    await once(server, "listening");
  } catch (thrown) {
    const where = `${address.host}:${address.port}`;
    const message = `the schema registry cannot listen on ${where}: ${messageOf(thrown)}`;
    throw new Problem("MLD1003", message, {
      remedy: "choose another port with --schema-registry",
      cause: thrown,
    });
  }
  const { port } = server.address() as AddressInfo;
  const host = address.host.includes(":") ? `[${address.host}]` : address.host;
  return {
    url: `${https === undefined ? "http" : "https"}://${host}:${port}`,
    needsLogin: logIn !== undefined,
    async close() {
      server.close();
      server.closeAllConnections();
      await registry.close();
    },
  };
}
