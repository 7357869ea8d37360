/** The projects in which `npm run package` tries the packed files. */
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runNpm, type Outcome } from "../lib.ts";

/** Returns what a program has printed, and throws if it has failed. */
export function succeeded({ code, output, stdout }: Outcome): string {
  if (code !== 0) throw new Error(output);
  return stdout.trim();
}

/** Installs packages in a temporary project outside the clone, so that programs find none of the clone's packages. */
export async function inProject(
  packages: readonly string[],
  work: (project: string) => Promise<string> | string,
): Promise<string> {
  const project = fs.mkdtempSync(join(tmpdir(), "moldau-project-"));
  try {
    fs.writeFileSync(join(project, "package.json"), '{"private":true}\n');
    succeeded(
      await runNpm(process.execPath, ["install", "--ignore-scripts", ...packages], project),
    );
    return await work(project);
  } finally {
    fs.rmSync(project, { recursive: true, force: true });
  }
}

/** The name of each package in a project's lock file, once for each copy. */
export function installedPackages(project: string): string[] {
  const lock = fs.readFileSync(join(project, "package-lock.json"), "utf8");
  return Object.keys((JSON.parse(lock) as { packages: object }).packages)
    .filter((path) => path !== "")
    .map((path) => path.replace(/^.*node_modules\//, ""));
}
