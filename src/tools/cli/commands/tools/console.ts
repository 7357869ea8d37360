import { hostname } from "node:os";
import { join } from "node:path";
import { Kafka } from "../../../../libraries/client/kafka.ts";
import { isLocalHost, type Sharing } from "../../../console/http/sharing.ts";
import { LagLimits } from "../../../console/state/lag-limits.ts";
import {
  CONSOLE_HOST,
  CONSOLE_PORT,
  hostConsole,
  type ConsoleHost,
} from "../../../host/console/console-host.ts";
import type { ClusterAccess } from "../../../host/console/console-options.ts";
import { command, type Options } from "../../command-line/command.ts";
import { connectionOptions, shownRegistry } from "../../command-line/common-options.ts";
import { allRare, flag, text, texts, fileName } from "../../command-line/option.ts";
import { configFolder } from "../../connection/profile-store.ts";
import { registryAccessOf } from "../../connection/registry.ts";
import { connectionSettings } from "../../connection/settings.ts";
import { clusterOptions, connectCall, loggerFor } from "../../connection/with-cluster.ts";
import {
  clientAccess,
  describeConnection,
  type ConsoleExposure,
} from "../../console/client-access.ts";
import { connectClusterOf } from "../../console/connect-cluster.ts";
import { consoleMasks } from "../../console/console-masks.ts";
import { httpsCertificate } from "../../console/https-certificate.ts";
import { readIdentityProvider } from "../../console/identity-provider-file.ts";
import { maskOptions } from "../../console/mask-options.ts";
import { clustersOfProfiles, namesProfile, profilesOf } from "../../console/profile-clusters.ts";
import { readSharing } from "../../console/sharing-options.ts";
import { AUDIT_FILE, parseConsoleAddress } from "../../console/start-console.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { paintFor, type Terminal } from "../../terminal/terminal.ts";

export const consoleCommand = command({
  name: "console",
  about: "Show topics, records and groups of a cluster in a browser",
  options: {
    listen: text({ takes: "address", about: "a port, or host:port (default: 127.0.0.1:8080)" }),
    "public-url": text({
      takes: "url",
      about: "the address that users open, such as that of a proxy; requires logins",
    }),
    login: texts({
      takes: "mode",
      about: "required, or off to give every visitor your permissions; also PROFILE=MODE",
      rare: true,
    }),
    "https-cert": fileName({ about: "serve HTTPS with this certificate chain in PEM" }),
    "https-key": fileName({
      about: "its private key in PEM (default: in the same file)",
      rare: true,
    }),
    "allow-http": flag({
      about: "accept passwords over plain HTTP from other machines",
      rare: true,
    }),
    "read-only": flag({ about: "refuse all changes" }),
    oidc: texts({
      takes: "file",
      about:
        "users log in at an identity provider: JSON with issuer and client_id; also PROFILE=FILE",
      completes: "files",
      rare: true,
    }),
    connect: texts({
      takes: "url",
      about: "show the connectors of Kafka Connect; PROFILE=URL with several clusters",
      rare: true,
    }),
    ...allRare(maskOptions("hide")),
    "lag-limit": text({
      takes: "limits",
      about: "warn of groups further behind, such as 30m or billing=1h,web=5m (default: 10m)",
      rare: true,
    }),
    "all-profiles": flag({ about: "show the clusters of all profiles" }),
    ...connectionOptions,
    ...shownRegistry,
    profile: texts({
      takes: "name",
      about: `${connectionOptions.profile.about}; several for several clusters`,
      completes: "profiles",
      section: "connection",
    }),
  },
  examples: [
    ["moldau console -b kafka.example:9092", "a console for any cluster"],
    ["moldau console --profile test --profile prod", "for two clusters, with a switch"],
    [
      "moldau console --listen 0.0.0.0:8443 --https-cert web.pem",
      "for other machines too, with a login if the cluster has users",
    ],
    ["moldau console --public-url https://example.com/kafka/", "behind a proxy, with logins"],
  ],
  async run({ terminal, options }): Promise<ExitCode> {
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
      logger: loggerFor(terminal, {}),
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
  },
});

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
  const connectNow = (): Promise<Kafka> => Kafka.connect(client, connectCall(options));
  let kafka: Kafka | undefined;
  const connect = (): Promise<Kafka> => (kafka ? Promise.resolve(kafka) : connectNow());
  const access = clientAccess({ ...exposure, client, connect, provider });
  // Connecting now reports a wrong address at once. With a provider, the command may have no login of its own.
  if (provider === undefined) kafka = await connectNow();
  return {
    kafka,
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
