import { createHash, createHmac, pbkdf2Sync } from "node:crypto";
import { Wire } from "../../recordings/wire.fixture.ts";
import { Attempt } from "../attempt.fixture.ts";
import { passwords } from "../target.fixture.ts";
import type { RefusedLogin, Setting } from "./refused-login.fixture.ts";

const NONCE = "abcdefghijklmnop";
const HASHES = { "SCRAM-SHA-256": "sha256", "SCRAM-SHA-512": "sha512" } as const;
type Mechanism = keyof typeof HASHES;
const scramMechanisms = Object.keys(HASHES) as Mechanism[];

/** The client's first messages that no server accepts, or whose user does not exist. */
const firstMessages: Readonly<Record<string, string | Buffer>> = {
  "unknown user": `n,,n=eve,r=${NONCE}`,
  "user in other case": `n,,n=ADA,r=${NONCE}`,
  "empty user": `n,,n=,r=${NONCE}`,
  "no user": `n,,r=${NONCE}`,
  "user that ends in the middle of an escape": `n,,n=ada=2,r=${NONCE}`,
  "user with an equals sign": `n,,n=a=da,r=${NONCE}`,
  "user with an unknown escape": `n,,n=ada=41,r=${NONCE}`,
  "no nonce": "n,,n=ada",
  "empty nonce": "n,,n=ada,r=",
  "nonce before the user": `n,,r=${NONCE},n=ada`,
  "nonce with a space": "n,,n=ada,r=abc def",
  "rights of another user": `n,a=bob,n=ada,r=${NONCE}`,
  "channel binding": `p=tls-unique,,n=ada,r=${NONCE}`,
  "channel binding that the server should have": `y,,n=ada,r=${NONCE}`,
  "mandatory extension": `n,,m=x,n=ada,r=${NONCE}`,
  "no header": `n=ada,r=${NONCE}`,
  "empty message": "",
  "commas alone": ",,,",
  "a message of PLAIN": `\0ada\0${passwords.ada}`,
  "bytes that are no text": Buffer.from([0x6e, 0x2c, 0x2c, 0xff, 0xfe]),
  "the last message at once": `c=biws,r=${NONCE},p=AAAA`,
  "token of nobody": `n,,n=unknown,r=${NONCE},tokenauth=true`,
  "user as a token": `n,,n=ada,r=${NONCE},tokenauth=true`,
};

/** What the client knows before its last message. */
interface Known {
  readonly nonce: string;
  readonly proofBytes: number;
  /** Of the server's first message, and the proof of the right password for a message without it. */
  readonly prove: (withoutProof: string) => string;
}

const lastMessages: Readonly<Record<string, (known: Known) => string>> = {
  "wrong proof": ({ nonce, proofBytes }) =>
    `c=biws,r=${nonce},p=${Buffer.alloc(proofBytes).toString("base64")}`,
  "proof of 1 byte": ({ nonce }) => `c=biws,r=${nonce},p=AA==`,
  "proof of 1000 bytes": ({ nonce }) =>
    `c=biws,r=${nonce},p=${Buffer.alloc(1000).toString("base64")}`,
  "empty proof": ({ nonce }) => `c=biws,r=${nonce},p=`,
  "no proof": ({ nonce }) => `c=biws,r=${nonce}`,
  "proof that is no base64": ({ nonce }) => `c=biws,r=${nonce},p=!!!!`,
  // CVE-2024-56128: the server did not compare the nonce.
  "nonce of the client alone": ({ prove }) => prove(`c=biws,r=${NONCE}`),
  "nonce of the server cut": ({ nonce, prove }) => prove(`c=biws,r=${nonce.slice(0, -1)}`),
  "nonce and more": ({ nonce, prove }) => prove(`c=biws,r=${nonce}x`),
  "another nonce": ({ prove }) => prove("c=biws,r=zzzzzzzzzzzzzzzzzzzzzzzz"),
  "empty nonce": ({ prove }) => prove("c=biws,r="),
  "no nonce": ({ prove }) => prove("c=biws"),
  "no binding": ({ nonce, prove }) => prove(`r=${nonce}`),
  "proof before the nonce": ({ nonce }) => `c=biws,p=AAAA,r=${nonce}`,
  "empty message": () => "",
  "the first message again": () => `n,,n=ada,r=${NONCE}`,
  "an error of the server": () => "e=invalid-proof",
};

