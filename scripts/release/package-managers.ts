/**
 * Follows the manual with each package manager: a project with kafkajs 2.2.4 replaces it in each documented way, and
 * goes back each time.
 */
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { dropInPackage, smallPackages } from "../build/small-packages/small-packages.ts";
import { markedBlock } from "../docs/marked-blocks.ts";
import { binary, environmentOf, root, run, runNpm, type Step } from "../lib.ts";
import { startRegistry } from "./local-registry.ts";
import { succeeded } from "./projects.ts";
import { tarballOf } from "./pack.ts";

const tools = join(root, ".cache", "package", "package-managers");
const PROBE = join(import.meta.dirname, "fixtures", "package-managers", "probe.mjs");
const pnpmPackage = `@pnpm/exe.${process.platform}-${process.arch}`;
/** The packages of their makers. */
const TOOL_PACKAGES = [`${pnpmPackage}@12.31.0`, "yarn@1.22.22", "@yarnpkg/cli-dist@4.19.0"];
const tool = (path: string): string => join(tools, "node_modules", path);

interface PackageManager {
  readonly name: string;
  readonly program: string;
  /** The last word in the mark of its override in the manual. */
  readonly override: "npm" | "pnpm" | "yarn";
  readonly lockFile: string;
  /** The arguments that install exactly what the lock file says. */
  readonly fromLockFile: readonly string[];
  /** Whether programs must start through it, because it makes no `node_modules`. */
  readonly hasOwnLoader?: true;
  readonly env?: NodeJS.ProcessEnv;
}

const managers: readonly PackageManager[] = [
  {
    name: "npm",
    program: "npm",
    override: "npm",
    lockFile: "package-lock.json",
    fromLockFile: ["ci"],
  },
  {
    name: "pnpm",
    program: tool(`${pnpmPackage}/pnpm`),
    override: "pnpm",
    lockFile: "pnpm-lock.yaml",
    fromLockFile: ["install", "--frozen-lockfile"],
  },
  {
    name: "yarn 1",
    program: tool("yarn/bin/yarn.js"),
    override: "yarn",
    lockFile: "yarn.lock",
    fromLockFile: ["install", "--frozen-lockfile"],
  },
  {
    name: "yarn 4",
    program: tool("@yarnpkg/cli-dist/bin/yarn.js"),
    override: "yarn",
    lockFile: "yarn.lock",
    fromLockFile: ["install", "--immutable"],
    hasOwnLoader: true,
  },
  {
    name: "yarn 4 and node_modules",
    program: tool("@yarnpkg/cli-dist/bin/yarn.js"),
    override: "yarn",
    lockFile: "yarn.lock",
    fromLockFile: ["install", "--immutable"],
    env: { YARN_NODE_LINKER: "node-modules" },
  },
];

const LIBRARIES = {
  "with-peer-range": { peerDependencies: { kafkajs: ">=2.2.0 <3" } },
  "with-exact-version": { dependencies: { kafkajs: "2.2.4" } },
};

const manifestBefore = {
  name: "shop",
  private: true,
  dependencies: {
    "@opentelemetry/api": "1.10.0",
    "@opentelemetry/instrumentation-kafkajs": "0.33.0",
    kafkajs: "^2.2.4",
    ...Object.fromEntries(
      Object.keys(LIBRARIES).map((name) => [name, `file:./libraries/${name}-1.0.0.tgz`]),
    ),
  },
};

const TYPED_PROGRAM = `import kafkajs, { Kafka, type Admin, type Producer } from "kafkajs";
import type { Consumer } from "kafkajs/types";
const kafka: Kafka = new kafkajs.Kafka({ brokers: [], logLevel: kafkajs.logLevel.WARN });
export const all: [Producer, Consumer, Admin] = [kafka.producer(), kafka.consumer({ groupId: "g" }), kafka.admin()];
// @ts-expect-error
kafka.consumer({});
`;

/** Installs the package managers, and packs two libraries that depend on kafkajs. */
async function prepare(): Promise<string> {
  fs.mkdirSync(join(tools, "libraries"), { recursive: true });
  fs.writeFileSync(join(tools, "package.json"), '{"private":true}\n');
  const install = ["install", "--ignore-scripts", "--no-bin-links", ...TOOL_PACKAGES];
  succeeded(await runNpm(process.execPath, install, tools));
  for (const [name, fields] of Object.entries(LIBRARIES)) {
    const folder = join(tools, name);
    fs.mkdirSync(folder, { recursive: true });
    const manifest = { name, version: "1.0.0", ...fields };
    fs.writeFileSync(join(folder, "package.json"), JSON.stringify(manifest));
    fs.writeFileSync(join(folder, "index.js"), 'module.exports = require("kafkajs");\n');
    succeeded(await runNpm(process.execPath, ["pack", "--pack-destination=../libraries"], folder));
  }
  return "";
}

function environmentFor(registry: string, scratch: string): NodeJS.ProcessEnv {
  return {
    ...environmentOf(process.execPath),
    // On a build server, pnpm and Yarn would refuse to change the lock file.
    CI: "false",
    YARN_ENABLE_IMMUTABLE_INSTALLS: "false",
    NPM_CONFIG_REGISTRY: undefined,
    npm_config_registry: registry,
    npm_config_audit: "false",
    npm_config_update_notifier: "false",
    pnpm_config_registry: registry,
    pnpm_config_update_notifier: "false",
    YARN_NPM_REGISTRY_SERVER: registry,
    YARN_UNSAFE_HTTP_WHITELIST: "127.0.0.1",
    YARN_ENABLE_TELEMETRY: "false",
    // Yarn 1 would take the packed files of an earlier run from its cache.
    YARN_CACHE_FOLDER: join(scratch, "yarn-cache"),
    YARN_GLOBAL_FOLDER: join(scratch, "yarn"),
  };
}

