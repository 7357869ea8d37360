import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { test } from "node:test";

for (const arch of ["x64", "arm64"]) {
  test(`the addon that locks files on ${arch} is at its usual path, and needs no function for large files that musl lacks`, () => {
    const path = createRequire(import.meta.url).resolve(
      `fs-native-extensions/prebuilds/linux-${arch}/fs-native-extensions.node`,
    );
    assert.equal(/\0f[a-z]+64\0/.exec(readFileSync(path, "latin1"))?.[0], undefined);
  });
}
