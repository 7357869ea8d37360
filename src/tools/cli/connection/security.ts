import { fileURLToPath } from "node:url";
import type { oauthBearerOidc } from "../../../libraries/client/authentication/oauth-bearer-oidc.ts";
import { readText } from "../files/read-file.ts";
import { usageProblem } from "../terminal/problem.ts";
import { parseJaas } from "../../../server/config/security/jaas.ts";
import { mskIdentityOf, type MskIdentity } from "./msk-properties.ts";
import { SECURITY_PROTOCOLS } from "./properties.ts";

type Properties = ReadonlyMap<string, string>;

/** The login of a connection. */
export type Login =
  | {
      readonly mechanism: "PLAIN" | "SCRAM-SHA-256" | "SCRAM-SHA-512";
      readonly username: string;
      readonly password: string | undefined;
      /** Name and password are those of a delegation token. */
      readonly tokenAuth?: boolean;
    }
  | { readonly mechanism: "OAUTHBEARER"; readonly token: TokenSource };

/** The source of OAUTHBEARER tokens. */
export type TokenSource =
  | { readonly kind: "token"; readonly token: string }
  | { readonly kind: "file"; readonly path: string }
  | { readonly kind: "msk"; readonly identity: MskIdentity }
  | { readonly kind: "endpoint"; readonly options: EndpointOptions };

type EndpointOptions = Parameters<typeof oauthBearerOidc>[0];

/** Whether the properties ask for encryption and for a login. */
export function protocolOf(properties: Properties): {
  readonly tls: boolean;
  readonly sasl: boolean;
} {
  const text = (properties.get("security.protocol") ?? "PLAINTEXT").toUpperCase();
  const protocol = SECURITY_PROTOCOLS.find((one) => one === text);
  if (protocol === undefined) {
    throw usageProblem(
      `there is no security.protocol ${text}`,
      `use one of ${SECURITY_PROTOCOLS.join(", ")}`,
    );
  }
  return { tls: protocol.endsWith("SSL"), sasl: protocol.startsWith("SASL") };
}

/** The login of the properties, possibly without its password; `undefined` without SASL. */
export function loginOf(properties: Properties): Login | undefined {
  if (!protocolOf(properties).sasl) return undefined;
  const jaas = jaasOf(properties);
  const username = properties.get("sasl.username") ?? jaas?.options.get("username");
  const mechanism = (properties.get("sasl.mechanism") ?? defaultMechanism(username)).toUpperCase();
  const identity = mskIdentityOf(mechanism, properties, jaas?.options ?? new Map());
  if (identity !== undefined) return { mechanism: "OAUTHBEARER", token: { kind: "msk", identity } };
  if (mechanism === "OAUTHBEARER") {
    return { mechanism, token: tokenSourceOf(properties, jaas?.options ?? new Map()) };
  }
  if (mechanism !== "PLAIN" && mechanism !== "SCRAM-SHA-256" && mechanism !== "SCRAM-SHA-512") {
    throw usageProblem(
      `sasl.mechanism ${mechanism} is not supported`,
      "use one of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, AWS_MSK_IAM",
    );
  }
  if (username === undefined || username === "") {
    throw usageProblem(`${mechanism} needs a user`, "add --user ada, or set $MOLDAU_USER");
  }
  const password = properties.get("sasl.password") ?? jaas?.options.get("password");
  const isToken = jaas?.options.get("tokenauth") === "true";
  return { mechanism, username, password, ...(isToken ? { tokenAuth: true } : {}) };
}

function defaultMechanism(username: string | undefined): string {
  return username === undefined ? "OAUTHBEARER" : "SCRAM-SHA-512";
}

function jaasOf(properties: Properties) {
  const text = properties.get("sasl.jaas.config");
  if (text === undefined) return undefined;
  const entry = parseJaas(text);
  if (entry !== undefined) return entry;
  throw usageProblem(
    "sasl.jaas.config is not valid",
    'write it as for Java: org.apache.kafka.common.security.plain.PlainLoginModule required username="…" password="…";',
  );
}

function tokenSourceOf(properties: Properties, jaas: ReadonlyMap<string, string>): TokenSource {
  const token = properties.get("sasl.oauthbearer.token");
  if (token !== undefined) return { kind: "token", token };
  const url = properties.get("sasl.oauthbearer.token.endpoint.url");
  if (url === undefined) {
    throw usageProblem(
      "OAUTHBEARER needs a token",
      "set its source: -X sasl.oauthbearer.token.endpoint.url=https://…, or -X sasl.oauthbearer.token=…",
    );
  }
  if (url.startsWith("file:")) return { kind: "file", path: fileURLToPath(url) };
  const of = (name: string, old: string): string => {
    const value = properties.get(name) ?? jaas.get(old) ?? "";
    if (value !== "") return value;
    throw usageProblem(
      `the token endpoint needs ${name}`,
      `set it with -X ${name}=…, or in a profile`,
    );
  };
  const ca = properties.get("https.ca.location");
  return {
    kind: "endpoint",
    options: {
      tokenEndpoint: url,
      clientId: of("sasl.oauthbearer.client.id", "clientId"),
      clientSecret: of("sasl.oauthbearer.client.secret", "clientSecret"),
      scope: properties.get("sasl.oauthbearer.scope") ?? jaas.get("scope"),
      extensions: extensionsIn(jaas),
      urlEncode: properties.get("sasl.oauthbearer.header.urlencode") === "true",
      tls: ca === undefined ? undefined : { ca: readText(ca) },
    },
  };
}

/** SASL extensions: the broker gets `extension_tenant="…"` of JAAS together with the token (KIP-342). */
function extensionsIn(jaas: ReadonlyMap<string, string>): Record<string, string> {
  const prefix = "extension_";
  const own = [...jaas].filter(([name]) => name.startsWith(prefix));
  return Object.fromEntries(own.map(([name, value]) => [name.slice(prefix.length), value]));
}
