// Installs the pinned Node and the dependencies if they are missing. Plain JavaScript for any Node from 18 on.
import { spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  existsSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { once } from "./once.mjs";
import { adoptStaging, prepareStaging, TOOLS_FOR_RUNNING } from "./packages.mjs";

export const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
const runtimeDir = join(root, "scripts", "runtime");
export const setUpLock = join(root, ".cache", "setup.lock");

const PACKAGE_SETS = {
  running: "the packages that Moldau runs with",
  developing: "the packages for development and tests",
};

/** The name of the package on npm that has Node for this machine. */
function nodePackage() {
  const machine = `${process.platform === "win32" ? "win" : process.platform}-${process.arch}`;
  return machine === "darwin-arm64" ? `node-bin-${machine}` : `node-${machine}`;
}

/** The pinned Node; `undefined` if it is not installed, or does not start, as on Alpine and NixOS. */
export function pinnedNode() {
  const name = process.platform === "win32" ? "node.exe" : "node";
  const node = join(runtimeDir, "node_modules", nodePackage(), "bin", name);
  if (!existsSync(node)) return undefined;
  if (realpathSync(node) === process.execPath) return node;
  return spawnSync(node, ["--version"]).status === 0 ? node : undefined;
}

/** The Node that runs the sources: the pinned one, or else this one if it is new enough. */
export function chooseNode() {
  const pinned = pinnedNode();
  if (pinned !== undefined) return pinned;
  if (Number.parseInt(process.versions.node, 10) >= 26) return process.execPath;
  return fail(
    `this machine runs Node ${process.versions.node}, and there is no pinned Node that works on ` +
      `${process.platform}-${process.arch}; install Node 26 and run the command again.`,
  );
}

/** @returns {never} */
export function fail(message, code = 1) {
  console.error(`moldau: ${message}`);
  process.exit(code);
}

/** Changes when the dependencies must be installed again. */
function fingerprint() {
  const hash = createHash("sha256");
  for (const file of ["package-lock.json", "scripts/runtime/package-lock.json"]) {
    hash.update(readFileSync(join(root, file)));
  }
  return `${hash.digest("hex")} ${process.platform}-${process.arch}\n`;
}

/** Runs `npm ci` without blocking, so that the lock can be touched meanwhile. */
function npmInstall(cwd, node) {
  const args = ["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
  // Otherwise NODE_ENV=production or `npm pack --dry-run` would leave out packages without an error.
  args.push("--include=dev", "--include=optional", "--dry-run=false");
  // npm sets `npm_execpath` for its scripts; run that npm with the Node it expects.
  const npm = process.env.npm_execpath;
  const own = npm !== undefined && /npm-cli\.[cm]?js$/.test(npm) && existsSync(npm);
  const [file, before] = own ? [node, [npm]] : ["npm", []];
  return new Promise((resolve) => {
    const child = spawn(file, [...before, ...args], {
      cwd,
      stdio: ["ignore", 2, 2],
      shell: !own && process.platform === "win32",
    });
    child.on("error", (error) => fail(`cannot run npm (${error.message}); is it on the PATH?`));
    child.on("exit", (code) => {
      if (code !== 0) {
        fail(`"npm ci" failed in ${cwd}; see its message above, then run the command again.`);
      }
      resolve();
    });
  });
}

/** npm looks for programs here first, so that it runs scripts with the pinned Node, which starts faster. */
function linkPinnedNode() {
  const node = pinnedNode();
  if (node === undefined || process.platform === "win32") return;
  const folder = join(root, "node_modules", ".bin");
  const link = join(folder, "node");
  rmSync(link, { force: true });
  symlinkSync(relative(folder, node), link);
}

/** Installs the pinned Node alone. */
export const installRuntime = () => npmInstall(runtimeDir, process.execPath);

/**
 * Installs the packages for a purpose, unless they are there. While the lock files stay the same, no file that is
 * installed is touched, because a broker may be running from this clone.
 * @param {"running" | "developing"} purpose
 */
export async function setUp(purpose) {
  const stamp = join(root, "node_modules", ".moldau-setup");
  const readStamp = () => (existsSync(stamp) ? readFileSync(stamp, "utf8") : "");
  const locked = fingerprint();
  const stamps = { developing: locked, running: `${locked}only ${TOOLS_FOR_RUNNING.join(" ")}\n` };
  await once(
    setUpLock,
    () => [stamps.developing, stamps[purpose]].includes(readStamp()),
    async () => {
      // A clone that has the development tools keeps them.
      const wanted = existsSync(join(root, "node_modules", "typescript")) ? "developing" : purpose;
      const isAddition = readStamp().startsWith(locked);
      const parts = [...(isAddition ? [] : ["the pinned Node"]), PACKAGE_SETS[wanted]];
      console.error(`moldau: setting up (once): ${parts.join(" and ")}`);
      // Node first, because npm then runs on it.
      if (!isAddition) await installRuntime();
      const node = pinnedNode() ?? process.execPath;
      const staging = prepareStaging(root, wanted);
      await npmInstall(staging, node);
      if (!isAddition) rmSync(stamp, { force: true });
      adoptStaging(root, isAddition);
      if (!isAddition) linkPinnedNode();
      writeFileSync(stamp, stamps[wanted]);
    },
  );
}
