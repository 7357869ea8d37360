import type { Attempt } from "../attempt.fixture.ts";
import {
  signedToken,
  tokenWithPublicKey,
  unsignedToken,
  type Claims,
} from "../json-web-token.fixture.ts";
import { AUDIENCE, ISSUER, passwords } from "../target.fixture.ts";
import type { RefusedLogin, Setting } from "./refused-login.fixture.ts";

const HEADER = { alg: "RS256", kid: "1" };

export function secondsOf({ surroundings }: Setting): number {
  return Math.floor(surroundings.clock.nowMs() / 1000);
}

function usualClaims(setting: Setting): Record<string, unknown> {
  const now = secondsOf(setting);
  return { sub: "ada", iss: ISSUER, aud: AUDIENCE, iat: now, exp: now + 600 };
}

/** A token that is accepted, or would be without these changes. */
export function tokenOf(setting: Setting, claims: Claims = {}, header: Claims = HEADER) {
  return signedToken(setting.target.issuerKey, header, { ...usualClaims(setting), ...claims });
}

const claimsByName: Readonly<Record<string, (nowSeconds: number) => Claims>> = {
  expired: (now) => ({ exp: now - 60 }),
  "expired long ago": () => ({ exp: 1 }),
  "without its end": () => ({ exp: undefined }),
  "without its start": () => ({ iat: undefined }),
  "end that is a text": () => ({ exp: "tomorrow" }),
  "not valid yet": (now) => ({ nbf: now + 600 }),
  "for another service": () => ({ aud: "billing" }),
  "for other services": () => ({ aud: ["billing", "mail"] }),
  "for nobody": () => ({ aud: undefined }),
  "for an empty list": () => ({ aud: [] }),
  "audience in other case": () => ({ aud: "KAFKA" }),
  "of another issuer": () => ({ iss: "https://other.example" }),
  "of an issuer with a slash more": () => ({ iss: `${ISSUER}/` }),
  "of no issuer": () => ({ iss: undefined }),
  "without a subject": () => ({ sub: undefined }),
  "with an empty subject": () => ({ sub: "" }),
  "with a blank subject": () => ({ sub: "  " }),
  "with the same scope twice": () => ({ scope: ["a", "a"] }),
  "with an empty scope": () => ({ scope: "" }),
};

const tokensByName: Readonly<Record<string, (setting: Setting) => string>> = {
  ...Object.fromEntries(
    Object.entries(claimsByName).map(([name, claims]) => [
      name,
      (setting: Setting) => tokenOf(setting, claims(secondsOf(setting))),
    ]),
  ),
  "signed by another key": (setting) =>
    signedToken(setting.target.strangeKey, HEADER, usualClaims(setting)),
  "signed by an unknown key": (setting) => tokenOf(setting, {}, { alg: "RS256", kid: "2" }),
  "without a signature": (setting) => unsignedToken(usualClaims(setting)),
  "with the signature taken away": (setting) => tokenOf(setting).replace(/[^.]+$/, ""),
  "with algorithm none and a signature": (setting) =>
    tokenOf(setting, {}, { alg: "none", kid: "1" }),
  "with another algorithm in its header": (setting) =>
    tokenOf(setting, {}, { alg: "RS512", kid: "1" }),
  "signed with the public key as a secret": (setting) =>
    tokenWithPublicKey(setting.target.issuerKey, usualClaims(setting)),
  "with changed claims": (setting) => {
    const [header, , signature] = tokenOf(setting).split(".");
    const [, claims] = tokenOf(setting, { sub: "admin" }).split(".");
    return `${header}.${claims}.${signature}`;
  },
  "of two parts": (setting) => tokenOf(setting).split(".").slice(0, 2).join("."),
  "of four parts": (setting) => `${tokenOf(setting)}.AAAA`,
  "that is no token": () => "abc",
  "of 100 kB": (setting) => tokenOf(setting, { more: "x".repeat(75_000), sub: undefined }),
};

/** First messages that have no usable token. */
const messagesByName: Readonly<Record<string, (token: string) => string>> = {
  "no token": () => "n,,\x01\x01",
  "empty token": () => "n,,\x01auth=Bearer \x01\x01",
  "another scheme": (token) => `n,,\x01auth=Basic ${token}\x01\x01`,
  "no scheme": (token) => `n,,\x01auth=${token}\x01\x01`,
  "one separator at the end": (token) => `n,,\x01auth=Bearer ${token}\x01`,
  "no separators": (token) => `n,,auth=Bearer ${token}`,
  "no header": (token) => `auth=Bearer ${token}\x01\x01`,
  "channel binding": (token) => `p=tls-unique,,\x01auth=Bearer ${token}\x01\x01`,
  "rights of another user": (token) => `n,a=bob,\x01auth=Bearer ${token}\x01\x01`,
  "extension with a digit": (token) => `n,,\x01auth=Bearer ${token}\x01a1=b\x01\x01`,
  "extension without a value": (token) => `n,,\x01auth=Bearer ${token}\x01a=\x01\x01`,
  "empty message": () => "",
  "confirmation of no error": () => "\x01",
  "a message of PLAIN": () => `\0ada\0${passwords.ada}`,
};

async function bearer(attempt: Attempt, token: string): Promise<void> {
  await attempt.handshake("OAUTHBEARER");
  const challenge = await attempt.authenticate(`n,,\x01auth=Bearer ${token}\x01\x01`);
  if (challenge !== undefined && challenge.length > 0) await attempt.authenticate("\x01");
}

export const oauthBearerCases: readonly RefusedLogin[] = [
  ...Object.entries(tokensByName).map(([name, token]): RefusedLogin => {
    return {
      name: `OAUTHBEARER: token ${name}`,
      run: (attempt, setting) => bearer(attempt, token(setting)),
    };
  }),
  ...Object.entries(messagesByName).map(([name, message]): RefusedLogin => {
    return {
      name: `OAUTHBEARER: ${name}`,
      run: async (attempt, setting) => {
        await attempt.handshake("OAUTHBEARER");
        await attempt.authenticate(message(tokenOf(setting)));
      },
    };
  }),
  {
    name: "OAUTHBEARER: a request after the broker has refused the token",
    run: async (attempt) => {
      await attempt.handshake("OAUTHBEARER");
      await attempt.authenticate("n,,\x01auth=Bearer abc\x01\x01");
    },
  },
];
