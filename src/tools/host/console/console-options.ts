import type { Kafka } from "../../../libraries/client/kafka.ts";
import type { ConnectClient } from "../../console/connect/connect-client.ts";
import type { Sharing } from "../../console/http/sharing.ts";
import type { Masks } from "../../console/messages/masks.ts";
import type { BrokerInsight } from "../../console/sampling/broker-insight.ts";
import type {
  IdentityProviderOptions,
  ProvidedUser,
} from "../../console/sessions/identity-provider.ts";
import type { Credentials, LoggedIn } from "../../console/sessions/sessions.ts";
import type { ClientConnection } from "../../console/shared/cluster-api.ts";
import type { LagLimits } from "../../console/state/lag-limits.ts";
import type { HostPlatform } from "../../../common/platform/host-platform.ts";
import type { ServerCertificate } from "../../../common/platform/http-server.ts";
import type { RegistryClient } from "../../../common/schemas/registry-client.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import type { OwnRegistry } from "./own-registry.ts";

/** Logins at an identity provider whose tokens the brokers accept. */
export interface ProviderAccess {
  readonly options: IdentityProviderOptions;
  /** Connects with the tokens of a user. */
  readonly logIn: (user: ProvidedUser) => Promise<LoggedIn>;
}

/** How the console reaches a cluster. */
export interface ClusterAccess {
  /** Replaces that of the whole console. */
  readonly sharing?: Sharing;
  /** Without logins: connects the console's client. */
  readonly connect?: () => Promise<Kafka>;
  /** With logins: connects as a user. */
  readonly logIn?: (credentials: Credentials) => Promise<LoggedIn>;
  /** With logins: connects with the credentials of the operator or the node, only to record the charts. */
  readonly connectRecorder?: (() => Promise<Kafka>) | undefined;
  /** Users log in at an identity provider, perhaps besides `logIn`. */
  readonly provider?: ProviderAccess | undefined;
  /** The address that the console shows for clients, `host:port`. */
  readonly bootstrap: string;
  /** How the command line has connected, for the commands and programs on the page. */
  readonly connection?: ClientConnection;
  /** Figures of the broker in this process, if there is one. */
  readonly insight: BrokerInsight | undefined;
  /** The schema registry, to decode messages and show schemas. */
  readonly registry?: RegistryClient | undefined;
  /** Instead of `registry`: a registry with logins in this process. Each user has their own permissions there. */
  readonly ownRegistry?: OwnRegistry | undefined;
  /** Instead of `registry` for users with a password: the registry takes the same login as the cluster. */
  readonly registryAs?: ((credentials: Credentials) => RegistryClient) | undefined;
  /** A Connect cluster, to show its connectors. */
  readonly connectCluster?: ConnectClient | undefined;
}

/** One of several clusters in a console. */
export interface NamedCluster extends ClusterAccess {
  readonly name: string;
}

/** The fields that a console hides, and the users who see them all the same. */
export interface ConsoleMasks {
  readonly masks: Masks;
  readonly exceptUsers: ReadonlySet<string>;
}

/** The options of a console that do not depend on its clusters. */
export interface ListenOptions {
  readonly platform: HostPlatform;
  readonly host: string;
  /** More names under which browsers may open it. */
  readonly names?: readonly string[];
  readonly sharing?: Sharing;
  /** 0 for any free port. */
  readonly port: number;
  /** Takes any free port if this one is in use; otherwise a port in use is an error. */
  readonly mayMove: boolean;
  readonly logger: Logger;
  /** Refuses all changes. */
  readonly isReadOnly?: boolean;
  /** Fields of records that the console hides. */
  readonly hidden?: ConsoleMasks | undefined;
  /** When to warn of groups that are behind. */
  readonly lagLimits?: LagLimits | undefined;
  /** The file that records changes; without it there is no such record. */
  readonly auditFile?: string | undefined;
  /** The folder of the built page on the platform's disk. Default: the page of this package. */
  readonly pageFolder?: string | undefined;
  /** Reads certificate and key for HTTPS, regularly, because they are renewed. */
  readonly tls?: (() => Promise<ServerCertificate>) | undefined;
}

/** A console for one cluster. */
export type ConsoleHostOptions = ListenOptions & ClusterAccess;
/** A console for several clusters; the first one also has the addresses without a cluster. */
export type ClustersHostOptions = ListenOptions & { readonly clusters: readonly NamedCluster[] };
