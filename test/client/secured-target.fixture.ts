import type { webcrypto } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Credential } from "../../src/common/platform/node/certificates.fixture.ts";
import { machinePlatform } from "../real-time/client/machine.fixture.ts";
import { signedToken, unsignedToken } from "../security/json-web-token.fixture.ts";

/** Listeners of the broker of the security tests, by purpose. */
export const securedListeners = {
  /** No encryption or authentication. */
  plaintext: "PLAINTEXT",
  /** Every SASL mechanism. */
  sasl: "SASL_PLAINTEXT",
  saslTls: "SASL_SSL",
  /** PLAIN only; sessions end after {@link sessionMs}. */
  renewing: "SASL_PLAINTEXT",
  /** SCRAM-SHA-256 only, over TLS; sessions end after {@link sessionMs}. */
  renewingTls: "SASL_SSL",
  tls: "SSL",
  /** TLSv1.2 only. */
  oldTls: "SSL",
  /** Requires a client certificate. */
  mutual: "SSL",
  mutualOld: "SSL",
  /** Has an expired certificate. */
  expired: "SSL",
  /** Has a certificate for {@link elsewhere}. */
  elsewhere: "SSL",
} as const;

export type SecuredListener = keyof typeof securedListeners;

/** `connections.max.reauth.ms` of the listeners whose sessions end, at a broker of the interop suite. */
export const sessionMs = 2000;
/** The host name in the certificate of the listener `elsewhere`. */
export const elsewhere = "kafka.elsewhere.example";

/** Passwords by user. All of them are secret: no error and no inspection may contain one. */
export const passwords = {
  alice: "alice-Secret-17",
  /** Characters that need escaping in SCRAM messages. */
  "bob,n=mallory=2C": 'p,a=s s"w\\ö\u{1f511}rd',
} as const;

/** What Apache Kafka has and Moldau's broker does not. */
export type BrokerFeature = "alerts about client certificates";

/** The broker under test. The interop suite passes it in a JSON file. */
export interface SecuredTarget {
  readonly lacks: readonly BrokerFeature[];
  /** `host:port` of each listener. */
  readonly bootstrap: Readonly<Record<SecuredListener, string>>;
  /** Signs tokens; without it the broker takes unsigned ones. */
  readonly tokenKey?: webcrypto.JsonWebKey;
  /** The certificate authority of the broker's certificates. */
  readonly ca: string;
  /** Client certificates by their properties. */
  readonly clients: {
    readonly alice: Credential;
    readonly expired: Credential;
    /** Signed by a CA that the broker does not trust. */
    readonly untrusted: Credential;
  };
  /** Alice's certificate and key as PKCS #12 in base64, and its password; absent without OpenSSL. */
  readonly pkcs12?: { readonly content: string; readonly passphrase: string };
}

/** A token of OAUTHBEARER that the broker accepts for this time. */
export function tokenFor(
  { tokenKey }: SecuredTarget,
  subject: string,
  lifetimeSeconds: number,
  nowMs = machinePlatform.clock.nowMs(),
): string {
  const nowSeconds = nowMs / 1000;
  const claims = { sub: subject, iat: nowSeconds - 1, exp: nowSeconds + lifetimeSeconds };
  return tokenKey === undefined
    ? unsignedToken(claims)
    : signedToken(tokenKey, { alg: "RS256", kid: "1" }, claims);
}

/** Reads the file that `npm run task -- interop client-security` writes; undefined without it. */
export function readSecuredTarget(): SecuredTarget | undefined {
  const path = process.env["MOLDAU_TEST_SECURED_KAFKA"];
  if (path === undefined || path === "") return undefined;
  return JSON.parse(readFileSync(path, "utf8")) as SecuredTarget;
}
