// `npm ci` empties node_modules and cannot install a part of the development dependencies. So the set-up runs it in a
// staging folder with a package.json of its own, and moves the packages from there. Plain JavaScript for Node 18.
import * as fs from "node:fs";
import { join } from "node:path";

/** These small libraries are bundled, because as separate packages they would slow the start by a tenth. */
export const BUNDLED_LIBRARIES = [
  "@exodus/bytes",
  "fastest-levenshtein",
  "immutable",
  "properties-file",
  "tinyqueue",
];

/** The development dependencies that `npm start` and `npm run moldau` need in a clone. */
export const TOOLS_FOR_RUNNING = [
  ...BUNDLED_LIBRARIES,
  // The bundlers of the command line and of the console's page.
  "rolldown",
  "vite",
  // The libraries of the console's page.
  "@dagrejs/dagre",
  "@preact/signals",
  "@tanstack/virtual-core",
  "diff",
  "eventsource-parser",
  "marked",
  "preact",
  "uplot",
  // The command line logs in to Amazon MSK with this optional package.
  "aws-msk-iam-sasl-signer-js",
];

/** The folder is inside node_modules, because files can be renamed only within one file system. */
const STAGING = ".moldau-staging";

/**
 * Makes the staging folder, in which `npm ci` installs the locked versions of the packages for a purpose.
 * @param {string} clone
 * @param {"running" | "developing"} purpose
 */
export function prepareStaging(clone, purpose) {
  const staging = join(clone, "node_modules", STAGING);
  fs.rmSync(staging, { recursive: true, force: true });
  fs.mkdirSync(staging, { recursive: true });
  for (const name of ["package.json", "package-lock.json", ".npmrc"]) {
    if (fs.existsSync(join(clone, name))) fs.copyFileSync(join(clone, name), join(staging, name));
  }
  if (purpose === "running") {
    const file = join(staging, "package.json");
    const manifest = JSON.parse(fs.readFileSync(file, "utf8"));
    const tools = Object.entries(manifest.devDependencies);
    manifest.devDependencies = Object.fromEntries(
      tools.filter(([name]) => TOOLS_FOR_RUNNING.includes(name)),
    );
    delete manifest.peerDependencies;
    fs.writeFileSync(file, JSON.stringify(manifest));
  }
  return staging;
}

/**
 * Moves the staged packages into node_modules.
 * @param {string} clone
 * @param {boolean} isAddition whether the installed packages stay, because they have the locked versions
 */
export function adoptStaging(clone, isAddition) {
  const installed = join(clone, "node_modules");
  const staged = join(installed, STAGING, "node_modules");
  const outdated = isAddition ? [] : fs.readdirSync(installed).filter((name) => name !== STAGING);
  for (const name of outdated) fs.rmSync(join(installed, name), { recursive: true, force: true });
  // npm rebuilds this list of the installed packages when it is missing.
  fs.rmSync(join(staged, ".package-lock.json"), { force: true });
  moveMissing(staged, installed);
  fs.rmSync(join(installed, STAGING), { recursive: true, force: true });
}

function moveMissing(from, to) {
  const present = new Set(fs.readdirSync(to));
  for (const name of fs.readdirSync(from)) {
    if (!present.has(name)) fs.renameSync(join(from, name), join(to, name));
    else if (name.startsWith("@") || name === ".bin") moveMissing(join(from, name), join(to, name));
  }
}
