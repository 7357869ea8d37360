/** What needs Apache Kafka's alerts about client certificates, or a store made by OpenSSL. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { isRefused, works } from "./logins.fixture.ts";
import { startSecuredBroker } from "./secured-broker.fixture.ts";

const target = await startSecuredBroker();
after(() => target.close());

test("a refused client certificate is an error that says so, in both TLS versions", async () => {
  const { ca, clients } = target;
  for (const listener of ["mutual", "mutualOld"] as const) {
    for (const tls of [{ ca }, { ca, ...clients.untrusted }, { ca, ...clients.expired }]) {
      await isRefused(
        target,
        listener,
        { tls },
        {
          code: "TLS_CERTIFICATE_REFUSED",
          message: /refuses the certificate/,
          remedy: /tls\.cert/,
        },
      );
    }
  }
});

test("a PKCS #12 store authenticates the client", async () => {
  const { ca, pkcs12 } = target;
  assert.ok(pkcs12 !== undefined, "OpenSSL has made the store");
  const pfx = Buffer.from(pkcs12.content, "base64");
  await works(target, "mutual", { tls: { ca, pfx, passphrase: pkcs12.passphrase } });
});
