import assert from "node:assert/strict";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { test } from "node:test";
import { jaasText } from "../../../server/config/security/jaas.ts";
import type { ConnectionOptions } from "../command-line/common-options.ts";
import { offlinePlatform } from "../terminal/terminal.fixture.ts";
import { ProfileStore } from "./profile-store.ts";
import { loginOf } from "./security.ts";
import { connectionSettings } from "./settings.ts";

const REGISTRY_LOGIN = "schema.registry.basic.auth.user.info";

/** Each value is the name of its source. */
function propertiesOf(source: string): Map<string, string> {
  return new Map([
    ["bootstrap.servers", source],
    ["security.protocol", "SASL_PLAINTEXT"],
    ["sasl.jaas.config", jaasText("SCRAM-SHA-512", source, source)],
    ["schema.registry.url", source],
    [REGISTRY_LOGIN, source],
  ]);
}

test("a flag beats every variable, and a login stays with its cluster and its registry", (t) => {
  const folder = fs.mkdtempSync(join(tmpdir(), "moldau-test-"));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  const store = new ProfileStore({ env: { XDG_CONFIG_HOME: folder } });
  for (const name of ["named", "exported", "used"]) store.write(name, propertiesOf(name));
  store.use("used");
  store.write("file", propertiesOf("file"));
  const flags: ConnectionOptions[] = [
    {},
    { profile: "named" },
    { bootstrap: "flag" },
    { override: new Map([["bootstrap.servers", "flag"]]) },
    { "command-config": store.pathOf("file") },
  ];
  const variables = [
    { MOLDAU_PROFILE: "exported" },
    { MOLDAU_BOOTSTRAP: "variable" },
    { MOLDAU_USER: "variable", MOLDAU_PASSWORD: "variable" },
    { MOLDAU_REGISTRY: "variable" },
  ];
  for (const [index, options] of flags.entries()) {
    for (let mask = 0; mask < 2 ** variables.length; mask++) {
      const chosen = variables.filter((_, bit) => (mask >> bit) % 2 === 1);
      const env = Object.assign({ XDG_CONFIG_HOME: folder }, ...chosen);
      const stream = new PassThrough();
      const streams = { stdin: stream, stdout: stream, stderr: stream };
      const collect = () =>
        connectionSettings({ ...streams, env, platform: offlinePlatform }, options).properties;
      if (index === 0 && mask % 4 === 3) {
        assert.throws(collect, /\$MOLDAU_BOOTSTRAP has an address/);
        continue;
      }
      const properties = collect();
      const [address, registry] = ["bootstrap.servers", "schema.registry.url"].map((name) =>
        properties.get(name),
      );
      const login = loginOf(properties);
      const used =
        login !== undefined && "username" in login ? [login.username, login.password] : [];
      const context = JSON.stringify([index, chosen]);
      if (index > 0) assert.equal(address, ["named", "flag", "flag", "file"][index - 1], context);
      if (address === "named" || address === "file")
        assert.deepEqual([...used, registry], [address, address, address], context);
      for (const owner of used) assert.ok(owner === "variable" || owner === address, context);
      assert.equal(properties.get(REGISTRY_LOGIN) ?? registry, registry, context);
    }
  }
});
