import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../lib.ts";

interface LockedPackage {
  readonly os?: string | readonly string[];
  readonly cpu?: string | readonly string[];
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

const SYSTEMS = ["linux x64", "linux arm64", "darwin x64", "darwin arm64", "win32 x64"];

// npm can drop the binaries of other systems from a lock file when it updates a package.
for (const file of [
  "package-lock.json",
  "scripts/runtime/package-lock.json",
  "scripts/site/package-lock.json",
]) {
  test(`${file} has each prebuilt binary for Linux, macOS and Windows`, () => {
    const { packages } = JSON.parse(readFileSync(join(root, file), "utf8")) as {
      packages: Record<string, LockedPackage>;
    };
    const missing = Object.entries(packages).flatMap(([path, { optionalDependencies = {} }]) => {
      // The optional dependencies of Moldau itself only make Linux faster.
      if (path === "" && file === "package-lock.json") return [];
      const systems = Object.keys(optionalDependencies)
        .map((name) => packages[`${path}/node_modules/${name}`] ?? packages[`node_modules/${name}`])
        .map((binary) => `${String(binary?.os)} ${String(binary?.cpu)}`);
      if (!systems.includes("linux x64")) return [];
      return SYSTEMS.filter((system) => !systems.includes(system)).map((one) => `${path}: ${one}`);
    });
    assert.deepEqual(missing, []);
  });
}
