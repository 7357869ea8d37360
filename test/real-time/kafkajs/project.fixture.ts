import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import type { TestContext } from "node:test";
import { pathToFileURL } from "node:url";
import {
  dropInPackage,
  writeSmallPackage,
} from "../../../scripts/build/small-packages/small-packages.ts";
import { root } from "../../../scripts/lib.ts";
import { installedCopy } from "../../interop/cache.ts";

/** The name of the package that a project has as `kafkajs`. */
export type Library = "kafkajs" | "moldau-kafkajs";

/** With these flags, Node takes `moldau` from the sources of this clone. */
export const FROM_SOURCE = [
  "--import",
  pathToFileURL(join(root, "scripts", "setup", "moldau-from-source.mjs")).href,
];

/** A temporary copy of the project in `source` with the packages of its lock file, and with `library` as `kafkajs`. */
export async function projectWith(
  t: TestContext,
  library: Library,
  source = join(import.meta.dirname, "dependents"),
): Promise<string> {
  const installed = await installedCopy(`node-kafkajs-${basename(source)}`, source);
  const project = fs.mkdtempSync(join(tmpdir(), "moldau-dependent-"));
  t.after(() => fs.rmSync(project, { recursive: true, force: true }));
  const filter = (path: string): boolean => path !== join(source, "node_modules");
  fs.cpSync(source, project, { recursive: true, filter });
  const packages = join(project, "node_modules");
  fs.cpSync(join(installed, "node_modules"), packages, { recursive: true, verbatimSymlinks: true });
  if (library === "moldau-kafkajs")
    await writeSmallPackage(dropInPackage, join(packages, "kafkajs"));
  else
    fs.cpSync(join(root, "node_modules", "kafkajs"), join(packages, "kafkajs"), {
      recursive: true,
    });
  return project;
}