/** Puts the packed files into the folder `clone`, where `npm run package` leaves them. */
export function copyPackedFiles(tarball: string, clone: string): void {
  for (const file of [tarball, ...smallPackages.map(tarballOf)]) {
    fs.cpSync(file, join(clone, ".cache", "package", basename(file)));
  }
}

/** A way to replace kafkajs. It is the first word of its marks in the manual. */
type Way = "vendored" | "alias";

function editAsInManual(project: string, { override }: PackageManager, way: Way): void {
  // The manual shows the overrides once, and says which path the alias replaces.
  const block = (name: string): string => {
    const vendored = markedBlock(`vendored ${name}`);
    return way === "alias" ? vendored.replace(/file:.*tgz/, markedBlock("alias").trim()) : vendored;
  };
  const fields = (name: string) => JSON.parse(`{${block(name)}}`) as Record<string, object>;
  const dependencies = {
    ...manifestBefore.dependencies,
    ...fields("dependencies")["dependencies"],
  };
  const manifest = {
    ...manifestBefore,
    dependencies,
    ...(override !== "pnpm" && fields(override)),
  };
  fs.writeFileSync(join(project, "package.json"), JSON.stringify(manifest));
  if (override === "pnpm") fs.writeFileSync(join(project, "pnpm-workspace.yaml"), block(override));
}

function undoEdits(project: string): void {
  fs.writeFileSync(join(project, "package.json"), JSON.stringify(manifestBefore));
  fs.rmSync(join(project, "pnpm-workspace.yaml"), { force: true });
}

async function checkTypes(project: string): Promise<void> {
  const files = ["typed.cts", "typed.mts"];
  fs.writeFileSync(join(project, "typed.cts"), TYPED_PROGRAM);
  // An ES module cannot import a folder.
  fs.writeFileSync(join(project, "typed.mts"), TYPED_PROGRAM.replace("/types", "/types/index.js"));
  const types = ["--types", "node", "--typeRoots", join(root, "node_modules", "@types")];
  const args = ["--noEmit", "--strict", "--module", "nodenext", ...types, ...files];
  succeeded(await run(binary("tsc"), args, { cwd: project }));
}

async function publishSmallPackages(
  registry: string,
  options: { cwd: string; env: NodeJS.ProcessEnv },
): Promise<void> {
  const target = [`--registry=${registry}`, `--${registry.replace("http:", "")}:_authToken=unused`];
  for (const small of smallPackages) {
    succeeded(await run("npm", ["publish", tarballOf(small), ...target], options));
  }
}

async function rollForwardAndBack(manager: PackageManager, tarball: string): Promise<string> {
  const scratch = fs.mkdtempSync(join(tmpdir(), "moldau-drop-in-"));
  const project = join(scratch, "my-app");
  const requests: string[] = [];
  const registry = await startRegistry(requests);
  const options = {
    cwd: project,
    env: { ...environmentFor(registry.url, scratch), ...manager.env },
  };
  const install = async (args: readonly string[], expected: string): Promise<void> => {
    succeeded(await run(manager.program, args, options));
    const probe = manager.hasOwnLoader
      ? run(manager.program, ["node", "probe.mjs"], options)
      : run(process.execPath, ["probe.mjs"], options);
    const found = succeeded(await probe);
    if (found !== expected) throw new Error(`kafkajs must be ${expected}, but is ${found}`);
  };
  try {
    fs.cpSync(join(tools, "libraries"), join(project, "libraries"), { recursive: true });
    fs.copyFileSync(PROBE, join(project, "probe.mjs"));
    fs.writeFileSync(join(project, ".yarnrc"), `registry "${registry.url}"\n`);
    undoEdits(project);
    await install(["install"], "kafkajs 2.2.4");
    const lockBefore = fs.readFileSync(join(project, manager.lockFile));

    const { version } = dropInPackage;
    const replace = async (way: Way): Promise<void> => {
      editAsInManual(project, manager, way);
      await install(["install"], `moldau-kafkajs ${version}`);
      if (!manager.hasOwnLoader) await checkTypes(project);
      fs.rmSync(join(project, "node_modules"), { recursive: true, force: true });
      await install(manager.fromLockFile, `moldau-kafkajs ${version}`);

      undoEdits(project);
      fs.writeFileSync(join(project, manager.lockFile), lockBefore);
      await install(["install"], "kafkajs 2.2.4");
    };

    const clone = join(scratch, "clone");
    copyPackedFiles(tarball, clone);
    succeeded(await run("sh", ["-ec", markedBlock("vendored files")], { ...options, cwd: clone }));
    await replace("vendored");
    if (!requests.includes("/kafkajs"))
      return "the package manager did not use the test's registry";
    const ours = requests.filter((url) => url.includes("moldau"));
    await publishSmallPackages(registry.url, options);
    await replace("alias");
    return ours.map((url) => `the registry was asked for ${url}\n`).join("");
  } finally {
    registry.close();
    fs.rmSync(scratch, { recursive: true, force: true });
  }
}

/** The steps of `npm run package` for the replacement of kafkajs. `tarball` is the packed Moldau. */
export function packageManagerSteps(tarball: string): Step[] {
  return [
    { name: "drop-in: package managers", run: prepare },
    ...managers.map((manager) => ({
      name: `drop-in with ${manager.name}`,
      run: () => rollForwardAndBack(manager, tarball),
    })),
  ];
}
