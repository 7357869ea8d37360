import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { Setting } from "./cases/refused-login.fixture.ts";
import { passwords, TOKEN_SECRET } from "./target.fixture.ts";

export const OUTCOMES_FILE = new URL("outcomes.json", import.meta.url);

/** What the clients see at Apache Kafka 4.4, by case. */
export const recordedOutcomes = JSON.parse(readFileSync(OUTCOMES_FILE, "utf8")) as Readonly<
  Record<string, string>
>;

interface KnownDifference {
  readonly kafka: string;
  readonly moldau: string;
  readonly reason: string;
}

const outOfTurn: KnownDifference = {
  kafka: "ILLEGAL_SASL_STATE; closed",
  moldau: "closed",
  reason: "Moldau reads no body of a request before the login",
};

function invalidCredentials(mechanism: string): string {
  return `SASL_AUTHENTICATION_FAILED: Authentication failed during authentication due to invalid credentials with SASL mechanism ${mechanism}; closed`;
}

function proofOfWrongLength(mechanism: string): KnownDifference {
  return {
    kafka: "closed",
    moldau: invalidCredentials(mechanism),
    reason: "Apache Kafka fails on a proof of the wrong length, and closes the connection",
  };
}

function scramDifferences(mechanism: string): Record<string, KnownDifference> {
  return {
    [`${mechanism}: rights of another user`]: {
      kafka:
        "SASL_AUTHENTICATION_FAILED: Authentication failed: Client requested an authorization id that is different from username; closed",
      moldau: invalidCredentials(mechanism),
      reason: "Moldau gives the same refusal as for a user that does not exist",
    },
    [`${mechanism}: mandatory extension`]: {
      kafka: "ILLEGAL_SASL_STATE; closed",
      moldau: invalidCredentials(mechanism),
      reason: "Apache Kafka ignores the extension and goes on; RFC 5802 demands a refusal",
    },
    [`${mechanism}, last message: empty proof`]: proofOfWrongLength(mechanism),
    [`${mechanism}, last message: proof of 1 byte`]: proofOfWrongLength(mechanism),
    [`${mechanism}, last message: proof of 1000 bytes`]: proofOfWrongLength(mechanism),
  };
}

/** By case. */
export const knownDifferences: Readonly<Record<string, KnownDifference>> = {
  ...scramDifferences("SCRAM-SHA-256"),
  ...scramDifferences("SCRAM-SHA-512"),
  "OAUTHBEARER: another scheme": {
    kafka: "closed",
    moldau: invalidCredentials("OAUTHBEARER"),
    reason: "Apache Kafka fails to write its message, and closes the connection",
  },
  "OAUTHBEARER: a request after the broker has refused the token": outOfTurn,
  "renewed without a login": outOfTurn,
};

/** Each outcome is the recorded one, or Moldau's side of a known difference. */
export function assertOutcomesOfKafka(found: Readonly<Record<string, string>>): void {
  const expected = Object.keys(found).map((name) => [
    name,
    knownDifferences[name]?.moldau ?? recordedOutcomes[name],
  ]);
  assert.deepEqual(found, Object.fromEntries(expected));
}

export function assertNoSecretIn(printed: string, { tokens }: Setting): void {
  const { valid, revoked } = tokens;
  const secrets = [...Object.values(passwords), TOKEN_SECRET, valid.password, revoked.password];
  for (const secret of secrets) assert.ok(!printed.includes(secret), secret);
  // Tokens of the identity provider, whole or in part.
  assert.doesNotMatch(printed, /eyJ[\w-]{10}/);
}
