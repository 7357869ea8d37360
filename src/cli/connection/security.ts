import { fileURLToPath } from "node:url";
import type { oauthBearerOidc } from "../../client/oauth-bearer-oidc.ts";
import type { TlsOptions } from "../../platform/network.ts";
import { messageOf } from "../../core/errors.ts";
import { openKeyStore, type KeyStoreContent } from "../../security/java-key-store.ts";
import { readBytes, readText } from "../files/read-file.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import { parseJaas } from "../../config/security/jaas.ts";
import { mskIdentityOf, type MskIdentity } from "./msk-properties.ts";
import { SECURITY_PROTOCOLS } from "./properties.ts";

type Properties = ReadonlyMap<string, string>;

/** The password of Java's own authorities. Java reads them without it, so files such as those in AWS's guide omit it. */
const CACERTS_PASSWORD = "changeit";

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

/** The TLS options; `undefined` without encryption. */
export async function tlsOf(properties: Properties): Promise<TlsOptions | undefined> {
  if (!protocolOf(properties).tls) return undefined;
  const isInsecure = properties.get("enable.ssl.certificate.verification") === "false";
  const algorithm = properties.get("ssl.endpoint.identification.algorithm");
  const anyName = algorithm === "" || algorithm === "none";
  return {
    ca: await trustOf(properties),
    ...(await identityOf(properties)),
    ...(isInsecure ? { rejectUnauthorized: false } : {}),
    ...(anyName || isInsecure ? { verifyHost: false } : {}),
  };
}

async function trustOf(properties: Properties): Promise<string | undefined> {
  const inPlace = properties.get("ssl.truststore.certificates");
  if (inPlace !== undefined) return inPlace;
  const file = properties.get("ssl.truststore.location");
  if (file === undefined) return undefined;
  if (storeKind(file, properties.get("ssl.truststore.type")) === "PEM") return readText(file);
  return (await openStore(file, properties.get("ssl.truststore.password"))).certificates;
}

/** Opens a PKCS12 or JKS file. */
async function openStore(file: string, password: string | undefined): Promise<KeyStoreContent> {
  const bytes = readBytes(file);
  try {
    return await openKeyStore(Buffer.from(bytes), password ?? "").catch((thrown: unknown) => {
      if (password !== undefined) throw thrown;
      return openKeyStore(Buffer.from(bytes), CACERTS_PASSWORD);
    });
  } catch (thrown) {
    throw new Problem("MLD3007", `${file} cannot be opened: ${messageOf(thrown)}`, {
      remedy: "check its password: ssl.truststore.password, ssl.keystore.password",
    });
  }
}

async function identityOf(properties: Properties): Promise<TlsOptions> {
  const passphrase = properties.get("ssl.key.password");
  const protect = passphrase === undefined ? {} : { passphrase };
  const chain = properties.get("ssl.keystore.certificate.chain");
  const keyInPlace = properties.get("ssl.keystore.key");
  if (chain !== undefined && keyInPlace !== undefined) {
    return { cert: chain, key: keyInPlace, ...protect };
  }
  const certFile = properties.get("ssl.certificate.location");
  if (certFile !== undefined) {
    const cert = readText(certFile);
    const keyFile = properties.get("ssl.key.location");
    const key = keyFile === undefined ? cert : readText(keyFile);
    // One file can contain both.
    if (!key.includes("PRIVATE KEY")) {
      throw new Problem("MLD3007", `${keyFile ?? certFile} has no private key in PEM`, {
        remedy: "add the private key of the certificate: --cert-key me.key",
      });
    }
    return { cert, key, ...protect };
  }
  const store = properties.get("ssl.keystore.location");
  if (store === undefined) return {};
  const kind = storeKind(store, properties.get("ssl.keystore.type"));
  if (kind === "PEM") {
    const both = readText(store);
    return { cert: both, key: both, ...protect };
  }
  if (kind === "JKS") {
    const { certificates, key } = await openStore(store, properties.get("ssl.keystore.password"));
    return { cert: certificates, key };
  }
  const password = properties.get("ssl.keystore.password") ?? passphrase;
  return {
    pfx: readBytes(store),
    ...(password === undefined ? {} : { passphrase: password }),
  };
}

/** The type of a store, by default from its file name. Java's default is always JKS, which is rarely meant. */
function storeKind(file: string, type: string | undefined): "PEM" | "PKCS12" | "JKS" {
  const given = type?.toUpperCase();
  if (given === "PEM" || given === "PKCS12" || given === "JKS") return given;
  if (/\.(?:p12|pfx|pkcs12)$/i.test(file)) return "PKCS12";
  return /\.jks$/i.test(file) ? "JKS" : "PEM";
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
