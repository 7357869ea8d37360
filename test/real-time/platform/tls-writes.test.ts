import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { Connection } from "../../../src/platform/network.ts";
import { makeAuthority } from "../../../src/platform/node/certificates.fixture.ts";
import { nodeNetwork } from "../../../src/platform/node/network.ts";

const HOST = "127.0.0.1";
/** More than the buffers of the operating system take. */
const HUGE_BYTES = 64 * 1024 * 1024;
const authority = makeAuthority("An authority");
const certificate = authority.issue({ commonName: "broker", names: [HOST] });

/** Starts a connection. `all` resolves with its bytes when it has closed. */
function receive(connection: Connection): { first: Promise<void>; all: Promise<Buffer> } {
  const [first, all] = [Promise.withResolvers<void>(), Promise.withResolvers<Buffer>()];
  const buffer = Buffer.alloc(64 * 1024);
  const parts: Buffer[] = [];
  connection.start({
    receiveBuffer: () => buffer,
    received(length) {
      parts.push(Buffer.from(buffer.subarray(0, length)));
      first.resolve();
    },
    closed: () => all.resolve(Buffer.concat(parts)),
  });
  return { first: first.promise, all: all.promise };
}

for (const side of ["listener", "client"] as const) {
  async function connected(t: TestContext) {
    const accepted = Promise.withResolvers<Connection>();
    const listener = await nodeNetwork.listen({ host: HOST, port: 0 }, accepted.resolve, {
      options: { clientAuth: "none", ...certificate },
      onFailed: accepted.reject,
    });
    t.after(() => listener.close());
    const tls = { ca: authority.cert };
    const client = await nodeNetwork.connect({ ...listener, timeoutMs: 60_000, tls });
    const server = await accepted.promise;
    t.after(() => [client, server].forEach((connection) => connection.destroy()));
    const [writer, reader] = side === "client" ? [client, server] : [server, client];
    receive(writer);
    return { writer, ...receive(reader) };
  }

  for (const heads of [[], [Buffer.of(0)]]) {
    test(`a ${side} encrypts the end of ${heads.length + 1} huge chunks only after the peer has their start`, async (t) => {
      const { writer, first, all } = await connected(t);
      const huge = Buffer.alloc(HUGE_BYTES);
      writer.write([...heads, huge]);
      writer.end();
      await first;
      // Callers must not do this. It shows when the byte is read.
      huge[HUGE_BYTES - 1] = 1;
      assert.equal((await all).at(-1), 1);
    });
  }
}
