/** Packs the three packages. Users run this to install Moldau. */
import * as fs from "node:fs";
import { basename, join } from "node:path";
import {
  smallPackages,
  writeSmallPackage,
  type SmallPackage,
} from "../build/small-packages/small-packages.ts";
import { root, runNpm } from "../lib.ts";
import { succeeded } from "./projects.ts";

export const packageFolder = join(root, ".cache", "package");
export const tarball = join(packageFolder, "moldau.tgz");

export function tarballOf({ name, version }: SmallPackage): string {
  return join(packageFolder, `${name}-${version}.tgz`);
}

/** `npm pack` builds first (`prepack`), which also leaves the declarations that the small packages need. */
export async function pack(): Promise<string> {
  fs.mkdirSync(packageFolder, { recursive: true });
  const args = ["pack", "--pack-destination", packageFolder];
  const outcome = await runNpm(process.execPath, args, root);
  if (outcome.code !== 0) return outcome.output;
  const made = outcome.stdout.trim().split("\n").at(-1) ?? "";
  fs.renameSync(join(packageFolder, basename(made)), tarball);
  for (const small of smallPackages) {
    const folder = join(packageFolder, small.name);
    await writeSmallPackage(small, folder, { withTypes: true });
    succeeded(await runNpm(process.execPath, args, folder));
  }
  return "";
}
