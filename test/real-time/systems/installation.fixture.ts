import assert from "node:assert/strict";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { root, run, type RunOptions } from "../../../scripts/lib.ts";
import { bin } from "../cli/process.fixture.ts";

/** Runs a program that must succeed, and returns what it has printed. */
export async function outputOf(
  file: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<string> {
  const { code, output } = await run(file, args, options);
  assert.equal(code, 0, `${file} ${args.join(" ")}\n${output}`);
  return output;
}

const NPM_FLAGS = ["--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline"];

/** Installs one package of npm, also if it is for another system. Returns the folder `node_modules`. */
export async function fetchPackage(nameAndVersion: string): Promise<string> {
  const folder = join(root, ".cache", "systems", nameAndVersion);
  await outputOf("npm", ["install", "--force", "--prefix", folder, ...NPM_FLAGS, nameAndVersion]);
  return join(folder, "node_modules");
}

/** Lays out the command line in `folder` as the package has it, with the addons of a system. Returns the program. */
export async function installMoldau(
  folder: string,
  system: { readonly os: string; readonly cpu: string; readonly libc?: string },
): Promise<string> {
  assert.ok(bin.endsWith(".js"), "this test needs the bundle that npm test makes");
  for (const path of ["package.json", "package-lock.json", "dist/console-page"]) {
    fs.cpSync(join(root, path), join(folder, path), { recursive: true });
  }
  fs.cpSync(dirname(bin), join(folder, "dist", "cli"), { recursive: true });
  const args = ["ci", "--omit=dev", `--os=${system.os}`, `--cpu=${system.cpu}`, ...NPM_FLAGS];
  if (system.libc !== undefined) args.push(`--libc=${system.libc}`);
  await outputOf("npm", args, { cwd: folder });
  return join(folder, "dist", "cli", "bin.js");
}
