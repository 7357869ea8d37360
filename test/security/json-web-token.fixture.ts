import { createHmac, createPrivateKey, createPublicKey, sign, type webcrypto } from "node:crypto";

export type Claims = Readonly<Record<string, unknown>>;

function part(fields: object): string {
  return Buffer.from(JSON.stringify(fields)).toString("base64url");
}

/** A token with this header, signed with RS256 whatever its header says. */
export function signedToken(key: webcrypto.JsonWebKey, header: Claims, claims: Claims): string {
  const content = `${part(header)}.${part(claims)}`;
  const signature = sign("sha256", Buffer.from(content), createPrivateKey({ key, format: "jwk" }));
  return `${content}.${signature.toString("base64url")}`;
}

/** A token whose secret is the public key of its issuer, which everybody knows. */
export function tokenWithPublicKey(key: webcrypto.JsonWebKey, claims: Claims): string {
  const content = `${part({ alg: "HS256", kid: "1" })}.${part(claims)}`;
  const secret = createPublicKey({ key, format: "jwk" }).export({ type: "spki", format: "pem" });
  return `${content}.${createHmac("sha256", secret).update(content).digest("base64url")}`;
}

export function unsignedToken(claims: Claims): string {
  return `${part({ alg: "none" })}.${part(claims)}.`;
}
