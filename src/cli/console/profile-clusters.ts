import { Kafka } from "../../client/kafka.ts";
import { ProfileStore } from "../connection/profile-store.ts";
import { registryAccessOf } from "../connection/registry.ts";
import { connectionSettings } from "../connection/settings.ts";
import { clusterOptions } from "../connection/with-cluster.ts";
import type { Options } from "../specs/command-spec.ts";
import { givenOf } from "../specs/option.ts";
import type { consoleCommand } from "../specs/tools.ts";
import { usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { clientAccess } from "./client-access.ts";
import { connectClustersOf } from "./connect-cluster.ts";
import type { NamedCluster } from "../../host/console/console-options.ts";

/** A browser waits so long for a cluster that is away. */
const CONNECT_MAX_MS = 5000;
const PATIENCE_MS = 1000;

/** Options for one connection; with several profiles they could send a password to the wrong cluster. */
const ONE_CONNECTION = [
  "bootstrap",
  "override",
  "command-config",
  "tls",
  "ca",
  "cert",
  "cert-key",
  "insecure",
  "sasl-mechanism",
  "user",
  "password-file",
  "registry",
  "oidc",
] as const;

/** The names of the profiles whose clusters a console shows; `undefined` for one cluster without a name. */
export function profilesOf(
  terminal: Terminal,
  options: Options<typeof consoleCommand>,
): readonly string[] | undefined {
  const store = new ProfileStore(terminal);
  const given = [...new Set(options.profile)];
  if (!options["all-profiles"]) return given.length > 1 ? given : undefined;
  // The first one opens first.
  const [first = store.inUse()] = given;
  const all = store.names();
  if (all.length === 0) {
    throw usageProblem(
      "there are no profiles",
      "create one: moldau profile create NAME -b host:9092",
    );
  }
  return first === undefined ? all : [first, ...all.filter((name) => name !== first)];
}

/** How the console reaches the clusters of profiles. It connects to each when a browser opens it. */
export async function clustersOfProfiles(
  terminal: Terminal,
  options: Options<typeof consoleCommand>,
  names: readonly string[],
  host: string,
): Promise<NamedCluster[]> {
  const [wrong] = givenOf(options, ONE_CONNECTION);
  if (wrong !== undefined) {
    throw usageProblem(
      `--${wrong} is for one cluster, not for ${names.length}`,
      `save it in the profile: moldau profile edit ${names[0]}`,
    );
  }
  // Environment variables are for one connection, too.
  const env = Object.fromEntries(
    Object.entries(terminal.env).filter(([name]) => !name.startsWith("MOLDAU_")),
  );
  const connectClusters = connectClustersOf(terminal.platform, options.connect, names);
  const clusters: NamedCluster[] = [];
  // One after the other, since each may ask for a password.
  for (const name of names) {
    const connection = { ...options, profile: name };
    const settings = connectionSettings({ ...terminal, env }, connection);
    const client = await clusterOptions(terminal, connection, settings);
    const registry = await registryAccessOf(terminal, connection, settings.properties);
    const connect = (): Promise<Kafka> =>
      Kafka.connect(client, { timeoutMs: CONNECT_MAX_MS, patienceMs: PATIENCE_MS });
    clusters.push({
      name,
      ...clientAccess(client, host, connect, `the cluster of profile ${name}`),
      bootstrap: client.bootstrap.join(","),
      insight: undefined,
      ...registry,
      connectCluster: connectClusters.get(name),
    });
  }
  return clusters;
}
