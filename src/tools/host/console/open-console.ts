import { AuditLog } from "../../console/audit/audit-log.ts";
import { clustersApp } from "../../console/clusters/clusters-app.ts";
import { RecordingConsole } from "../../console/clusters/recording-console.ts";
import { consoleApp, stateRoutes } from "../../console/console-app.ts";
import type { IdentityProvider } from "../../console/sessions/identity-provider.ts";
import { Sessions, type Credentials, type LoggedIn } from "../../console/sessions/sessions.ts";
import type { UserClient, UserConsole } from "../../console/sessions/session.ts";
import type { UserRights } from "../../console/sessions/user-rights.ts";
import type { ClusterNames } from "../../console/shared/api.ts";
import { ConsoleState, type ConsoleStateOptions } from "../../console/state/console-state.ts";
import { Recording } from "../../console/state/recording.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import type { HostPlatform } from "../../../common/platform/host-platform.ts";
import type { HttpHandler } from "../../../common/platform/http-server.ts";
import type {
  ClusterAccess,
  ClustersHostOptions,
  ConsoleHostOptions,
  ListenOptions,
  ProviderAccess,
} from "./console-options.ts";
import { consolePageFolder } from "./page-folder.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import { ownRegistryClient } from "./own-registry.ts";

/** A console that answers the requests of browsers. */
export interface OpenConsole {
  readonly handle: HttpHandler;
  /** Disconnects from the clusters. */
  close(): Promise<void>;
}

/** Puts a console together. It begins to connect to its clusters, and does not wait for them. */
export function openConsole(
  options: ConsoleHostOptions | ClustersHostOptions,
): Promise<OpenConsole> {
  return "clusters" in options ? consoleOfClusters(options) : consoleOf(options, options);
}

async function consoleOfClusters(options: ClustersHostOptions): Promise<OpenConsole> {
  const names = options.clusters.map(({ name }) => name);
  const consoles = await Promise.all(
    options.clusters.map(async (cluster) => {
      const { name } = cluster;
      return { name, ...(await consoleOf(options, cluster, { current: name, names })) };
    }),
  );
  return {
    handle: clustersApp(consoles).fetch,
    async close() {
      await Promise.all(consoles.map((console) => console.close()));
    },
  };
}

async function consoleOf(
  options: ListenOptions,
  cluster: ClusterAccess,
  clusters?: ClusterNames,
): Promise<OpenConsole> {
  const { host } = options;
  const { disk } = options.platform;
  const users = await usersOf(options, cluster, clusters?.current);
  const app = consoleApp({
    ...users,
    insight: cluster.insight,
    clusters,
    isReadOnly: options.isReadOnly === true,
    disk,
    pageFolder: options.pageFolder ?? consolePageFolder(disk),
    hostNames: [host, ...(options.names ?? [])],
    sharing: cluster.sharing ?? options.sharing,
  });
  return {
    handle: app.fetch,
    async close() {
      await Promise.all([users.shared?.close(), users.sessions?.close(), users.recorder?.close()]);
    },
  };
}

/** Records for the users of a console with logins. It has no routes, so no request can use its client. */
type Recorder = RecordingConsole<{ readonly state: ConsoleState }>;

interface Users {
  readonly shared?: RecordingConsole<UserConsole>;
  readonly sessions?: Sessions;
  readonly recorder?: Recorder | undefined;
}

