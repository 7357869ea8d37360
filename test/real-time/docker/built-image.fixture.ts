/** Builds docker/Dockerfile with buildah. Its two base images are made here, so that no image registry is needed. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { type Outcome, root, run } from "../../../scripts/lib.ts";
import { need, which } from "../../interop/cache.ts";

export const IMAGE = "localhost/moldau:latest";
/** The defaults of buildah and podman are above the limits of many machines. */
export const ULIMITS = ["nofile=20000:20000", "nproc=4096:4096"];

/** Where conda-forge puts the programs that podman and buildah start. */
export const helperFolder = join(dirname(dirname(which("podman") ?? "")), "lib", "podman");

const cache = join(root, ".cache", "containers");
/** The images and their layers, which later builds use again. */
export const imageStore = join(cache, "images");

export const DEBIAN = "docker.io/library/debian:bookworm-slim";
export const NODE = "docker.io/library/node:26-bookworm-slim";

/** The standard output of a program that must succeed. */
export function checked(command: readonly string[], { code, output, stdout }: Outcome): string {
  if (code !== 0) throw new Error(`${command.join(" ")} ended with ${code}:\n${output}`);
  return stdout.trim();
}

async function outputOf(command: readonly [string, ...string[]]): Promise<string> {
  return checked(command, await run(command[0], command.slice(1)));
}

/** buildah and podman need a policy in the home folder. This one accepts only images that were built here. */
export function writePolicy(home: string): void {
  const folder = join(home, ".config", "containers");
  const policy = {
    default: [{ type: "reject" }],
    transports: { "containers-storage": { "": [{ type: "insecureAcceptAnything" }] } },
  };
  fs.mkdirSync(folder, { recursive: true });
  fs.writeFileSync(join(folder, "policy.json"), JSON.stringify(policy));
}

/** One buildah runs at a time, and its mounts end with its own mount namespace. */
export function buildah(...args: string[]): Promise<string> {
  const store = ["--root", imageStore, "--runroot", join(cache, "run"), "--storage-driver=overlay"];
  const helpers = `CONTAINERS_HELPER_BINARY_DIR=${helperFolder}`;
  return outputOf([
    "flock",
    join(cache, "lock"),
    "unshare",
    "--mount",
    "env",
    helpers,
    `HOME=${cache}`,
    "buildah",
    ...store,
    ...args,
  ]);
}

async function makeDebian(): Promise<void> {
  const archive = join(cache, "bookworm.tar");
  await outputOf(["mmdebstrap", "--variant=apt", "--include=passwd", "bookworm", archive]);
  const container = await buildah("from", "scratch");
  await buildah("add", container, archive, "/");
  await buildah("commit", "--rm", container, DEBIAN);
  fs.rmSync(archive);
}

/** Debian with the Node that runs this test, and with this machine's npm and its registry. */
async function makeNode(name: string): Promise<void> {
  const container = await buildah("from", "--pull=never", DEBIAN);
  await buildah("copy", container, process.execPath, "/usr/local/bin/node");
  // Node's own image has this library, and Debian's does not.
  const [atomic] = /\/\S+libatomic\.so\.1/.exec(await outputOf(["ldd", process.execPath]))!;
  await buildah("copy", container, fs.realpathSync(atomic), "/usr/lib/libatomic.so.1");
  await buildah("copy", container, dirname(dirname(fs.realpathSync(need("npm")))), "/opt/npm");
  const npm = join(cache, "npm");
  fs.writeFileSync(npm, '#!/bin/sh\nexec node /opt/npm/bin/npm-cli.js "$@"\n', { mode: 0o755 });
  await buildah("copy", container, npm, "/usr/local/bin/npm");
  const registry = await outputOf(["npm", "config", "get", "registry"]);
  await buildah("config", "--env", `npm_config_registry=${registry}`, container);
  if (process.env.NODE_EXTRA_CA_CERTS !== undefined) {
    await buildah("copy", container, process.env.NODE_EXTRA_CA_CERTS, "/opt/authorities.pem");
    await buildah("config", "--env", "NODE_EXTRA_CA_CERTS=/opt/authorities.pem", container);
  }
  await buildah("commit", "--rm", container, name);
}

/** Builds the Dockerfile of the project in `folder`. {@link buildImage} makes its base images. */
export function build(folder: string, ...options: string[]): Promise<string> {
  return buildah(
    "build",
    "--layers",
    "--pull=never",
    "--isolation=chroot",
    ...ULIMITS.map((limit) => `--ulimit=${limit}`),
    `--file=${join(folder, "docker", "Dockerfile")}`,
    ...options,
    folder,
  );
}

async function makeImages(): Promise<void> {
  writePolicy(cache);
  const images = await buildah("images", "--format", "{{.Name}}:{{.Tag}}");
  if (!images.includes(DEBIAN)) await makeDebian();
  const node = `localhost/node:${process.versions.node}`;
  if (!images.includes(node)) await makeNode(node);
  await buildah("tag", node, NODE);
  // With a name, the first stage stays in the cache when the layers of earlier builds are removed.
  await build(root, "--target=build", "--tag=localhost/moldau-build");
  // Testcontainers for Node and Python read the tag as a version of Confluent Platform.
  await build(root, `--tag=${IMAGE}`, "--tag=docker.io/library/moldau:8.0.0");
  // --force also removes the container that a failed build has left.
  await buildah("rmi", "--prune", "--force");
}

/** Leaves {@link IMAGE} in {@link imageStore}. Tests that run side by side take turns, because they share the cache. */
export async function buildImage(): Promise<void> {
  assert.equal(process.getuid?.(), 0, "the tests with containers need Linux, and the user root");
  fs.mkdirSync(cache, { recursive: true });
  const lock = fs.openSync(join(cache, "images.lock"), "w");
  try {
    // The lock belongs to the open file, so it lasts until this process closes the file.
    const [code] = await once(spawn("flock", ["0"], { stdio: [lock] }), "exit");
    assert.equal(code, 0, "flock must lock the cache of images");
    await makeImages();
  } finally {
    fs.closeSync(lock);
  }
}
