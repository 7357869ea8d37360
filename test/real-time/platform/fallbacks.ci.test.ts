/** A path that relies on Node's internals or on native calls falls back with one warning if it does not work. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import { test, type TestContext } from "node:test";
import * as fc from "fast-check";
import { nativeModule } from "../../../src/common/core/native-module.ts";
import type { Chunk, FileRegion } from "../../../src/common/platform/file-region.ts";
import {
  SYSTEM_CALLS,
  type Koffi,
  type NativeLibrary,
} from "../../../src/common/platform/node/libc.ts";
import { loadSendfile, sendfile, Sendfile } from "../../../src/common/platform/node/sendfile.ts";
import { proveReuse } from "../../../src/common/platform/node/tls-reads.ts";
import { WriteQueue } from "../../../src/common/platform/write-queue.ts";
import { decodeInto, proveDecoder } from "../../../src/common/records/zstd-decoder.ts";
import { compressZstd, proveEncoder } from "../../../src/common/records/zstd-encoder.ts";
import { openPath } from "../connections/paths.fixture.ts";
import { checkRequests, endsDuringPauses } from "../connections/requests.fixture.ts";
import { checkWrites, writeCases } from "../connections/writes.fixture.ts";

function warningsOf(t: TestContext): readonly string[] {
  const warnings: string[] = [];
  t.mock.method(process, "emitWarning", (message: string) => warnings.push(message));
  return warnings;
}

test("sendfile is used only if each of its system calls works", (t) => {
  const warnings = warningsOf(t);
  const host = { ...process, env: {} };
  assert.equal(typeof loadSendfile(host), "object");
  const names = ["memfd_create", "socketpair", "mmap", "mincore", "sendto", "sendfile"] as const;
  const refused = Object.assign(() => -1, { async() {} });
  for (const name of names) {
    const reason = loadSendfile(host, (packageName) => {
      const libc = (nativeModule(packageName) as Koffi).load(null);
      const func: NativeLibrary["func"] = (declaration) =>
        declaration === SYSTEM_CALLS[name] ? refused : libc.func(declaration);
      return { load: () => ({ func }) };
    });
    assert.ok(typeof reason === "string" && reason.includes(name), name);
    assert.equal(warnings.filter((warning) => warning.includes(reason)).length, 1);
  }
});

test("TLS sockets reuse their memory only if the right bytes arrive that way", async (t) => {
  const warnings = warningsOf(t);
  const changes: ((socket: net.Socket) => unknown)[] = [
    () => undefined,
    () => assert.fail("a method is missing"),
    (socket) => (socket.push = () => assert.fail("a read throws")),
    (socket) => socket.prependListener("data", (bytes: Buffer) => bytes.fill(0)),
  ];
  assert.deepEqual(await Promise.all(changes.map(proveReuse)), [true, false, false, false]);
  assert.equal(warnings.length, 3);
});

test("a zstd decoder is reused only if it gives the right bytes and refuses damage", (t) => {
  const warnings = warningsOf(t);
  const decoders: (typeof decodeInto)[] = [
    decodeInto,
    () => assert.fail("a method is missing"),
    (frame, output) => decodeInto(frame, output.subarray(1)),
    (frame, output) => decodeInto(frame, output) ?? 5,
  ];
  assert.deepEqual(decoders.map(proveDecoder), [true, false, false, false]);
  assert.equal(warnings.length, 3);
});

test("a zstd encoder is reused only if it gives the right bytes", (t) => {
  const warnings = warningsOf(t);
  const encoders: (typeof compressZstd)[] = [
    compressZstd,
    () => assert.fail("a method is missing"),
    (bytes, level) => compressZstd(bytes.subarray(1), level),
  ];
  assert.deepEqual(encoders.map(proveEncoder), [true, false, false]);
  assert.equal(warnings.length, 2);
});

test("a connection keeps its promises if Node's sockets ignore or refuse private options", async (t) => {
  const warnings = warningsOf(t);
  const path = await openPath(t, { isTls: false, hasThread: false });
  const { Socket } = net;
  t.after(() => {
    net.Socket = Socket;
    syncBuiltinESMExports();
  });
  const changes: ((options?: object) => object)[] = [
    (options) => ({ ...options, onread: undefined }),
    (options) => ({ ...options, handle: undefined }),
    () => assert.fail("an option is unknown"),
  ];
  for (const change of changes) {
    net.Socket = class extends Socket {
      constructor(options?: object) {
        super(change(options));
      }
    };
    syncBuiltinESMExports();
    for (const given of endsDuringPauses) await checkRequests(path, given);
    for (const given of await fc.sample(writeCases, { numRuns: 3 })) await checkWrites(path, given);
  }
  assert.match(warnings.join("\n"), /^received bytes are copied.*$/);
});

test("writes keep their promises if the pages of their regions are evicted while they wait", async (t) => {
  const paths = [false, true].map((isTls) => openPath(t, { isTls, hasThread: false }));
  assert.equal(typeof sendfile(), "object");
  const isCached = t.mock.method(
    Sendfile.prototype,
    "isCached",
    (region: FileRegion) => region.length % 3 === 0,
  );
  const add = Reflect.get(WriteQueue.prototype, "add");
  t.mock.method(
    WriteQueue.prototype,
    "add",
    function (this: WriteQueue, chunks: readonly Chunk[], done?: () => void) {
      add.call(this, chunks, done, -Infinity);
    },
  );
  for (const path of await Promise.all(paths)) {
    for (const given of await fc.sample(writeCases, { numRuns: 15 }))
      await checkWrites(path, given);
  }
  assert.ok(isCached.mock.calls.some(({ result }) => result === false));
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

test("bytes are not written to a descriptor that is no socket", (t) => {
  const program = `
    import { openSync } from "node:fs";
    import { writeDirectly } from ${JSON.stringify(import.meta.resolve("../../../src/common/platform/node/direct-writes.ts"))};
    const socket = { writable: true, writableLength: 0, _handle: { fd: openSync("/dev/null", "w") } };
    console.log([1, 2].map((bytes) => writeDirectly(socket, Buffer.alloc(bytes))).join());`;
  const options = { encoding: "utf8", signal: t.signal } as const;
  const { stdout, stderr } = spawnSync(
    process.execPath,
    ["--input-type=module", "-e", program],
    options,
  );
  assert.deepEqual([stdout, stderr.match(/MoldauWarning/g)?.length], ["0,0\n", 1]);
});
