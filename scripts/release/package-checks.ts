/**
 * The checks of `npm run package`. They install the packed files into empty folders and try them there, on the oldest
 * supported Node and the pinned one. They try the client under Bun and Deno and as a bundle too, and the
 * replacement of kafkajs with each package manager.
 */
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { smallPackages } from "../build/small-packages/small-packages.ts";
import { applicationSteps } from "./applications.ts";
import { runCachedTestKit } from "./cached-test-kit.ts";
import { followFirstPages } from "./first-pages.ts";
import { runFrozenFunctions } from "./frozen-function.ts";
import { programPackages, runDocumentedPrograms } from "./documented-programs.ts";
import { binary, environmentOf, programStep, root, run, runNpm, type Step } from "../lib.ts";
import { runLiveViews } from "./live-views.ts";
import { fetchNode } from "./nodes.ts";
import {
  runOtherRuntimes,
  runtimePackages,
  runWithSecuredBroker,
  writePrograms,
} from "./other-runtimes.ts";
import { packageFolder, tarball, tarballOf } from "./pack.ts";
import { copyPackedFiles, packageManagerSteps } from "./package-managers.ts";
import { withPackagedBroker } from "./packaged-broker.ts";
import { inProject, installedPackages } from "./projects.ts";
import { checkImportTime, checkInstallation, SMALL_PACKAGES } from "./small-packages.ts";

const installation = join(packageFolder, "installation");
const programs = join(packageFolder, "programs");
/** Exact versions, so that results can be repeated. */
const nodeVersions = ["26.0.0", "26.15.1"];
const oldNodeVersion = "24.21.0";
const zod = programPackages.filter((name) => name.startsWith("zod@"));

/** Installs the package into an empty folder with this version of Node, and compiles a program there. */
async function install(folder: string, version: string): Promise<string> {
  const node = await fetchNode(version);
  fs.rmSync(folder, { recursive: true, force: true });
  fs.mkdirSync(folder, { recursive: true });
  fs.writeFileSync(join(folder, "package.json"), '{"private":true,"type":"module"}\n');
  const outcome = await runNpm(node, ["install", tarball], folder);
  if (outcome.code !== 0) throw new Error(outcome.output);
  const repeated = installedPackages(folder).filter((name, at, all) => all.indexOf(name) < at);
  if (repeated.length > 0) throw new Error(`installed more than once: ${repeated.join(", ")}`);
  return checkTypes(folder);
}

const program = `import { connect, json, topic, version } from "moldau";
import { errorName } from "moldau/protocol";
import { streams } from "moldau/streams";
const bootstrap: string = process.argv[2] ?? "";
const smoke = topic("smoke", { key: "string", value: json<{ word: string }>() });
const kafka = await connect(bootstrap, { clientId: "smoke" });
const producer = kafka.producer({ compression: "lz4", createTopics: true });
const { offset } = await producer.send(smoke, { key: "k", value: { word: "v" } });
for await (const record of kafka.consume(smoke, { until: "end" })) {
  console.log(version, errorName(0), offset, record.value.word);
}
const app = streams("smoke-count");
const counts = app.stream(smoke).count("counts");
const running = await app.start(kafka, { folder: "state" });
for await (const { key, value } of running.watch(counts)) {
  console.log(key, value);
  break;
}
await running.close();
await kafka.close();
`;

/** Starts a broker from the package, and uses it with the command line and the library. */
async function smoke(folder: string, version: string): Promise<string> {
  const node = await fetchNode(version);
  fs.rmSync(join(folder, "state"), { recursive: true, force: true });
  const bin = join(folder, "node_modules", ".bin", "moldau");
  const env = environmentOf(node);
  return withPackagedBroker(folder, env, async (bootstrap) => {
    const outputs: string[] = [];
    const cli = (words: readonly string[], input = "") =>
      run(bin, [...words, "-b", bootstrap], { cwd: folder, env, input });
    outputs.push((await cli(["topic", "create", "greetings", "-o", "ndjson"])).stdout);
    outputs.push((await cli(["produce", "greetings"], "hello\nworld\n")).stdout);
    outputs.push((await cli(["consume", "greetings", "-e", "-o", "raw"])).stdout);
    const byNpx = await runNpm(node, ["exec", "--", "moldau", "--version"], folder);
    outputs.push(byNpx.stdout);
    const library = await run(node, ["smoke.js", bootstrap], { cwd: folder, env });
    outputs.push(library.stdout, library.code === 0 ? "" : library.output);
    const said = outputs.join("");
    const wanted = /"result":"done"[^]*hello\nworld\n\d+\.\d+\.\d+\n\d+\.\d+\.\d+ NONE 0 v\nk 1\n$/;
    return wanted.test(said) ? "" : `unexpected output:\n${said}`;
  });
}

/** One project for the programs in the documents; every Node runs them there. */
async function installForPrograms(): Promise<string> {
  fs.rmSync(programs, { recursive: true, force: true });
  fs.mkdirSync(programs, { recursive: true });
  fs.writeFileSync(join(programs, "package.json"), '{"private":true}\n');
  const outcome = await runNpm(
    process.execPath,
    ["install", tarball, ...SMALL_PACKAGES, ...programPackages],
    programs,
  );
  return outcome.code === 0 ? "" : outcome.output;
}

async function documentedPrograms(version: string): Promise<string> {
  const env = environmentOf(await fetchNode(version));
  return withPackagedBroker(programs, env, (bootstrap) =>
    runDocumentedPrograms(programs, env, bootstrap),
  );
}

