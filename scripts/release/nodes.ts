import * as fs from "node:fs";
import { join } from "node:path";
import { root, runNpm } from "../lib.ts";

/** Installs a release of Node from the registry, and resolves with its path. A major version stands for its newest release. */
export async function fetchNode(version: string): Promise<string> {
  const platform = process.platform === "win32" ? "win" : process.platform;
  const prefix = platform === "darwin" && process.arch === "arm64" ? "node-bin" : "node";
  const name = `${prefix}-${platform}-${process.arch}`;
  const folder = join(root, ".cache", "nodes", version);
  const node = join(folder, "node_modules", name, "bin", "node");
  if (version.includes(".") && fs.existsSync(node)) return node;
  fs.rmSync(folder, { recursive: true, force: true });
  fs.mkdirSync(folder, { recursive: true });
  fs.writeFileSync(join(folder, "package.json"), '{"private":true}\n');
  const outcome = await runNpm(process.execPath, ["install", `${name}@${version}`], folder);
  if (outcome.code !== 0) throw new Error(outcome.output);
  return node;
}
