import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { ConfigResourceType } from "../../../src/server/metadata/image.ts";
import {
  makeAuthority,
  type Authority,
} from "../../../src/common/platform/node/certificates.fixture.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { nodeNetwork } from "../../../src/common/platform/node/network.ts";
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from "../../../src/common/protocol/messages/incremental-alter-configs.ts";
import {
  metadataRequest,
  metadataResponse,
} from "../../../src/common/protocol/messages/metadata.ts";
import { nodePlatform } from "../../../src/common/platform/node/platform.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { apiCall } from "../../../src/common/wire/api-call.ts";
import { ConnectionSecurity } from "../../../src/common/wire/authentication.ts";
import { BrokerConnection } from "../../../src/common/wire/connection.ts";
import { startTestNode } from "./server.fixture.ts";

const metadataCall = apiCall(metadataRequest, metadataResponse);
const TIMEOUT_MS = 60_000;

/** Whether a client gets an answer if it trusts one authority and has a certificate of another. */
async function isServed(port: number, trusted: Authority, issuer: Authority): Promise<boolean> {
  const tls = { ca: trusted.cert, ...issuer.issue({ commonName: "ada" }) };
  const security = new ConnectionSecurity({ tls }, nodePlatform);
  const options = {
    network: nodeNetwork,
    clock: nodeClock,
    clientId: "test",
    timeoutMs: TIMEOUT_MS,
  };
  let connection: BrokerConnection | undefined;
  try {
    connection = await BrokerConnection.open({ host: "127.0.0.1", port }, { ...options, security });
    await connection.request(metadataCall, { topics: [] }, { timeoutMs: TIMEOUT_MS });
    return true;
  } catch {
    return false;
  } finally {
    connection?.close();
  }
}

test("a running listener uses key and trust stores at new paths, and refuses those that it cannot use", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "moldau-stores-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const file = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const [former, next] = [makeAuthority("Former"), makeAuthority("Next")];
  const request = { commonName: "broker", names: ["127.0.0.1"] };
  const [formerPair, nextPair] = [former.issue(request), next.issue(request)];
  const { node, client, close } = await startTestNode([
    "listeners=PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0",
    "ssl.client.auth=required",
    `ssl.keystore.location=${file("former.pem", formerPair.key + formerPair.cert)}`,
    `ssl.truststore.location=${file("former-authority.pem", former.cert)}`,
  ]);
  t.after(close);
  const { port } = node.listeners.find(({ name }) => name === "SSL")!;
  const change = async (store: string, value: string): Promise<string> => {
    const configs = [{ name: `listener.name.ssl.ssl.${store}.location`, value }];
    const resource = { resourceType: ConfigResourceType.BROKER, resourceName: String(node.nodeId) };
    const { responses } = await client.send(
      incrementalAlterConfigsRequest,
      incrementalAlterConfigsResponse,
      1,
      {
        resources: [{ ...resource, configs }],
      },
    );
    return responses[0]!.errorCode === 0 ? "accepted" : (responses[0]!.errorMessage ?? "");
  };
  assert.match(await change("keystore", join(folder, "missing.pem")), /cannot use .*missing\.pem/);
  const mixed = file("mixed.pem", formerPair.key + nextPair.cert);
  assert.match(await change("keystore", mixed), /key does not belong to the certificate/);
  assert.equal(await isServed(port, former, former), true);

  assert.equal(
    await change("keystore", file("next.pem", nextPair.key + nextPair.cert)),
    "accepted",
  );
  await eventually(nodeClock, "the new key is used", () => isServed(port, next, former));
  assert.equal(await change("truststore", file("next-authority.pem", next.cert)), "accepted");
  await eventually(nodeClock, "the new authority is trusted", () => isServed(port, next, next));
  assert.equal(await isServed(port, next, former), false);
});

test("a certificate that no mapping rule matches is refused, and the log has its name", async (t) => {
  const authority = makeAuthority("Authority");
  const { cert, key } = authority.issue({ commonName: "broker", names: ["127.0.0.1"] });
  const { node, warnings, close } = await startTestNode([
    "listeners=PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0",
    "ssl.client.auth=required",
    "ssl.principal.mapping.rules=RULE:^CN=(bob)$/$1/",
    `ssl.keystore.certificate.chain=${cert}`,
    `ssl.keystore.key=${key}`,
    `ssl.truststore.certificates=${authority.cert}`,
  ]);
  t.after(close);
  const { port } = node.listeners.find(({ name }) => name === "SSL")!;
  assert.equal(await isServed(port, authority, authority), false);
  assert.match(
    warnings.join(),
    /no rule of ssl.principal.mapping.rules matches its certificate "CN=ada"/,
  );
});
