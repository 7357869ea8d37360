import assert from "node:assert/strict";
import { createPrivateKey, pbkdf2Sync, randomBytes } from "node:crypto";
import { after, test } from "node:test";
import { inspect } from "node:util";
import { apiCall } from "../../../src/common/wire/api-call.ts";
import { topic, type Kafka } from "../../../src/index.ts";
import {
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
} from "../../../src/common/protocol/messages/alter-user-scram-credentials.ts";
import {
  createDelegationTokenRequest,
  createDelegationTokenResponse,
} from "../../../src/common/protocol/messages/create-delegation-token.ts";
import type { SaslOptions } from "../../../src/common/security/sasl/sasl-options.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { elsewhere, passwords } from "../../client/secured-target.fixture.ts";
import { uniqueName } from "../../client/target.fixture.ts";
import {
  alice,
  aliceToken,
  connectTo,
  isAccepted,
  isRefused,
  plain,
  secrets,
  works,
} from "./logins.fixture.ts";
import { startSecuredBroker } from "./secured-broker.fixture.ts";

const target = await startSecuredBroker();
after(() => target.close());

function bearer(lifetimeSeconds = 600): SaslOptions {
  return {
    mechanism: "OAUTHBEARER",
    token: () =>
      Promise.resolve({ value: aliceToken(target, lifetimeSeconds), extensions: { traceId: "7" } }),
  };
}

const logins: readonly SaslOptions[] = [
  plain,
  { mechanism: "SCRAM-SHA-256", ...alice },
  { mechanism: "SCRAM-SHA-512", ...alice },
  bearer(),
];

for (const sasl of logins) {
  test(`${sasl.mechanism} logs in, in plaintext and in TLS`, async () => {
    await works(target, "sasl", { sasl });
    await works(target, "saslTls", { sasl, tls: { ca: target.ca } });
  });
}

test("TLS without authentication, in both versions, with the certificate authority as bytes", async () => {
  await works(target, "tls", { tls: { ca: target.ca } });
  await works(target, "tls", { tls: { ca: Buffer.from(target.ca), maxVersion: "TLSv1.2" } });
  await works(target, "oldTls", { tls: { ca: [target.ca] } });
  await works(target, "elsewhere", { tls: { ca: target.ca, serverName: elsewhere } });
  await works(target, "elsewhere", { tls: { ca: target.ca, verifyHost: false } });
  await works(target, "expired", { tls: { rejectUnauthorized: false } });
});

test("a client certificate authenticates the client", async () => {
  const { ca, clients } = target;
  await works(target, "mutual", { tls: { ca, ...clients.alice } });
  await works(target, "mutualOld", { tls: { ca, ...clients.alice } });
  const passphrase = "key-Secret-31";
  const key = createPrivateKey(clients.alice.key)
    .export({ type: "pkcs8", format: "pem", cipher: "aes-256-cbc", passphrase })
    .toString();
  await works(target, "mutual", { tls: { ca, cert: clients.alice.cert, key, passphrase } });
});

test("records pass through TLS unchanged, in both directions", async () => {
  const sasl: SaslOptions = { mechanism: "SCRAM-SHA-512", ...alice };
  await using kafka = await connectTo(target, "saslTls", { sasl, tls: { ca: target.ca } });
  const name = uniqueName("through-tls");
  await kafka.admin.ensure(topic(name, { partitions: 3 }));
  const values = Array.from({ length: 1500 }, (_, i) => randomBytes(1 + ((i * 7919) % 20_000)));
  const producer = kafka.producer();
  await producer.sendAll(
    name,
    values.map((value, i) => ({ key: String(i), value })),
  );
  let seen = 0;
  for await (const record of kafka.consume(name, { until: "end" })) {
    const sent = values[Number(record.key?.toString())];
    assert.ok(sent !== undefined && record.value?.equals(sent), `record ${seen} differs`);
    seen++;
  }
  assert.equal(seen, values.length);
});

