/** Checks what an installation of `moldau-client` or `moldau-kafkajs` costs, for `npm run package`. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import {
  clientPackage,
  dropInPackage,
  smallPackages,
  type SmallPackage,
} from "../build/small-packages/small-packages.ts";
import { run } from "../lib.ts";
import { tarballOf } from "./pack.ts";
import { inProject, installedPackages, succeeded } from "./projects.ts";

const INSTALLED_BYTES_MAX = 4_000_000;
const IMPORT_ROUNDS = 15;

/** The arguments of `npm install` for both packages. */
export const SMALL_PACKAGES = [
  tarballOf(clientPackage),
  `kafkajs@file:${tarballOf(dropInPackage)}`,
];

/** A small package must come alone, without an install script or an addon, and within its size on the disk. */
export function checkInstallation(small: SmallPackage): Promise<string> {
  return inProject([tarballOf(small)], (project) => {
    assert.deepEqual(installedPackages(project), [small.name]);
    assert.doesNotMatch(
      fs.readFileSync(join(project, "package-lock.json"), "utf8"),
      /hasInstallScript/,
    );
    const files = fs.readdirSync(project, { recursive: true, encoding: "utf8" });
    assert.deepEqual(
      files.filter((file) => file.endsWith(".node")),
      [],
    );
    const bytes = files.reduce(
      (sum, file) => sum + fs.statSync(join(project, file)).blocks * 512,
      0,
    );
    console.log(`       ${small.name} takes ${(bytes / 1e6).toFixed(1)} MB`);
    return bytes <= INSTALLED_BYTES_MAX ? "" : `the limit is ${INSTALLED_BYTES_MAX} bytes`;
  });
}

/** Compares the CPU time of processes that only load a package. They take turns, so that other load affects all. */
export function checkImportTime(): Promise<string> {
  return inProject([...smallPackages.map(tarballOf), "kafkajs@2.2.4"], async (cwd) => {
    const totals = new Map([{ name: "kafkajs" }, ...smallPackages].map(({ name }) => [name, 0]));
    const program =
      "require(process.argv[2]); const { user, system } = process.cpuUsage(); console.log(String(user + system));";
    fs.writeFileSync(join(cwd, "load.cjs"), program);
    for (let round = 0; round < IMPORT_ROUNDS; round++) {
      for (const [name, total] of totals) {
        const micros = succeeded(await run(process.execPath, ["load.cjs", name], { cwd, env: {} }));
        totals.set(name, total + Number(micros));
      }
    }
    for (const [name, total] of totals) {
      console.log(
        `       ${name} loads in ${Math.round(total / IMPORT_ROUNDS / 1000)} ms of CPU time`,
      );
    }
    const isQuick = [...totals.values()].every((total) => total <= totals.get("kafkajs")!);
    return isQuick ? "" : "an import takes more CPU time than that of kafkajs";
  });
}
