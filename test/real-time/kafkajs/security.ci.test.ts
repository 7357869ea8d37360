import assert from "node:assert/strict";
import * as net from "node:net";
import { Duplex, PassThrough } from "node:stream";
import { after, before, test } from "node:test";
import * as tls from "node:tls";
import type { AuthenticationProviderArgs, KafkaConfig, Mechanism } from "kafkajs";
import { nodeNetwork } from "../../../src/common/platform/node/network.ts";
import {
  metadataRequest,
  metadataResponse,
} from "../../../src/common/protocol/messages/metadata.ts";
import {
  saslAuthenticateRequest,
  saslAuthenticateResponse,
} from "../../../src/common/protocol/messages/sasl-authenticate.ts";
import {
  saslHandshakeRequest,
  saslHandshakeResponse,
} from "../../../src/common/protocol/messages/sasl-handshake.ts";
import { FakeBroker } from "../../../src/common/wire/fake-broker.fixture.ts";
import type { SecuredListener } from "../../client/secured-target.fixture.ts";
import { alice, aliceToken } from "../client/logins.fixture.ts";
import { startSecuredBroker, type SecuredBroker } from "../client/secured-broker.fixture.ts";
import { reservePort } from "../ports.fixture.ts";
import { kafkaOf, libraryNames, type LibraryName } from "./libraries.fixture.ts";

let broker: SecuredBroker;
before(async () => void (broker = await startSecuredBroker()));
after(() => broker.close());

/** "works", or the name of the error followed by that of its cause. */
async function outcomeOf(
  library: LibraryName,
  listener: SecuredListener,
  config: object,
): Promise<string> {
  const admin = kafkaOf(library, broker.bootstrap[listener], {
    retry: { retries: 0 },
    ...config,
  }).admin();
  try {
    await admin.connect();
    await admin.listTopics();
    return "works";
  } catch (thrown) {
    const { name, cause } = thrown as Error;
    return cause instanceof Error ? `${name} ${cause.name} ${Reflect.get(cause, "code")}` : name;
  } finally {
    await admin.disconnect();
  }
}

/** `config` is called for each library, because kafkajs changes the object of `sasl`. */
async function expectOfBoth(
  expected: string,
  listener: SecuredListener,
  config: () => object,
): Promise<void> {
  for (const library of libraryNames) {
    assert.equal(
      await outcomeOf(library, listener, config()),
      expected,
      `${library} with ${JSON.stringify(config()).slice(0, 100)}`,
    );
  }
}

function framed(text: string): Buffer {
  const bytes = Buffer.from(`....${text}`);
  bytes.writeInt32BE(bytes.length - 4);
  return bytes;
}

function custom(
  mechanism: string,
  authenticate: (args: AuthenticationProviderArgs) => Promise<unknown>,
): { sasl: Mechanism } {
  return {
    sasl: {
      mechanism,
      authenticationProvider: (args) => ({
        authenticate: async () => {
          await authenticate(args);
        },
      }),
    },
  };
}

test("all of ssl reaches Node", async () => {
  const { ca, clients } = broker;
  const failure = "KafkaJSNumberOfRetriesExceeded KafkaJSConnectionError";
  await expectOfBoth("works", "tls", () => ({ ssl: { ca: [ca] } }));
  await expectOfBoth("works", "tls", () => ({
    ssl: { secureContext: tls.createSecureContext({ ca }) },
  }));
  await expectOfBoth("works", "mutual", () => ({
    ssl: { ca, cert: clients.alice.cert, key: clients.alice.key },
  }));
  await expectOfBoth("works", "elsewhere", () => ({
    ssl: { ca, checkServerIdentity: () => undefined },
  }));
  await expectOfBoth("works", "expired", () => ({ ssl: { rejectUnauthorized: false } }));
  await expectOfBoth(`${failure} ERR_TLS_CERT_ALTNAME_INVALID`, "elsewhere", () => ({
    ssl: { ca },
  }));
  await expectOfBoth(`${failure} CERT_HAS_EXPIRED`, "expired", () => ({ ssl: { ca } }));
  assert.equal(
    await outcomeOf("moldau", "tls", { ssl: true }),
    await outcomeOf("kafkajs", "tls", { ssl: true }),
  );
});

test("the built-in mechanisms log in, in any letter case, and fail with the error of kafkajs", async () => {
  const refused = "KafkaJSSASLAuthenticationError";
  for (const mechanism of ["plain", "scram-sha-256", "SCRAM-SHA-512"]) {
    await expectOfBoth("works", "saslTls", () => ({
      ssl: { ca: broker.ca },
      sasl: { mechanism, ...alice },
    }));
    await expectOfBoth(refused, "sasl", () => ({
      sasl: { mechanism, ...alice, password: "wrong" },
    }));
    await expectOfBoth(refused, "sasl", () => ({ sasl: { mechanism, username: "alice" } }));
  }
  await expectOfBoth(refused, "sasl", () => ({
    sasl: { mechanism: "plain", ...alice, authorizationIdentity: "bob" },
  }));
  const bearer = (value: string | undefined): object => ({
    sasl: { mechanism: "oauthbearer", oauthBearerProvider: () => Promise.resolve({ value }) },
  });
  await expectOfBoth("works", "sasl", () => bearer(aliceToken(broker, 600)));
  await expectOfBoth(refused, "sasl", () => bearer(undefined));
  assert.equal(await outcomeOf("moldau", "sasl", bearer(aliceToken(broker, -600))), refused);
  await expectOfBoth("KafkaJSProtocolError", "renewing", () => ({
    sasl: { mechanism: "scram-sha-256", ...alice },
  }));
});

