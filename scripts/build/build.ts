/**
 * `npm run build`: makes `dist/`: types by tsc, and a bundle each for the library and the command line. Three
 * hundred small files take three times as long to load as a few large ones, and more memory for the garbage
 * collector to scan.
 */
import * as fs from "node:fs";
import { join } from "node:path";
import { arrangeDeclarations, bundleLibrary } from "./bundle-library.ts";
import { bundleCommandLine } from "./bundle.ts";
import { buildConsolePage } from "./console-page.ts";
import { noticesFor } from "./small-packages/notices.ts";
import { binary, pathInClone, printResult, root, run, runSteps } from "../lib.ts";

const dist = join(root, "dist");
const cli = join(dist, "cli");

async function types(): Promise<string> {
  const emitted = join(dist, "emitted");
  const flags = ["-p", "tsconfig.build.json", "--emitDeclarationOnly", "--outDir", emitted];
  const outcome = await run(binary("tsc"), flags);
  if (outcome.code !== 0) return outcome.output;
  arrangeDeclarations(emitted);
  fs.rmSync(emitted, { recursive: true });
  return "";
}

async function library(): Promise<string> {
  await bundleLibrary();
  return "";
}

async function commandLine(): Promise<string> {
  const sources = await bundleCommandLine({ folder: cli, isMinified: true });
  fs.writeFileSync(join(cli, "THIRD-PARTY-NOTICES"), noticesFor(sources.map(pathInClone)));
  fs.chmodSync(join(cli, "bin.js"), 0o755);
  return "";
}

fs.rmSync(dist, { recursive: true, force: true });
const failed = await runSteps(
  [
    { name: "types", run: types },
    { name: "library", run: library },
    { name: "command line", run: commandLine },
    {
      name: "console page",
      run: async () => {
        await buildConsolePage(true);
        return "";
      },
    },
  ],
  1,
);
printResult(4 - failed, failed);
