import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { root } from "../../../scripts/lib.ts";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { moldau, outcomeOf, readyIn } from "../cli/process.fixture.ts";
import { installMoldau, outputOf } from "./installation.fixture.ts";

const UNIT = "deploy/systemd/moldau.service";

function option(name: string): string {
  const unit = fs.readFileSync(join(root, UNIT), "utf8");
  return new RegExp(`^${name}=(.*)$`, "m").exec(unit)?.[1] ?? assert.fail(`${name} is missing`);
}

test("systemd accepts every line of the unit, and rates its exposure at 2.5 of 10 or less", async () => {
  assert.equal(await outputOf("systemd-analyze", ["verify", join(root, UNIT)]), "");
  await outputOf("systemd-analyze", [
    "security",
    "--offline=true",
    "--threshold=25",
    join(root, UNIT),
  ]);
});

/**
 * Runs the recipe, and then does what systemd would do. The script has mounts of its own and an empty /etc, so it
 * changes nothing outside its working directory.
 */
function serviceScript(): string {
  const [user, group] = [option("User"), option("Group")];
  const writable = `/var/lib/${option("StateDirectory")} /var/cache/${option("CacheDirectory")} /run/${option("RuntimeDirectory")}`;
  return `
    mkdir -p etc var run
    echo root:x:0:0::/:/bin/sh > etc/passwd
    echo root:x:0: > etc/group
    for folder in etc var run usr/local; do mount -n --bind $folder /$folder; done
    ${markedBlock("systemd-install")}
    test -L /etc/systemd/system/multi-user.target.wants/moldau.service
    install -d -o ${user} -g ${group} ${writable}
    mount -n -o remount,bind,ro /
    cd ${option("WorkingDirectory")}
    umask ${option("UMask")}
    export ${option("Environment")}
    exec setpriv --reuid ${user} --regid ${group} --clear-groups --no-new-privs --bounding-set -all ${option("ExecStart")}`;
}

test("after the recipe, the unit's command serves clients as its user, and SIGTERM stops it cleanly", async (t) => {
  assert.equal(process.getuid?.(), 0, "this test needs root, for a mount namespace");
  const scratch = scratchFolder();
  const at = (path: string): string => join(scratch.path, path);
  const program = await installMoldau(at("usr/local/moldau"), { os: "linux", cpu: process.arch });
  fs.chmodSync(program, 0o755);
  fs.cpSync(process.execPath, at("usr/local/bin/node"));
  fs.symlinkSync("../moldau/dist/cli/bin.js", at("usr/local/bin/moldau"));
  fs.cpSync(join(root, dirname(UNIT)), at(dirname(UNIT)), { recursive: true });
  fs.writeFileSync(at("server.properties"), markedBlock("systemd-settings").replace(":9092", ":0"));

  const service = spawn("unshare", ["--mount", "sh", "-ec", serviceScript()], {
    cwd: scratch.path,
    env: { PATH: "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" },
  });
  const ended = outcomeOf(service);
  t.after(async () => {
    service.kill("SIGKILL");
    await ended;
    scratch.remove();
  });
  const env = { MOLDAU_BOOTSTRAP: (await readyIn(at("run/moldau/ready.json"), ended)).bootstrap };
  await moldau(["produce", "greetings", "--create"], { env, input: "hello\n" });
  const consumed = await moldau(["consume", "greetings", "-e", "-o", "raw"], { env });
  assert.equal(consumed.stdout, "hello\n");
  service.kill("SIGTERM");
  assert.equal((await ended).code, 0);
  assert.notEqual(fs.statSync(at("var/lib/moldau/data/.kafka_cleanshutdown")).uid, 0);
});