function otherRuntimes(): Promise<string> {
  return inProject([tarball, ...SMALL_PACKAGES, ...zod, ...runtimePackages], (folder) =>
    runOtherRuntimes(folder, environmentOf(process.execPath)),
  );
}

function smallPackagesOnEachNode(versions: readonly string[]): Promise<string> {
  return inProject([...SMALL_PACKAGES, ...zod], async (folder) => {
    const commands: Record<string, string[]> = {};
    for (const version of versions) {
      const node = await fetchNode(version);
      commands[`client-${version}`] = [node, join(folder, "app.mjs")];
      commands[`drop-in-${version}`] = [node, join(folder, "drop-in.cjs")];
    }
    writePrograms(folder, { client: "moldau-client", dropIn: "kafkajs" });
    return runWithSecuredBroker(programs, environmentOf(process.execPath), commands);
  });
}

/** Follows the README of the example, in a folder that has the packed files where a clone has them. */
async function nestjsExample(): Promise<string> {
  const clone = fs.mkdtempSync(join(tmpdir(), "moldau-nestjs-"));
  try {
    copyPackedFiles(tarball, clone);
    const source = join(root, "examples", "nestjs");
    const cwd = join(clone, "examples", "nestjs");
    fs.cpSync(source, cwd, {
      recursive: true,
      filter: (path) => path !== join(source, "node_modules"),
    });
    const readme = fs.readFileSync(join(root, "examples", "nestjs", "README.md"), "utf8");
    const commands = /```sh\n([^]*?)```/.exec(readme)?.[1] ?? "";
    const env = { ...environmentOf(process.execPath), npm_config_audit: "false" };
    const { code, output } = await run("sh", ["-ec", commands], { cwd, env });
    return code === 0 && /pass 2\b/.test(output) ? "" : `unexpected output:\n${output}`;
  } finally {
    fs.rmSync(clone, { recursive: true, force: true });
  }
}

/** On a Node that is too old, command and library must fail with one sentence that names the version they need. */
async function tooOld(folder: string): Promise<string> {
  const node = await fetchNode(oldNodeVersion);
  const bin = join(folder, "node_modules", "moldau", "dist", "cli", "bin.js");
  const outcome = await run(node, [bin, "start"], { cwd: folder });
  const wanted = /^moldau needs Node 26 or newer, but this is 24\..* npx .*@26 moldau start\n$/;
  if (outcome.code !== 1 || !wanted.test(outcome.output)) return outcome.output;
  for (const program of [
    'import("moldau")',
    'require("moldau/kafkajs")',
    'require("moldau/testing")',
    ...smallPackages.map(({ name }) => `require("../${name}")`),
  ]) {
    const { output } = await run(node, ["-e", program], { cwd: folder });
    if (!/^Error: moldau needs Node 26 or newer, but this is 24\./m.test(output)) return output;
  }
  return "";
}

/** Compiles a program against the types of the package; its JavaScript stays in the folder. */
async function checkTypes(folder: string): Promise<string> {
  fs.writeFileSync(join(folder, "smoke.ts"), program);
  const options = {
    compilerOptions: {
      target: "ES2023",
      module: "NodeNext",
      strict: true,
      exactOptionalPropertyTypes: true,
      types: ["node"],
      typeRoots: [join(root, "node_modules", "@types")],
    },
    files: ["smoke.ts"],
  };
  fs.writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(options));
  const outcome = await run(binary("tsc"), ["-p", "."], { cwd: folder });
  return outcome.code === 0 ? "" : outcome.output;
}

export function packageChecks(chosenNodeVersions: readonly string[]): Step[] {
  const versions = chosenNodeVersions.length === 0 ? nodeVersions : chosenNodeVersions;
  return [
    programStep("publint", binary("publint"), [tarball, "--strict"]),
    programStep("attw", binary("attw"), [tarball, "--no-color"]),
    ...smallPackages.flatMap((small) => [
      programStep(`publint of ${small.name}`, binary("publint"), [tarballOf(small), "--strict"]),
      programStep(`attw of ${small.name}`, binary("attw"), [tarballOf(small), "--no-color"]),
      { name: `size of ${small.name}`, run: () => checkInstallation(small) },
    ]),
    { name: "import time", run: checkImportTime },
    { name: "installation and types", run: () => install(installation, versions[0]!) },
    ...versions.map((version) => ({
      name: `node ${version}`,
      run: () => smoke(installation, version),
    })),
    { name: "first pages", run: () => followFirstPages(tarball) },
    { name: "programs", run: installForPrograms },
    ...versions.map((version) => ({
      name: `documents on node ${version}`,
      run: () => documentedPrograms(version),
    })),
    ...versions.map((version) => ({
      name: `cached test kit on node ${version}`,
      run: async () => runCachedTestKit(programs, await fetchNode(version)),
    })),
    { name: `node ${oldNodeVersion}`, run: () => tooOld(installation) },
    { name: "bun, deno and bundles", run: otherRuntimes },
    { name: "small packages on each node", run: () => smallPackagesOnEachNode(versions) },
    ...applicationSteps(tarball, programs),
    { name: "live views", run: () => inProject([tarball, ...SMALL_PACKAGES], runLiveViews) },
    { name: "frozen functions", run: () => runFrozenFunctions(programs) },
    ...packageManagerSteps(tarball),
    { name: "examples/nestjs", run: nestjsExample },
  ];
}