export const scramCases: readonly RefusedLogin[] = scramMechanisms.flatMap((mechanism) => [
  ...Object.entries(firstMessages).map(([name, message]): RefusedLogin => {
    return {
      name: `${mechanism}: ${name}`,
      run: async (attempt) => {
        await attempt.handshake(mechanism);
        await attempt.authenticate(message);
      },
    };
  }),
  ...Object.entries(lastMessages).map(([name, message]): RefusedLogin => {
    return {
      name: `${mechanism}, last message: ${name}`,
      run: async (attempt) => {
        await attempt.handshake(mechanism);
        await scramLogin(attempt, mechanism, passwords.ada, { last: message });
      },
    };
  }),
  // If the user did not exist, all other cases would be refused for that reason.
  {
    name: `${mechanism}: right password`,
    run: async (attempt) => {
      await attempt.handshake(mechanism);
      await scramLogin(attempt, mechanism, passwords.ada);
    },
  },
  {
    name: `${mechanism}: wrong password`,
    run: async (attempt) => {
      await attempt.handshake(mechanism);
      await scramLogin(attempt, mechanism, passwords.bob);
    },
  },
  {
    name: `${mechanism}: last message of another login`,
    run: async (attempt, setting) => {
      const recorded = await recordedLogin(setting, mechanism);
      await attempt.handshake(mechanism);
      await scramLogin(attempt, mechanism, passwords.ada, { last: () => recorded });
    },
  },
  ...(["valid", "revoked"] as const).flatMap((token): RefusedLogin[] => [
    {
      name: `${mechanism}: ${token} token with a wrong password`,
      run: (attempt, { tokens }) =>
        byToken(attempt, mechanism, tokens[token].id, passwords.ada, true),
    },
    {
      name: `${mechanism}: ${token} token as a user`,
      run: (attempt, { tokens }) => {
        const { id, password } = tokens[token];
        return byToken(attempt, mechanism, id, password, false);
      },
    },
    {
      name: `${mechanism}: ${token} token`,
      run: (attempt, { tokens }) => {
        const { id, password } = tokens[token];
        return byToken(attempt, mechanism, id, password, true);
      },
    },
  ]),
]);

async function byToken(
  attempt: Attempt,
  mechanism: Mechanism,
  user: string,
  password: string,
  isToken: boolean,
): Promise<void> {
  await attempt.handshake(mechanism);
  await scramLogin(attempt, mechanism, password, {
    user,
    extension: isToken ? ",tokenauth=true" : "",
  });
}

interface ScramOptions {
  readonly user?: string;
  readonly extension?: string;
  readonly last?: (known: Known) => string;
}

/** Logs in; returns the last message, which a listener on the network could repeat. */
export async function scramLogin(
  attempt: Attempt,
  mechanism: Mechanism,
  password: string,
  {
    user = "ada",
    extension = "",
    last = ({ nonce, prove }) => prove(`c=biws,r=${nonce}`),
  }: ScramOptions = {},
): Promise<string> {
  const bare = `n=${user},r=${NONCE}${extension}`;
  const serverFirst = (await attempt.authenticate(`n,,${bare}`))?.toString();
  if (serverFirst === undefined) return "";
  const fields = /^r=([^,]+),s=([^,]+),i=(\d+)/.exec(serverFirst);
  const [, nonce = "", salt = "", iterations = ""] = fields ?? [];
  const hash = HASHES[mechanism];
  const proofBytes = hash === "sha256" ? 32 : 64;
  const prove = (withoutProof: string): string => {
    const salted = pbkdf2Sync(
      password,
      Buffer.from(salt, "base64"),
      Number(iterations),
      proofBytes,
      hash,
    );
    const clientKey = createHmac(hash, salted).update("Client Key").digest();
    const storedKey = createHash(hash).update(clientKey).digest();
    const message = `${bare},${serverFirst},${withoutProof}`;
    const signature = createHmac(hash, storedKey).update(message).digest();
    const proof = Buffer.from(clientKey.map((byte, index) => byte ^ (signature[index] ?? 0)));
    return `${withoutProof},p=${proof.toString("base64")}`;
  };
  const message = last({ nonce, proofBytes, prove });
  await attempt.authenticate(message);
  return message;
}

async function recordedLogin(
  { surroundings, target }: Setting,
  mechanism: Mechanism,
): Promise<string> {
  const attempt = new Attempt(await Wire.open(surroundings, target.ports.sasl));
  await attempt.handshake(mechanism);
  const message = await scramLogin(attempt, mechanism, passwords.ada);
  await attempt.finish();
  return message;
}
