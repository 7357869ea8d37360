import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, Socket, type AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { connect as connectTls, createServer as createTlsServer } from "node:tls";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { closeWhenSilent } from "../../../src/libraries/postgres/index.ts";
import { keepSockets } from "../../../src/libraries/postgres/tables/silent-socket.ts";

const SILENT_MS = 100;

/** Resolves with a socket whose server never answers. */
async function silentSocket(t: TestContext): Promise<Socket> {
  const server = createServer((accepted) => accepted.resume()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const socket = closeWhenSilent(new Socket(), SILENT_MS);
  t.after(() => once(server.close(), "close"));
  await once(socket.connect((server.address() as AddressInfo).port, "127.0.0.1"), "connect");
  return socket;
}

test("a silent socket is closed", async (t) => {
  assert.match(String(await once(await silentSocket(t), "error")), /timeout of the connection/);
});

test("a socket that a call may own is closed only after the call's timeout", async (t) => {
  const beganMs = nodeClock.monotonicMs();
  t.after(keepSockets(nodeClock, 5 * SILENT_MS));
  await once(await silentSocket(t), "error");
  assert.ok(nodeClock.monotonicMs() - beganMs >= 5 * SILENT_MS);
});

test("a call that begins later does not keep a silent socket", async (t) => {
  const socket = await silentSocket(t);
  const stopped = Object.create(nodeClock, { monotonicMs: { value: () => 0 } }) as typeof nodeClock;
  t.after(keepSockets(stopped, Infinity));
  await once(socket, "error");
});

test("traffic under TLS restarts the count", async (t) => {
  const psk = Buffer.alloc(16);
  const options = { ciphers: "PSK+HIGH", maxVersion: "TLSv1.2" } as const;
  const server = createTlsServer({ ...options, pskCallback: () => psk }, (accepted) =>
    accepted.resume(),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => once(server.close(), "close"));
  const socket = closeWhenSilent(new Socket(), SILENT_MS);
  await once(socket.connect((server.address() as AddressInfo).port, "127.0.0.1"), "connect");
  const secure = connectTls({
    ...options,
    socket,
    pskCallback: () => ({ psk, identity: "shop" }),
    checkServerIdentity: () => undefined,
  });
  let writes = 0;
  // The socket checks four times within its limit.
  socket.on("timeout", () => writes < 8 && !socket.destroyed && secure.write(`${writes++}`));
  await once(secure, "error");
  assert.equal(writes, 8);
});

test("an invalid limit is refused", () => {
  assert.throws(() => closeWhenSilent(new Socket(), 0), { code: "INVALID_ARGUMENT" });
});
