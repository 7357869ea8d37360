import { passwords, SESSION_MS } from "../target.fixture.ts";
import type { Attempt } from "../attempt.fixture.ts";
import { secondsOf, tokenOf } from "./oauth-bearer.fixture.ts";
import type { RefusedLogin } from "./refused-login.fixture.ts";
import { scramLogin } from "./scram.fixture.ts";

/** Logins on a connection that has one already (KIP-368). */
const renewals: Readonly<Record<string, (attempt: Attempt) => Promise<unknown>>> = {
  "as the same user": (attempt) => plain(attempt, "ada"),
  "as another user": (attempt) => plain(attempt, "bob"),
  "with a wrong password": async (attempt) => {
    await attempt.handshake("PLAIN");
    await attempt.authenticate("\0ada\0wrong");
  },
  "with a message that is none": async (attempt) => {
    await attempt.handshake("PLAIN");
    await attempt.authenticate("ada");
  },
  "with another mechanism": async (attempt) => {
    await attempt.handshake("SCRAM-SHA-256");
    await scramLogin(attempt, "SCRAM-SHA-256", passwords.ada);
  },
  "with an unknown mechanism": (attempt) => attempt.handshake("GSSAPI"),
  "twice within a second": async (attempt) => {
    await plain(attempt, "ada");
    await plain(attempt, "ada");
  },
  "without a login": (attempt) => attempt.handshake("PLAIN"),
};

async function plain(attempt: Attempt, user: keyof typeof passwords): Promise<void> {
  await attempt.handshake("PLAIN");
  await attempt.authenticate(`\0${user}\0${passwords[user]}`);
}

/** Long enough for a login on a busy machine. */
const TOKEN_SECONDS = 5;

export const renewalCases: readonly RefusedLogin[] = [
  ...Object.entries(renewals).map(([name, renew]): RefusedLogin => {
    return {
      name: `renewed ${name}`,
      listener: "renewing",
      run: async (attempt) => {
        await plain(attempt, "ada");
        await renew(attempt);
      },
    };
  }),
  {
    name: "a request after the end of the session",
    listener: "renewing",
    run: async (attempt, { wait }) => {
      await plain(attempt, "ada");
      await wait(SESSION_MS + 100);
    },
  },
  {
    name: "a request after the end of the token",
    run: async (attempt, setting) => {
      await attempt.handshake("OAUTHBEARER");
      const exp = secondsOf(setting) + TOKEN_SECONDS;
      await attempt.authenticate(`n,,\x01auth=Bearer ${tokenOf(setting, { exp })}\x01\x01`);
      await setting.wait(TOKEN_SECONDS * 1000 + 100);
    },
  },
];
