import { Kafka } from "../../../libraries/client/kafka.ts";
import { ProfileStore } from "../connection/profile-store.ts";
import { registryAccessOf } from "../connection/registry.ts";
import { connectionSettings } from "../connection/settings.ts";
import { clusterOptions } from "../connection/with-cluster.ts";
import { givenOf } from "../command-line/option.ts";
import { usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { clientAccess, describeConnection, type ConsoleExposure } from "./client-access.ts";
import { connectClusterOf } from "./connect-cluster.ts";
import { readIdentityProvider } from "./identity-provider-file.ts";
import { parseLogin } from "./sharing-options.ts";
import type { NamedCluster } from "../../host/console/console-options.ts";
import type { ConnectionOptions } from "../command-line/common-options.ts";

/** The options of `moldau console` that can name profiles. */
interface ProfileOptions extends Omit<ConnectionOptions, "profile"> {
  readonly profile: readonly string[];
  readonly "all-profiles": boolean;
  readonly connect: readonly string[];
  readonly oidc: readonly string[];
  readonly login: readonly string[];
}

/** How long a browser waits for a cluster that is unavailable. */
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
] as const;

/** The names of the profiles whose clusters a console shows; `undefined` for one cluster without a name. */
export function profilesOf(
  terminal: Terminal,
  options: ProfileOptions,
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

/** How the console reaches the clusters of profiles. */
export async function clustersOfProfiles(
  terminal: Terminal,
  options: ProfileOptions,
  names: readonly string[],
  exposure: ConsoleExposure,
): Promise<NamedCluster[]> {
  const [wrong] = givenOf(options, ONE_CONNECTION);
  if (wrong !== undefined) {
    throw usageProblem(
      `--${wrong} is for one cluster, not for ${names.length}`,
      `save it in the profile: moldau profile edit ${names[0]}`,
    );
  }
  const connectUrls = byProfile("connect", options.connect, names, "http://host:8083");
  const providerFiles = byProfile("oidc", options.oidc, names, "oidc.json");
  const logins = byProfile("login", options.login.filter(namesProfile), names, "off");
  const clusters: NamedCluster[] = [];
  // One after the other, since each may ask for a password.
  for (const name of names) {
    const connection = { ...options, profile: name };
    const settings = connectionSettings(terminal, connection);
    const client = await clusterOptions(terminal, connection, settings);
    const registry = await registryAccessOf(terminal, connection, settings.properties);
    const connect = (): Promise<Kafka> =>
      Kafka.connect(client, { timeoutMs: CONNECT_MAX_MS, patienceMs: PATIENCE_MS });
    const file = providerFiles.get(name);
    const provider = file === undefined ? undefined : readIdentityProvider(file);
    const login = parseLogin(logins.get(name)) ?? exposure.sharing.login;
    const sharing = { ...exposure.sharing, login };
    clusters.push({
      name,
      sharing,
      ...clientAccess({ ...exposure, sharing, client, connect, provider, profile: name }),
      connection: describeConnection(client, settings),
      bootstrap: client.bootstrap.join(","),
      insight: undefined,
      ...registry,
      connectCluster: connectClusterOf(terminal.platform, connectUrls.get(name)),
    });
  }
  return clusters;
}

/** Whether a value of `--login` is for one profile. */
export function namesProfile(value: string): boolean {
  return value.includes("=");
}

/** The values of an option that is written as `PROFILE=VALUE`. */
function byProfile(
  option: string,
  entries: readonly string[],
  profiles: readonly string[],
  example: string,
): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  for (const entry of entries) {
    const [, profile = "", value = ""] = /^([^=/]+)=(.*)$/.exec(entry) ?? [];
    if (!profiles.includes(profile)) {
      throw usageProblem(
        `--${option} ${entry} names no profile of this console`,
        `with several clusters, write --${option} ${profiles[0]}=${example}`,
      );
    }
    values.set(profile, value);
  }
  return values;
}
