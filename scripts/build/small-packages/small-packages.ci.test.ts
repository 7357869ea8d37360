import assert from "node:assert/strict";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { run } from "../../lib.ts";
import { LATER_PARTS } from "./parts.ts";
import { dropInPackage, smallPackages, writeSmallPackage } from "./small-packages.ts";

const OF_THE_BROKER = /^src\/(?:server|testing)\/|\/node\/disk\.ts$/;

/** Prints the files that the import has loaded. Then it loads each part alone. */
const PROGRAM = `require("./");
console.log(Object.keys(require.cache).join());
const known = {};
const load = (name) => (name in known || require("./lib/" + name)(known[name] = {}, load), known[name]);
const parts = process.argv.slice(1);
for (const part of parts) {
  require("./lib/" + part)({}, (name) => parts.includes(name) ? assert.fail(part + " loads " + name) : load(name));
}`;

for (const small of smallPackages) {
  test(`${small.name} has no code of the broker, needs no other package, and loads its parts later`, async (t) => {
    const cwd = fs.mkdtempSync(join(tmpdir(), "moldau-small-"));
    t.after(() => fs.rmSync(cwd, { recursive: true }));
    const sources = await writeSmallPackage(small, cwd);
    assert.deepEqual(
      sources.filter((path) => OF_THE_BROKER.test(path)),
      [],
    );
    assert.match(
      fs.readFileSync(join(cwd, "THIRD-PARTY-NOTICES"), "utf8"),
      /== re2js .*\n\n[^=]*Copyright/,
    );
    const parts = Object.keys(LATER_PARTS)
      .filter((part) => small !== dropInPackage || part !== "selection")
      .map((part) => `${part}.js`);
    const { code, output } = await run(process.execPath, ["-e", PROGRAM, ...parts], { cwd });
    assert.equal(code, 0, output);
    assert.deepEqual(
      [...parts, ...small.subpaths].filter((part) => output.includes(part)),
      [],
    );
    for (const subpath of small.subpaths) {
      const program = `import * as all from "${small.name}/${subpath}"; console.log(Object.keys(all.default).sort().join());`;
      const loaded = await run(process.execPath, ["--input-type=module", "-e", program], { cwd });
      const source = (await import(`../../../src/libraries/${subpath}/index.ts`)) as object;
      assert.equal(loaded.output, `${Object.keys(source).join()}\n`);
    }
  });
}
