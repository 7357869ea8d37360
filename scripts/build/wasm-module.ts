/** Assembles the WebAssembly in `src`. The result is committed, so that the sources run without a build step. */
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import loadWabt from "wabt";
import { root } from "../lib.ts";

const wabt = await loadWabt();

/** Returns a TypeScript module that exports the assembled file: `a-b.wat` as `A_B_MODULE`. */
export function wasmModule(path: string): string {
  const file = basename(path);
  const module = wabt.parseWat(file, readFileSync(join(root, path), "utf8"));
  module.validate();
  const bytes = Buffer.from(module.toBinary({}).buffer);
  module.destroy();
  return `/** \`${file}\` in base64. \`npm run docs\` writes this file. */
export const ${basename(file, ".wat").replaceAll("-", "_").toUpperCase()}_MODULE =
  "${bytes.toString("base64")}";
`;
}
