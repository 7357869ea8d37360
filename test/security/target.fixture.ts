/** The broker of the refused logins: its settings, which Apache Kafka and Moldau take as they are, and its users. */
import { createPrivateKey, generateKeyPairSync, type webcrypto } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

export const listeners = {
  own: "PLAINTEXT",
  sasl: "SASL_PLAINTEXT",
  /** Logins last {@link SESSION_MS}. */
  renewing: "SASL_PLAINTEXT",
} as const;

export type ListenerName = keyof typeof listeners;

export const SESSION_MS = 5000;
export const ISSUER = "https://idp.example";
export const AUDIENCE = "kafka";
/** Nothing that the node prints may contain one of these. */
export const passwords = { ada: "ada-Secret-41", bob: "bob-Secret-42" } as const;
export const TOKEN_SECRET = "token-Secret-43";
const modules = "org.apache.kafka.common.security";

export interface LoginTarget {
  readonly ports: Readonly<Record<ListenerName, number>>;
  /** The private key of the identity provider, and one that it does not have. */
  readonly issuerKey: webcrypto.JsonWebKey;
  readonly strangeKey: webcrypto.JsonWebKey;
}

export function loginTarget(ports: LoginTarget["ports"]): LoginTarget {
  return { ports, issuerKey: keyPair(), strangeKey: keyPair() };
}

/** The settings of a node without TLS. `keysUrl` names a file with {@link publishedKeys}. */
export function loginSettings(
  ports: LoginTarget["ports"],
  controllerPort: number,
  keysUrl: string,
): Record<string, string> {
  return {
    ...listenerSettings(listeners, ports, { port: controllerPort, protocol: "PLAINTEXT" }),
    ...saslSettings(keysUrl, ["sasl", "renewing"]),
    "connection.failed.authentication.delay.ms": "5",
    "delegation.token.secret.key": TOKEN_SECRET,
  };
}

/** The public key as its issuer publishes it. */
export function publishedKeys({ n, e, kty }: webcrypto.JsonWebKey): string {
  return JSON.stringify({ keys: [{ n, e, kty, kid: "1", alg: "RS256", use: "sig" }] });
}

/** Writes the public key as its issuer publishes it, and returns the URL of the file. */
export function writeKeys(folder: string, key: webcrypto.JsonWebKey): string {
  const file = join(folder, "keys.json");
  writeFileSync(file, publishedKeys(key));
  return `file://${file}`;
}

export function keyPair(): webcrypto.JsonWebKey {
  const { privateKey } = generateKeyPairSync("rsa", {
    modulusLength: 2048,
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
    publicKeyEncoding: { type: "spki", format: "pem" },
  });
  return createPrivateKey(privateKey).export({ format: "jwk" });
}

/** The listeners of a node by name, with their protocols. */
export function listenerSettings(
  protocols: Readonly<Record<string, string>>,
  ports: Readonly<Record<string, number>>,
  controller: { readonly port: number; readonly protocol: string },
): Record<string, string> {
  const addresses = Object.keys(protocols).map((name) => `${name}://127.0.0.1:${ports[name]}`);
  const map = Object.entries(protocols).map(([name, protocol]) => `${name}:${protocol}`);
  const all = [...addresses, `CONTROLLER://127.0.0.1:${controller.port}`].join(",");
  return {
    listeners: all,
    "advertised.listeners": all,
    "inter.broker.listener.name": "own",
    "listener.security.protocol.map": [...map, `CONTROLLER:${controller.protocol}`].join(","),
  };
}

export function saslSettings(
  jwks: string,
  listenerNames: readonly string[],
): Record<string, string> {
  const users = Object.entries(passwords).map(([user, password]) => `user_${user}="${password}"`);
  const scram = `${modules}.scram.ScramLoginModule required;`;
  const jaas: Readonly<Record<string, string>> = {
    plain: `${modules}.plain.PlainLoginModule required ${users.join(" ")};`,
    "scram-sha-256": scram,
    "scram-sha-512": scram,
    oauthbearer: `${modules}.oauthbearer.OAuthBearerLoginModule required;`,
  };
  const settings: Record<string, string> = {
    "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
    "sasl.oauthbearer.jwks.endpoint.url": jwks,
    "sasl.oauthbearer.expected.issuer": ISSUER,
    "sasl.oauthbearer.expected.audience": AUDIENCE,
    "listener.name.renewing.connections.max.reauth.ms": String(SESSION_MS),
  };
  for (const listener of listenerNames) {
    const prefix = `listener.name.${listener.toLowerCase()}`;
    for (const [mechanism, module] of Object.entries(jaas)) {
      settings[`${prefix}.${mechanism}.sasl.jaas.config`] = module;
    }
    settings[`${prefix}.oauthbearer.sasl.server.callback.handler.class`] =
      `${modules}.oauthbearer.OAuthBearerValidatorCallbackHandler`;
  }
  return settings;
}
