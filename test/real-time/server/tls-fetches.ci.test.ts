import assert from "node:assert/strict";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { makeAuthority } from "../../../src/common/platform/node/certificates.fixture.ts";
import { nodeNetwork } from "../../../src/common/platform/node/network.ts";
import { fetchRequest, fetchResponse } from "../../../src/common/protocol/messages/fetch.ts";
import { connect } from "../../../src/libraries/client/index.ts";
import { FETCH_MEMORY_BYTES } from "../../../src/server/broker/fetch/memory.ts";
import { RawClient } from "../../../src/server/node/raw-client.fixture.ts";
import { reservePort } from "../ports.fixture.ts";
import { startTestNode } from "./server.fixture.ts";

const HOST = "127.0.0.1";

test("a TLS connection on the main thread gets the same large response when no memory is left", async (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "moldau-tls-"));
  const authority = makeAuthority("An authority");
  const { key, cert } = authority.issue({ commonName: "node", names: [HOST] });
  writeFileSync(join(folder.path, "node.pem"), key + cert);
  const port = await reservePort();
  const { node, close } = await startTestNode([
    `listeners=PLAINTEXT://${HOST}:0,SSL://${HOST}:${port}`,
    "num.network.threads=1",
    "ssl.keystore.type=PEM",
    `ssl.keystore.location=${join(folder.path, "node.pem")}`,
  ]);
  t.after(close);
  await using kafka = await connect(`${HOST}:${node.port}`);
  await kafka.admin.createTopic({ name: "orders", partitions: 1 });
  const producer = kafka.producer({ compression: "none" });
  for (const letter of "abcd") await producer.send("orders", { value: letter.repeat(500_000) });
  const address = { host: HOST, port, tls: { ca: authority.cert } };
  const fetch = async (): Promise<Buffer> => {
    const client = await RawClient.connect(nodeNetwork, address);
    const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 4_000_000 }];
    const body = { topics: [{ topic: "orders", partitions }] };
    const { responses } = await client.send(fetchRequest, fetchResponse, 12, body);
    client.close();
    return responses[0]!.partitions[0]!.records!;
  };
  const copied = await fetch();
  assert.ok(copied.length > 2_000_000);
  node.broker.fetchMemory.hold(FETCH_MEMORY_BYTES);
  assert.ok(copied.equals(await fetch()));
  assert.equal(node.broker.fetchRegions.sentBytes, 0, "these bytes must not count as sendfile");
});
