import { dirname, join } from "node:path";
import { buildSync, stop, type Format } from "esbuild";

const ENTRY = join(import.meta.dirname, "../../src/libraries/live/browser.ts");

/** The code of `moldau/browser` as one file without imports, so that a server can send it to browsers as it is. */
export function browserModule(format: Format = "esm"): string {
  const { outputFiles } = buildSync({
    absWorkingDir: dirname(ENTRY),
    entryPoints: [ENTRY],
    bundle: true,
    write: false,
    format,
    platform: "node",
    target: "es2022",
  });
  // Otherwise a thread and a process of esbuild would stay.
  void stop();
  return outputFiles[0]!.text;
}
