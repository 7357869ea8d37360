/** Builds applications with the packed files as their authors would, and runs the results without `node_modules`. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { nodeClock } from "../../src/common/platform/node/clock.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { watchLive, type LiveViews, type LiveWatch } from "../../src/libraries/live/browser.ts";
import { reservePort } from "../../test/real-time/ports.fixture.ts";
import { clientPackage } from "../build/small-packages/small-packages.ts";
import { binary, environmentOf, root, run, type Outcome, type Step } from "../lib.ts";
import { runWithSecuredBroker, writePrograms, type Commands } from "./other-runtimes.ts";
import { withPackagedBroker } from "./packaged-broker.ts";
import { inProject, succeeded } from "./projects.ts";
import { tarballOf } from "./pack.ts";
import { SMALL_PACKAGES } from "./small-packages.ts";

const FIXTURES = join(import.meta.dirname, "fixtures", "applications");
const BUNDLERS = ["webpack@5.114.6", "esbuild@0.28.2", "vite@8.4.6", "zod@4.7.4"];
const NEXT = ["next@16.5.3", "react@19.3.1", "react-dom@19.3.1"];
const PGLITE = "@electric-sql/pglite@0.6.4";
const env = { ...environmentOf(process.execPath), NEXT_TELEMETRY_DISABLED: "1" };

function bundlers(
  packages: readonly string[],
  [client, dropIn]: readonly [string, string],
  brokerProject: string,
): Promise<string> {
  return inProject([...packages, ...BUNDLERS], async (cwd) => {
    writePrograms(cwd, { client, dropIn });
    fs.copyFileSync(join(FIXTURES, "bundle.mjs"), join(cwd, "bundle.mjs"));
    const bundles = succeeded(await run(process.execPath, ["bundle.mjs"], { cwd, env })).split(
      "\n",
    );
    fs.rmSync(join(cwd, "node_modules"), { recursive: true });
    const commands: Commands = Object.fromEntries(
      bundles.map((file) => [file.replaceAll(/\W/g, "-"), [process.execPath, join(cwd, file)]]),
    );
    return await runWithSecuredBroker(brokerProject, env, commands);
  });
}

/** Starts the built application, and checks that SIGTERM ends it while a page watches a view. */
async function callNextServer(
  cwd: string,
  bootstrap: string,
  args: readonly string[],
): Promise<void> {
  const port = await reservePort();
  const server = spawn(process.execPath, args, {
    cwd,
    env: { ...env, HOSTNAME: "127.0.0.1", PORT: `${port}`, KAFKA_BOOTSTRAP: bootstrap },
    stdio: ["ignore", "pipe", "inherit"],
  });
  const exited = once(server, "exit");
  let views: LiveViews = {};
  let watch: LiveWatch | undefined;
  try {
    for await (const line of createInterface(server.stdout)) if (line.includes("Ready")) break;
    const response = await fetch(`http://127.0.0.1:${port}/send`, { method: "POST" });
    assert.deepEqual(((await response.json()) as string[]).slice(-2), ["client", "drop-in"]);
    // The server component creates the view, with another copy of the package than the route has.
    assert.match(await (await fetch(`http://127.0.0.1:${port}/`)).text(), /1 row/);
    watch = watchLive(`http://127.0.0.1:${port}/live`, (all) => (views = all));
    await eventually(
      nodeClock,
      "the page has a row",
      () => views["scores"]?.rows.get("ada") === "7",
    );
    server.kill("SIGTERM");
    await eventually(nodeClock, "Next.js exits", () => server.exitCode !== null);
  } finally {
    watch?.stop();
    server.kill("SIGKILL");
    await exited;
  }
}

function nextApplication(brokerProject: string): Promise<string> {
  return inProject([...SMALL_PACKAGES, ...NEXT], async (cwd) => {
    fs.cpSync(join(FIXTURES, "next"), cwd, { recursive: true });
    const built = await run("node_modules/.bin/next", ["build"], { cwd, env });
    if (built.code !== 0 || /warning/i.test(built.output)) return built.output;
    return await withPackagedBroker(brokerProject, env, async (bootstrap) => {
      await callNextServer(cwd, bootstrap, [
        "node_modules/next/dist/bin/next",
        "start",
        "-H",
        "127.0.0.1",
      ]);
      fs.rmSync(join(cwd, "node_modules"), { recursive: true });
      await callNextServer(cwd, bootstrap, [".next/standalone/server.js"]);
      return "";
    });
  });
}

function compile(cwd: string, args: readonly string[]): Promise<Outcome> {
  const types = ["--types", "node", "--typeRoots", join(root, "node_modules", "@types")];
  const flags = ["--ignoreConfig", "--strict", "--target", "esnext", "--module", "nodenext"];
  return run(binary("tsc"), [...flags, ...types, ...args], { cwd });
}

/** Sends an event through the outbox of the small client, as an ES module and as CommonJS, and through that of `moldau`. */
function outboxes(tarball: string): Promise<string> {
  return inProject([tarball, tarballOf(clientPackage), PGLITE], async (cwd) => {
    const program = fs.readFileSync(join(FIXTURES, "outbox.ts"), "utf8");
    const programs = {
      "small.mts": program,
      "small.cts": program,
      "large.mts": program.replaceAll("moldau-client", "moldau"),
      // In an application's tests, the small package's outbox gets a client of the test kit.
      "mixed.mts": program.replace('"moldau-client"', '"moldau"'),
    };
    const files = Object.keys(programs);
    for (const [file, text] of Object.entries(programs)) fs.writeFileSync(join(cwd, file), text);
    // PGlite's declarations name types of Emscripten, which it does not install.
    succeeded(await compile(cwd, ["--skipLibCheck", ...files]));
    return await withPackagedBroker(cwd, env, async (bootstrap) => {
      for (const file of files)
        succeeded(
          await run(process.execPath, [file.replace(/ts$/, "js"), bootstrap, file], { cwd, env }),
        );
      return "";
    });
  });
}

/** Compiles and runs tests that mix the small packages with the test kit. */
async function withTestKit(cwd: string): Promise<string> {
  const [typed, jest] = ["test-kit.mts", "small.spec.cjs"];
  for (const file of [typed, jest]) fs.copyFileSync(join(FIXTURES, file), join(cwd, file));
  const outcomes = [
    await compile(cwd, ["--noEmit", typed]),
    await run(process.execPath, [typed], { cwd }),
    await run("node_modules/.bin/jest", [jest, "--testTimeout=60000"], { cwd, env }),
  ];
  return outcomes
    .map(({ code, output }) => (code === 0 ? "" : `exit code ${code}\n${output}`))
    .join("");
}

/** `tarball` is the packed `moldau`, and `project` has all three packages and Jest. */
export function applicationSteps(tarball: string, project: string): Step[] {
  return [
    { name: "small packages with the test kit", run: () => withTestKit(project) },
    {
      name: "bundlers with the small packages",
      run: () => bundlers(SMALL_PACKAGES, ["moldau-client", "kafkajs"], project),
    },
    {
      name: "bundlers with moldau",
      run: () => bundlers([tarball], ["moldau", "moldau/kafkajs"], project),
    },
    { name: "outbox", run: () => outboxes(tarball) },
    { name: "next.js", run: () => nextApplication(project) },
  ];
}
