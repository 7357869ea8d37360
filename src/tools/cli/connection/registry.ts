import { RegistryClient, type RegistryOptions } from "../../../common/schemas/registry-client.ts";
import type { ConnectionOptions } from "../command-line/common-options.ts";
import { usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { completeLogin } from "./secure.ts";
import { loginOf, protocolOf } from "./security.ts";
import { tlsOf, type TlsPlatform } from "./tls-properties.ts";
import { connectionSettings } from "./settings.ts";
import { parseAddress } from "../../../libraries/client/cluster/cluster.ts";
import { LOCAL_HOSTS } from "../../../server/config/listeners.ts";
import type { HttpCaller } from "../../../common/platform/http.ts";
import type { ClusterAccess } from "../../host/console/console-options.ts";
import { bootstrapOf } from "./with-cluster.ts";
import type { Credentials } from "../../console/sessions/sessions.ts";

const PREFIX = "schema.registry.";
const THIS_MACHINE = "localhost";

/** The client of the schema registry that options, environment or profile name; `undefined` without one. */
export async function registryOf(
  terminal: Terminal,
  options: ConnectionOptions,
): Promise<RegistryClient | undefined> {
  const { properties } = connectionSettings(terminal, options);
  return (await registryAccessOf(terminal, options, properties)).registry;
}

/** The registry of a connection. If it takes the login of the cluster, the users of a console log in there with their own. */
export async function registryAccessOf(
  terminal: Terminal,
  options: ConnectionOptions,
  properties: ReadonlyMap<string, string>,
): Promise<Pick<ClusterAccess, "registry" | "registryAs">> {
  const { http } = terminal.platform;
  const registry = await registryOptionsOf(properties, options.timeout, terminal.platform);
  if (registry === undefined) return {};
  const login = takesClusterLogin(properties, registry) ? loginOf(properties) : undefined;
  if (login === undefined || !("username" in login))
    return { registry: new RegistryClient(registry, http) };
  const completed = await completeLogin(terminal, options, login, properties);
  const password = completed !== undefined && "password" in completed ? completed.password : "";
  const registryAs = (credentials: Credentials): RegistryClient =>
    new RegistryClient(registry, withLoginOnDemand(http, credentials));
  return { registry: registryAs({ user: login.username, password: password ?? "" }), registryAs };
}

/**
 * Whether a registry without a login of its own gets that of the cluster: if the properties say so, or if it is on the machine
 * of a broker and nobody else can read the password on its way.
 */
function takesClusterLogin(
  properties: ReadonlyMap<string, string>,
  registry: RegistryOptions,
): boolean {
  const urls = urlsOf(registry.url);
  const hasOwn =
    (registry.user ?? registry.token) !== undefined || urls.some(({ username }) => username !== "");
  if (hasOwn) return false;
  const source = properties.get(`${PREFIX}basic.auth.credentials.source`);
  if (source !== undefined) return source.toUpperCase() === "SASL_INHERIT";
  const isSafe = ({ protocol, hostname }: URL): boolean =>
    protocol === "https:" || machineOf(hostname) === THIS_MACHINE;
  return urls.every(isSafe) && isBesideBrokers(properties, urls);
}

function urlsOf(text: string): readonly URL[] {
  return text.split(",").flatMap((url) => URL.parse(url.trim()) ?? []);
}

function isBesideBrokers(properties: ReadonlyMap<string, string>, urls: readonly URL[]): boolean {
  const brokers = bootstrapOf(properties).map((address) => machineOf(parseAddress(address).host));
  return urls.every(({ hostname }) => brokers.includes(machineOf(hostname)));
}

function machineOf(host: string): string {
  const name = host.toLowerCase().replace(/^\[(.*)\]$/, "$1");
  return LOCAL_HOSTS.has(name) ? THIS_MACHINE : name;
}

/** Sends user and password only after the registry has asked for a login. */
function withLoginOnDemand(http: HttpCaller, { user, password }: Credentials): HttpCaller {
  const authorization = `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}`;
  let isAsked = false;
  return {
    async call(request) {
      if (!isAsked) {
        const answer = await http.call(request);
        if (answer.status !== 401) return answer;
        isAsked = true;
      }
      return http.call({ ...request, headers: { ...request.headers, authorization } });
    },
  };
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
    `give --registry http://localhost:8081, ${options.profile === undefined ? "set $MOLDAU_REGISTRY, " : ""}or save it in a profile`,
  );
}

/** The registry in the properties of a connection. */
async function registryOptionsOf(
  properties: ReadonlyMap<string, string>,
  timeoutMs: number | undefined,
  platform: TlsPlatform,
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
  // The registry of `moldau start` has the certificate of its broker.
  const isOfCluster =
    tls.size === 1 && protocolOf(properties).tls && isBesideBrokers(properties, urlsOf(url));
  const ca = isOfCluster ? (await tlsOf(properties, platform))?.ca : undefined;
  return {
    url,
    timeoutMs,
    ...(ca === undefined
      ? {}
      : { tls: { ca: [...(await platform.rootCertificates()), ...[ca].flat()] } }),
    token: properties.get("schema.registry.bearer.auth.token"),
    ...(login === undefined
      ? {}
      : { user: login.slice(0, colon), password: login.slice(colon + 1) }),
    ...(tls.size === 1 ? {} : { tls: await tlsOf(tls, platform) }),
  };
}
