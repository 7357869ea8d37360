import assert from "node:assert/strict";
import { test } from "node:test";
import { readBytes } from "../server/server.fixture.ts";
import { content, openPath, until } from "./paths.fixture.ts";
import { start } from "./writes.fixture.ts";

/** Together they are far more than the buffers of a socket take. */
const CHUNKS = 10;

for (const hasThread of [false, true]) {
  for (const isTls of [false, true]) {
    const name = `a ${isTls ? "TLS" : "plaintext"} connection on ${hasThread ? "a network" : "the main"} thread`;
    test(`${name} shows that its peer has read a part of a write`, async (t) => {
      const path = await openPath(t, { isTls, hasThread });
      const region = { descriptor: path.descriptor, position: 0, length: content.length };
      for (const chunk of [content, region]) {
        const { connection: accepted, peer } = await path.connect();
        const connection = await start(path, accepted, () => undefined);
        const state = (): string => `${connection.pendingWriteBytes} ${connection.writeProgress}`;
        try {
          connection.write(Array.from({ length: CHUNKS }, () => chunk));
          await readBytes(peer, 1);
          const before = state();
          await readBytes(peer, 2 * content.length);
          await until("the connection shows progress", () => state() !== before);
          assert.ok(connection.pendingWriteBytes > 0, "the write must not be done");
        } finally {
          connection.destroy();
          peer.destroy();
        }
      }
    });
  }
}
