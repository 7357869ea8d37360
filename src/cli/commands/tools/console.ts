import { join } from "node:path";
import { Kafka } from "../../../client/kafka.ts";
import { LagLimits } from "../../../console/state/lag-limits.ts";
import { silentLogger } from "../../../logging/logger.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { consoleCommand } from "../../specs/tools.ts";
import { configFolder } from "../../connection/profile-store.ts";
import { registryAccessOf } from "../../connection/registry.ts";
import { connectionSettings } from "../../connection/settings.ts";
import { clusterOptions, connectCall } from "../../connection/with-cluster.ts";
import { clientAccess } from "../../console/client-access.ts";
import { connectClusterOf } from "../../console/connect-cluster.ts";
import {
  CONSOLE_HOST,
  CONSOLE_PORT,
  hostConsole,
  type ConsoleHost,
} from "../../../host/console/console-host.ts";
import type { ClusterAccess } from "../../../host/console/console-options.ts";
import { consoleMasks } from "../../console/console-masks.ts";
import { clustersOfProfiles, profilesOf } from "../../console/profile-clusters.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { paintFor, type Terminal } from "../../terminal/terminal.ts";
import { readIdentityProvider } from "../../console/identity-provider-file.ts";
import { AUDIT_FILE, parseConsoleAddress } from "../../console/start-console.ts";

/** `moldau console`: serves the console for any Kafka until a signal. */
export async function run(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof consoleCommand>,
): Promise<ExitCode> {
  const byDefault = { host: CONSOLE_HOST, port: CONSOLE_PORT, mayMove: true };
  const address = parseConsoleAddress(options.listen ?? "on", byDefault) ?? byDefault;
  const listen = {
    platform: terminal.platform,
    ...address,
    isReadOnly: options["read-only"],
    hidden: consoleMasks(options),
    lagLimits: new LagLimits(options["lag-limit"]),
    auditFile: join(configFolder(terminal), AUDIT_FILE),
    logger: silentLogger,
  };
  const profiles = profilesOf(terminal, options);
  if (profiles !== undefined) {
    const clusters = await clustersOfProfiles(terminal, options, profiles, address.host);
    return serveUntilSignal(terminal, await hostConsole({ ...listen, clusters }));
  }
  const { kafka, ...access } = await oneCluster(terminal, options, address.host);
  const code = await serveUntilSignal(terminal, await hostConsole({ ...listen, ...access }));
  await kafka?.close();
  return code;
}

/** The cluster that options, environment or profile name. */
async function oneCluster(
  terminal: Terminal,
  given: Options<typeof consoleCommand>,
  host: string,
): Promise<ClusterAccess & { readonly kafka: Kafka | undefined }> {
  const options = { ...given, profile: given.profile[0] };
  const settings = connectionSettings(terminal, options);
  const client = await clusterOptions(terminal, options, settings);
  const file = options.oidc;
  const provider = file === undefined ? undefined : readIdentityProvider(file);
  const connect = (): Promise<Kafka> => Kafka.connect(client, connectCall(options));
  // Connect now, so that a wrong address is reported before the page is opened. With a provider only users can connect.
  const kafka = provider === undefined ? await connect() : undefined;
  return {
    kafka,
    ...clientAccess(
      client,
      host,
      kafka === undefined ? connect : () => Promise.resolve(kafka),
      undefined,
      provider,
    ),
    bootstrap: client.bootstrap.join(","),
    insight: undefined,
    ...(await registryAccessOf(terminal, options, settings.properties)),
    connectCluster: connectClusterOf(terminal.platform, options.connect.at(-1)),
  };
}

async function serveUntilSignal(terminal: Terminal, host: ConsoleHost): Promise<ExitCode> {
  const paint = paintFor(terminal, terminal.stdout);
  terminal.stdout.write(
    `console at ${paint.cyan(host.url)} ${paint.dim("(stop with Ctrl-C)")}
\n`,
  );
  await new Promise<void>((resolve) => {
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.once(signal, resolve);
  });
  await host.close();
  return ExitCode.ok;
}
