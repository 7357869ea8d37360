/**
 * `make-cached-bundle.ts FOLDER STAMP`: makes the bundle for `npm start` and the console's page, and writes the list of
 * their sources to STAMP.
 */
import * as fs from "node:fs";
import { basename, relative } from "node:path";
import { bundleCommandLine } from "../build/bundle.ts";
import { buildConsolePage, pageSources } from "../build/console-page.ts";
import { root } from "../lib.ts";

const [, , folder = "", stamp = ""] = process.argv;
const beganMs = Date.now();
await buildConsolePage().catch((error: unknown) => console.error(`moldau: ${String(error)}`));
const modules = await bundleCommandLine({ folder, isMinified: false });
const sources = [...modules, ...pageSources()].map((path) => {
  const { size, mtimeMs } = fs.statSync(path);
  // A source that changed during the build counts as changed at the next start.
  return [relative(root, path), size, mtimeMs < beganMs ? mtimeMs : 0];
});
fs.writeFileSync(`${stamp}.new`, JSON.stringify({ folder: basename(folder), sources }));
fs.renameSync(`${stamp}.new`, stamp);