test("names and passwords with characters that need escaping", async () => {
  const username = "bob,n=mallory=2C";
  const password = passwords[username];
  await using plaintext = await connectTo(target, "plaintext");
  await storeScramUser(plaintext, username, password);
  const tls = { ca: target.ca };
  const sasl: SaslOptions = { mechanism: "SCRAM-SHA-512", username, password };
  await eventually(target.platform.clock, "the login is accepted", () =>
    isAccepted(target, "saslTls", { tls, sasl }),
  );
  await isRefused(
    target,
    "saslTls",
    { tls, sasl: { mechanism: "SCRAM-SHA-512", username: "bob", password } },
    {
      code: "SASL_AUTHENTICATION_FAILED",
      message: /refuses the login of bob with SCRAM-SHA-512/,
      remedy: /SCRAM-SHA-512/,
    },
  );
});

/** Creates a SCRAM user like an admin client: the client salts the password. */
async function storeScramUser(kafka: Kafka, name: string, password: string): Promise<void> {
  const call = apiCall(alterUserScramCredentialsRequest, alterUserScramCredentialsResponse);
  const salt = Buffer.from("salt of the test");
  const iterations = 5000;
  const saltedPassword = pbkdf2Sync(password, salt, iterations, 64, "sha512");
  const sha512 = 2;
  const upsertion = { name, mechanism: sha512, iterations, salt, saltedPassword };
  const body = { deletions: [], upsertions: [upsertion] };
  const answer = await kafka.cluster.ask(call, body, kafka.cluster.deadline());
  assert.deepEqual(
    answer.results.map((result) => result.errorCode),
    [0],
  );
}

test("a delegation token authenticates as its owner", async () => {
  await using kafka = await connectTo(target, "sasl", {
    sasl: { mechanism: "SCRAM-SHA-256", ...alice },
  });
  const call = apiCall(createDelegationTokenRequest, createDelegationTokenResponse);
  const body = {
    ownerPrincipalType: null,
    ownerPrincipalName: null,
    renewers: [],
    maxLifetimeMs: -1,
  };
  const token = await kafka.cluster.ask(call, body, kafka.cluster.deadline());
  assert.equal(token.errorCode, 0);
  assert.equal(token.principalName, "alice");
  const credentials = { username: token.tokenId, password: token.hmac.toString("base64") };
  for (const mechanism of ["SCRAM-SHA-256", "SCRAM-SHA-512"] as const) {
    const sasl = { mechanism, ...credentials, tokenAuth: true };
    await eventually(target.platform.clock, "the login is accepted", () =>
      isAccepted(target, "sasl", { sasl }),
    );
  }
  await isRefused(
    target,
    "sasl",
    { sasl: { mechanism: "SCRAM-SHA-256", ...credentials } },
    {
      code: "SASL_AUTHENTICATION_FAILED",
      message: /refuses the login/,
      remedy: /password/,
    },
  );
});

test("a wrong password or user is an error that is not retried", async () => {
  for (const mechanism of ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] as const) {
    for (const credentials of [
      { username: "alice", password: "wrong-Secret-5" },
      { username: "nobody", password: "wrong-Secret-5" },
    ]) {
      await isRefused(
        target,
        "sasl",
        { sasl: { mechanism, ...credentials } },
        {
          code: "SASL_AUTHENTICATION_FAILED",
          message: new RegExp(`refuses the login of ${credentials.username} with ${mechanism}`),
          remedy: /username and sasl.password/,
        },
      );
    }
  }
});

test("an expired or missing token is an error", async () => {
  const refusal = { code: "SASL_AUTHENTICATION_FAILED", message: /OAUTHBEARER/, remedy: /token/ };
  await isRefused(target, "sasl", { sasl: bearer(-60) }, refusal);
  const rubbish: SaslOptions = {
    mechanism: "OAUTHBEARER",
    token: () => Promise.resolve({ value: "eyJhbGciOiJub25lIn0" }),
  };
  await isRefused(target, "sasl", { sasl: rubbish }, refusal);
  const failing: SaslOptions = {
    mechanism: "OAUTHBEARER",
    token: () => Promise.reject(new Error("the provider is on holiday")),
  };
  await isRefused(
    target,
    "sasl",
    { sasl: failing },
    {
      code: "SASL_TOKEN_UNAVAILABLE",
      message: /on holiday/,
      remedy: /sasl.token/,
    },
  );
});

