import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, rmSync, writeSync } from "node:fs";
import * as net from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { isRegion, type Chunk, type FileRegion } from "../../../src/platform/file-region.ts";
import type { Connection } from "../../../src/platform/network.ts";
import { nodeNetwork } from "../../../src/platform/node/network.ts";
import { loadSendfile } from "../../../src/platform/node/sendfile.ts";

const MIB = 1024 * 1024;
/** More than the buffers of two sockets take. */
const content = randomBytes(24 * MIB);

/** A connection whose peer does not read yet, and a file with {@link content}. */
async function open(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), "moldau-regions-"));
  const descriptor = openSync(join(folder, "file"), "w+");
  writeSync(descriptor, content);
  const accepted = Promise.withResolvers<Connection>();
  const listener = await nodeNetwork.listen({ host: "127.0.0.1", port: 0 }, accepted.resolve);
  const peer = net.connect({ host: "127.0.0.1", port: listener.port, allowHalfOpen: true });
  const [connection] = await Promise.all([accepted.promise, once(peer, "connect")]);
  const closed = Promise.withResolvers<Error | undefined>();
  const buffer = new Uint8Array(16);
  connection.start({ receiveBuffer: () => buffer, received() {}, closed: closed.resolve });
  t.after(async () => {
    peer.destroy();
    connection.destroy();
    await Promise.all([listener.close(), closed.promise]);
    closeSync(descriptor);
    rmSync(folder, { recursive: true });
  });
  return {
    connection,
    peer,
    closed: closed.promise,
    region: (position: number, length: number): FileRegion => ({ descriptor, position, length }),
    send: (...chunks: Chunk[]) =>
      new Promise<void>((done) => connection.write(chunks, () => done())),
    received: async (): Promise<Buffer> => Buffer.concat(await peer.toArray()),
  };
}

function bytesOf(chunk: Chunk): Uint8Array {
  return isRegion(chunk) ? content.subarray(chunk.position, chunk.position + chunk.length) : chunk;
}

test("bytes and regions arrive in order through a full socket, and the end follows them", async (t) => {
  const { connection, region, send, received } = await open(t);
  assert.equal(connection.whyNoRegions, undefined);
  const writes: Chunk[][] = [[content.subarray(0, 12 * MIB)]];
  for (let i = 1; i <= 60; i++) {
    const bytes = content.subarray(i, i + (i % 7) ** 7);
    writes.push([bytes, region(i * 99_991, (i % 5) * 300_007), region(i, 1)], [bytes]);
  }
  const order: number[] = [];
  const sent = writes.map((chunks, i) => send(...chunks).then(() => order.push(i)));
  const expected = Buffer.concat(writes.flat().map(bytesOf));
  assert.equal(connection.pendingWriteBytes, expected.length);
  connection.end();
  assert.ok(expected.equals(await received()));
  await Promise.all(sent);
  assert.deepEqual(order, [...writes.keys()]);
  assert.equal(connection.pendingWriteBytes, 0);
});

test("a peer that has closed its side still gets the whole region", async (t) => {
  const { peer, region, send, received } = await open(t);
  const sent = send(region(0, content.length));
  await new Promise<void>((resolve) => peer.end(resolve));
  assert.ok(content.equals(await received()));
  await sent;
});

for (const side of ["sender", "peer"]) {
  test(`all writes are done when the ${side} closes in the middle of a region`, async (t) => {
    const { connection, peer, closed, region, send } = await open(t);
    const sent = [send(region(0, content.length)), send(region(0, MIB)), send(content)];
    if (side === "sender") connection.destroy();
    else peer.resetAndDestroy();
    await Promise.all([...sent, closed]);
    await send(region(0, MIB));
    assert.equal(connection.pendingWriteBytes, 0);
  });
}

test("a region beyond the end of its file closes the connection with an error", async (t) => {
  const { closed, region, send, received } = await open(t);
  await send(region(content.length - 100, 200), Buffer.from("later"));
  assert.match(String(await closed), /a file ends before the region/);
  assert.deepEqual(await received(), content.subarray(-100));
});

test("each reason for not using sendfile is named", () => {
  const host = { env: {}, platform: "linux", arch: "arm64", versions: {} };
  const reasons = [
    { ...host, env: { MOLDAU_SENDFILE: "off" } },
    { ...host, env: { MOLDAU_SENDFILE: "false" } },
    { ...host, platform: "darwin" },
    { ...host, arch: "s390x" },
    { ...host, versions: { bun: "1" } },
    host,
  ].map((one) => loadSendfile(one, () => undefined));
  assert.deepEqual(reasons, [
    "MOLDAU_SENDFILE is off",
    'MOLDAU_SENDFILE is "false", which is neither "on" nor "off"',
    "sendfile is used only on Linux for x64 and arm64",
    "sendfile is used only on Linux for x64 and arm64",
    "sendfile is used only with Node",
    "the optional package @koromix/koffi-linux-arm64 is not installed or does not load",
  ]);
});
