import { parseAddress, type ClusterOptions } from "../../client/cluster/cluster.ts";
import { Kafka } from "../../client/kafka.ts";
import type {
  IdentityProviderOptions,
  ProvidedUser,
} from "../../console/sessions/identity-provider.ts";
import type { LoggedIn } from "../../console/sessions/sessions.ts";
import { usageProblem } from "../terminal/problem.ts";
import { connectAs, isLocalHost } from "../../host/console/console-access.ts";
import type { ClusterAccess } from "../../host/console/console-options.ts";

/**
 * On this machine the console has the rights of the command line's login. From other machines it asks for logins,
 * unless everyone there can use the cluster without one. With an identity provider all users log in there.
 */
export function clientAccess(
  client: ClusterOptions,
  host: string,
  connect: () => Promise<Kafka>,
  cluster = "the cluster",
  provider?: IdentityProviderOptions,
): Pick<ClusterAccess, "connect" | "logIn" | "provider"> {
  if (provider !== undefined) {
    const logIn = async ({ user, token }: ProvidedUser): Promise<LoggedIn> => {
      const kafka = await Kafka.connect({ ...client, sasl: { mechanism: "OAUTHBEARER", token } });
      const isEncrypted = client.tls !== undefined;
      return { kafka, login: { user, mechanism: "OAUTHBEARER", isEncrypted } };
    };
    return { provider: { options: provider, logIn } };
  }
  if (isLocalHost(host)) return { connect };
  const { sasl } = client;
  if (sasl === undefined) {
    const isOpen = client.bootstrap.every((address) => !isLocalHost(parseAddress(address).host));
    if (isOpen && client.tls === undefined) return { connect };
    throw usageProblem(
      `without logins, everyone who reaches ${host} could use ${cluster}`,
      "connect to a listener with SASL, or listen on 127.0.0.1",
    );
  }
  const { mechanism } = sasl;
  if (mechanism === "OAUTHBEARER") {
    throw usageProblem(
      "users cannot log in to the console with your token",
      "name their identity provider with --oidc, use a listener with PLAIN or SCRAM, or listen on 127.0.0.1",
    );
  }
  return {
    logIn: (credentials) =>
      connectAs(credentials, [mechanism], client.tls !== undefined, (login) =>
        Kafka.connect({ ...client, sasl: login }),
      ),
  };
}
