/** Commands that work together with other programs: a shell that completes, and an editor. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { environment, jsonLines, moldauHere, scratchFolder } from "../../cli/moldau.fixture.ts";
import { differencesIn } from "../../cli/session.fixture.ts";
import { bin, root } from "./process.fixture.ts";

const scratch = scratchFolder();
after(() => scratch.remove());

test("the script for bash works in bash", async () => {
  const script = join(scratch.path, "completion.bash");
  fs.writeFileSync(script, (await moldauHere(["completion", "bash"])).stdout);
  const program = `#!/bin/sh\nexec ${process.execPath} ${bin} "$@"\n`;
  fs.writeFileSync(join(scratch.path, "moldau"), program, { mode: 0o755 });
  const complete = (...words: string[]): string[] => {
    const quoted = words.map((word) => `'${word}'`).join(" ");
    const body = `source ${script}
COMP_WORDS=(${quoted}); COMP_CWORD=${words.length - 1}; _moldau; printf '%s\\n' "\${COMPREPLY[@]}"`;
    const { stdout, error } = spawnSync("bash", ["--norc", "-c", body], {
      env: environment({ PATH: `${scratch.path}:${process.env["PATH"]}` }),
      encoding: "utf8",
    });
    assert.ifError(error);
    return stdout.split("\n").slice(0, -1);
  };
  assert.deepEqual(complete("moldau", "top"), ["topic"]);
  assert.deepEqual(complete("moldau", "topic", "de"), ["describe", "delete"]);
  const [file] = complete("moldau", "start", join(root, "package.js"));
  assert.equal(file, join(root, "package.json"));
});

test("a profile is changed with an editor, unless the editor fails or leaves it invalid", async () => {
  const folder = join(scratch.path, "moldau-config", "moldau");
  const run = (args: readonly string[], env = {}) =>
    moldauHere(args, { env: { XDG_CONFIG_HOME: join(folder, ".."), VISUAL: "", ...env } });
  const change = async (args: readonly string[], env = {}) =>
    jsonLines((await run([...args, "-o", "ndjson"], env)).stdout)[0];
  await run(["profile", "create", "two", "-b", "x:1", "--use"]);
  const edit = ["profile", "edit"];
  const EDITOR = "sed -i s/x:1/y:2/";
  const edited = await change(edit, { EDITOR });
  assert.deepEqual(differencesIn(edited), ["bootstrap.servers x:1>y:2"]);
  assert.equal((await change(edit, { EDITOR }))?.["result"], "unchanged");
  assert.match(
    (await run(edit, { EDITOR: "sed -i s/y:2/y:nine/" })).stderr,
    /is not a broker address/,
  );
  assert.match(
    (await run(edit, { EDITOR: "false" })).stderr,
    /MLD2004 the editor failed with exit code 1/,
  );
  assert.match((await run(edit, { EDITOR: "", VISUAL: "" })).stderr, /\$EDITOR is not set/);
  assert.deepEqual(fs.readdirSync(join(folder, "profiles")), ["two.properties"]);
});
