import { nodeListeners } from "../../../server/config/listeners.ts";
import type { IdentityProviderOptions } from "../../console/sessions/identity-provider.ts";
import { exposesPasswords, type Sharing } from "../../console/http/sharing.ts";
import type { ConsolePlan } from "./process/console-plan.ts";
import type { Listen } from "./process/http-ports.ts";
import { LagLimits } from "../../console/state/lag-limits.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import {
  consoleAccess,
  type AccessDecision,
  type AccessSource,
} from "../../host/console/console-access.ts";
import { readIdentityProvider } from "./identity-provider-file.ts";
import { connectClusterOf } from "./connect-cluster.ts";
import { masksOf, readMaskRules, type MaskRules } from "./console-masks.ts";
import {
  CONSOLE_HOST,
  CONSOLE_PORT,
  listenOrMove,
  urlOf,
} from "../../host/console/console-host.ts";
import { parseListenAddress } from "../start/listen-address.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { readSharing } from "./sharing-options.ts";
import type { StartOptions } from "../start/start-options.ts";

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
  const address = parseListenAddress(text, "--console", byDefault);
  return address && { ...address, mayMove: text === "on" && byDefault.mayMove };
}

/** Throws for wrong options, before a node is started that would have to be stopped. */
export function checkConsoleOptions({ platform, env }: Terminal, options: StartOptions): void {
  parseConsoleAddress(options.console ?? "off", ANY_PORT);
  masksOf(maskRulesOf(options));
  connectClusterOf(platform, options["console-connect"]);
  if (readNodeSharing(options, env).login === "off" && options["console-oidc"] !== undefined) {
    throw usageProblem("--console-oidc cannot be used with --console-login off");
  }
}

export function readNodeSharing(options: StartOptions, env: Terminal["env"]): Sharing {
  const { "console-url": url, "console-login": login, "console-allow-http": allowsHttp } = options;
  return readSharing({ url, login, allowsHttp }, env);
}

function maskRulesOf(options: StartOptions): MaskRules | undefined {
  const { "console-mask": mask, "console-mask-file": file, "console-unmask-for": users } = options;
  return readMaskRules({ mask, "mask-file": file, "unmask-for": users }, "console-");
}

export interface NodeConsole {
  readonly options: StartOptions;
  readonly env: Terminal["env"];
  readonly logger: Logger;
  /** The address that the console shows for clients, `host:port`. */
  readonly bootstrap: string;
  readonly source: AccessSource;
  /** The directory for the console's audit log. */
  readonly folder: string;
  readonly listen: Listen;
}

/**
 * Opens the port for the console of a node or of a cluster on this machine. If that is impossible, the brokers run
 * without it, and a warning has the reason.
 */
export async function startConsole({
  options,
  env,
  logger,
  bootstrap,
  source,
  folder,
  listen,
}: NodeConsole): Promise<ConsolePlan | undefined> {
  // With any free port for clients there are most likely several brokers, as in tests.
  const port = options.port === 0 ? 0 : CONSOLE_PORT;
  const sharing = readNodeSharing(options, env);
  const byDefault = { host: CONSOLE_HOST, port, mayMove: sharing.publicUrl === undefined };
  const address = parseConsoleAddress(options.console ?? "on", byDefault);
  if (address === undefined) return undefined;
  const hidden = maskRulesOf(options);
  const decision = accessWith({ ...source, sharing }, options["console-oidc"], address.host);
  if ("refusal" in decision) {
    logger.warn(`starting without a console: ${decision.refusal}`, { remedy: decision.remedy });
    return undefined;
  }
  const { logIn, tls } = decision.access;
  // Without a public URL, users of this machine can still log in, as through the port of a container.
  const isPublished = logIn !== undefined && sharing.publicUrl !== undefined;
  if (
    isPublished &&
    sharing.requiresHttps &&
    exposesPasswords(sharing, address.host, tls !== undefined)
  ) {
    logger.warn(
      "starting without a console: it would accept passwords from other machines without HTTPS",
      {
        remedy:
          "Name a proxy with --console-url https://…, or accept the risk with --console-allow-http.",
      },
    );
    return undefined;
  }
  const lagLimits = options["console-lag-limit"];
  try {
    new LagLimits(lagLimits);
  } catch (error) {
    logger.warn("starting without a console: --console-lag-limit is not valid", { error });
    return undefined;
  }
  try {
    const { host } = address;
    const bound = await listenOrMove(address, (port) => listen("console", { host, port }));
    const names = nodeListeners(source.config).advertised.map((listener) => listener.host);
    return {
      host,
      port: bound,
      url: urlOf({ host, names, tls }, bound),
      names,
      sharing,
      isReadOnly: options["console-read-only"],
      auditFile: `${folder}/${AUDIT_FILE}`,
      hidden,
      lagLimits,
      bootstrap,
      provider: decision.provider,
      connectUrl: options["console-connect"],
    };
  } catch (error) {
    logger.warn(`starting without a console: cannot listen on ${address.host}:${address.port}`, {
      error,
    });
    return undefined;
  }
}

/** The access with the identity provider of a file. */
function accessWith(
  source: AccessSource,
  file: string | undefined,
  host: string,
): AccessDecision & { readonly provider?: IdentityProviderOptions } {
  if (file === undefined) return consoleAccess(source, host);
  try {
    const provider = readIdentityProvider(file);
    return { ...consoleAccess({ ...source, provider }, host), provider };
  } catch (thrown) {
    if (!(thrown instanceof Problem)) throw thrown;
    return { refusal: thrown.message, remedy: thrown.remedy ?? "" };
  }
}
