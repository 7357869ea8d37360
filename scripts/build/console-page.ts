/** Builds the console's page into `dist/console-page`, when it is missing or older than its sources. */
import * as fs from "node:fs";
import { join } from "node:path";
import { binary, root, run } from "../lib.ts";

export const builtPage = join(root, "dist", "console-page", "index.html");
const folder = join(root, "src", "tools", "console", "page");

/** The source files of the page. */
export function pageSources(): string[] {
  const shared = join(root, "src", "tools", "console", "shared");
  const slots = join(root, "src", "libraries", "live", "browser");
  const changes = ["declared", "input"].map((name) => join(root, "src", "tools", "changes", name));
  const files = [folder, shared, slots, ...changes]
    .flatMap((path) => fs.readdirSync(path, { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  return [...files, join(root, "package-lock.json")];
}

export function isConsolePageBuilt(): boolean {
  const status = fs.statSync(builtPage, { throwIfNoEntry: false });
  if (status === undefined) return false;
  return pageSources().every((path) => fs.statSync(path).mtimeMs <= status.mtimeMs);
}

/** @throws Error with Vite's output */
export async function buildConsolePage(isForced = false): Promise<void> {
  if (!isForced && isConsolePageBuilt()) return;
  const config = join(folder, "vite.config.ts");
  const outcome = await run(binary("vite"), ["build", "--config", config, "--logLevel", "warn"]);
  if (outcome.code !== 0) throw new Error(`the console's page cannot be built:\n${outcome.output}`);
}
