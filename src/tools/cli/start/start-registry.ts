import { consoleAccess, type AccessSource } from "../../host/console/console-access.ts";
import { urlOf } from "../../host/console/console-host.ts";
import { NetworkError } from "../../../common/platform/network.ts";
import type { OpenPort } from "../console/process/console-plan.ts";
import type { Listen } from "../console/process/http-ports.ts";
import { Problem } from "../terminal/problem.ts";
import { parseListenAddress } from "./listen-address.ts";
import type { StartOptions } from "./start-options.ts";

/** Where the schema registry listens by default: the port of Confluent's registry, for this machine alone. */
const DEFAULT_ADDRESS = { host: "127.0.0.1", port: 8081 };

/**
 * Opens the registry's port if `--schema-registry` asks for it. As for the console, clients on this machine need no
 * login if the broker has a listener without one; others log in as users of the broker.
 */
export async function startRegistry(
  options: StartOptions,
  source: AccessSource,
  listen: Listen,
): Promise<OpenPort | undefined> {
  const text = options["schema-registry"] ?? "off";
  const address = parseListenAddress(text, "--schema-registry", DEFAULT_ADDRESS);
  if (address === undefined) return undefined;
  const decision = consoleAccess(source, address.host);
  if ("refusal" in decision) {
    throw new Problem("MLD2003", `the schema registry cannot start: ${decision.refusal}`, {
      remedy: decision.remedy,
    });
  }
  try {
    const { host } = address;
    const port = await listen("registry", address);
    return { host, port, url: urlOf({ host, tls: decision.access.tls }, port) };
  } catch (thrown) {
    if (!(thrown instanceof NetworkError)) throw thrown;
    const where = `${address.host}:${address.port}`;
    const message = `the schema registry cannot listen on ${where}: ${thrown.message}`;
    throw new Problem("MLD1003", message, {
      remedy: "choose another port with --schema-registry",
      cause: thrown,
    });
  }
}
