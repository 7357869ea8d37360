import { hostname } from "node:os";
import { join } from "node:path";
import { Kafka } from "../../../client/kafka.ts";
import { isLocalHost, type Sharing } from "../../../console/http/sharing.ts";
import { LagLimits } from "../../../console/state/lag-limits.ts";
import { createLogger } from "../../../logging/logger.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { consoleCommand } from "../../specs/tools.ts";
import { configFolder } from "../../connection/profile-store.ts";
import { registryAccessOf } from "../../connection/registry.ts";
import { connectionSettings } from "../../connection/settings.ts";
import { clusterOptions, connectCall } from "../../connection/with-cluster.ts";
import {
  clientAccess,
  describeConnection,
  type ConsoleExposure,
} from "../../console/client-access.ts";
import { connectClusterOf } from "../../console/connect-cluster.ts";
import {
  CONSOLE_HOST,
  CONSOLE_PORT,
  hostConsole,
  type ConsoleHost,
} from "../../../host/console/console-host.ts";
import type { ClusterAccess } from "../../../host/console/console-options.ts";
import { consoleMasks } from "../../console/console-masks.ts";
import { clustersOfProfiles, namesProfile, profilesOf } from "../../console/profile-clusters.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { paintFor, wantsColors, type Terminal } from "../../terminal/terminal.ts";
import { readIdentityProvider } from "../../console/identity-provider-file.ts";
import { httpsCertificate } from "../../console/https-certificate.ts";
import { readSharing } from "../../console/sharing-options.ts";
import { AUDIT_FILE, parseConsoleAddress } from "../../console/start-console.ts";

/** `moldau console`: serves the console for any Kafka until a signal. */
export async function run(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof consoleCommand>,
): Promise<ExitCode> {
  const byDefault = { host: CONSOLE_HOST, port: CONSOLE_PORT, mayMove: true };
  const address = parseConsoleAddress(options.listen ?? "on", byDefault) ?? byDefault;
  const profiles = profilesOf(terminal, options);
  const login = options.login.findLast((value) => profiles === undefined || !namesProfile(value));
  const flags = { url: options["public-url"], login, allowsHttp: options["allow-http"] };
  const sharing = readSharing(flags, terminal.env);
  // The console continues if the process that reads its log exits.
  terminal.stderr.on("error", () => undefined);
  const listen = {
    platform: terminal.platform,
    ...address,
    // A proxy must not end up at another program that has taken the port.
    mayMove: address.mayMove && sharing.publicUrl === undefined,
    names: isLocalHost(address.host) ? [] : [hostname()],
    sharing,
    tls: httpsCertificate(options),
    isReadOnly: options["read-only"],
    hidden: consoleMasks(options),
    lagLimits: new LagLimits(options["lag-limit"]),
    auditFile: join(configFolder(terminal), AUDIT_FILE),
    logger: createLogger({
      level: "warn",
      format: "text",
      colors: wantsColors(terminal, terminal.stderr),
      sink: (text) => terminal.stderr.write(text),
      nowMs: () => terminal.platform.clock.nowMs(),
    }),
  };
  if (profiles !== undefined) {
    const clusters = await clustersOfProfiles(terminal, options, profiles, listen);
    return serveUntilSignal(terminal, await hostConsole({ ...listen, clusters }), sharing);
  }
  const { kafka, ...access } = await oneCluster(terminal, options, listen);
  try {
    return await serveUntilSignal(terminal, await hostConsole({ ...listen, ...access }), sharing);
  } finally {
    await kafka?.close();
  }
}

/** The cluster that options, environment or profile name. */
async function oneCluster(
  terminal: Terminal,
  given: Options<typeof consoleCommand>,
  exposure: ConsoleExposure,
): Promise<ClusterAccess & { readonly kafka: Kafka | undefined }> {
  const options = { ...given, profile: given.profile[0] };
  const settings = connectionSettings(terminal, options);
  const client = await clusterOptions(terminal, options, settings);
  const file = options.oidc.at(-1);
  const provider = file === undefined ? undefined : readIdentityProvider(file);
  let connecting: Promise<Kafka> | undefined;
  const connect = (): Promise<Kafka> =>
    (connecting ??= Kafka.connect(client, connectCall(options)));
  const access = clientAccess({ ...exposure, client, connect, provider });
  return {
    // Connecting now reports a wrong address at once. With a provider, only users can connect.
    kafka: provider === undefined ? await connect() : undefined,
    ...access,
    connection: describeConnection(client, settings),
    bootstrap: client.bootstrap.join(","),
    insight: undefined,
    ...(await registryAccessOf(terminal, options, settings.properties)),
    connectCluster: connectClusterOf(terminal.platform, options.connect.at(-1)),
  };
}

async function serveUntilSignal(
  terminal: Terminal,
  host: ConsoleHost,
  { publicUrl }: Sharing,
): Promise<ExitCode> {
  const paint = paintFor(terminal, terminal.stdout);
  const published = publicUrl === undefined ? "" : ` and ${paint.cyan(publicUrl)}`;
  terminal.stdout.write(
    `console at ${paint.cyan(host.url)}${published} ${paint.dim("(stop with Ctrl-C)")}
\n`,
  );
  await new Promise<void>((resolve) => {
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.once(signal, resolve);
  });
  await host.close();
  return ExitCode.ok;
}
