/** Assembles the WebAssembly of `src/records`. The result is committed, so that the sources run without a build step. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import loadWabt from "wabt";
import { root } from "../lib.ts";

const wabt = await loadWabt();

export function lz4BlockModule(): string {
  const text = readFileSync(join(root, "src", "records", "lz4-block.wat"), "utf8");
  const module = wabt.parseWat("lz4-block.wat", text);
  module.validate();
  const bytes = Buffer.from(module.toBinary({}).buffer);
  module.destroy();
  return `/** \`lz4-block.wat\` in base64. \`npm run docs\` writes this file. */
export const LZ4_BLOCK_MODULE =
  "${bytes.toString("base64")}";
`;
}
