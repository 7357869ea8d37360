import assert from "node:assert/strict";
import { test } from "node:test";
import { loadSendfile } from "../../../src/platform/node/sendfile.ts";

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