test("an error about a missing mechanism lists the available ones", async () => {
  await isRefused(
    target,
    "renewing",
    { sasl: { mechanism: "SCRAM-SHA-256", ...alice } },
    {
      code: "UNSUPPORTED_SASL_MECHANISM",
      message: /does not offer SCRAM-SHA-256, but PLAIN/,
      remedy: /sasl.enabled.mechanisms/,
    },
  );
  await isRefused(
    target,
    "renewingTls",
    { sasl: plain, tls: { ca: target.ca } },
    {
      code: "UNSUPPORTED_SASL_MECHANISM",
      message: /does not offer PLAIN, but SCRAM-SHA-256/,
      remedy: /sasl.mechanism/,
    },
  );
});

test("SASL on a listener without it, and no SASL on a listener that requires it", async () => {
  const tls = { ca: target.ca };
  for (const [listener, options] of [
    ["plaintext", { sasl: plain }],
    ["tls", { sasl: plain, tls }],
  ] as const) {
    await isRefused(target, listener, options, {
      code: "ILLEGAL_SASL_STATE",
      message: /does not use SASL/,
      remedy: /Leave sasl out/,
    });
  }
  for (const [listener, options] of [
    ["sasl", {}],
    ["saslTls", { tls }],
  ] as const) {
    await isRefused(target, listener, options, {
      code: "SASL_REQUIRED",
      message: /requires authentication with .*PLAIN/,
      remedy: /Set sasl/,
    });
  }
});

test("TLS to a plaintext port, and plaintext to a TLS port", async () => {
  const tls = { ca: target.ca };
  for (const [listener, options] of [
    ["plaintext", { tls }],
    ["sasl", { tls, sasl: plain }],
  ] as const) {
    await isRefused(target, listener, options, {
      code: "TLS_NOT_SPOKEN",
      message: /speaks plaintext/,
      remedy: /Leave tls out/,
    });
  }
  for (const [listener, options] of [
    ["tls", {}],
    ["saslTls", { sasl: plain }],
    ["mutual", {}],
  ] as const) {
    await isRefused(target, listener, options, {
      code: "TLS_REQUIRED",
      message: /speaks TLS/,
      remedy: /Set tls/,
    });
  }
});

test("a broker without a trusted certificate gets no request", async () => {
  const sasl = plain;
  const tls = { ca: target.ca };
  await isRefused(
    target,
    "saslTls",
    { sasl, tls: true },
    {
      code: "TLS_UNKNOWN_CA",
      message: /no trusted CA/,
      remedy: /tls\.ca/,
    },
  );
  await isRefused(
    target,
    "saslTls",
    { sasl, tls: { ca: target.clients.untrusted.cert } },
    {
      code: "TLS_UNKNOWN_CA",
      message: /no trusted CA/,
      remedy: /tls\.ca/,
    },
  );
  await isRefused(
    target,
    "elsewhere",
    { tls },
    {
      code: "TLS_WRONG_HOST",
      message: /not for 127\.0\.0\.1; it is for DNS:kafka\.elsewhere\.example/,
      remedy: /tls\.serverName/,
    },
  );
  await isRefused(
    target,
    "tls",
    { tls: { ...tls, serverName: "other.example" } },
    {
      code: "TLS_WRONG_HOST",
      message: /not for other\.example/,
      remedy: /tls\.serverName/,
    },
  );
  await isRefused(
    target,
    "expired",
    { tls },
    {
      code: "TLS_CERTIFICATE_EXPIRED",
      message: /has expired/,
      remedy: /clock/,
    },
  );
});

test("no common TLS version", async () => {
  await isRefused(
    target,
    "oldTls",
    { tls: { ca: target.ca, minVersion: "TLSv1.3" } },
    {
      code: "TLS_FAILED",
      message: /no version or cipher/,
      remedy: /tls\.minVersion/,
    },
  );
});

test("inspecting objects of the client shows no password", async () => {
  await using kafka = await connectTo(target, "sasl", {
    sasl: { mechanism: "SCRAM-SHA-256", ...alice },
  });
  const shown = inspect(kafka, { depth: 20, showHidden: true });
  for (const secret of secrets) assert.ok(!shown.includes(secret), shown);
});
