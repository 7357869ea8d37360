import Provider from "oidc-provider";
import type { Page } from "playwright-core";

export const CLIENT_ID = "moldau-console";
export const TOKEN_S = 600;
/** The provider prints a notice for each of these that has no lifetime. */
const ARTIFACTS =
  "AccessToken ClientCredentials Grant IdToken Interaction RefreshToken Session".split(" ");

/** The settings of a broker that accepts the tokens of the provider. */
export function brokerSettings(issuer: string): string[] {
  return [
    "listeners=CLIENTS://127.0.0.1:0,OWN://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
    "listener.security.protocol.map=CLIENTS:SASL_PLAINTEXT,OWN:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name=OWN",
    "listener.name.clients.sasl.enabled.mechanisms=OAUTHBEARER",
    `org.apache.kafka.sasl.oauthbearer.allowed.urls=${issuer}/jwks`,
    `listener.name.clients.oauthbearer.sasl.oauthbearer.jwks.endpoint.url=${issuer}/jwks`,
    `sasl.oauthbearer.expected.issuer=${issuer}`,
    "sasl.oauthbearer.expected.audience=kafka",
    "connection.failed.authentication.delay.ms=0",
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS;User:ada",
  ];
}

/** Its login page takes any name and password; tokens are for the brokers. */
export function createProvider(issuer: string, ...addresses: string[]): Provider {
  return new Provider(issuer, {
    clients: [
      {
        client_id: CLIENT_ID,
        token_endpoint_auth_method: "none",
        redirect_uris: addresses,
        grant_types: ["authorization_code", "refresh_token"],
      },
      {
        client_id: "prometheus",
        client_secret: "secret",
        grant_types: ["client_credentials"],
        redirect_uris: [],
        response_types: [],
      },
    ],
    issueRefreshToken: () => true,
    ttl: Object.fromEntries(
      ARTIFACTS.map((name) => [name, name === "AccessToken" ? TOKEN_S : 3600]),
    ),
    findAccount: (_context, sub) => ({ accountId: sub, claims: () => ({ sub }) }),
    cookies: { keys: ["not secret"] },
    features: {
      clientCredentials: { enabled: true },
      resourceIndicators: {
        enabled: true,
        defaultResource: () => "urn:kafka",
        useGrantedResource: () => true,
        getResourceServerInfo: () => ({
          scope: "",
          audience: "kafka",
          accessTokenFormat: "jwt",
          jwt: { sign: { alg: "RS256" } },
        }),
      },
    },
  });
}

/** Logs in from the login page of the console, with the keyboard alone. */
export async function logInAtProvider(view: Page, issuer: string, user: string): Promise<void> {
  await view.getByRole("button", { name: `Log in at ${new URL(issuer).host}` }).press("Enter");
  await view.locator("input[name=login]").fill(user);
  await view.locator("input[name=password]").fill("any");
  await view.keyboard.press("Enter");
  await view.getByRole("button", { name: "Continue" }).press("Enter");
  await view.getByRole("button", { name: `Log out ${user}` }).waitFor();
}