test("an authenticationProvider exchanges framed bytes, and its own error rejects connect", async () => {
  const seen = new Set<string>();
  await expectOfBoth("works", "sasl", () =>
    custom("plain", async ({ host, port, saslAuthenticate }) => {
      const request = {
        encode: () => Promise.resolve(framed(`\0${alice.username}\0${alice.password}`)),
      };
      const response = {
        decode: (bytes: Buffer) => Promise.resolve(bytes),
        parse: (bytes: Buffer) => bytes.toString("hex"),
      };
      seen.add(`${host}:${port} ${String(await saslAuthenticate({ request, response }))}`);
    }),
  );
  assert.deepEqual([...seen], [`${broker.bootstrap.sasl} 00000000`]);
  await expectOfBoth("URIError", "sasl", () =>
    custom("plain", () => Promise.reject(new URIError())),
  );
  await expectOfBoth("URIError", "sasl", () => ({
    sasl: { mechanism: "oauthbearer", oauthBearerProvider: () => Promise.reject(new URIError()) },
  }));
});

test("mechanisms that Moldau's broker lacks send the same bytes as with kafkajs", async (t) => {
  const fake = await FakeBroker.start(nodeNetwork, "127.0.0.1", await reservePort());
  t.after(() => fake.stop());
  const received: string[] = [];
  fake.serve(saslHandshakeRequest, saslHandshakeResponse, ({ mechanism }) => {
    received.push(mechanism);
    return { mechanisms: [mechanism] };
  });
  fake.serve(saslAuthenticateRequest, saslAuthenticateResponse, ({ authBytes }) => {
    received.push(authBytes.toString());
    return { authBytes: Buffer.from(`${authBytes.toString()}+`) };
  });
  fake.serve(metadataRequest, metadataResponse, () => ({
    brokers: [{ nodeId: 1, host: fake.host, port: fake.port }],
  }));
  const response = { decode: (bytes: Buffer) => bytes.subarray(4), parse: String };
  const aws = {
    mechanism: "aws",
    authorizationIdentity: "role",
    accessKeyId: "id",
    secretAccessKey: "key",
  } as const;
  const cases: [() => Partial<KafkaConfig>, string[]][] = [
    [() => ({ sasl: { ...aws } }), ["AWS", "role\0id\0key\0"]],
    [() => ({ sasl: { ...aws, sessionToken: "session" } }), ["AWS", "role\0id\0key\0session"]],
    [
      () =>
        custom("aws_msk_iam", async ({ saslAuthenticate }) => {
          for (let text = ""; text.length < 7;) {
            text = String(
              await saslAuthenticate({ request: { encode: () => framed(text) }, response }),
            );
          }
        }),
      ["AWS_MSK_IAM", "", "+", "++", "+++", "++++", "+++++", "++++++"],
    ],
  ];
  for (const [config, expected] of cases) {
    for (const library of libraryNames) {
      const admin = kafkaOf(library, `127.0.0.1:${fake.port}`, {
        retry: { retries: 0 },
        ...config(),
      }).admin();
      await admin.connect();
      await admin.listTopics();
      await admin.disconnect();
      assert.deepEqual(received.splice(0).slice(0, expected.length), expected, library);
    }
  }
});

test("a refused login fails even if the provider ignores the refusal", async () => {
  const config = custom("plain", ({ saslAuthenticate }) =>
    saslAuthenticate({ request: { encode: () => framed("\0alice\0wrong") } }).catch(
      () => undefined,
    ),
  );
  assert.equal(await outcomeOf("moldau", "sasl", config), "KafkaJSSASLAuthenticationError");
});

test("a socketFactory gets the address and ssl, and may return any stream", async () => {
  const seen = new Set<string>();
  const socketFactory: KafkaConfig["socketFactory"] = ({ host, port, ssl, onConnect }) => {
    seen.add(JSON.stringify([`${host}:${port}`, ssl]));
    const socket = net.connect({ host, port }, onConnect);
    // Node's types lack this pair of streams.
    const tunnel = Duplex.from({
      readable: socket.pipe(new PassThrough()),
      writable: socket,
    } as never);
    return Object.assign(tunnel, { unref: () => socket.unref() }) as net.Socket;
  };
  await expectOfBoth("works", "plaintext", () => ({ socketFactory }));
  await expectOfBoth("works", "plaintext", () => ({ socketFactory, ssl: { servername: "proxy" } }));
  const address = broker.bootstrap.plaintext;
  assert.deepEqual([...seen], [`["${address}",null]`, `["${address}",{"servername":"proxy"}]`]);
  for (const failing of [() => assert.fail("no proxy"), () => new PassThrough()]) {
    const outcome = await outcomeOf("moldau", "plaintext", {
      socketFactory: failing,
      connectionTimeout: 1,
    });
    assert.match(outcome, /^KafkaJSNumberOfRetriesExceeded KafkaJSConnectionError/);
  }
});
