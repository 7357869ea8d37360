import { RegistryClient, type RegistryOptions } from "../../schemas/registry-client.ts";
import type { ConnectionOptions } from "../specs/common.ts";
import { usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { tlsOf } from "./security.ts";
import { connectionSettings } from "./settings.ts";

const PREFIX = "schema.registry.";

/** The client of the schema registry that options, environment or profile name; `undefined` without one. */
export async function registryOf(
  terminal: Terminal,
  options: ConnectionOptions,
): Promise<RegistryClient | undefined> {
  const { properties } = connectionSettings(terminal, options);
  const registry = await registryOptionsOf(properties, options.timeout);
  return registry === undefined ? undefined : new RegistryClient(registry, terminal.platform.http);
}

/** As {@link registryOf}, for commands that need a registry. */
export async function neededRegistry(
  terminal: Terminal,
  options: ConnectionOptions,
): Promise<RegistryClient> {
  const client = await registryOf(terminal, options);
  if (client !== undefined) return client;
  throw usageProblem(
    "there is no address of a schema registry",
    "give --registry http://localhost:8081, set $MOLDAU_REGISTRY, or save it in a profile",
  );
}

/** The registry in the properties of a connection. */
export async function registryOptionsOf(
  properties: ReadonlyMap<string, string>,
  timeoutMs?: number,
): Promise<RegistryOptions | undefined> {
  const url = properties.get("schema.registry.url") ?? "";
  if (url === "") return undefined;
  const login = properties.get("schema.registry.basic.auth.user.info");
  const colon = login?.indexOf(":") ?? -1;
  if (login !== undefined && colon < 0) {
    throw usageProblem("schema.registry.basic.auth.user.info is not user:password");
  }
  const tls = new Map([["security.protocol", "SSL"]]);
  for (const [name, value] of properties) {
    if (name.startsWith(`${PREFIX}ssl.`)) tls.set(name.slice(PREFIX.length), value);
  }
  return {
    url,
    timeoutMs,
    token: properties.get("schema.registry.bearer.auth.token"),
    ...(login === undefined
      ? {}
      : { user: login.slice(0, colon), password: login.slice(colon + 1) }),
    ...(tls.size === 1 ? {} : { tls: await tlsOf(tls) }),
  };
}