/** The state for everybody, or the sessions of users. `name` is that of one of several clusters. */
async function usersOf(
  { platform, logger, hidden, lagLimits, auditFile }: ListenOptions,
  access: ClusterAccess,
  name: string | undefined,
): Promise<Users> {
  const { bootstrap, connection, connect, logIn, provider, insight, connectCluster } = access;
  const { clock, random, disk } = platform;
  const log = auditFile === undefined ? undefined : new AuditLog({ disk, clock, path: auditFile });
  if (logIn === undefined && provider === undefined) {
    const open = async (): Promise<UserConsole> => {
      const kafka = await connect?.();
      if (kafka === undefined) throw new Error("the console has no way to connect");
      const masks = hidden?.masks;
      const audit = log && { log, profile: name, mayRead: true };
      const registry = registryOf(access, { kafka, mayAlter: true });
      const shown = { insight, ...registry, connectCluster, masks, lagLimits, audit };
      const state = new ConsoleState({ kafka, logger, bootstrap, connection, ...shown });
      return { state, routes: stateRoutes(state, logger, name) };
    };
    return { shared: new RecordingConsole({ clock, open, onFailed: warnerOf(logger, bootstrap) }) };
  }
  const recording = new Recording();
  const consoleOfUser = (
    { kafka, login }: LoggedIn,
    { mayDescribe, mayDescribeConfigs, mayAlter }: UserRights,
    credentials?: Credentials,
  ): UserConsole => {
    // The broker's own counters are about all topics and clients.
    const known = mayDescribe ? insight : undefined;
    const masks = hidden?.exceptUsers.has(login.user) === true ? undefined : hidden?.masks;
    const shown = {
      insight: known,
      mayDescribeQuotas: mayDescribeConfigs,
      login,
      connection: connection && { tls: connection.tls },
      ...registryOf(access, { kafka, mayAlter, credentials }),
      // Connect does not know the users of the cluster.
      connectCluster: connectCluster && (mayAlter ? connectCluster : "forbidden"),
      audit: log && { log, profile: name, user: login.user, mayRead: mayAlter },
      masks,
      lagLimits,
      recording,
    } as const;
    const state = new ConsoleState({ kafka, logger, bootstrap, ...shown });
    return { state, routes: stateRoutes(state, logger, name) };
  };
  const clientOf = (loggedIn: LoggedIn, credentials?: Credentials): UserClient => ({
    kafka: loggedIn.kafka,
    consoleWith: (rights) => consoleOfUser(loggedIn, rights, credentials),
  });
  const sessions = new Sessions({
    clock,
    random,
    accessOf:
      logIn && ((credentials) => async () => clientOf(await logIn(credentials), credentials)),
    provider: provider && {
      identity: await identityProviderOf(platform, provider),
      accessOf: (user) => async () => clientOf(await provider.logIn(user)),
    },
  });
  return { sessions, recorder: recorderOf({ platform, logger }, access, recording) };
}

function recorderOf(
  { platform: { clock }, logger }: Pick<ListenOptions, "platform" | "logger">,
  { connectRecorder, bootstrap, insight }: ClusterAccess,
  recordsInto: Recording,
): Recorder | undefined {
  if (connectRecorder === undefined) return undefined;
  const open = async (): Promise<{ state: ConsoleState }> => {
    const kafka = await connectRecorder();
    return { state: new ConsoleState({ kafka, logger, bootstrap, insight, recordsInto }) };
  };
  return new RecordingConsole({ clock, open, onFailed: warnerOf(logger, bootstrap) });
}

function warnerOf(logger: Logger, bootstrap: string): (error: unknown) => void {
  return (error) =>
    logger.warn(`the console records no charts until it can connect to ${bootstrap}`, { error });
}

interface RegistryUser {
  readonly kafka: Kafka;
  /** Whether the user may alter the cluster. */
  readonly mayAlter: boolean;
  readonly credentials?: Credentials | undefined;
}

/** The schema registry for a user. That of this process checks the user's rights itself; of another one this is not known. */
function registryOf(
  { registry, ownRegistry, registryAs }: ClusterAccess,
  { kafka, mayAlter, credentials }: RegistryUser,
): Pick<ConsoleStateOptions, "registry" | "mayChangeSchemas"> {
  if (ownRegistry !== undefined) return { registry: ownRegistryClient(ownRegistry, kafka) };
  const asUser = credentials && registryAs?.(credentials);
  return { registry: asUser ?? registry, mayChangeSchemas: mayAlter };
}

/** The library for OpenID Connect is loaded only if there is a provider. */
async function identityProviderOf(
  { clock, http }: HostPlatform,
  { options }: ProviderAccess,
): Promise<IdentityProvider> {
  const { IdentityProvider: Provider } =
    await import("../../console/sessions/identity-provider.ts");
  return new Provider(options, { clock, http });
}
