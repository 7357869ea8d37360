import assert from "node:assert/strict";
import { after, test } from "node:test";
import type { ClientPlatform, Kafka } from "../../../src/index.ts";
import type { SaslOptions } from "../../../src/common/security/sasl/sasl-options.ts";
import type { SecuredListener } from "../../client/secured-target.fixture.ts";
import { alice, aliceToken, connectTo, plain, type Secrets } from "./logins.fixture.ts";
import { startSecuredBroker } from "./secured-broker.fixture.ts";

const target = await startSecuredBroker();
after(() => target.close());

const { sessionMs } = target;
/** Tokens end a little later than sessions would. */
const tokenMs = 1.5 * sessionMs;
const ROUNDS_PER_SESSION = 50;

/** The platform, with a count of connections. */
function countingPlatform(): {
  readonly platform: ClientPlatform;
  readonly connects: () => number;
} {
  let connects = 0;
  const { network } = target.platform;
  const platform = {
    ...target.platform,
    network: {
      ...network,
      connect: (address: Parameters<typeof network.connect>[0]) => {
        connects++;
        return network.connect(address);
      },
    },
  };
  return { platform, connects: () => connects };
}

/** Sends several requests at a time until the time is over. */
async function askFor(kafka: Kafka, ms: number): Promise<number> {
  const { clock } = target.platform;
  const endMs = clock.monotonicMs() + ms;
  let asked = 0;
  while (clock.monotonicMs() < endMs) {
    const all = Array.from({ length: 5 }, () => kafka.cluster.metadataOf([]));
    asked += (await Promise.all(all)).length;
    await target.pass(sessionMs / ROUNDS_PER_SESSION);
  }
  return asked;
}

test("a session is renewed on its connection before it ends, under load", async () => {
  const cases: readonly (readonly [SecuredListener, Secrets])[] = [
    ["renewing", { sasl: plain }],
    ["renewingTls", { sasl: { mechanism: "SCRAM-SHA-256", ...alice }, tls: { ca: target.ca } }],
  ];
  for (const [listener, options] of cases) {
    const { platform, connects } = countingPlatform();
    await using kafka = await connectTo(target, listener, { ...options, platform });
    await askFor(kafka, sessionMs / 10);
    const before = connects();
    const asked = await askFor(kafka, 3 * sessionMs);
    assert.ok(asked > 100, `${asked} answers`);
    assert.equal(connects(), before, "the connections stay");
  }
});

test("a connection that was idle for longer than its session renews it first", async () => {
  const { platform, connects } = countingPlatform();
  const options = { sasl: plain, platform, connectionIdleMaxMs: 2 * sessionMs };
  await using kafka = await connectTo(target, "renewing", options);
  await kafka.cluster.metadataOf([]);
  const before = connects();
  await target.pass(1.25 * sessionMs);
  await Promise.all([kafka.cluster.metadataOf([]), kafka.cluster.metadataOf([])]);
  assert.equal(connects(), before);
});

test("an expiring token is replaced, and the session is renewed", async () => {
  let given = 0;
  const sasl: SaslOptions = {
    mechanism: "OAUTHBEARER",
    token() {
      given++;
      return Promise.resolve({ value: aliceToken(target, tokenMs / 1000), lifetimeMs: tokenMs });
    },
  };
  const { platform, connects } = countingPlatform();
  await using kafka = await connectTo(target, "sasl", { sasl, platform });
  const before = connects();
  await askFor(kafka, 3.5 * sessionMs);
  assert.equal(connects(), before, "the connections stay");
  assert.ok(given >= 3 && given <= 6, `${given} tokens`);
});

test("revoked credentials end a session at its renewal", async () => {
  let isGood = true;
  const sasl: SaslOptions = {
    mechanism: "OAUTHBEARER",
    token: () => Promise.resolve({ value: aliceToken(target, isGood ? tokenMs / 1000 : -60) }),
  };
  await using kafka = await connectTo(target, "sasl", { sasl });
  await kafka.cluster.metadataOf([]);
  isGood = false;
  await assert.rejects(askFor(kafka, 4 * sessionMs), {
    code: "SASL_AUTHENTICATION_FAILED",
    retriable: false,
  });
});
